"""A night's result follows from its runs, through the real commands. laws_test.cpp has the laws on generated attempts."""
import json
import os
import random
import re
import signal
import subprocess
import urllib.request

from as_a_user import free_port
from with_scripted_store import BLOWS, CAMPAIGN, SIMULATED, STAGES, Scripted

CANARY = 'canary = [{ name = "planted", target = "s", nemesis = "none", seeds = [9], expect = ["never-written"] }]'
KNOWN = 'known = [{ target = "s", class = "crashed", until = 2999-01-01, why = "filed" }]'
MATRIX = 'matrix = { target = "s", nemesis = "none", seeds = "1..2" }'


class Nights(Scripted):
    def shard(self, number, out, stage='end', blow=None):
        return self.play(stage, blow, f'faultline campaign night.toml --shard {number}/2 --out {out}')

    def result(self, out):
        return json.loads(self.read(f'{out}/campaign.json'))

    def files_in(self, *directories):
        return {path: path.read_bytes() for name in directories for path in (self.folder / name).rglob('*') if path.is_file()}

    def simulated(self, nemesis='partition', candidates=0):
        self.write('sim.toml', f'name = "n"\nbudget = {{ parallel = 1, candidates = {candidates} }}\n'
                   f'targets.t = {{ {SIMULATED}, reads = "local" }}\nmatrix = {{ target = "t", nemesis = "{nemesis}", seeds = [3, 4] }}\n')


