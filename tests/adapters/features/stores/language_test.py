"""Parameters, roles, files, routing, actions and needs of a description, on a small primary with standbys."""
import json
import platform
import shutil
import unittest

from as_a_user import ROOT, AsAUser, free_port, needs_root

HERE = ROOT / 'tests/adapters/features/stores'
on_x86_or_arm64 = unittest.skipUnless(platform.machine() in ('x86_64', 'aarch64'), 'needs x86-64 or arm64')


class WithStandby(AsAUser):
    def setUp(self):
        super().setUp()
        for name in ('standby.py', 'system.toml'):
            shutil.copy(HERE / 'standby' / name, self.folder)

    def journal(self):
        return self.read('journal').splitlines()

    def completions(self):
        return [event for event in self.history() if event['type'] != 'invoke' and event['process'] >= 0]

    def refusals(self):
        return sum(event.get('error') == 'not-leader' for event in self.completions())


class Parameters(WithStandby):
    def test_a_run_records_its_variant_and_replay_says_what_has_changed(self):
        self.environment['STANDBY_PASSWORD'] = 'hunter{name}'
        result = self.valid('--system . --workload append --set route=any', 1)
        self.assertEqual(result['versions']['parameters'], 'plant=, route=any')
        self.assertEqual(result['versions']['standby'], '2.5.1')
        self.assertIn('route=any', self.read('runs/latest/report.html'))
        self.assertIn('consistency = "read-committed"', self.read('runs/latest/run.toml'))
        self.assertIn('default = "any"', self.read('runs/latest/description.toml'))
        self.assertIn('n1 mark formed of 2 with hunter{name}', self.journal())
        self.sh('grep -r hunter runs', 1)
        self.sh('faultline replay runs/latest')
        self.assertNotIn('changed since', self.said)
        self.assertIn('route = "any"', self.read('runs/latest/run.toml'))
        self.sh('echo "# a comment" | tee -a system.toml standby.py')
        self.expect('faultline replay runs/latest', 0, 'changed since the recorded run: standby.py;')

    def test_what_the_description_does_not_have_is_refused(self):
        self.edit('system.toml', 'plant = ""', 'plant = ""\nttl = "1s"')
        for options, message in [('--set rout=any', "no such parameter.*did you mean 'route'"), ('--set route=all', 'it has: leader, any'),
                                 ('--set password=x', 'set the variable STANDBY_PASSWORD'), ('--nodes 5', 'cluster sizes: 2, 1, 3'),
                                 ('--set ttl=2s', r'both an option and a parameter.*parameters\.ttl'),
                                 ('--actions promot', 'it has: mark, promote, refuse'), ('--nemesis compact', r'add \[actions\] compact')]:
            self.expect(f'faultline run --system . {options}', 64, message)
        for options in ('--set parameters.a=1', '--actions a', '--nemesis actions'):
            self.expect(f'faultline run {options}', 64, 'description')
        self.edit('system.toml', 'concurrency = 4', 'rate = 4')
        self.expect('faultline run --system .', 64, r'system.toml:\d+:8: error: rate = 4: a rate needs a unit')
        self.assertFalse((self.folder / 'runs').exists())

    def test_a_missing_program_is_named_with_its_package(self):
        self.edit('system.toml', '[needs]', f'''[needs]
            tool = {{ package = "the-tool", programs = "fl-tool", directories = "{self.folder}/opt/*" }}
            driver = {{ package = "python3-driver", modules = "fl_no_such_driver" }}''')
        for verb in ('run', 'doctor'):
            self.expect(f'faultline {verb} --system .', 3, 'module fl_no_such_driver, the program fl-tool.*install python3-driver, the-tool')
        self.edit('system.toml', 'fl_no_such_driver', 'json')
        self.sh('for v in 9 10; do mkdir -p opt/$v; ln -s /bin/true opt/$v/fl-tool; done')
        self.assertIn('opt/10/fl-tool', self.valid('--system . --nodes 1', 1)['versions']['programs'])

    def test_a_campaign_varies_parameters_and_tabulates_findings(self):
        self.write('c.toml', '''name = "c"
            budget = { candidates = 0, shrink-live = "0s", parallel = 2, parallel-live = 2 }
            targets.s = { system = "system.toml", nodes = 1, time-limit = "3s", rate = "100/s" }
            [[finding]]
            name = "restart"
            what = "A restart loses | everything."
            status = "by design"
            expect = ["stale-read", "lost-write"]
            target = "s"
            schedule = "faults.json"
            parameters.route = "any"
            keys = 100
            seeds = [1]
            control = { nemesis = "none" }
            ''')
        self.schedule((2, 0.1, {'kind': 'kill', 'nodes': ['n1']}))
        self.sh('faultline campaign c.toml --out out')
        self.assertRegex(self.read('out/findings.md'), r'\| standby 2\.5\.1 \| A restart loses \\\| everything\. \| by design \| 1 of 1 \| 1 of 1 '
                                                       r'\| `faultline run .*--set route=any .*--seed 1`')
        self.write('m.toml', 'name = "m"\ntargets.s.system = "system.toml"\nmatrix = { target = "s", seeds = [1], parameters.route = ["any", "leader"] }')
        self.expect('faultline campaign m.toml --dry-run', 0, r'parameters\.route=any.*parameters\.route=leader')
        self.edit('m.toml', '"leader"', '"all"')
        self.expect('faultline campaign m.toml --dry-run', 64, "'all' is not one of its values")

    def test_a_dry_run_refuses_a_level_that_the_workload_lacks(self):
        self.write('c.toml', 'name = "c"\nmatrix = { target = "raft", workload = "bank", consistency = "serializable", seeds = [1] }')
        self.sh('faultline campaign c.toml --dry-run')
        self.edit('c.toml', 'serializable', 'read-committed')
        self.expect('faultline campaign c.toml --dry-run', 64, 'does not keep the total')


