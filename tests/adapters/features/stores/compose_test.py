"""`init --from` finds the nodes and their ports, by asking Docker Compose and without it."""
import json
import shutil
import tomllib

from as_a_user import AsAUser

THREE = ''.join(f'  {name}: {{image: store, expose: [4000]}}\n' for name in ('s1', 's2', 's3'))
NODES = ['s1', 's2', 's3']


class Compose(AsAUser):
    def chosen(self, text, name='stack.yml'):
        """The nodes, the client port, the nodes with another one, and the guesses."""
        self.write(f'shop/{name}', text)
        guesses = json.loads(self.sh(f'rm -rf kv; faultline init kv --json --client http --from shop/{name}'))['guesses']
        node = tomllib.loads(self.read('kv/system.toml'))['node']
        return node['services'], node['ports']['client'], node.get('client-ports', {}), ' '.join(guesses)

    def expect_projects_to_be_resolved(self):
        self.assertEqual(self.chosen('services:\n' + THREE), (NODES, 4000, {}, ''))
        self.assertEqual(self.chosen('services:\n' + THREE + '  cli: {image: store, profiles: [debug]}'), (NODES, 4000, {}, ''))

        self.write('shop/parts/common.yml', 'services:\n  member: {image: "${IMAGE:-store}", expose: ["${API}"]}\n')
        self.write('shop/.env', 'API="4100"\n')
        extending = 'services:\n  gate: {image: gate, ports: ["443:443"]}\n  s1: {extends: {file: parts/common.yml, service: member}}\n'
        nodes, port, _, guesses = self.chosen(extending + '  s2: {extends: s1}\n  s3: {extends: {service: s2}}\n')
        self.assertEqual((nodes, port), (NODES, 4100))
        self.assertRegex(guesses, r'^Guessed the nodes by their image: s1, s2, s3; not gate\. Change \[node\] services')

        self.write('shop/parts/nodes.yml', 'services:\n' + THREE)
        job = '  migrate: {image: store}\n  web: {image: web, depends_on: {migrate: {condition: service_completed_successfully}}}\n'
        self.assertEqual(self.chosen('include: [parts/nodes.yml]\nservices:\n' + job)[:2], (NODES, 4000))

        for once in ('cluster-init: {image: store}', 'former: {image: store, depends_on: [s1, s2, s3]}'):
            nodes, _, _, guesses = self.chosen('services:\n' + THREE + '  ' + once)
            self.assertEqual(nodes, NODES)
            self.assertIn('run only once, and are no nodes: ' + once.split(':')[0], guesses)
        tagged = 'services:\n  first: {image: "hub:5000/store:1.9"}\n  s1: {image: "hub:5000/store:2", depends_on: [first]}\n  s2: {image: "hub:5000/store@sha256:1"}\n'
        self.assertEqual(self.chosen(tagged + '  web: {image: "hub:5000/web:2"}')[0], ['first', 's1', 's2'])

        self.write('shop/compose.override.yaml', 'services:\n  s4: {image: store}\n')
        self.assertEqual(self.chosen('services:\n' + THREE, 'compose.yaml')[0], [*NODES, 's4'])

        _, port, _, guesses = self.chosen('services:\n  s1: {image: store, ports: ["53:53/udp", "81:80", "4001:4000", "9000"]}\n'
                                          '  s2: {image: store, ports: ["4002:4000", "9000"]}\n')
        self.assertEqual(port, 4000)
        self.assertIn('Guessed the client port: 4000; not 80, 9000', guesses)
        own_ports = 'services:\n' + ''.join(f'  s{n}: {{image: store, ports: ["700{n}:700{n}"]}}\n' for n in (1, 2, 3))
        self.assertEqual(self.chosen(own_ports)[1:3], (7001, {'s2': 7002, 's3': 7003}))
        self.edit('kv/system.toml', '"s3" = ', '"s9" = ')
        self.expect('faultline run --system kv', 64, "client-ports names 's9', which is not a node")

        for text, pattern in (('services:\n  s1: {image: [\n', r'stack.yml:\d+:\d+: error'), ('services: [s1]\n', 'stack.yml: error'),
                              ('services:\n  s1: {image: "${TAG:?name a tag}"}\n', 'stack.yml: error: .*name a tag'),
                              ('services:\n  s1: {extends: s1}\n', 'stack.yml: error'), ('include: [stack.yml]\n', 'stack.yml: error')):
            self.write('shop/stack.yml', text)
            self.expect('faultline init bad --from shop/stack.yml', 64, pattern)

    def use_programs(self, **programs):
        for name, path in programs.items():
            self.write(f'bin/{name.replace("_", "-")}', f'#!/bin/sh\necho "$*" >>{self.folder}/asked\nexec {path} "$@"\n')
        self.sh('chmod +x bin/*')
        self.environment['PATH'] = f'{self.folder}/bin:{self.environment["PATH"]}'

    def test_projects_are_resolved_without_docker_compose(self):
        self.use_programs(docker='false', docker_compose='false')
        self.expect_projects_to_be_resolved()

    def test_projects_are_resolved_by_docker_compose(self):
        program = shutil.which('docker-compose')
        if not program or not self.sh(f'{program} version').startswith('Docker Compose'):
            self.skipTest('needs docker-compose, version 2 or later')
        self.use_programs(docker='false', docker_compose=program)
        self.expect_projects_to_be_resolved()
        self.assertRegex(self.read('asked'), r'-f \S+/compose.yaml -f \S+/compose.override.yaml .*config')
