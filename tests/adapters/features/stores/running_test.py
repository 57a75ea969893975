"""What a described system does to a cluster that somebody else runs: logins, TLS options, and data that stays behind."""
import http.server
import json
import subprocess
import threading

from as_a_user import ROOT, AsAUser

TABLE = '''[client.http]
read = { request = "GET /{key}", value = "json", absent = 404 }
write = { request = "PUT /{key}", body = "{value}" }
delete = { request = "DELETE /{key}" }
'''
# It notes each request and its options, and answers as the file `answers` says for that operation or node.
CLIENT = '''import json, os, sys
for line in sys.stdin:
    request = json.loads(line)
    options = {name: text for name, text in os.environ.items() if name.startswith('FAULTLINE_')}
    print(json.dumps({**request, **options}), file=open('asked', 'a'), flush=True)
    answers = json.load(open('answers'))
    answer = answers.get(request['f']) or answers.get(request['node']) or {'type': 'ok'}
    print(json.dumps({'id': request['id'], **answer}), flush=True)
'''
QUIET = {'stdout': subprocess.DEVNULL, 'stderr': subprocess.DEVNULL}


class Store(http.server.BaseHTTPRequestHandler):
    protocol_version = 'HTTP/1.1'

    def log_message(self, *_):
        pass

    def do_GET(self):
        store, written = self.server, self.rfile.read(int(self.headers.get('Content-Length', 0))).decode()
        status = 403 if (self.command, self.path) in store.forbidden else store.status_of(self.command)
        store.statuses.append(status)
        if status == 200 and self.command == 'PUT':
            store.data[self.path] = written
        if status == 200 and self.command == 'DELETE':
            store.data.pop(self.path, None)
        if status == 200 and self.command == 'GET' and self.path not in store.data:
            status = 404
        body = store.data.get(self.path, '')
        self.wfile.write(f'HTTP/1.1 {status} -\r\nContent-Length: {len(body)}\r\n\r\n{body}'.encode())

    do_PUT = do_DELETE = do_GET


class Tables(AsAUser):
    def setUp(self):
        super().setUp()
        self.store = store = http.server.ThreadingHTTPServer(('127.0.0.1', 0), Store)
        store.data, store.statuses, store.status_of = {'/theirs': '1'}, [], lambda method: 200
        store.forbidden = set()
        store.handle_error = lambda *_: None  # A run that is killed resets its connections.
        threading.Thread(target=store.serve_forever, daemon=True).start()
        self.addCleanup(store.server_close)
        self.addCleanup(store.shutdown)
        self.write('s.toml', TABLE)
        self.options = f'--system s.toml --endpoints 127.0.0.1:{store.server_port} --concurrency 2 --keys 2'

    def test_a_refused_token_is_tried_once_and_a_busy_server_again(self):
        for status in (401, 403):
            self.store.statuses, self.store.status_of = [], lambda method, status=status: status
            self.expect(f'faultline run {self.options}', 3, f'cannot use the cluster: HTTP {status}')
            self.assertEqual(self.store.statuses, [status])
        self.store.statuses, self.store.status_of = [], lambda method: 503 if len(self.store.statuses) < 3 else 200
        self.valid(self.options, 1)
        self.expect(f'faultline run {self.options} --user me:mine', 64, 'does not accept --user')

    def test_a_missing_permission_for_the_lock_is_reported_at_the_first_refusal(self) -> None:
        for method in ('GET', 'PUT'):
            self.store.statuses, self.store.forbidden = [], {(method, '/faultline-striking')}
            self.expect(f'faultline run {self.options} -- touch struck', 3, 'faultline-striking.*HTTP 403.*allow this user')
            self.assertEqual(self.store.statuses.count(403), 1)
        self.sh('test ! -e struck')

    def test_keys_are_removed_from_a_server_that_fails_every_other_request(self):
        self.store.status_of = lambda method: 503 if method == 'DELETE' and self.store.statuses[-1] == 200 else 200
        self.assertNotIn('left behind', self.valid(self.options, 1)['versions'])
        self.assertIn(503, self.store.statuses)
        self.assertEqual(self.store.data, {'/theirs': '1'})

    def test_the_report_names_keys_that_stay_until_doctor_removes_them(self):
        self.store.status_of = lambda method: 503 if method == 'DELETE' else 200
        left = self.valid(self.options, 1)['versions']['left behind']
        self.assertIn(f'the run creates {left}\n', self.said)
        self.assertIn('faultline doctor --heal', self.said)
        self.assertIn(left, self.read('runs/latest/report.html'))
        self.assertTrue(max(self.store.data, key=len).startswith('/' + left.split()[2]))
        self.expect('faultline doctor --heal', 3, f'remains: {left}: HTTP 503')
        self.store.status_of = lambda method: 200
        self.expect('faultline doctor --heal', 0, f'removed {left}')
        self.assertEqual(self.store.data, {'/theirs': '1'})
        self.assertNotIn('left behind', json.loads(self.sh('faultline report runs/latest --json'))['versions'])

    def test_doctor_removes_the_keys_that_version_0_4_has_recorded(self):
        record = (ROOT / 'tests/triage/released/0.4/5kdvxmuh.data').read_text()
        self.write('state/5kdvxmuh.data', record.replace('/home/user', str(self.folder)).replace('23799', str(self.store.server_port)))
        self.store.data |= {'/' + key: '1' for key in record.splitlines()[1:]}
        self.expect('faultline doctor --heal', 0, 'removed keys under faultline-5kdvxmuh-')
        self.assertEqual(self.store.data, {'/theirs': '1'})

    def test_doctor_tries_a_refused_token_once_for_all_runs(self):
        self.store.status_of = lambda method: 401 if method == 'DELETE' else 200
        for _ in range(2):
            self.valid(self.options, 1)
        self.store.statuses = []
        self.expect('faultline doctor --heal', 3, 'remains: .*HTTP 401.*remains: .*not tried')
        self.assertEqual(self.store.statuses, [401])
        self.store.status_of = lambda method: 200
        self.expect('faultline doctor --heal', 0, 'removed .* removed ')

    def test_doctor_removes_the_keys_of_a_killed_run_and_not_those_of_a_living_one(self):
        run = self.start(f'faultline run {self.options} --time-limit 10m', **QUIET)
        self.eventually(lambda: len(self.store.data) >= 3)
        self.expect('faultline doctor --heal', 0, 'nothing was left behind')
        run.kill()
        run.wait()
        self.assertIn('keys under faultline-', json.loads(self.sh('faultline report runs/latest --json', None))['versions']['left behind'])
        self.expect('faultline doctor --heal --system s.toml --endpoints elsewhere.invalid:1', 0, 'nothing was left behind')
        self.assertGreaterEqual(len(self.store.data), 3)
        self.expect('faultline doctor --heal', 0, 'removed keys under faultline-')
        self.assertEqual(self.store.data, {'/theirs': '1'})


