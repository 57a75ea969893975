"""Faultline logs in to exactly the hosts that `ssh` trusts, with the user's and the system's configuration."""
import shlex

from as_a_user import needs_root
from hosts import OnHosts

# It logs in to see whether the host has had this run before, and stops there.
LOG_IN = 'faultline run --target etcd --inventory nodes.toml --nodes 1'
LISTED = '10.77.0.1 HOST'
USER, SYSTEM, KNOWN, GLOBAL = 'home/.ssh/config', 'etc/ssh_config', 'home/.ssh/known_hosts', 'etc/ssh_known_hosts'
# Whether the host is trusted with these files; None if that depends on the version of OpenSSH.
# HOST, OTHER and CA are public keys, and `./` is the test's directory.
CONFIGURATIONS = (
    (True, {KNOWN: LISTED}),
    (False, {}),
    (True, {GLOBAL: LISTED}),
    (False, {KNOWN: '10.77.0.1 OTHER'}),
    (False, {KNOWN: LISTED, GLOBAL: '@revoked * HOST'}),
    (False, {KNOWN: LISTED, USER: 'RevokedHostKeys ./host.pub'}),
    (False, {KNOWN: LISTED, SYSTEM: 'RevokedHostKeys ./host.pub'}),
    (False, {KNOWN: LISTED, SYSTEM: 'RevokedHostKeys ./revoked.krl', USER: 'User root'}),
    (False, {KNOWN: LISTED, USER: 'RevokedHostKeys ./missing'}),
    (True, {KNOWN: LISTED, SYSTEM: 'RevokedHostKeys ./other.pub'}),
    (False, {USER: 'StrictHostKeyChecking no\nRevokedHostKeys ./host.pub'}),
    (True, {SYSTEM: 'StrictHostKeyChecking no'}),
    (True, {USER: 'StrictHostKeyChecking accept-new', KNOWN: '@revoked * OTHER'}),
    (False, {USER: 'StrictHostKeyChecking accept-new', KNOWN: '@revoked * HOST'}),
    (False, {GLOBAL: LISTED, SYSTEM: 'GlobalKnownHostsFile /dev/null'}),
    (False, {KNOWN: LISTED, USER: 'HostKeyAlgorithms rsa-sha2-512'}),
    (True, {USER: 'KnownHostsCommand /bin/cat ./listed', 'listed': LISTED}),
    (False, {KNOWN: LISTED, USER: 'KnownHostsCommand /bin/cat ./listed', 'listed': '@revoked * HOST'}),
    (True, {GLOBAL: '@cert-authority * CA', USER: 'Port 2222'}),
    (False, {GLOBAL: '@cert-authority * CA', KNOWN: '@revoked * CA', USER: 'Port 2222'}),
    (True, {KNOWN: LISTED, USER: 'Port 2222'}),
    (None, {KNOWN: LISTED + '\n[10.77.0.1]:2222 OTHER', USER: 'Port 2222'}),
    (True, {GLOBAL: '* HOST', USER: 'IdentityFile ./home/.ssh/id_ed25519\nHost 10.77.0.1\nProxyJump [::ffff:10.77.0.2]'}),
    (True, {GLOBAL: '* HOST', USER: 'IdentityFile ./home/.ssh/id_ed25519\nHost 10.77.0.1\nProxyJump ops@example.test@10.77.0.2:22,ssh://10.77.0.3'}),
)


@needs_root
class SshTrust(OnHosts):
    def setUp(self):
        super().setUp()
        self.write('nodes.toml', '[nodes.n1]\naddress = "10.77.0.1"\n')
        self.sh("for k in ca other; do ssh-keygen -q -t ed25519 -N '' -f $k; done; mkdir home etc; mv .ssh home\n"
                'ssh-keygen -q -s ca -h -I host -n 10.77.0.1 host.pub; ssh-keygen -q -k -f revoked.krl host.pub\n'
                '{ cat /etc/passwd; echo "ops@example.test:*:0:0::/root:/bin/sh"; } >passwd')
        self.on(2, f'mount --bind {self.folder}/passwd /etc/passwd')
        # These tests fail on purpose, more often than OpenSSH 9.8 and later allow.
        self.on(1, '! /usr/sbin/sshd -T -f sshd.conf | grep -qi persourcepenalties || echo PerSourcePenalties no >>sshd.conf\n'
                   f'/usr/sbin/sshd -f /root/sshd.conf -p 2222 -o HostCertificate={self.folder}/host-cert.pub')

    def with_files(self, files, mounts, command):
        """Runs the command on a machine whose home and /etc/ssh have only these files."""
        self.sh('rm -f etc/* home/.ssh/config home/.ssh/known_hosts*')
        for name, text in files.items():
            for key in 'host', 'other', 'ca':
                text = text.replace(key.upper(), self.read(f'{key}.pub').strip())
            self.write(name, text.replace('./', f'{self.folder}/') + '\n')
        self.sh('unshare -m bash -ec ' + shlex.quote(f'mount --bind etc /etc/ssh; {mounts}; {command}'), None)

    def compare(self, mounts):
        for expected, files in CONFIGURATIONS:
            with self.subTest(files):
                self.with_files(files, 'mount --bind home ~root', 'ssh -o BatchMode=yes 10.77.0.1 true')
                is_trusted = self.code == 0
                self.assertIn(expected, (is_trusted, None), self.said)
                self.with_files(files, mounts, LOG_IN)
                self.assertRegex(' '.join(self.said.split()), 'this is the first run' if is_trusted else 'host key')
                self.assertEqual(self.code, 64 if is_trusted else 3)

    def test_it_agrees_with_ssh(self):
        self.compare('mount --bind home ~root; export HOME=~root')

    def test_it_agrees_with_ssh_when_the_home_is_not_that_of_the_account(self):
        self.compare('export HOME=$PWD/home')
