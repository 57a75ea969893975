"""A model: what a correct object does, one call at a time. Each key is an object of its own. This one is a register."""
import json
import random
import sys
from typing import Any

# FILL IN: a read changes nothing, a write returns nothing, and an update does both.
OPERATIONS = {'read': 'read', 'write': 'write', 'cas': 'write'}


def initial() -> Any:
    """FILL IN: the state before the first operation. Equal states must be equal as JSON, so sort sets."""
    return None


def step(state: Any, call: dict[str, Any]) -> dict[str, Any]:
    """FILL IN: the `state` after the call if it changes, and its `result` unless it is a write; or why it is `refused`."""
    f, value = call['f'], call['value']
    if f == 'read':
        return {'result': state}
    if f == 'write':
        return {'state': value}
    expected, new = value
    return {'state': new} if state == expected else {'refused': 'the value differs'}


def propose(chance: random.Random, number: int) -> tuple[str, Any]:
    """FILL IN: an operation for a live run, and its value. `number` counts up, and makes values unique."""
    return chance.choice([('read', None), ('write', number), ('cas', [number - chance.randint(1, 5), number])])


for line in sys.stdin:
    asked = json.loads(line)
    if asked['ask'] == 'start':
        answer = {'state': initial(), 'operations': OPERATIONS}
    elif asked['ask'] == 'step':
        answer = step(asked['state'], asked)
    else:
        seeded = random.Random(asked['seed'])
        proposed = [propose(seeded, asked['first'] + n) for n in range(asked['count'])]
        answer = {'operations': [{'f': f, 'value': value} for f, value in proposed]}
    print(json.dumps({'id': asked['id'], **answer}), flush=True)
