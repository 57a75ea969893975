"""The client of server.py, on one connection. If that breaks it ends, which means "perhaps done"."""
import json
import socket
import sys

server = None
for asked in map(json.loads, sys.stdin):
    values = {'read': [], 'write': [asked['value']], 'cas': asked['value']}[asked['f']]
    try:
        server = server or socket.create_connection(sys.argv[1].split(':')).makefile('rw')
    except OSError as error:
        answer = {'type': 'fail', 'error': str(error)}
    else:
        print(asked['f'], asked['key'], *values, file=server, flush=True)
        status, rest = server.readline().split()
        answer = {'type': 'ok', 'value': json.loads(rest)} if status == 'ok' else {'type': 'fail', 'error': rest}
    print(json.dumps({'id': asked['id'], **answer}), flush=True)
