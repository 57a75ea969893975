#!/usr/bin/env python3
"""Every command of a page of the manual runs and ends as the page says.

usage: readme_test.py FAULTLINE README    `# exit N` behind a command states its exit code; without it, 0 is expected.

What a reader has is put in place: the launcher is a link to the binary under test, `tests` one to the tree, and the addresses of "your own
cluster" are those of one etcd started here. `./tests/run` is what runs this test, so it is not called again.
"""
import os
import pathlib
import shutil
import socket
import subprocess
import sys
import tempfile
import time
import urllib.request

from commands import run_all

sys.path.append(str(pathlib.Path(__file__).resolve().parents[1] / 'support'))
from toolchains import search_path


def free_port():
    with socket.socket() as probe:
        probe.bind(('127.0.0.1', 0))
        return probe.getsockname()[1]


class Etcd:
    """One member on loopback, in a folder that goes with it."""

    def __init__(self, folder):
        self.url = f'http://127.0.0.1:{free_port()}'
        peer = f'http://127.0.0.1:{free_port()}'
        environment = {name: value for name, value in os.environ.items() if not name.startswith('ETCD_')}
        self.process = subprocess.Popen(
            ['etcd', '--name', 'n1', '--data-dir', f'{folder}/etcd', '--listen-client-urls', self.url,
             '--advertise-client-urls', self.url, '--listen-peer-urls', peer, '--initial-advertise-peer-urls', peer,
             '--initial-cluster', f'n1={peer}'], stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL, env=environment)
        deadline = time.monotonic() + 60
        while time.monotonic() < deadline:
            try:
                urllib.request.urlopen(self.url + '/health', timeout=2).read()
                return
            except OSError:
                time.sleep(0.1)
        raise SystemExit('etcd did not start')

    def stop(self):
        self.process.kill()
        self.process.wait()


def main():
    binary, readme = (pathlib.Path(name).resolve() for name in sys.argv[1:3])
    text = readme.read_text(encoding='utf-8')
    folder = tempfile.mkdtemp(prefix='faultline-readme-')
    cluster = Etcd(folder)
    try:
        pathlib.Path(folder, 'faultline').symlink_to(binary)
        pathlib.Path(folder, 'faultline-mistakes').symlink_to(binary.with_name('faultline-mistakes'))
        pathlib.Path(folder, 'tests').symlink_to(pathlib.Path(__file__).resolve().parents[1])
        failed = run_all(folder, {**os.environ, 'PATH': f'{folder}:{search_path()}', 'FAULTLINE_STATE': f'{folder}/state'},
                         text.replace('http://n1:2379,http://n2:2379,http://n3:2379', cluster.url))
    finally:
        cluster.stop()
        shutil.rmtree(folder, ignore_errors=True)
    return 1 if failed else 0


if __name__ == '__main__':
    sys.exit(main())
