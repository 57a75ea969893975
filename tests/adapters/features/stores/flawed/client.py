"""A correct client of store.py that takes long to start. usage: client.py HOST:PORT SECONDS"""
import http.client
import json
import sys
import time

print('starting', file=sys.stderr, flush=True)
time.sleep(float(sys.argv[2]))
for request in map(json.loads, sys.stdin):
    try:
        server = http.client.HTTPConnection(sys.argv[1], timeout=10)
        server.request('GET', '/{f}/{key}/{value}'.format(**request))
        reply = {'type': 'ok', 'value': json.load(server.getresponse())}
    except OSError as error:
        reply = {'type': 'info', 'error': str(error)}
    print(json.dumps({'id': request['id'], **reply}), flush=True)