class Clusters(WithStandby):
    def test_roles_files_and_steps_come_in_their_order(self):
        self.sh('faultline run --system . --time-limit 2s ' + self.schedule((0.1, 0.1, {'kind': 'kill', 'nodes': ['n2']})))
        self.assertEqual(self.journal(), ['n1 start bootstrap', 'n2 start', 'n1 mark formed of 2 with ', 'n1 setup', 'n1 mark ready',
                                          'n2 mark ready', 'n2 start again'])

    def test_the_proxy_cuts_a_system_with_one_port_and_lets_commands_pass(self):
        self.write('mark', '{"id": 1, "f": "mark", "value": "through"}\n')
        self.edit('system.toml', 'form = { client = "mark", value = "formed of {nodes.count} with {password}" }',
                  'form = ["sh", "-c", "python3 standby.py client {peer} <mark"]')
        cut = {'kind': 'partition', 'grudge': {'n1': ['n2'], 'n2': ['n1']}}
        self.valid('--system . --network proxy ' + self.schedule((0.5, 1, cut)), 2)
        self.assertIn('n1 mark through', self.journal())

    def test_partitions_that_the_proxy_would_miss_are_refused(self):
        self.edit('system.toml', 'one-port = true', 'one-port = true\nproxy = false')
        self.edit('system.toml', 'nemesis = "none"', 'nemesis = "partition"')
        self.expect('faultline run --system . --network proxy --nemesis partition', 64, 'bypass the fault proxy.*run as root')
        self.expect('faultline run --system . --network proxy', 64, 'bypass the fault proxy')
        self.edit('system.toml', 'nemesis = "partition"', 'nemesis = "partition,pause"')
        self.expect('faultline run --system . --network proxy --time-limit 1s', 0, 'no partitions')

    def test_operations_go_where_they_are_served(self):
        # Two of the four workers belong to the standby.
        for options in ('', '--set route=any --set plant=redirects', '--set route=any --set plant=forwards'):
            self.valid(f'--system . {options}', 1)
            self.assertLessEqual(self.refusals(), 2)
            self.assertEqual({event['node'] for event in self.completions() if event['type'] == 'ok'}, {'n1'})
        self.valid('--system . --set route=any', 1)
        self.assertGreater(self.refusals(), 2)

    def test_the_clock_starts_when_the_clients_are_ready(self):
        self.sh("sed -i '/^form =/d; /^ready = { client/d; /^setup =/d; /^mark =/d; /^status =/d' system.toml")
        self.sh('faultline run --system . --nodes 1 --set plant=slow --operation-timeout 20s --time-limit 2s')
        # A client needs 3 s to start, so each of the four would have had time for one operation.
        self.assertGreater(sum(event['f'] == 'write' for event in self.completions()), 4)

    def test_actions_are_performed_undone_and_may_be_refused(self):
        def action(number, name, **begins):
            return {'id': number, **begins, 'for': '100ms', 'fault': {'kind': 'action', 'parameters': {'name': name, 'target': 'all'}}}

        # The faults of a schedule may overlap, so each action waits for the end of the one before it.
        decisions = [action(1, 'mark', at='100ms'), action(2, 'refuse', on={'heal': 1}), action(3, 'promote', on={'heal': 2})]
        self.write('faults.json', json.dumps({'version': 1, 'seed': 1, 'decisions': decisions}))
        self.sh('faultline run --system . --time-limit 8s --rate 20/s --schedule faults.json', None)
        self.assertEqual(self.journal()[6:], ['n2 mark do', 'n2 mark undo', 'n2 promote', 'n1 start again'])
        done = [event['value']['done'] for event in self.history() if event['f'] == 'start-action' and event['type'] != 'invoke']
        self.assertIn('status 1', done[1]['refused'])
        self.assertEqual((done[2]['performed'], list(done[2]['killed'])), (['n2'], ['n1']))
        result = self.valid('--system . --actions mark --set nemesis.actions.interval=300ms', 2)
        self.assertEqual([fault['kind'] for fault in result['faults']], ['action'])

    def test_a_running_cluster_is_set_up_and_torn_down_and_its_leader_is_found(self):
        primary, standby = (f'127.0.0.1:{free_port()}' for _ in range(2))
        for name, listen, follows in [('a', primary, ''), ('b', standby, primary)]:
            self.write(name, json.dumps({'name': name, 'listen': listen, 'primary': follows, 'journal': 'journal'}))
            self.start(f'python3 standby.py serve {name}')
        self.edit('system.toml', '[needs]', '[needs]\nserver = { package = "not-needed-here", programs = "fl-no-server" }')
        self.valid(f'--system . --endpoints {standby},{primary}', 1)
        self.assertLessEqual(self.refusals(), 2)
        self.assertEqual([line.split()[1] for line in self.journal() if 'start' not in line], ['setup', 'teardown'])

    def test_a_cas_by_revision_reads_first(self):
        self.write('s.toml', f'''nodes = 1
            parameters.mode = "checks"
            node.start = ["python3", "{HERE}/revisions.py", "{{host}}", "{{client.port}}", "{{mode}}"]
            [client.http]
            read = {{ request = "GET /{{key}}", value = "/value", revision = "/revision", absent = 404 }}
            write = {{ request = "PUT /{{key}}", body = "{{value}}" }}
            cas = {{ request = "PUT /{{key}}?if={{revision}}", body = "{{to}}", done = "json" }}''')
        self.valid('--system s.toml --workload cas-register --nemesis none --keys 1 --concurrency 4 --rate 500/s', 5)
        self.assertEqual({event.get('error') for event in self.completions() if event['f'] == 'cas'},
                         {None, 'conflict', 'not sent: a read found another value'})
        self.sh('faultline run runs/latest/run.toml --time-limit 120s --online --set mode=blind', 1)

    @on_x86_or_arm64
    def test_a_clock_fault_reaches_a_child_that_was_there_before(self):
        jump = {'kind': 'clock', 'nodes': ['n2'], 'parameters': {'clock': 'wall', 'change': 'jump', 'by': '1h'}}
        self.valid('--system . ' + self.schedule((0.2, 1, jump), (2.5, 1, jump)), 4)
        self.assertEqual([line for line in self.journal() if 'child' in line][:3], ['n2 child is ahead', 'n2 child is right', 'n2 child is ahead'])


