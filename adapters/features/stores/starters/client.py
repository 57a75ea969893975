"""One operation a line on standard input, one answer a line on standard output. Never retry, never cache; log to standard error."""
import json
import socket
import sys


def connect() -> socket.socket:
    return socket.create_connection((sys.argv[1], int(sys.argv[2])), timeout=2)


def perform(f: str, key: str, value: object) -> dict[str, object]:
    # FILL IN: how your system is asked.
    if f == 'read':
        request = f'read {key}'
    elif f == 'write':
        request = f'write {key} {value}'
    elif f == 'cas' and isinstance(value, list):
        request = f'cas {key} {value[0]} {value[1]}'
    else:
        return {'type': 'fail', 'error': 'unsupported'}
    try:
        server = connect()
    except OSError as error:
        return {'type': 'fail', 'error': str(error)}  # fail: it certainly was not done, as nothing was sent
    try:
        with server:
            server.sendall(request.encode() + b'\n')
            reply = server.makefile().readline().strip()
    except OSError:
        reply = ''
    if reply.startswith('ok'):
        return {'type': 'ok', 'value': json.loads(reply[3:] or 'null')}  # ok: it was done; a read has a number, or None
    if reply.startswith('no'):
        return {'type': 'fail', 'error': reply[3:]}  # fail: the server says that it changed nothing
    return {'type': 'info', 'error': 'no answer'}  # info: perhaps it was done, or will be


for line in sys.stdin:
    asked = json.loads(line)
    print(json.dumps({'id': asked['id'], **perform(asked['f'], asked['key'], asked['value'])}), flush=True)
