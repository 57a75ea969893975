"""A key-value server on a small Raft (Ongaro and Ousterhout 2014, figure 2), as somebody's own system might be.

usage: server.py INDEX CLIENT_ADDRESS DIRECTORY PEER/CLIENT…

Clients send lines over TCP (`read K`, `write K V`, `cas K FROM TO`, `delete K`, `role`, `status`), or the same as HTTP requests for /write/K/V. Peers use datagrams.
PLANT in the environment plants a bug: local-reads, leader-reads, unstored-vote, early-ack. PATIENT names a node that never stands for election.
"""
import asyncio
import json
import os
import random
import sys
import time

PLANT = os.environ.get('PLANT')
ME = int(sys.argv[1])
PEERS, CLIENTS = ({n: entry.split('/')[side] for n, entry in enumerate(sys.argv[4:], 1)} for side in (0, 1))
MAJORITY = len(PEERS) // 2 + 1


def address(text):
    host, port = text.split(':')
    return host, int(port)


class Journal:
    """A record a line; one that was torn is skipped."""

    def __init__(self, name):
        self.file = open(os.path.join(sys.argv[3], name), 'a+b', buffering=0)
        os.fsync(self.file.fileno())

    def records(self):
        self.file.seek(0)
        for line in self.file.read().split(b'\n'):
            try:
                yield json.loads(line.decode())['record']
            except (ValueError, TypeError):
                pass

    def add(self, *record):
        self.file.write(b'\n' + json.dumps({'record': record}).encode() + b'\n')
        os.fsync(self.file.fileno())


class Node(asyncio.DatagramProtocol):
    def __init__(self):
        self.vote_file, self.log_file = Journal('vote'), Journal('log')
        self.term, self.voted = [(0, None), *self.vote_file.records()][-1]
        self.log = [[0, ['read', '']]]
        for index, entries in self.log_file.records():
            self.log[index:] = entries
        self.role, self.leader, self.commit = 'follower', None, 0
        self.data, self.waiting = {}, {}
        self.wait()

    def connection_made(self, transport):
        self.transport = transport

    def wait(self):
        self.timeout = time.monotonic() + random.uniform(0.3, 0.6)

    def send(self, to, kind, *fields):
        self.transport.sendto(json.dumps([kind, ME, self.term, *fields]).encode(), address(PEERS[to]))

    def vote(self, term, candidate):
        self.term, self.voted = term, candidate
        self.vote_file.add(term, None if PLANT == 'unstored-vote' else candidate)

    def store(self, index, entries):
        self.log_file.add(index, entries)
        self.log[index:] = entries

    def last(self):
        return [self.log[-1][0], len(self.log)]

    def tick(self):
        # A candidate that has heard of nobody keeps its term.
        is_due = self.role == 'follower' or self.role == 'candidate' and len(self.votes) > 1
        if is_due and time.monotonic() > self.timeout and os.environ.get('PATIENT') != str(ME):
            self.role, self.leader, self.votes = 'candidate', None, {ME: True}
            self.vote(self.term + 1, ME)
            self.wait()
        for peer in PEERS.keys() - {ME}:
            if self.role == 'candidate':
                self.send(peer, 'ask', self.last())
            elif self.role == 'leader':
                at = self.next[peer]
                self.send(peer, 'append', at, self.log[at - 1][0], self.log[at:at + 500], self.commit)

    def datagram_received(self, data, _):
        kind, sender, term, *fields = json.loads(data)
        if term > self.term:
            self.role, self.leader = 'follower', None
            self.vote(term, None)
        if term == self.term:
            getattr(self, 'on_' + kind)(sender, *fields)
        elif kind in ('ask', 'append'):
            self.send(sender, 'vote', False)

    def on_ask(self, sender, last):
        if self.voted is None and last >= self.last():
            self.vote(self.term, sender)
            self.wait()
        self.send(sender, 'vote', self.voted == sender)

    def on_vote(self, sender, granted):
        if self.role != 'candidate':
            return
        self.votes[sender] = granted
        if sum(self.votes.values()) >= MAJORITY:
            self.role, self.leader = 'leader', ME
            self.next, self.match = dict.fromkeys(PEERS, len(self.log)), dict.fromkeys(PEERS, 0)
            self.propose(['read', ''])

    def on_append(self, sender, at, term_before, entries, commit):
        self.role, self.leader = 'follower', sender
        self.wait()
        if at > len(self.log) or self.log[at - 1][0] != term_before:
            return self.send(sender, 'appended', False, len(self.log) if at > len(self.log) else max(1, at - 100))
        if [entry[0] for entry in self.log[at:at + len(entries)]] != [entry[0] for entry in entries]:
            self.store(at, entries)
        self.apply(min(commit, at + len(entries) - 1))
        self.send(sender, 'appended', True, at + len(entries))

    def on_appended(self, sender, fits, following):
        if self.role != 'leader':
            return
        self.next[sender] = following
        if fits:
            self.match[sender] = max(self.match[sender], following - 1)
            agreed = sorted(self.match.values())[-MAJORITY]
            if self.log[agreed][0] == self.term:
                self.apply(agreed)

    def propose(self, command):
        self.store(len(self.log), [[self.term, command]])
        self.match[ME] = len(self.log) - 1
        self.tick()

    def apply(self, commit):
        while self.commit < commit:
            self.commit += 1
            term, command = self.log[self.commit]
            result = self.perform(*command)
            if waiter := self.waiting.pop((self.commit, term), None):
                waiter.set_result(result)

    def perform(self, f, key, *values):
        if f == 'read':
            return 'ok ' + self.data.get(key, 'null')
        if f == 'delete':
            self.data.pop(key, None)
            return 'ok null'
        if f == 'cas' and self.data.get(key) != values[0]:
            return 'no differs'
        self.data[key] = values[-1]
        return 'ok null'

    async def answer(self, command):
        if command == ['role']:
            return 'ok ' + self.role
        if command == ['status']:
            members = [{'id': f'n{n}', 'address': address} for n, address in CLIENTS.items()]
            return 'ok ' + json.dumps({'id': f'n{ME}', 'role': self.role, 'term': self.term, 'applied': self.commit, 'members': members})
        if PLANT == 'leader-reads' and command[0] == 'read' and self.role == 'leader':
            return self.perform(*command)
        if PLANT == 'local-reads' and command[0] == 'read':
            return self.perform(*command)
        if self.role != 'leader':
            return 'no leader'
        waiter = self.waiting[len(self.log), self.term] = asyncio.Future()
        self.propose(command)
        return 'ok null' if PLANT == 'early-ack' and command[0] == 'write' else await waiter

    async def serve(self, reader, writer):
        while words := (await reader.readline()).decode().split():
            if words[-1] != 'HTTP/1.1':
                writer.write((await self.answer(words)).encode() + b'\n')
                continue
            await reader.readuntil(b'\r\n\r\n')
            said = await self.answer(words[1].split('/')[1:])
            elsewhere = f'307 -\r\nLocation: http://{CLIENTS[self.leader]}{words[1]}' if self.leader else '503 -'
            status = {'no differs': '409 -', 'no leader': elsewhere}.get(said, '200 -')
            writer.write(f'HTTP/1.1 {status}\r\nContent-Length: {len(said) - 3}\r\n\r\n{said[3:]}'.encode())
        writer.close()


async def main():
    _, node = await asyncio.get_running_loop().create_datagram_endpoint(Node, address(PEERS[ME]))
    await asyncio.start_server(node.serve, *address(sys.argv[2]))
    while True:
        node.tick()
        await asyncio.sleep(0.05)


asyncio.run(main())
