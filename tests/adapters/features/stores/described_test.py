"""What a built-in target can do, a described one can."""
import json

from as_a_user import ROOT, AsAUser, free_port, needs_root

HERE = ROOT / 'tests/adapters/features/stores'


class Described(AsAUser):
    def test_every_workload(self):
        self.write('s.toml', f'node.start = ["python3", "{HERE}/objects.py", "serve", "{{client}}"]\n'
                             f'client.run = ["python3", "{HERE}/objects.py", "client", "{{client}}"]\n')
        self.assertNotIn('degraded', self.sh('faultline doctor --system s.toml --nodes 1 --check-client'))
        options = '--system s.toml --nodes 1 --concurrency 3 --nemesis none --workload '
        for workload in 'kv-append set queue lock fenced-lock lease append bank'.split():
            self.valid(options + workload + (' --ttl 1s' if workload in ('lock', 'fenced-lock', 'lease') else ''), 2)
        self.sh(f'PLANT=stack faultline run --time-limit 5s {options} queue', 1)

    def test_a_description_is_not_mistaken_for_a_configuration(self):
        self.expect(f'faultline run {HERE}/standby/system.toml', 64, 'this is a description, .* --system ')

    def test_doctor_distinguishes_a_closed_peer_port_from_peers_that_talk_only_on_writes(self):
        def states(more, code=0):
            self.write('s.toml', f'node.start = ["python3", "{HERE}/pushing.py", "{{client}}", "{{others}}"]\n{more}\n[client.http]\n'
                                 'read = { request = "GET /{key}", value = "json", absent = 404 }\n'
                                 'write = { request = "PUT /{key}", body = "{value}" }\n')
            found = json.loads(self.sh('faultline doctor --system s.toml --json', code))['abilities']
            return {one['name']: one['state'] for one in found if one['name'] in ('peers', 'cut') or one['state'] == 'wrong'}

        self.assertEqual(states('node.recovers-within = "2s"', 3), {'start': 'wrong'})
        self.assertRegex(self.said, 'no node listens on its TCP port {peer}.*one-port = true')
        self.assertEqual(states('node.one-port = true'), {'cut': 'ok'})

    def test_members_come_and_go_behind_the_proxy(self):
        self.valid(f'--system {HERE}/raftd --network proxy --nemesis membership,partition', 6)

    @needs_root
    def test_what_a_database_needs(self):
        self.sh('faultline init kv; touch told; chmod 666 told')
        # A script without `exec`: clocks and signals have to reach its child.
        self.write('kv/start.sh', f'echo $(id -un) $(cat made) "$1" "$2" "$3" >>{self.folder}/told; shift 3; python3 "$@"; exit 1\n')
        rest = '"server.py", "--id={index}", "--listen={client}", "--peer={peer}", "--cluster={peers}", "--dir={data}"]'
        self.edit('kv/system.toml', '["python3", ' + rest, f'''["sh", "start.sh", "old", "{{before}}", "{{admin.port}}", {rest}
            upgrade = [["sh", "start.sh", "new", "{{before}}", "{{admin.port}}", {rest}]
            ports = ["admin"]
            user = "nobody"
            after = "n2"
            first = [["sh", "-c", "echo {{name}} >>made"]]
            before = ["printf", "recovering\\\\nrecovered\\\\n"]
            [cluster]
            form = [["sh", "-c", "echo {{nodes}} >formed"]]''')
        clock = {'kind': 'clock', 'nodes': ['n1'], 'parameters': {'clock': 'both', 'change': 'jump', 'by': '1s'}}
        self.valid('--system kv ' + self.schedule((0.2, 2, clock), (1, 1, {'kind': 'upgrade', 'nodes': ['n1'], 'parameters': {'to': 2}})), 3)
        told = self.read('told').splitlines()
        self.assertEqual(told[0], 'nobody n2 old  2381')
        self.assertIn('nobody n1 new recovered 2381', told)
        self.assertEqual(self.read('kv/formed'), '10.99.0.1:2379,10.99.0.2:2379,10.99.0.3:2379\n')

    def test_a_client_program_can_be_cut_off(self):
        self.sh('faultline init kv')
        self.valid('--system kv --nodes 1 --concurrency 2 ' + self.schedule((1, 4, {'kind': 'partition', 'parameters': {'clients': {'n1': ['c0']}}})), 5)
        self.assertIn(0, {event['process'] for event in self.history() if 'error' in event})

    def test_a_running_cluster_keeps_its_own_keys_and_none_of_ours(self):
        at = f'127.0.0.1:{free_port()}'
        self.start(f'raftd --id=1 --cluster=1=127.0.0.1:{free_port()}/{at} --data=data >log 2>&1')
        self.sh(f'''curl -fsS --retry 30 --retry-all-errors {at}/v3/kv/put -d '{{"key":"cjA=","value":"OTk="}}' ''')
        self.valid(f'--system {HERE}/raftd --endpoints {at} --workload cas-register', 2)
        left = json.loads(self.sh(f'''curl -fsS {at}/v3/kv/range -d '{{"key":"AA==","range_end":"AA=="}}' '''))['kvs']
        self.assertEqual([(entry['key'], entry['value']) for entry in left], [('cjA=', 'OTk=')])

    def test_a_failure_is_replayed_and_shrunk_from_elsewhere(self):
        self.sh('faultline init kv --client http')
        self.edit('kv/system.toml', '"server.py"', '"server.py", "--cache"')
        self.sh('faultline run --system kv --nemesis kill --keys 1 --rate 100/s --time-limit 3s', 1)
        self.expect('cd runs; faultline replay latest --tries 3', 1, 'recurred')
        self.expect('cd runs; faultline shrink latest --faults --candidates 2', 1, '0 of . faults? remain')
        self.sh('rm -r kv; faultline report runs/latest', 1)

    def test_what_it_cannot_have_is_refused_with_the_line_that_adds_it(self):
        self.sh('faultline init kv')
        for options, message in [('--nemesis wipe', r'add \[membership\]'),
                                 ('--nemesis upgrade', r'add --upgrade-to PROGRAM, or \[node\] upgrade'),
                                 ('--workload set', r'supports read, add, and `set = \{\}`'), ('--target etcd', 'only to built-in targets')]:
            self.expect(f'faultline run --system kv {options}', 64, message)
        self.assertFalse((self.folder / 'runs').exists())
