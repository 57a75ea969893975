#!/usr/bin/env -S python3 -B
"""node.py WORKLOAD [FLAW] is a correct node for each of Maelstrom's workloads, or with any FLAW a broken one."""
import json
import os
import pathlib
import subprocess
import sys
import time
from collections.abc import Callable
from typing import Any

from protocol import Body, Calls, Node, error
from raft import Raft


class Echo(Node):
    """The flaw shows at the third request."""

    def on_echo(self, body: Body) -> Body:
        match self.flaw if body['msg_id'] == 3 else '':
            case 'broken':
                return {'echo': '<b>wrong</b>'}
            case 'crashes':
                raise RuntimeError('out of echoes')
            case 'prints':
                print('got an echo', flush=True)
            case 'floods':
                while True:
                    print('x' * 65536, end='')
            case 'misaddresses':
                self.send('n7', {})
            case 'miscounts':
                self.reply(self.sender, {**body, 'msg_id': 99}, {})
            case 'forgets':
                return {}
            case 'adds':
                return {'echo': body['echo'], 'mood': 'fine'}
            case 'refuses':
                return error(11)
            case 'storms':
                for _ in range(200):
                    self.on_again({})
            case 'overloads':
                lines = f'{{"src":"{self.name}","dest":"{self.name}","body":{{"type":"again"}}}}\n' * 100_000
                while True:
                    print(lines, end='')
            case 'hangs':
                subprocess.Popen(['sleep', '600'], start_new_session=True)
                time.sleep(600)
        return {'echo': body['echo']}

    def on_again(self, body: Body) -> None:
        self.send(self.name, {'type': 'again'})


class UniqueIds(Node):
    """The ids have more than 64 bits. The broken node takes them from a counter of the client."""

    def on_generate(self, body: Body) -> Calls:
        stamp = yield 'lin-tso', {'type': 'ts'}
        return {'id': 2**100 + (body['msg_id'] if self.flaw else stamp['ts'])}


class Set(Node):
    """It keeps the elements in its directory. The broken node does not pass on the multiples of five."""

    def on_init(self, body: Body) -> Body:
        self.elements = {int(name) for name in os.listdir()}
        return super().on_init(body)

    def on_gossip(self, body: Body) -> None:
        for element in set(body['elements']) - self.elements:
            pathlib.Path(str(element)).touch()
            self.elements.add(element)

    def on_add(self, body: Body) -> Body:
        self.on_gossip({'elements': [body['element']]})
        return {}

    def on_read(self, body: Body) -> Body:
        return {'value': list(self.elements)}

    def tick(self) -> None:
        for peer in self.peers:
            self.send(peer, {'type': 'gossip', 'elements': [n for n in self.elements if n % 5 or not self.flaw]})


class Broadcast(Set):
    def on_topology(self, body: Body) -> Body:
        self.peers = body['topology'][self.name]
        return {}

    def on_broadcast(self, body: Body) -> Body:
        return self.on_add({'element': body['message']})

    def on_read(self, body: Body) -> Body:
        return {'messages': list(self.elements)}


class LazySet(Set):
    """It asks its peers for their elements only once it has answered a read. A late pull brings nothing newer than that read."""

    def on_init(self, body: Body) -> Body:
        self.added_at: dict[int, float] = {}
        return super().on_init(body)

    def on_add(self, body: Body) -> Body:
        self.added_at[body['element']] = time.monotonic()
        return super().on_add(body)

    def on_read(self, body: Body) -> Body:
        for peer in self.peers:
            self.call(peer, {'type': 'pull', 'at': time.monotonic()}, self.on_gossip)
        return super().on_read(body)

    def on_pull(self, body: Body) -> Body:
        return {'elements': [element for element, at in self.added_at.items() if at < body['at']]}

    def tick(self) -> None:
        pass


class FloodingSet(Set):
    """While it starts, and does not read, n0 sends itself more than the router keeps for a node."""

    def on_init(self, body: Body) -> Body:
        reply = super().on_init(body)
        for _ in range(24 if self.name == 'n0' else 0):
            self.send(self.name, {'type': 'gossip', 'elements': [], 'padding': 'x' * 2**20})
        return reply


