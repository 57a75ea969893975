"""Runs in the guest, whose kernel FAULTLINE_KERNEL names. SEEDS=15 widens the tests of seeds: see tests/bench/deterministic."""
import hashlib
import json
import os
import pathlib
import unittest

from as_a_user import FAULTLINE, ROOT, AsAUser

KERNEL = os.environ['FAULTLINE_KERNEL']
SEEDS = int(os.environ.get('SEEDS', '1'))
RUN = 'faultline run --deterministic --rate 30/s --concurrency 6 --keys 2 --operation-timeout 1s'
STALE = (f'{RUN} --reads local --nemesis partition,pause --set nemesis.partition.interval=4s --set nemesis.pause.interval=200ms '
         '--rate 50/s --concurrency 10 --time-limit 8s --seed 1')
RACE = 'faultline run --system mykv --nodes 1 --nemesis none --workload cas-register --keys 2 --concurrency 5 --rate 200/s --time-limit 2s'
EVERYWHERE = 'partition,directed,packet,clog,kill,rolling,pause,clock,pressure,power,slow-sync,crash,disk'
BUILT_IN = f'{EVERYWHERE},membership,wipe,compact,transfer'
SAME = 'identical to the recorded run'
AS_NOBODY = ['setpriv', '--reuid=65534', '--regid=65534', '--clear-groups']


