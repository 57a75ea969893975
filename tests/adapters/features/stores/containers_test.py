"""Nodes in the containers of a Compose project, under Podman."""
import json

from as_a_user import FAULTLINE, ROOT, needs_root
from own_podman import WithOwnPodman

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
class Containers(WithOwnPodman):
    def setUp(self):
        super().setUp()
        self.sh('podman volume create precious')
        self.write('shop/docker-compose.yml', COMPOSE)
        requests = (ROOT / 'tests/adapters/features/stores/raftd/system.toml').read_text().partition('[client.http]')
        self.write('client.toml', ''.join(requests[1:]))

    def things(self):
        return sorted(self.sh('podman ps -a --format "{{.Names}}"; podman volume ls -q; podman network ls -q; podman images -qa').split())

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

    def test_status_compares_containers(self):
        status = '[node]\nstatus = { http = "POST /v3/maintenance/status", applied = "/raftAppliedIndex", digest = "/header/FIELD" }\n'
        client, options = self.read('client.toml'), '--compose shop/docker-compose.yml --system client.toml'
        self.write('client.toml', status.replace('FIELD', 'revision') + client)
        self.valid(f'{options} {self.schedule((1, 1, {"kind": "kill", "nodes": ["b"]}))}', 4)
        self.write('client.toml', status.replace('FIELD', 'member_id') + client)
        self.expect(f'faultline run {options} --nemesis none --rate 20/s --time-limit 1s', 1, 'Replicas diverged')

    def test_a_project_that_runs_goes_on_running(self):
        self.sh('cd shop; podman-compose up -d')
        before = self.things()
        self.sh('faultline init kv --from shop/docker-compose.yml --client http')
        self.write('kv/system.toml', self.read('kv/system.toml').partition('[client.http]')[0] + self.read('client.toml'))
        self.expect('faultline run --system kv --nemesis power', 3, 'power faults need volumes created by faultline')
        self.valid('--system kv --nemesis partition,kill,packet', 8)
        self.assertEqual(self.things(), before)
        for container in json.loads(self.sh('podman inspect $(podman ps -aq)')):
            self.assertTrue(container['State']['Running'], container['Name'])
            self.assertNotIn('faultline', self.sh(f'nsenter -n -t {container["State"]["Pid"]} nft list ruleset'))

    def project(self, *replacements):
        """The options of a run on the project, in whose file each pair of texts is replaced."""
        text = COMPOSE
        for old, new in replacements:
            self.assertIn(old, text)
            text = text.replace(old, new)
        self.write('shop/docker-compose.yml', text)
        return '--compose shop/docker-compose.yml --system client.toml --nodes-of a,b,c'

    def on_network(self, options):
        self.sh(f'podman network create {options} theirs')
        return '\nvolumes: {a', '\nnetworks: {default: {external: true, name: theirs}}\nvolumes: {a'

    def answers_between(self, start, stop):
        """The successful operations that began and ended while the first such fault was in force."""
        events = self.history()
        begin = next(i for i, event in enumerate(events) if (event['f'], event['type']) == (start, 'info'))
        end = max(i for i, event in enumerate(events) if (event['f'], event['type']) == (stop, 'invoke'))
        invoked, answers = set(), []
        for event in events[begin:end]:
            if event['type'] == 'invoke':
                invoked.add(event['process'])
            elif event['type'] == 'ok' and event['process'] in invoked:
                answers.append(event)
        return answers

    def test_power_is_refused_for_a_volume_that_is_not_the_nodes_alone(self):
        before = self.things()
        # Should a check fail, the most that is shut down is this scratch file system.
        self.sh('truncate -s 64M scratch.img; mkfs.ext4 -q scratch.img; mkdir scratch; mount -o loop scratch.img scratch')
        self.addCleanup(self.sh, 'umount scratch')
        for change, reason in ((('b: {},', f'b: {{driver_opts: {{type: none, o: bind, device: {self.folder}/scratch}}}},'), 'it has driver options'),
                               (('b: {},', 'b: {driver: remote},'), 'its driver is not'),
                               (('"precious:/precious"', '"b:/backup:ro"'), 'the service bystander uses it'),
                               (('volumes: ["precious:/precious"]', 'volumes_from: [b]'), 'the service bystander uses it')):
            self.expect(f'faultline run {self.project(change)} --nemesis power', 3, f'refusing a power fault on the volume b of node b: {reason}')
            self.assertEqual(self.things(), before)
        self.sh('touch scratch/still-works')

    def test_a_copy_writes_to_none_of_the_projects_bind_mounts_and_volumes(self):
        binds = [(f'["{name}:/data"]', f'["./data/{name}:/data"]') for name in 'abc']
        writer = ('command: [/usr/bin/sleep, "1000"], volumes: ["precious:/precious"]',
                  'command: [/usr/bin/etcd, --data-dir, /precious/d, --log-outputs, /note, --logger, zap], volumes: ["precious:/precious", "./note:/note"]')
        self.write('shop/note', 'mine')
        options = self.project(*binds, writer) + ' --nemesis kill'
        volume = self.sh('podman volume inspect -f "{{.Mountpoint}}" precious').strip()
        files = f'find shop {volume} -printf "%p %s %T@\\n" | sort'
        before = self.sh(files), self.things()
        self.valid(options, 6)
        self.assertEqual((self.sh(files), self.things()), before)
        # The copy begins with the data that the project has.
        self.sh('cd shop; podman-compose up -d')
        etcdctl = 'etcdctl --endpoints $(podman inspect -f "{{range .NetworkSettings.Networks}}{{.IPAddress}}{{end}}" shop_a_1):2379'
        self.eventually(lambda: 'OK' in self.sh(f'{etcdctl} put theirs kept', None))
        self.sh('cd shop; podman-compose down')
        before = self.sh(files)
        self.valid(options, 6)
        self.assertEqual(self.sh(files), before)
        self.assertIn('restarting member', self.read('runs/latest/nodes/a/daemon.log').partition('became')[0])

    def test_storage_that_cannot_be_copied_is_refused(self):
        before = self.things()
        for change, reason in ((('{name: precious}', '{external: true}'), 'the volume precious, which it cannot replace: it is external'),
                               (('{name: precious}', '{driver_opts: {type: none, o: bind, device: /srv}}'), 'it has driver options'),
                               (('"precious:/precious"', '"/sys/fs:/precious"'), 'the bind mount /sys/fs cannot be copied'),
                               (('volumes: ["precious:/precious"]', 'volumes_from: ["container:db"]'), 'outside the project')):
            self.expect(f'faultline run {self.project(change)} --nemesis none', 3, reason + '.*:ro')
            self.assertEqual(self.things(), before)

    def test_a_partition_cuts_ipv6_too(self):
        project = self.project(self.on_network('--ipv6'), ('http://0.0.0.0:2380', 'http://[::]:2380'))
        cut = {'kind': 'partition', 'grudge': {'a': ['b', 'c'], 'b': ['a'], 'c': ['a']}}
        self.valid(f'{project} {self.schedule((1, 8, cut))}', 10)
        self.assertEqual({event['node'] for event in self.answers_between('start-partition', 'stop-partition')} - {'b', 'c'}, set())
        self.expect(f'faultline run {project} --nemesis packet', 3, 'also has an IPv6 address')

    def test_no_answer_is_booked_on_a_node_whose_address_was_given_away(self):
        # Of five addresses four are taken, so the second restart of `a` gets the one that `c` had.
        project = self.project(self.on_network('--subnet 10.93.0.0/29'))
        kills = [(1, 24, {'kind': 'kill', 'nodes': ['c']}), *((at, 1, {'kind': 'kill', 'nodes': ['a']}) for at in (2, 8, 14))]
        self.valid(f'{project} {self.schedule(*kills)}', 26)
        self.assertEqual({event['node'] for event in self.answers_between('start-kill', 'stop-kill')} - {'a', 'b'}, set())

    def test_copies_run_side_by_side_with_fresh_images_and_their_own_ports(self):
        self.write('shop/Containerfile', 'FROM localhost/etcd\nCOPY version /\n')
        self.write('shop/version', '1')
        self.sh('podman tag localhost/etcd localhost/mine')
        before = self.things()
        changes = [('  image: localhost/etcd\n  expose: [2379]\n', '  image: localhost/mine\n  build: .\n')]
        for n, name in enumerate('abc', 1):
            changes += [(f'volumes: ["{name}:/data"]', f'container_name: kv-{name}\n    ports: ["127.0.0.1:700{n}:700{n}"]'),
                        (f'{name} --data-dir /data/etcd --listen-client-urls http://0.0.0.0:2379', f'{name} --listen-client-urls http://0.0.0.0:700{n}'),
                        (f'http://{name}:2380', f'http://kv-{name}:2380')]
        options = f'{self.project(*changes)} --nemesis none --rate 20/s --time-limit 10s --operation-timeout 10s'
        runs = [self.start(f'faultline run {options} --out {out} >{out}.log 2>&1') for out in ('one', 'two')]
        self.eventually(lambda: self.sh('podman ps --format "{{.Image}}"').count('localhost/faultline') == 6, lambda: self.read('one.log'))
        self.assertEqual([run.wait() for run in runs], [0, 0], self.read('one.log') + self.read('two.log'))
        self.assertEqual(self.things(), before)

    def test_the_launcher_runs_in_a_container_where_there_is_no_apt(self):
        """The image is made of this machine's programs, and the build is the one under test, so nothing is downloaded or compiled."""
        self.sh(f'''mkdir -p tree/.ci tree/build/container/quick/bin 'my work' bin tree/{{history,checker,workloads,nemesis,reports,adapters,.cmake}}
            cp {ROOT}/faultline tree; cp {ROOT}/.ci/{{in-container,packages,conda_install.py}} tree/.ci; touch tree/CMake{{Lists.txt,Presets.json}}
            printf '#!/bin/sh\\n' | install /dev/stdin tree/.ci/install; cp tree/.ci/{{install,toolchain}}
            cp -r {FAULTLINE.parent}/../lib tree/build/container/quick || true
            cp {FAULTLINE} {FAULTLINE.parent}/{{raftd,faultline-agent}} tree/build/container/quick/bin; touch -d tomorrow tree/build/container/quick/.built-{{faultline,raftd,faultline-agent}}
            p="/bin/sh $(type -P bash env rm find grep readlink dirname dpkg-query ip nft) $(ldconfig -p | grep -o '/lib/.*/libgcc_s.so.1')"
            mkdir -p empty/{{tmp,run,var/lib/apt/lists}}; ln -s /run empty/var/run
            {{ tar -ch $p $(ldd $p tree/build/container/quick/bin/* | grep -o " /lib[^ ]*\\|/lib64[^ ]*" | sort -u) -f base.tar; tar -rf base.tar -C empty .; }}
            podman import base.tar localhost/base
            cp -s -n /usr/bin/* /usr/sbin/* bin || true; rm -f bin/dpkg-query bin/docker''')
        launch = 'cd my*; PATH=$PWD/../bin FAULTLINE_BASE_IMAGE=localhost/base ../tree/faultline run --rate 100/s --time-limit 8s '
        result = json.loads(self.sh(launch + '--json --nemesis partition'))
        self.assertIn('building the image', self.said)
        self.assertIn('namespace', result['versions']['network'])
        self.expect(launch + '--nemesis none', 0, r'report: runs/\S+ repro: \.\./tree/faultline ')
        self.assertNotIn('building the image', self.said)
        self.assertIn('Linearizable', self.read('my work/runs/latest/report.html'))
