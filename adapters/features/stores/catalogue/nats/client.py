"""JetStream client. A key is a subject of the run's own stream: a set is all its messages, a register the last one.

From 2.11 on, the server that a client is connected to answers from its own replica, unless that lags: then another
server may answer. Before 2.11, the leader does.
"""
import base64
import http.client
import json
import os
import socket
import ssl
import sys
import uuid
from collections.abc import Iterator
from typing import Any

HOST, PORT, USER, RUN, TIMEOUT, REPLICAS = sys.argv[1:]
STREAM = f'faultline-{RUN}'
NO_MESSAGE, NO_STREAM = 10037, 10059
REFUSALS = ('Authorization Violation', 'Permissions Violation', 'Authentication Expired', 'CERTIFICATE', '_ALERT_')


class NoResponders(Exception):
    """No server has received the request."""


class StreamError(Exception):
    """An error reply of JetStream, with its text and code."""


class TlsMismatch(OSError):
    """Only one side wants TLS, so no password was sent."""


def tls_context() -> ssl.SSLContext | None:
    if not os.environ.get('FAULTLINE_TLS'):
        return None
    context = ssl.create_default_context(cafile=os.environ['FAULTLINE_CACERT'] or None)
    if os.environ['FAULTLINE_CERT']:
        context.load_cert_chain(os.environ['FAULTLINE_CERT'], os.environ['FAULTLINE_KEY'] or None)
    return context


def decoded(data: bytes) -> Any:
    """A damaged message is reported as it is."""
    try:
        return json.loads(data)
    except ValueError:
        return repr(data[:40])


def monitor(port: int, path: str) -> Any:
    link = http.client.HTTPConnection(HOST, port, timeout=float(TIMEOUT))
    try:
        link.request('GET', path)
        return json.load(link.getresponse())
    except (http.client.HTTPException, ValueError) as error:
        raise OSError(f'{path}: {error}') from error
    finally:
        link.close()


def raft_group(port: int) -> dict[str, Any]:
    """Empty if this server has no replica of the stream."""
    groups = monitor(port, '/raftz?acc=$G').get('$G', {}).values()
    return {name: group[name] for group in groups for name in ('state', 'term', 'committed', 'applied')}


