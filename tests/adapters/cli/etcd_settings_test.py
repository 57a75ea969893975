"""An etcd that Faultline starts runs with the user's configuration, TLS and users, and touches nothing that those name."""
import json
import os
import re
import socket
import subprocess
import tomllib

from as_a_user import FAULTLINE, AsAUser, needs_root
from pinned_etcd import WithPinnedEtcd

SECURITY = '''
  cert-file: {folder}/pki/member.crt
  key-file: {folder}/pki/member.key
  trusted-ca-file: {folder}/pki/ca.crt
  client-cert-auth: true'''
PRODUCTION = f'''name: etcd-a
heartbeat-interval: {{heartbeat}}
election-timeout: {{timeout}}
auto-compaction-mode: periodic
auto-compaction-retention: "5s"
quota-backend-bytes: 268435456
client-transport-security:{SECURITY}
peer-transport-security:{SECURITY}
data-dir: {{folder}}/data
wal-dir: {{folder}}/data/wal
log-outputs: [{{folder}}/data/log]
listen-client-urls: https://127.0.0.1:{{port}}
listen-metrics-urls: http://127.0.0.1:{{port}}
initial-cluster: etcd-a=https://127.0.0.1:{{port}},etcd-b=https://127.0.0.1:{{port}}
initial-cluster-state: existing
discovery: http://127.0.0.1:{{port}}
'''
PASSWORD = 'Sw0rd-fish'
SECURED = f'--target etcd --set etcd.config-file=etcd.yaml --user app:{PASSWORD}'


