"""One server with every kind of object, which speaks the clients' own protocol; and with `client` a client that only passes lines on.

usage: objects.py serve|client HOST:PORT       PLANT=stack makes its queues stacks.
"""
import itertools
import json
import os
import socket
import socketserver
import sys
import threading
import time

data, tokens, lock = {}, itertools.count(1), threading.Lock()


def perform(f, key, value, object=None, **_):
    now = time.monotonic() * 1000
    if object == 'lease':
        is_alive = f == 'grant' or data.get(key, 0) > now
        if is_alive and f != 'read':
            data[key] = now + value
        return {'value': is_alive}
    if f == 'txn':
        for step in value:
            if step[0] == 'r':
                step[2] = data.get((key, step[1]))
            else:
                data[key, step[1]] = step[2] if step[0] == 'w' else [*data.get((key, step[1]), []), step[2]]
        return {'value': value}
    if object == 'bank':
        balances = data.setdefault(key, [10] * 8)
        if value and balances[value['from']] < value['amount']:
            return {'type': 'fail'}
        if value:
            balances[value['from']] -= value['amount']
            balances[value['to']] += value['amount']
        return {'value': balances}
    if f in ('read', 'get'):
        return {'value': data.get(key)}
    if f == 'dequeue':
        return {'value': data[key].pop(-1 if os.environ.get('PLANT') == 'stack' else 0) if data.get(key) else None}
    if f == 'cas' and data.get(key) != value[0] or f == 'acquire' and data.get(key):
        return {'type': 'fail', 'error': 'precondition-failed'}
    if f in ('add', 'enqueue'):
        data.setdefault(key, []).append(value)
    elif f == 'append':
        data[key] = data.get(key, '') + value
    else:
        data[key] = value[1] if f == 'cas' else None if f == 'release' else value
    return {'token': next(tokens)}


class Handler(socketserver.StreamRequestHandler):
    def handle(self):
        for asked in map(json.loads, self.rfile):
            with lock:
                self.wfile.write(json.dumps({'id': asked['id'], 'type': 'ok', **perform(**asked)}).encode() + b'\n')


host, port = sys.argv[2].split(':')
if sys.argv[1] == 'serve':
    socketserver.TCPServer.allow_reuse_address = True
    socketserver.TCPServer.request_queue_size = 128
    socketserver.ThreadingTCPServer((host, int(port)), Handler).serve_forever()
server = socket.create_connection((host, port)).makefile('rw')
for line in sys.stdin:
    print(line, end='', file=server, flush=True)
    print(server.readline(), end='', flush=True)
