"""Histories with known verdicts, in random layouts with invented names. Each gets its verdict or a refusal, and
following the refusal leads to the verdict."""
import collections
import csv
import io
import json
import os
import random
import re
import subprocess

from as_a_user import FAULTLINE, AsAUser


def operations(rng, is_valid):
    """One after the other, on one key. The first cas succeeds. An invalid store applies a cas that it has refused."""
    held, made = 'v0', [{'op': 'put', 'value': 'v0'}]
    kinds = ['swap', *rng.choices(['put', 'get', 'swap', 'refuse'], k=rng.randrange(8)), 'refuse' if is_valid else 'lie', 'get']
    for n, kind in enumerate(kinds, 1):
        if kind == 'get':
            made.append({'op': 'get', 'result': held})
        elif kind == 'put':
            made.append({'op': 'put', 'value': f'v{n}'})
        else:
            made.append({'op': 'cas', 'expected': 'v0' if kind == 'refuse' else held, 'value': f'v{n}', 'done': kind == 'swap'})
        held = held if kind in ('get', 'refuse') else f'v{n}'
    return made


def file_text(rows, form):
    if form != 'csv':
        return ''.join(json.dumps(row) + '\n' for row in rows)
    out = io.StringIO()
    table = csv.DictWriter(out, list(dict.fromkeys(name for row in rows for name in row)))
    table.writeheader()
    table.writerows(rows)
    return out.getvalue()


def spelled(word, form):
    if word is None or (word == '' and form == 'csv'):
        return 'nil'
    return word if word and isinstance(word, str) else json.dumps(word)


class Layout:
    options = ()

    def __init__(self, rng):
        def invented():
            return ''.join(rng.choices('bcdfghklmpqvxz', k=6))
        self.yes, self.no = rng.choice([(True, False), (False, True), (1, 0), (0, 1), (200, 412), (invented(), invented()), ('ok', invented()),
                                        ('', invented())])
        self.name = rng.choice([invented(), 'swapped', 'success']) if self.yes is True else invented()
        self.omits_false, self.fills_all = rng.random() < 0.5, rng.random() < 0.3 and self.name != 'success'
        self.form = rng.choice(['flat', 'nested', 'csv', 'events'])
        self.noise = invented()

    def mark(self, operation):
        if 'done' not in operation and not self.fills_all:
            return {}
        word = (self.yes if operation['done'] else self.no) if 'done' in operation else type(self.yes)()
        return {} if self.omits_false and not word else {self.name: word}

    def rows(self, n, operation):
        asked = {'key': 'k'} | {name: operation[name] for name in ('op', 'expected', 'value') if name in operation}
        answer = self.mark(operation) | ({'result': operation['result']} if 'result' in operation else {})
        envelope = {'client': n % 2, 'call': 100 + 10 * n, 'return': 105 + 10 * n, self.noise: 1000 + n}
        if self.form == 'events':
            value = [asked['expected'], asked['value']] if 'expected' in asked else asked.get('value')
            event = {'type': 'invoke', 'process': n % 2, 'f': asked['op'], 'key': 'k', 'value': value}
            return [event, event | {'type': 'ok', 'value': operation.get('result', value)} | self.mark(operation)]
        return [envelope | ({'input': asked, 'output': answer} if self.form == 'nested' else asked | answer)]

    def text(self, made):
        return file_text([row for n, operation in enumerate(made) for row in self.rows(n, operation)], self.form)

    def role_of(self, _):
        return 'ignore'

    def outcome_of(self, f, name, word):
        refusal = 'nil' if self.omits_false and not self.no else spelled(self.no, self.form)
        return 'fail' if f == 'cas' and name in (self.name, '') and word == refusal else None

    def entry(self):
        word = 'nil' if self.omits_false and not self.no else json.dumps(self.no)
        return f'cas.fail.{"output." if self.form == "nested" else ""}{self.name}={word}'


def timed_out_operations(rng, is_valid):
    """One after the other, on two keys. Some get no answer. An invalid store ends with a stale read."""
    held, made = {}, []
    steps = [('put', 'a', True), ('put', 'b', True), ('get', 'a', True), ('get', 'b', True)]
    steps += [(rng.choice(['put', 'get']), rng.choice('ab'), rng.random() < 0.7) for _ in range(rng.randrange(20))]
    for n, (f, key, is_answered) in enumerate([*steps, ('put', 'a', True), ('get', 'a', True)]):
        made.append({'op': f, 'key': key, 'answered': is_answered})
        if f == 'put':
            made[-1]['value'] = f'v{n}'
            held[key] = f'v{n}' if is_answered or rng.random() < 0.5 else held[key]
        elif is_answered:
            made[-1]['result'] = held[key]
    if not is_valid:
        made[-1]['result'] = 'v0'
    return made