@unittest.skipUnless(os.path.exists(KERNEL), "the guest's kernel was not built")
class Deterministic(AsAUser):
    def setUp(self):
        super().setUp()
        self.environment['FAULTLINE_KERNEL'] = KERNEL

    def verdict(self, run='runs/latest'):
        return json.loads(self.read(f'{run}/verdict.json'))

    def expect_seeds_to_repeat(self, options):
        hashes = set()
        for seed in range(SEEDS):
            self.sh(f'{RUN} {options} --seed {seed} --time-limit 12s', None)
            self.assertIn(self.code, (0, 1, 2), self.said)
            hashes.add(self.verdict()['versions']['hash'])
            self.expect('faultline replay runs/latest', self.code, SAME)
        self.assertEqual(len(hashes), SEEDS)

    def test_a_seed_of_raftd_repeats_under_every_fault(self):
        self.expect_seeds_to_repeat(f'--nemesis {BUILT_IN},upgrade --upgrade-to raftd')

    def test_a_seed_of_etcd_repeats_under_every_fault(self):
        self.expect_seeds_to_repeat(f'--target etcd --nemesis {BUILT_IN},defragment,upgrade --upgrade-to etcd')

    def test_a_seed_of_a_described_system_repeats_under_every_fault(self):
        self.sh('faultline init mykv --client http')
        self.expect_seeds_to_repeat(f'--system mykv --nemesis {EVERYWHERE}')

    def test_a_race_around_fsync_is_found_and_the_server_with_its_lock_passes(self):
        """About one seed in four finds it, and each build has other ones. tests/bench/deterministic-cost compares with live runs."""
        def fails(seed):
            self.sh(f'{RACE} --deterministic --seed {seed}', None)
            self.assertIn(self.code, (0, 1), self.said)
            return self.code == 1
        self.sh('faultline init mykv --client http')
        self.assertFalse(any(map(fails, range(4))))
        self.edit('mykv/server.py', 'with lock:', 'if True:')
        self.assertTrue(any(map(fails, range(30))))

    def test_a_seed_draws_the_faults_of_its_live_run(self):
        def faults(mode):
            self.sh(f'faultline run {mode} --nemesis pause,partition --set nemesis.pause.interval=300ms --set nemesis.partition.interval=300ms '
                    '--rate 20/s --time-limit 7s --seed 3', None)
            return [(event['f'], event['value']) for event in self.history() if event['type'] == 'invoke' and event['f'].startswith(('start-', 'stop-'))]
        live, guest = faults(''), faults('--deterministic')
        self.assertGreaterEqual(len(live), 4)
        self.assertEqual(guest[:4], live[:4])

    def replay_elsewhere(self, options=''):
        """From a second installation, as another user, with an empty cache, after a trip through an artifact store."""
        if (libraries := FAULTLINE.parent.parent / 'lib/faultline').exists():
            self.sh(f'mkdir -p far/away/lib; cp -R {libraries} far/away/lib')
        self.sh(f'mkdir -p far/away/bin; cp {FAULTLINE} {FAULTLINE.parent}/raftd far/away/bin; cp -RL runs/latest far/run; rm -r runs;'
                'chmod a-x far/run/guest-kernel; chmod -R a+w far')
        del self.environment['FAULTLINE_KERNEL']
        self.prefix = AS_NOBODY if os.getuid() == 0 else []
        self.expect(f'cd far; PATH=/usr/bin HOME=$PWD away/bin/faultline replay run {options}', 1, f'using the recorded kernel.*{SAME}')

    def test_a_failure_replays_from_another_installation_and_a_cut_history_is_reported(self):
        self.expect(STALE, 1, r'seed 1 .*check .*1\. .*is cut off')
        self.replay_elsewhere()
        self.expect('cd far; sed -i \'$d\' run/history.jsonl; away/bin/faultline replay run', 3, 'were cut, changed or removed .*: history.jsonl')
        self.assertNotIn(SAME, self.said)

    def test_a_failure_replays_with_a_description_that_has_moved(self):
        self.sh('faultline init one/mykv --client python; mkdir one/lib; echo "LIMIT = 5" >one/lib/limits.py')
        self.edit('one/mykv/server.py', "def answer(line: str) -> str:\n",
                  "sys.path.append(os.path.dirname(__file__) + '/../lib')\nfrom limits import LIMIT\n"
                  "def answer(line: str) -> str:\n    assert len(data) < LIMIT or os._exit(7)\n")
        self.expect(f'{RUN} --system one/mykv --nemesis none --time-limit 2s --recovers-within 2s --seed 1', 1, 'Node crashed.*status 7')
        self.sh('mkdir -p far/deeper; mv one far/deeper/two')
        self.replay_elsewhere('--system deeper/two/mykv')

    def test_a_run_replays_with_a_server_that_has_moved(self):
        self.sh(f'mkdir one; cp $(type -P raftd) one; {RUN} --binary one/raftd --nemesis none --seed 1 --time-limit 1s; mv one two')
        self.expect('faultline replay runs/latest --binary two/raftd', 0, SAME)

    def test_a_changed_program_is_named(self):
        self.sh(f'cp $(type -P raftd) .; {RUN} --binary ./raftd --nemesis none --seed 1 --time-limit 1s')
        self.edit('runs/latest/run.toml', 'seed = 1', 'seed = 2')
        self.expect('echo >>raftd; faultline replay runs/latest', 3, r'not the recorded run: the difference is file \S*raftd$')

    def test_shrinking_starts_from_the_exact_failure(self):
        self.sh(STALE, 1)
        original = self.verdict()['versions']['hash']
        result = json.loads(self.sh('faultline shrink runs/latest --faults --candidates 1 --json', 1))
        self.assertEqual((result['measured'], result['failed']), (1, 1))
        self.assertEqual(self.verdict('runs/latest/shrunk')['versions']['hash'], original)
        self.assertEqual(json.loads(self.sh('faultline shrink runs/latest --faults --candidates 4 --json', 1))['kinds'], ['partition'])
        self.expect('faultline replay runs/latest/shrunk', 1, SAME)

    def test_a_bug_of_etcd_that_mvcc_finds_replays_each_time(self):
        if ' 3.4.' not in self.sh('etcd --version'):
            self.skipTest('the bug is one of etcd 3.4')
        for seed in range(5):
            self.sh(f'faultline run --deterministic --target etcd --workload mvcc --nemesis compact,pause --rate 100/s --time-limit 5s --seed {seed}', None)
            if self.code == 1:
                break
        self.assertEqual(self.code, 1, self.said)
        for _ in range(min(SEEDS, 5)):
            self.expect('faultline replay runs/latest --out again', 1, SAME)

    def test_a_run_of_an_earlier_kernel_opens_and_replay_asks_for_that_kernel(self):
        self.sh(f'{RUN} --nemesis none --nodes 1 --time-limit 1s')
        old = pathlib.Path(KERNEL).read_bytes() + b'\0'
        verdict = self.verdict()
        del verdict['versions']['kernel recipe']
        verdict['versions']['kernel'] = hashlib.sha256(old).hexdigest()[:16]
        self.write('runs/latest/verdict.json', json.dumps(verdict))
        self.sh('faultline report runs/latest; faultline check runs/latest/history.jsonl --model register')
        self.expect('faultline replay runs/latest', 3, f'needs the guest kernel {verdict["versions"]["kernel"]}.*name it in FAULTLINE_KERNEL')
        self.write('.cache/faultline/kernel-0123/linux', '')
        (self.folder / '.cache/faultline/kernel-0123/linux').write_bytes(old)
        self.expect('faultline replay runs/latest', None, r'needs the guest kernel .*; using \S*kernel-0123/linux.*Linearizable')

    def test_the_package_has_the_kernel_where_faultline_looks_and_its_source(self):
        self.sh(f'{RUN} --nemesis none --nodes 1 --time-limit 1s')
        name = 'kernel-' + self.verdict()['versions']['kernel recipe']
        self.sh(f'install -D {KERNEL} dist/{name}/linux; echo source >dist/{name}/linux-source.tar.xz; {ROOT}/adapters/cli/package/guest dist;'
                f'dpkg-deb -x dist/faultline-guest_*.deb root; install -D {FAULTLINE} root/usr/bin/faultline')
        del self.environment['FAULTLINE_KERNEL']
        self.expect('root/usr/bin/faultline doctor', None, rf'booted \S*root/usr/lib/faultline/{name}/linux')
        self.expect('ls -R root/usr/src/faultline-guest', 0, 'build linux-source.tar.xz .*1-seed.patch')

    def test_a_guest_that_dies_leaves_its_console(self):
        self.write('s.toml', 'node.start = ["python3", "-c", "import ctypes; ctypes.CDLL(None).reboot(0x4321fedc)"]\nclient.run = ["cat"]\n')
        self.expect(f'{RUN} --system s.toml --nemesis none --nodes 1', 3, "the guest's kernel ended.*see console.log and kernel.log")
        self.assertRegex(self.read('runs/latest/console.log'), r'^seed \d+ ')
        self.assertIn('System halted', self.read('runs/latest/kernel.log'))

    def test_doctor_reports_a_kernel_that_does_not_boot_and_a_missing_source(self):
        self.expect('FAULTLINE_KERNEL=/bin/false faultline doctor', None, "degraded guest .*the guest's kernel ended with status 1")
        del self.environment['FAULTLINE_KERNEL']
        self.write('debian13/apt-get', '#!/bin/sh\necho linux-source-6.12_6.12.1-1_all.deb\n')
        if not os.path.exists('/usr/src/linux-source-6.1.tar.xz'):
            self.expect(f'chmod +x debian13/*; PATH=debian13:$PATH {RUN}', 3, '^[^:]*: .*apt has no linux-source-6.1.*faultline-guest')
            self.assertFalse((self.folder / '.cache').exists())

    def test_a_broken_invariant_is_found_and_repeats(self):
        self.write('brittle.py', (ROOT / 'tests/adapters/features/stores/brittle.py').read_text())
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

    def test_a_finding_of_a_hunt_replays(self):
        self.sh('faultline init mykv --client http')
        self.edit('mykv/server.py', "def answer(line: str) -> str:\n", "def answer(line: str) -> str:\n    assert not restarted or os._exit(7)\n")
        self.edit('mykv/server.py', 'os.fsync(log.fileno())\n\n', 'restarted = bool(data)\n\n')
        for budget in ('30s', '150s'):  # on a busy machine the first may end before any fault
            self.sh('faultline hunt --system mykv --deterministic --nemesis kill --time-limit 2s --recovery-time 200ms --recovers-within 2s '
                    f'--parallel 1 --budget {budget} --seed 1 --out hunt', None)
            if self.code != 2:
                break
        self.assertEqual(self.code, 1, self.said)
        found = next(iter(json.loads(self.read('hunt/hunt.json'))['findings'].values()))
        self.assertTrue((self.folder / 'hunt' / found['directory'] / 'landmarks.json').exists())
        self.expect(f'faultline replay hunt/{found["directory"]}', 1, SAME)

    def test_the_commands_of_the_manual_end_as_it_says(self):
        self.sh(f'python3 -B {ROOT}/tests/readme/readme_test.py {FAULTLINE} {ROOT}/docs/finding-bugs/deterministic.md')
        self.assertIn('[1] faultline replay', self.said)