class Proxy(Node):
    """It hands each request to n0, and n0 hands it to lin-kv. The client stays the source."""

    def on_read(self, body: Body) -> None:
        self.send('lin-kv' if self.name == 'n0' else 'n0', body, source=self.sender)

    on_write = on_cas = on_read


class OnService(Node):
    """The broken node uses a store that loses writes."""

    service = 'lin-kv'

    def load(self, key: str) -> Calls:
        reply = yield 'lww-kv' if self.flaw else self.service, {'type': 'read', 'key': key}
        return reply.get('value', [])

    def change(self, key: str, changed: Callable[[list[Any]], list[Any]]) -> Calls:
        """Returns the list that was replaced."""
        while True:
            old = yield from self.load(key)
            if self.flaw:
                yield 'lww-kv', {'type': 'write', 'key': key, 'value': changed(old)}
                return old
            reply = yield self.service, {'type': 'cas', 'key': key, 'from': old, 'to': changed(old), 'create_if_not_exists': True}
            if reply['type'] == 'cas_ok':
                return old


class Counter(OnService):
    service = 'seq-kv'

    def on_add(self, body: Body) -> Calls:
        yield from self.change('sum', lambda old: [sum(old) + body['delta']])
        return {}

    def on_read(self, body: Body) -> Calls:
        # Only a request that changes something is sure to bring its caller up to date.
        yield self.service, {'type': 'write', 'key': self.name, 'value': self.last_id}
        return {'value': sum((yield from self.load('sum')))}


class Transactions(OnService):
    def on_txn(self, body: Body) -> Calls:
        earlier = yield from self.change('steps', lambda old: old + [step for step in body['txn'] if step[0] != 'r'])
        state: dict[int, Any] = {}
        done = []
        for kind, key, value in earlier + body['txn']:
            if kind != 'r':
                state[key] = value if kind == 'w' else state.get(key, []) + [value]
            done.append([kind, key, state.get(key) if kind == 'r' else value])
        return {'txn': done[len(earlier):]}


class Kafka(OnService):
    """Offsets are even, and a poll returns at most three messages of a key."""

    def on_send(self, body: Body) -> Calls:
        earlier = yield from self.change(body['key'], lambda old: old + [body['msg']])
        return {'offset': 2 * len(earlier)}

    def on_poll(self, body: Body) -> Calls:
        found = {}
        for key, first in body['offsets'].items():
            messages = yield from self.load(key)
            found[key] = [[2 * n, message] for n, message in enumerate(messages) if 2 * n >= first][:3]
        return {'msgs': found}

    def on_commit_offsets(self, body: Body) -> Calls:
        yield from self.change('committed', lambda old: list((dict(old) | body['offsets']).items()))
        return {}

    def on_list_committed_offsets(self, body: Body) -> Calls:
        committed = yield from self.load('committed')
        return {'offsets': {key: offset for key, offset in committed if key in body['keys']}}


class ShardedKafka(Kafka):
    """Only n0 answers polls with messages. The broken node has room for three messages of a key."""

    def __init__(self, flaw: str) -> None:
        super().__init__('')
        self.is_bounded = bool(flaw)

    def on_poll(self, body: Body) -> Calls:
        reply = yield from super().on_poll(body if self.name == 'n0' else {'offsets': {}})
        return {'msgs': {key: [record for record in records if record[0] < 6 or not self.is_bounded]
                         for key, records in reply['msgs'].items()}}


NODES: dict[str, type[Node]] = {
    'echo': Echo, 'unique-ids': UniqueIds, 'broadcast': Broadcast, 'g-set': Set, 'g-counter': Counter, 'pn-counter': Counter,
    'lin-kv': Raft, 'txn-list-append': Transactions, 'txn-rw-register': Transactions, 'kafka': Kafka,
    'lazy-set': LazySet, 'flooding-set': FloodingSet, 'proxy': Proxy, 'sharded-kafka': ShardedKafka,
}
print('started with', json.dumps(sys.argv[1:]), file=sys.stderr)
NODES[sys.argv[1]](''.join(sys.argv[2:])).run()
