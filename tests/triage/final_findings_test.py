"""A finding that any attempt has recorded is in the campaign's result, with its history; and a pass has run what was meant."""
import contextlib
import json
import os
import pathlib
import random
import signal

from as_a_user import ROOT
from with_scripted_store import BLOWS, CAMPAIGN, SIMULATED, STAGES, Scripted

BEHAVIOURS = ('pass', 'pass', 'wrong', 'crash', 'hang', 'kill', 'refuse', 'wrong+hang', 'wrong+kill')


class FinalFindings(Scripted):
    def play_seeds(self, seeds):
        findings = 0
        for seed in seeds:
            rng = random.Random(seed)
            script = ' '.join(rng.choices(BEHAVIOURS, k=6))
            # Any 24 seeds in a row begin with each blow at each stage.
            first = STAGES[seed % 6], BLOWS[(seed + seed // 12) % 4]
            blows = [first, *((rng.choice(STAGES), rng.choice(BLOWS)) for _ in range(rng.randrange(3))), ('end', None)]
            with self.subTest(seed=seed, script=script, blows=blows):
                self.plan(script, runs=3, budget='run = "4s"', limit='1500ms')
                for stage, blow in blows:
                    code = self.play(stage, blow)
                    self.assertFalse(code == 0 and self.recorded(), self.said)
                self.assertEqual(code == 1, bool(self.recorded()), self.said)
                findings += self.expect_recorded_findings()
        self.assertGreater(findings, 0)

    def test_no_overrun_signal_or_resume_loses_a_finding(self):
        self.play_seeds(range(3))

    def test_slow_no_blow_at_any_stage_loses_a_finding(self):
        self.play_seeds(range(3, 27))

    def test_a_run_that_overruns_or_is_killed_is_repeated_only_without_a_finding(self):
        for script, code, runs in (('wrong+hang', 1, 1), ('wrong+kill', 1, 1), ('hang wrong+hang', 1, 2), ('hang hang', 3, 2)):
            with self.subTest(script):
                self.plan(script, budget='run = "6s"', limit='3s')
                self.assertEqual((self.play(), len(self.runs())), (code, runs), self.said)
                self.assertEqual(self.expect_recorded_findings(), code == 1)
                self.assertEqual('its history is partial' in self.read('night/summary.md'), code == 1)

    def test_a_cancelled_campaign_reports_the_finding_of_its_running_run_and_never_repeats_that(self):
        self.plan('wrong', limit='4m')
        self.assertEqual(self.play('finding', 'terminate'), 130, self.said)
        self.assertIn('✗ Interrupted; 1 finding', self.said)
        self.sh('faultline merge night --out merged', 1)
        self.assertEqual(self.expect_recorded_findings('merged'), 1)
        self.assertEqual((self.play(), len(self.runs()), self.expect_recorded_findings()), (1, 1, 1), self.said)

    def expect_the_finding_in_a_merge(self):
        self.sh('faultline doctor --heal')
        shard = sorted((self.folder / 'night').rglob('*'))
        self.assertIn('its history is partial', self.sh('faultline merge night --out merged', 1) + self.read('merged/summary.md'))
        self.assertEqual(self.expect_recorded_findings('merged'), 1)
        self.assertEqual(sorted((self.folder / 'night').rglob('*')), shard)

    def test_the_merge_of_a_killed_campaign_has_the_finding_of_its_running_run(self):
        self.plan('wrong+hang', limit='4m')
        self.edit('night.toml', 'network =', 'online = false, network =')
        self.assertEqual(self.play('finding', 'kill both'), -signal.SIGKILL, self.said)
        self.expect_the_finding_in_a_merge()

    def test_a_killed_hunt_and_its_merge_take_up_the_finding_of_its_running_run(self):
        self.plan('wrong+hang', budget='total = "1s", candidates = 0', limit='4m', plan='hunt.target = "s"')
        self.edit('night.toml', 'network =', 'nemesis = "pause", online = false, network =')
        self.assertEqual(self.play('finding', 'kill both'), -signal.SIGKILL, self.said)
        self.expect_the_finding_in_a_merge()
        self.edit('night.toml', 'total = "1s"', 'total = "1ms"')
        self.assertEqual((self.play(), self.expect_recorded_findings()), (1, 1), self.said)

    def test_report_and_check_judge_a_killed_run_and_say_that_it_is_partial(self):
        self.plan('wrong', limit='4m')
        self.play('finding', 'kill both')
        self.sh('faultline doctor --heal')
        run = self.runs()['0']
        self.expect(f'faultline check {run}', 1, 'this history is partial')
        self.expect(f'faultline report {run}', 1, 'Interrupted after .* not linearizable')
        self.expect(f'faultline check {run}/history.jsonl', 1, 'this history is partial')

    def test_a_node_that_gets_the_signal_of_a_cancelled_job_has_not_crashed(self):
        self.write('script', 'pass')
        is_running = self.reaches('workload')
        run = self.start('faultline run --system store --network proxy --nemesis none --time-limit 4m --out night/runs/one/1')
        self.eventually(is_running)
        server, = (int(path.parent.name) for path in pathlib.Path('/proc').glob('[0-9]*/cmdline') if self.is_own_server(path))
        run.terminate()
        os.kill(server, signal.SIGTERM)
        self.assertEqual(run.wait(), 130)

    def is_own_server(self, cmdline):
        with contextlib.suppress(OSError):
            return b'server.py' in cmdline.read_bytes() and f'={self.folder}'.encode() in cmdline.with_name('environ').read_bytes()
        return False

    def test_a_finding_that_stops_the_faults_keeps_its_history_even_beyond_the_disk_budget(self):
        self.plan('wrong', budget='disk = "1KiB", candidates = 0', limit='4m')
        self.edit('night.toml', 'nemesis = "none"', 'nemesis = "pause", online = true, set.nemesis.pause.interval = "10m"')
        self.assertEqual((self.play(), self.expect_recorded_findings()), (1, 1), self.said)
        self.sh('faultline merge night --out merged', 1)
        self.assertEqual(self.expect_recorded_findings('merged'), 1)

    def test_nights_that_begin_in_one_second_each_have_their_file(self):
        for name, reads in (('red', 'local'), ('green', 'index')):
            self.write(f'{name}.toml', f'name = "n"\nbudget.candidates = 0\ntargets.t = {{ {SIMULATED}, reads = "{reads}" }}\n'
                       'matrix = { target = "t", nemesis = "partition", seeds = [3] }')
            self.sh(f'faultline campaign {name}.toml --out {name}', int(name == 'red'))
            self.sh(f'''sed -i '1s/"began":"[^"]*"/"began":"2020-01-01 00:00:00 UTC"/' {name}/results.jsonl''')
        for name in ('red', 'green', 'red'):
            self.sh(f'faultline campaign {name}.toml --out {name} --history nights', int(name == 'red'))
        self.assertEqual(sorted(json.loads(night.read_text())['verdict'] for night in self.folder.glob('nights/*')), ['clean', 'violated'])


class Passes(Scripted):
    def test_a_finished_live_campaign_does_not_pass_again_and_says_that_it_had_no_faults(self):
        self.plan('pass')
        self.expect(CAMPAIGN, 0, '✓ No finding in 1 run without faults')
        self.expect(CAMPAIGN, 64, 'say nothing about the system now')
        self.assertNotIn('No finding', self.said)
        self.sh('faultline merge night --out again')

    def test_slow_a_finished_hunt_does_not_pass_again(self):
        self.plan('pass', plan='hunt.target = "s"')
        self.edit('night.toml', 'network =', 'nemesis = "pause", network =')
        for seconds in (10, 30, 90):
            self.sh(f'{CAMPAIGN} --budget {seconds}s', None)
            if self.code != 2:
                break
        self.assertEqual(self.code, 0, self.said)
        self.expect(f'{CAMPAIGN} --budget 5s', 64, 'say nothing about the system now')

    def test_a_time_limit_beyond_the_budget_of_a_run_is_refused(self):
        self.plan('pass', limit='5m')
        self.expect(f'{CAMPAIGN} --dry-run', 64, r'night.toml:4:9: .*cannot end within budget.run.*raise budget.run')

    def test_a_live_target_must_name_its_system(self):
        for plan in ('matrix = { target = "Etcd-new", nemesis = "none", seeds = "1..1" }', 'hunt = { target = "Etcd-new" }'):
            self.write('c.toml', f'name = "c"\ntargets.Etcd-new = {{ rate = "50/s" }}\n{plan}\n')
            self.expect('faultline campaign c.toml --dry-run', 64, '''c.toml:2:9: .*names no system; add system = "FILE", or target = "etcd"''')
            self.edit('c.toml', 'rate = "50/s"', 'system = "store/system.toml"')
            self.sh('faultline campaign c.toml --dry-run')

    def test_runs_with_fresh_seeds_have_other_seeds_each_night(self):
        self.plan('pass', limit='1s', plan='matrix = { target = "s", nemesis = "none", runs = 2 }')
        seeds = set()
        for _ in range(2):
            self.sh(f'rm -rf night; {CAMPAIGN}')
            seeds |= {run['measured']['seed'] for run in json.loads(self.read('night/campaign.json'))['results']}
        self.assertEqual(len(seeds), 4)
        self.edit('night.toml', 'target = "s"', 'target = "sim"')
        self.expect(f'{CAMPAIGN} --dry-run', 64, 'need fixed seeds')

    def test_the_stored_campaign_of_a_matrix_that_named_no_faults_still_merges(self):
        self.sh(f'cp -r {ROOT}/tests/triage/released/unnamed-faults .; faultline merge unnamed-faults --out merged')
        self.assertEqual(json.loads(self.read('merged/campaign.json'))['cells'][0]['nemesis'], 'partition,kill,pause')
