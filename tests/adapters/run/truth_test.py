"""A result says what happened, and what the user names is used or refused."""
import json
import shlex

from as_a_user import ROOT, AsAUser

SHORT = '--network proxy --nemesis none --keys 2 --rate 200/s --quiet'
SIMULATION = 'faultline sim --nodes 3 --rate 100/s --threads 1 --quiet'


def event(kind, process, f, value):
    return json.dumps({'type': kind, 'process': process, 'f': f, 'value': value}) + '\n'


class Truth(AsAUser):
    def odd_store(self, reply='sound', megabytes=0, refusals='^BUSY'):
        self.write('store/system.toml', f"""name = "odd"
nodes = [1]
parameters.reply = "{reply}"
node.start = ["python3", "{ROOT}/tests/adapters/run/odd_store.py", "{{client}}", "{{reply}}", "{megabytes}"]
client.lines = {{ read = "GET {{key}}", write = "SET {{key}} {{value}}" }}
client.replies = {{ done = '^OK', value = '^VALUE (.*)', absent = '^ABSENT', certainly-not = '{refusals}' }}
""")

    def run_store(self, code, too_short=0):
        return self.sh_for_long_enough(f'faultline run --system store {SHORT} --time-limit ${{limit}}s', code, 1, too_short)

    def store_of_init_without_fsync(self):
        self.sh('faultline init toy')
        self.edit('toy/server.py', '            os.fsync(log.fileno())\n', '')

    def test_power_losses_hit_the_node_with_the_data(self):
        self.store_of_init_without_fsync()
        self.sh_for_long_enough('faultline run --system toy --nemesis power --set nemesis.power.disk=lose_unsynced --seed 1 '
                                '--rate 100/s --time-limit ${limit}s', 1, 3, 0)
        self.assertIn('after n1 lost power', self.said)
        self.assertIn('\n| `power` | ', self.read('runs/latest/summary.md'))

    def test_a_power_loss_of_a_node_without_data_is_not_counted(self):
        self.store_of_init_without_fsync()
        schedule = self.schedule((0.5, 0.3, {'kind': 'kill', 'nodes': ['n2'], 'parameters': {'disk': 'lose_unsynced'}}))
        self.expect(f'faultline run --system toy {schedule} --rate 100/s --time-limit 2s', 2, 'its nodes had written no data')

    def test_slow_the_missing_fsync_of_init_is_found_for_nine_of_ten_seeds(self):
        self.store_of_init_without_fsync()
        self.sh('seq 10 | xargs -P 3 -I {} faultline run --system toy --nemesis power --quiet --seed {} --out runs-{}', None)
        verdicts = [json.loads(path.read_text())['verdict'] for path in self.folder.glob('runs-*/latest/verdict.json')]
        self.assertGreaterEqual(verdicts.count('invalid'), 9, verdicts)

    def test_the_pass_of_the_store_of_init_has_five_lines_and_counts_no_idle_fault(self):
        self.sh('faultline init toy')
        command = 'faultline run --system toy --rate 100/s --seed 1 --quiet --time-limit ${limit}s'
        lines = self.sh_for_long_enough(command, 0, 4, 2).partition('report:')[0].splitlines()
        self.assertEqual([line.split(':')[0] for line in lines[2:]], ['not tested', 'next', 'system'], self.said)
        self.assertIn('clock faults', lines[2])
        self.assertIn('add `role` and `term`', lines[3])

    def test_slow_a_panic_behind_a_burst_of_log_is_found(self):
        self.odd_store(megabytes=400)
        self.expect(f'faultline run --system store {SHORT} --time-limit 3s --operation-timeout 60s', 1, 'panic: the index is corrupt')

    def test_a_read_that_is_told_no_such_key_has_one_answer_in_run_and_check(self):
        self.odd_store('no such key')
        self.run_store(1)
        self.sh('faultline check runs/latest', 1)
        # The user's mapping wins.
        self.odd_store('no such key', refusals='^no such')
        self.run_store(0, too_short=2)
        self.sh('faultline check runs/latest', 0)

    def test_a_reply_without_a_value_has_one_answer_in_run_and_check(self):
        self.odd_store('banana')
        self.run_store(2)
        self.expect('faultline check runs/latest', 2, 'unreadable replies')

    def test_regression_tests_are_played_in_subdirectories_and_refused_if_their_description_is_gone(self):
        self.odd_store('VALUE 999')
        self.run_store(1)
        self.sh('faultline replay runs/latest --save store/regressions/reads')
        self.expect('faultline replay store/regressions --tries 9 --parallel 1', 1, 'store/regressions/reads/')
        self.sh('mv store/system.toml store/renamed.toml')
        self.expect('faultline hunt --system store/renamed.toml --budget 1m', 64, 'regressions/reads/.*does not exist')
        self.sh('cp store/renamed.toml store/system.toml')
        self.sh_for_long_enough('faultline hunt --system store --budget ${limit}s --nemesis kill', 1, 6, 2)
        self.assertIn('regression reads/', self.said + self.sh('cat hunts/*/*/results.jsonl'))

    def test_a_live_run_keeps_its_fsync_policy_in_the_simulator(self):
        schedule = self.schedule((1, 0.5, {'kind': 'kill', 'parameters': {'target': 'all', 'disk': 'lose_unsynced'}}))
        self.sh(f'faultline run --fsync off {schedule} --rate 100/s --time-limit 2s', None)
        self.edit('runs/latest/schedule.json', '"decisions":[', '"decisions":[{"id":9,"at":"4s","for":"1s","fault":'
                  '{"kind":"kill","parameters":{"target":"all","disk":"lose_unsynced"}}},')
        self.edit('runs/latest/run.toml', 'time-limit = "2s"', 'time-limit = "8s"')
        self.sh('faultline replay runs/latest --in sim', 1)
        self.edit('runs/latest/run.toml', 'fsync = "off"', 'fsync = "always"')
        self.sh('faultline replay runs/latest --in sim', 0)
        self.edit('runs/latest/run.toml', 'fsync = "always"', 'server-flags = "--prevote=off"')
        self.expect('faultline replay runs/latest --in sim', 64, 'the run has --server-flags')

    def test_a_simulated_run_keeps_its_options_when_it_is_replayed_live(self):
        options = '--seeds 3..3 --nemesis partition --workload register --reads local --keys 1 --time-limit 4s'
        self.sh(f'{SIMULATION} {options} --options fsync=off,pre_vote=off --out one', 1)
        self.sh('faultline replay one/latest --in live', None)
        for line in 'fsync = "off"', 'reads = "local"', '--prevote=off':
            self.assertIn(line, self.read('runs/latest/run.toml'))
        self.sh(f'{SIMULATION} {options} --options window_messages=999 --out two', 1)
        self.expect('faultline replay two/latest --in live', 64, 'window_messages, which only the simulator has')

    def test_an_option_that_would_be_ignored_is_refused(self):
        self.sh(f'{SIMULATION} --seeds 3..3 --keys 1 --time-limit 4s --nemesis partition --reads local', 1)
        for command, option in ((f'{SIMULATION} --nemesis kill --preset partition', '--preset'),
                                ('faultline replay runs/latest --binary missing', '--binary'),
                                ('faultline replay runs/latest --tries 4', '--tries'),
                                ('faultline replay runs/latest --in live --parallel 2', '--parallel'),
                                ('faultline init copy --from etcd-raft --client go', '--client'),
                                ('faultline init copy --nodes-of db', '--nodes-of')):
            self.expect(command, 64, option)

    def test_the_command_after_a_check_works_or_is_absent(self):
        self.write('stale.jsonl', ''.join(event(kind, process, f, value) for process, (f, value) in
                                          enumerate((('write', 1), ('write', 2), ('read', 1))) for kind in ('invoke', 'ok')))
        for command in 'faultline check - < stale.jsonl', 'faultline check <(cat stale.jsonl) --certificate proof.json':
            self.assertEqual(json.loads(self.sh(command + ' --json', 1))['commands'], [])
        self.write('long.jsonl', ''.join(event(kind, 0, f, n) for n in range(100_000) for f in ('write', 'read') for kind in ('invoke', 'ok')))
        repeat = json.loads(self.sh('faultline check long.jsonl --time-limit 1ms --json', 2))['commands'][0]
        self.assertEqual(shlex.split(repeat)[-2:], ['--time-limit', '1ms'])
        self.sh(repeat, 2)

    def test_real_etcd_misses_its_limit_although_the_clocks_drift(self):
        drift = {'kind': 'clock', 'nodes': ['n1', 'n2', 'n3'], 'parameters': {'clock': 'both', 'change': 'rate', 'rate': 0.999}}
        schedule = self.schedule((1, 8, {'kind': 'kill', 'parameters': {'target': 'primaries'}}), (2.5, 0.5, drift))
        self.expect(f'faultline run --target etcd {schedule} --rate 50/s --time-limit 10s --fails-over-within 2s '
                    '--set etcd.election-timeout=3000', 1, 'no-failover')
