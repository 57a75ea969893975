"""Presets, log triggers, hunts and bundles, on one small server with a bug that only an aimed crash finds."""
import json
import platform
import shutil
import signal
import subprocess
import unittest

from as_a_user import ROOT, AsAUser

on_x86_or_arm64 = unittest.skipUnless(platform.machine() in ('x86_64', 'aarch64'), 'needs x86-64 or arm64')
WINDOW = """--aim '{"on": {"call": "unlink", "file": "journal", "edge": "after"}}' """


class WithStore(AsAUser):
    def setUp(self):
        super().setUp()
        shutil.copytree(ROOT / 'tests/adapters/features/stores/journal', self.folder, dirs_exist_ok=True)
        self.folder.chmod(0o755)

    def decisions(self, *decisions):
        self.write('faults.json', json.dumps({'version': 1, 'seed': 1, 'decisions': [{'id': n, **one} for n, one in enumerate(decisions, 1)]}))
        return '--schedule faults.json'

    def notes(self, f):
        return [event for event in self.history() if event['f'] == f and event['type'] == 'info']

    def results(self, directory):
        return [json.loads(line) for line in self.read(f'{directory}/results.jsonl').splitlines()[1:]]


class Presets(WithStore):
    def test_a_preset_samples_faults_and_settings_and_its_run_repeats_without_it(self):
        self.sh('faultline run --system . --preset hunt --nemesis kill,pause --seed 1 --recovery-time 200ms --time-limit 3s', None)
        self.assertIn(self.code, (0, 2), self.said)
        recorded, schedule = self.read('runs/latest/run.toml'), self.read('runs/latest/given-schedule.json')
        self.assertRegex(recorded, 'rewrite-every = "[23]0"')
        self.assertNotIn('preset', recorded)
        self.assertIn('"recovery"', schedule)
        self.sh('faultline run runs/latest/run.toml --time-limit 1s', None)
        self.assertEqual(self.read('runs/latest/given-schedule.json'), schedule)

    def test_slow_some_seeds_take_the_smallest_value_of_every_parameter(self):
        lists = ''.join(f'p{n} = {{ default = "1s", sample = ["2s", "1s", "30ms", "1m"] }}\n' for n in range(8))
        self.edit('system.toml', '[parameters]\n', '[parameters]\n' + lists)
        smallest = []
        for seed in range(1, 9):
            self.sh(f'faultline run --system . --preset hunt --nemesis pause --seed {seed} --time-limit 100ms', None)
            smallest.append(self.read('runs/latest/run.toml').count('"30ms"'))
        self.assertIn(8, smallest)
        self.assertLess(min(smallest), 5)

    def test_options_and_keys_that_would_do_nothing_are_refused(self):
        self.decisions({'at': '1s', 'fault': {'kind': 'kill', 'nodes': ['n1']}})
        for options, message in [
                ('--set nemesis.kill.dwell=1s', 'unknown key.*kill has: interval, target'),
                ('--set nemesis.kill.targt=all', "did you mean 'target'"),
                ('--set nemesis.power.target=all', 'no effect.*add power to --nemesis'),
                ('--schedule faults.json --set nemesis.kill.target=all', 'no effect with --schedule'),
                ('--preset hunt --set nemesis.kill.interval=1s', 'no effect with --preset'),
                ('--preset hunt --schedule faults.json', 'cannot be used with --schedule'),
                ('--aim {}', 'requires --preset'), ('--preset hunt --aim {}', "--aim: 'on'"),
                ('--preset partition', 'supports none of its faults')]:
            self.expect(f'faultline run --system . {options}', 64, message)
        self.edit('system.toml', 'sample = [20, 30]', 'sample = 20')
        self.edit('system.toml', '"pressure"', '"presure"')
        self.expect('faultline hunt --system .', 64, r"system.toml:6:\d+: error: sample is a list.*did you mean 'pressure'")
        self.assertEqual([path.name for path in self.folder.glob('[rh]un*')], [])

    def test_a_stored_run_with_a_key_that_is_now_refused_still_opens(self):
        self.sh('faultline run --system . --nemesis kill --set nemesis.kill.interval=200ms --time-limit 1s', None)
        self.edit('runs/latest/run.toml', 'interval =', 'dwell = "1s"\ninterval =')
        self.sh('faultline report runs/latest', self.code)


