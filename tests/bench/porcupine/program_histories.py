"""Histories of the models in programs/models.go and seats.py.

They are valid by construction, or have one wrong result near the end.
"""

import json
import random
from typing import Any

import seats


class AppendOnlyList:
    def __init__(self, rng: random.Random) -> None:
        self.rng = rng
        self.elements: list[int] = []

    def choose(self, _client: int, number: int) -> tuple[str, int | None]:
        if number % 120 == 0:
            return "trim", None
        return ("append", number) if self.rng.random() < 0.5 else ("read", None)

    def perform(self, _client: int, f: str, value: Any) -> Any:
        if f == "read":
            return self.elements
        self.elements = self.elements + [value] if f == "append" else self.elements[-1:]
        return value

    def falsified(self, f: str, result: Any) -> Any:
        """A read that has lost an element, or None."""
        return result[:1] + result[2:] if f == "read" and len(result) > 20 else None

    def background(self) -> list[tuple[str, int]]:
        return []


class Semaphore:
    """A token may expire once 30 more operations have been performed. One holder in 20 never releases it."""

    def __init__(self, rng: random.Random) -> None:
        self.rng = rng
        self.last = self.performed = 0
        self.held: set[int] = set()
        self.token_of: dict[int, int] = {}
        self.expiring_at: dict[int, int] = {}

    def choose(self, client: int, _number: int) -> tuple[str, int | None]:
        token = self.token_of.pop(client, None)
        return ("release", token) if token and self.rng.random() < 0.95 else ("acquire", None)

    def perform(self, client: int, f: str, value: Any) -> Any:
        self.performed += 1
        if f == "release":
            was_held = value in self.held
            self.held.discard(value)
            return int(was_held)
        if len(self.held) == 2:
            return 0
        self.last += 1
        self.held.add(self.last)
        self.token_of[client] = self.last
        self.expiring_at[self.performed + 30] = self.last
        return self.last

    def falsified(self, f: str, result: Any) -> Any:
        """A token that was given out before, or None."""
        return result - 5 if f == "acquire" and result else None

    def background(self) -> list[tuple[str, int]]:
        """The operations that begin now and never complete."""
        token = self.expiring_at.pop(self.performed, None)
        self.held.discard(token)
        return [("expire", token)] if token else []


class Seats:
    def __init__(self, rng: random.Random) -> None:
        self.rng = rng
        self.plan = seats.initial()

    def choose(self, _client: int, number: int) -> tuple[str, int | None]:
        guest = self.rng.choice([guest for guest in self.plan if guest] or [number])
        return self.rng.choice([("book", number), ("cancel", guest), ("plan", None)])

    def perform(self, _client: int, f: str, value: Any) -> Any:
        answer = seats.step(self.plan, {"f": f, "value": value})
        self.plan = answer.get("state", self.plan)
        return answer["result"]

    def falsified(self, f: str, result: Any) -> Any:
        """A plan that shows the first guest of all, or None."""
        return [1, *result[1:]] if f == "plan" else None

    def background(self) -> list[tuple[str, int]]:
        return []


def history(model: str, count: int, clients: int, is_valid: bool) -> str:
    """JSON lines. In each step, a random client invokes, takes effect or completes."""
    rng = random.Random(1)
    system = AppendOnlyList(rng) if model == "list" else Semaphore(rng) if model == "semaphore" else Seats(rng)
    events: list[tuple[str, int, str, Any]] = []
    invoked: dict[int, tuple[str, Any]] = {}
    performed: dict[int, tuple[str, Any]] = {}
    number, must_lie = 0, not is_valid
    while number < count or invoked or performed:
        client = rng.randrange(clients)
        if client in performed:
            events.append(("ok", client, *performed.pop(client)))
        elif client in invoked:
            f, value = invoked.pop(client)
            result = system.perform(client, f, value)
            if must_lie and number > 0.8 * count and (wrong := system.falsified(f, result)) is not None:
                result, must_lie = wrong, False
            performed[client] = f, result
            events += [("invoke", clients + token, name, token) for name, token in system.background()]
        elif number < count:
            number += 1
            invoked[client] = system.choose(client, number)
            events.append(("invoke", client, *invoked[client]))
    return "".join(json.dumps(dict(zip(("type", "process", "f", "value"), event))) + "\n" for event in events)
