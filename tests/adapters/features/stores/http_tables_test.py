"""A correct store is valid in every ordinary way of talking HTTP."""
import http.server
import itertools
import json
import threading

from as_a_user import AsAUser

TEXT = 'read = { request = "GET /{key}", value = "text", absent = 404 }\nwrite = { request = "PUT /{key}", body = "{value}" }\n'
JSON = TEXT.replace('value = "text", absent = 404', 'value = "/rows/0", absent = "missing"')


class Store(http.server.BaseHTTPRequestHandler):
    protocol_version = 'HTTP/1.1'

    def log_message(self, *_):
        pass

    def reply(self, status, body='', more=''):
        self.wfile.write(f'HTTP/1.1 {status} -\r\n{more}Content-Length: {len(body)}\r\n\r\n{body}'.encode())

    def do_GET(self):
        store, written = self.server, self.rfile.read(int(self.headers.get('Content-Length', 0))).decode()
        store.headers.append((self.command, self.headers))
        if store.manner == 'redirects' and not self.path.startswith('/v2/v3/'):
            return self.reply(307, more='Location: ' + ('v3/' + self.path[4:] if self.path.startswith('/v2/') else '/v2' + self.path) + '\r\n')
        if store.manner == 'follows':
            return self.reply(307, more=f'Location: http://127.0.0.1:{store.leader}{self.path}\r\n')
        if store.manner == 'hints':
            self.wfile.write(b'HTTP/1.1 100 Continue\r\n\r\nHTTP/1.1 103 Early Hints\r\nLink: </a>\r\n\r\n')
        is_troubled = next(store.requests) % 7 == 6
        if store.manner == 'errors' and is_troubled:
            return self.reply(200, json.dumps({'rows': [], 'results': [{'Error': 'no quorum'}]}))
        if store.manner == 'cuts refusals' and self.command == 'PUT':
            self.close_connection = True
            if not is_troubled:
                store.data[self.path] = written
            return self.wfile.write(b'HTTP/1.1 200 -\r\n\r\n' + (next(store.cut_bodies) if is_troubled else b'{"stored":true}'))
        if store.manner == 'forgets':
            return self.reply(200 if self.command == 'PUT' else 404)
        if self.command == 'PUT':
            store.data[self.path] = written
        value = store.data.get(self.path)
        if store.manner == 'errors':
            return self.reply(200, json.dumps({'rows': [value], 'errors': []} if value else {'error': 'key not found'}))
        if store.manner == 'cuts' and value:
            self.close_connection = True
            return self.wfile.write(f'HTTP/1.1 200 -\r\n\r\n{"" if is_troubled else value}'.encode())
        return self.reply(200, value) if value else self.reply(404)

    do_PUT = do_GET


class HttpTables(AsAUser):
    def serve(self, manner):
        store = http.server.ThreadingHTTPServer(('127.0.0.1', 0), Store)
        store.manner, store.data, store.headers, store.requests = manner, {}, [], itertools.count()
        store.cut_bodies = itertools.cycle((b'', b'{"err'))
        threading.Thread(target=store.serve_forever, daemon=True).start()
        self.addCleanup(store.server_close)
        self.addCleanup(store.shutdown)
        return store

    def run_against(self, manner, table, code=0):
        self.store = store = self.serve(manner)
        self.write('s.toml', '[client.http]\n' + table)
        self.sh(f'faultline run --system s.toml --endpoints 127.0.0.1:{store.server_port} --concurrency 2 --keys 2 --time-limit 2s', code)
        return self.read('runs/latest/history.jsonl') if code == 0 else ''

    def test_an_error_inside_a_200_and_a_body_cut_by_a_close_are_no_answers(self):
        self.assertIn('with an error', self.run_against('errors', JSON))
        self.assertIn('before the body', self.run_against('cuts', TEXT))

    def test_a_write_whose_reply_may_have_lost_its_error_has_an_unknown_outcome(self):
        history = self.run_against('cuts refusals', TEXT.replace('body = "{value}"', 'body = "{value}", error = "/error"'))
        outcomes = {event['type'] for event in map(json.loads, history.splitlines()) if event.get('f') == 'write'}
        self.assertEqual(outcomes, {'invoke', 'ok', 'info'})

    def test_relative_redirections_are_followed_and_early_hints_skipped(self):
        for manner in ('redirects', 'hints'):
            self.assertNotIn('"error"', self.run_against(manner, TEXT))

    def test_a_wrong_answer_has_the_node_that_served_it_and_the_same_line_in_run_report_and_check(self):
        follower, leader = self.serve('follows'), self.serve('forgets')
        follower.leader = leader.server_port
        self.write('s.toml', '[client.http]\n' + TEXT)
        endpoints = f'127.0.0.1:{follower.server_port},127.0.0.1:{leader.server_port}'
        run = json.loads(self.sh(f'faultline run --system s.toml --endpoints {endpoints} --concurrency 2 --keys 1 --time-limit 2s --json', 1))
        self.assertIn('PUT', [method for method, _ in follower.headers])
        self.assertEqual({event['node'] for event in self.history() if event['type'] == 'ok'}, {'n2'})
        self.assertRegex(run['reason'], r'from n2 \(line \d+\)')
        for again in ('report runs/latest', 'check runs/latest/history.jsonl'):
            self.assertEqual(json.loads(self.sh(f'faultline {again} --json', 1))['findings'], run['findings'])

    def test_headers_replace_ours_once_and_never_span_lines(self):
        own = TEXT.replace('body = "{value}"', 'json = "{value}", headers = { content-TYPE = "a/b", x-team = "own" }')
        self.run_against('', 'headers = { host = "kv.example", content-length = "0", X-Team = "all" }\n' + own)
        sent = next(headers for method, headers in self.store.headers if method == 'PUT')
        self.assertEqual([sent.get_all(name) for name in ('Host', 'Content-Type', 'X-Team')], [['kv.example'], ['a/b'], ['own']])
        self.assertEqual(len(sent.get_all('Content-Length')), 1)
        self.run_against('', 'headers = { X-Note = "a\\r\\nX-Second: b" }\n' + TEXT, 64)
        self.assertRegex(self.said, 's.toml:2:.*one line')