class Triggers(WithStore):
    def test_a_decision_waits_for_the_nth_matching_log_line(self):
        kill = {'for': '100ms', 'fault': {'kind': 'kill', 'nodes': ['n1']}}
        schedule = self.decisions({'on': {'log': r'rewriting .* \d+ keys', 'nth': 2}, **kill}, {'on': {'log': 'never printed'}, **kill})
        self.valid(f'--system . --set rewrite-every=20 {schedule} --require-faults groups', 3)
        self.assertEqual([note['decision'] for note in self.notes('start-kill')], [1])
        self.assertIn('fault 2, kill, was never injected: its trigger did not occur', self.said)
        self.assertGreaterEqual(self.read('runs/latest/nodes/n1/daemon.log').split('starting')[1].count('rewriting'), 2)
        self.expect('faultline run --system . ' + self.decisions({'on': {'log': '('}, **kill}), 64, 'not a regular expression')

    @on_x86_or_arm64
    def test_a_clock_step_stays_through_healing(self):
        self.edit('system.toml', '[actions]', '''[cluster]
check = ["sh", "-c", """echo '{"id": 1, "f": "clock"}' | python3 store.py client {client}"""]
[actions]''')
        for stays, word in ((True, 'ahead'), (False, 'right')):
            step = {'kind': 'clock', 'nodes': ['n1'], 'parameters': {'clock': 'wall', 'change': 'jump', 'by': '48h', 'stays': stays}}
            self.sh('faultline run --system . --time-limit 2s ' + self.decisions({'at': '100ms', 'for': '200ms', 'fault': step}), None)
            self.assertIn(self.code, (0, 2), self.said)
            self.assertIn(f'wall clock is {word}', self.read('runs/latest/nodes/n1/daemon.log'))

    @on_x86_or_arm64
    def test_a_lasting_clock_step_beside_a_clock_that_still_slews_is_healed(self):
        step = {'kind': 'clock', 'nodes': ['n1'], 'parameters': {'clock': 'wall', 'change': 'jump', 'by': '48h', 'stays': True}}
        ahead = {'kind': 'clock', 'nodes': ['n1'], 'parameters': {'clock': 'mono', 'change': 'jump', 'by': '1s'}}
        schedule = self.decisions({'at': '100ms', 'for': '200ms', 'fault': step}, {'at': '1s', 'for': '900ms', 'fault': ahead})
        self.sh(f'faultline run --system . --time-limit 2s {schedule}', None)
        self.assertIn(self.code, (0, 2), self.said)

    def test_slow_a_membership_change_that_is_refused_is_an_outcome(self):
        self.edit('system.toml', 'nodes = 1', 'nodes = 3')
        self.edit('system.toml', '[actions]', '[membership]\nremove = ["test", "-e", "allowed"]\n[actions]')
        # Only n1 is asked, so the servers need not replicate.
        self.edit('system.toml', '"client", "{client}"', '"client", "{n1.client}"')
        for keeps_running in (False, True):
            removal = {'kind': 'membership', 'nodes': ['n2'], 'parameters': {'change': 'shrink', 'keeps_running': keeps_running}}
            schedule = self.decisions({'at': '0s', 'for': '1s', 'fault': {'kind': 'pause', 'nodes': ['n3']}},
                                      {'at': '100ms', 'fault': removal},
                                      {'on': {'start': 2, 'victims': 'same'}, 'for': '100ms', 'fault': {'kind': 'pause'}})
            self.sh(f'faultline run --system . --concurrency 1 --time-limit 9s {schedule}')
            done = self.notes('start-membership')[0]['value']['done']
            self.assertEqual((done['removed'], list(done.get('refused', {}))), (['n2'], []) if keeps_running else ([], ['n2']))
            self.assertIn('n2', self.notes('start-pause')[1]['value']['done']['paused'])
            self.assertEqual(self.notes('heal-all')[0]['value']['done']['running'], ['n1', 'n2', 'n3'])
            self.assertEqual(self.read('runs/latest/nodes/n2/daemon.log').count('starting'), 2 if keeps_running else 1)
            self.write('allowed', '')

    def test_clients_keep_asking_a_paused_node(self):
        pause = self.decisions({'at': '200ms', 'for': '10s', 'fault': {'kind': 'pause', 'nodes': ['n1']}})
        for options, processes in (('--replace-after 100ms', 8), ('--replace-after 0s', 2)):
            self.sh(f'faultline run --system . --time-limit 1800ms --operation-timeout 20s {pause} {options}', None)
            history = self.history()
            healed = next(event['index'] for event in history if event['f'] == 'heal-all')
            self.assertEqual(len({event['process'] for event in history[:healed] if event['process'] >= 0}), processes)


