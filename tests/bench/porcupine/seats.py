"""A model program in Python, without a preview. A booking gets the lowest free seat, or None."""

import json
import sys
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


if __name__ == "__main__":
    for line in sys.stdin:
        asked = json.loads(line)
        answer = {"state": initial(), "operations": OPERATIONS} if asked["ask"] == "start" else step(asked["state"], asked)
        print(json.dumps({"id": asked["id"], **answer}), flush=True)
