"""A key-value server on a log, with the three bugs of bugs.py.

usage: server.py ADDRESS CACHE BANNER
"""
import os
import select
import signal
import socket
import sys

import bugs

data = {}
was_paused = False


def recover():
    was_killed = os.path.exists('running')
    open('running', 'w').close()
    log.seek(0)
    for line in log:
        key, value = line.split()
        data[key] = value + b'00000' if was_killed and bugs.MISREADS_ITS_LOG else value


def on_resume(*_):
    global was_paused
    was_paused = True


def renew_lease():
    assert not (was_paused and bugs.TRUSTS_ITS_LEASE), 'the lease has expired'


def compact():
    if bugs.COMPACTS_THE_CACHE and sys.argv[2] == 'on':
        del data['cache']


def answer(method, key, body):
    if method == b'GET':
        return data.get(key)
    if method == b'POST':
        compact()
    else:
        log.write(b'%s %s\n' % (key, body))
        data[key] = body
    return b''


def serve_request(stream):
    """Returns whether the connection stays open."""
    request, length = stream.readline().split(), 0
    while header := stream.readline().strip().lower():
        if header.startswith(b'content-length:'):
            length = int(header.split(b':')[1])
    body = stream.read(length)
    if not request or len(body) < length:
        return False
    reply = answer(request[0], request[1], body)
    os.write(stream.fileno(), b'HTTP/1.1 %d -\r\nContent-Length: %d\r\n\r\n%s' % (404 if reply is None else 200, len(reply or b''), reply or b''))
    return True


def serve():
    host, port = sys.argv[1].split(':')
    listener = socket.create_server((host, int(port)))
    streams = [listener]
    while True:
        renew_lease()
        for stream in select.select(streams, [], [], 0.05)[0]:
            try:
                if stream is listener:
                    streams.append(listener.accept()[0].makefile('rb'))
                elif not serve_request(stream):
                    streams.remove(stream)
            except ConnectionError:
                streams.remove(stream)


if sys.argv[3] == 'on':
    print('starting', flush=True)
log = open('log', 'a+b', buffering=0)
signal.signal(signal.SIGCONT, on_resume)
recover()
try:
    serve()
finally:
    os.remove('running')
