"""--via podman against a project of podman-compose whose members are behind published ports."""
import shutil

from as_a_user import needs_root
from own_podman import WithOwnPodman
from sidecar_claims import SidecarClaims

COMPOSE = 'services:\n' + ''.join(f'''  {name}:
    image: localhost/etcd
    ports: ["2379{n}:2379"]
    user: "1001"
    read_only: true
    cap_drop: [ALL]
    restart: unless-stopped
    volumes: ["./{name}:/data"]
    command: /usr/bin/etcd --name {name} --data-dir /data/etcd --listen-client-urls http://0.0.0.0:2379 --advertise-client-urls
      http://{name}:2379 --listen-peer-urls http://0.0.0.0:2380 --initial-advertise-peer-urls http://{name}:2380
      --initial-cluster etcd1=http://etcd1:2380,etcd2=http://etcd2:2380,etcd3=http://etcd3:2380
''' for n in (1, 2, 3) for name in [f'etcd{n}'])


@needs_root
class PublishedPorts(SidecarClaims, WithOwnPodman):
    members = ['etcd1', 'etcd2', 'etcd3']
    endpoints = 'http://localhost:23791,http://localhost:23792,http://localhost:23793'
    run_command = f'faultline run --endpoints {endpoints} --via podman'

    def deploy(self, more=''):
        self.addCleanup(shutil.rmtree, self.folder / 'state/agreed', ignore_errors=True)
        self.write('shop/docker-compose.yml', COMPOSE.replace('    read_only:', more + '    read_only:'))
        self.sh('cd shop; install -d -o 1001 etcd1 etcd2 etcd3; podman-compose up -d')
        self.eventually(lambda: self.sh(f'etcdctl --endpoints {self.endpoints} endpoint health', None) is not None and self.code == 0)

    def on_node(self, command, code=0):
        return self.sh(command, code).strip()

    def url_of(self, member):
        return f'http://localhost:2379{member[-1]}'

    def pid_of(self, member):
        return self.on_node(f'podman inspect -f {{{{.State.Pid}}}} shop_{member}_1')

    def restart(self, member):
        self.sh(f'podman restart shop_{member}_1')

    def expect_no_sidecar(self):
        self.eventually(lambda: 'faultline' not in self.sh('podman ps -a'), lambda: self.said)

    def pass_events_through(self, command):
        self.write('bin/podman', f'#!/bin/bash\n[ "$1" != events ] || exec > >({command})\nexec {shutil.which("podman")} "$@"\n')
        (self.folder / 'bin/podman').chmod(0o755)
        self.environment['PATH'] = f'{self.folder}/bin:{self.environment["PATH"]}'

    def test_the_faults_take_effect_and_an_application_loses_nothing(self):
        self.check_effect_and_no_loss()

    def test_a_cut_and_a_skew_end_when_faultline_and_the_sidecars_are_killed(self):
        self.check_kill_of_everything()

    def test_the_sidecars_undo_everything_when_faultline_is_killed(self):
        self.check_kill_of_faultline()

    def test_a_crash_is_a_finding_with_its_log(self):
        self.check_crash()

    def test_a_crash_is_a_finding_though_its_event_is_late(self):
        self.pass_events_through('while read -r status; do sleep 3; echo "$status"; done')
        self.check_crash()

    def test_a_member_that_runs_out_of_memory_has_crashed_although_it_is_restarted(self):
        self.deploy('    mem_limit: 300m\n')
        run = self.amid_faults()
        pid = self.pid_of('etcd2')
        # A hog in its cgroup makes the kernel choose a victim, and the score makes that the member.
        group = self.sh(f"sed -n 's/.*:memory:/memory/p' /proc/{pid}/cgroup").strip() or self.sh(f'cut -d: -f3 /proc/{pid}/cgroup').strip()
        self.sh(f'echo 1000 >/proc/{pid}/oom_score_adj; echo $$ >/sys/fs/cgroup/{group}/cgroup.procs; '
                'exec python3 -c "hog = [b\'x\' * 2**20 for _ in range(2000)]"', None)
        self.expect_exit(run, 1, r'etcd2.*\(out of memory\)')
        self.expect_no_sidecar()

    def test_skew_is_refused_for_a_member_with_a_seccomp_profile_of_its_own(self):
        self.write('profile.json', '{"defaultAction":"SCMP_ACT_ALLOW","syscalls":[{"names":["memfd_create"],"action":"SCMP_ACT_KILL_PROCESS"}]}')
        self.deploy(f'    security_opt: ["seccomp={self.folder}/profile.json"]\n')
        pids = self.pids()
        for option in '--dry-run', '--yes':
            self.expect(f'{self.run_command} --nemesis clock-skew {option}', 3, 'its own seccomp profile may kill it')
        self.sh(f'{self.run_command} --nemesis partition --dry-run')
        self.assertEqual(self.pids(), pids)

    def test_an_exit_without_an_event_is_no_finding_and_no_pass(self):
        self.pass_events_through('cat >/dev/null')
        self.deploy()
        run = self.amid_faults(seconds=30)
        self.on_node(f'kill -QUIT {self.pid_of("etcd1")}')
        self.expect_exit(run, 2, 'etcd1 ended for an unknown reason')
        self.expect_no_sidecar()

    def test_an_orderly_restart_is_no_crash_and_no_pass(self):
        self.check_orderly_restart()

    def test_an_orderly_restart_is_named_though_its_event_is_late(self):
        self.pass_events_through('while read -r status; do sleep 3; echo "$status"; done')
        self.check_orderly_restart()

    def test_the_faults_end_when_a_member_of_the_majority_is_paused(self):
        self.deploy()
        run = self.amid_faults()
        self.sh('podman pause shop_etcd3_1')
        self.addCleanup(self.sh, 'podman unpause --all', None)
        self.eventually(lambda: '"f":"stop-partition"' in self.read('runs/latest/history.jsonl'))
        self.sh('podman unpause shop_etcd3_1')
        self.expect_exit(run, 2, 'etcd3 was frozen')
