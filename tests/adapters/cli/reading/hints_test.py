"""Each hint that `check` prints is followed as it is printed, and has to lead to the verdict that the history deserves."""
import dataclasses
import re
import shlex

from as_a_user import ROOT, AsAUser
from histories import call, event, events, lines, read

OPTION = r"""(--[a-z-]+(?: (?:'[^']*'|(?!(?:if|operations|keys|checks|sorts|keeps|makes|takes|this)\b)[^\s;]*[^\s;:,.]))?)"""


def records(*rows):
    return lines(*({'client': 0, 'call': 10 * n + 1, 'return': 10 * n + 5, **row} for n, row in enumerate(rows)))


def put(value, **more):
    return {'op': 'put', 'key': 'x', 'value': value, **more}


def get(result, **more):
    return {'op': 'get', 'key': 'x', 'result': result, **more}


def timed(*rows):
    return events(*((*row[:4], {'time': row[4]}) for row in rows))


@dataclasses.dataclass
class Hint:
    """`says` is a pattern in which @ stands for the option to add. `fills` replaces the capitals that the user has to."""
    history: str
    says: str
    then: int
    options: str = ''
    fills: dict = dataclasses.field(default_factory=dict)
    removes: str = ''


PLAIN = [('invoke', 0, 'write', 1), ('ok', 0, 'write', 1), ('invoke', 0, 'read', None), ('ok', 0, 'read', 1)]
WRITTEN = call('write', '1') + read('1')
PAIRS = call('write', '[1 5]') + call('write', '[2 6]') + read('[1 5]').replace(':value nil', ':value [1 5]')
FLAT_CAS = call('write', '[1 5]') + call('cas', '[1 5 6]') + call('read', '[1 nil]', '[1 6]')
IN_MAPS = call('write', '{:k 1 :v 5}') + call('write', '{:k 2 :v 6}')
BACKWARDS = timed(('invoke', 0, 'write', 1, 10), ('ok', 0, 'write', 1, 20), ('invoke', 0, 'read', None, 1), ('ok', 0, 'read', None, 2))
OTHER_CLOCK = events(*((*row, {'timestamp': time}) for row, time in zip([*PLAIN[2:], *PLAIN[:2]], (30, 40, 10, 20)))).replace('0, "f": "read"', '1, "f": "read"')
UNNAMED_RESULT = call('write', '1') + read('nil', more=', :seen 1')
WRAPPED = call('write', '1') + read('{:data 1}')
TOTALS = call('add', '1', '7') + call('add', '1', '9') + read('2')
SAME_VERSION = records(put('a', version=0), put('b', version=1), put('c', version=1), get('c'))
ODD_ERROR = records(put('a'), get('a'), get(None, error='E42'))
WRITE_SKEW = (event('invoke', 'txn', '[[:r 1 nil] [:append 2 1]]') + event('invoke', 'txn', '[[:r 2 nil] [:append 1 1]]', 1) +
              event('ok', 'txn', '[[:r 1 []] [:append 2 1]]') + event('ok', 'txn', '[[:r 2 []] [:append 1 1]]', 1) +
              call('txn', '[[:r 1 nil] [:r 2 nil]]', '[[:r 1 [1]] [:r 2 [1]]]'))
QUEUED = call('enqueue', '1') + call('enqueue', '2')
TWO_LOCKS = call('acquire', ':a') + call('acquire', ':b', process=1)
PROGRAM = '''import json, sys
for line in sys.stdin:
    q = json.loads(line)
    start = {'state': 0, 'operations': {'write': 'write', 'read': 'read'}, 'keyed': False}
    step = {'state': q['value']} if q.get('f') == 'write' else {'result': q.get('state')}
    print(json.dumps({'id': q['id'], **(start if q['ask'] == 'start' else step)}), flush=True)
'''
WITH_PROGRAM = '--model-program "python3 model.py"'

