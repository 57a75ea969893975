"""A model in Python, which `compare` puts into the starter. A booking gets the lowest free seat, or None."""

from typing import Any

SEATS = 12
OPERATIONS = {"book": "update", "cancel": "update", "plan": "read"}


def initial() -> Any:
    return [None] * SEATS


def step(state: Any, call: dict[str, Any]) -> dict[str, Any]:
    if call["f"] == "plan":
        return {"result": state}
    holder, new_holder = (None, call["value"]) if call["f"] == "book" else (call["value"], None)
    if holder not in state:
        return {"result": None}
    seat = state.index(holder)
    return {"state": [*state[:seat], new_holder, *state[seat + 1:]], "result": seat}
