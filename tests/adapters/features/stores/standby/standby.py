"""A primary and its standbys, on one port each; and with `client` a client that passes lines on.

usage: standby.py serve FILE [WORD...]     FILE is JSON: name, listen, primary (where a standby reaches it, or ""), journal
       standby.py client HOST:PORT

Only a primary serves. A standby keeps no data, and sends heartbeats from a child with a session of its own, which also reads
the clock. Starts, and requests that are no operations, are appended to the journal.
PLANT makes the server `mapped`, `redirects` or `forwards`, or the client `slow`, `stuck`, `gives-up`, `commit-fails` or `retries`.
"""
import json
import mmap
import os
import socket
import socketserver
import sys
import threading
import time

PLANT = os.environ.get('PLANT')


def connect(address):
    host, port = address.split(':')
    return socket.create_connection((host, int(port)), 2).makefile('rw')


def exchange(server, line):
    print(line.strip(), file=server, flush=True)
    return json.loads(server.readline())


def note(*words):
    with open(settings['journal'], 'a') as journal:
        print(settings['name'], *words, file=journal)


def send_heartbeats(parent):
    os.setsid()
    primary, is_ahead = None, False
    while os.getppid() == parent:
        try:
            primary = primary or connect(settings['primary'])
            exchange(primary, '{"id": 0, "f": "heartbeat"}')
        except (OSError, ValueError):
            primary = None
        was_ahead, is_ahead = is_ahead, time.time() - time.monotonic() > wall_offset + 1000
        if is_ahead != was_ahead:
            note('child is', 'ahead' if is_ahead else 'right')
        time.sleep(0.05)


def perform(f, key=None, value=None, **_):
    if f == 'heartbeat':
        return {}
    if f == 'status':
        return {'value': {'role': 'standby' if settings['primary'] else 'primary'}}
    if f in ('mark', 'promote', 'setup', 'teardown'):
        note(f, *([] if value is None else [value]))
        settings['primary'] = '' if f == 'promote' else settings['primary']
        return {}
    if settings['primary'] and PLANT == 'forwards':
        return {**exchange(connect(settings['primary']), json.dumps({'id': 0, 'f': f, 'key': key, 'value': value})), 'node': 'n1'}
    if settings['primary']:
        return {'type': 'fail', 'error': 'not-leader', **({'redirect': 'n1'} if PLANT == 'redirects' else {})}
    if f == 'txn':
        for step in value:
            if step[0] == 'r':
                step[2] = data.get((key, step[1]))
            else:
                data[key, step[1]] = [*data.get((key, step[1]), []), step[2]]
        return {'value': value}
    if f == 'write':
        data[key] = value
    return {'value': data.get(key)} if f == 'read' else {}


class Handler(socketserver.StreamRequestHandler):
    def handle(self):
        for line in self.rfile:
            asked = json.loads(line)
            with lock:
                answer = json.dumps({'type': 'ok', **perform(**asked), 'id': asked['id']})
            self.wfile.write(answer.encode() + b'\n')


def pass_lines_on():
    server, has_given_up = None, False
    time.sleep(3 if PLANT == 'slow' else 0)
    for line in sys.stdin:
        for _ in range(2 if PLANT == 'retries' else 1):
            try:
                if has_given_up:
                    raise OSError('closed')
                server = server or connect(sys.argv[2])
                answer = exchange(server, line)
                break
            except (OSError, ValueError):
                answer = {'id': json.loads(line)['id'], 'type': 'info' if server and PLANT != 'commit-fails' else 'fail', 'error': 'closed'}
                has_given_up = has_given_up or PLANT == 'stuck' or (PLANT == 'gives-up' and not server)
                server = None
        print(json.dumps(answer), flush=True)


if sys.argv[1] == 'client':
    pass_lines_on()
    sys.exit()
with open(sys.argv[2]) as file:
    settings = json.load(file)
data, lock, wall_offset, server_pid = {}, threading.Lock(), time.time() - time.monotonic(), os.getpid()
note('start', *sys.argv[3:])
if PLANT == 'mapped':
    with open('pages', 'w+b') as file:
        file.truncate(4096)
        pages = mmap.mmap(file.fileno(), 4096)
if settings['primary'] and os.fork() == 0:
    send_heartbeats(server_pid)
    sys.exit()
socketserver.TCPServer.allow_reuse_address = socketserver.ThreadingTCPServer.daemon_threads = True
socketserver.TCPServer.request_queue_size = 128
socketserver.ThreadingTCPServer((settings['listen'].split(':')[0], int(settings['listen'].split(':')[1])), Handler).serve_forever()
