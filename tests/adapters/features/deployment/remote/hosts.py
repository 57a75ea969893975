"""Three hosts that other people need: each has its own network, processes, home and sshd, and things that no run may touch."""
import pathlib
import shlex
import subprocess

from as_a_user import AsAUser

HOSTS = (1, 2, 3)
BOOT = '''
mount --bind {home} /root; mount -t tmpfs t /run; mkdir /run/sshd; cd /root
ip link set lo up
nft 'table inet theirs {{ chain input {{ type filter hook input priority 0; tcp dport 9 drop; }}; }}'
etcd --data-dir /run/theirs 2>/dev/null &
python3 -m http.server 8000 >/dev/null 2>&1 &
echo $! >innocent.pid
touch store-n{n}.log; tail -F store-n{n}.log &
/usr/sbin/sshd -f /root/sshd.conf
echo up; while :; do sleep 9999; done
'''
STORE = '''#!/bin/sh
exec etcd --name store-n{n} --data-dir /root/data/etcd --listen-peer-urls http://10.77.0.{n}:2380 --initial-advertise-peer-urls http://10.77.0.{n}:2380 \
  --listen-client-urls ${{SCHEME:-http}}://10.77.0.{n}:2379 --advertise-client-urls ${{SCHEME:-http}}://10.77.0.{n}:2379 \
  --initial-cluster store-n1=http://10.77.0.1:2380,store-n2=http://10.77.0.2:2380,store-n3=http://10.77.0.3:2380
'''
STATE = '''nft list ruleset; cat mine data/mine; find . -maxdepth 2 ! -path './.faultline*' ! -path ./data/etcd ! -name store.pid | sort; find . -path './.faultline/*' -name '*.log'
for p in /proc/[0-9]*; do [ $p = /proc/$$ ] || echo $(grep '^State:.T' $p/status) $(tr '\\0' ' ' <$p/cmdline); done 2>/dev/null >/run/processes; grep -v '^sshd\\|^$' /run/processes | sort'''


class OnHosts(AsAUser):
    def setUp(self):
        super().setUp()
        hub = self.boot("unshare -n bash -ec 'ip link set lo up; ip link add hub up type bridge; ip address add 10.77.0.254/24 dev hub; echo up; exec sleep 9999'")
        self.prefix = ['nsenter', '-n', '-t', str(hub)]
        self.sh("mkdir .ssh; ssh-keygen -q -t ed25519 -N '' -f .ssh/id_ed25519; ssh-keygen -q -t ed25519 -N '' -f host; echo \"* $(cat host.pub)\" >.ssh/known_hosts")
        self.init = {}
        for n in HOSTS:
            self.write(f'h{n}/sshd.conf', f'HostKey {self.folder}/host\nAuthorizedKeysFile {self.folder}/authorized\nStrictModes no\nUsePAM no\n')
            self.write(f'h{n}/.bashrc', 'echo Welcome, see /etc/motd; printf "no newline"\n')
            self.write(f'h{n}/store', STORE.format(n=n))
            for name in 'mine', 'data/mine':
                self.write(f'h{n}/{name}', 'precious\n')
            outer = self.boot('unshare -n -p -f --mount-proc --kill-child bash -ec ' + shlex.quote(BOOT.format(home=self.folder / f'h{n}', n=n)))
            self.init[n] = next(stat.parent.name for stat in pathlib.Path('/proc').glob('[0-9]*/status') if f'PPid:\t{outer}\n' in self.text_of(stat))
            self.sh(f'cp .ssh/id_ed25519.pub authorized; chmod +x h{n}/store; ip link add v{n} up master hub type veth peer name eth0 netns {outer}')
            self.on(n, f'ip address add 10.77.0.{n}/24 dev eth0; ip link set eth0 up')
        self.inventory()

    @staticmethod
    def text_of(path):
        try:
            return path.read_text()
        except OSError:
            return ''

    def boot(self, command):
        process = self.start(command, stdout=subprocess.PIPE)
        self.addCleanup(process.stdout.close)
        self.assertEqual(process.stdout.readline(), b'up\n')
        return process.pid

    def on(self, n, command, code=0):
        return self.sh(f'nsenter -n -p -m -t {self.init[n]} sh -c {shlex.quote("cd /root; " + command)}', code)

    def inventory(self, table='', top='', node='address = "10.77.0.{n}"'):
        nodes = ''.join(f'[nodes.n{n}]\n{node.format(n=n)}\n' for n in HOSTS)
        self.write('nodes.toml', f'time-to-live = "10s"\n{top}\n{nodes}[targets.etcd]\n{table}\n')

    def state(self):
        return '\n'.join(self.on(n, STATE) for n in HOSTS)

    def expect_state(self, found):
        self.eventually(lambda: self.state() == found, lambda: set(self.state().splitlines()) ^ set(found.splitlines()))

    def kill_agents(self, n):
        self.on(n, 'kill -9 $(grep -la "faultline-agen[t]" /proc/[0-9]*/cmdline | cut -d/ -f3); :')
