"""A decoder: it turns the bytes between two nodes into messages. This one reads lines like `RequestVote term=2 id=1`."""
import base64
import json
import sys
from typing import Any

Message = dict[str, Any]


def first_message(unread: bytearray) -> tuple[Message, int] | None:
    """FILL IN: the first message and its size in bytes, or None if it is incomplete.

    Name the fields as the Raft paper does. If a reply comes back on the connection of its request, also give each a
    `role`, 'request' or 'reply', and the same integer `call`.
    """
    end = unread.find(b'\n')
    if end < 0:
        return None
    name, *pairs = unread[:end].decode().split()
    body = {key: json.loads(value) for key, value in (pair.split('=', 1) for pair in pairs)}
    return {'name': name, 'body': body}, end + 1


class Connection:
    """The unread bytes of both directions. `forth` is the one from the node that opened the connection."""

    def __init__(self) -> None:
        self.unread = {True: bytearray(), False: bytearray()}
        self.has_failed = False

    def read(self, forth: bool, data: bytes) -> dict[str, Any]:
        messages: list[Message] = []
        if self.has_failed:
            return {'messages': messages}
        unread = self.unread[forth]
        unread += data
        try:
            while found := first_message(unread):
                message, size = found
                messages.append(message)
                del unread[:size]
        except ValueError as error:
            # Never skip bytes silently: a missing vote would look like a leader without a majority.
            self.has_failed = True
            return {'messages': messages, 'problem': f'decoder.py cannot read a message: {error}'}
        return {'messages': messages}


def main() -> None:
    connections: dict[int, Connection] = {}
    for line in sys.stdin:
        request = json.loads(line)
        answer: dict[str, Any] = {'messages': []}
        if request.get('closed'):
            connections.pop(request['connection'], None)
        else:
            connection = connections.setdefault(request['connection'], Connection())
            answer = connection.read(request['forth'], base64.b64decode(request['bytes']))
        print(json.dumps(answer), flush=True)


if __name__ == '__main__':
    main()
