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


# OPTIONAL: if a check is too slow, rewrite the next two functions for your model, and then set this to True. They merge
# states that no recorded result tells apart, so that the search visits only one of them.
PREVIEW = False


def preview(operations: list[dict[str, Any]]) -> set[str]:
    """What `merge` needs to know of one key's operations. Here it is every value that one of them looks for."""
    looked_for = [op['result'] if op['f'] == 'read' else op['value'][0] for op in operations if op['f'] != 'write']
    return {json.dumps(value) for value in looked_for}


def merge(state: Any, seen: set[str]) -> Any:
    """The state itself, or one that stands for it. `step` must allow the same recorded results after both."""
    return state if json.dumps(state) in seen else {'unseen': True}


def propose(chance: random.Random, number: int) -> tuple[str, Any]:
    """FILL IN: an operation for a live run, and its value. `number` counts up, and makes values unique."""
    return chance.choice([('read', None), ('write', number), ('cas', [number - chance.randint(1, 5), number])])


for line in sys.stdin:
    asked = json.loads(line)
    if asked['ask'] == 'start':
        answer = {'state': initial(), 'operations': OPERATIONS, 'preview': PREVIEW}
    elif asked['ask'] == 'preview':
        previewed, answer = preview(asked['operations']), {}
    elif asked['ask'] == 'step':
        answer = step(asked['state'], asked)
        if asked.get('merge') and 'state' in answer:
            answer['state'] = merge(answer['state'], previewed)
    else:
        seeded = random.Random(asked['seed'])
        proposed = [propose(seeded, asked['first'] + n) for n in range(asked['count'])]
        answer = {'operations': [{'f': f, 'value': value} for f, value in proposed]}
    print(json.dumps({'id': asked['id'], **answer}), flush=True)
