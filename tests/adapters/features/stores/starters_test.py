"""What `faultline init` writes runs as it is, and `doctor` names the mistake that is planted in it."""
import json
import tomllib

from as_a_user import AsAUser
from findings_test import DESCRIPTION, STATUS
from toolchains import go_caches

DOCTOR = 'faultline doctor --system "my kv/system.toml" '
PROTO = '''syntax = "proto3";
package shop.v1;  // rpc Get(Old) returns (Old);
message Vote { uint64 term = 1; }
message Item { string key = 1; oneof content { bytes value = 2; } }
message Reply { bool success = 1; bool found = 2; bytes value = 3; string leader_address = 4; }
service Store {
  rpc GetVote(Vote) returns (Vote);
  rpc GetItem (Item) returns (.shop.v1.Reply) {}
  rpc Set(Item) returns (Reply);
}
'''
GRPC_SERVER = '''import concurrent.futures, subprocess, sys, grpc
subprocess.run(['protoc', '--proto_path', sys.argv[1], '--python_out=.', 'kv.proto'], check=True)
sys.path.append('.')
from kv_pb2 import Item, Reply
data = {}
calls = {'GetItem': lambda item, _: Reply(success=True, found=item.key in data, value=data.get(item.key)),
         'Set': lambda item, _: data.update({item.key: item.value}) or Reply(success=True)}
server = grpc.server(concurrent.futures.ThreadPoolExecutor(1), [grpc.method_handlers_generic_handler('shop.v1.Store', {
    name: grpc.unary_unary_rpc_method_handler(call, Item.FromString, Reply.SerializeToString) for name, call in calls.items()})])
server.add_insecure_port(sys.argv[3].split('=')[1])
server.start()
server.wait_for_termination()
'''


