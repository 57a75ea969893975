"""When no fault may be injected into a cluster in service."""
from as_a_user import needs_root
from in_service import InService
from systemd_hosts import HOSTS

CUT = '--nemesis partition --time-limit 1s'


@needs_root
class Guards(InService):
    def lead_login_to(self, n, other):
        self.write('.ssh/config', self.read('.ssh/config') + f'Host 10.77.0.{n}\nHostName 10.77.0.{other}\n')

    def test_a_member_that_is_already_down(self):
        self.start_etcd()
        self.on(3, 'systemctl stop etcd')
        self.expect_nothing_injected(f'{CUT} --recovers-within 5s', 2, 'Nothing was struck, because the cluster is not healthy.*h3')

    def test_a_login_that_leads_to_another_cluster_until_the_inventory_corrects_it(self):
        self.start_etcd()
        self.start_etcd(hosts=[4])
        self.lead_login_to(3, 4)
        self.expect_nothing_injected(CUT, 3, 'admin@10.77.0.4:22 may lead to another cluster')
        self.on(4, 'test ! -e /home/admin/.faultline')
        self.assertEqual(self.etcdctl(4, 'get --prefix --keys-only ""').split(), ['theirs'])
        self.write('.ssh/config', self.read('.ssh/config') + 'Host third\nHostName 10.77.0.3\n')
        self.write('nodes.toml', '[nodes.h3]\naddress = "third"\nuser = "root"\n')
        self.expect_survival(f'{CUT} --inventory nodes.toml', ['partition'])

    def test_a_home_that_is_mounted_noexec_until_the_inventory_names_another_directory(self):
        self.start_etcd()
        self.on(2, 'mount --bind -o noexec /home /home')
        self.expect(self.command(f'{CUT} --dry-run'), 3, 'node h2: programs cannot be executed in /home/admin/.faultline.*noexec.*`state`')
        self.on(2, 'test ! -e /home/admin/.faultline')
        self.write('nodes.toml', 'state = "/var/tmp/faultline"\n[nodes.h2]\naddress = "10.77.0.2"\n')
        self.sh(self.command(f'{CUT} --dry-run --inventory nodes.toml'))

    def test_behind_nat_a_key_identifies_the_members(self):
        self.use_tls()
        self.start_etcd()
        self.sh("nft 'table ip nat { chain out { type nat hook postrouting priority 100; tcp dport 2379 snat to 10.77.0.254:2000-9000; }; }'")
        self.expect(self.command(f'{CUT} --dry-run'), 0, r'h3 ssh admin@10.77.0.3:22, sudo pid \d+, etcd.service')
        self.assertEqual(self.etcdctl(1, 'get --prefix --keys-only ""').split(), ['theirs'])
        self.lead_login_to(3, 2)
        self.expect(self.command(f'{CUT} --dry-run'), 3, 'not shown to be member h3')

    def test_no_consent_no_sudo_or_no_majority(self):
        self.start_etcd()
        self.expect(self.command(CUT), 64, 'cut it off from its peers.*need your consent')
        self.assertNotIn('Accepted', self.on(1, 'journalctl -u ssh'))
        schedule = self.schedule((0, 1, {'kind': 'pause', 'nodes': ['h1']}), (2, 1, {'kind': 'pause', 'nodes': ['h1', 'h2']}))
        self.expect_nothing_injected(schedule, 2, 'only 1 of 3 voters.*--allow-quorum-loss')
        self.expect_survival(f'{schedule} --allow-quorum-loss', ['pause'])
        self.on(2, 'rm /etc/sudoers.d/admin')
        self.expect_nothing_injected(CUT, 3, 'node h2: sudo: .*without a password')
        self.write('night.toml', 'name = "night"\nmatrix = { target = "ours", nemesis = "partition", seeds = "1..9" }\n'
                   f'[targets.ours]\ntarget = "etcd"\nendpoints = "{self.url(1)}"\ncluster = true\nyes = true\n')
        self.expect('rm -r runs; faultline campaign night.toml', 3, 'node h2: sudo: ')
        self.assertEqual(self.sh('find . -path "./h?" -prune -o -name history.jsonl -print'), '')

    def test_a_kill_that_would_stop_the_application_or_a_partition_that_ipv6_would_cross(self):
        self.start_etcd()
        self.on(2, 'systemd-run --unit application -p BindsTo=etcd.service sleep infinity')
        self.expect_nothing_injected('--nemesis kill', 3, 'on h2: systemd would leave application.service stopped')
        for n in HOSTS:
            self.on(n, f'ip address add fd78::{n}/64 dev back nodad; printf "%s third\\n" 10.78.0.3 fd78::3 >>/etc/hosts')
        [member] = [line.split(',')[0] for line in self.etcdctl(1, 'member list').splitlines() if ' h3,' in line]
        self.etcdctl(1, f'member update {member} --peer-urls http://third:2380')
        self.expect(self.command(f'{CUT} --dry-run'), 0, 'peers use 10.78.0.3,fd78::3 port 2380')
        self.on(3, 'systemctl stop nftables; rm /usr/sbin/nft')
        self.expect(self.command(f'{CUT} --dry-run'), 3, 'IPv6 needs nft')

    def test_a_cluster_that_cannot_replace_its_leader_does_not_pass(self):
        self.start_etcd(ELECTION_TIMEOUT=30000, HEARTBEAT_INTERVAL=500)
        self.expect(self.command(f'--yes {CUT}'), 2, 'were a connected majority, but served no write')
        self.sh(self.command(f'--yes {CUT} --fails-over-within 5s'), 1)
        self.assertEqual([finding['class'] for finding in self.verdict()['findings']], ['no-failover'])
        self.expect_whole()

    def test_an_agent_with_many_keys_does_not_get_the_operator_locked_out(self):
        self.start_store()
        self.inventory()
        self.start('ssh-agent -D -a agent >/dev/null')
        self.eventually((self.folder / 'agent').exists)
        self.environment['SSH_AUTH_SOCK'] = f'{self.folder}/agent'
        self.sh("for k in $(seq 10); do ssh-keygen -q -t ed25519 -N '' -f k$k; ssh-add -q k$k; done; ssh-add -q .ssh/id_ed25519; rm .ssh/id_ed25519")
        self.edit('.ssh/config', 'id_ed25519', 'id_ed25519.pub\nIdentitiesOnly yes')
        self.sh('for turn in 1 2 3 4; do faultline doctor --inventory nodes.toml; done; ssh -F .ssh/config 10.77.0.1 true')
        self.assertNotRegex(self.on(1, 'journalctl -u ssh'), 'penalty|preauth')
