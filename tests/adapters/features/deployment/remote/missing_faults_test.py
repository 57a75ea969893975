"""Hosts that cannot inject a fault. The agent says so in its first answer."""
import json
import os
import shutil

from as_a_user import needs_root
from hosts import HOSTS, OnHosts

ON_HOSTS = '--target etcd --inventory nodes.toml --yes'


@needs_root
class MissingFaults(OnHosts):
    def setUp(self):
        super().setUp()
        shutil.copy(os.environ['DENY_CALLS'], self.folder / 'deny_calls')
        for n in HOSTS:
            calls = 'ptrace,pidfd_getfd' if n == 2 else 'none'
            self.on(n, f'{self.folder}/deny_calls {calls} /usr/sbin/sshd -f /root/sshd.conf -p 2222')
        self.inventory(node='address = "10.77.0.{n}"\nport = 2222')

    def test_a_named_fault_is_refused_before_a_node_starts(self):
        found = self.state()
        self.write('night.toml', 'name = "night"\n[targets.etcd]\ninventory = "nodes.toml"\nyes = true\n'
                                 '[matrix]\ntarget = "etcd"\nworkload = "register"\nnemesis = ["kill", "clock"]\nseeds = [1]\n')
        for command in f'run {ON_HOSTS} --nemesis clock', f'run {ON_HOSTS} --nemesis power', f'hunt {ON_HOSTS} --nemesis power', 'campaign night.toml':
            with self.subTest(command):
                self.expect(f'faultline {command}', 64, 'node n2: .*--cap-add SYS_PTRACE')
        self.assertEqual([path for name in ('runs', 'hunts', 'campaigns') for path in self.folder.glob(f'{name}/*')], [])
        self.expect_state(found)

    def test_a_preset_names_the_partitions_that_a_host_cannot_make(self):
        self.write('h3/as-user', 'exec unshare --map-user=1000 --map-group=1000 sh -c "$SSH_ORIGINAL_COMMAND"\n')
        for n in HOSTS:
            self.on(n, '/usr/sbin/sshd -f /root/sshd.conf -p 2223' + (' -o "ForceCommand sh /root/as-user"' if n == 3 else ''))
        self.inventory(node='address = "10.77.0.{n}"\nport = 2223')
        self.expect(f'faultline run {ON_HOSTS} --nemesis partition', 64, 'node n3: ')
        result = json.loads(self.sh(f'faultline run {ON_HOSTS} --preset partition --episodes 0 --time-limit 4s --rate 50/s --seed 1 --json', 2))
        self.assertEqual([(goal['name'], 'node n3: ' in goal['reason']) for goal in result['tested'] if goal.get('missing')], [('partition', True)], result['tested'])

    def result_of(self, options):
        result = json.loads(self.sh(f'faultline run {ON_HOSTS} {options} --rate 50/s --json', None))
        self.assertIn(self.code, (0, 2), self.said)
        return result

    def test_a_run_does_without_the_unnamed_faults_that_a_host_lacks(self):
        for options, wanted in ('', {'clock'}), ('--preset hunt --episodes 0 --without kill,pause,partition', {'clock', 'power', 'slow-sync', 'crash', 'disk'}):
            with self.subTest(options):
                result = self.result_of(f'{options} --time-limit 6s --seed 1')
                self.assertEqual({goal['name'] for goal in result['tested'] if goal.get('missing')}, wanted, result['tested'])
                self.assertTrue(any(fault['bit'] for fault in result['faults']), result['faults'])

    def test_a_preset_takes_the_clock_disk_and_packet_faults_of_hosts_that_have_them(self):
        self.inventory()
        others = 'kill,pause,partition,rolling,clog,slow-sync,crash,disk,clock,power,packet'.split(',')
        for group in 'clock', 'power', 'packet':
            with self.subTest(group):
                without = ','.join(other for other in others if other != group)
                result = self.result_of(f'--preset hunt --episodes 0 --without {without} --time-limit 8s --seed 1')
                self.assertTrue(any(goal['name'] == group and goal['count'] > 0 for goal in result['tested']), result['tested'])
