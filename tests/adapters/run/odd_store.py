"""A store of one node, with a protocol of lines, which misbehaves as its arguments say.

usage: odd_store.py ADDRESS REPLY MEGABYTES

Every tenth read gets REPLY instead of its value, unless that is `sound`. At its twentieth read, the store logs so many
megabytes and then a panic, unless that is 0.
"""
import os
import socket
import sys

address, odd_reply, megabytes = sys.argv[1:]
data: dict[str, str] = {}
reads = 0
host, port = address.split(':')
listener = socket.create_server((host, int(port)))
while True:
    with listener.accept()[0] as peer:
        words = peer.makefile().readline().split()
        if not words:
            continue
        if words[0] == 'SET':
            data[words[1]], reply = words[2], 'OK'
        else:
            reads += 1
            reply = 'VALUE ' + data[words[1]] if words[1] in data else 'ABSENT'
            if odd_reply != 'sound' and reads > 20 and reads % 10 == 0:
                reply = odd_reply
            if reads == 20 and int(megabytes) > 0:
                for _ in range(int(megabytes)):
                    os.write(1, (b'x' * 99 + b'\n') * 10_000)
                os.write(1, b'panic: the index is corrupt\n')
        peer.sendall(reply.encode() + b'\n')
