#!/usr/bin/env python3
"""Runs against an etcd that serves its probes and then hardly anything else: nothing of that may be valid.

usage: unwilling_etcd_test.py FAULTLINE [MODE…]

The server is this script's own, on a port of the loopback that nobody else has. Each mode answers the operations of a workload in one way:
  refuses   too many requests
  silent    no answer at all
  missing   404, as of another program
  few       every seventieth operation is done, the others are refused
  full      writes are refused for want of space, reads find nothing
Every run must end unknown (exit code 2) and name the cause, also when it is watched and as a cell of a campaign. A server that does its
work is the control: its run is valid, also if it tells its status to root alone, as etcd 3.5.30 does (discreet).
"""
import base64
import collections
import http.server
import json
import pathlib
import subprocess
import sys
import tempfile
import threading

PROBE = 'faultline-probe'
HEADER = {'cluster_id': '1', 'member_id': '2', 'revision': '7', 'raft_term': '3'}
WILLING = ('works', 'discreet')
CAUSES = {'refuses': 'too many requests', 'silent': 'timeout', 'missing': '404', 'few': 'too many requests',
          'full': 'database space exceeded'}


class Etcd(http.server.ThreadingHTTPServer):
    daemon_threads = True

    def __init__(self, mode):
        super().__init__(('127.0.0.1', 0), Answers)
        self.mode, self.asked, self.values, self.revision = mode, 0, {}, 7
        self.lock, self.ended = threading.Lock(), threading.Event()

    @property
    def url(self):
        return f'http://127.0.0.1:{self.server_port}'

    def handle_error(self, request, client_address):
        """Clients that hang up in the middle are what this is about."""


class Answers(http.server.BaseHTTPRequestHandler):
    protocol_version = 'HTTP/1.1'

    def log_message(self, *_):
        pass

    def answer(self, body, status=200, kind='application/json'):
        text = body if isinstance(body, bytes) else json.dumps(body).encode()
        self.send_response(status)
        self.send_header('Content-Type', kind)
        self.send_header('Content-Length', str(len(text)))
        self.end_headers()
        self.wfile.write(text)

    def refuse(self, message):
        self.answer({'error': message, 'message': message, 'code': 8}, 429)

    def do_GET(self):
        self.answer({'etcdserver': '3.4.23', 'etcdcluster': '3.4.0'})

    def do_POST(self):
        asked = json.loads(self.rfile.read(int(self.headers.get('Content-Length', 0))) or b'{}')
        key = base64.b64decode(asked.get('key', '')).decode('utf-8', 'replace')
        if self.path == '/v3/maintenance/status' and self.server.mode == 'discreet':
            self.answer({'message': 'etcdserver: permission denied', 'code': 7}, 403)
        elif self.path == '/v3/maintenance/status':
            self.answer({'header': HEADER, 'version': '3.4.23', 'leader': '2', 'raftTerm': '3'})
        elif self.path == '/v3/cluster/member/list':
            self.answer({'header': HEADER, 'members': [{'ID': '2', 'name': 'mock', 'clientURLs': [self.server.url]}]})
        elif PROBE in key or self.path == '/v3/kv/deleterange':
            self.answer({'header': HEADER})
        else:
            self.operate(asked, key)

    def operate(self, asked, key):
        mode = self.server.mode
        with self.server.lock:
            self.server.asked += 1
            number = self.server.asked
        if mode == 'silent':
            self.server.ended.wait()
            self.close_connection = True
        elif mode == 'missing':
            self.answer(b'404 page not found\n', 404, 'text/plain; charset=utf-8')
        elif mode == 'refuses' or (mode == 'few' and number % 70 != 1):
            self.refuse('etcdserver: too many requests')
        elif mode == 'full' and self.path != '/v3/kv/range':
            self.refuse('etcdserver: mvcc: database space exceeded')
        else:
            self.serve(asked, key)

    def serve(self, asked, key):
        with self.server.lock:
            if self.path == '/v3/kv/put':
                self.server.revision += 1
                self.server.values[key] = {'key': asked['key'], 'value': asked['value'], 'mod_revision': str(self.server.revision)}
            header = {**HEADER, 'revision': str(self.server.revision)}
            found = self.server.values.get(key)
        if self.path == '/v3/kv/put' or found is None:
            return self.answer({'header': header})
        return self.answer({'header': header, 'kvs': [found], 'count': '1'})


