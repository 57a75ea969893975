"""What a user is told on a machine that cannot inject some faults. A seccomp filter takes them away."""
import json
import os
import shutil
import xml.etree.ElementTree as ET

from as_a_user import ROOT, AsAUser, longer_and_longer

DOCKER = 'unshare,mount,pidfd_getfd'
NO_CLOCKS = 'this machine cannot skew clocks'
NO_DISKS = 'this machine cannot supervise disks: .*--cap-add SYS_PTRACE'
HUNT = 'name = "night"\nhunt.target = "raft"\nhunt.seed = 1\nhunt.workloads = ["register"]\n'
MATRIX = 'name = "night"\n[matrix]\ntarget = "raft"\nworkload = "register"\nnemesis = "preset:hunt"\nseeds = [1]\n'


class MissingFaults(AsAUser):
    def deny(self, calls):
        self.prefix = [os.environ['DENY_CALLS'], calls]

    def require_ability(self, name):
        abilities = json.loads(self.sh('faultline doctor --json', None))['abilities']
        if not any(one['name'] == name and one['state'] == 'ok' for one in abilities):
            self.skipTest(f'this machine has no {name} to take away')

    def expect_in_all_formats(self, folder, pattern):
        self.assertRegex(' '.join(self.said.split()), pattern)
        for name in 'summary.md', 'index.html', 'junit.xml':
            self.assertRegex(self.read(f'{folder}/{name}').replace('\\', ''), pattern, name)

    def night(self, plan, options, code):
        """One that should pass is repeated for longer while it sees too little."""
        for limit in longer_and_longer(3):
            self.write('night.toml', f'{plan}[targets.raft]\nrate = "100/s"\ntime-limit = "{limit}s"\n{options}\n')
            self.sh(f'rm -rf out; faultline campaign night.toml --history nights --out out --budget {limit}s', None)
            if code != 0 or self.code != 2:
                break
        self.assertEqual(self.code, code, self.said)

    def test_a_named_fault_is_refused_before_anything_is_made(self):
        self.require_ability('disks')
        self.deny(DOCKER + ',ptrace')
        schedule = self.schedule((1, 1, {'kind': 'kill', 'nodes': ['n1'], 'parameters': {'disk': 'lose_unsynced'}}))
        self.write('night.toml', MATRIX.replace('"preset:hunt"', '["kill", "crash"]'))
        for command, pattern in (
                *((f'run --nemesis kill,{group}', NO_DISKS) for group in ('power', 'slow-sync', 'crash', 'disk', 'corruption')),
                (f'run {schedule}', NO_DISKS), ('run --preset io', NO_DISKS), ('campaign night.toml', NO_DISKS),
                ('hunt --nemesis power', NO_DISKS), ('suite --nemesis partition,power', NO_DISKS),
                ('run --nemesis clock', NO_CLOCKS), ('run --preset clock', NO_CLOCKS), ('suite --nemesis partition,clock', NO_CLOCKS),
                ('run --nemesis power --set nemesis.power.mechanism=image', 'cannot use disk images'),
                ('run --network namespaces', 'require network namespaces: .*root'),
                ('hunt --set nemesis.packet.mechanism=nfqueue', 'require network namespaces: .*root')):
            with self.subTest(command):
                self.expect(f'faultline {command}', 64, pattern)
        self.assertEqual({path.name for path in self.folder.iterdir()} - {'state'}, {'faults.json', 'night.toml'})

    def test_the_default_run_says_that_it_cannot_skew_and_runs_the_rest(self):
        self.deny('ptrace')
        result = self.valid('', 6)
        self.assertEqual({fault['kind'] for fault in result['faults']}, {'partition', 'kill', 'pause'})
        self.sh('faultline report runs/latest')
        self.assertRegex(' '.join(self.said.split()), f'not tested: .*clock faults.* next: to test clock faults: {NO_CLOCKS}')

    def test_a_suite_tells_what_the_machine_lacks_from_what_does_not_apply(self):
        self.deny('ptrace')
        self.expect('faultline suite --test clock-election --list --target raft', 0, rf'\(not tested: {NO_CLOCKS}')
        self.expect('faultline suite --test clock-election --list --target raft --without clock', 0, 'does not apply: the fault clock is left out')
        self.sh('faultline suite --test clock-election --target raft --out out', 2)
        self.expect_in_all_formats('out', NO_CLOCKS)
        self.assertNotIn('not apply', self.said)
        self.assertEqual([fault['name'] for fault in json.loads(self.read('out/suite.json'))['missing_faults']], ['clock'])

    def test_slow_a_preset_passes_and_names_only_what_the_machine_lacks(self):
        self.require_ability('disks')
        self.deny(DOCKER)
        self.night(MATRIX, 'without = "crash,clock"', 0)
        self.expect_in_all_formats('out', 'not tested: power, slow-sync, disk .' + NO_DISKS)
        missing = [goal['name'] for goal in json.loads(self.read('out/campaign.json'))['tested'] if goal.get('missing')]
        self.assertEqual(missing, ['power', 'slow-sync', 'disk'])
        self.assertIsNotNone(ET.fromstring(self.read('out/junit.xml')).find('.//testcase[@classname="not tested"]/skipped'))

    def test_slow_a_lost_fault_fails_every_night_until_it_is_left_out(self):
        self.require_ability('clocks')
        self.night(HUNT, 'nemesis = "clock"', 0)
        self.deny('ptrace')
        for _ in range(2):
            earlier = list(self.folder.glob('nights/*'))
            self.night(HUNT, '', 2)
            self.expect_in_all_formats('out', f'not tested: clock .{NO_CLOCKS}.*An earlier night had this')
            self.assertIsNotNone(ET.fromstring(self.read('out/junit.xml')).find('.//testcase[@name="clock"]/error'))
            # A history keeps only its last nights.
            for file in earlier:
                file.unlink()
        self.night(HUNT, 'without = "clock"', 0)
        self.assertNotIn(NO_CLOCKS, self.said)

    def test_nodes_that_bypass_the_proxy_are_not_tested_without_namespaces(self):
        shutil.copytree(ROOT / 'tests/adapters/features/stores/standby', self.folder / 'store')
        self.edit('store/system.toml', 'one-port = true', 'one-port = true\nproxy = false')
        self.edit('store/system.toml', 'leader = "primary" }', 'leader = "primary", term = "/term" }')
        self.deny(DOCKER)
        self.sh('faultline suite --system store --out out', 2)
        self.expect_in_all_formats('out', 'cannot create network namespaces, and the nodes bypass the fault proxy; run as root')
