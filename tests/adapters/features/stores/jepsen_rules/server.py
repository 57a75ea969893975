"""One server with versioned rows and threads of comments. Its lists omit the newest comment, which both rules allow.

With --reset-versions, a restart forgets the versions of the rows. With --slow-shard, odd comments appear later than even ones.
"""
import collections
import json
import socket
import sys

rows, versions, threads = {}, collections.Counter(), collections.defaultdict(list)


def perform(f, key, value=None, **_):
    if f == 'upsert':
        rows[key] = value
        versions[key] += 1
    elif f == 'select':
        return {'version': versions[key], 'value': rows.get(key)}
    elif f == 'post':
        threads[key].append(value)
    elif f == 'list':
        late = [comment for comment in threads[key][-8:] if comment % 2 and '--slow-shard' in sys.argv]
        return [comment for comment in threads[key][:-1] if comment not in late]
    return None


log = open(sys.argv[3] + '/log', 'a+')
log.seek(0)
for line in log:
    perform(**json.loads(line))
if '--reset-versions' in sys.argv:
    versions.clear()
listener = socket.create_server((sys.argv[1], int(sys.argv[2])))
while True:
    try:
        with listener.accept()[0] as client:
            if line := client.makefile().readline():
                print(line, end='', file=log, flush=True)
                client.sendall(json.dumps(perform(**json.loads(line))).encode())
    except ConnectionError:
        pass
