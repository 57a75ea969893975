"""Nodes in containers of a Podman that has its own storage and network, on an image that is made of this machine's etcd."""
import json
import subprocess

from as_a_user import ROOT, AsAUser, needs_root

COMPOSE = '''
x-node: &node
  image: localhost/etcd
  expose: [2379]
  restart: always
services:
  bystander: {image: "localhost/etcd:latest", command: [/usr/bin/sleep, "1000"], volumes: ["precious:/precious"]}
''' + ''.join(f'''  {name}:
    <<: *node
    volumes: ["{name}:/data"]
    command: /usr/bin/etcd --name {name} --data-dir /data/etcd --listen-client-urls http://0.0.0.0:2379 --advertise-client-urls
      http://{name}:2379 --listen-peer-urls http://0.0.0.0:2380 --initial-advertise-peer-urls http://{name}:2380
      --initial-cluster a=http://a:2380,b=http://b:2380,c=http://c:2380
''' for name in 'abc') + 'volumes: {a: {}, b: {}, c: {}, precious: {name: precious}}\n'


@needs_root
class Containers(AsAUser):
    def setUp(self):
        super().setUp()
        machine = self.start('unshare -n -m sh -c "ip link set lo up; mount -t tmpfs run /run; echo; exec sleep 3000"', stdout=subprocess.PIPE)
        self.enterContext(machine.stdout).readline()
        self.prefix = ['nsenter', '-n', '-m', '-t', str(machine.pid), 'env', '-C', str(self.folder)]
        self.write('storage.conf', f'[storage]\ndriver="vfs"\nrunroot="/run/storage"\ngraphroot="{self.folder}/storage"\n')
        self.write('containers.conf', '[containers]\ndefault_ulimits=[]\nlog_driver="k8s-file"\n[engine]\nruntime="runc"\nevents_logger="file"\n'
                   'lock_type="file"\ncgroup_manager="cgroupfs"\n[network]\nnetwork_backend="netavark"\nnetwork_config_dir="/run/networks"\n')
        self.environment.update(CONTAINERS_STORAGE_CONF=f'{self.folder}/storage.conf', CONTAINERS_CONF=f'{self.folder}/containers.conf')
        self.addCleanup(self.sh, 'podman rm -a -f -t 0', None)
        self.sh('p="/usr/bin/etcd /usr/bin/sleep"; tar -ch $p $(ldd $p | grep -o "/lib[^ ]*" | sort -u) | podman import - localhost/etcd; '
                'podman run --rm localhost/etcd /usr/bin/sleep 0; podman volume create precious', None)
        if self.code != 0:
            self.skipTest('podman does not run here: ' + self.said)
        self.write('shop/docker-compose.yml', COMPOSE)
        requests = (ROOT / 'tests/adapters/systems/raftd/system.toml').read_text().partition('[client.http]')
        self.write('client.toml', ''.join(requests[1:]))

    def things(self):
        return sorted(self.sh('podman ps -a --format "{{.Names}}"; podman volume ls -q; podman network ls -q').split())

    def test_a_project_is_started_broken_and_removed(self):
        before = self.things()
        self.valid('--compose shop/docker-compose.yml --system client.toml --nemesis partition,packet,pause,clock,power', 15)
        self.assertEqual({event['node'] for event in self.history()[-100:] if event['type'] == 'ok'}, {'a', 'b', 'c'})
        self.assertIn('etcdserver', self.read('runs/latest/nodes/a/daemon.log'))
        self.assertEqual(self.things(), before)
        self.expect('faultline run --compose shop/docker-compose.yml --system client.toml --nemesis crash', 64, 'use --nemesis power')

        run = self.start('faultline run --compose shop/docker-compose.yml --system client.toml --nemesis power --out killed')
        self.eventually((self.folder / 'killed/latest/history.jsonl').exists)
        run.kill()
        run.wait()
        self.expect('faultline doctor --heal', 0, 'removed Compose project')
        self.assertEqual(self.things(), before)

    def test_a_container_that_dies_is_a_crash_and_is_started_again(self):
        self.sh('cd shop; podman-compose up -d')
        run = self.start('faultline run --compose shop/docker-compose.yml --system client.toml --nemesis none --rate 50/s --online '
                         '--time-limit 10m')
        history = self.folder / 'runs/latest/history.jsonl'
        self.eventually(lambda: history.exists() and history.stat().st_size > 0)
        self.sh('kill -QUIT $(podman inspect -f "{{.State.Pid}}" shop_b_1)')
        self.assertEqual(run.wait(300), 1)
        [finding] = json.loads(self.read('runs/latest/verdict.json'))['findings']
        self.assertEqual((finding['class'], finding['nodes']), ('crashed', ['b']))
        self.assertIn(finding['signature'], ('exited with status 2', 'ended'))  # `restart: always` may erase the status first
        self.assertTrue(finding['evidence'])

    def test_a_project_that_runs_goes_on_running(self):
        self.sh('cd shop; podman-compose up -d')
        before = self.things()
        self.sh('faultline init kv --from shop/docker-compose.yml --client http')
        self.write('kv/system.toml', self.read('kv/system.toml').partition('[client.http]')[0] + self.read('client.toml'))
        self.expect('faultline run --system kv --nemesis power', 3, 'not ours to cut the power of')
        self.valid('--system kv --nemesis partition,kill,packet', 8)
        self.assertEqual(self.things(), before)
        for container in json.loads(self.sh('podman inspect $(podman ps -aq)')):
            self.assertTrue(container['State']['Running'], container['Name'])
            self.assertNotIn('faultline', self.sh(f'nsenter -n -t {container["State"]["Pid"]} nft list ruleset'))
