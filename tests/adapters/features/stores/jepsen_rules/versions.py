"""Each version of a row identifies one value.

The rule is that of Jepsen's CrateDB test: jepsen-io/jepsen, crate/src/jepsen/crate/version_divergence.clj.
"""
import json
import sys


def one_value(operations):
    first_reads, repeated = {}, 0
    for read in operations:
        if read['f'] != 'select' or read['type'] != 'ok':
            continue
        version = read['result']['version']
        first = first_reads.setdefault((read['key'], version), read)
        repeated += first is not read
        if first['result'] != read['result']:
            return {'state': 'broken', 'why': f'version {version} has two values', 'operations': [first['id'], read['id']]}
    return {'state': 'held', 'count': repeated}


for line in sys.stdin:
    asked = json.loads(line)
    if asked['ask'] == 'start':
        answer = {'operations': {'upsert': 'write', 'select': 'read'}, 'keyed': False,
                  'properties': {'one-value': 'Each version has one value'}}
    elif asked['ask'] == 'propose':
        numbers = range(asked['first'], asked['first'] + asked['count'])
        answer = {'operations': [{'f': 'select'} if n % 3 else {'f': 'upsert', 'value': n} for n in numbers]}
    else:
        answer = {'properties': {'one-value': one_value(asked['operations'])}}
    print(json.dumps({'id': asked['id'], **answer}), flush=True)
