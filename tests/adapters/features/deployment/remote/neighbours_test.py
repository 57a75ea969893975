"""A run harms nothing that is not its own, however it ends. FL_WHOLE=1 plays fifty endings instead of three."""
import json
import os
import subprocess

from as_a_user import ROOT, needs_root
from hosts import HOSTS, OnHosts

THERE = '--target etcd --inventory nodes.toml --yes'
START = 'setsid /root/store >/dev/null 2>&1 & echo $! >/root/store.pid'
SERVICE = f'start = "{START}"\nstop = "kill $(cat /root/store.pid)"\npid-file = "store.pid"\ndata-directory = "data"\n'
CUT = {'kind': 'partition', 'grudge': {'n1': ['n2', 'n3'], 'n2': ['n1'], 'n3': ['n1']}}
ETCDCTL = 'etcdctl --endpoints 10.77.0.1:2379,10.77.0.2:2379'


def at(node, kind, **parameters):
    return {'kind': kind, 'nodes': [node], 'parameters': parameters}


@needs_root
class Neighbours(OnHosts):
    def amid(self, *faults):
        """A run in which all these are on."""
        self.sh('rm -rf runs')
        schedule = self.schedule(*((0.2 + i / 10, 200, fault) for i, fault in enumerate(faults)))
        run = self.start(f'faultline run {THERE} --rate 20/s --operation-timeout 1s --time-limit 200s {schedule} >said 2>&1')
        history = self.folder / 'runs/latest/history.jsonl'
        self.eventually(lambda: run.poll() is not None or self.text_of(history).count('"f":"start-') == 2 * len(faults))
        self.assertIsNone(run.poll(), self.read('said'))
        return run

    def start_service(self):
        for n in HOSTS:
            self.on(n, START)
        self.eventually(lambda: 'OK' in self.sh(f'{ETCDCTL} put theirs kept', None))

    def test_hosts_are_as_they_were_found_however_a_run_ends(self):
        self.inventory('data-directory = "~/tests/etcd"')
        found = self.state()
        endings = ['harness'] * 20 + ['keeper'] * 10 + ['link'] * 5 + ['none'] * 15 if 'FL_WHOLE' in os.environ else ['harness', 'keeper', 'link']
        for number, ending in enumerate(endings):
            if ending == 'none':
                self.sh(f'faultline run {THERE} --rate 50/s --time-limit 5s --seed {number} --nemesis '
                        + ['partition,kill,pause', 'directed,packet,clog', 'clock,pressure,rolling', 'power,crash', 'disk'][number % 5], None)
                self.assertIn(self.code, (0, 2), self.said)
                self.expect_state(found)
                continue
            run = self.amid(at('n1', 'clock', clock='wall', change='jump', by='1h'), at('n2', 'pressure', speed=0.5), at('n2', 'slow_disk', latency='5ms'),
                            at('n2', 'packet', delay='20ms'), at('n3', 'clog'), CUT, at('n1', 'pause'), at('n3', 'kill'))
            for n in 1, 3:
                self.on(2, f'python3 -c "import socket; socket.create_connection((\'10.77.0.{n}\', 8000), 20)"')
            if ending == 'harness':
                run.kill()
            elif ending == 'keeper':
                self.kill_agents(1)
            else:
                self.sh('ip link set v1 down')
            self.expect_state(found)
            if run.wait() != -9:
                self.assertRegex(self.read('said'), 'node n1 .* was left with its daemon paused, cut off.*faultline doctor --heal')
            self.sh('ip link set v1 up')
        self.sh('faultline uninstall --inventory nodes.toml')
        self.assertEqual(list(self.folder.glob('h?/.faultline')), [])

    def test_only_the_daemon_is_hit_and_old_data_is_no_violation(self):
        found = self.state()
        self.inventory(f'start = "{START}"\npid-file = "innocent.pid"')
        self.expect(f'faultline run {THERE}', 3, r'innocent.pid names process \d+ \(python3\), which it did not start')
        for table in f'start = "{START}"\npattern = "store-{{node}}"', 'start = "/root/store"', SERVICE:
            self.inventory(table)
            self.valid(f'{THERE} --nemesis kill,pause', 3)
            self.expect_state(found)
        self.start_service()
        self.assertEqual(self.sh(f'{ETCDCTL} get --prefix ""').split(), ['theirs', 'kept'])

    def test_a_running_service_is_refused_or_given_back_as_it_was(self):
        self.start_service()
        found = self.state()
        table = SERVICE + 'setup = "rm -rf /root/data"\nteardown = "rm -rf /root/data"\n'
        self.inventory(table)
        self.expect(f'faultline run {THERE}', 3, r'already runs: process \d+ \(etcd\) listens on 10.77.0.1:2379.*--endpoints.*takes-over')
        self.assertEqual(self.state(), found)
        self.inventory(table + 'takes-over = true')
        self.valid(f'{THERE} --nemesis none', 1)
        self.expect_state(found)
        run = self.amid(CUT, at('n1', 'pause'))
        self.kill_agents(1)
        self.assertEqual(run.wait(), 3)
        self.expect_state(found)
        self.eventually(lambda: self.sh(f'{ETCDCTL} get --prefix ""', None).split() == ['theirs', 'kept'])
        self.sh('faultline doctor --heal')

    def test_a_kill_holds_against_a_supervisor(self):
        for n in HOSTS:
            self.on(n, "setsid sh -c 'while sleep 0.2; do [ -e wanted ] && ./store; done' >/dev/null 2>&1 &")
        self.inventory('start = "touch /root/wanted"\nstop = "rm -f /root/wanted"\npattern = "name store-{node}"')
        self.valid(f'{THERE} {self.schedule((0.5, 5, at("n1", "kill")))}', 6)
        events = self.history()
        killed, back = (max(i for i, event in enumerate(events) if event['f'] == f and event['type'] == kind) for f, kind in (('start-kill', 'info'), ('stop-kill', 'invoke')))
        self.assertEqual({event['node'] for event in events[killed + 40:back] if event['type'] == 'ok'} - {'n2', 'n3'}, set())

    def test_a_crash_on_a_host_is_a_finding_with_its_log(self):
        run = self.start(f'faultline run {THERE} --rate 20/s --nemesis none --online --time-limit 10m >said 2>&1')
        self.eventually(lambda: self.text_of(self.folder / 'runs/latest/history.jsonl'))
        self.on(2, 'kill -QUIT $(grep -lx etcd /proc/[0-9]*/comm | cut -d/ -f3)')
        self.assertEqual(run.wait(300), 1, self.read('said'))
        [finding] = json.loads(self.read('runs/latest/verdict.json'))['findings']
        self.assertEqual((finding['class'], finding['nodes'], finding['signature']), ('crashed', ['n2'], 'exited with status 2'))
        self.assertTrue(finding['evidence'])

    def test_status_and_assertions_of_a_described_system_come_from_the_hosts(self):
        self.write('brittle.py', (ROOT / 'tests/adapters/features/stores/brittle.py').read_text())
        self.write('nodes.toml', self.read('nodes.toml').replace('[targets.etcd]', ''))
        for defect, found in (('asserts', 'Assertion failed n2'), ('diverges', 'Replicas diverged')):
            self.write('s.toml', '[node]\nstart = ["python3", "brittle.py", "{name}", "{client}", "{here}/shared-{run}"]\n'
                                 f'environment.PLANT = "{defect}"\nstatus = {{ http = "GET /status", applied = "/applied", digest = "/hash" }}\n'
                                 '[client.http]\nread = { request = "GET /{key}", absent = 404 }\nwrite = { request = "PUT /{key}", body = "{value}" }\n')
            self.expect('faultline run --system s.toml --inventory nodes.toml --yes --nemesis none --rate 60/s --concurrency 3 --time-limit 3s', 1, found)

    def test_the_first_run_asks_and_hosts_bear_one_at_a_time(self):
        self.inventory('setup = "touch /run/was-here"')
        unasked = 'faultline run --target etcd --inventory nodes.toml --nemesis none --rate 50/s --time-limit 1s'
        self.expect(unasked, 64, 'n3 10.77.0.3 setup touch /run/was-here start etcd .*2379, 2380.*--yes')
        self.assertEqual(list(self.folder.glob('h?/.faultline')), [])
        self.sh(f'echo y | script -qec "{unasked}" /dev/null')
        self.write('c.toml', 'name = "turns"\n[budget]\nparallel = 2\nparallel-live = 2\n[targets.etcd]\ntarget = "etcd"\ninventory = "nodes.toml"\nrate = "50/s"\ntime-limit = "6s"\n'
                             '[[matrix]]\ntarget = "etcd"\nworkload = "register"\nnemesis = "none"\nseeds = "1..2"\n')
        self.sh('faultline campaign c.toml')
        run = self.amid(CUT)
        self.write('others.toml', 'state = "elsewhere"\nclient-port = 4000\npeer-port = 4001\n[nodes.other]\naddress = "10.77.0.2"\n')
        self.expect('faultline run --target etcd --inventory others.toml --yes', 3, 'the host is in use by run')
        self.expect('faultline uninstall --inventory nodes.toml', 3, 'in progress')
        self.assertEqual(self.on(1, 'stat -c %a .faultline/*-n1 .faultline/*/logs/*').split(), ['700', '600', '600'])
        run.terminate()
        run.wait()

    def test_ssh_config_a_jump_host_and_an_agent_with_many_keys(self):
        self.start('ssh-agent -D -a agent', stdout=subprocess.DEVNULL)
        self.eventually((self.folder / 'agent').exists)
        self.environment['SSH_AUTH_SOCK'] = f'{self.folder}/agent'
        self.sh("for k in $(seq 9); do ssh-keygen -q -t ed25519 -N '' -f k$k; ssh-add -q k$k; done; mv .ssh/id_ed25519 key; ssh-add -q key")
        self.on(2, '/usr/sbin/sshd -f /root/sshd.conf -p 2222; nft add rule inet theirs input tcp dport 22 drop')
        self.on(3, 'nft add rule inet theirs input ip saddr 10.77.0.254 tcp dport 22 drop')
        self.write('.ssh/config', f'UserKnownHostsFile {self.folder}/.ssh/known_hosts\nUser root\n' + ''.join(f'Host db{n}\nHostName 10.77.0.{n}\n' for n in HOSTS)
                   + f'Host db2\nPort 2222\nIdentityFile {self.folder}/key\nHost db3\nProxyJump db2\n')
        self.inventory(node='address = "db{n}"', top='[variables]\nTZ = "JST-9"')
        self.valid(f'{THERE} --nemesis none', 1)
        self.assertIn('n2 is root@10.77.0.2:2222', self.read('runs/latest/report.html'))
        self.assertEqual(json.loads(self.read('runs/latest/nodes/n1/clock.json')), {'zone_seconds': 9 * 3600, 'ahead': 0})

    def test_partitions_bite_where_ssh_or_everything_goes_over_ipv6(self):
        self.sh('ip address add fd77::fe/64 dev hub nodad', None)
        if self.code != 0:
            self.skipTest('needs IPv6')
        for n in HOSTS:
            self.on(n, f'ip address add fd77::{n}/64 dev eth0 nodad')
        for node in 'address = "10.77.0.{n}"\nssh-address = "fd77::{n}"', 'address = "fd77::{n}"':
            self.inventory(node=node)
            self.valid(f'{THERE} --nemesis partition', 2)

    def test_a_deployment_with_tls_and_a_user(self):
        self.start_service()
        self.sh(f'{ETCDCTL} user add root:sesame; {ETCDCTL} auth enable; openssl req -x509 -newkey rsa:2048 -nodes -subj /CN=store -keyout tls.key -out tls.crt '
                '-addext subjectAltName=IP:10.77.0.1,IP:10.77.0.2,IP:10.77.0.3')
        self.inventory(SERVICE + 'takes-over = true', f'[variables]\nSCHEME = "https"\nETCD_CERT_FILE = "{self.folder}/tls.crt"\nETCD_KEY_FILE = "{self.folder}/tls.key"')
        self.valid(f'{THERE} --nemesis none --cacert tls.crt --user root:sesame', 2)

    def test_doctor_tries_what_it_calls_ok(self):
        doctor = 'faultline doctor --inventory nodes.toml'
        self.expect(doctor, 0, 'start etcd .* ok n3 clients')
        self.inventory(SERVICE)
        self.sh(doctor, None)
        self.assertRegex(' '.join(self.said.split()), 'degraded n1 disks .*found by pid-file')
        self.on(1, 'nft add rule inet theirs input tcp dport 2380 drop; mkdir small; mount -t tmpfs -o size=1m t small')
        self.on(2, 'nft add rule inet theirs input tcp dport 2379 drop')
        self.inventory('binary = "/opt/etcd"\ndata-directory = "small"')
        self.expect(doctor, 3, 'lacks /opt/etcd.* n1: its disk is full.* it cannot reach 10.77.0.1:2380.* this machine cannot reach 10.77.0.2:2379')
        self.inventory('upload = "nowhere"', 'client-port = 8000')
        self.expect(doctor, 3, r'cannot upload nowhere.*\(python3\) listens on 10.77.0.1:8000')
        self.write('nodes.toml', '[nodes.n3]\naddress = "10.77.0.3"\n[targets.raft]\nupload = "raftd"\n')
        self.expect(doctor, 0, 'ok n3 daemon --target raft')
        self.edit('nodes.toml', '[targets', '[nodes.n2]\naddress = "fd77::2"\n[targets')
        self.expect(doctor, 3, 'different address families')

    def test_a_partition_that_a_probe_crosses_is_no_effect(self):
        # The packets of n2 come from another address than the inventory has.
        self.on(2, 'ip address add 10.77.0.22/24 dev eth0; ip route add 10.77.0.1 dev eth0 src 10.77.0.22')
        cut = self.schedule((0.5, 2, {'kind': 'partition', 'grudge': {'n1': ['n2', 'n3']}}))
        result = json.loads(self.sh(f'faultline run --json --target etcd --inventory nodes.toml --yes --rate 50/s --time-limit 4s {cut}', None))
        self.assertNotEqual(self.code, 0)
        self.assertRegex(json.dumps(result), r'a probe crossed the partition: n2->n1 \(10.77.0.1\)[^,]')
        self.assertFalse(any(fault['bit'] for fault in result['faults']))