class Shards(Nights):
    def findings_on_disks(self, shards):
        """Pairs of a class and whether the canary's run had it: from the verdicts, and from the histories, which a kill spares."""
        def is_of_canary(run):
            return run.relative_to(self.folder).parts[2].endswith('-9')

        found = {(finding['class'], is_of_canary(path)) for shard in shards for path in self.folder.glob(f'{shard}/runs/*/*/*/*/verdict.json')
                 for finding in json.loads(path.read_text())['findings']}
        for number in self.recorded():
            history = self.read(f'witnesses/{number}.jsonl').rpartition('\n')[0]
            found |= {(name, is_of_canary(self.runs()[number]))
                      for name, sign in (('never-written', '"value":987654'), ('crashed', 'killed by signal 6')) if sign in history}
        return found

    def play_night(self, seed):
        """Returns the classes that the merge had to list."""
        rng = random.Random(seed)
        self.sh('rm -rf try-* merged again')
        self.plan(' '.join(rng.choices(('pass', 'pass', 'wrong', 'crash', 'wrong+abort', 'wrong+kill'), k=12)), limit='1500ms',
                  plan='\n'.join((MATRIX, CANARY, KNOWN * (seed % 2))))
        shards = []
        for number in (1, 2):
            shards.append(f'try-{len(shards)}')
            self.shard(number, shards[-1], rng.choice(STAGES), rng.choice(BLOWS))
            # It is left as it is, resumed, or tried again elsewhere.
            for name in rng.choice(([], shards[-1:], [f'try-{len(shards)}'])):
                self.shard(number, name)
                shards = sorted({*shards, name})
        self.sh('faultline doctor --heal')
        self.eventually(lambda: not self.processes())
        before = self.files_in(*shards)
        self.sh(f'faultline merge {" ".join(shards)} --history nights', None)
        merged, code = self.result('merged'), self.code
        wanted = {name for name, is_of_canary in self.findings_on_disks(shards) if not (is_of_canary and name == 'never-written')}
        self.assertLessEqual(wanted, {one['class'] for one in merged['findings']}, self.said)
        for one in merged['findings']:
            self.assertEqual(one['known'], one['class'] == 'crashed' and seed % 2 == 1)
        self.assertEqual(code == 1, any(not one['known'] for one in merged['findings']), self.said)
        self.sh(f'faultline merge {" ".join(rng.sample(shards * 2, 2 * len(shards)))} --history nights --out again', code)
        for key in ('findings', 'cells', 'canaries'):
            self.assertEqual(self.result('again')[key], merged[key])
        self.assertEqual((len(list(self.folder.glob('nights/*'))), self.files_in(*shards)), (1, before))
        return wanted

    def play_seeds(self, seeds):
        classes = set()
        for seed in seeds:
            with self.subTest(seed=seed):
                classes |= self.play_night(seed)
        self.assertLessEqual({'never-written', 'crashed'}, classes)

    def test_each_finding_on_any_disk_is_in_the_merged_result(self):
        self.play_seeds(range(3))

    def test_slow_each_finding_on_any_disk_is_in_the_merged_result(self):
        self.play_seeds(range(3, 27))

    def test_a_passing_retry_does_not_undo_a_killed_shard_and_no_merge_replaces_a_shard(self):
        self.plan('pass wrong+hang pass', runs=2, limit='3s')
        self.assertEqual((self.shard(1, 'one'), self.shard(2, 'red', 'finding', 'kill both'), self.shard(2, 'green')), (0, -signal.SIGKILL, 0))
        self.sh('faultline doctor --heal')
        red = self.files_in('red')
        self.sh('faultline merge one green --history nights')
        self.sh('faultline merge one red green --history nights', 1)
        self.sh('faultline merge one --history nights', 2)
        self.assertEqual([json.loads(path.read_text())['verdict'] for path in self.folder.glob('nights/*')], ['violated'])
        self.expect('faultline merge one green --out red', 64, 'red: this directory has the results of its own runs')
        self.expect('faultline merge one red --out red', 64, 'would replace this shard')
        self.assertEqual(self.files_in('red'), red)

    def test_runs_of_different_builds_are_neither_merged_nor_resumed(self):
        self.write('store/storage.py', 'FIXED = False')
        self.plan('wrong', runs=2, limit='1s')
        self.assertEqual(self.shard(1, 'old'), 1)
        self.write('store/server.log', 'No source file.')
        self.write('store/node_modules/left-pad/index.js', '// An installed package.')
        self.assertEqual(self.shard(1, 'old'), 1)
        self.write('store/storage.py', 'FIXED = True')
        self.assertEqual((self.shard(2, 'new'), self.shard(1, 'old')), (0, 64))
        self.assertIn('the system has changed', self.said)
        self.expect('faultline merge old new', 64, 'old and new have tested different source files')
        self.assertFalse((self.folder / 'merged').exists())

    def test_shards_with_different_expectations_are_refused_in_either_order(self):
        self.plan('crash pass', runs=2)
        self.assertEqual(self.shard(1, 'red'), 1)
        self.write('night.toml', self.read('night.toml') + KNOWN)
        self.assertEqual(self.shard(2, 'green'), 0)
        for shards in ('red green', 'green red'):
            self.expect(f'faultline merge {shards}', 64, r'differ in their \[\[known\]\] tables')

    def test_a_replay_adds_no_run_to_a_shard_or_a_merge(self):
        self.plan('wrong', limit='1s')
        self.assertEqual(self.play(), 1)
        self.sh('faultline merge night', 1)
        for result in ('night', 'merged'):
            self.sh(f'faultline replay {result}/runs/*/1/*/* --tries 1', None)
        self.assertEqual([len(list(self.folder.glob(pattern))) for pattern in ('*/runs/*/1/*/2*', 'runs/*/2*')], [2, 2], self.said)

    def test_a_killed_shard_of_a_suite_keeps_its_findings_and_a_retry_completes_it(self):
        suite = 'faultline suite --target raft --test current-reads:cut-leader --parallel 1 --reads local --shard 1/1 --out'
        killed = self.start(f'{suite} killed', stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL)
        self.eventually(lambda: any('"invalid"' in path.read_text() for path in self.folder.glob('killed/runs/*/*/*/2*/verdict.json')))
        killed.kill()
        killed.wait()
        self.eventually(lambda: not self.processes())
        self.assertEqual([one['class'] for one in json.loads(self.sh('faultline merge killed --json', 130))['findings']], ['stale-read'])
        self.sh(f'{suite} retry', 1)
        self.sh('faultline merge killed retry --out whole', 1)

    def test_a_simulated_finding_outlasts_a_kill_while_it_is_shrunk(self):
        self.simulated()
        self.sh('faultline campaign sim.toml --out night', 1)
        whole = self.result('night')['findings']
        self.sh("sed -i '2,$d' night/results.jsonl")  # A run is listed only after it has been shrunk.
        self.sh('faultline merge night', 1)
        self.assertEqual([one['id'] for one in self.result('merged')['findings']], [one['id'] for one in whole])


