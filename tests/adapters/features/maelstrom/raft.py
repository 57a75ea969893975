"""A Raft in memory for lin-kv. With the flaw `broken` each node reads locally, and with `votes-for-any-log` it compares no logs.

With `early-read` the leader reads locally, even before it has committed an entry of its term.
"""
import functools
import random
import time
from typing import Any

from protocol import Body, Node, error


class Raft(Node):
    interval = 0.05

    def __init__(self, flaw: str) -> None:
        super().__init__(flaw)
        self.term = self.commit = 0
        self.leader = self.voted_for = ''
        self.log: list[Body] = [{'term': 0}]
        self.values: dict[int, Any] = {}
        self.votes: set[str] = set()
        self.next: dict[str, int] = {}
        self.matched: dict[str, int] = {}
        self.reset_timer()

    def reset_timer(self) -> None:
        self.deadline = time.monotonic() + random.uniform(0.3, 0.6)

    def is_current(self, body: Body) -> bool:
        if body['term'] > self.term:
            self.term, self.leader, self.voted_for = body['term'], '', ''
        return bool(body['term'] == self.term)

    def log_end(self) -> list[int]:
        return [self.log[-1]['term'], len(self.log)]

    def tick(self) -> None:
        if self.leader == self.name:
            self.replicate()
        elif time.monotonic() > self.deadline:
            self.reset_timer()
            self.term, self.leader, self.voted_for, self.votes = self.term + 1, '', self.name, set()
            for peer in self.peers:
                self.call(peer, {'type': 'request_vote', 'term': self.term, 'log_end': self.log_end()}, self.count_vote)

    def on_request_vote(self, body: Body) -> Body:
        is_complete = body['log_end'] >= self.log_end() or self.flaw == 'votes-for-any-log'
        is_granted = self.is_current(body) and self.voted_for in ('', self.sender) and is_complete
        if is_granted:
            self.voted_for = self.sender
            self.reset_timer()
        return {'term': self.term, 'vote_granted': is_granted}

    def count_vote(self, reply: Body) -> None:
        if not self.is_current(reply) or not reply['vote_granted'] or self.leader:
            return
        self.votes.add(self.sender)
        if 2 * len(self.votes) >= len(self.peers):
            self.leader = self.name
            self.next, self.matched = dict.fromkeys(self.peers, len(self.log)), dict.fromkeys(self.peers, 0)
            self.log.append({'term': self.term})
            self.replicate()

    def replicate(self) -> None:
        self.reset_timer()
        for peer, first in self.next.items():
            request = {'type': 'append_entries', 'term': self.term, 'first': first, 'previous_term': self.log[first - 1]['term'],
                       'entries': self.log[first:first + 50], 'leader_commit': self.commit}
            self.call(peer, request, functools.partial(self.count_entries, request))

    def on_append_entries(self, body: Body) -> Body:
        if not self.is_current(body):
            return {'term': self.term, 'success': False}
        self.leader, first = self.sender, body['first']
        self.reset_timer()
        if first > len(self.log) or self.log[first - 1]['term'] != body['previous_term']:
            return {'term': self.term, 'success': False, 'retry_at': min(self.commit + 1, first - 1)}
        for index, entry in enumerate(body['entries'], first):
            if self.log[index:index + 1] != [entry]:
                self.log[index:] = [entry]
        self.apply_until(min(body['leader_commit'], first - 1 + len(body['entries'])))
        return {'term': self.term, 'success': True}

    def count_entries(self, request: Body, reply: Body) -> None:
        if not self.is_current(reply) or request['term'] != self.term:
            return
        if not reply['success']:
            self.next[self.sender] = reply['retry_at']
            return
        self.matched[self.sender] = max(self.matched[self.sender], request['first'] - 1 + len(request['entries']))
        self.next[self.sender] = self.matched[self.sender] + 1
        on_majority = sorted(self.matched.values())[len(self.peers) // 2]
        if self.log[on_majority]['term'] == self.term:
            self.apply_until(on_majority)

    def apply_until(self, index: int) -> None:
        while self.commit < index:
            self.commit += 1
            entry = self.log[self.commit]
            result = self.perform(entry['request']) if 'request' in entry else None
            if result is not None and self.leader == self.name:
                self.reply(entry['client'], entry['request'], result)

    def perform(self, request: Body) -> Body:
        kind, key = request['type'], request['key']
        if kind != 'write' and key not in self.values:
            return error(20)
        if kind == 'read':
            return {'value': self.values[key]}
        if kind == 'cas' and self.values[key] != request['from']:
            return error(22)
        self.values[key] = request['to' if kind == 'cas' else 'value']
        return {}

    def on_write(self, body: Body) -> Body | None:
        if not self.leader:
            return error(11)
        if self.leader == self.name:
            self.log.append({'term': self.term, 'client': self.sender, 'request': body})
            self.replicate()
        else:
            # Maelstrom's tutorial forwards a request in the client's name too.
            self.send(self.leader, body, source=self.sender)
        return None

    on_cas = on_write

    def on_read(self, body: Body) -> Body | None:
        is_local = self.flaw == 'broken' or (self.flaw == 'early-read' and self.leader == self.name)
        return self.perform(body) if is_local else self.on_write(body)
