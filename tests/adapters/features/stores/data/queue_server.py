"""queue_server.py HOST PORT [forgetful]: one queue, by lines of text. Its log is in the working directory."""
import collections
import socket
import sys

queue = collections.deque()


def perform(line):
    if line.startswith('PUSH '):
        queue.append(line.split()[1])
        return 'OK'
    return f'JOB {queue.popleft()}' if queue else 'EMPTY'


with open('log', 'a+', encoding='utf-8') as log, socket.create_server((sys.argv[1], int(sys.argv[2]))) as listener:
    log.seek(0)
    for entry in log:
        perform(entry)
    while True:
        try:
            with listener.accept()[0] as client:
                if request := client.makefile().readline():
                    if request.startswith('PUSH') or 'forgetful' not in sys.argv:
                        print(request, end='', file=log, flush=True)
                    client.sendall(perform(request).encode() + b'\n')
        except ConnectionError:
            pass
