"""Settings of ~/.ssh/config: with each, faultline logs in where OpenSSH does, or names the setting."""
import subprocess

from as_a_user import needs_root
from hosts import OnHosts

# It logs in to see whether the host has had this run before, and stops there.
LOG_IN = 'faultline run --target etcd --inventory nodes.toml --nodes 1'


@needs_root
class SshSettings(OnHosts):
    def setUp(self):
        super().setUp()
        self.write('nodes.toml', '[nodes.n1]\naddress = "db"\n')
        self.sh("mv .ssh/id_ed25519 key; mv .ssh/known_hosts known; for k in ca other; do ssh-keygen -q -t ed25519 -N '' -f $k; done")
        self.key, self.known = f'IdentityFile {self.folder}/key', f'UserKnownHostsFile {self.folder}/known'

    def configure(self, *settings):
        self.write('.ssh/config', 'Host db\n' + ''.join(f'  {line}\n' for line in (*settings, 'HostName 10.77.0.1', 'User root')))

    def expect_login(self, *settings):
        with self.subTest(settings):
            self.configure(*settings)
            self.sh('ssh -F .ssh/config -o BatchMode=yes db true')
            self.expect(LOG_IN, 64, 'this is the first run')

    def expect_refusal(self, pattern, *settings):
        with self.subTest(settings):
            self.configure(*settings)
            self.sh('ssh -F .ssh/config -o BatchMode=yes db true', 255)
            self.expect(LOG_IN, 3, pattern)

    def test_keys_certificates_and_agents(self):
        self.expect_login(self.key, self.known)
        self.sh('cp key 10.77.0.1-root')
        self.expect_login(f'IdentityFile {self.folder}/%h-%r', self.known)
        self.start('ssh-agent -D -a agent', stdout=subprocess.DEVNULL)
        self.eventually((self.folder / 'agent').exists)
        self.sh('SSH_AUTH_SOCK=agent ssh-add -q key')
        self.expect_login(f'IdentityAgent {self.folder}/agent', self.known)

        self.sh('echo "cert-authority $(cat ca.pub)" >authorized')
        self.expect_refusal('refused key', self.key, self.known)
        self.sh('ssh-keygen -y -f key >key.pub; ssh-keygen -q -s ca -I user -n root key.pub')
        self.expect_login(self.key, self.known)
        self.sh('SSH_AUTH_SOCK=agent ssh-add -q key; mv key-cert.pub certificate')
        self.expect_login(f'IdentityAgent {self.folder}/agent', self.known)
        self.expect_login(self.key, f'CertificateFile {self.folder}/certificate', self.known)
        self.expect_refusal('libssh cannot use PKCS11Provider', f'PKCS11Provider {self.folder}/token.so', self.known)

    def test_known_hosts(self):
        self.expect_refusal('unknown host key', self.key, 'UserKnownHostsFile /dev/null')
        self.expect_login(self.key, 'UserKnownHostsFile /dev/null', 'StrictHostKeyChecking no')
        self.expect_login(self.key, 'UserKnownHostsFile /dev/null', 'StrictHostKeyChecking accept-new')
        self.expect_login(self.key, f'UserKnownHostsFile {self.folder}/none {self.folder}/known')
        self.sh('echo "the_store $(cat host.pub)" >known; ssh-keygen -q -H -f known')
        self.expect_login(self.key, self.known, 'HostKeyAlias the_store')
        self.sh('echo "* $(cat other.pub)" >known')
        self.expect_refusal('wrong host key', self.key, self.known, 'StrictHostKeyChecking accept-new')
        self.sh('echo "* $(cat host.pub)" >known; echo "@revoked * $(cat host.pub)" >>known')
        self.expect_refusal('marked @revoked', self.key, self.known)

    def test_host_certificates(self):
        self.sh('ssh-keygen -q -s ca -h -I host -n 10.77.0.1 host.pub; echo "@cert-authority * $(cat ca.pub)" >known')
        self.on(1, f'/usr/sbin/sshd -f /root/sshd.conf -p 2222 -o HostCertificate={self.folder}/host-cert.pub')
        self.expect_login(self.key, self.known, 'Port 2222')
        self.sh('echo "@cert-authority * $(cat other.pub)" >known')
        self.expect_refusal('does not trust its host key', self.key, self.known, 'Port 2222')

    def test_a_proxy_command_gets_its_tokens(self):
        self.on(1, 'nft add rule inet theirs input ip saddr 10.77.0.254 tcp dport 22 drop')
        self.write('jump', f'[ "$1 $2" = "db 100%" ] && exec ssh -F /dev/null -i {self.folder}/key -o "{self.known}" -W "$3" root@10.77.0.2\n')
        self.expect_login(self.key, self.known, f'ProxyCommand sh {self.folder}/jump %n 100%% %h:%p')
