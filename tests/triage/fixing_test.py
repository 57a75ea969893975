"""From one failing run to its bundle, its smallest schedule, its confirmed fix and its regression test."""
import json
import re
import tomllib

from as_a_user import needs_root
from with_store import COMPACT, KILL, PAUSE, WithStore


class Fixing(WithStore):
    def fail_with(self, *faults, seconds=1, options=''):
        self.sh(f'faultline run --system store --time-limit {seconds}s {self.schedule(*faults)} {options}', 1)
        self.sh('cp -rL runs/latest found')

    def bundle_crash(self, replays=30, recurred=30):
        self.fail_with((0.1, 0.1, PAUSE))
        self.write('found/repeats.json', json.dumps({'tries': replays + 1, 'came': recurred + 1}))
        self.sh('faultline bundle found')

    def rate(self):
        saved = tomllib.loads(self.read('finding/finding.toml'))['finding']
        return saved['recurred'], saved['replays']

    def test_a_fix_is_confirmed_on_the_current_system_and_leaves_the_rate_alone(self):
        self.bundle_crash()
        self.fix('TRUSTS_ITS_LEASE')
        self.expect('faultline replay finding --confirm', 0, 'system: store/system.toml changed .*: bugs.py.* gone: .* in 30 of 30 runs before, in 0 of 3 now')
        self.expect('faultline replay finding --confirm --tries 1', 2, 'not seen: .*Confirming a fix takes 3 runs')
        self.expect('faultline replay finding --system store', 0, 'did not recur')
        self.expect('faultline replay finding', 1, "system: the bundle's copy.*recurred in try 1")
        self.assertEqual(self.rate(), (31, 31))
        self.expect('mv store moved; faultline replay finding --confirm', 64, 'name your current description with --system')

    def test_a_finding_is_confirmed_although_its_faults_no_longer_need_all_options_of_its_run(self):
        self.fail_with((0.1, 0.1, PAUSE))
        self.write('found/run.toml', 'clock-skew = "10s"\nkeep-going = true\n' + self.read('found/run.toml'))
        self.expect('faultline replay found --confirm --tries 1', 1, 'recurred')

    def test_an_unused_option_is_refused_in_an_edited_run_and_by_each_kind_of_replay(self):
        self.fail_with((0.1, 0.1, PAUSE))
        for replay in ('', '--confirm'):
            for key in ('ttl=3s', 'clock-skew=1s', 'upgrade-to=/bin/true'):
                self.expect(f'faultline replay found {replay} --set {key}', 64, '--' + key.split('=')[0])
        self.write('found/run.toml', self.read('found/run.toml').replace('ttl = "10s"', 'ttl = "3s"'))
        self.expect('faultline run found/run.toml', 64, '--ttl requires')

    def test_confirming_before_the_fix_measures_the_rate(self):
        self.bundle_crash(0, 0)
        self.sh('faultline replay finding --confirm', 1)
        self.assertEqual(self.rate()[0], 6)

    def test_a_finding_that_never_recurred_cannot_be_confirmed_or_bisected(self):
        self.bundle_crash(0, 0)
        self.fix('TRUSTS_ITS_LEASE')
        self.expect('faultline replay finding --confirm --tries 1', 2, 'never recurred before either')
        self.expect('faultline replay finding --bisect', 128, 'never recurred')

    def test_a_replay_whose_trigger_never_fires_confirms_nothing(self):
        self.bundle_crash()
        saved = self.read('finding/finding.toml')
        self.write('finding/finding.toml', saved.replace('faults = [', 'faults = [{ id = 2, on = { log = "reworded" }, fault = { kind = "kill", nodes = ["n1"] } },'))
        self.fix('TRUSTS_ITS_LEASE')
        self.expect('faultline replay finding --confirm --tries 1', 2, "not tested: .*never took effect: n1 is killed .*'reworded'")

    def test_slow_a_regression_test_whose_action_is_unknown_or_refused_does_not_pass(self):
        self.fix('MISREADS_ITS_LOG')
        self.fail_with((0.1, 0.1, COMPACT), options='--set cache=on')
        self.write('found/repeats.json', '{"tries": 31, "came": 31}')
        self.sh('faultline replay found --save test.toml')
        self.edit('store/server.py', '        compact()', '        return None')
        self.expect('faultline replay test.toml --tries 1', 2, 'not tested: .*does not know the request compact .*404')
        self.expect(f'faultline run --system store --time-limit 1s {self.schedule((0.1, 0.1, COMPACT), (0.4, 0.1, KILL))}', 2, 'unknown to the system')
        self.expect('faultline hunt --system store --regressions . --time-limit 1s --budget 300ms --parallel 1 --out h', 2, 'unknown to the system')
        self.edit('store/server.py', '404 if', "409 if request[0] == b'POST' else 404 if")
        self.expect('faultline replay test.toml --tries 1', 2, 'refused the action compact .*may-refuse')
        self.edit('test.toml', 'may-refuse = [', 'may-refuse = ["compact",')
        self.sh('faultline replay test.toml --tries 1')

    @needs_root
    def test_slow_a_strike_at_a_file_call_counts_as_its_kill(self):
        self.fix('TRUSTS_ITS_LEASE', 'MISREADS_ITS_LOG')
        self.write('faults.json', '{"version": 2, "episodes": ["strike=kill,strike-at=write,call=1,load=silence"]}')
        self.sh('faultline run --system store --schedule faults.json')
        self.assertNotIn('never injected', self.read('runs/latest/summary.md'))

    @needs_root
    def test_slow_a_bug_that_has_moved_to_another_file_call_is_not_gone(self):
        self.fix('TRUSTS_ITS_LEASE', 'MISREADS_ITS_LOG')
        self.edit('store/server.py', '        log.write(', "        with open('meta', 'w') as meta: meta.write('1')\n        log.write(")
        self.edit('store/server.py', '    log.seek(0)', "    assert not os.path.exists('meta') or os.path.getsize('meta'), 'it is empty'\n    log.seek(0)")
        self.write('faults.json', '{"version": 2, "episodes": ["strike=kill,strike-at=write,call=2,load=silence"]}')
        self.sh('faultline run --system store --schedule faults.json', 1)
        self.write('runs/latest/repeats.json', '{"tries": 31, "came": 31}')
        self.sh('faultline bundle runs/latest')
        self.assertIn('write meta', self.read('finding/finding.toml'))
        self.edit('store/server.py', "        with open('meta'", "        os.fsync(log)\n        with open('meta'")
        self.expect('faultline replay finding --confirm', 1, 'recurred: .*struck file call 3')
        self.edit('store/server.py', "'meta', 'w'", "'meta', 'a'")
        self.expect('faultline replay finding --confirm', 0, r'gone: .*Nor did it at \d other file calls')

    def test_a_bundle_without_its_compiled_server_runs_the_recorded_one_or_asks_for_it(self):
        self.sh('mkdir store/bin; cp /usr/bin/env store/bin/env')
        self.edit('store/system.toml', '["python3"', '["./bin/env", "python3"')
        self.bundle_crash()
        self.expect('faultline replay finding', 1, 'lacks bin/env, so the recorded system runs.*recurred in try 1')
        self.expect('echo >>store/bin/env; faultline replay finding --quiet', 3, 'lacks bin/env.* --system')

    def test_a_page_has_the_lifelines_the_steps_and_the_rate(self):
        self.bundle_crash()
        self.assertRegex(self.read('finding/report.html'), r'(?s)Steps and messages.*n1 is paused.*>paused<.*n1 is resumed.*recurred in 30 of 30 runs')
        self.assertRegex(self.read('finding/README.md'), r'(?s)1\. n1 is paused.*recurred in 30 of 30 runs')
        for name in ('README.md', 'report.html'):
            self.assertNotIn('What it depends on', self.read(f'finding/{name}'))

    def test_a_password_in_a_message_between_nodes_is_masked(self):
        self.fail_with((0.1, 0.1, PAUSE))
        message = {'sent': 1, 'ended': 2, 'from': 'n1', 'to': 'n2', 'body': '{"password":"Tr0ub4dor","term":2}'}
        self.write('found/messages.jsonl', json.dumps(message) + '\n')
        self.sh('faultline bundle found')
        self.assertEqual(json.loads(self.read('finding/messages.jsonl'))['body'], '{"password":"*********","term":2}')

    def test_a_literal_in_the_source_is_masked_unless_it_is_a_plain_word(self):
        self.write('store/bugs.py', self.read('store/bugs.py') + "PASSWORD = 'admin'\nadmin = 1\nTOKEN = 'hunter2'  # hunter2\n")
        self.bundle_crash()
        self.assertIn("PASSWORD = 'admin'\nadmin = 1\nTOKEN = '*******'  # *******", self.read('finding/system/bugs.py'))

    def test_runs_that_did_not_start_or_failed_in_a_new_way_confirm_nothing(self):
        self.bundle_crash()
        self.edit('store/server.py', 'the lease has expired', 'the timer is late')
        self.expect('faultline replay finding --confirm --tries 1', 1, 'not tested: .* another finding: .*the timer is late')
        self.assertIn('the timer is late', tomllib.loads(re.search(r'tolerates = \[.*"\]', self.said)[0])['tolerates'][0])
        self.write('store/bugs.py', 'does not parse')
        self.expect('faultline replay finding --confirm', 3, 'not tested')
        self.sh('faultline replay finding --bisect', 125)
        self.expect('faultline shrink found --faults --candidates 1', 2, 'no run had a verdict')

    def test_a_try_that_fails_in_another_way_decides_a_replay(self):
        self.bundle_crash()
        self.edit('store/server.py', "'the lease has expired'", f"open('{self.folder}/store/bugs.py', 'a').write('TRUSTS_ITS_LEASE = False') and 'once'")
        self.expect('faultline replay finding --system store --tries 2', 1, 'once.* try 1 failed in another way again: did not recur in 2 tries')
        self.assertNotRegex(self.said, '(?m)^✓')

    def test_a_bundle_is_about_its_own_finding(self):
        self.fail_with((0.5, 0.05, KILL), (2.5, 0.1, COMPACT), seconds=4, options='--set cache=on --keys 10')
        anomaly, crash = self.json_in('found/verdict.json')['findings']
        self.sh('faultline bundle found --finding crashed; faultline bundle found --out other')
        self.assertEqual([len(self.json_in(f'{name}/schedule.json')['decisions']) for name in ('finding', 'other')], [2, 1])
        self.sh('faultline report finding', 1)
        for bundle, finding in (('finding', crash), ('other', anomaly)):
            self.assertEqual(self.json_in(f'{bundle}/verdict.json')['findings'][0]['cause'], finding['cause'])
            self.assertEqual((self.folder / bundle / 'minimal.jsonl').exists(), finding is anomaly)
        self.expect('faultline replay finding --set nemesis=kill', 64, 'no effect on a replay')
        self.expect('faultline replay finding --set cache=off', 1, 'looking for: KeyError.* did not recur')

    def test_a_bundle_is_replaced_only_by_a_complete_one_and_names_what_it_lacks(self):
        self.bundle_crash()
        self.assertIn('TRUSTS', self.read('finding/system/bugs.py'))
        before = self.read('finding/README.md')
        self.sh('cp -r found damaged; sed -i /node-exit/d damaged/history.jsonl; faultline bundle damaged --replace', 3)
        self.assertEqual(self.read('finding/README.md'), before)
        self.expect('faultline bundle found --replace --out store', 64, 'already exists')
        self.edit('store/system.toml', '"bugs.py"', '"li*/", "absent"')
        self.sh('mkdir -p store/lib/deep; touch store/lib/deep/a.py store/lib/.env')
        self.expect('faultline bundle found --replace', 0, 'the bundle lacks bugs.py')
        self.assertRegex(self.read('finding/README.md'), '(?s)    absent .*    bugs.py')
        self.assertEqual(self.sh('cd finding/system; find lib -type f'), 'lib/deep/a.py\n')
        self.assertIn(f'replay {self.folder}/finding --system store/system.toml --confirm', self.read('finding/summary.md'))
        self.sh('grep -r -F .bundle- finding || ls -d .bundle-*', 2)

    def test_a_saved_finding_moves_with_its_repository_and_its_mistakes_have_a_line(self):
        self.bundle_crash()
        self.sh('faultline replay finding --save store/regressions/lease.toml; mv store clone; rm -r finding found')
        name = 'clone/regressions/lease.toml'
        saved = self.read(name)
        self.assertNotIn(str(self.folder), saved)
        self.write(name, '\ufeff' + saved.replace('\n', '\r\n'))
        self.expect('faultline replay clone/regressions', 1, 'recurred: .*the lease has expired')
        self.expect(f'faultline run {name}', 64, 'this is a saved finding')
        for old, new, message in (('recurred = 30', 'recurred = 31', 'from 0 to 30'), ('rounds', 'round', "unknown key 'round'"),
                                  ('kind = "pause"', 'kind = "nap"', "unknown kind of fault 'nap'"), ('"60/s"', '"60"', 'a rate needs a unit')):
            self.write(name, saved.replace(old, new))
            self.expect('faultline replay clone/regressions', 64, rf'lease.toml:\d+.*{message}')

    def test_slow_shrinking_keeps_the_cause_and_names_the_parameter_that_matters(self):
        self.fix('MISREADS_ITS_LOG')
        self.fail_with((0.1, 0.05, KILL), (1, 0.1, PAUSE), (3, 0.1, COMPACT), (4.5, 0.1, KILL), seconds=5, options='--set cache=on --set banner=on')
        cause, = (one['cause'] for one in self.json_in('found/verdict.json')['findings'] if 'KeyError' in one['cause'])
        result = json.loads(self.sh(f'faultline shrink found --faults --json --finding "{cause}"', 1))
        self.assertEqual([result[key] for key in ('cause', 'kinds', 'decisions', 'injected', 'parameters', 'one_minimal')],
                         [cause, ['compact'], 1, 1, ['cache=on'], True])
        self.assertGreaterEqual(result['failed'], 3)

    @needs_root
    def test_slow_a_power_loss_is_tried_on_ext4_and_its_page_lists_the_files(self):
        self.fix('TRUSTS_ITS_LEASE', 'MISREADS_ITS_LOG')
        self.write('store/bugs.py', self.read('store/bugs.py') + """import os
if os.path.exists('lock'):
    os.remove('lock')
    exit('panic: the lock exists')
os.fsync(os.open('lock', os.O_CREAT | os.O_WRONLY))
os.fsync(os.open('.', os.O_RDONLY))
""")
        self.fail_with((0.1, 0.1, {**KILL, 'parameters': {'disk': 'lose_unsynced'}}))
        self.sh('faultline shrink found --faults --finding crashed --candidates 0', 1)
        self.sh('faultline bundle found/shrunk')
        self.assertRegex(self.read('finding/README.md'), r'(?s)What it depends on.*on an ext4 image: recurred in [12] of.* n1: .*lock \(0\)')

    def test_slow_a_candidate_with_another_cause_is_a_new_finding(self):
        self.fail_with((0.1, 0.1, PAUSE))
        self.edit('store/server.py', 'the lease has expired', 'the timer is late')
        self.expect('faultline shrink found --faults', 2, 'did not recur.* another finding: .*the timer is late')
        self.assertIn('the timer is late', self.read(re.search(r'found/other-\d+', self.said)[0] + '/verdict.json'))

    def test_a_hunt_does_not_accept_an_expired_table_and_keeps_a_broken_attempt(self):
        self.fix('TRUSTS_ITS_LEASE', 'COMPACTS_THE_CACHE', 'MISREADS_ITS_LOG')
        self.write('store/bugs.py', self.read('store/bugs.py') + f"""import os
if not os.path.exists('{self.folder}/h/runs') or not any(os.path.exists(run.path + '/2') for run in os.scandir('{self.folder}/h/runs')):
    exit('the first attempt breaks')
print('panic: planted', flush=True)
""")
        self.write('known.toml', 'known = [{ target = "store", class = "logged", until = 2020-01-01, why = "filed" }]')
        self.expect('faultline hunt --system store --nemesis pause --known known.toml --time-limit 1s --budget 300ms --parallel 1 --out h', 1, r'1 ✗ .* \(overdue\).*It was accepted until')
        self.assertEqual([one['known'] for one in self.json_in('h/campaign.json')['findings']], [False])
        self.sh('grep -r "the first attempt breaks" h/runs/*/1')
