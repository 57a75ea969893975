"""A live run is red only for the system's own faults, and green only if what was asked for has happened."""
import json
import shutil
from pathlib import Path

from as_a_user import AsAUser

RUN = 'faultline run --system . --seed 1'
HUNT = 'faultline hunt --system . --seed 1 --out hunt --time-limit 3s'
STATUS = r"""status = { http = "GET /status", text = true, role = 'Mode: (\w+)', applied = 'applied (\d+)', leader = "primary" }"""


def fault(kind, *nodes, **parameters):
    return {'kind': kind, **({'nodes': nodes} if nodes else {}), **({'parameters': parameters} if parameters else {})}


FAILED_WRITES = fault('io_error', 'n2', call='write')


class Verdicts(AsAUser):
    def setUp(self):
        super().setUp()
        shutil.copytree(Path(__file__).with_name('flawed'), self.folder, dirs_exist_ok=True)

    def add(self, table, line):
        self.edit('system.toml', f'[{table}]', f'[{table}]\n{line}')

    def in_turn(self, *faults):
        """Each fault lasts two seconds, and begins when the one before has ended."""
        decisions = [{'id': n, 'for': '2s', 'fault': one, **({'on': {'heal': n - 1}} if n > 1 else {'at': '200ms'})}
                     for n, one in enumerate(faults, 1)]
        self.write('faults.json', json.dumps({'version': 1, 'seed': 1, 'decisions': decisions}))
        return f'--schedule faults.json --time-limit {4 * len(faults)}s'

    def stored(self, key):
        latest = max(self.folder.glob('*.store'), key=lambda path: path.stat().st_mtime)
        return [entry['value'] for entry in map(json.loads, latest.read_text().splitlines()) if entry['key'] == key]

    def use_sets(self):
        self.edit('system.toml', '/read/', '/elements/')
        self.edit('system.toml', 'write =', 'add =')
        return f'{RUN} --nemesis none --workload set --consistency eventual'

    def use_program(self, seconds_to_start):
        self.write('system.toml', self.read('system.toml').partition('[client.http]')[0] + f"""[client]
            run = ["python3", "-S", "client.py", "{{client}}", "{seconds_to_start}"]
            reconnects = true""")

    def test_a_key_that_one_node_never_serves_breaks_the_property_of_recovery(self):
        run = f'{RUN} --nemesis none --recovers-within 5s --verbose'
        self.expect(run, 0, r'✓ A healed cluster serves within 5.*– Replicas hold the same data +not tested: the nodes are not asked; add `digest`')
        self.expect(f'{run} --set flaw=unreadable-key', 1, 'n2 did not serve reads.*bad checksum.* r0.*✗ A healed cluster')
        self.expect('faultline report runs/latest --verbose', 1, '✓ Operations are linearizable.*✗ A healed cluster')

    def test_a_failed_write_excuses_an_exit_but_not_a_corrupted_heap(self):
        self.expect(f'{RUN} {self.in_turn(FAILED_WRITES)}', 0, 'not a finding: n2 exited')
        self.expect(f'{RUN} {self.in_turn(FAILED_WRITES)} --set flaw=double-free', 1, 'Aborted')

    def test_a_failed_write_excuses_a_segmentation_fault_only_in_the_handler_of_an_abort(self):
        self.expect(f'{RUN} {self.in_turn(FAILED_WRITES)} --set flaw=crashes-in-abort', 0, 'not a finding: n2 exited .*Assertion')
        self.assertIn('Segmentation fault', self.read('runs/latest/history.jsonl'))
        self.expect(f'{RUN} {self.in_turn(FAILED_WRITES)} --set flaw=segfault', 1, 'Segmentation fault')

    def test_a_failed_write_excuses_no_later_process(self):
        self.expect(f'{RUN} {self.in_turn(FAILED_WRITES)} --set flaw=gap', 1, 'the journal has a gap')
        self.expect(f'{RUN} {self.in_turn(FAILED_WRITES, fault("pause", "n2"))} --set flaw=panics-after-pause', 1, 'panic: cannot reach')

    def test_a_node_that_turns_itself_off_is_restarted(self):
        self.add('node', 'awaits-restart = ["^storage is off"]')
        self.expect(f'{RUN} {self.in_turn(FAILED_WRITES)} --set flaw=turns-off', 0, 'not a finding: n2 .* storage is off')
        self.assertEqual(self.stored('started').count('n2'), 2)

    def test_the_stall_of_a_node_that_turns_itself_off_names_the_key_for_that(self):
        self.expect(f'{RUN} {self.in_turn(FAILED_WRITES)} --set flaw=turns-off --recovers-within 2s', 1, 'If n2 halts on purpose .* awaits-restart')

    def test_doctor_waits_for_the_first_write(self):
        self.expect('faultline doctor --system . --check-client --set flaw=late-writes', 0, 'ok register')

    def test_the_others_start_once_the_first_node_serves(self):
        self.add('node', 'after = "n1"')
        for ready in ('', '''n1.ready = { http = "POST /", body = "status", matches = 'Mode: p\\w+' }'''):
            self.add('node', ready)
            self.sh(f'{RUN} --nemesis none --set flaw=late-founder; ! grep panic runs/latest/nodes/*/daemon.log')

    def test_a_failed_first_start_is_repeated_with_bootstrap(self):
        self.expect(f'{RUN} --nemesis none --set flaw=first-join-fails', 0, 'not a finding: n2 exited .* had not formed yet')

    def test_nodes_that_form_no_cluster_are_no_finding(self):
        self.add('node', 'recovers-within = "1s"')
        for command in (RUN, 'faultline doctor --system .'):
            self.expect(f'{command} --set flaw=alone', 3, 'have not formed one cluster: a write through n1 did not reach n2, n3')

    def test_requests_without_the_key_are_no_finding(self):
        self.edit('system.toml', '{key}', 'only')
        self.expect(RUN, 3, r'two keys are one object.*\{key\}')

    def test_a_redirect_without_a_path_is_named(self):
        self.expect(f'{RUN} --nemesis none --set flaw=pathless --verbose', 0, r'not tested: redirects.* has no path')

    def test_an_element_that_one_replica_lacks_is_found_in_a_retired_key(self):
        self.add('node', 'recovers-within = "2s"')
        self.expect(f'{self.use_sets()} --keys 1 --rate 200/s --set flaw=hole', 1, 's0')

    def test_slow_replicas_have_the_recovery_limit_to_converge(self):
        self.sh(f'{self.use_sets()} --set flaw=slow')

    def test_a_leader_that_is_never_recognised_leaves_the_run_undecided(self):
        pause = f'{RUN} {self.in_turn(fault("pause", target="primaries"))}'
        self.expect(pause, 2, 'a fault on the leader')
        self.add('node', STATUS)
        self.sh(pause)
        self.edit('system.toml', ', leader = "primary"', '')
        self.expect(f'{RUN} --nemesis none', 2, 'saw only the roles backup, primary')

    def test_faults_without_writes_between_them_leave_the_run_undecided(self):
        pauses = [{'id': n, 'for': '200ms', 'fault': fault('pause', 'n1'), **({'on': {'heal': n - 1, 'after': '1200ms'}} if n > 1 else {'at': '1s'})}
                  for n in (1, 2, 3)]
        self.write('faults.json', json.dumps({'version': 1, 'seed': 1, 'decisions': pauses}))
        command = f'{RUN} --nodes 1 --schedule faults.json --time-limit 8s'
        self.sh(command)
        self.expect(f'{command} --set flaw=slow-recovery', 2, 'writes between faults')

    def test_a_file_is_corrupted_although_it_is_open(self):
        self.sh(f'{RUN} {self.in_turn(fault("pause", "n1"), fault("bit_flip", "n2"))}; grep flipped_bits runs/latest/history.jsonl')

    def test_a_trigger_on_a_role_works_behind_the_fault_proxy(self):
        self.add('node', STATUS + '\nenvironment = { PEERS = "{peer} {peers}" }')
        decision = {'id': 1, 'on': {'role': 'leader'}, 'for': '200ms', 'fault': fault('pause', 'n1')}
        self.write('faults.json', json.dumps({'version': 1, 'seed': 1, 'decisions': [decision]}))
        self.sh(f'{RUN} --network proxy --schedule faults.json')

    def test_no_secret_reaches_a_cause_and_no_token_a_daemon(self):
        self.edit('system.toml', '[node]', 'parameters.password.environment = "SECRET"\n[node]')
        self.add('node', 'environment = { PASSWORD = "{password}" }')
        self.sh(f'SECRET="maple&otter" CI_JOB_TOKEN=Jt83 {RUN} {self.in_turn(fault("pause", "n2"))} --set flaw=panics-after-pause', 1)
        self.assertIn('job None ' + '*' * 16, self.read('runs/latest/nodes/n2/daemon.log'))
        self.assertRegex(self.read('runs/latest/verdict.json'), '"cause": "panic: cannot reach')
        self.sh('! grep Xk29vmq runs/latest/{verdict.json,history.jsonl}')

    def test_slow_clients_may_take_longer_to_start_than_an_operation(self):
        self.use_program(3)
        self.sh(f'{RUN} --nemesis none --operation-timeout 2s')
        self.assertFalse([event for event in self.history() if event.get('client_silence') == 'starting'])

    def test_slow_clients_are_not_replaced_without_end(self):
        self.use_program(1)
        self.sh(f'{RUN} {self.in_turn(fault("pause", target="all")).replace("4s", "10s")} --replace-after 300ms')
        # The probe before the run, the worker itself, and its three replacements.
        self.assertLessEqual(self.read('runs/latest/clients/1.log').count('starting'), 5)

    def test_slow_a_member_that_cannot_rejoin_leaves_the_run_undecided_until_it_starts_first(self):
        command = f'{RUN} {self.in_turn(fault("membership", "n3", change="shrink"))} --set flaw=adds-running-nodes'
        self.expect(command, 2, 'n3 did not rejoin.* starts-first')
        self.add('membership', 'starts-first = true')
        self.sh(command)
        self.assertEqual(self.stored('members'), ['remove-member 3', 'add-member 7'])

    def test_slow_a_cluster_that_refuses_every_further_member_change_is_a_finding(self):
        self.add('node', STATUS)
        self.expect(f'{RUN} {self.in_turn(fault("membership", change="grow"))} --set flaw=one-change', 1, 'member changes')

    def test_slow_a_hunt_avoids_in_every_stage_what_the_description_avoids(self):
        self.edit('system.toml', '[node]', 'hunt.avoid = ["kill", "power", "slow-sync", "membership", "wipe"]\n[node]')
        self.sh(f'{HUNT} --budget 15s', None)
        self.assertIn(self.code, (0, 2), self.said)  # In so few runs, too many faults may happen to have no effect.
        results = self.read('hunt/results.jsonl')
        self.assertRegex(results, r'"kind":"(partition|pause|packet|clog)"')
        self.assertNotRegex(results, r'\bkill\b')

    def test_slow_a_hunt_is_not_clean_without_each_named_fault(self):
        self.expect(f'{HUNT} --nemesis pause,rolling --budget 2s --parallel 1', 2, 'not tested: (pause, )?rolling')
        was_paused = json.loads(self.read('hunt/campaign.json'))['coverage']['faults'].get('pause', {}).get('bit', 0) > 0
        self.assertEqual('not tested: pause' in self.said, not was_paused, self.said)

    def test_slow_a_hunt_names_a_setting_that_prevents_the_start_once(self):
        self.edit('system.toml', '"none"', '{ default = "none", sample = ["unusable"] }')
        self.add('node', 'ready.within = "5s"')
        self.expect(f'{HUNT} --nemesis pause --budget 50s --parallel 1', 3, 'does not start with the sampled flaw=unusable')
        outcomes = [run['outcome'] for run in json.loads(self.read('hunt/campaign.json'))['results']]
        self.assertEqual((outcomes.index('broken'), outcomes.count('broken')), (1, 1))
        self.assertGreater(len(outcomes), 2)

    def test_an_exit_that_an_action_declares_is_no_finding(self):
        self.write('system.toml', self.read('system.toml') + """
            [actions]
            crash = { run = { http = "GET /failpoint" } }
            failpoint = { run = { http = "GET /failpoint" }, exits = true }
            missed = { run = { http = "GET /status" }, exits = true }
            failed = { run = ["false"], exits = true }""")
        self.sh(f'{RUN} {self.in_turn(fault("action", "n2", name="failpoint"), fault("action", "n3", name="missed"))}')
        done = [event['value']['done'] for event in self.history() if event['f'].endswith('-action') and event['type'] != 'invoke']
        self.assertEqual([list(one.get('exits') or one['restarted']) for one in done], [['n2'], ['n2'], ['n3'], ['n3']])
        self.assertEqual(['killed' in one for one in done], [False, False, False, True])
        self.expect(f'{RUN} {self.in_turn(fault("action", "n2", name="crash"))}', 1, 'Node crashed')
        both = self.schedule((0.2, 3, fault('action', 'n2', name='failed')), (1.5, 1, fault('action', 'n2', name='crash')))
        self.expect(f'{RUN} {both} --time-limit 5s', 1, 'Node crashed')

    def test_slow_a_hunt_tallies_excuses_and_keeps_a_run_of_each(self):
        self.expect(f'{HUNT} --nemesis pause --budget 2s --parallel 1 --set flaw=first-join-fails', None, 'not a finding: panic: the founder is busy')
        [excused] = json.loads(self.read('hunt/campaign.json'))['excused']
        self.assertEqual(excused['runs'], 1)
        self.assertIn('the founder is busy', self.read(f'hunt/{excused["example"]}/nodes/n2/daemon.log'))
