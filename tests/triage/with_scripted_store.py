"""Campaigns on a store whose runs behave as a script says, which a test can strike at a chosen stage."""
import contextlib
import json
import os
import pathlib
import shutil
import signal
import time

from as_a_user import ROOT, AsAUser

STAGES = ('setup', 'workload', 'finding', 'tear down', 'verdict', 'listed')
BLOWS = ('terminate', 'interrupt twice', 'kill the campaign', 'kill both')
CAMPAIGN = 'faultline campaign night.toml --out night --history nights'
SIMULATED = 'world = "sim", nodes = 3, keys = 1, rate = "100/s", time-limit = "4s"'


class Scripted(AsAUser):
    def setUp(self):
        super().setUp()
        shutil.copytree(ROOT / 'tests/triage/scripted', self.folder / 'store')

    def plan(self, script, runs=1, budget='run = "5m"', limit='2s', plan=None):
        self.sh('rm -rf night nights witnesses')
        self.write('script', script)
        plan = plan or f'matrix = {{ target = "s", nemesis = "none", seeds = "1..{runs}" }}'
        self.write('night.toml', f'name = "n"\nbudget = {{ parallel = 1, shrink-live = "0s", {budget} }}\n{plan}\n'
                   f'targets.s = {{ system = "store/system.toml", network = "proxy", time-limit = "{limit}", operation-timeout = "60s" }}\n')

    def runs(self):
        """The directory of each run whose server has started, by its number."""
        return {path.stem: pathlib.Path(path.read_text()) for path in self.folder.glob('witnesses/*.run') if path.read_text()}

    def recorded(self):
        """The numbers of the runs whose history has the wrong read or the crash, even if it has been deleted since."""
        texts = {path.stem: path.read_text() for path in self.folder.glob('witnesses/*.jsonl')}
        whole_lines = {number: text[:text.rfind('\n') + 1] for number, text in texts.items()}
        return {number for number, text in whole_lines.items() if '"value":987654' in text or 'killed by signal 6' in text}

    def progress(self, run):
        with contextlib.suppress(FileNotFoundError):
            return json.loads((run / 'progress.json').read_text())
        return {}

    def kill_run(self, run):
        with contextlib.suppress(KeyError, OSError):
            pid = self.progress(run)['pid']
            if f'={self.folder}'.encode() in pathlib.Path(f'/proc/{pid}/environ').read_bytes():
                os.kill(pid, signal.SIGKILL)

    def listed(self):
        return sum(max(0, results.read_text().count('\n') - 1) for results in self.folder.glob('*/results.jsonl'))

    def reaches(self, stage):
        """A function that says whether the next campaign has come to that stage."""
        earlier, listed, recorded = set(self.runs()), self.listed(), self.recorded()

        def is_reached():
            new = {number: run for number, run in self.runs().items() if number not in earlier}
            return {
                'setup': lambda: bool(new),
                'workload': lambda: any(self.progress(run).get('ok', 0) > 0 for run in new.values()),
                'finding': lambda: self.recorded() != recorded,
                'tear down': lambda: any(self.progress(run).get('phase') in ('tear down', 'check') for run in new.values()),
                'verdict': lambda: any((run / 'verdict.json').exists() for run in new.values()),
                'listed': lambda: self.listed() > listed,
                'end': lambda: False}[stage]()
        return is_reached

    def play(self, stage='end', blow=None, command=CAMPAIGN):
        """The exit code of a campaign that gets the blow at that stage."""
        is_reached = self.reaches(stage)
        with open(self.folder / 'said', 'w') as said:
            campaign = self.start(command, stdout=said, stderr=said)
        deadline = time.monotonic() + 600
        while campaign.poll() is None:
            self.assertLess(time.monotonic(), deadline, self.read('said'))
            for request in self.folder.glob('witnesses/*.kill'):
                if request.with_suffix('.jsonl').read_text().count('"type":"ok"') >= 12:
                    self.kill_run(self.runs()[request.stem])
            if blow and is_reached():
                self.strike(campaign, blow)
                blow = None
            time.sleep(0.01)
        self.said = self.read('said')
        return campaign.returncode

    def strike(self, campaign, blow):
        campaign.send_signal({'terminate': signal.SIGTERM, 'interrupt twice': signal.SIGINT}.get(blow, signal.SIGKILL))
        if blow == 'interrupt twice':
            time.sleep(0.02)
            campaign.send_signal(signal.SIGINT)
        for run in self.runs().values() if blow == 'kill both' else ():
            self.kill_run(run)

    def expect_recorded_findings(self, out='night'):
        """Returns how many there are."""
        self.sh('faultline doctor --heal')
        results = json.loads(self.read(f'{out}/campaign.json'))['results']
        kept = {run['measured'].get('directory') for run in results if run['outcome'] == 'invalid'}
        recorded = {str(self.runs()[number].relative_to(self.folder / 'night')): number for number in self.recorded()}
        self.assertEqual(kept, set(recorded), self.read('said'))
        for directory, number in recorded.items():
            self.assertEqual(self.read(f'{out}/{directory}/history.jsonl'), self.read(f'witnesses/{number}.jsonl'))
            self.assertTrue((self.folder / out / directory / 'report.html').exists())
        return len(recorded)