class RenamedLayout:
    """Records whose key, argument, result and outcome may each have an invented name, beside a field that means nothing."""

    options = ()

    def __init__(self, rng):
        def invented():
            return ''.join(rng.choices('bcdfghklmpqvxz', k=6))
        self.rng = rng
        self.names = {role: rng.choice([role, invented()]) for role in ('key', 'value', 'result')}
        self.yes, self.no = rng.choice([(True, False), (True, None), (False, True), (0, 1), (200, 504), (invented(), invented()), ('', invented())])
        self.flag = rng.choice([invented(), 'ok']) if self.yes is True else invented()
        self.noise, self.noises = invented(), rng.choice([[True, False], ['p', 'q', 'r'], range(1000, 9000)])
        self.fills_all, self.form = rng.random() < 0.5, rng.choice(['flat', 'nested', 'wrapped', 'csv'])

    def text(self, made):
        rows = []
        for n, operation in enumerate(made):
            key, asked, answer = ({name: operation.get(role, '')} if role in operation or self.fills_all else {} for role, name in self.names.items())
            answer[self.flag] = self.yes if operation['answered'] else self.no
            envelope = {'client': n % 3, 'call': 10 + 10 * n, 'return': 15 + 10 * n, 'op': operation['op'], self.noise: self.rng.choice(self.noises)}
            fields = {'nested': key | {'input': asked, 'output': answer}, 'wrapped': {'input': key | asked, 'output': answer}}
            rows.append(envelope | fields.get(self.form, key | asked | answer))
        return file_text(rows, self.form)

    def role_of(self, name):
        return next((role for role, own in self.names.items() if own == name), 'ignore')

    def outcome_of(self, _, name, word):
        return 'info' if name in (self.flag, '') and word == spelled(self.no, self.form) else None


def mixed_operations(rng, is_valid):
    """Any change may be refused or get no answer. An invalid store ends with a stale read, or applies a refused change."""
    values = iter(rng.sample(range(2, 190), 40) if rng.random() < 0.5 else [f'v{n}' for n in range(40)])
    changes = rng.choice([['write'], ['write', 'cas']])
    steps = [('write', 'ok'), ('read', 'ok')]
    steps += [(rng.choice([*changes, 'read']), rng.choice(['ok', 'ok', 'fail', 'info'])) for _ in range(rng.randrange(25))]
    steps += [(rng.choice(changes), rng.choice(['ok', 'fail'])), ('read', 'ok')]
    held, made = None, []
    for f, outcome in steps:
        made.append({'op': f, 'outcome': 'info' if (f, outcome) == ('read', 'fail') else outcome})
        if f == 'cas':
            made[-1]['expected'] = held
        if f != 'read':
            made[-1]['value'] = next(values)
            held = made[-1]['value'] if outcome == 'ok' or (outcome == 'info' and rng.random() < 0.5) else held
        if outcome == 'ok':
            made[-1]['result'] = held
    if not is_valid:
        made[-1]['result'] = made[-2]['value'] if made[-2]['outcome'] == 'fail' else made[0]['value']
    return made


MEANINGLESS = ['qa', 'qb', 'qc', 'qd', 'qe']
MISLEADING = ['applied', 'attempt', 'failed', 'leader', 'prev', 'region', 'server', 'want']


class OpaqueLayout:
    """Records, or events of the types call and return. The outcome is in an unread field, and the values may be."""

    def __init__(self, rng, names=MEANINGLESS):
        self.rng = rng
        self.flag, self.noise, *others = rng.sample(names, 5)
        self.has_events = rng.random() < 0.5
        self.names = {role: rng.choice([role, name]) for role, name in zip(('value', 'expected', 'result'), others)}
        words = rng.choice([('ok', 'fail', 'timeout'), (True, False, None), (0, 9, 14), (200, 409, 504), ('A', 'B', 'C'), (None, 'busy', 'late')])
        self.words = dict(zip(('ok', 'fail', 'info'), words))
        self.noises = rng.choice([[True, False], ['p', 'q', 'r'], range(1000, 9000)])
        self.writes_return_state, self.reads_have_flag = rng.random() < 0.5, rng.random() < 0.7
        self.options = ['--fields', 'type=kind,invoke=call,ok=return,process=client,f=op'] if self.has_events else []

    def text(self, made):
        rows = []
        for n, operation in enumerate(made):
            reads = operation['op'] == 'read'
            if reads and operation['outcome'] != 'ok' and not self.reads_have_flag:
                continue
            asked = {'client': n, 'op': operation['op']} | {self.names[role]: operation[role] for role in ('value', 'expected') if role in operation}
            answer = {self.noise: self.rng.choice(self.noises)}
            if self.reads_have_flag or not reads:
                answer[self.flag] = self.words[operation['outcome']]
            if 'result' in operation and (reads or self.writes_return_state):
                answer[self.names['result']] = operation['result']
            events = [{'kind': 'call'} | asked, {'kind': 'return', 'client': n} | answer]
            rows += events if self.has_events else [{'call': 10 + 10 * n, 'return': 15 + 10 * n} | asked | answer]
        return file_text(rows, 'flat')

    role_of = RenamedLayout.role_of

    def outcome_of(self, _, name, word):
        return next((outcome for outcome in ('fail', 'info') if name == self.flag and word == spelled(self.words[outcome], 'flat')), None)


