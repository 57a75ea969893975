"""sshd and fail2ban lock out a machine whose logins keep failing. These tests count keys and connections in sshd's log."""
import re
import subprocess

from as_a_user import needs_root
from hosts import OnHosts

# It logs in to see whether the host has had this run before, and stops there.
LOG_IN = 'faultline run --target etcd --inventory nodes.toml --nodes 1'
DOCTOR = 'faultline doctor --inventory nodes.toml'
SSH = 'ssh -F .ssh/config -o BatchMode=yes db1 true'


@needs_root
class SshLogins(OnHosts):
    def setUp(self):
        super().setUp()
        self.write('nodes.toml', '[nodes.n1]\naddress = "db1"\n[targets.etcd]\n')
        self.sh("mv .ssh/id_ed25519 key; mv .ssh/id_ed25519.pub key.pub; mv .ssh/known_hosts known\n"
                "for k in ca k{1..14}; do ssh-keygen -q -t ed25519 -N '' -f $k; done\n"
                'ssh-keygen -q -s ca -h -I host -n 10.77.0.1 host.pub')
        # These tests fail on purpose, more often than OpenSSH 9.8 and later allow.
        self.on(1, '! /usr/sbin/sshd -T -f sshd.conf | grep -qi persourcepenalties || echo PerSourcePenalties no >>sshd.conf')
        self.on(1, f'/usr/sbin/sshd -f /root/sshd.conf -p 2222 -o LogLevel=VERBOSE -E {self.folder}/log '
                   f'-o HostCertificate={self.folder}/host-cert.pub')
        self.environment['SSH_AUTH_SOCK'] = f'{self.folder}/agent'
        self.start('ssh-agent -D -a agent', stdout=subprocess.DEVNULL)
        self.eventually(lambda: (self.folder / 'agent').exists() and 'Server listening' in self.read('log'))

    def configure(self, *settings):
        """`./` is the test's directory. `gate` and `db1` lead to the sshd that keeps a log."""
        lines = ('Host db*', *settings, 'Host db1 gate', 'HostName 10.77.0.1', 'Port 2222', 'Host db2 inner', 'HostName 10.77.0.2',
                 'Host db3', 'HostName 10.77.0.3', 'Host gate inner', 'IdentityFile ./key',
                 'Host *', 'User root', 'UserKnownHostsFile ./known', 'IdentityFile ./absent', 'UpdateHostKeys no', '')
        self.write('.ssh/config', '\n'.join(lines).replace('./', f'{self.folder}/'))

    def seen_by_sshd(self, command, code, pattern=''):
        """The number of connections that did not log in, and the refused keys in their order."""
        self.write('log', '')
        self.expect(command, code, pattern or '^')
        log = self.read('log')
        return log.count('Connection from') - log.count('Accepted publickey'), re.findall(r'Failed publickey .* ssh2: (\S+ \S+)', log)

    def expect_clean_login(self):
        self.assertEqual(self.seen_by_sshd(LOG_IN, 64, 'this is the first run'), (0, []))

    def test_with_identities_only_just_the_named_key_is_offered(self):
        self.sh('ssh-add -q k{1..10} key; cp key.pub half.pub; cp key locked; ssh-keygen -q -p -N sesame -f locked')
        for name in 'key', 'half.pub', 'half', 'locked':
            with self.subTest(name):
                self.configure('IdentitiesOnly yes', f'IdentityFile ./{name}')
                self.expect_clean_login()
        self.configure('IdentitiesOnly yes', 'IdentityFile ./k3.pub')
        self.assertEqual(self.seen_by_sshd(DOCTOR, None, 'refused key.*IdentitiesOnly'), self.seen_by_sshd(SSH, 255))
        self.configure('IdentitiesOnly yes', 'IdentityFile ./k11.pub')
        self.assertEqual(self.seen_by_sshd(LOG_IN, 3, 'no usable one'), (0, []))
        self.configure()
        self.edit('nodes.toml', '"db1"', '"db1"\nkey = "locked"')
        self.expect_clean_login()

    def test_each_type_of_key_and_certificate_works_from_a_file_and_from_the_agent(self):
        for kind in 'rsa', 'ecdsa', 'ed25519':
            self.sh(f"ssh-keygen -q -t {kind} -N '' -f {kind}; ssh-keygen -q -s ca -I user -n root {kind}.pub")
            for name, loaded in (kind, '-D'), (f'{kind}.pub', f'-k {kind}'):
                with self.subTest(name):
                    self.sh(f'ssh-add -q {loaded}')
                    self.write('authorized', self.read(f'{kind}.pub'))
                    self.configure(f'IdentityFile ./{name}')
                    self.expect_clean_login()
                    self.write('authorized', 'cert-authority ' + self.read('ca.pub'))
                    self.configure(f'IdentityFile ./{name}', f'CertificateFile ./{kind}-cert.pub')
                    self.expect_clean_login()

    def test_keys_are_offered_once_and_in_the_order_of_openssh(self):
        self.sh('ssh-add -q k1 k2 k3; ssh-keygen -q -s ca -I user -n root k4.pub')
        for more in '', 'CertificateFile ./k4-cert.pub':
            self.configure('IdentityFile ./k4', 'IdentityFile ./k3', 'IdentityFile ./k2.pub', more)
            failures, keys = self.seen_by_sshd(LOG_IN, 3, 'refused key')
            self.assertEqual((failures, len(keys)), (1, 5))
            self.assertEqual((failures, keys), self.seen_by_sshd(SSH, 255))

    def test_keys_beyond_max_auth_tries_get_one_more_connection(self):
        self.configure()
        self.sh('ssh-add -q k{1..14}')
        failures, keys = self.seen_by_sshd(LOG_IN, 3, '2 not offered.*IdentitiesOnly yes')
        self.assertEqual((failures, len(keys), len(set(keys))), (2, 12, 12))
        self.on(1, f'/usr/sbin/sshd -f /root/sshd.conf -p 2223 -o LogLevel=VERBOSE -E {self.folder}/log -o MaxAuthTries=1')
        self.eventually(lambda: 'Server listening' in self.read('log'))
        self.configure('Port 2223', 'IdentitiesOnly yes', 'IdentityFile ./k1')
        self.assertEqual(self.seen_by_sshd(LOG_IN, 3, 'refused key')[0], 1)

    def test_an_agent_that_does_not_sign_is_not_asked_again(self):
        self.configure()
        self.sh('ssh-add -q -c key')
        self.assertEqual(self.seen_by_sshd(LOG_IN, 3, 'refused key'), (1, []))

    def test_a_login_that_is_refused_during_a_run_is_not_retried(self):
        self.configure('IdentityFile ./key')
        run = self.start(f'{LOG_IN} --yes --nemesis none --rate 20/s --time-limit 10m >said 2>&1')
        self.eventually(lambda: any(path.stat().st_size for path in self.folder.glob('runs/*/history.jsonl*')))
        session = re.findall(r'Accepted publickey.* port (\d+)', self.read('log'))[-1]
        self.write('authorized', '')
        self.write('log', '')
        self.on(1, f'nft add rule inet theirs input tcp sport {session} tcp dport 2222 drop')
        self.assertEqual(run.wait(), 3)
        self.assertRegex(' '.join(self.read('said').split()), 'n1 is lost.*refused key')
        self.assertEqual(self.read('log').count('Connection from'), 1)
        self.write('authorized', self.read('key.pub'))
        self.sh('faultline doctor --heal', None)

    def test_a_campaign_or_hunt_does_not_repeat_a_refused_login_in_each_run(self):
        self.configure('IdentityFile ./k1')
        self.write('night.toml', 'name = "n"\nmatrix = { target = "ours", seeds = "1..6" }\n'
                                 'targets.ours = { target = "etcd", inventory = "nodes.toml", nodes = 1, yes = true }')
        self.assertEqual(self.seen_by_sshd('faultline campaign night.toml --dry-run', 0), (0, []))
        for command in 'campaign night.toml', 'hunt --target etcd --inventory nodes.toml --nodes 1 --yes':
            self.assertEqual(self.seen_by_sshd(f'faultline {command}', 3, 'n1: .*refused key')[0], 1)

    def test_a_host_certificate_costs_no_connection_without_a_login(self):
        self.write('known', '@cert-authority * ' + self.read('ca.pub'))
        for route in '', 'ProxyJump gate':
            self.configure('IdentityFile ./key', route)
            self.expect_clean_login()
        self.configure('IdentityFile ./k1')
        self.assertEqual(self.seen_by_sshd(LOG_IN, 3, 'refused key'), self.seen_by_sshd(SSH, 255))
        self.write('known', '@cert-authority * ' + self.read('k1.pub'))
        self.assertEqual(self.seen_by_sshd(LOG_IN, 3, 'does not trust its host key'), (1, []))

    def test_a_jump_host_that_refuses_is_named_and_tried_once_for_all_nodes(self):
        self.inventory(node='address = "db{n}"')
        for route, name in (('ProxyJump gate', 'jump host gate'), ('ProxyJump gate,inner', 'jump hosts gate, inner'),
                            ('ProxyCommand ssh -F ./.ssh/config -o BatchMode=yes -W %h:%p gate', 'ProxyCommand .* gate`')):
            with self.subTest(route):
                self.configure('IdentityFile ./key', route)
                self.sh('cp key.pub authorized; : >known')
                self.assertEqual(self.seen_by_sshd(DOCTOR, None, f'{name}: Host key verification failed'), (1, []))
                self.write('known', '* ' + self.read('host.pub'))
                self.expect_clean_login()
                self.write('authorized', '')
                self.assertEqual(self.seen_by_sshd(DOCTOR, None, f'{name}: .*Permission denied')[0], 1)

    def test_a_proxy_that_fails_gives_its_reason(self):
        for settings, pattern in ((['ProxyJump gate:2200'], 'jump host gate:2200: .*port 2200: Connection refused'),
                                  (['ProxyJump gate', 'Port 2200'], 'jump host gate: .*open failed.*Connection refused'),
                                  (['ProxyCommand no-such-proxy %h'], 'ProxyCommand `no-such-proxy %h`: .*not found')):
            self.configure('IdentityFile ./key', *settings)
            self.expect(DOCTOR, None, pattern)

    def test_the_advised_commands_replace_a_changed_host_key(self):
        for name, file, setting in (('10.77.0.1', 'known', 'Port 22'), ('[10.77.0.1]:2222', 'known', ''),
                                    ('store', 'known', 'HostKeyAlias store'),
                                    ('[10.77.0.1]:2222', 'second', 'UserKnownHostsFile ./known ./second'),
                                    ('[10.77.0.1]:2222', 'global', 'GlobalKnownHostsFile ./global')):
            with self.subTest(setting):
                self.configure('IdentityFile ./key', setting)
                self.sh(f': >known; echo "{name} $(cat k1.pub)" >{file}; ssh-keygen -q -H -f {file}')
                self.assertLessEqual(self.seen_by_sshd(LOG_IN, 3, 'wrong host key')[0], 1)
                self.sh(re.search('ssh-keygen -R .*', self.said)[0])
                self.expect(LOG_IN, 3, 'unknown host key')
                self.sh(re.search('echo .*', self.said)[0])
                self.sh(SSH)
                self.expect_clean_login()

    def test_connect_timeout_shortens_and_lengthens_the_wait(self):
        # Without the setting, a handshake may take 9 s.
        self.write('slow', 'read -t $1 <>fifo; exec ssh -F .ssh/config -W 10.77.0.1:22 gate')
        self.sh('mkfifo fifo')
        self.configure('IdentityFile ./key', 'ProxyCommand bash slow 7', 'ConnectTimeout 1')
        self.expect(DOCTOR, None, 'Timeout connecting')
        self.configure('IdentityFile ./key', 'ProxyCommand bash slow 10', 'ConnectTimeout 2m')
        self.expect_clean_login()