class Starters(AsAUser):
    def works(self, language, file, old, new, named):
        self.sh(f'faultline init "my kv" --client {language}')
        self.assertLess(self.read(f'my kv/{file}').count('\n'), 60)
        self.valid('--system "my kv" --workload cas-register --concurrency 3 --nemesis kill', 2)
        self.edit(f'my kv/{file}', old, new)
        self.expect(DOCTOR + '--check-client', 3, named)

    def test_doctor_and_init_lead_on_to_the_suite(self):
        command = r"test it rule by rule: \S*faultline suite --system "
        self.expect('faultline init raft --from etcd-raft', 0, command + 'raft/system.toml$')
        lacking = r'add `role` and `term` to \[node\] status, then ' + command + "'my kv/system.toml'$"
        # No test of the suite applies to the template.
        self.expect('faultline init "my kv"', 0, "faultline run --system 'my kv/system.toml'$")
        self.expect(DOCTOR + '--nodes 1', 0, lacking)
        self.write('s.toml', 'parameters.size = 1\n' + DESCRIPTION.replace('KEYS', STATUS))
        self.expect('faultline doctor --system s.toml --nodes 1 --set size=2', 0, f'Raft, {command}s.toml --set size=2$')

    def test_python_that_caches(self):
        self.works('python', 'client.py', 'for line in', 'ask, seen = perform, {}\n'
                   'def perform(f, key, value):\n'
                   '    if f != "read" or (f, key) not in seen: seen[f, key] = ask(f, key, value)\n'
                   '    return seen[f, key]\n'
                   'for line in', 'wrong reads the client caches reads')

    def test_go_that_retries(self):
        self.environment |= go_caches()
        self.works('go', 'client.go', 'message{"type": "info", "error": "no answer"}', 'perform(f, key, value)', 'wrong retries the client retries')

    def test_node_that_answers_with_text(self):
        self.works('node', 'client.mjs', "JSON.parse(reply.slice(3) || 'null')", "JSON.parse(reply.slice(3) || 'null')?.toString()",
                   r'wrong register read was answered `ok` \("1"\) instead of 1')

    def test_rust_that_calls_timeouts_failures(self):
        self.works('rust', 'client.rs', '"type":"info"', '"type":"fail"', 'wrong timeouts the client reports a timeout as a failure')

    def test_java_that_calls_refusals_ok(self):
        self.works('java', 'Client.java', 'reply.equals("ok")', 'reply.equals("ok") || reply.startsWith("no")',
                   r'wrong cas-register cas \[1,3\] was answered `ok`')

    def test_cpp_that_does_not_wait(self):
        self.works('c++', 'client.cc', '"type":"info","error":"no answer"', '"type":"ok"', "answered `ok` before the node had replied")

    def test_shell_that_retries(self):
        self.works('shell', 'client.sh', '--silent', '--silent --retry 1 --retry-all-errors', 'wrong retries the client retries')

    def test_http_that_does_not_know_absent(self):
        self.works('http', 'system.toml', 'absent = 404', 'absent = [200, 404]', 'wrong register read was answered .* instead of 1')

    def test_lines_that_take_every_value_for_absent(self):
        self.works('lines', 'system.toml', "'^ok null'", "'^ok'", 'wrong register read was answered .* instead of 1')

    def test_grpc_calls_are_guessed_and_work(self):
        self.write('api/kv.proto', PROTO)
        self.expect('faultline init "my kv" --client grpc --proto api/kv.proto', 0, 'Guessed the calls: shop.v1.Store/GetItem for read, shop.v1.Store/Set for write')
        self.write('my kv/server.py', GRPC_SERVER)
        self.edit('my kv/system.toml', '"./my kv"', '"{python}", "server.py", "{here}/../api"')
        result = self.valid('--system "my kv" --nodes 1 --concurrency 3 --nemesis pause', 3)
        self.assertTrue(any(event['f'] == 'read' and event['type'] == 'ok' and event['value'] for event in self.history()), result)

    def test_grpc_refusals_are_found_in_nested_messages_and_enums(self):
        self.write('kv.proto', """syntax = "proto3";
            enum Code { CODE_OK = 0; NOT_LEADER = 1; KEY_NOT_FOUND = 2; LEADER_NOT_FOUND = 3; }
            message Status { Code code = 1; }
            message Nothing {}
            message Header { bool not_leader = 1; string leader = 2; Status status = 3; }
            message Reply { Header header = 1; string value = 2; Nothing wrong_leader = 3; Status error = 4; }
            service Store { rpc Get(Reply) returns (Reply); }""")
        self.sh('faultline init kv --client grpc --proto kv.proto && protoc -o kv.pb kv.proto')
        cases = [({}, {'type': 'ok', 'value': 7}),
                 ({'header': {'leader': 'n1', 'status': {}}, 'error': {}}, {'type': 'ok', 'value': 7}),
                 ({'header': {'status': {'code': 2}}}, {'type': 'ok', 'value': None}),
                 ({'header': {'not_leader': True, 'leader': 'n2'}}, {'type': 'info', 'error': 'notleader: True', 'redirect': 'n2'}),
                 ({'header': {'status': {'code': 1}}}, {'type': 'info', 'error': 'code: NOT_LEADER', 'redirect': ''}),
                 ({'error': {'code': 3}}, {'type': 'info', 'error': 'code: LEADER_NOT_FOUND', 'redirect': ''}),
                 ({'wrong_leader': {}}, {'type': 'info', 'error': 'wrongleader: True', 'redirect': ''})]
        self.write('kv/answers.py', 'from grpc_client import *\nReply = message_class(pool.FindMessageTypeByName("Reply"))\n'
                   f'print(json.dumps([outcome(Reply(value="7", **fields), "value") for fields, _ in {cases}]))')
        # Debian's python3-grpcio is for Debian's interpreter, which is also the one that the description finds.
        answers = self.sh('/usr/bin/python3 kv/answers.py kv.pb 127.0.0.1 0 </dev/null')
        self.assertEqual(json.loads(answers), [answer for _, answer in cases])

    def test_init_refuses_a_proto_file_without_calls_and_assumes_no_cas(self):
        self.write('kv.proto', 'service S { rpc Watch(A) returns (stream B); } // rpc Get(A) returns (B);')
        self.expect('faultline init kv --client grpc --proto kv.proto', 64, 'kv.proto: error: it has no `rpc` without streams')
        self.write('kv.proto', 'message A {\n string key 1; }')
        self.expect('faultline init kv --client grpc --proto kv.proto', 64, 'kv.proto:2: error: expected `=`')
        self.expect('faultline init kv --client grpc', 64, 'need each other')
        for client in ('python', 'http', 'lines'):
            self.sh(f'faultline init {client} --bare --client {client}')
            description = tomllib.loads(self.read(f'{client}/system.toml'))
            self.assertNotIn('cas', json.dumps(description))
            self.assertEqual(description['node']['fails-over-within'], '10s')

    def test_an_example_is_copied_with_its_sources_and_its_build_command(self):
        self.expect('faultline init kv --from openraft', 0, r'kv/src/main.rs.*\(cd kv && cargo build')
        self.expect('faultline init --from hashicorp-raft', 0, r'hashicorp-raft/go.sum.*go build -o server')
        self.expect('faultline run --system kv', 3, 'cannot execute .*/kv/server')

    def test_doctor_finds_no_fault_with_a_right_client_and_says_what_is_missing(self):
        self.sh('faultline init "my kv"')
        found = {row['name']: row for row in json.loads(self.sh(DOCTOR + '--json'))['abilities']}
        for name in 'start register cas-register writes reads retries timeouts restart cut faults'.split():
            self.assertEqual(found[name]['state'], 'ok', found[name])
        for name, remedy in {'leader': '[node] status', 'membership': '[membership]', 'upgrade': '[node] upgrade'}.items():
            self.assertIn(remedy, found[name]['remedy'])
        self.edit('my kv/client.py', "or 'null'", '''or '"OK"' ''')
        self.expect(DOCTOR + '--check-client', 0, 'answer to a write is taken for its value')

    def test_a_decoder_is_written_and_named_in_the_description(self):
        self.sh('faultline init kv --decoder')
        self.assertIn('\n[messages]\ndecoder = ["python3", "decoder.py"]\n', self.sh('cat kv/system.toml'))
        self.assertIn('FILL IN', self.sh('cat kv/decoder.py'))

    def test_nothing_is_written_over(self):
        self.write('kv/system.toml', 'mine')
        self.expect('faultline init kv', 64, 'kv/system.toml exists; nothing was written')
        self.assertEqual(self.sh('ls kv; cat kv/*'), 'system.toml\nmine')
        self.assertEqual(self.sh('faultline init bare --bare >&2; ls bare'), 'client.py\nsystem.toml\n')
        self.expect('faultline run --system bare', 3, 'cannot execute .*/bare/bare: No such file')