def filled_in(mapping, layout):
    """What the author of the layout makes of a mapping by doing what its comments say, and nothing else."""
    def outcome(entry):
        meaning = layout.outcome_of(entry[1], entry[2].split('.')[-1], entry[3])
        return entry[0].replace('OUTCOME', meaning) if meaning else ''
    mapping = re.sub(r'FIELD=(\S+)', lambda entry: f'{layout.role_of(entry[1].split(".")[-1])}={entry[1]}', mapping)
    return re.sub(r'(\w+)\.OUTCOME(\S*)=(\S+)', outcome, mapping)


def checked(text, *options):
    return subprocess.run([FAULTLINE, 'check', '-', *options], input=text, capture_output=True, text=True, check=False)


def seeds(count):
    """SEEDS in the environment asks for a longer search."""
    return range(int(os.environ.get('SEEDS', count)))


class Layouts(AsAUser):
    def exit_codes(self, texts, *options):
        """One process checks all the histories."""
        for n, text in enumerate(texts):
            self.write(str(n), text)
        done = subprocess.run([FAULTLINE, 'check', '--json', *options, *map(str, range(len(texts)))], cwd=self.folder, capture_output=True, check=False)
        return [{'valid': 0, 'invalid': 1, 'unknown': 2}.get(result.get('verdict'), 64) for result in json.loads(done.stdout)]

    def test_no_layout_gets_the_opposite_verdict_and_one_entry_gives_the_right_one(self):
        layouts = [Layout(random.Random(seed)) for seed in seeds(200)]
        texts = [layout.text(operations(random.Random(seed), seed % 2 == 0)) for seed, layout in enumerate(layouts)]
        codes = self.exit_codes(texts)
        for seed, code in enumerate(codes):
            self.assertIn(code, (seed % 2, 64), f'seed {seed}\n{texts[seed]}')
        self.assertEqual(set(codes), {0, 1, 64})
        for seed in seeds(30):
            entry = layouts[seed].entry()
            self.assertEqual(checked(texts[seed], '--fields', entry).returncode, seed % 2, f'seed {seed}: {entry}\n{texts[seed]}')

    def test_the_names_of_unread_fields_change_no_decision(self):
        texts = collections.defaultdict(list)
        for seed in seeds(60):
            for names in (MEANINGLESS, random.Random(seed).sample(MISLEADING, 5)):
                rng = random.Random(seed)
                layout = OpaqueLayout(rng, names)
                texts[tuple(layout.options)].append((seed, layout.text(mixed_operations(rng, seed % 2 == 0))))
        for options, made in texts.items():
            codes = self.exit_codes([text for _, text in made], *options)
            for (seed, text), code, renamed in zip(made[1::2], codes[::2], codes[1::2]):
                with self.subTest(seed=seed):
                    self.assertIn(code, (seed % 2, 64), text)
                    self.assertEqual(renamed, code, text)

    def test_the_mapping_of_a_refusal_gives_the_right_verdict_once_filled_in_and_never_the_opposite(self):
        refused = set()
        for seed in seeds(36):
            rng, verdict = random.Random(seed), seed % 2
            kind, history = ((Layout, operations), (RenamedLayout, timed_out_operations), (OpaqueLayout, mixed_operations))[seed % 3]
            layout = kind(rng)
            text = layout.text(history(rng, verdict == 0))
            first = checked(text, *layout.options)
            told = f'seed {seed}\n{text}{first.stderr}{first.stdout}'
            if first.returncode == verdict:
                continue
            with self.subTest(seed=seed):
                self.assertEqual(first.returncode, 64, told)
                mapping = first.stderr.partition('--fields FILE:\n')[2]
                self.assertEqual(mapping.count('#   line '), 3, told)
                self.assertTrue(layout.noise in mapping or layout.noise not in text, told)
                self.assertRegex(mapping, r'(?m)^ *(FIELD=|\w+\.OUTCOME)', told)
                if (kind, verdict) not in refused:
                    self.write('pasted', mapping)
                    self.assertIn('is not filled in', checked(text, '--fields', self.folder / 'pasted').stderr, told)
                refused.add((kind, verdict))
                self.write('edited', filled_in(mapping, layout))
                second = checked(text, '--fields', self.folder / 'edited')
                self.assertEqual(second.returncode, verdict, told + second.stderr + second.stdout)
        self.assertEqual(len(refused), 6)
