"""A store of registers and sets whose nodes share one file, so that it is correct but for the chosen flaw. n1 leads.

usage: store.py NAME HOST:PORT FILE FLAW [--join=HOST:PORT]
"""
import ctypes
import http.client
import http.server
import json
import os
import signal
import sys
import time

NAME, ADDRESS, FILE, FLAW, *JOIN = sys.argv[1:]
BEGAN = time.time()
storage_is_on = True


def answers(address):
    try:
        connection = http.client.HTTPConnection(address, timeout=5)
        connection.request('GET', '/read/any')
        return connection.getresponse().status == 200
    except OSError:
        return False


def entries(key):
    with open(FILE) as file:
        return [entry for line in file if line.endswith('\n') and (entry := json.loads(line))['key'] == key]


def append(key, value):
    with open(FILE, 'a') as file:
        file.write(json.dumps({'key': key, 'value': value, 'by': NAME, 'at': time.time()}) + '\n')


def is_visible(entry):
    if FLAW == 'hole':
        return (NAME, entry['key'], entry['value']) != ('n3', 's0', 1)
    return FLAW != 'slow' or entry['by'] == NAME or time.time() > entry['at'] + 4


def persist():
    global storage_is_on
    try:
        os.write(JOURNAL, b'.')
    except OSError:
        if FLAW == 'turns-off':
            print('storage is off', flush=True)
            storage_is_on = False
            return
        if FLAW == 'gap':
            append('gap ' + NAME, True)
        if FLAW == 'double-free':
            libc = ctypes.CDLL(None)
            libc.malloc.restype = ctypes.c_void_p
            block = ctypes.c_void_p(libc.malloc(900))
            libc.free(block)
            libc.free(block)
        if FLAW == 'segfault':
            ctypes.string_at(0)
        if FLAW == 'crashes-in-abort':
            libc = ctypes.CDLL(None)
            libc.signal(6, libc.strlen)  # As the handler of SIGABRT, it reads at address 6.
            libc['__assert_fail'](b'written == size', b'journal.c', 7, b'append')
        sys.exit('cannot write the journal')


def answer(verb, key='', value='null'):
    if FLAW == 'late-founder' and NAME == 'n1' and time.time() < BEGAN + 2 or FLAW == 'unusable':
        return 503, 'no leader'
    if verb == 'failpoint':
        os._exit(2)
    if verb == 'status':
        return 200, f'Mode: {"primary" if NAME == "n1" else "backup"}, applied {os.path.getsize(FILE)}'
    if verb == 'add-member' and FLAW == 'adds-running-nodes' and not answers(value):
        return 503, 'it does not run'
    if verb.endswith('-member') and FLAW == 'one-change' and entries('members'):
        return 503, 'a change is in progress'
    if verb.endswith('-member'):
        return 200, append('members', f'{verb} {key}')
    if verb == 'write' and FLAW == 'slow-recovery' and len(entries('resumed')) in (1, 2):
        return 503, 'recovering'
    if verb == 'write' and FLAW == 'late-writes' and len(entries('refused')) < 20:
        return 503, append('refused', NAME)
    if verb == 'write':
        persist()
        return (200, append(key, json.loads(value))) if storage_is_on else (503, 'off')
    if FLAW == 'unreadable-key' and (NAME, key) == ('n2', 'r0') and entries(key):
        return 503, 'bad checksum'
    values = [entry['value'] for entry in entries(key) if is_visible(entry)]
    return 200, values if verb == 'elements' else [None, *values][-1]


class Handler(http.server.BaseHTTPRequestHandler):
    def do_GET(self):
        path = self.path + self.rfile.read(int(self.headers.get('Content-Length', 0))).decode()
        status, result = answer(*path[1:].split('/'))
        body = json.dumps(result).encode()
        redirects = FLAW == 'pathless' and NAME != 'n1'
        self.send_response_only(307 if redirects else status)
        if redirects:
            self.send_header('Location', 'http://' + JOIN[0].removeprefix('--join='))
        self.send_header('Content-Length', len(body))
        self.end_headers()
        self.wfile.write(body)

    do_POST = do_GET


class Server(http.server.socketserver.TCPServer):
    allow_reuse_address, request_queue_size = True, 128


def panic(*_):
    print('job', os.environ.get('CI_JOB_TOKEN'), os.environ.get('PASSWORD', '').replace('&', r'\u0026'), flush=True)
    sys.exit('panic: cannot reach postgres://app:Xk29vmq@db/app')


is_first_start = not os.path.exists('journal')
JOURNAL = os.open('journal', os.O_WRONLY | os.O_CREAT | os.O_APPEND)
if FLAW == 'late-founder' and JOIN and not answers(JOIN[0].removeprefix('--join=')):
    sys.exit('panic: the founder does not lead yet')
if FLAW == 'first-join-fails' and JOIN and is_first_start:
    sys.exit('panic: the founder is busy')
if FLAW == 'alone' or FLAW == 'first-join-fails' and NAME != 'n1' and not JOIN:
    FILE = 'own'
append('started', NAME)
assert not entries('gap ' + NAME), 'the journal has a gap'
if FLAW == 'panics-after-pause':
    signal.signal(signal.SIGCONT, panic)
if FLAW == 'slow-recovery':
    signal.signal(signal.SIGCONT, lambda *_: append('resumed', NAME))
Server((ADDRESS.split(':')[0], int(ADDRESS.split(':')[1])), Handler).serve_forever()
