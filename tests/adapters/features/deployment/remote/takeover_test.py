"""`takes-over` on a running etcd: what is refused before anything stops, and a service that does not come back."""
from as_a_user import needs_root
from hosts import HOSTS, OnHosts

RUN = 'faultline run --inventory nodes.toml --yes --rate 50/s --time-limit 2s --nemesis none'
START = 'setsid /root/store >/dev/null 2>&1 & echo $! >/root/store.pid'
TABLE = 'stop = "kill $(cat /root/store.pid)"\npid-file = "store.pid"\ndata-directory = "data"\ntakes-over = true\n'
ETCDCTL = 'etcdctl --endpoints 10.77.0.{}:2379'
CLIENT = '[client.http]\nread = { request = "GET /{key}" }\nwrite = { request = "PUT /{key}" }\n'


@needs_root
class Takeover(OnHosts):
    def start_service(self, variables=''):
        for n in HOSTS:
            self.on(n, f'{variables} {START}')
        self.eventually(lambda: 'OK' in self.sh(ETCDCTL.format(1) + ' put theirs kept', None))
        self.inventory(f'start = "{START}"\n{TABLE}')

    def expect_refusal(self, options, pattern):
        daemons = [self.read(f'h{n}/store.pid') for n in HOSTS]
        self.expect(f'{RUN} {options}', 3, pattern)
        self.assertEqual([self.read(f'h{n}/store.pid') for n in HOSTS], daemons)
        self.expect_service_as_it_was()

    def expect_service_as_it_was(self):
        self.assertEqual(list(self.folder.glob('h?/data.*')), [])
        for n in HOSTS:
            self.assertEqual(self.sh(ETCDCTL.format(n) + ' --command-timeout 60s get --prefix ""').split(), ['theirs', 'kept'])

    def test_a_part_of_a_cluster_is_refused(self):
        self.start_service()
        self.expect_refusal('--target etcd --nodes 2', 'needs the whole cluster: node n1 reports 3 members .* runs on 2 nodes')
        # A described system cannot be asked for its members.
        self.write('etcd.toml', 'name = "etcd"\n' + CLIENT)
        self.expect_refusal('--system etcd.toml --nodes 2', "this run has 2 of the inventory's 3 nodes")
        self.edit('nodes.toml', '[nodes.n3]\naddress = "10.77.0.3"\n', '')
        self.expect_refusal('--system etcd.toml --nodes 2', 'node n1 has a peer at 10.77.0.3, which is not a node of this run')
        self.expect_refusal('--target etcd --nodes 2', 'reports 3 members')

    def test_data_that_a_copy_would_not_protect_is_refused(self):
        self.on(3, 'mkdir small; mount -t tmpfs -o size=20m t small; mkdir small/data')
        self.start_service()
        for harm, undo, pattern in (
                ('mkdir data/cold; mount -t tmpfs t data/cold', 'umount data/cold; rmdir data/cold', 'n3: .*/root/data/cold is a mount point'),
                ('ln -s /root/small data/cold', 'rm data/cold', 'n3: /root/data/cold is a link to /root/small')):
            self.on(3, harm)
            self.expect_refusal('--target etcd', pattern)
            self.on(3, undo)
        self.edit('nodes.toml', 'data-directory = "data"', 'data-directory = "small/data"')
        self.expect_refusal('--target etcd', r'n3: a copy of /root/small/data needs \d+ MiB of disk space, and 20 MiB are free')

    def test_a_log_outside_the_data_or_a_stopped_service_is_refused(self):
        self.start_service('ETCD_WAL_DIR=/root/wal')
        self.expect_refusal('--target etcd', r'n1: process \d+ \(etcd\) writes /root/wal/.* outside /root/data')
        for n in HOSTS:
            self.on(n, 'kill -9 $(cat store.pid)')
        self.expect(f'{RUN} --target etcd', 3, 'has data in /root/data but does not run')

    def test_a_service_that_does_not_come_back_is_reported(self):
        self.start_service()
        self.inventory(f'start = "[ -e /run/broken ] || {{ {START}; }}"\nteardown = "touch /run/broken"\n{TABLE}')
        self.sh(f'{RUN} --target etcd', 3)
        self.assertRegex(self.said, 'node n1: THE SERVICE DOES NOT SERVE AGAIN')