ABOUT_FIELDS = [
    Hint(events(*PLAIN, names=('kind', 'client', 'op', 'value')), 'if they have other names, read the file with @', 0),
    Hint(events(*PLAIN, names=('a', 'process', 'b', 'value')), 'start from @ and fill in the capitals', 0, fills={'type=PATH': 'type=a', 'f=PATH': 'f=b'}),
    Hint(events(*PLAIN).replace('invoke', 'call'), 'if that is an invocation, read the file with @', 0),
    Hint(events(*PLAIN).replace('"ok"', '"fine"'), 'say what it means with @, where OUTCOME is one', 0, fills={'OUTCOME': 'ok'}),
    Hint(events(*PLAIN).replace('"read"', '0').replace('"write"', '1'), 'name numbered operations as in @', 0),
    Hint(WRITTEN.replace(':process', ':thread'), 'read the file with @', 0),
    Hint(events(*PLAIN, names=('type', 'process', 'f', 'blob')), 'name the one that holds it, as @', 0, fills={'NAME': 'blob'}),
    Hint(events(*((*row, {'k': 1}) for row in PLAIN)), 'read the file with @; if it is right as it is', 0),
    Hint(events(*((*row, {'k': 1}) for row in PLAIN)), 'if it is right as it is, with @', 0),
    Hint(UNNAMED_RESULT, 'read the file with @', 0),
    Hint(UNNAMED_RESULT, 'if it is right as it is, with @', 1),
    Hint(WRAPPED, 'read the file with @', 0),
    Hint(WRAPPED, 'if it is right as it is, with @', 1),
    Hint(FLAT_CAS, r'if that is \[key from to\], read the file with @', 0),
    Hint(FLAT_CAS, 'read this file without it, and with @', 0, '--independent', removes='--independent'),
    Hint(IN_MAPS + call('read', '{:k 1}', '{:k 1 :v 5}'), 'found it inside.*read the file with @', 0),
    Hint(IN_MAPS + call('read', '{:k 1}', '{:k 1 :v 6}'), 'found it inside.*read the file with @', 1),
    Hint(IN_MAPS + call('read', '{:k 1}', '5'), 'found it inside.*read the file with @', 0),
    Hint(IN_MAPS + call('cas', '{:k 1 :from 5 :to 7}') + call('read', '{:k 1}', '{:k 1 :v 7}'), 'found it inside.*read the file with @', 0),
    Hint(IN_MAPS + call('read', '{:k 1}', '{:k 1 :v 5}'), 'if it is about one object, with @', 1),
    Hint(PAIRS, r'pass @ if they are \[key value\]', 0),
    Hint(PAIRS, 'or @ if they are plain values', 1),
    Hint(call('write', '[1 5]') + call('read', '[1 5]'), 'every client value is a pair.*read the file with @', 0),
    Hint(call('write', '[1 5]') + call('read', '[1 nil]', '[2 5]'), 'correct that line; pass @', 1),
    Hint(call('write', '[1 5]') + call('read', '[1 nil]', '[1 5]') + call('ping'), 'if they change nothing, pass @', 0),
    Hint(call('store', '1') + call('load', result='1'), 'to rename operations, pass @', 0),
    Hint(call('add', '1') + call('strong-read', result='#{}'), 'to rename operations, pass @', 1, '--model set-full'),
    Hint(call('store', '1') + read('1'), 'rename it with @', 0, WITH_PROGRAM, {'NAME=WORD': 'write=store'}),
    Hint(records({**put(1), 'op': 'write'}, {**get(1), 'op': 'read', 'key': 'y'}), 'as part of the value, and pass @', 0, WITH_PROGRAM),
    Hint(records(put('a'), get('a')).replace('"client": 0, ', ''), 'name their field with @', 0, '--consistency sequential', {'PATH': 'key'}),
    Hint('1,2,0,put,x,a\n3,4,0,get,x,a\n', 'by their positions, as in @', 0),
    Hint('call,start,return,op,value\n' + ''.join(f'{n}0,{n}0,{n}5,{f},a\n' for n, f in enumerate(['put', 'get'] * 4, 1)), 'say which one: @', 0),
    Hint('call,return,thing,value\n1,2,put,a\n3,4,get,a\n', 'name it: @', 0, fills={'COLUMN': 'thing'}),
    Hint('start_ms,duration,op,value\n1,2,put,a\n5,2,get,a\n', 'pass @, where UNIT', 0, fills={'UNIT': 'ms'}),
    Hint(records(put('a', status='E1'), get('a')), 'say what it means with @, where OUTCOME is ok', 0, fills={'OUTCOME': 'info'}),
    Hint(call('put', '"a"').replace(':value', ':key "x", :value') + call('cas', '["a" "b"]').replace(':value', ':key "x", :value'), 'try @', 0),
]