class Doctor(WithStandby):
    def states(self, options, code):
        found = json.loads(self.sh(f'faultline doctor --system . --json --operation-timeout 3s {options}', code))['abilities']
        return {entry['name']: entry for entry in found}

    @needs_root
    @on_x86_or_arm64
    def test_doctor_passes_a_sound_system(self):
        found = self.states('', 0)
        for name in ('reconnects', 'retries', 'txn retries', 'txn timeouts', 'restart', 'cut'):
            self.assertEqual(found[name]['state'], 'ok', found[name])
        self.assertLessEqual({'power', 'clock', 'actions'}, set(found['faults']['enables'].split(',')))

    def test_doctor_finds_clients_that_do_not_reconnect(self):
        self.assertIn('does not reconnect', self.states('--nodes 1 --check-client --set plant=stuck', 3)['reconnects']['enables'])
        self.assertIn('after n1 was restarted', self.states('--nodes 1 --set plant=gives-up', 3)['reconnects']['enables'])

    def test_doctor_finds_mistakes_of_transaction_clients(self):
        self.edit('system.toml', 'register = {}\n', '')
        self.assertIn('as a failure', self.states('--nodes 1 --check-client --set plant=commit-fails', 3)['txn retries']['enables'])
        self.assertIn('took effect twice', self.states('--nodes 1 --check-client --set plant=retries', 3)['txn retries']['enables'])

    @on_x86_or_arm64
    def test_doctor_offers_power_losses_for_mapped_files_only_where_images_work(self):
        abilities = json.loads(self.sh('faultline doctor --json', None))['abilities']
        has_images = any(one['name'] == 'images' and one['state'] == 'ok' for one in abilities)
        found = self.states('--nodes 1 --set plant=mapped', 0)
        self.assertEqual('power' in found['faults']['enables'], has_images)
        self.assertIn('is mapped shared and writable', found['power']['enables'])
        self.assertIn('disk images', found['power']['enables' if has_images else 'remedy'])
        self.assertNotIn('mechanism=image', self.said)
