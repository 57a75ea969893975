"""One server that keeps registers in a file, and with `client` a client that passes lines on.

usage: store.py serve HOST:PORT EVERY     it rewrites its file after EVERY writes
       store.py client HOST:PORT

With PLANT=window it removes the old file before it renames the new one, so a crash between the two calls loses everything.
The window is some microseconds long.
"""
import json
import os
import socket
import socketserver
import sys
import threading
import time

host, port = sys.argv[2].split(':')


def pass_lines_on():
    server = None
    for line in sys.stdin:
        try:
            server = server or socket.create_connection((host, int(port)), 2).makefile('rw')
            print(line.strip(), file=server, flush=True)
            answer = json.loads(server.readline())
        except (OSError, ValueError):
            answer = {'id': json.loads(line)['id'], 'type': 'info' if server else 'fail', 'error': 'closed'}
            server = None
        print(json.dumps(answer), flush=True)


def append(name, pairs):
    with open(name, 'a') as file:
        # A power loss may leave zeros or a torn entry behind the last one, so each has a line break on both sides.
        file.write(''.join(f'\n{json.dumps(pair)}\n' for pair in pairs))
        file.flush()
        os.fsync(file.fileno())


def rewrite():
    print('rewriting the journal with', len(data), 'keys', flush=True)
    open('journal.new', 'w').close()
    append('journal.new', data.items())
    if os.environ.get('PLANT') == 'window':
        os.unlink('journal')
    os.rename('journal.new', 'journal')
    directory = os.open('.', os.O_RDONLY)
    os.fsync(directory)
    os.close(directory)


def perform(f, key=None, value=None, **_):
    global writes
    if f == 'clock':
        print('wall clock is', 'ahead' if time.time() - time.monotonic() > wall_offset + 1000 else 'right', flush=True)
    if f == 'write':
        append('journal', [(key, value)])
        data[key] = value
        writes += 1
        if writes % int(sys.argv[3]) == 0:
            rewrite()
    return data.get(key) if f == 'read' else None


class Handler(socketserver.StreamRequestHandler):
    def handle(self):
        for line in self.rfile:
            asked = json.loads(line)
            with lock:
                answer = json.dumps({'type': 'ok', 'value': perform(**asked), 'id': asked['id']})
            self.wfile.write(answer.encode() + b'\n')


if sys.argv[1] == 'client':
    pass_lines_on()
    sys.exit()
data, lock, writes, wall_offset = {}, threading.Lock(), 0, time.time() - time.monotonic()
print('starting with token', os.environ.get('STORE_TOKEN'), 'and', os.environ.get('ADMIN_PASSWORD'), flush=True)
append('journal', [])
with open('journal') as stored:
    for entry in stored:
        try:
            data.update([json.loads(entry)])
        except ValueError:
            pass  # torn, and never acknowledged
socketserver.TCPServer.allow_reuse_address = socketserver.ThreadingTCPServer.daemon_threads = True
socketserver.TCPServer.request_queue_size = 128
socketserver.ThreadingTCPServer((host, int(port)), Handler).serve_forever()
