"""OVSDB client (RFC 7047). A register is one row with its name, a set one row for each element."""
import json
import random
import socket
import sys
from typing import Any

HOST, PORT, TIMEOUT, READS, GUARD = sys.argv[1:]


class Connection:
    def __init__(self) -> None:
        self.socket = socket.create_connection((HOST, int(PORT)), float(TIMEOUT))
        self.received = ''

    def send(self, message: dict[str, Any]) -> None:
        self.socket.sendall(json.dumps(message).encode())

    def receive(self) -> Any:
        """Messages have no separator."""
        while True:
            try:
                message, end = json.JSONDecoder().raw_decode(self.received)
            except json.JSONDecodeError:
                chunk = self.socket.recv(1 << 20)
                if not chunk:
                    raise OSError('connection closed') from None
                self.received += chunk.decode()
                continue
            self.received = self.received[end:]
            return message

    def transact(self, database: str, *operations: dict[str, Any]) -> Any:
        self.send({'id': 0, 'method': 'transact', 'params': [database, *operations]})
        while (message := self.receive()).get('method') == 'echo':
            self.send({'id': message['id'], 'result': message['params'], 'error': None})
        if message.get('error'):
            raise OSError(json.dumps(message['error']))
        return message['result']


def on_rows(operation: str, name: str, **more: Any) -> dict[str, Any]:
    return {'op': operation, 'table': 'Objects', 'where': [['name', '==', name]], **more}


def insert(name: str, value: int) -> dict[str, Any]:
    return {'op': 'insert', 'table': 'Objects', 'row': {'name': name, 'value': value}}


def operations_of(f: str, key: str, value: Any) -> list[dict[str, Any]] | None:
    if f == 'read':
        barrier = [on_rows('delete', key + '/read'), insert(key + '/read', 0)] if READS == 'write' else []
        return [on_rows('select', key, columns=['value']), *barrier]
    if f == 'cas':
        expected = on_rows('wait', key, timeout=0, columns=['value'], until='==', rows=[{'value': value[0]}])
        return [expected, on_rows('delete', key), insert(key, value[1])]
    return {'write': [on_rows('delete', key), insert(key, value)], 'add': [insert(key, value)],
            'delete': [on_rows('delete', key), on_rows('delete', key + '/read'), on_rows('delete', key + '/done')]}.get(f)


def guard(key: str) -> list[dict[str, Any]]:
    """Fails if the transaction has been committed before: ovsdb(7) promises writes at least once."""
    name, number = key + '/done', random.getrandbits(62)
    is_new = on_rows('wait', name, timeout=0, columns=['value'], until='==', rows=[])
    is_new['where'].append(['value', '==', number])
    return [is_new, insert(name, number)]


def perform(connection: Connection, request: dict[str, Any]) -> dict[str, Any]:
    if request['f'] == 'status':
        own = {**on_rows('select', 'Faultline', columns=['connected', 'leader', 'index']), 'table': 'Database'}
        rows = connection.transact('_Server', own)[0]['rows']
        if not rows or not isinstance(rows[0]['index'], int):
            return {'type': 'fail', 'error': 'it has not joined the cluster'}
        return {'type': 'ok', 'value': rows[0]}
    operations = operations_of(request['f'], request['key'], request['value'])
    if operations is None:
        return {'type': 'fail', 'error': 'unsupported'}
    first = guard(request['key']) if GUARD == 'on' and request['f'] in ('write', 'cas', 'add') else []
    results = connection.transact('Faultline', *first, *operations)
    for position, result in enumerate(results):
        if result and result.get('error') == 'timed out' and position >= len(first):
            # Any server refuses by its own copy, which may be stale, so this is not precondition-failed.
            return {'type': 'fail', 'error': 'conflict'}
        if result and 'error' in result:
            return {'type': 'info', 'error': json.dumps(result)}
    values = [row['value'] for row in results[0].get('rows', [])]
    is_set = request['f'] == 'read' and request.get('object') == 'set'
    return {'type': 'ok', 'value': values if is_set else values[0] if values else None}


def main() -> None:
    connection = None
    for line in sys.stdin:
        request = json.loads(line)
        try:
            connection = connection or Connection()
            reply = perform(connection, request)
        except OSError as error:
            reply = {'type': 'info' if connection else 'fail', 'error': str(error)}
            connection = None
        print(json.dumps({'id': request['id'], **reply}), flush=True)


main()
