"""The suite on a store that has several bugs at once, and a description without positions or actions."""
import json
import re
import shutil

from as_a_user import needs_root
from rows_test import Rows

LAG = 'stalled: a follower never caught up'


@needs_root
class SeveralBugs(Rows):
    def setUp(self):
        super().setUp()
        shutil.copytree(self.built('handraft').removeprefix('--system '), self.folder / 'plain')
        text = self.read('plain/system.toml')
        for pattern, replacement in (
                ('^status = .*', 'status = { http = "GET /status", role = "/role", term = "/term" }'), (r'^\[membership\][^\0]*?\n\n', ''),
                (r'^\[actions\][^\0]*?\n\n', ''), ('^recovers-within = .*', 'recovers-within = "6s"')):
            text, count = re.subn(pattern, replacement, text, flags=re.M)
            self.assertEqual(count, 1, pattern)
        self.write('plain/system.toml', text)

    def suite(self, mistakes, options, code):
        self.sh(f'faultline suite --system plain --set also={mistakes} --set batch=64 --set chunk=65536 --set pre-vote=true {options} --out out', code)
        self.text = ' '.join(self.said.split())
        result = json.loads(self.read('out/suite.json'))
        self.states = {test['name']: test['state'] for test in result['tests']}
        self.causes = {finding['id']: finding['cause'] for finding in result['findings']}
        return result

    def test_a_repeated_value_fails_the_tests_of_acknowledgements_with_one_finding(self):
        options = '--test lone-write:same-value,replaced-write:same-value --set snapshot-every=1000'
        self.assertEqual(len(self.suite('same-value', options, 1)['problems']), 1)
        self.assertEqual(self.states, {'lone-write': 'failed', 'replaced-write': 'failed'})
        self.suite('none', options, 0)

    def test_a_torn_log_fails_although_a_follower_would_repair_it(self):
        self.suite('leader-torn-tail', '--test torn-write:leader --set snapshot-every=1000', 1)
        self.assertIn('Look at whether recovery cuts a torn tail', self.text)
        self.suite('none', '--test torn-write:leader --set snapshot-every=1000 --budget 90s', 0)

    def test_a_missing_sync_is_not_laid_to_the_recovery_from_a_torn_write(self):
        result = self.suite('no-sync', '--test power-loss:plain,torn-write:leader --set snapshot-every=1000', 1)
        self.assertEqual([problem['id'] for problem in result['problems']], ['power-loss'])
        self.assertIn(self.states['torn-write'], ('passed', 'blocked'))  # blocked if it lost a write before the tear

    def test_the_kill_during_a_compaction_needs_no_action(self):
        options = '--test crash-point:compaction --set snapshot-every=20'
        self.suite('compacts-first', options, 1)
        self.assertEqual(self.states, {'crash-point': 'failed'})
        self.suite('none', f'{options} --budget 2m', 0)

    def test_a_known_stale_read_does_not_hide_a_follower_that_never_catches_up(self):
        self.write('known.toml', '[[known]]\ntarget = "handraft"\ncause = "follower"\ntests = ["snapshot-install"]\nuntil = 2999-01-01\nwhy = "local"\n')
        options = '--test snapshot-install:plain --set snapshot-every=20 --known known.toml'
        [problem] = self.suite('unsent-snapshot+local-reads', options, 1)['problems']
        self.assertEqual(self.causes[problem['finding']], LAG)
        self.assertIn('it must send a snapshot', self.text)
        self.assertNotIn('has the state of its index', self.text)
        self.suite('local-reads', f'{options} --budget 30s', 0)

    def test_a_follower_that_serves_no_reads_is_seen_to_stay_behind_too(self):
        [problem] = self.suite('unsent-snapshot', '--test snapshot-install:plain --set snapshot-every=20 --set leader-only=true', 1)['problems']
        self.assertEqual(self.causes[problem['finding']], LAG)

    def test_four_bugs_are_four_findings_and_few_tests_wait(self):
        result = self.suite('local-reads+same-value+unsent-snapshot+leader-torn-tail', '--without clock', 1)
        self.assertEqual([problem['id'] for problem in result['problems']], ['current-reads', 'lone-write', 'snapshot-install', 'torn-write'])
        waiting = [name for name, state in self.states.items() if state == 'blocked']
        self.assertLessEqual(len(waiting), 5, waiting)
