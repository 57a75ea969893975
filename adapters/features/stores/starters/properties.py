"""Your own rules about a whole history. They are checked beside the built-in model of the workload.

An operation has: id, process, node, f, key, value, type (ok, fail or info), result, error, during_fault and extra.
A fault has: kind, nodes and value. Both have start and end, which are positions in the history, and start_time and
end_time in nanoseconds. Both lists are sorted by start.
"""
import json
import sys
from typing import Any

Json = dict[str, Any]
SETTLING_TIME = 30 * 10**9


def keys_stay(operations: list[Json], _faults: list[Json]) -> Json:
    """A written key is never read as missing"""
    first_writes: dict[str, Json] = {}
    reads = 0
    for op in sorted((op for op in operations if op['type'] == 'ok'), key=lambda op: int(op['end'])):
        write = first_writes.get(op['key'])
        if op['f'] == 'write' and not write:
            first_writes[op['key']] = op
        elif op['f'] == 'read' and write and write['end'] < op['start']:
            reads += 1
            if op['result'] is None:
                return {'state': 'broken', 'why': f'{op["key"]} is missing', 'operations': [write['id'], op['id']]}
    return {'state': 'held', 'count': reads}


def timeouts_need_a_fault(operations: list[Json], faults: list[Json]) -> Json:
    """Operations time out only around a fault"""
    for op in operations:
        if op['type'] != 'info' or op['during_fault']:
            continue
        if op['start_time'] is None:
            return {'state': 'unknown', 'why': 'the history has no times'}
        if not any(0 <= op['start_time'] - fault['end_time'] <= SETTLING_TIME for fault in faults):
            return {'state': 'broken', 'why': f'a {op["f"]} got no answer', 'operations': [op['id']]}
    return {'state': 'held'}


# FILL IN: your rules. The name identifies a finding, and the docstring is the claim that reports print.
RULES = {'keys-stay': keys_stay, 'timeouts-need-a-fault': timeouts_need_a_fault}

for line in sys.stdin:
    asked = json.loads(line)
    if asked['ask'] == 'start':
        properties: Json = {name: rule.__doc__ for name, rule in RULES.items()}
    else:
        properties = {name: rule(asked['operations'], asked['faults']) for name, rule in RULES.items()}
    print(json.dumps({'id': asked['id'], 'properties': properties}), flush=True)