class Expectations(Nights):
    def test_a_canary_or_a_known_behaviour_accounts_only_for_what_it_names(self):
        behaviour = CANARY.replace('canary = [{', 'finding = [{ what = "It lies.", status = "bug", control = { keys = 2 },')
        for table in (CANARY, behaviour):
            for script, code in (('wrong', 0), ('wrong+abort', 1)):
                with self.subTest(table=table, script=script):
                    self.plan(script, limit='3s', plan=f'{table}\ntargets.t = {{ {SIMULATED} }}\nmatrix = {{ target = "t", seeds = [1] }}')
                    self.assertEqual(self.play(), code, self.said)
                    for page in ('summary.md', 'index.html', 'annotations.txt'):
                        self.assertEqual('A node crashed' in self.read(f'night/{page}'), code == 1)

    def test_a_suite_does_not_replace_its_baseline(self):
        suite = 'faultline suite --target raft --test current-reads:cut-leader --parallel 1'
        self.sh(f'{suite} --reads index --out main; ln -s main link')
        baseline = self.files_in('main')
        for name in ('main', 'link/suite.json'):
            self.expect(f'{suite} --reads local --baseline {name} --out main', 64, 'would replace its baseline')
        self.sh(f'{suite} --reads local --baseline main --shard 1/1 --out shard', 1)
        self.expect('faultline merge shard --out main', 64, 'would replace the baseline of shard')
        self.assertEqual(self.files_in('main'), baseline)

    def test_a_night_without_the_faults_of_a_finding_has_not_tested_it(self):
        for day, (nemesis, code, words) in enumerate((('partition', 1, '1 finding'), ('none', 0, '1 earlier finding was not tested'),
                                                      ('partition', 1, 'still failing since 2020-01-01')), 1):
            self.simulated(nemesis)
            self.sh(f'faultline campaign sim.toml --out {day}', code)
            self.sh(f"""sed -i '1s/"began":"[^"]*"/"began":"2020-01-0{day} 00:00:00 UTC"/' {day}/results.jsonl""")
            self.expect(f'faultline merge {day} --out merged-{day} --history nights', code, words)


class KilledRuns(Nights):
    def test_a_panic_that_only_a_log_has_fails_the_resumed_night(self):
        self.plan('panic', limit='30s')
        campaign = self.start(CAMPAIGN, stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL)
        self.eventually(lambda: any('panic' in log.read_text() for log in self.folder.glob('night/runs/*/*/*/*/nodes/n1/daemon.log')))
        self.strike(campaign, 'kill both')
        campaign.wait()
        self.sh('faultline doctor --heal')
        history = self.runs()['0'] / 'history.jsonl'
        history.write_text(re.sub(r'(?s)[^\n]*"node-logged".*', '', history.read_text()))  # if the run was quicker than the kill
        self.assertEqual((self.play(), len(self.runs())), (1, 1), self.said)
        self.assertIn('the index is corrupt', self.read('night/summary.md'))


class Words(Nights):
    def test_the_error_of_a_store_is_quoted_as_it_is(self):
        self.plan('frozen')
        self.assertEqual(self.play(), 2, self.said)
        self.assertIn('read-only; add --nodes 5', self.read('night/summary.md'))

    def test_the_commands_of_a_merge_work_without_its_shards(self):
        self.simulated()
        for number in (1, 2):
            self.sh(f'faultline campaign sim.toml --shard {number}/2 --out shard{number}', None)
        self.sh('faultline merge shard1 shard2 --out "with space"', 1)
        self.sh('rm -r shard1 shard2')
        self.expect(re.search(r'(?m)^faultline replay .*', self.read('with space/summary.md'))[0], 1, 'old data')
        run, = (path.parent for path in self.folder.glob('with space/runs/*/*/*/*/report.html'))
        self.assertIn('>faultline replay .<', (run / 'report.html').read_text())
        command = re.search(r'(?m)^faultline replay .*', (run / 'summary.md').read_text())[0]
        self.sh(f'cd "{run}"; {command}', 1)

    def test_serve_lists_the_run_that_the_command_of_a_page_makes(self):
        self.plan('wrong', limit='1s')
        self.assertEqual(self.play(), 1)
        run = self.runs()['0']
        command = re.search(r'(?m)^faultline (run|replay) .*', (run / 'summary.md').read_text())[0]
        self.sh(f'cd "{run}"; {command}', None)
        port = free_port()
        self.start(f'faultline serve night --port {port}', stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL)
        self.eventually(lambda: self.sh(f': < /dev/tcp/127.0.0.1/{port}', None) == '' and self.code == 0)
        with urllib.request.urlopen(f'http://127.0.0.1:{port}/api/runs') as reply:
            listed = [one['path'] for one in json.load(reply)['runs']]
        own = os.path.relpath(run, self.folder / 'night')
        self.assertEqual(sum(path.startswith(own + '/runs/') for path in listed), 1, listed)