class Production(WithPinnedEtcd):
    """Each test ends with the check that the file's directory and its peer were left alone."""

    def setUp(self):
        super().setUp()
        self.peer = self.enterContext(socket.create_server(('127.0.0.1', 0)))
        self.peer.setblocking(False)
        self.write('data/member', 'kept')
        (self.folder / 'pki').mkdir()
        for name in ('member.crt', 'member.key', 'ca.crt'):
            os.mkfifo(self.folder / 'pki' / name)  # Whoever reads one of them hangs.
        self.configure()
        self.addCleanup(self.expect_production_untouched)

    def configure(self, timeout=1000, more=''):
        self.write('etcd.yaml', PRODUCTION.format(folder=self.folder, port=self.peer.getsockname()[1], timeout=timeout,
                                                  heartbeat=timeout // 10) + more)

    def expect_production_untouched(self):
        self.assertEqual([(path.name, path.read_text()) for path in (self.folder / 'data').iterdir()], [('member', 'kept')])
        self.assertRaises(BlockingIOError, self.peer.accept)
        self.assertEqual(list(self.folder.glob('faultline-*/.certificates')), [])
        self.sh(f'mkdir -p runs; grep -rl -e "PRIVATE KEY" -e {PASSWORD} runs', 1)

    def become_an_ordinary_user(self):
        self.sh(f'mkdir bin; cp {FAULTLINE} bin; chmod -R a+rwX .')
        self.environment['PATH'] = f'{self.folder}/bin:{self.environment["PATH"]}'
        self.prefix = ['setpriv', '--reuid=65534', '--regid=65534', '--clear-groups'] if os.geteuid() == 0 else []

    def test_the_ports_refuse_plain_http_and_the_user_cannot_read_another_key(self):
        run = self.start(f'faultline run {SECURED} --network proxy --nemesis none --rate 20/s --time-limit 10m', stdout=subprocess.DEVNULL,
                         stderr=subprocess.DEVNULL)
        self.eventually(lambda: any('"ok"' in path.read_text() for path in self.folder.glob('runs/*/*/history.jsonl')))
        written = json.loads(next(self.folder.glob('runs/*/*/nodes/n1/etcd.json')).read_text())
        for name in ('listen-client-urls', 'listen-peer-urls'):
            host, port = written[name].removeprefix('https://').split(':')
            with socket.create_connection((host, int(port))) as plain:
                plain.sendall(b'GET /version HTTP/1.0\r\n\r\n')
                self.assertNotIn(b'etcdserver', plain.makefile('rb').read(), name)
        files = written['client-transport-security']
        ask = (f'ETCDCTL_API=3 etcdctl --endpoints {written["listen-client-urls"]} --cacert {files["trusted-ca-file"]} '
               f'--user app:{PASSWORD} --command-timeout 60s --dial-timeout 60s --cert {files["cert-file"]} --key {files["key-file"]}')
        self.assertIn('faultline/', self.sh(f'{ask} get --prefix faultline/ --keys-only'))
        self.expect(f'{ask} get /registry/secrets', 1, 'permission denied')
        run.terminate()
        run.wait()

    def test_real_the_result_has_what_etcd_ran_with_and_a_replay_needs_no_password(self):
        self.configure(2500, 'election-timout: 9\n')
        self.sh('mkdir "a b"; mv etcd.yaml "a b"')
        self.expect(f'cd "a b"; faultline run {SECURED} --out ../runs --nemesis none --time-limit 2s --rate 100/s --set etcd.snapshot-count=77 '
                    '--set etcd.auto-compaction-retention=0',
                    0, r'not tested: .*some of your settings .*system: etcd [0-9.]+, with TLS and authentication')
        self.assertRegex(self.read('runs/latest/summary.md'), 'does not know election.{1,2}timout')
        versions = json.loads(self.read('runs/latest/verdict.json'))['versions']
        self.assertEqual([versions[name] for name in ('election timeout', 'heartbeat interval', 'etcd.snapshot-count')], ['2.5 s', '250 ms', '77'])
        self.assertRegex(self.read('runs/latest/nodes/n1/daemon.log'), r'election = 2500ms|"election-timeout":"2.5s"')
        self.assertRegex(self.read('runs/latest/report.html'), 'cert-file, data-dir, discovery, ')
        self.assertRegex(versions['member comparison'], 'HashKV: 3 of 3 members agree')
        self.assertEqual(tomllib.loads(self.read('runs/latest/run.toml'))['fails-over-within'], '25s')
        self.expect('faultline run runs/latest/run.toml', 0, 'with TLS and authentication')

    def test_real_flags_ask_for_tls_too_and_both_protocols_work_over_it(self):
        flags = '--cert-file=pki/member.crt --key-file pki/member.key --client-cert-auth --peer-auto-tls --data-dir=data'
        for protocol, more in (('json', '--auth-token=jwt,priv-key=pki/member.key,sign-method=RS256'),
                               ('grpc', '--cipher-suites=TLS_ECDHE_RSA_WITH_AES_128_GCM_SHA256')):
            result = self.valid(f'--target etcd --user app --nemesis kill --protocol {protocol} --server-flags "{flags} {more}"', 5)
            self.assertEqual(result['versions']['security'], 'TLS and authentication')
            self.assertRegex(self.read('runs/latest/nodes/n1/daemon.log'), 'advertise client URLs = https:')

    def expect_each_release_to_pass(self):
        self.configure(2500)
        for program in ('etcd', './etcd-3.6.18', './etcd-3.7.5'):
            result = self.valid(f'{SECURED} --binary {program} --nemesis partition,clock-skew,kill', 25)
            self.assertEqual({fault['kind'] for fault in result['faults']}, {'partition', 'clock', 'kill'})

    def copy_members(self):
        self.sh(f'cp {self.member("3.6.18")} {self.member("3.7.5")} .')

    @needs_root
    def test_real_each_release_passes_as_root(self):
        self.copy_members()
        self.expect_each_release_to_pass()

    def test_real_each_release_passes_without_root(self):
        self.copy_members()
        self.become_an_ordinary_user()
        self.expect_each_release_to_pass()

    def test_real_serializable_reads_still_fail_and_their_bundle_has_no_secret(self):
        self.sh_for_long_enough(f'faultline run {SECURED} --reads serializable --nemesis partition --online --time-limit ${{limit}}s', 1, 15, 0)
        self.assertIn('stale-read', self.said)
        self.sh('faultline bundle runs/latest --out runs/bundle')

    def test_real_mvcc_reports_only_known_bugs(self):
        for program, seed in (('etcd', 2), (self.member('3.6.18'), 3), (self.member('3.7.5'), 4)):
            result = json.loads(self.sh(f'faultline run --json {SECURED} --binary {program} --workload mvcc --seed {seed} --nodes 3 '
                                        '--nemesis partition,kill --rate 100/s --time-limit 15s '
                                        '--mvcc leases=on,compaction=1s,defragmentation=2s,old-ranges-in-writes=off', None))
            self.assertIn(self.code, (0, 1), result['reason'])
            self.assertEqual([one['sentence'] for one in result['findings'] if not one['sentence'].startswith('Matches ')], [])
            succeeded = {event['f'] for event in self.history() if event['type'] == 'ok'}
            self.assertLessEqual({'grant', 'compact', 'defragment', 'watch'}, succeeded)

    def test_real_members_change_and_recover(self):
        for program in ('etcd', self.member('3.7.5')):
            for group in ('membership', 'learner', 'force-new-cluster', 'power,transfer,defragment'):
                with self.subTest(program=program, group=group):
                    self.valid(f'{SECURED} --binary {program} --nemesis {group} --set etcd.election-timeout=500', 10)

    def test_real_an_upgrade_and_a_downgrade_pass_and_are_told_with_both_versions(self):
        self.configure(2500)
        decisions = [{'id': 1, 'at': '1s', 'for': '1s', 'fault': {'kind': 'upgrade', 'nodes': ['n1'], 'parameters': {'to': 2}}},
                     {'id': 2, 'on': {'heal': 1}, 'for': '1s', 'fault': {'kind': 'upgrade', 'parameters': {'target': 'all', 'to': 1}}}]
        self.write('faults.json', json.dumps({'version': 1, 'seed': 1, 'decisions': decisions}))
        self.valid(f'{SECURED} --binary {self.member("3.6.18")} --upgrade-to {self.member("3.7.5")} --schedule faults.json', 40)
        page = re.sub('<[^>]*>', '', self.read('runs/latest/report.html'))
        self.assertIn('n1 was upgraded from 3.6.18 to 3.7.5, and later n2 and n3', page)
        self.assertIn('n1, n2 and n3 were downgraded from 3.7.5 to 3.6.18', page)


class Refusals(AsAUser):
    def test_what_cannot_be_honoured_is_refused_in_one_sentence(self):
        self.write('etcd.yaml', 'election-timeout: 2500\nenable-grpc-gateway: false\n')
        self.write('old', '#!/bin/sh\n[ "$1" = --version ] && echo "etcd Version: 3.3.27"\n')
        (self.folder / 'old').chmod(0o755)
        for options, words in (('--set etcd.config-file=absent.yaml', 'absent.yaml: No such file'),
                               ('--set etcd.election-timout=500', 'refuses a flag: .*election-timout'),
                               ('--set etcd.config-file=etcd.yaml --set etcd.pre-vote=maybe', 'refuses a flag: invalid .*pre-vote'),
                               ('--set etcd.config-file=etcd.yaml --protocol json', 'enable-grpc-gateway'),
                               ('--set etcd.config-file=etcd.yaml --workload mvcc --mvcc election-timeout=300ms', 'your settings of etcd decide'),
                               ('--user root', 'a user other than root'), ('--prefix /a/', 'already running'),
                               ('--binary ./old', 'is etcd 3.3.27, and faultline starts only 3.4 or later')):
            with self.subTest(options):
                self.expect(f'faultline run --target etcd --quiet {options}', 64, words)
                self.assertLess(self.said.count('\n'), 8)
        self.expect('faultline run --user app', 64, 'applies only to etcd')

    def test_real_a_full_quota_is_no_stall(self):
        self.expect('faultline run --target etcd --nemesis none --set etcd.quota-backend-bytes=200000 --value-size 2000B --time-limit 2m',
                    3, 'has reached its quota')
        self.assertNotIn('goroutine', self.said)