@on_x86_or_arm64
class Findings(WithStore):
    def test_an_aimed_crash_finds_the_bug_and_its_bundle_has_no_secret(self):
        self.environment['STORE_TOKEN'] = 'hunter"2'
        aimed = f'faultline run --system . --preset none --landmarks --rate 200/s --silence 0s --time-limit 4s --seed 1 {WINDOW}'
        self.sh(aimed + '--set plant=window', 1)
        landmarks = json.loads(self.read('runs/latest/landmarks.json'))
        self.assertGreater(landmarks['aimed'], 0)
        self.assertLessEqual({'unlink journal', 'log rewriting the journal with … keys'}, {one['name'] for one in landmarks['landmarks']})
        self.assertIn('******** and ***********', self.read('runs/latest/nodes/n1/daemon.log'))
        self.expect('faultline bundle runs/latest --finding crashed', 64, 'no such finding')
        self.sh('faultline bundle runs/latest')
        self.sh('grep -r -e hunter -e sesame finding', 1)
        self.assertRegex(self.read('finding/README.md'), r'(?s)## Steps.*\d\. n1 is killed, for .*client \d+ completes read')
        self.expect('faultline bundle runs/latest', 64, 'already exists')
        self.sh('''echo '# password = "start"' >>runs/latest/description.toml''')
        self.sh('faultline bundle runs/latest --out whole; grep "^start = " whole/system/system.toml')
        self.sh('''echo '# password = "start = "' >>runs/latest/description.toml''')
        self.expect('faultline bundle runs/latest --out damaged', 0, 'cannot be replayed until its description is repaired')
        self.sh('mkdir elsewhere; mv finding elsewhere; rm store.py; cd elsewhere/finding; faultline verify history.jsonl certificate.json')
        self.sh('cd elsewhere/finding; faultline replay . --tries 5', 1)

    def hunt(self, options, code):
        """The budget is in episodes, so that a slow machine changes nothing and a worse search fails."""
        self.edit('system.toml', ', "crash"', '')
        self.edit('system.toml', 'default = 1000', 'default = 20')
        self.sh(f'faultline hunt --system . --episodes 200 --seed 1 --parallel 3 --out hunt {options}', code)
        return json.loads(self.read('hunt/hunt.json'))

    def test_slow_a_hunt_finds_it_without_being_told(self):
        for name in self.hunt('--set plant=window', 1)['findings']:
            self.assertIn(f'findings/{name}/report.html', self.read('hunt/index.html'))
            self.assertIn('n1', self.read(f'hunt/findings/{name}/README.md'))
            self.assertIn('strike=', self.read(f'hunt/findings/{name}/finding.toml'))

    def test_slow_the_same_hunt_of_the_correct_server_is_clean_and_says_what_happened(self):
        self.assertEqual(self.hunt('', 0)['episodes']['count'], 200)
        self.assertRegex(self.said, r'not seen to reach \d+ of \d+ situations, such as: a leader was replaced')
        for text in (self.read('hunt/summary.md'), self.read('hunt/index.html')):
            self.assertRegex(text, r'a node failed in its own snapshot.*struck at \d+ of')
            self.assertRegex(text, 'a leader was replaced.*not seen: the cluster has one node')


