"""What `faultline init` writes runs as it is, and `doctor` names the mistake that is planted in it."""
import json

from as_a_user import AsAUser

DOCTOR = 'faultline doctor --system "my kv/system.toml" '


class Starters(AsAUser):
    def works(self, language, file, old, new, named):
        self.sh(f'faultline init "my kv" --client {language}')
        self.assertLess(self.read(f'my kv/{file}').count('\n'), 60)
        self.valid('--system "my kv" --workload cas-register --concurrency 3 --nemesis kill', 2)
        self.edit(f'my kv/{file}', old, new)
        self.expect(DOCTOR + '--check-client', 3, named)

    def test_python_that_caches(self):
        self.works('python', 'client.py', 'for line in', 'ask, seen = perform, {}\n'
                   'def perform(f, key, value):\n'
                   '    if f != "read" or (f, key) not in seen: seen[f, key] = ask(f, key, value)\n'
                   '    return seen[f, key]\n'
                   'for line in', 'wrong reads the client caches reads')

    def test_go_that_retries(self):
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

    def test_doctor_finds_no_fault_with_a_right_client_and_says_what_is_missing(self):
        self.sh('faultline init "my kv"')
        found = {row['name']: row for row in json.loads(self.sh(DOCTOR + '--json'))['abilities']}
        for name in 'start register cas-register writes reads retries timeouts restart cut faults'.split():
            self.assertEqual(found[name]['state'], 'ok', found[name])
        for name, remedy in {'leader': '[node] status', 'membership': '[membership]', 'upgrade': '[node] upgrade'}.items():
            self.assertIn(remedy, found[name]['remedy'])
        self.edit('my kv/client.py', "or 'null'", '''or '"OK"' ''')
        self.expect(DOCTOR + '--check-client', 0, 'answer to a write is taken for its value')

    def test_nothing_is_written_over(self):
        self.write('kv/system.toml', 'mine')
        self.expect('faultline init kv', 64, 'kv/system.toml exists; nothing was written')
        self.assertEqual(self.sh('ls kv; cat kv/*'), 'system.toml\nmine')
        self.assertEqual(self.sh('faultline init bare --bare >&2; ls bare'), 'client.py\nsystem.toml\n')
        self.expect('faultline run --system bare', 3, 'cannot execute .*/bare/bare: No such file')