class Programs(AsAUser):
    """The client connects to nothing, so the addresses are only names."""

    def describe(self, keys='', **answers):
        self.write('client.py', CLIENT)
        self.write('s.toml', f'[client]\nrun = ["python3", "client.py"]\n{keys}')
        self.write('answers', json.dumps(answers))
        self.write('asked', '')

    def asked(self):
        return [json.loads(line) for line in self.read('asked').splitlines()]

    def test_tls_and_a_user_reach_a_client_that_accepts_them_and_are_refused_otherwise(self):
        run = 'faultline run --system s.toml --endpoints'
        self.describe(read={'type': 'fail', 'error': 'enough', 'fatal': True})
        self.write('ca.crt', '')
        for options in ('https://127.0.0.1:1', '127.0.0.1:1 --cacert ca.crt'):
            self.expect(f'{run} {options}', 64, r'does not accept TLS.*accepts = \["tls"\]')
        self.expect(f'{run} 127.0.0.1:1 --user me:mine', 64, r'does not accept --user.*accepts = \["user"\]')
        self.assertEqual(self.asked(), [])
        self.write('s.toml', self.read('s.toml') + 'accepts = ["tls", "user"]')
        self.sh(f'{run} https://127.0.0.1:1 --user me:mine', 3)
        self.sh(f'FAULTLINE_PASSWORD=hers {run} 127.0.0.1:1 --user she', 3)
        self.sh(f'FAULTLINE_TLS=1 FAULTLINE_USER=stray {run} 127.0.0.1:1', 3)
        self.assertEqual([[one[f'FAULTLINE_{name}'] for name in ('TLS', 'USER', 'PASSWORD')] for one in self.asked()],
                         [['1', 'me', 'mine'], ['', 'she', 'hers'], ['', '', '']])
        self.edit('s.toml', '"tls"', '"ssl"')
        self.expect(f'{run} 127.0.0.1:1', 64, r's.toml:3:\d+: error: accepts lists')

    def test_a_refused_login_ends_the_run_at_once(self):
        run = 'faultline run --system s.toml --endpoints 127.0.0.1:1,127.0.0.1:2 --concurrency 1 --time-limit 1s'
        for refusal in ({'error': 'who?', 'fatal': True}, {'error': 'FATAL: password authentication failed for user "me"'}):
            self.describe('setup = true', setup={'type': 'fail', **refusal})
            self.expect(run, 3, 'cannot use the cluster')
            self.assertEqual([one['f'] for one in self.asked()], ['setup'])
        self.describe('setup = true', n2={'type': 'fail', 'error': 'who?', 'fatal': True})
        self.expect(run, 3, 'cannot use the cluster')
        self.assertEqual([(one['f'], one['node']) for one in self.asked()], [('setup', 'n1'), ('read', 'n1'), ('read', 'n2'), ('teardown', 'n1')])
        for is_fatal in (True, False):
            self.describe('setup = true', write={'type': 'fail', 'error': 'who?', 'fatal': is_fatal})
            self.sh(f'{run} --rate 500/s', None)
            writes = [one['f'] for one in self.asked()].count('write')
            self.assertEqual((self.code == 3, writes == 1), (is_fatal, is_fatal), self.said)

    def test_settings_that_differ_between_nodes_are_reported_for_each(self):
        self.describe('settings = true', n1={'type': 'ok', 'value': {'sync': True}}, n2={'type': 'ok', 'value': {'sync': 'off'}},
                      read={'type': 'ok'}, write={'type': 'fail', 'error': 'enough', 'fatal': True}, delete={'type': 'ok'})
        self.expect('faultline run --system s.toml --endpoints 127.0.0.1:1,127.0.0.1:2 --concurrency 1', 3,
                    'server settings: n2: sync=off; n1: sync=true')
