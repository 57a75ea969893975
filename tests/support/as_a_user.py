"""Tests that use the program as a person would, in a folder of their own. FAULTLINE in the environment names it."""
import json
import os
import pathlib
import socket
import subprocess
import tempfile
import time
import unittest

import consistent_campaigns
import consistent_runs
import toolchains

FAULTLINE = pathlib.Path(os.environ['FAULTLINE']).resolve()
ROOT = pathlib.Path(__file__).resolve().parents[2]
HAS_NAMESPACES = subprocess.run(['unshare', '-n', '-m', 'true'], capture_output=True, check=False).returncode == 0
needs_root = unittest.skipUnless(HAS_NAMESPACES, 'needs network namespaces')


def free_port():
    with socket.socket() as probe:
        probe.bind(('127.0.0.1', 0))
        return probe.getsockname()[1]


def longer_and_longer(seconds: int) -> tuple[int, ...]:
    """The time limits of a live run that has to show something. It is repeated with the next one if the machine was too slow."""
    return seconds, 3 * seconds, 9 * seconds, 27 * seconds


class AsAUser(unittest.TestCase):
    """Each test ends with the check that no process and no journal of its runs is left, and that their results are consistent."""

    maxDiff = None

    def setUp(self):
        self.folder = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory(prefix='fl-')))
        self.folder.chmod(0o755)
        self.environment = {'PATH': f'{FAULTLINE.parent}:{toolchains.search_path()}', 'HOME': str(self.folder), 'TMPDIR': str(self.folder),
                            'FAULTLINE_STATE': f'{self.folder}/state', 'ASAN_OPTIONS': os.environ.get('ASAN_OPTIONS', ''), 'LANG': 'C.UTF-8'}
        self.prefix = []
        self.addCleanup(lambda: self.assertEqual(consistent_runs.problems(self.folder), []))
        self.addCleanup(lambda: self.assertEqual(consistent_campaigns.problems(self.folder), []))
        self.addCleanup(self.expect_nothing_left)

    def processes(self):
        """Those whose environment names the folder. Podman passes little but HOME to helpers that clean up after it has returned."""
        found = []
        for path in pathlib.Path('/proc').glob('[0-9]*/environ'):
            try:
                if f'={self.folder}'.encode() in path.read_bytes():
                    found.append(path.with_name('cmdline').read_text())
            except OSError:
                pass
        return found

    def eventually(self, condition, told=str):
        deadline = time.monotonic() + 60
        while not condition():
            self.assertLess(time.monotonic(), deadline, told())
            time.sleep(0.05)

    def expect_nothing_left(self):
        self.eventually(lambda: not self.processes(), self.processes)
        self.assertEqual([file for file in self.folder.glob('state/*') if not file.name.startswith('ssh_config-')], [])

    def write(self, name, text):
        (self.folder / name).parent.mkdir(parents=True, exist_ok=True)
        (self.folder / name).write_text(text)

    def read(self, name):
        return (self.folder / name).read_text()

    def edit(self, name, old, new):
        self.assertIn(old, self.read(name))
        self.write(name, self.read(name).replace(old, new))

    def start(self, command, **options):
        process = subprocess.Popen([*self.prefix, 'bash', '-c', 'exec ' + command], cwd=self.folder, env=self.environment, **options)
        self.addCleanup(process.wait)
        self.addCleanup(process.kill)
        return process

    def sh(self, command, code=0):
        """Its standard output; self.said has both outputs. `code` None: any."""
        done = subprocess.run([*self.prefix, 'bash', '-ec', command], cwd=self.folder, env=self.environment, stdin=subprocess.DEVNULL,
                              capture_output=True, text=True, errors='replace', check=False)
        self.said, self.code = done.stderr + done.stdout, done.returncode
        if code is not None:
            self.assertEqual(done.returncode, code, f'{command}\n{self.said[-6000:]}')
        return done.stdout

    def expect(self, command, code, pattern):
        self.sh(command, code)
        self.assertRegex(' '.join(self.said.split()), pattern)

    def sh_for_long_enough(self, command: str, code: int, seconds: int, too_short: int) -> str:
        """Like sh, with the seconds in the variable `limit`. A run that exits with `too_short` is repeated for longer."""
        for limit in longer_and_longer(seconds):
            output: str = self.sh(f'limit={limit}; {command}', None)
            if self.code != too_short:
                break
        self.assertEqual(self.code, code, f'{command}\n{self.said[-6000:]}')
        return output

    def valid(self, options, seconds):
        """The result of a run that is valid, and in which each kind of fault had an effect. A busy machine gets more time."""
        for limit in (seconds, 3 * seconds, 9 * seconds):
            result = json.loads(self.sh(f'faultline run --json --rate 100/s --operation-timeout 3s --time-limit {limit}s {options}', None))
            self.assertIn(self.code, (0, 2), self.said[-6000:])
            if self.code == 0 and all(fault['bit'] for fault in result['faults']):
                return result
        self.fail((result['reason'], result['faults']))

    def history(self):
        return [json.loads(line) for line in self.read('runs/latest/history.jsonl').splitlines()]

    def schedule(self, *decisions):
        """Of (at, for, fault), in seconds."""
        listed = [{'id': n, 'at': f'{at:.2f}s', 'for': f'{lasts:.2f}s', 'fault': fault} for n, (at, lasts, fault) in enumerate(decisions, 1)]
        self.write('faults.json', json.dumps({'version': 1, 'seed': 1, 'decisions': listed}))
        return '--schedule faults.json'
