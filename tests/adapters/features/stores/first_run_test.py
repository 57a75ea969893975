"""A store of one's own needs a few lines and no code, and what is wrong with it is named."""
import json
import os
import shutil
import subprocess
import unittest

from as_a_user import FAULTLINE, ROOT, AsAUser
from toolchains import search_path

NODE = '''[parameters]
flaw = "none"
[node]
start = ["python3", "elected.py", "{flaw}", "{index}", "{client}", "{peer}", "{peers}", "{apis}", "{data}"]
first-index = 0
lists = { apis = "{client}" }
ready = { tcp = "client", within = "WITHIN" }
'''
REPLIES = r'''[client.replies]
done = '^OK'
value = '^VALUE (\d+)'
absent = '^MISSING'
refused = '^DIFFERENT'
certainly-not = '^NOT LEADER'
leader = ' try (\S+)'
'''
LINES = '[client.lines]\nread = "GET {key}"\nwrite = "SET {key} {value}"\ncas = "CAS {key} {from} {to}"\ndelete = "DEL {key}"\n' + REPLIES
HTTP = '''[client.http]
read = { request = "GET /GET/{key}" }
write = { request = "GET /SET/{key}/{value}" }
cas = { request = "GET /CAS/{key}/{from}/{to}" }
''' + REPLIES
PROGRAM = '[client]\nrun = ["python3", "client.py", "{host}", "{client.port}", "{timeout}"]\nreconnects = true\n'
CLIENT = '''import json, socket, sys
for asked in map(json.loads, sys.stdin):
    try:
        with socket.create_connection((sys.argv[1], int(sys.argv[2])), float(sys.argv[3])) as server:
            server.sendall(('GET {key}\\n' if asked['f'] == 'read' else 'SET {key} {value}\\n').format(**asked).encode())
            words = server.makefile().readline().split() or ['']
    except OSError:
        words = ['']
    said = {'type': {'': 'info', 'NOT': 'fail'}.get(words[0], 'ok'), 'value': int(words[1]) if words[0] == 'VALUE' else None}
    print(json.dumps({'id': asked['id'], **said, **({'redirect': words[-1]} if 'try' in words else {})}), flush=True)
'''
RUN = 'faultline run --system system.toml --rate 100/s '
DOCTOR = 'faultline doctor --system system.toml '
AS_NOBODY = ['setpriv', '--reuid=65534', '--regid=65534', '--clear-groups'] if os.geteuid() == 0 else []
HAS_USER_NAMESPACES = subprocess.run([*AS_NOBODY, 'unshare', '-Urnm', 'mount', '-t', 'tmpfs', 'none', '/run'], capture_output=True).returncode == 0


def cut(node):
    others = [other for other in ('n1', 'n2', 'n3') if other != node]
    return {'kind': 'partition', 'grudge': {node: others, **{other: [node] for other in others}}}