ABOUT_ORDER = [
    Hint(BACKWARDS.replace('"time": 20', '"time": 0'), 'if the order of lines is right, read the file with @', 1),
    Hint(timed(('invoke', 0, 'write', 1, 10), ('invoke', 0, 'read', None, 30), ('ok', 0, 'write', 1, 20), ('ok', 0, 'read', 1, 40)),
         'the order of lines is not, pass @', 0),
    Hint(BACKWARDS.replace(', "time": 20', ''), 'to sort by; @', 1),
    Hint(OTHER_CLOCK, 'if that is the time, read the file with @', 0),
    Hint(OTHER_CLOCK, 'if the order of lines is right, with @', 1),
]

ABOUT_OUTCOMES = [
    Hint(read(':none') + WRITTEN, 'stands for a missing value, pass @.*then the history passes', 0),
    Hint(read(':none') + WRITTEN, 'stands for a missing value, pass @.*then the history passes', 0, '--consistency sequential'),
    Hint(WRITTEN + read(':timeout'), 'or pass @ with the path of the result', 0, fills={'PATH': 'value'}),
    Hint(WRITTEN + read('nil', kind='fail', more=', :error :key-does-not-exist'), 'not checked; @ checks them.*pass that option', 1),
    Hint(records(put('a'), get('a'), get(None, ok=False)), 'not checked; @ checks them.*pass that option', 1),
    Hint(ODD_ERROR, 'if so, pass @', 1),
    Hint(ODD_ERROR, 'if not, pass @', 0),
    Hint(records(get('', found=True), put('a'), get('a')), 'if the flag means something else, pass @', 0, fills={'FLAG': 'found'}),
    Hint(WRITTEN + read('1', more=', :found false'), 'if so, pass @', 1),
    Hint(WRITTEN + read('1', more=', :found false'), 'if not, pass @', 0),
    Hint(records(put('a', status='ok'), put('b', status='failed'), get('b', status='ok')), 'read them as info with @', 0,
         '--fields call=call,return=return,process=client,f=op,key=key,value=value,result=result,status=status'),
    Hint(WRITTEN + call('cas', '[1 2]', kind='fail'), 'if that is why they failed, pass @', 1),
    Hint(WRITTEN + read('nil'), r'any value \(1\); @', 1, '--nil-read unknown'),
    Hint(WRITTEN + call('cas', '[1 2]', kind='fail', more=', :error :nope'), 'if so, pass @', 1),
    Hint(call('write', '{:x 1}') + call('read', '{:x nil}', '{:x 1}') + read('nil'), 'a value that is not known, pass @', 0),
    Hint(call('txn', '[[:w 1 1] [:w 2 1]]') + call('txn', '[[:r 1 nil] [:r 2 nil]]', '[[:r 1 1]]'), 'such reads unchecked, pass @', 0),
    Hint(call('get') + call('put', '"v"') + call('delete') + call('get', result='""'), 'if both stand for a missing key, pass @', 0),
]

