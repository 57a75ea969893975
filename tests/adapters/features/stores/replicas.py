"""Registers in one SQLite file that all nodes share; n1 leads for good. PLANT adds a defect that the next step would cure.

usage: replicas.py NAME HOST:PORT SHARED
"""
import http.server
import json
import os
import pathlib
import sqlite3
import sys
import time

NAME, ADDRESS, SHARED = sys.argv[1], sys.argv[2].rsplit(':', 1), pathlib.Path(sys.argv[3])
PLANT = os.environ.get('PLANT', '')
SHARED.mkdir(exist_ok=True)
starts = pathlib.Path('starts')
starts.write_text(starts.read_text() + '.' if starts.exists() else '')
RESTARTS = len(starts.read_text())
members = ['n1', 'n2', 'n3']


def query(statement, *values):
    with sqlite3.connect(SHARED / 'db', timeout=60) as database:
        database.executescript('pragma synchronous = off; create table if not exists kv (key primary key, value)')
        return database.execute(statement, values).fetchone()


def index():
    return (SHARED / 'log').stat().st_size if (SHARED / 'log').exists() else 0


def status():
    is_behind = RESTARTS == 1 and (PLANT == 'behind-until-restarted' or PLANT == 'behind-until-written' and index() == INDEX_AT_START)
    return {'role': 'leader' if NAME == 'n1' else 'follower', 'applied': 0 if is_behind else index(),
            'members': members if NAME == 'n1' else members[::-1]}


class Handler(http.server.BaseHTTPRequestHandler):
    def log_message(self, *_):
        pass

    def answer(self):
        if self.path == '/status':
            return 200, json.dumps(status())
        if self.command == 'GET':
            row = query('select value from kv where key = ?', self.path)
            return (200, row[0]) if row else (404, '')
        value = self.rfile.read(int(self.headers.get('Content-Length', 0))).decode()
        print(self.command, self.path, file=sys.stderr, flush=True)
        if self.path == '/add':
            members.extend(['n4'] if PLANT in ('keeps-refused-member', 'stalls-in-change') else [])
            (SHARED / 'changing').touch()
            return 500, ''
        if self.path == '/remove':
            del members[3:]
            (SHARED / 'changing').unlink(missing_ok=True)
            return 200, ''
        if PLANT == 'stalls-in-change' and (SHARED / 'changing').exists():
            return 500, ''
        if self.command == 'PUT':
            query('replace into kv values (?, ?)', self.path, value)
        elif PLANT != 'keeps-deleted-keys':
            query('delete from kv where key = ?', self.path)
        with open(SHARED / 'log', 'a', encoding='utf-8') as log:
            log.write('.')
        return 200, ''

    def do_GET(self):
        code, body = self.answer()
        self.wfile.write(f'HTTP/1.0 {code} -\r\nContent-Length: {len(body)}\r\n\r\n{body}'.encode())

    do_PUT = do_POST = do_DELETE = do_GET


INDEX_AT_START = index()
print('GOMAXPROCS', os.environ.get('GOMAXPROCS'), 'started at', time.time(), file=sys.stderr, flush=True)
time.sleep(2 if PLANT == 'starts-slowly' and RESTARTS else 0)
http.server.HTTPServer.request_queue_size = 256
http.server.HTTPServer((ADDRESS[0], int(ADDRESS[1])), Handler).serve_forever()
