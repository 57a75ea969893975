"""Registers in one SQLite file that all nodes share, so that every history is linearizable. PLANT adds a defect that no history shows.

BECOMES_n1 is a command that replaces that node during the run.

usage: brittle.py NAME HOST:PORT SHARED
"""
import http.server
import json
import os
import pathlib
import signal
import sqlite3
import sys
import threading
import time

NAME, ADDRESS, SHARED = sys.argv[1], sys.argv[2].rsplit(':', 1), pathlib.Path(sys.argv[3])
PLANT = os.environ.get('PLANT', '')
starts = pathlib.Path('starts')
starts.write_text(starts.read_text() + '.' if starts.exists() else '')
RESTARTS = len(starts.read_text())
SHARED.mkdir(exist_ok=True)
if RESTARTS:
    (SHARED / 'restarted').touch()
BORN = time.monotonic()
served = 0
os.chdir(os.environ.get('WORKS_IN', '.'))


def say(line):
    print(line, file=sys.stderr, flush=True)


def panic(*_):
    say(f'panic: commit index {os.getpid()} is out of range\n\ngoroutine 1 [running]:' + '\n\tmain.go:7' * 500)
    os._exit(2)


def status():
    """n1 leads term 2 for good, and all have applied the same."""
    defects = {'two-leaders': {'role': 'LEADER'}, 'forgets-term': {'role': 'follower', 'term': 0} if RESTARTS else {}, 'lags': {'applied': 3},
               'diverges': {'hash': 'b'}, 'uncommits': {'commit': 9 - served // 10},
               'no-digest': {'hash': None}, 'no-replica': dict.fromkeys(('commit', 'applied', 'hash'))}
    healthy = {'role': 'LEADER' if NAME == 'n1' else 'follower', 'term': '2', 'commit': 9, 'applied': 9, 'hash': 'a'}
    if PLANT == 'forgets-term-later' and RESTARTS > 1:
        return healthy | {'term': 0}
    if PLANT == 'learns-term-from-peers' and NAME == 'n1' and not (SHARED / 'heartbeat').exists():
        return healthy | {'term': 0}
    if PLANT == 'diverges-beside-no-replica':
        return healthy | {'n1': {}, 'n2': defects['no-replica'], 'n3': defects['diverges']}[NAME]
    return healthy | (defects.get(PLANT, {}) if NAME == ('n1' if PLANT == 'forgets-term' else 'n2') else {})


def send_heartbeats():
    while True:
        (SHARED / 'heartbeat').touch()
        time.sleep(0.002)


def assertion(name, kind, condition):
    """As the Antithesis SDKs write it."""
    with open(os.environ['ANTITHESIS_SDK_LOCAL_OUTPUT'], 'a') as file:
        fields = {'id': name, 'assert_type': kind, 'hit': True, 'must_hit': True, 'condition': condition, 'details': {'gap': 17}}
        print(json.dumps({'antithesis_assert': fields}), file=file)


def misbehave():
    """After some requests, so that it happens during the run however slow the machine is."""
    if f'BECOMES_{NAME}' in os.environ and not RESTARTS and served == 10:
        say('INFO handing over\n' * 5)
        os.execvp('sh', ['sh', '-c', 'exec ' + os.environ[f'BECOMES_{NAME}']])
    if PLANT == 'crash-loop' and RESTARTS:
        panic()
    if NAME != 'n2' or RESTARTS or served != 10:
        return
    if PLANT == 'panic':
        panic()
    if PLANT in ('asserts', 'asserts-rightly'):
        assertion('the log is contiguous', 'always', PLANT == 'asserts-rightly')
        assertion('a snapshot is sent', 'sometimes', False)
    if PLANT == 'race':
        say('WARNING: DATA RACE')
    if PLANT == 'own-words':
        say('checksum of segment 12 is wrong')
    if PLANT == 'full-disk':
        say('write: No space left on device')
        os._exit(1)


def refuses(method):
    if PLANT == 'read-only':
        return method == 'PUT' and (SHARED / 'restarted').exists()
    return {'wedged': RESTARTS > 0, 'slow': RESTARTS > 0 and time.monotonic() - BORN < 3, 'leader-only': NAME != 'n1'}.get(PLANT)


class Handler(http.server.BaseHTTPRequestHandler):
    def log_message(self, *_):
        pass

    def answer(self):
        global served
        if self.path == '/status':
            return 200, json.dumps(status())
        served += 1
        misbehave()
        value = self.rfile.read(int(self.headers.get('Content-Length', 0))).decode()
        if refuses(self.command):
            say(f'WARN proposal {served} was dropped')
            return 503, ''
        with sqlite3.connect(SHARED / 'db', timeout=60) as database:
            database.executescript('pragma synchronous = off; create table if not exists kv (key primary key, value)')
            if self.command == 'PUT':
                database.execute('replace into kv values (?, ?)', (self.path, value))
            row = database.execute('select value from kv where key = ?', (self.path,)).fetchone()
        return (200, row[0]) if row else (404, '')

    def do_GET(self):
        status, body = self.answer()
        self.wfile.write(f'HTTP/1.0 {status} -\r\nContent-Length: {len(body)}\r\n\r\n{body}'.encode())

    do_PUT = do_GET


say('ERROR no panic: starting with assertions on')
say('now {role} in term {term}'.format(**status()))
if PLANT == 'learns-term-from-peers':
    (SHARED / 'heartbeat').unlink(missing_ok=True)
    if NAME != 'n1':
        threading.Thread(target=send_heartbeats, daemon=True).start()
if PLANT == 'panic-on-stop':
    signal.signal(signal.SIGTERM, panic)
if PLANT == 'no-restart' and RESTARTS or PLANT == 'second-try' and RESTARTS == 1:
    sys.exit(f'error: the log ends at {os.getpid()}, before its snapshot')
if PLANT == 'hangs-at-restart' and RESTARTS:
    signal.pause()
if PLANT == 'starves-at-restart' and RESTARTS:
    os.sched_setaffinity(0, [min(os.sched_getaffinity(0))])
    if os.fork():  # The child takes the core away from the daemon.
        os.nice(19)
    while True:
        pass
http.server.HTTPServer((ADDRESS[0], int(ADDRESS[1])), Handler).serve_forever()
