"""Runs in the guest, whose kernel FAULTLINE_KERNEL names. SEEDS=200 widens the first test: see tests/bench/deterministic."""
import json
import os
import unittest

from as_a_user import ROOT, AsAUser

KERNEL = os.environ['FAULTLINE_KERNEL']
RUN = 'faultline run --deterministic --rate 30/s --concurrency 6 --keys 2 --operation-timeout 1s'
SAME = 'the same to the last byte'


@unittest.skipUnless(os.path.exists(KERNEL), "the guest's kernel was not built")
class Deterministic(AsAUser):
    def setUp(self):
        super().setUp()
        self.environment['FAULTLINE_KERNEL'] = KERNEL

    def test_a_seed_repeats_under_every_fault(self):
        self.sh('faultline init mykv --client python')
        hashes = []
        for seed in range(int(os.environ.get('SEEDS', '1'))):
            for system in '--target raft', '--target etcd', '--system mykv':
                self.sh(f'{RUN} {system} --seed {seed} --time-limit 6s --nemesis partition,packet,clog,pause,clock,pressure,power', None)
                self.assertIn(self.code, (0, 1, 2), self.said)
                hashes.append(json.loads(self.read('runs/latest/verdict.json'))['versions']['hash'])
                self.expect('faultline replay runs/latest', self.code, SAME)
        self.assertEqual(len(set(hashes)), len(hashes))

    def test_a_failure_of_an_ordinary_user_repeats_and_shrinks_and_a_difference_is_told(self):
        if os.getuid() == 0:
            self.folder.chmod(0o777)
            self.prefix = ['setpriv', '--reuid=65534', '--regid=65534', '--clear-groups']
        cut = self.schedule((0.2, 3, {'kind': 'partition', 'parameters': {'shape': 'primaries'}}))
        self.sh(f'cp $(type -P raftd) .; {RUN} --binary ./raftd --reads local --seed 1 --time-limit 3s {cut}', 1)
        self.assertIn('is cut off', json.loads(self.read('runs/latest/verdict.json'))['story'][0])
        self.expect('faultline replay runs/latest', 1, SAME)
        self.expect('faultline shrink runs/latest --faults --candidates 1', 1, 'counts as passing after 1')
        self.edit('runs/latest/run.toml', 'seed = 1', 'seed = 2')
        self.expect('echo >>raftd; faultline replay runs/latest', 3, 'not the recorded run: the difference is file .*raftd')

    def test_a_crash_is_found_and_repeats(self):
        self.sh('faultline init mykv --client http')
        self.edit('mykv/server.py', "def answer(line: str) -> str:\n", "def answer(line: str) -> str:\n    assert len(data) < 5 or os._exit(7)\n")
        self.expect(f'{RUN} --system mykv --nemesis none --time-limit 2s --recovers-within 2s --seed 1', 1, 'Node crashed.*status 7')
        self.expect('faultline replay runs/latest', 1, SAME)

    def test_a_broken_invariant_is_found_and_repeats(self):
        self.write('brittle.py', (ROOT / 'tests/adapters/systems/brittle.py').read_text())
        self.write('s.toml', '[node]\nstart = ["python3", "brittle.py", "{name}", "{client}", "/run/shared"]\nenvironment.PLANT = "two-leaders"\n'
                             'status = { http = "GET /status", role = "/role", term = "/term" }\n'
                             '[client.http]\nread = { request = "GET /{key}", absent = 404 }\nwrite = { request = "PUT /{key}", body = "{value}" }\n')
        self.expect(f'{RUN} --system s.toml --nemesis none --time-limit 1s --seed 1', 1, 'Raft invariant broken.*both led in term 2')
        self.expect('faultline replay runs/latest', 1, SAME)

    def test_a_program_that_spins_is_named(self):
        self.write('s.toml', 'node.start = ["python3", "-c", "while True: pass"]\nclient.run = ["cat"]\n')
        self.expect(f'{RUN} --system s.toml --nemesis none', 3, 'python3 spins')

    def test_a_campaign_says_its_speed(self):
        self.write('c.toml', 'name = "c"\ntargets.e = { target = "etcd", nodes = 1, time-limit = "1s", rate = "30/s" }\n'
                             'matrix = { target = "e", workload = "register", nemesis = "none", seeds = "1..2" }\n')
        self.expect('faultline campaign c.toml --deterministic --parallel 2', 0, '2 of them live.*virtual seconds of workload per second')