ABOUT_MODELS = [
    Hint(read('4') + WRITTEN, 'there before the test, pass @', 0),
    Hint(read('"four"') + WRITTEN, 'there before the test, pass @', 0),
    Hint(read(':four') + WRITTEN, 'before the test, pass @', 0, '--consistency sequential'),
    Hint(call('txn', '[[:r 1 nil]]', '[[:r 1 4]]') + call('txn', '[[:w 1 5]]') + call('txn', '[[:r 1 nil]]', '[[:r 1 5]]'),
         'before the test, pass @', 0),
    Hint(call('enqueue', '1') + call('enqueue', '2', ':full') + call('dequeue', result='1'), 'or pass @ if that answer means', 0, fills={'N': '1'}),
    Hint(call('write', 'false', 'nil') + call('write', '1', 'false') + read('1'), 'or pass @ if that is the value that was replaced', 0),
    Hint(call('write', '1', '7') + call('write', '2', '8') + read('2'), r'and so on \(@|8 \(@', 1),
    Hint(call('write', '1', 'nil') + read('1') + call('delete', result='1'), 'leave these answers out with @', 0, '--returns previous'),
    Hint(QUEUED + call('dequeue', result='1'), 'greatest element first; with @', 0, '--model priority-queue'),
    Hint(QUEUED + call('dequeue', result='2'), 'least element first; without --least-first', 0, '--model priority-queue --least-first',
         removes='--least-first'),
    Hint(TOTALS, 'if the answers are the new totals, pass @', 1),
    Hint(WRITTEN + call('delete', result='true') * 2, 'whether or not the key was there, pass @', 0),
    Hint(QUEUED + call('dequeue', kind='fail') + call('dequeue', result='1'), 'what fail means, pass @', 1),
    Hint(TWO_LOCKS, 'If the value names the lock, pass @: then', 0),
    Hint(TWO_LOCKS + call('release', ':a', process=1), 'if the value names the lock, pass @;', 0),
    Hint(call('add', '3') + call('add', '4') + call('fetch_add', '1', '7'), 'if they return nothing, pass @', 0),
    Hint(call('cas', '[5 2]', 'false') + read('1'), 'such as no error, pass @', 1, '--initial 1'),
    Hint(TOTALS, 'if they are no totals, pass @', 0),
    Hint(SAME_VERSION, 'needs the current version, pass @', 1),
    Hint(SAME_VERSION, 'to check the values alone, pass @', 0),
    Hint(records(put('a', rev=0), get('a')), 'or name its field: @', 0, '--model versioned-kv', {'PATH': 'rev'}),
    Hint(call('write', '[nil 3]', '[1 3]') + call('write', '[nil 4]', '[1 4]') + call('read', '[nil nil]', '[1 4]'),
         'two different changes.*to check the values alone, pass @', 0),
    Hint(call('write', '[7 [nil 3]]', '[7 [1 3]]') + call('write', '[7 [nil 4]]', '[7 [2 4]]') + call('read', '[7 [nil nil]]', '[7 [1 4]]'),
         'two different changes.*to check the values alone, pass @', 0),
    Hint(call('transfer', '{:from 0 :to 1 :amount 1}') + read('{0 4 1 1}') * 2, 'from the first read; @', 1, '--model bank-total', {'gives': '6'}),
    Hint(call('add', '1') + call('remove', '1', process=1) + read('#{1}'), 'belong in the final reads.*?; @', 1, '--model set-full'),
    Hint(WRITE_SKEW, 'To check the former, use @', 0, '--consistency repeatable-read'),
    Hint(call('txn', '[[:w 1 1]]') * 2 + call('txn', '[[:r 1 nil]]', '[[:r 1 1]]'), 'write each value to a key once, or use @', 0, '--model txn'),
    Hint(event('ok', 'txn', '[[:append 1 1]]') + event('ok', 'txn', '[[:r 1 [1]]]'), 'name a level that does not, as in @', 0),
    Hint(call('txn', '[[:append 1 1]]') + call('txn', '[[:append 1 2]]', process=1) + call('txn', '[[:r 1 nil]]', '[[:r 1 [1]]]', process=2),
         'not checked: durability.*?; @', 1, '--consistency serializable'),
]

