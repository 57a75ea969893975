"""Seeded histories of queues, sets and registers for `compare --large`. They are streamed, since some have millions of lines."""

import random
from collections import deque
from collections.abc import Callable, Iterable, Iterator
from pathlib import Path
from typing import Any, Protocol

Event = tuple[int, str, str, Any]  # process, type, function, value

QUEUE_FLAWS = "duplicate", "reordered", "lost", "never enqueued", "early", "wrongly empty"


class Object(Protocol):
    def ask(self, rng: random.Random, number: int) -> tuple[str, Any]: ...
    def apply(self, f: str, value: Any, is_late: bool) -> tuple[str, Any]: ...


class Queue:
    """It grows slowly. The flaw strikes once, at the first dequeue in the last tenth that finds an element."""

    def __init__(self, flaw: str = "", values: int = 0) -> None:
        self.flaw, self.values = flaw, values
        self.inside: deque[int] = deque()
        self.last = self.newest = 0

    def ask(self, rng: random.Random, number: int) -> tuple[str, Any]:
        if rng.random() >= 0.52:
            return "dequeue", None
        self.newest = rng.randrange(self.values) if self.values else number
        return "enqueue", self.newest

    def apply(self, f: str, value: Any, is_late: bool) -> tuple[str, Any]:
        if f == "enqueue":
            self.inside.append(value)
            return "ok", value
        if is_late and self.flaw and self.inside:
            flaw, self.flaw = self.flaw, ""
            return "ok", self.wrong_result(flaw)
        if not self.inside:
            return "ok", None
        self.last = self.inside.popleft()
        return "ok", self.last

    def wrong_result(self, flaw: str) -> int | None:
        if flaw == "reordered":
            return self.inside.pop()
        if flaw == "lost":
            self.inside.popleft()
            return self.inside.popleft()
        if flaw == "another value":
            return (self.inside.popleft() + 1) % self.values
        return {"duplicate": self.last, "never enqueued": -1, "early": self.newest + 500, "wrongly empty": None}[flaw]


class Register:
    """With five values and cas, or with unique writes. A stale read returns the first value that was read."""

    def __init__(self, has_cas: bool, is_stale: bool = False) -> None:
        self.has_cas, self.is_stale = has_cas, is_stale
        self.held: int | None = None
        self.first: int | None = None

    def ask(self, rng: random.Random, number: int) -> tuple[str, Any]:
        f = rng.choice(("read", "write", "cas") if self.has_cas else ("read", "write"))
        new = rng.randrange(5) if self.has_cas else number
        return f, None if f == "read" else new if f == "write" else [rng.randrange(5), new]

    def apply(self, f: str, value: Any, is_late: bool) -> tuple[str, Any]:
        if f == "read" and is_late and self.is_stale:
            self.is_stale = False
            return "ok", self.first
        if f == "read":
            self.first = self.first or self.held
            return "ok", self.held
        if f == "cas" and self.held != value[0]:
            return "fail", value
        self.held = value[1] if f == "cas" else value
        return "ok", value


def concurrent(thing: Object, count: int, clients: int, seed: int = 1) -> Iterator[Event]:
    """In each step, a random client invokes, takes effect or completes."""
    rng = random.Random(seed)
    invoked: dict[int, tuple[str, Any]] = {}
    completions: dict[int, Event] = {}
    begun = 0
    while begun < count or invoked or completions:
        client = int(rng.random() * clients)
        if client in completions:
            yield completions.pop(client)
        elif client in invoked:
            f, value = invoked.pop(client)
            outcome, result = thing.apply(f, value, begun > 0.9 * count)
            completions[client] = client, outcome, f, result
        elif begun < count:
            begun += 1
            invoked[client] = thing.ask(rng, begun)
            yield client, "invoke", *invoked[client]


def sequential(operations: Iterable[tuple[str, Any, Any]]) -> Iterator[Event]:
    for f, argument, result in operations:
        yield 0, "invoke", f, argument
        yield 0, "ok", f, result


def late_overtake(count: int) -> Iterator[Event]:
    for n in range(count):
        yield from sequential([("enqueue", n, n), ("dequeue", None, n)])
    yield from sequential([("enqueue", -1, -1), ("enqueue", -2, -2), ("dequeue", None, -2)])


def five_values(seed: int, is_valid: bool) -> Iterator[Event]:
    """The queue is drained at the end, so that a wrong value is certain to be a violation."""
    queue = Queue("" if is_valid else "another value", values=5)
    yield from concurrent(queue, 1_000, 4, seed)
    yield from sequential(("dequeue", None, value) for value in [*queue.inside, None])


def set_with_final_read(count: int, is_valid: bool) -> Iterator[Event]:
    yield from sequential(("add", n, n) for n in range(count))
    yield from sequential([("read", None, [n for n in range(count) if is_valid or n != count // 2])])


def as_json(value: Any) -> str:
    return "null" if value is None else str(value).replace(" ", "")


def as_edn(value: Any) -> str:
    return "nil" if value is None else str(value).replace(",", "")


LINES: dict[str, Callable[[int, str, str, Any], str]] = {
    ".jsonl": lambda p, kind, f, v: f'{{"type":"{kind}","process":{p},"f":"{f}","value":{as_json(v)}}}\n',
    ".edn": lambda p, kind, f, v: f"{{:type :{kind}, :process {p}, :f :{f}, :value {as_edn(v)}}}\n",
    ".log": lambda p, kind, f, v: f"INFO  jepsen.util - {p}\t:{kind}\t:{f}\t{as_edn(v)}\n",
}


def write(events: Iterable[Event], *paths: Path) -> None:
    """Each file gets the format that its suffix names."""
    files = [(path.open("w"), LINES[path.suffix]) for path in paths]
    for event in events:
        for file, line in files:
            file.write(line(*event))
    for file, _ in files:
        file.close()
