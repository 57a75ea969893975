"""`faultline suite`, and what becomes of its failures. With --reads local, a deposed leader of raftd serves stale reads."""
import json
import re
import shutil
import signal
import subprocess
import time
import xml.etree.ElementTree as ET

from as_a_user import ROOT, AsAUser

STALE = 'faultline suite --target raft --reads local --test old-leader-read:pause --out out'


class Suite(AsAUser):
    def test_wrong_names_are_refused_before_anything_is_made(self) -> None:
        self.expect('faultline suite --list', 0, 'Replication figure-8: ')
        for name, message in [('figure-9', 'figure-8'), ('figure-8:x', 'it has: backlog'), ('lease:plain:x', 'kill or power'), (':', '--list')]:
            self.expect(f'faultline suite --test {name}', 64, message)
        self.expect('faultline suite --failed', 64, 'run the suite once without --failed')
        self.assertEqual(list(self.folder.iterdir()), [])

    def test_it_says_what_a_description_lacks(self) -> None:
        shutil.copytree(ROOT / 'tests/adapters/features/stores/journal', self.folder / 'store')
        self.write('store/system.toml', self.read('store/system.toml') + '[messages]\nread = false\n')
        self.expect('faultline suite --system store --out out', 2, 'do not apply: .*role and term; add to .node.: status')
        self.assertIsNotNone(ET.fromstring(self.read('out/junit.xml')).find('.//error'))
        self.expect('faultline suite --target raft --nodes 3 --without membership --list', 0, 'it takes 5 nodes.*membership is left out')

    def test_failed_chooses_what_failed_or_was_not_tested(self) -> None:
        states = {'lease': 'blocked', 'old-leader': 'failed', 'lost-at-commit': 'passed', 'learner': 'not-reached', 'torn-write': 'inapplicable'}
        tests = [{'name': name, 'state': state, 'variants': [{'name': 'plain', 'state': state}]} for name, state in states.items()]
        in_part = {'name': 'plain', 'state': 'passed', 'detail': 'not tested with --set batch=8: n1 did not win'}
        tests.append({'name': 'late-vote', 'state': 'passed', 'variants': [in_part]})
        for time_of_run, results in [('20260101T000000Z', []), ('20260102T000000Z', tests)]:
            (self.folder / 'suites/raft' / time_of_run).mkdir(parents=True)
            self.write(f'suites/raft/{time_of_run}/suite.json', json.dumps({'schema': 1, 'system': 'raft', 'tests': results}))
        listed = json.loads(self.sh('faultline suite --target raft --failed --list --json'))['tests']
        self.assertEqual({test['name']: test['variants'] for test in listed},
                         {name: ['plain'] for name in ('old-leader', 'lease', 'learner', 'torn-write')})
        self.edit('suites/raft/20260102T000000Z/suite.json', '"failed"}]', '"passed"}]')
        self.expect('faultline suite --target raft --failed --list', 0, 'late-vote: ')
        self.expect('faultline suite --failed --out suites/raft/20260101T000000Z --list --target raft', 0, 'figure-8')

    def test_known_findings_come_from_the_campaign_of_the_same_system(self) -> None:
        shutil.copytree(ROOT / 'tests/adapters/features/stores/journal', self.folder / 'store')
        self.write('ci/night.toml', 'hunt.target = "kv"\ntargets.kv.system = "../store"\n')
        self.sh('faultline suite --system store/system.toml --known ci/night.toml --list')
        self.edit('ci/night.toml', '../store', 'another')
        self.expect('faultline suite --system store --known ci/night.toml --list', 64, 'none of its targets is this system')
        self.expect('faultline suite --baseline ci', 64, 'run the suite on the main branch')

    def test_a_budget_says_what_it_left_out_and_the_result_names_the_commit(self) -> None:
        shutil.copytree(ROOT / 'tests/adapters/features/stores/pyraft', self.folder / 'store')
        commit = self.sh('git init -q; git add store; git -c user.name=u -c user.email=u@localhost commit -qm Begin; git rev-parse HEAD')
        self.expect('faultline suite --system store/http.toml --budget 1us --out out', 2, r'not tested: \d+ tests \(the budget ran out\)')
        self.assertEqual(json.loads(self.read('out/suite.json'))['commit'], commit[:12])

    def test_it_replaces_its_own_pages_and_not_the_users(self) -> None:
        suite = 'faultline suite --target raft --budget 1us --out out'
        for name in ('out/index.html', 'out/summary.md'):
            self.write(name, 'mine')
            self.expect(suite, 64, f'{name}: error: this is not an earlier output')
            self.assertEqual(self.read(name), 'mine')
            (self.folder / name).unlink()
        self.sh(suite, 2)
        self.sh(suite, 2)

    def test_only_the_merge_of_all_shards_is_a_baseline(self) -> None:
        suite = 'faultline suite --target raft --budget 1us'
        for shard in (1, 2):
            self.sh(f'{suite} --shard {shard}/2 --out {shard}', 2)
        self.sh('faultline merge 1 --out half', 2)
        self.sh('faultline merge 1 2 --out whole', 2)
        self.expect(f'{suite} --baseline 1', 64, 'is only one shard')
        self.expect(f'{suite} --baseline half', 64, 'lacks some shards')
        self.sh(f'{suite} --baseline whole --list')

    def test_slow_merged_shards_show_a_regression_with_a_known_cause(self) -> None:
        self.write('night.toml', 'hunt.target = "raft"\n[[known]]\ntarget = "raft"\nclass = "stale-read"\nuntil = 2999-01-01\nwhy = "w"\n')
        suite = 'faultline suite --target raft --workload register --test current-reads:cut-leader --known night.toml'
        self.sh(f'{suite} --reads index --out main')
        for shard in (1, 2):
            self.sh(f'{suite} --reads local --baseline main --shard {shard}/2 --out {shard}', 1)
        self.expect('faultline merge 1 2', 1, 'New: 1 test fails: current-reads; 1 finding 1 ✗ .*Its cause is known')
        self.sh('rm -r 1 2')
        problem = json.loads(self.read('merged/suite.json'))['problems'][0]
        link = re.search('href="([^"]*)">← All results', self.read(f'{problem["run"]}/report.html'))
        self.assertTrue(link and (self.folder / problem['run'] / link[1]).samefile(self.folder / 'merged/index.html'))
        self.sh(problem['repro'], 1)

    def test_slow_a_failure_is_named_at_once_and_outlasts_an_interrupt(self) -> None:
        suite = self.start('faultline suite --target raft --reads local --out out', stdout=subprocess.DEVNULL, stderr=subprocess.PIPE, text=True)
        self.assertTrue(any(line.startswith('✗ ') and '(current-reads:' in line for line in suite.stderr))
        suite.send_signal(signal.SIGINT)
        suite.communicate()
        result = json.loads(self.read('out/suite.json'))
        self.assertEqual((result['exit_code'], [problem['id'] for problem in result['problems']]), (130, ['current-reads']))
        # A test of reads is played in spite of local reads, so it neither waits nor has passed.
        self.assertNotIn('lease', result['problems'][0]['blocks'])
        self.assertNotEqual({test['name']: test['state'] for test in result['tests']}['lease'], 'passed')
        self.assertIn('leads term', self.read('out/index.html'))

    def test_slow_a_failure_is_an_ordinary_finding(self) -> None:
        result = json.loads(self.sh(STALE + ' --json', 1))
        failure = result['tests'][0]['failure']
        self.assertIn('is sent a read', self.read('out/index.html'))
        self.assertIn(failure['repro'], ET.fromstring(self.read('out/junit.xml')).findtext('.//failure', ''))
        self.expect(failure['repro'], 1, '✗ 1 finding; 0 of 1 test passed')
        self.expect(f'faultline report {failure["run"]}', 1, r'1\. n. leads term.*The test old-leader-read:pause is about this rule')
        self.sh(f'faultline replay {failure["run"]} --confirm --set reads=index')
        self.sh(f'faultline shrink {failure["run"]} --faults --candidates 3', 1)
        self.sh(f'faultline bundle {failure["run"]}/shrunk --out finding')
        self.assertIn('## The test', self.read('finding/README.md'))
        self.sh('faultline replay finding --save regressions')
        self.sh('faultline replay regressions', 1)
        self.sh('faultline replay finding --confirm', 1)
        self.sh('faultline replay finding --confirm --set reads=index')

    def test_slow_failed_tells_a_finding_in_full_and_succeeds_after_the_fix(self) -> None:
        self.sh(STALE, 1)
        again = 'faultline suite --target raft --failed --out out'
        self.expect(f'{again} --reads local', 1, 'A deposed leader served a stale read.*--test old-leader-read:pause')
        self.expect(f'{again} --reads index', 0, '✓ The failure is gone.*Next, play the whole suite: faultline suite --target raft --reads index')

    def test_slow_a_known_finding_does_not_fail_it(self) -> None:
        self.write('known.toml', '[[known]]\ntarget = "raft"\nclass = "stale-read"\nuntil = 2999-01-01\nwhy = "local reads"\n')
        self.expect(STALE + ' --known known.toml --workload register', 0, 'Known: A deposed leader served a stale read.*✓ No new finding, and 1 known')

    def test_slow_correct_reads_pass_and_leave_no_runs(self) -> None:
        self.expect(STALE.replace('local', 'index'), 0, '✓ 1 test passed')
        self.assertEqual(sorted(path.name for path in self.folder.glob('out/*')), ['annotations.txt', 'index.html', 'junit.xml', 'suite.json', 'summary.md'])

    def test_slow_an_interrupted_suite_is_reported_as_such(self) -> None:
        suite = self.start('faultline suite --target raft --out out --quiet', stdout=subprocess.DEVNULL)
        self.eventually(lambda: list(self.folder.glob('out/runs/*/1/**/history.jsonl')))
        suite.send_signal(signal.SIGINT)
        self.assertEqual(suite.wait(), 130)
        self.assertEqual(json.loads(self.read('out/suite.json'))['verdict'], 'interrupted')

    def test_slow_a_hunt_plays_tests_and_lists_them(self) -> None:
        hunt = self.start('faultline hunt --target raft --budget 4m --parallel 2 --out out --quiet', stdout=subprocess.DEVNULL)
        self.eventually((self.folder / 'out/hunt.json').exists)
        while hunt.poll() is None and not any(case['passes'] for case in json.loads(self.read('out/hunt.json'))['suite']):
            time.sleep(0.5)
        hunt.send_signal(signal.SIGINT)
        self.assertEqual(hunt.wait(), 130)
        self.assertEqual(json.loads(self.read('out/hunt.json'))['findings'], {})
        self.assertRegex(self.read('out/index.html'), r'The tests of the Raft suite pass.*[1-9]\d* passed')
