"""Short histories as text, in EDN and JSON."""
import json


def event(kind, f, value='nil', process=0, more=''):
    return f'{{:type :{kind}, :process {process}, :f :{f}, :value {value}{more}}}\n'


def call(f, argument='nil', result='', kind='ok', process=0, more=''):
    return event('invoke', f, argument, process) + event(kind, f, result or argument, process, more)


def read(result, **others):
    return call('read', result=result, **others)


def lines(*objects):
    return ''.join(json.dumps(one) + '\n' for one in objects)


def events(*rows, names=('type', 'process', 'f', 'value')):
    """Each row is (type, process, f, value), perhaps with a dictionary of further fields."""
    return lines(*({**dict(zip(names, row[:4])), **dict(*row[4:])} for row in rows))