def run(command, folder, expected):
    done = subprocess.run(command, cwd=folder, stdout=subprocess.PIPE, stderr=subprocess.PIPE, timeout=120, check=False)
    said = done.stdout.decode('utf-8', 'replace')
    if done.returncode != expected:
        sys.exit(f'{" ".join(map(str, command))}\nexit code {done.returncode}, not {expected}\n{said[:3000]}\n'
                 + done.stderr.decode('utf-8', 'replace')[:3000])
    return json.loads(said)


def run_command(faultline, etcd, *more):
    return [faultline, 'run', '--endpoints', etcd.url, '--workload', 'register', '--time-limit', '1s', '--rate', '200/s',
            '--operation-timeout', '300ms', '--json', '--quiet', *more]


def require(holds, what, seen):
    if not holds:
        sys.exit(f'{what}\n{json.dumps(seen, indent=1)[:3000]}')


def check_run(faultline, mode, folder):
    for watched in ((), ('--online',)):
        etcd = Etcd(mode)
        threading.Thread(target=etcd.serve_forever, daemon=True).start()
        try:
            seen = run(run_command(faultline, etcd, *watched), folder, 0 if mode in WILLING else {'full': 3}.get(mode, 2))
        finally:
            etcd.ended.set()
            etcd.shutdown()
            etcd.server_close()
        if mode == 'full':
            require('etcdctl alarm disarm' in seen['reason'] and not seen['findings'], 'full: the run does not stop with the remedy', seen)
            continue
        outcomes = collections.Counter({name: seen[name] for name in ('succeeded', 'failed', 'open')})
        require(sum(outcomes.values()) == seen['operations'] > 0, f'{mode}: the outcomes do not add up', seen)
        if mode in WILLING:
            require(seen['verdict'] == 'valid' and not seen['untested'], 'a server that works is not valid', seen)
            continue
        require(seen['verdict'] == 'unknown' and seen['untested'], f'{mode}: not unknown', seen)
        require(CAUSES[mode] in seen['reason'], f'{mode}: the reason does not name the cause', seen)


def check_campaign(faultline, folder):
    """A cell whose runs showed nothing is not green."""
    etcd = Etcd('refuses')
    threading.Thread(target=etcd.serve_forever, daemon=True).start()
    pathlib.Path(folder, 'night.toml').write_text(f'''name = "full"
[budget]
run = "1m"
parallel = 1
[targets.full]
endpoints = ["{etcd.url}"]
time-limit = "1s"
rate = "200/s"
[[matrix]]
target = "full"
workload = "register"
nemesis = "none"
seeds = "1..2"
''', encoding='utf-8')
    try:
        seen = run([faultline, 'campaign', 'night.toml', '--out', 'night', '--json', '--quiet'], folder, 2)
    finally:
        etcd.ended.set()
        etcd.shutdown()
        etcd.server_close()
    require(seen['verdict'] == 'unknown' and seen['unknown'] == 2 and seen['valid'] == 0, 'a campaign of nothing is not unknown', seen)
    page = pathlib.Path(folder, 'night', 'index.html').read_text(encoding='utf-8')
    require(CAUSES['refuses'] in page, 'the page of the campaign does not name the cause', seen)


def main():
    faultline = pathlib.Path(sys.argv[1]).resolve()
    chosen = sys.argv[2:] or [*WILLING, *CAUSES, 'campaign']
    for mode in chosen:
        with tempfile.TemporaryDirectory(prefix='faultline-unwilling-') as folder:
            if mode == 'campaign':
                check_campaign(faultline, folder)
            else:
                check_run(faultline, mode, folder)
        print(f'{mode}: as it should be')


if __name__ == '__main__':
    main()
