"""JetStream client. A key is a subject of the run's own stream: a set is all its messages, a register the last one."""
import base64
import json
import os
import socket
import sys
import uuid
from typing import Any

HOST, PORT, USER, RUN, TIMEOUT, REPLICAS = sys.argv[1:]
STREAM = f'faultline-{RUN}'
NO_MESSAGE = 10037


class NoResponders(Exception):
    """No server has received the request."""


class StreamError(Exception):
    """An error reply of JetStream, with its text and code."""


class Connection:
    def __init__(self) -> None:
        self.stream = socket.create_connection((HOST, int(PORT)), float(TIMEOUT)).makefile('rwb')
        self.inbox = f'_INBOX.{uuid.uuid4().hex}'
        self.requests = 0
        self.server = json.loads(self.line().partition(' ')[2])['server_name']
        login = {'user': USER, 'pass': os.environ.get('NATS_PASSWORD', '')} if USER else {}
        options = json.dumps({'verbose': False, 'headers': True, 'no_responders': True, **login})
        self.send(f'CONNECT {options}\r\nSUB {self.inbox}.* 1')

    def send(self, text: str) -> None:
        self.stream.write(text.encode() + b'\r\n')
        self.stream.flush()

    def line(self) -> str:
        line = self.stream.readline().decode()
        if not line.endswith('\r\n') or line.startswith('-ERR'):
            raise OSError(line.strip() or 'connection closed')
        return line[:-2]

    def request(self, subject: str, body: Any = None) -> Any:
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
            reply = json.loads(payload[int(words[-2]) if words[0] == 'HMSG' else 0:])
            if 'error' in reply:
                raise StreamError(reply['error'].get('description'), reply['error'].get('err_code'))
            return reply

    def message(self, **query: Any) -> tuple[int, int] | None:
        """Its sequence number and its value."""
        try:
            found = self.request(f'$JS.API.STREAM.MSG.GET.{STREAM}', query)['message']
        except StreamError as error:
            if error.args[1] == NO_MESSAGE:
                return None
            raise
        return found['seq'], int(base64.b64decode(found['data']))

    def status(self) -> dict[str, Any]:
        cluster = self.request(f'$JS.API.STREAM.INFO.{STREAM}').get('cluster', {})
        return {'role': 'leader' if cluster.get('leader') == self.server else 'follower',
                'current': 'leader' in cluster and all(replica['current'] for replica in cluster.get('replicas', []))}

    def perform(self, f: str, subject: str, value: Any, kind: str | None) -> Any:
        if f == 'read' and kind == 'set':
            values, sequence = [], 0
            while found := self.message(seq=sequence + 1, next_by_subj=subject):
                sequence = found[0]
                values.append(found[1])
            return sorted(set(values))
        if f == 'read':
            return (self.message(last_by_subj=subject) or (0, None))[1]
        if f == 'status':
            return self.status()
        self.request(*{'add': (subject, value), 'write': (subject, value),
                       'setup': (f'$JS.API.STREAM.CREATE.{STREAM}', {'name': STREAM, 'subjects': [f'{STREAM}.>'], 'num_replicas': int(REPLICAS)}),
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
            reply = {'type': 'info', 'error': error.args[0]}
        except OSError as error:
            reply = {'type': 'info' if connection else 'fail', 'error': str(error)}
            connection = None
        print(json.dumps({'id': request['id'], **reply}), flush=True)


main()