class FirstRun(AsAUser):
    def describe(self, client, node='', within='30s'):
        shutil.copy(ROOT / 'tests/adapters/features/stores/elected.py', self.folder)
        self.write('client.py', CLIENT)
        self.write('system.toml', NODE.replace('WITHIN', within) + node + client)

    def become_an_ordinary_user(self):
        self.sh(f'mkdir bin; cp {FAULTLINE} bin; chmod -R a+rwX .')
        self.environment['PATH'] = f'{self.folder}/bin:{search_path()}'
        self.prefix = AS_NOBODY

    def expect_stale_read(self, client, node=''):
        """The cut is shorter than the timeout, so a worker whose write hangs at the old leader does nothing more in it."""
        self.describe(client, node)
        options = '--time-limit 6s --operation-timeout 8s ' + self.schedule((1.5, 4, cut('n1')))
        self.expect(RUN + '--set flaw=deposed ' + options, 1, r'stale-read .* from n1')

    def test_a_deposed_leader_is_found_behind_the_hints_of_lines(self):
        self.expect_stale_read(LINES)
        self.assertLessEqual(self.read('system.toml').count('\n'), 20)

    def test_slow_a_deposed_leader_is_found_behind_hints_in_http_bodies(self):
        self.expect_stale_read(HTTP)
        self.assertLessEqual(self.read('system.toml').count('\n'), 20)

    def test_slow_a_deposed_leader_is_found_behind_redirections(self):
        self.expect_stale_read(HTTP, 'environment = { REDIRECTS = "1" }\n')

    def test_slow_a_deposed_leader_is_found_behind_the_hints_of_a_program(self):
        self.expect_stale_read(PROGRAM)

    def test_slow_the_correct_store_is_valid_with_each_client(self):
        for client in (LINES, LINES.replace('lines]', 'lines]\nkeep-open = true\nnewline = "\\r\\n"'), HTTP):
            self.describe(client, 'fails-over-within = "10s"\n')
            self.valid('--system system.toml --workload cas-register --nemesis partition,kill', 4)

    def test_faults_for_the_leader_hit_the_node_that_serves_writes(self):
        self.describe(LINES)
        pause = {'kind': 'pause', 'parameters': {'target': 'primaries'}}
        self.expect(RUN + '--time-limit 3s ' + self.schedule((2, 0.2, pause)), 0, 'the leader was inferred from the node that serves writes')
        events = self.history()
        paused = next(n for n, event in enumerate(events) if event['f'] == 'start-pause')
        served = [event['node'] for event in events[:paused] if (event['f'], event['type']) == ('write', 'ok')]
        self.assertEqual([event['value']['nodes'] for event in events if (event['f'], event['type']) == ('start-pause', 'info')], [served[-1:]])

    def test_slow_a_majority_that_serves_nothing_is_a_finding_only_if_failover_is_promised(self):
        options = '--time-limit 9s ' + self.schedule((1, 8, cut('n3')))
        self.describe(LINES)
        self.expect(RUN + '--set flaw=needs-all ' + options, 0, r'failover \(n1, n2 were a connected majority, but served no write for')
        self.describe(LINES, 'fails-over-within = "3s"\n')
        self.expect(RUN + '--set flaw=needs-all ' + options, 1, r'No failover .*no-failover .*n1, n2 were a connected majority')
        self.expect('faultline check runs/latest/history.jsonl --model register', 1, 'no-failover')
        self.sh(RUN + options)
        self.assertNotIn('failover', self.said)

    def test_slow_doctor_and_a_hunt_cut_the_leader_off_for_long(self):
        self.describe(LINES + '[defaults]\nrate = "50/s"\n', 'fails-over-within = "3s"\n')
        self.expect(DOCTOR, 0, 'only n1 serves writes.* ok failover the others served a write while n1 was cut off')
        self.expect(DOCTOR + '--set flaw=needs-all', 3, 'wrong failover n2, n3 served no write within 3 s')
        self.expect('faultline hunt --system system.toml --set flaw=needs-all --nemesis partition --budget 35s --parallel 2 --verbose', 1,
                    r'no failover: a connected majority served no write \(register, usual settings\).*1 ✗ A connected majority served no write')

    def test_slow_a_hunt_notices_that_deletes_do_nothing(self):
        self.describe(LINES)
        self.expect('faultline hunt --system system.toml --set flaw=keeps-deleted --nemesis pause --budget 1m --seed 1', 1, 'delete')

    def test_slow_a_partition_that_peers_bypass_is_not_injected(self):
        self.describe(LINES)
        options = '--network proxy --time-limit 4s ' + self.schedule((1.5, 2, cut('n3')))
        for flaw in ('learns-addresses', 'keeps-learnt-connection'):
            self.expect(RUN + f'--set flaw={flaw} ' + options, 2, r'n\d bypasses the fault proxy: it connects to the real address of n\d')
        self.sh(RUN + options)

    @unittest.skipUnless(HAS_USER_NAMESPACES, 'needs user namespaces')
    def test_an_ordinary_user_cuts_nodes_that_have_learnt_real_addresses(self):
        self.describe(LINES, 'proxy = false\n')
        options = self.schedule((1, 1.5, cut('n3')))
        self.become_an_ordinary_user()
        result = json.loads(self.sh(RUN + '--json --set flaw=learns-addresses --time-limit 3s ' + options))
        self.assertIn('namespace', result['versions']['network'])
        self.assertNotIn('proxy', result['versions']['network'])
        self.assertGreater(next(event for event in reversed(self.history()) if event['f'] == 'stop-partition')['value']['done']['dropped_packets'], 0)
        self.assertIn(f'uid {os.geteuid() or 65534};', self.read('runs/latest/nodes/n1/daemon.log'))

    @unittest.skipUnless(HAS_USER_NAMESPACES, 'needs user namespaces')
    def test_slow_an_ordinary_user_holds_messages_in_both_networks(self):
        self.write('test.json', '{"version":2,"election_time":"500ms","episodes":["test=old-leader-read,variant=plain"]}')
        self.sh(f'cp "$(dirname {FAULTLINE})/raftd" .')
        self.become_an_ordinary_user()
        for network in ('namespaces', 'proxy'):
            self.expect(f'faultline run --binary ./raftd --reads local --schedule test.json --network {network}', 1, 'deposed leader')
            self.assertIn('"fate":"lost"', self.read('runs/latest/messages.jsonl'))

    def test_a_description_that_names_the_loopback_address_keeps_the_proxy(self):
        self.describe(LINES)
        self.edit('system.toml', '"{index}", "{client}"', '"{index}", "127.0.0.1:{client.port}"')
        self.become_an_ordinary_user()
        self.assertIn('proxy', json.loads(self.sh(RUN + '--json --nemesis none --time-limit 1s'))['versions']['network'])

    def test_a_start_that_fails_is_explained_by_the_exit_and_its_fatal_line(self):
        self.describe(LINES, within='10m')
        # The check for a failed start outlives the function that makes it.
        self.environment['ASAN_OPTIONS'] += ':detect_stack_use_after_return=1'
        for command in (DOCTOR, RUN):
            self.expect(command + '--set flaw=crashes', 3, r'its process exited with status 2.*panic: the log has a gap')
            self.assertNotIn('absent', self.said)

    def test_slow_a_start_that_fails_is_explained_by_the_peer_ports_or_the_answers(self):
        self.describe(LINES, within='5s')
        self.expect(DOCTOR + '--set flaw=deaf', 3, 'no node listens on its TCP port .*read at n1: NOT LEADER.*write at n.*one-port = true')
        self.edit('system.toml', "absent = '^MISSING'\n", '')
        self.expect(DOCTOR, 3, 'read at n1: MISSING.*write at n1: ok.*set `absent`')

    def test_slow_doctor_names_a_read_that_needs_a_write_a_crash_at_restart_and_a_wrong_redirection(self):
        self.describe(HTTP)
        self.expect(DOCTOR + '--set flaw=reads-after-write', None, 'reads failed until a write was tried too')
        self.expect(DOCTOR + '--set flaw=crashes-at-restart', 3, 'wrong restart .*panic: the log has a gap.* it crashes on the data')
        self.expect(DOCTOR + '--set flaw=redirects-to-peer', None, "n2 redirects to n1's peer port")

    def test_a_cas_that_is_never_refused_is_pointed_out(self):
        self.describe(LINES.replace("'^OK'", "'^OK|^DIFFERENT'").replace("refused = '^DIFFERENT'\n", ''))
        self.expect(RUN + '--workload cas-register --nemesis none --time-limit 2s', 1, r'hint: \d+ cas succeeded and none was ever refused')

    def test_slow_a_request_is_sent_again_only_as_itself(self):
        self.describe('[client]\nresend = true\n' + LINES.replace('{value}"', '{value} #{process}.{sequence}"'))
        options = '--nemesis none --keys 1 --time-limit 4s'
        self.sh(RUN + options)
        self.assertNotIn('info', {event['type'] for event in self.history() if event['process'] >= 0})
        self.expect(RUN + '--set flaw=applies-twice ' + options, 1, 'Not linearizable')
        self.edit('system.toml', '.{sequence}', '')
        self.expect(RUN + options, 64, r'system.toml:\d+:\d+: error: resend needs {process} and {sequence}')

    def test_metrics_give_the_status_and_temporary_files_go_with_the_node(self):
        self.describe(LINES, 'status = { http = "GET /metrics", metrics = true, role = \'state{is="leader"}\', commit = "commit" }\n')
        self.sh(RUN + '--nemesis none --time-limit 0m1s')
        samples = [json.dumps(event) for event in self.history() if event['process'] < 0]
        for node, role in (('n1', 'leader'), ('n2', 'not leader')):
            self.assertTrue(any(f'"{node}"' in one and f'"{role}"' in one and '1200000' in one for one in samples), samples)
        self.assertRegex(self.read('runs/latest/nodes/n2/daemon.log'), r'temporary files in (\S+n2); -Djava.io.tmpdir="\1"')
        self.assertEqual(list(self.folder.rglob('left-behind')), [])

    def test_a_metric_with_several_series_needs_a_label(self):
        self.describe(LINES, 'status = { http = "GET /metrics", metrics = true, role = "state" }\n')
        self.expect(RUN + '--nemesis none --time-limit 1s', 2, 'state needs a label to choose among 2 series')

    def test_a_table_of_lines_without_its_patterns_is_refused(self):
        for old, new, named in (("done = '^OK'\n", '', 'write needs a pattern for its success'), (r'(\d+)', r'\d+', 'value needs a group'),
                                ("'^OK'", "'(OK'", 'not a regular expression'), ('[client.lines]', PROGRAM + '[client.lines]', 'either a program')):
            self.describe(LINES.replace(old, new))
            self.expect(RUN, 64, r'system.toml:\d+:\d+: error: .*' + named)
