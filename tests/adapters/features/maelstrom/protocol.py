"""Maelstrom's protocol for the nodes of these tests, in one thread."""
import json
import os
import select
import time
from collections.abc import Callable, Generator
from typing import Any

Body = dict[str, Any]
# A handler that calls a service yields its name and the request, and is sent the reply.
Calls = Generator[tuple[str, Body], Body, Any]


def error(code: int) -> Body:
    return {'type': 'error', 'code': code}


class Node:
    """A message of the type T goes to the method on_T, whose result is the reply unless it is None."""

    interval = 0.1

    def __init__(self, flaw: str) -> None:
        self.flaw = flaw
        self.name = self.sender = ''
        self.peers: list[str] = []
        self.last_id = 0
        self.waiting: dict[int, Callable[[Body], None]] = {}

    def on_init(self, body: Body) -> Body:
        self.name = body['node_id']
        self.peers = [name for name in body['node_ids'] if name != self.name]
        return {}

    def tick(self) -> None:
        pass

    def send(self, to: str, body: Body, source: str = '') -> None:
        print(json.dumps({'src': source or self.name, 'dest': to, 'body': body}), flush=True)

    def reply(self, to: str, request: Body, result: Body) -> None:
        self.send(to, {'type': request['type'] + '_ok', 'in_reply_to': request['msg_id'], **result})

    def call(self, to: str, request: Body, on_reply: Callable[[Body], None]) -> None:
        self.last_id += 1
        self.waiting[self.last_id] = on_reply
        self.send(to, {**request, 'msg_id': self.last_id})

    def resume(self, message: Body, handler: Calls, answer: Any) -> None:
        try:
            self.call(*handler.send(answer), lambda reply: self.resume(message, handler, reply))
        except StopIteration as end:
            self.reply(message['src'], message['body'], end.value)

    def receive(self, message: Body) -> None:
        self.sender, body = message['src'], message['body']
        if 'in_reply_to' in body:
            self.waiting.pop(body['in_reply_to'], lambda _: None)(body)
            return
        result = getattr(self, 'on_' + body['type'])(body)
        if isinstance(result, Generator):
            self.resume(message, result, None)
        elif result is not None:
            self.reply(self.sender, body, result)

    def run(self) -> None:
        rest, due = b'', 0.0
        while True:
            if select.select([0], [], [], self.interval)[0]:
                chunk = os.read(0, 65536)
                if not chunk:
                    return
                *lines, rest = (rest + chunk).split(b'\n')
                for line in lines:
                    self.receive(json.loads(line))
            if self.name and time.monotonic() >= due:
                due = time.monotonic() + self.interval
                self.tick()
