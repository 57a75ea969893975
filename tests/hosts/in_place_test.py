"""Faults on a cluster that stays in service: etcd, raftd and a described Raft."""
import json
import subprocess

from as_a_user import FAULTLINE, ROOT, needs_root
from in_service import InService
from systemd_hosts import DATA, HOSTS

BOTH = '--nemesis partition,clock-skew'
DESCRIPTION = """name = "pyraft"
[node.status]
http = "GET /status"
id = "/id"
role = "/role"
term = "/term"
applied = "/applied"
members = "/members/*/id"
voters = "/members/*/id"
addresses = "/members/*/address"
[client.http]
read = { request = "GET /read/{key}", value = "json" }
write = { request = "POST /write/{key}/{value}" }
delete = { request = "POST /delete/{key}" }
certainly-not = [307, 503]
"""


@needs_root
class InPlace(InService):
    def expect_stale_read(self, options):
        self.sh(self.command(f'--yes {BOTH} {options}'), 1)
        self.assertIn('stale-read', [finding['class'] for finding in self.verdict()['findings']])
        self.assertRegex(self.read('runs/latest/report.html'), '<title>[^<]*stale-read')

    def block_of(self, page, language, heading=''):
        text = (ROOT / f'docs/deployments/{page}.md').read_text()
        return text[text.index(heading):].split(f'```{language}\n')[1].split('\n```')[0].replace('http://etcd-1:2379', self.url(1))

    def start_described_raft(self, plant):
        for n in HOSTS:
            self.put(n, '/opt/server.py', (ROOT / 'tests/adapters/features/stores/pyraft/server.py').read_text())
        peers = ' '.join(f'10.78.0.{n}:2380/10.77.0.{n}:2379' for n in HOSTS)
        self.start_store(f'env PLANT={plant} python3 /opt/server.py {{n}} 10.77.0.{{n}}:2379 /var/lib/store {peers}')
        for n in HOSTS:
            self.eventually(lambda: self.sh(f'curl -sfL -m 5 {self.url(n)}/read/x', None) == 'null')
        self.write('system.toml', DESCRIPTION)

    def test_an_application_on_etcd_keeps_its_writes_and_its_lease(self):
        self.use_tls()
        self.start_etcd()
        pids, rules = self.pids(), self.on(1, 'nft list ruleset')
        etcdctl = f'etcdctl --endpoints {",".join(map(self.url, HOSTS))} {self.tls}'
        lease = self.sh(f'{etcdctl} lease grant 15').split()[1]
        self.sh(f'{etcdctl} put --lease {lease} leased yes')
        self.start(f'{etcdctl} lease keep-alive {lease}', stdout=subprocess.DEVNULL)
        writer = self.start(f"sh -c 'while [ ! -e enough ]; do n=$((n+1)); {etcdctl} put app/$n x >/dev/null 2>&1 && echo app/$n; sleep 0.2; done' >written")
        result = self.expect_survival(f'{BOTH} --time-limit 30s --fails-over-within 20s', ['partition', 'clock'])
        self.write('enough', '')
        writer.wait()
        self.assertGreater(next(row['count'] for row in result['properties'] if row['id'] == 'failover'), 0)
        written, keys = set(self.read('written').split()), self.etcdctl(1, 'get --prefix --keys-only ""').split()
        self.assertGreater(len(written), 10)
        self.assertLessEqual(written | {'leased'}, set(keys))
        self.assertFalse([key for key in keys if key.startswith('faultline')])
        self.assertEqual((self.pids(), self.on(1, 'nft list ruleset')), (pids, rules))
        self.assertIn('elected leader', self.read('runs/latest/nodes/h1/daemon.log'))
        self.on(1, 'test ! -e /home/admin/.faultline')
        self.expect_whole()

    def test_a_skew_names_its_clock_and_the_option_slows_the_other(self):
        self.start_etcd()

        def gap_after(options):
            result = self.expect_survival(f'--nemesis clock-skew --time-limit 1s {options}', ['clock'])
            return next(goal.get('reason') for goal in result['tested'] if goal['name'] == 'the monotonic clock')

        self.assertRegex(gap_after(''), 'only the wall clock .* times neither Raft nor leases .*--set nemesis.clock.clock=mono')
        self.assertIsNone(gap_after('--set nemesis.clock.clock=mono'))
        self.assertIn('"rate":0.2', self.read('runs/latest/history.jsonl'))
        self.expect(self.command('--nemesis clock-skew --set nemesis.clock.clock=mono --dry-run'), 0, 'monotonic clock at 0.2 .*RISK: this skew')
        self.expect_whole()

    def test_the_plan_names_a_control_plane_beside_a_member(self):
        self.start_etcd()
        self.on(2, 'cp /bin/sleep /opt/kube-apiserver; systemd-run -q /opt/kube-apiserver infinity')
        self.expect(self.command(f'{BOTH} --dry-run'), 0, 'RISK: a Kubernetes API server runs beside h2.* for 5 s, and at most 19 s')
        self.assertEqual(self.said.count('API server'), 1)
        self.expect(self.command(f'{BOTH} --set nemesis.partition.interval=40s --dry-run'), 0, 'for 5 s, and at most 42 s: set its wall clock')

    def test_serializable_reads_of_etcd_are_stale(self):
        self.use_tls()
        self.start_etcd()
        self.expect_stale_read('--reads serializable')
        self.expect('faultline shrink runs/latest --faults', 64, 'struck a running cluster')
        self.expect_whole()

    def test_a_hardened_etcd_takes_the_other_faults_and_no_other_unit_stops(self):
        self.start_etcd(unit='Restart=always\nRestartSec=0\nMemoryDenyWriteExecute=yes\nSystemCallFilter=~memfd_create')
        for n in HOSTS:
            self.on(n, 'systemd-run --unit application -p Requires=etcd.service sleep infinity')
        self.expect_survival('--nemesis pause,packet,kill,clock-skew --time-limit 1s --seed 1', ['pause', 'packet', 'kill', 'clock'])
        self.assertNotIn('0', self.pids('application'))
        self.expect_whole()

    def test_a_member_that_the_inventory_starts_outlives_the_ssh_session(self):
        for n in HOSTS:
            self.put(n, '/etc/systemd/logind.conf.d/kill.conf', '[Login]\nKillUserProcesses=yes\n')
        self.start_etcd(unit='Restart=no')
        self.inventory(f"[targets.etcd]\nstart = 'set -a; . /etc/default/etcd; exec etcd --name $(uname -n) --data-dir {DATA}'")
        self.expect_survival('--inventory nodes.toml --nemesis kill --time-limit 1s', ['kill'])
        self.assertIn('0', self.pids())
        for n in HOSTS:
            self.eventually(lambda: not self.on(n, 'pgrep sshd-session', None))
            self.assertNotIn('session', self.on(n, 'cat /proc/$(pgrep -x etcd)/cgroup'))

    def test_a_crash_is_a_finding_with_its_cause_from_the_journal(self):
        self.start_etcd(unit='Restart=always\nRestartSec=0')
        run = self.run_until(self.command('--yes --nemesis clock-skew'), '"skew_ms"')
        self.on(2, 'systemctl kill --signal ABRT etcd')
        self.expect_end(run, 1, 'h2 crashed.* cause: SIGABRT')
        self.expect_whole()

    def test_raftd_survives(self):
        for n in HOSTS:
            self.sh(f'install -D {FAULTLINE.parent}/raftd h{n}/files/opt/raftd')
        peers = ','.join(f'{n}=10.78.0.{n}:2380/10.77.0.{n}:2379' for n in HOSTS)
        self.start_store(f'/opt/raftd --id {{n}} --cluster {peers} --data /var/lib/store')
        for n in HOSTS:
            self.eventually(lambda: 'true' in self.sh(f'curl -sf -m 5 {self.url(n)}/health', None), lambda: self.said)
        self.expect_survival(f'{BOTH},kill --time-limit 1m', ['partition', 'kill'])
        self.assertEqual([self.faults_on(n, 'store') for n in HOSTS], [[], [], []])

    def test_a_described_raft_survives(self):
        self.start_described_raft('none')
        self.expect(self.command(f'--system system.toml {BOTH} --dry-run'), 0, r'store.service peers use 10.78.0.3 port 2380')
        self.expect_survival(f'--system system.toml {BOTH} --time-limit 20s', ['partition'])

    def test_a_described_raft_whose_deposed_leader_reads_is_stale(self):
        self.start_described_raft('leader-reads')
        self.expect_stale_read('--system system.toml')

    def test_the_manuals_plan_and_campaign_work(self):
        self.start_etcd()
        plan = self.sh(self.block_of('in-place', 'sh') + ' 2>&1')
        self.assertIn(self.block_of('in-place', 'text').split('…')[1], plan)
        self.write('night.toml', self.block_of('running-cluster', 'toml', '## Every night').replace('yes = true', '').replace('"2m"', '"1s"'))
        self.expect('faultline campaign night.toml', 64, 'yes = true')
        self.edit('night.toml', 'cluster = true', 'cluster = true\nyes = true')
        self.expect('faultline campaign night.toml', 0, '2 runs')
        self.assertGreater(self.on(1, 'journalctl -u etcd').count('elected leader'), 2)

    def test_each_shipped_action_of_systemctl_has_an_effect(self):
        self.start_etcd()
        # ssh does not look for its configuration in $HOME.
        self.write('bin/ssh', f'#!/bin/sh\nexec /usr/bin/ssh -F {self.folder}/.ssh/config "$@"\n')
        act = 'chmod +x bin/ssh; PATH=$PWD/bin:$PATH ' + self.command('--actions-file systemctl --time-limit 1s --yes --with user=root')
        self.expect(f'{act},unit=dbus', 2, 'Nothing was struck.*does not belong to .*dbus.service')
        result = json.loads(self.sh(f'{act},unit=etcd --json'))
        self.assertEqual([goal['count'] for goal in result['tested'] if goal['name'].startswith('an effect of')], [1] * 4)
        self.assertRegex(result['versions']['effect'], r'restart-leader on h\d: a new term')