HINTS = ABOUT_FIELDS + ABOUT_ORDER + ABOUT_OUTCOMES + ABOUT_MODELS

# How the sources offer an option: by its name, or with a place for a mapping.
OFFER = re.compile(r'\b(pass|use|try|with|as in|as) --[a-z]|[;:] --[a-z]|'
                   r'\b(pass|read the file with|means with|info with|field with|start from)( \{\}| $)')
# These ask for a program or a model of the user's choice, or are printed when a history is written.
NOT_OFFERS = ('--model-program', '--model adds', 'keys are written into the values', 'be used with', 'as with --independent',
              'with --independent every', 'name one with --', 'choose it with --model', 'check them with --together')


def offers_in_sources():
    """Each text with an offer, as a pattern."""
    for top in ('history', 'checker', 'adapters/cli/check'):
        for path in sorted((ROOT / top).rglob('*.?pp')):
            code = re.sub(r'^\s*//.*', '', path.read_text(), flags=re.M)
            for run in re.findall(r'(?:"(?:\\.|[^"\\\n])*"\s*)+', code):
                text = ''.join(re.findall(r'"((?:\\.|[^"\\\n])*)"', run)).replace('\\n', ' ').replace('\\"', '"')
                if OFFER.search(text) and path.name != 'verify_command.cpp' and not any(part in text for part in NOT_OFFERS):
                    yield text


class Hints(AsAUser):
    def check(self, options):
        self.sh(f'faultline check {options}', None)
        self.heard.append(' '.join(self.said.split()))
        return self.heard[-1]

    def follow(self, hint):
        self.write('h', hint.history)
        said = self.check(f'h {hint.options}')
        found = re.search(hint.says.replace('@', OPTION), said)
        self.assertIsNotNone(found, said)
        added = next((group for group in found.groups() if group), '')
        for capitals, word in hint.fills.items():
            added = added.replace(capitals, word)
        kept = shlex.split(hint.options.replace(hint.removes, ''))
        if (name := added.partition(' ')[0]) in kept:
            del kept[kept.index(name):kept.index(name) + 2]
        self.sh(f'faultline check h {shlex.join(kept)} {added}', hint.then)

    def follow_those_of_several_steps(self):
        self.write('a', timed(('invoke', 0, 'write', 1, 1), ('ok', 0, 'write', 1, 2)))
        self.write('b', timed(('invoke', 0, 'read', None, 3), ('ok', 0, 'read', 1, 4)))
        self.sh('faultline check a b ' + re.search('parts of one, pass ' + OPTION, self.check('a b'))[1])

        self.write('h', records(put('a', acked=True), put('b', acked=False), get('a', acked=True)))
        self.assertIn('pass --fields FILE', self.check('h'))
        proposal = self.said.partition('FILE:\n')[2].replace('put.OUTCOME.acked=false', 'put.info.acked=false')
        self.write('mapping', re.sub(r'(?m)^.*OUTCOME.*$', '', proposal))
        self.sh('faultline check h --fields mapping')

        self.write('h', ABOUT_ORDER[1].history)
        self.sh('cat h | faultline check - ' + re.search('not in order, ' + OPTION, self.check('- < h'))[1])

    def test_every_hint_leads_to_a_verdict(self):
        self.heard = []
        self.write('model.py', PROGRAM)
        for hint in HINTS:
            with self.subTest(hint.says):
                self.follow(hint)
        self.follow_those_of_several_steps()

        def was_heard(text):
            pattern = '.*'.join(re.escape(' '.join(part.split())) for part in text.split('{}'))
            return any(re.search(pattern, said) for said in self.heard)

        offers = list(offers_in_sources())
        self.assertGreater(len(offers), 40)
        self.assertEqual([text for text in offers if not was_heard(text)], [], 'add a Hint for each of these')
