"""Redis Cluster client. An operation goes to the worker's node first, and follows one MOVED, which changes nothing."""
import json
import os
import re
import socket
import ssl
import sys
from typing import Any

HOME, USER, TIMEOUT, WAIT = sys.argv[1:]
PASSWORD = os.environ.get('FAULTLINE_PASSWORD') or os.environ.get('REDISCLI_AUTH', '')
REFUSALS = ('WRONGPASS', 'NOAUTH', 'NOPERM')


class ServerError(Exception):
    """An error reply: the command was not executed."""


def tls_context() -> ssl.SSLContext | None:
    if not os.environ.get('FAULTLINE_TLS'):
        return None
    context = ssl.create_default_context(cafile=os.environ['FAULTLINE_CACERT'] or None)
    if os.environ['FAULTLINE_CERT']:
        context.load_cert_chain(os.environ['FAULTLINE_CERT'], os.environ['FAULTLINE_KEY'] or None)
    return context


class Connection:
    def __init__(self, address: str) -> None:
        host, _, port = address.rpartition(':')
        link = socket.create_connection((host.strip('[]'), int(port)), 1)
        link.settimeout(float(TIMEOUT))
        if context := tls_context():
            link = context.wrap_socket(link, server_hostname=host.strip('[]'))
        self.stream = link.makefile('rwb')
        if PASSWORD or os.environ.get('FAULTLINE_USER'):
            self.call('AUTH', os.environ.get('FAULTLINE_USER') or USER, PASSWORD)

    def call(self, *words: Any) -> Any:
        encoded = [str(word).encode() for word in words]
        self.stream.write(b'*%d\r\n' % len(encoded) + b''.join(b'$%d\r\n%s\r\n' % (len(word), word) for word in encoded))
        self.stream.flush()
        return self.reply()

    def reply(self) -> Any:
        line = self.stream.readline().decode()
        if not line.endswith('\r\n'):
            raise OSError('connection closed')
        kind, rest = line[0], line[1:-2]
        if kind == '-':
            raise ServerError(rest)
        if kind == '*':
            return [self.reply() for _ in range(int(rest))]
        if kind != '$':
            return rest
        data = b'' if rest == '-1' else self.stream.read(int(rest) + 2)
        if rest != '-1' and len(data) < int(rest) + 2:
            raise OSError('connection closed')
        return data[:-2].decode() if data else None


def status(node: Connection) -> dict[str, Any]:
    own = next(line.split() for line in node.call('CLUSTER', 'NODES').splitlines() if 'myself' in line)
    is_first = any(slots.split('-')[0] == '0' for slots in own[8:])
    info = node.call('INFO', 'replication')
    replicates = 'state=online' in info or 'master_link_status:up' in info
    return {'role': 'first master' if is_first else 'master' if 'master' in own[2] else 'replica',
            'replicates': replicates and 'cluster_state:ok' in node.call('CLUSTER', 'INFO')}


def members(node: Connection) -> dict[str, Any]:
    """The masters that have slots are the voters of a failover."""
    rows = [line.split() for line in node.call('CLUSTER', 'NODES').splitlines()]
    rows = [row for row in rows if 'handshake' not in row[2] and 'noaddr' not in row[2]]
    addresses = [row[1].partition('@')[0] for row in rows]
    return {'id': next(row[0] for row in rows if 'myself' in row[2]), 'members': [row[0] for row in rows],
            'voters': [row[0] for row in rows if 'master' in row[2] and row[8:]],
            # A node that has met no other does not know its own host.
            'addresses': [HOME if address.startswith(':') else address for address in addresses]}


def perform(node: Connection, request: dict[str, Any]) -> dict[str, Any]:
    f, key, value = request['f'], request['key'], request['value']
    if f == 'status':
        return {'type': 'ok', 'value': status(node)}
    if f == 'members':
        return {'type': 'ok', 'value': members(node)}
    if f == 'failover':  # a master hands over to its replica
        found = re.search(r'slave0:ip=(.+?),port=(\d+)', node.call('INFO', 'replication'))
        return {'type': 'ok', 'value': (Connection(f'{found[1]}:{found[2]}') if found else node).call('CLUSTER', 'FAILOVER')}
    if f == 'rewrite':
        return {'type': 'ok', 'value': node.call('BGREWRITEAOF')}
    if f == 'read' and request.get('object') == 'set':
        return {'type': 'ok', 'value': [int(member) for member in node.call('SMEMBERS', key)]}
    if f == 'read':
        return {'type': 'ok', 'value': json.loads(node.call('GET', key) or 'null')}
    if f not in ('write', 'add', 'delete'):
        return {'type': 'fail', 'error': 'unsupported'}
    node.call(*{'write': ['SET', key, value], 'add': ['SADD', key, value], 'delete': ['DEL', key]}[f])
    try:
        if f != 'delete' and WAIT != '0' and int(node.call('WAIT', WAIT, int(500 * float(TIMEOUT)))) < int(WAIT):
            return {'type': 'info', 'error': 'not replicated'}
    except ServerError as error:
        return {'type': 'info', 'error': str(error), 'fatal': str(error).startswith(REFUSALS)}
    return {'type': 'ok'}


def answer(nodes: dict[str, Connection], address: str, request: dict[str, Any]) -> dict[str, Any]:
    try:
        if address not in nodes:
            nodes[address] = Connection(address)
        return {**perform(nodes[address], request), 'node': address}
    except ServerError as error:
        words = str(error).split()
        if words[0] == 'MOVED' and address == HOME != words[2]:
            reply = answer(nodes, words[2], request)
            # Convergence compares the reads through different nodes, and all of these end at one master.
            return {**reply, 'node': HOME} if request['f'] == 'read' and request.get('object') != 'set' else reply
        return {'type': 'fail', 'error': str(error), 'node': address, 'fatal': words[0] in REFUSALS}
    except OSError as error:
        is_distrusted = 'CERTIFICATE' in str(error) or '_ALERT_' in str(error)
        return {'type': 'info' if nodes.pop(address, None) else 'fail', 'error': str(error), 'node': address, 'fatal': is_distrusted}


def main() -> None:
    nodes: dict[str, Connection] = {}
    for line in sys.stdin:
        request = json.loads(line)
        print(json.dumps({'id': request['id'], **answer(nodes, HOME, request)}), flush=True)


main()
