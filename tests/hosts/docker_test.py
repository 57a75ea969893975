"""Members in Docker's containers: behind published ports, as a Compose file has them, and started by a unit, as Kubespray's are."""
import shutil

from as_a_user import needs_root
from in_service import MEMBERS, InService
from sidecar_claims import FAULTS, SidecarClaims
from systemd_hosts import HOSTS, OnSystemdHosts, isolation_of

DOCKER = 'docker.io,docker-cli'
# The image has no shell.
IMPORT = 'tar -ch /usr/bin/etcd $(ldd /usr/bin/etcd | grep -o "/lib[^ ]*") 2>/dev/null | docker import - local.invalid/etcd'
UNIT = '''[Unit]
After=docker.service
[Service]
ExecStartPre=-docker rm -f etcd
ExecStart=docker run --restart=on-failure:5 --net=host --cap-drop ALL --cap-add DAC_OVERRIDE --env-file /etc/default/etcd -v /var/lib/etcd:/data --name etcd \
  local.invalid/etcd /usr/bin/etcd --name %H --data-dir /data
ExecStop=docker stop etcd
Restart=always
RestartSec=15s
'''


def boot_with_docker(test, *hosts):
    for n in hosts:
        test.put(n, '/etc/docker/daemon.json', '{"storage-driver": "vfs"}')
        # These settings belong to the host's own network namespace.
        test.put(n, '/etc/systemd/system/docker.service.d/net.conf',
                 '[Service]\nExecStartPre=mount --bind /proc/sys/net /proc/sys/net\nExecStartPre=mount -o remount,bind,rw /proc/sys/net\n')
        test.put(n, '/etc/systemd/system/etcd.service', '')  # An empty unit is masked.
    test.boot(*hosts)
    for n in hosts:
        test.await_unit(n, 'docker')
        test.on(n, IMPORT)


@needs_root
class PublishedPorts(SidecarClaims, OnSystemdHosts):
    more_packages = DOCKER
    members = ['etcd1', 'etcd2', 'etcd3']
    endpoints = 'http://10.77.0.1:23791,http://10.77.0.1:23792,http://10.77.0.1:23793'
    run_command = f'faultline run --endpoints {endpoints} --via docker'

    def deploy(self):
        self.addCleanup(shutil.rmtree, self.folder / 'state/agreed', ignore_errors=True)
        boot_with_docker(self, 1)
        self.sh(f'mkdir bin; ln -s {self.image}/usr/bin/docker bin')
        self.environment.update(PATH=f'{self.folder}/bin:{self.environment["PATH"]}',
                                DOCKER_HOST=f'unix:///proc/{self.init_of(1)}/root/run/docker.sock')
        self.on(1, 'nft delete table inet firewall; docker network create app')
        cluster = ','.join(f'{name}=http://{name}:2380' for name in self.members)
        for n, name in enumerate(self.members, 1):
            self.on(1, f'install -d -o 1001 /srv/{name}; docker run -d --name {name} --network app -p 2379{n}:2379 --restart unless-stopped '
                       f'--user 1001 --cap-drop ALL --security-opt no-new-privileges --read-only -v /srv/{name}:/data local.invalid/etcd '
                       f'/usr/bin/etcd --name {name} --data-dir /data/d --initial-cluster {cluster} '
                       f'--listen-client-urls http://0.0.0.0:2379 --advertise-client-urls http://{name}:2379 '
                       f'--listen-peer-urls http://0.0.0.0:2380 --initial-advertise-peer-urls http://{name}:2380')
        self.eventually(lambda: self.sh(f'etcdctl --endpoints {self.endpoints} endpoint health', None) is not None and self.code == 0)

    def on_node(self, command, code=0):
        return self.on(1, command, code)

    def url_of(self, member):
        return f'http://10.77.0.1:2379{member[-1]}'

    def pid_of(self, member):
        return self.on(1, f'docker inspect -f {{{{.State.Pid}}}} {member}')

    def restart(self, member):
        self.on(1, f'docker restart {member}')

    def expect_no_sidecar(self):
        self.eventually(lambda: sorted(self.on(1, 'docker ps -a --format {{.Names}}').split()) == self.members, lambda: self.said)

    def test_the_faults_take_effect_and_an_application_loses_nothing(self):
        self.check_effect_and_no_loss()

    def test_a_cut_and_a_skew_end_when_faultline_and_the_sidecars_are_killed(self):
        self.check_kill_of_everything()

    def test_the_sidecars_undo_everything_when_faultline_is_killed(self):
        self.check_kill_of_faultline()

    def test_a_crash_is_a_finding_with_its_log(self):
        self.check_crash()

    def test_an_orderly_restart_is_no_crash_and_no_pass(self):
        self.check_orderly_restart()

    def test_nothing_is_injected_without_via_or_with_a_member_down(self):
        self.deploy()
        self.expect(f'{self.run_command} {FAULTS} --dry-run', 0,
                    r'etcd1 container etcd1 pid 1, etcd peers use 172\.\S+ port 2380.*through docker.*a sidecar container')
        self.expect(f'faultline run --endpoints {self.endpoints} {FAULTS}', 3, 'add --via docker')
        self.expect(f'{self.run_command} {FAULTS} --with image=local.invalid/none', 3, 'nothing was injected.*local.invalid/none')
        self.expect_nothing_in_the_members()
        self.on(1, 'docker stop etcd3')
        self.expect(f'{self.run_command} {FAULTS}', 3, '23793')
        self.expect(f'{self.run_command.replace(",http://10.77.0.1:23793", "")} {FAULTS}', 2, 'Nothing was struck.*etcd3')
        self.expect_no_sidecar()


@needs_root
class StartedByUnits(InService):
    more_packages = DOCKER

    def setUp(self):
        super().setUp()
        cluster = ','.join(f'h{n}=http://10.78.0.{n}:2380' for n in HOSTS)
        for n in HOSTS:
            self.put(n, '/etc/systemd/system/member.service', UNIT)
            self.put(n, '/etc/default/etcd', f'ETCD_LISTEN_CLIENT_URLS=http://0.0.0.0:2379\nETCD_ADVERTISE_CLIENT_URLS={self.url(n)}\n'
                     f'ETCD_LISTEN_PEER_URLS=http://0.0.0.0:2380\nETCD_INITIAL_ADVERTISE_PEER_URLS=http://10.78.0.{n}:2380\n'
                     f'ETCD_INITIAL_CLUSTER={cluster}\n')
        boot_with_docker(self, *HOSTS)
        for n in HOSTS:
            self.on(n, 'systemctl start member')
        for n in HOSTS:
            self.eventually(lambda: 'OK' in self.etcdctl(n, 'put theirs kept', None), lambda: self.said)

    def test_a_restart_of_the_unit_is_no_crash_but_a_crash_is(self):
        run = self.amid(isolation_of('h1', MEMBERS))
        self.on(2, 'systemctl restart member')
        self.expect_end(run, 2, 'h2 was stopped with its container')
        run = self.amid(isolation_of('h1', MEMBERS))
        self.on(3, 'pkill -QUIT -x etcd')
        self.expect_end(run, 1, 'h3.*exited with status 2')
        self.assertIn('SIGQUIT', self.read('runs/latest/nodes/h3/daemon.log'))

    def test_a_kill_is_refused_where_two_supervisors_would_answer_it(self):
        self.write('nodes.toml', '[nodes.h1]\naddress = "10.77.0.1"\n[targets.etcd]\nstart = "systemctl start member"\n')
        self.expect_nothing_injected('--nemesis kill --inventory nodes.toml', 3, 'both member.service and the restart policy.*use pause')
