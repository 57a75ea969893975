"""Debian hosts with systemd, sshd, sudo, a firewall and the packaged etcd, in namespaces of this machine.

Host N is 10.77.0.N for clients and ssh, and 10.78.0.N on a second network that only the hosts are on.
"""
import json
import pathlib
import shlex
import subprocess

from as_a_user import AsAUser

HERE = pathlib.Path(__file__).resolve().parent
HOSTS = (1, 2, 3)
DATA = '/var/lib/etcd/default'
FIREWALL = '''flush ruleset
table inet firewall {
  chain input {
    type filter hook input priority 0; policy drop;
    ct state established,related accept
    iif lo accept
    tcp dport { 22, 2379, 2380 } accept
    udp dport 2380 accept
  }
}
'''
NEW_KEY = 'openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -keyout {0}.key -out {0}.crt -subj /O={0}'
TLS = '--cacert ca.crt --cert member.crt --key member.key'


def text_of(path):
    try:
        return pathlib.Path(path).read_text()
    except OSError:
        return ''


def isolation_of(member, members):
    others = [other for other in members if other != member]
    return {'kind': 'partition', 'grudge': {member: others, **{other: [member] for other in others}}}


class OnSystemdHosts(AsAUser):
    more_packages = ''

    def setUp(self):
        super().setUp()
        mounts = [line.split()[1] for line in text_of('/proc/mounts').splitlines() if line.split()[2] == 'cgroup2']
        if not mounts:
            self.skipTest('needs cgroup2')
        self.image = subprocess.run([HERE / 'image', self.more_packages], stdout=subprocess.PIPE, text=True, check=True).stdout.strip()
        self.cgroup = pathlib.Path(mounts[0]) / self.folder.name
        self.addCleanup(self.remove_cgroup, self.cgroup)
        self.prefix = ['nsenter', '-n', '-t', str(self.new_network())]
        self.sh('ip link add front up type bridge; ip link add back up type bridge; ip address add 10.77.0.254/24 dev front')
        self.sh("mkdir .ssh; ssh-keygen -q -t ed25519 -N '' -f .ssh/id_ed25519")
        self.write('.ssh/known_hosts', '* ' + text_of(f'{self.image}/etc/ssh/ssh_host_ed25519_key.pub'))
        self.write('.ssh/config', f'User admin\nIdentityFile {self.folder}/.ssh/id_ed25519\nUserKnownHostsFile {self.folder}/.ssh/known_hosts\n')
        self.networks, self.machines = {}, {}
        self.scheme, self.tls = 'http', ''

    def new_network(self):
        holder = self.start("unshare -n sh -ec 'ip link set lo up; echo up; exec sleep infinity'", stdout=subprocess.PIPE)
        with holder.stdout:
            self.assertEqual(holder.stdout.readline(), b'up\n')
        return holder.pid

    def remove_cgroup(self, cgroup):
        self.eventually(lambda: 'populated 1' not in text_of(cgroup / 'cgroup.events'))
        for directory in sorted(cgroup.glob('**/'), reverse=True):
            directory.rmdir()

    def put(self, n, path, text):
        """Writes a file of a host that has not booted yet."""
        self.write(f'h{n}/files{path}', text)

    def boot(self, *hosts):
        for n in hosts:
            self.networks[n] = network = self.new_network()
            for bridge, subnet in ('front', 77), ('back', 78):
                self.sh(f'ip link add {bridge}{n} up master {bridge} type veth peer name {bridge} netns {network}; '
                        f'nsenter -n -t {network} sh -ec "ip address add 10.{subnet}.0.{n}/24 dev {bridge}; ip link set {bridge} up"')
            self.put(n, '/etc/hostname', f'h{n}\n')
            self.put(n, '/etc/hosts', f'127.0.0.1 localhost h{n}\n')
            self.put(n, '/etc/nftables.conf', FIREWALL)
            self.put(n, '/etc/systemd/system/sysinit.target.d/firewall.conf', '[Unit]\nWants=nftables.service\n')
            self.put(n, '/etc/sudoers.d/admin', 'admin ALL=(ALL) NOPASSWD: ALL\n')
            self.put(n, '/etc/ssh/keys', self.read('.ssh/id_ed25519.pub'))
            self.put(n, '/etc/ssh/sshd_config.d/keys.conf', 'AuthorizedKeysFile /etc/ssh/keys\n')
            self.power_on(n)
        for n in hosts:
            self.await_unit(n, 'ssh')
            self.on(n, 'useradd -m admin')

    def power_on(self, n):
        (self.cgroup / str(n)).mkdir(parents=True)
        self.machines[n] = self.start(f"sh -ec 'echo $$ >{self.cgroup}/{n}/cgroup.procs; exec nsenter -n -t {self.networks[n]} "
                                      f"unshare -m -p -u -i -C -f --kill-child {HERE}/boot {self.image} $PWD/h{n} h{n}'")

    def power_off(self, n):
        """The kernel's boot id stays the same, as when a system container is reset."""
        self.machines[n].kill()
        self.remove_cgroup(self.cgroup / str(n))
        self.sh(f'nsenter -n -t {self.networks[n]} nft flush ruleset')

    def reset(self, n):
        self.power_off(n)
        self.power_on(n)
        self.await_unit(n, 'ssh')

    def init_of(self, n):
        return subprocess.run(['pgrep', '-x', '-P', str(self.machines[n].pid), 'systemd'], capture_output=True, text=True, check=False).stdout.strip()

    def on(self, n, command, code=0):
        self.eventually(lambda: self.init_of(n))
        return self.sh(f'nsenter -a -t {self.init_of(n)} env -i PATH=/usr/sbin:/usr/bin sh -ec {shlex.quote(command)}', code).strip()

    def await_unit(self, n, unit):
        self.eventually(lambda: self.on(n, f'systemctl is-active {unit}', None) == 'active', lambda: self.said)

    def use_tls(self):
        names = ','.join(f'IP:10.{subnet}.0.{n}' for subnet in (77, 78) for n in range(1, 6))
        self.sh(f'{NEW_KEY.format("ca")}; {NEW_KEY.format("member")} -CA ca.crt -CAkey ca.key -addext basicConstraints=CA:FALSE '
                f'-addext subjectAltName=IP:127.0.0.1,{names}')
        self.scheme, self.tls = 'https', TLS

    def start_etcd(self, hosts=HOSTS, unit='', **more):
        """Boots the hosts with one cluster, whose peers use the second network. `unit`: further lines of its [Service]."""
        for n in hosts:
            settings = {'LISTEN_CLIENT_URLS': f'{self.scheme}://0.0.0.0:2379', 'ADVERTISE_CLIENT_URLS': self.url(n),
                        'LISTEN_PEER_URLS': f'{self.scheme}://0.0.0.0:2380', 'INITIAL_ADVERTISE_PEER_URLS': f'{self.scheme}://10.78.0.{n}:2380',
                        'INITIAL_CLUSTER': ','.join(f'h{m}={self.scheme}://10.78.0.{m}:2380' for m in hosts), **more}
            for side in ('', 'PEER_') if self.tls else ():
                settings[side + 'CLIENT_CERT_AUTH'] = 'true'
                for name, file in ('CERT_FILE', 'member.crt'), ('KEY_FILE', 'member.key'), ('TRUSTED_CA_FILE', 'ca.crt'):
                    settings[side + name] = f'/etc/etcd/{file}'
                    self.put(n, f'/etc/etcd/{file}', self.read(file))
            self.put(n, '/etc/default/etcd', ''.join(f'ETCD_{name}={value}\n' for name, value in settings.items()))
            self.put(n, '/etc/systemd/system/etcd.service.d/more.conf', f'[Service]\n{unit}\n')
        self.boot(*hosts)
        for n in hosts:
            self.eventually(lambda: 'OK' in self.etcdctl(n, 'put theirs kept', None), lambda: self.said)

    def start_store(self, command=''):
        """Boots the hosts without etcd, and runs the command as store.service. In it, {n} is the host's number."""
        for n in HOSTS:
            self.put(n, '/etc/systemd/system/etcd.service', '')  # An empty unit is masked.
            self.put(n, '/etc/systemd/system/store.service', f'[Service]\nStateDirectory=store\nExecStart={command.format(n=n)}\n')
        self.boot(*HOSTS)
        for n in HOSTS if command else ():
            self.on(n, 'systemctl start store')

    def url(self, n):
        return f'{self.scheme}://10.77.0.{n}:2379'

    def etcdctl(self, n, arguments, code=0):
        return self.sh(f'etcdctl --endpoints {self.url(n)} {self.tls} {arguments}', code)

    def pids(self, unit='etcd'):
        return [self.on(n, f'systemctl show -P MainPID {unit}') for n in HOSTS]

    def inventory(self, table=''):
        nodes = ''.join(f'[nodes.n{n}]\naddress = "10.77.0.{n}"\n' for n in HOSTS)
        self.write('nodes.toml', f'sudo = true\n{nodes}{table}\n')

    def run_until(self, command, text, times=1):
        """Starts a run, and returns it once its history has the text that often."""
        self.sh('rm -rf runs')
        run = self.start(f'{command} >said 2>&1')
        self.eventually(lambda: run.poll() is not None or text_of(self.folder / 'runs/latest/history.jsonl').count(text) >= times,
                        lambda: text_of(self.folder / 'said'))
        self.assertIsNone(run.poll(), self.read('said'))
        return run

    def expect_end(self, run, code, pattern):
        self.assertEqual(run.wait(300), code, self.read('said'))
        self.assertRegex(' '.join(self.read('said').split()), pattern)

    def verdict(self):
        return json.loads(self.read('runs/latest/verdict.json'))