class Connection:
    def __init__(self) -> None:
        link = socket.create_connection((HOST, int(PORT)), float(TIMEOUT))
        self.stream = link.makefile('rwb')
        self.inbox = f'_INBOX.{uuid.uuid4().hex}'
        self.requests = 0
        info = json.loads(self.line().partition(' ')[2])  # The server greets in clear.
        self.server = info['server_name']
        self.servers = len(info.get('connect_urls', []))
        self.is_recent = [int(part) for part in info['version'].split('.')[:2]] >= [2, 11]
        self.reads_directly = self.is_recent
        self.last_applied = None
        if context := tls_context():
            if not info.get('tls_required') and not info.get('tls_available'):
                raise TlsMismatch('the server does not offer TLS')
            self.stream = context.wrap_socket(link, server_hostname=HOST).makefile('rwb')
        elif info.get('tls_required'):
            raise TlsMismatch('the server requires TLS; write https:// or give --cacert')
        user = os.environ.get('FAULTLINE_USER') or USER
        login = {'user': user, 'pass': os.environ.get('FAULTLINE_PASSWORD') or os.environ.get('NATS_PASSWORD', '')} if user else {}
        options = json.dumps({'verbose': False, 'headers': True, 'no_responders': True, **login})
        # A refusal comes before the PONG, and so before any operation is sent.
        self.send(f'CONNECT {options}\r\nSUB {self.inbox}.* 1\r\nPING')
        while (line := self.line()) != 'PONG':
            if line == 'PING':
                self.send('PONG')

    def send(self, text: str) -> None:
        self.stream.write(text.encode() + b'\r\n')
        self.stream.flush()

    def line(self) -> str:
        line = self.stream.readline().decode()
        if not line.endswith('\r\n') or line.startswith('-ERR'):
            raise OSError(line.strip() or 'connection closed')
        return line[:-2]

    def replies(self, subject: str, body: Any) -> Iterator[tuple[str, bytes]]:
        """Yields the header and the body of each reply."""
        self.requests += 1
        reply_to, text = f'{self.inbox}.{self.requests}', '' if body is None else json.dumps(body)
        self.send(f'PUB {subject} {reply_to} {len(text)}\r\n{text}')
        while True:
            words = self.line().split()
            if words[0] == 'PING':
                self.send('PONG')
            if words[0] not in ('MSG', 'HMSG'):
                continue
            payload = self.stream.read(int(words[-1]) + 2)
            if not payload.endswith(b'\r\n'):
                raise OSError('connection closed')
            if words[1] != reply_to:
                continue
            if payload.startswith(b'NATS/1.0 503'):
                raise NoResponders('no responders')
            header_size = int(words[-2]) if words[0] == 'HMSG' else 0
            yield payload[:header_size].decode(), payload[header_size:-2]

    def request(self, subject: str, body: Any = None) -> Any:
        reply = json.loads(next(self.replies(subject, body))[1])
        if 'error' in reply:
            raise StreamError(reply['error'].get('description'), reply['error'].get('err_code'))
        return reply

    def message(self, **query: Any) -> tuple[int, Any] | None:
        """Its sequence number and its value."""
        try:
            found = self.request(f'$JS.API.STREAM.MSG.GET.{STREAM}', query)['message']
        except StreamError as error:
            if error.args[1] == NO_MESSAGE:
                return None
            raise
        return found['seq'], decoded(base64.b64decode(found['data']))

    def read_directly(self, subject: str, is_set: bool) -> Any:
        query = {'seq': 1, 'next_by_subj': subject, 'batch': 9999} if is_set else {'last_by_subj': subject}
        values = []
        for header, body in self.replies(f'$JS.API.DIRECT.GET.{STREAM}', query):
            status = header.split('\r\n')[0].removeprefix('NATS/1.0').strip()
            if not status and not is_set:
                return decoded(body)
            if not status:
                values.append(decoded(body))
            elif status.startswith('404') and not values:
                return None
            elif status.startswith('204') and 'Nats-Num-Pending: 0\r' in header:
                return list(dict.fromkeys(values))
            else:
                raise StreamError(status, None)

    def replica_status(self, port: int) -> dict[str, Any]:
        """There is a digest only while the replica is at rest, since it takes a second request."""
        unknown = dict.fromkeys(('role', 'term', 'applied', 'digest'))
        if not self.is_recent or REPLICAS == '1':
            return unknown | self.stream_status()
        group = raft_group(port)
        if not group:
            return unknown
        is_at_rest = group['applied'] == group['committed'] == self.last_applied
        self.last_applied = group['applied']
        status = unknown | group | {'role': group['state']}
        for account in monitor(port, '/jsz?acc=$G&streams=1').get('account_details', []) if is_at_rest else []:
            if account.get('stream_detail') and raft_group(port) == group:
                status['digest'] = '{messages} messages, the last is {last_seq}'.format(**account['stream_detail'][0]['state'])
        return status

    def stream_status(self) -> dict[str, Any]:
        cluster = self.request(f'$JS.API.STREAM.INFO.{STREAM}').get('cluster', {})
        return {'role': 'leader' if cluster.get('leader') == self.server else 'follower',
                'current': 'leader' in cluster and all(replica['current'] for replica in cluster.get('replicas', []))}

    def members(self) -> dict[str, Any]:
        """The replicas of the run's stream. There is no list while it has no leader, or if some servers have no replica."""
        found = dict.fromkeys(('role', 'term', 'applied', 'digest')) | {'id': self.server}
        try:
            cluster = self.request(f'$JS.API.STREAM.INFO.{STREAM}').get('cluster', {})
        except (StreamError, NoResponders):
            return found
        if 'leader' not in cluster:
            return found
        replicas = [cluster['leader'], *(replica['name'] for replica in cluster.get('replicas', []))]
        return found | {'role': 'leader' if cluster['leader'] == self.server else 'follower',
                        'members': replicas if len(replicas) >= self.servers else None}

    def perform(self, f: str, subject: str, value: Any, kind: str | None) -> Any:
        if f == 'read' and self.reads_directly:
            try:
                return self.read_directly(subject, kind == 'set')
            except OSError as error:
                if 'Permissions Violation for Publish' not in str(error):
                    raise
                self.reads_directly = False
        if f == 'read' and kind == 'set':
            values, sequence = [], 0
            while found := self.message(seq=sequence + 1, next_by_subj=subject):
                sequence = found[0]
                values.append(found[1])
            return list(dict.fromkeys(values))
        if f == 'read':
            return (self.message(last_by_subj=subject) or (0, None))[1]
        if f == 'status':
            return self.replica_status(int(value))
        if f == 'members':
            return self.members()
        if f == 'stream':
            return self.stream_status()
        stream = {'name': STREAM, 'subjects': [f'{STREAM}.>'], 'num_replicas': int(REPLICAS), 'allow_direct': self.is_recent}
        self.request(*{'add': (subject, value), 'write': (subject, value),
                       'setup': (f'$JS.API.STREAM.CREATE.{STREAM}', stream),
                       'teardown': (f'$JS.API.STREAM.DELETE.{STREAM}', None),
                       'step-down': (f'$JS.API.STREAM.LEADER.STEPDOWN.{STREAM}', None)}[f])
        return None


def main() -> None:
    connection = None
    for line in sys.stdin:
        request = json.loads(line)
        try:
            connection = connection or Connection()
            value = connection.perform(request['f'], f'{STREAM}.{request["key"]}', request['value'], request.get('object'))
            reply = {'type': 'ok', 'value': value}
        except NoResponders as error:
            reply = {'type': 'fail', 'error': str(error)}
        except StreamError as error:
            is_gone = request['f'] == 'teardown' and error.args[1] == NO_STREAM
            reply = {'type': 'ok'} if is_gone else {'type': 'info', 'error': error.args[0]}
        except OSError as error:
            is_fatal = isinstance(error, TlsMismatch) or any(words in str(error) for words in REFUSALS)
            is_forbidden = 'Permissions Violation for Publish' in str(error)
            reply = {'type': 'info' if connection and not is_forbidden else 'fail', 'error': str(error), 'fatal': is_fatal}
            connection = None
        print(json.dumps({'id': request['id'], **reply}), flush=True)


main()