class Hunts(WithStore):
    SHORT = '--system . --nemesis kill --time-limit 1s --recovery-time 100ms --parallel 2'

    def test_an_interrupted_hunt_resumes_by_the_same_command(self):
        hunt = self.start(f'faultline hunt {self.SHORT} --budget 10m', stderr=subprocess.DEVNULL, stdout=subprocess.DEVNULL)
        self.eventually(lambda: any(len(self.results(path)) >= 2 for path in self.folder.glob('hunts/store/*') if (path / 'hunt.json').exists()))
        hunt.send_signal(signal.SIGINT)
        self.assertEqual(hunt.wait(), 130)
        directory, = self.folder.glob('hunts/store/*')
        before = self.results(directory)
        spent = json.loads(self.read(directory / 'hunt.json'))['seconds']
        self.sh(f'faultline hunt {self.SHORT} --budget {int(spent) + 3}s', None)
        self.assertIn(f'resuming after {len(before)} runs', self.said)
        after = self.results(directory)
        self.assertEqual(after[:len(before)], before)
        self.assertGreater(len({run['run'] for run in after}), len(before))
        self.assertEqual([run['planned']['stage'] for run in after].count('usual settings'), 1)
        self.expect(f'faultline hunt {self.SHORT} --set plant=window --out {directory}', 64, 'another plan')

    def test_slow_the_run_that_shows_that_the_suite_does_not_apply_is_not_counted(self):
        self.sh('faultline init toy')
        for budget in (30, 90):  # Only in the longer hunt does that run have time for operations.
            self.sh(f'faultline hunt --system toy --budget {budget}s --parallel 1 --out h{budget}')
            self.assertNotIn('suite', [line['planned']['stage'] for line in self.results(f'h{budget}')])
        self.assertIn("the suite needs each node's role and term", self.said)

    def test_slow_every_run_without_a_verdict_is_kept(self):
        self.write('hunt.toml', 'hunt.target = "store"\n[targets.store]\nsystem = "system.toml"\nnemesis = "kill"\n'
                                'time-limit = "1s"\ncheck-time-limit = "1us"\n')
        hunt = self.start('faultline campaign hunt.toml --parallel 2 --out hunt', stderr=subprocess.DEVNULL, stdout=subprocess.DEVNULL)
        undecided = lambda: [run['run'] for run in self.results('hunt') if run['outcome'] == 'unknown']
        for count in range(1, 13):
            self.eventually(lambda: (self.folder / 'hunt/hunt.json').exists() and len(undecided()) >= count)
        hunt.send_signal(signal.SIGINT)
        self.assertEqual(hunt.wait(), 130)
        for run in undecided():
            self.assertTrue(list(self.folder.glob(f'hunt/runs/{run}/**/history.jsonl')), run)

    def test_shards_of_a_campaign_file_merge_and_known_findings_do_not_fail(self):
        self.edit('store.py', "    global writes\n", "    global writes\n    print('panic: planted', flush=True)\n")
        self.write('hunt.toml', """[hunt]
target = "store"
seed = 1
[budget]
total = "2s"
[targets.store]
system = "system.toml"
nemesis = "kill"
time-limit = "1s"
""")
        for shard in (1, 2):
            self.expect(f'FAULTLINE_SHARD={shard}/2 faultline campaign hunt.toml --out {shard} --verbose', 1, r'✗ .* \w{8} .*\(register, (usual settings|composed faults|random faults)\)')
        self.sh('faultline merge 1 2 1 --out merged', 1)
        runs = [run['run'] for run in self.results('merged')]
        self.assertEqual(runs, sorted(run['run'] for shard in '12' for run in self.results(shard)))
        self.assertEqual(len(set(runs)), len(runs))
        finding, = json.loads(self.read('merged/campaign.json'))['findings']
        self.assertEqual(finding['failed'], len(runs))
        self.assertIn('panic: planted', self.read(f'merged/findings/{finding["id"]}/README.md'))
        self.sh(f'! grep -rE " {self.folder}/[12]/" merged --include=report.html --include=summary.md')
        self.assertIn('faultline replay . --confirm', self.read(f'merged/findings/{finding["id"]}/summary.md'))
        self.assertIn('faultline replay . --confirm', self.read(f'merged/findings/{finding["id"]}/report.html'))
        self.assertIn(f'replay merged/findings/{finding["id"]} ', self.read('merged/summary.md'))
        self.write('known.toml', f'[[known]]\ntarget = "store"\nclass = "{finding["class"]}"\nuntil = 2999-01-01\nwhy = "planted"\n')
        self.sh(f'faultline hunt {self.SHORT} --budget 1s --known known.toml --json', None)
        self.assertIn(self.code, (0, 2), self.said)
        self.assertIn('Known: ', self.said)
        self.write('known.toml', self.read('known.toml') + 'says = "another cause"\n')
        self.write('hunt.toml', self.read('hunt.toml') + self.read('known.toml'))
        self.sh('faultline campaign hunt.toml --out other', 1)

    def test_a_campaign_takes_its_budget_from_the_command_line_and_warns_of_expired_failures(self):
        known = 'known = [{ target = "s", class = "crashed", until = 2020-01-02, why = "filed" }]\n'
        for plan in ('matrix = { target = "s", nemesis = "kill", seeds = "1..1" }', 'hunt = { target = "s" }'):
            self.write('c.toml', f'name = "c"\ntargets.s = {{ system = "system.toml" }}\n{plan}\n{known}')
            self.expect('faultline campaign c.toml --dry-run --budget 7m', 0, 'crashed of target s expired on 2020-01-02')
        self.assertIn('a hunt of 420 s', self.said)
        self.expect('faultline campaign c.toml --budget 0s', 64, '--budget must be more than 0s')

    def test_junit_says_from_the_start_that_a_campaign_is_unfinished(self):
        self.write('c.toml', 'name = "c"\ntargets.s = { system = "system.toml", time-limit = "20s" }\nmatrix = { target = "s", nemesis = "none", seeds = "1..2" }')
        campaign = self.start('faultline campaign c.toml --parallel 1 --out out', stderr=subprocess.DEVNULL, stdout=subprocess.DEVNULL)
        self.eventually((self.folder / 'out/index.html').exists)
        self.assertEqual(self.results('out'), [])
        self.assertIn('<error type="unfinished"', self.read('out/junit.xml'))
        campaign.send_signal(signal.SIGINT)
        self.assertEqual(campaign.wait(), 130)

    def test_a_hunt_that_has_injected_no_fault_is_not_clean_and_one_that_cannot_start_stops(self):
        self.expect('faultline hunt --system . --time-limit 1ms --parallel 1 --budget 300ms', 2, 'Too few runs with faults')
        self.edit('system.toml', '"store.py", "serve"', '"-c", "exit(1)"')
        # The first hunt's name is taken, in whichever second the next one begins.
        self.sh('cd hunts/store; first=$(ls | head -n 1); for n in $(seq 0 9); do ln -sT $first $(date -u -d "$n sec" +%Y%m%dT%H%M%SZ) || :; done')
        self.expect('faultline hunt --system . --budget 10m', 3, 'the system cannot be run')
