"""Model programs that check properties of a whole history, as a user runs them."""
import base64
import gzip
import json
import random
import re
import shutil

from as_a_user import ROOT, AsAUser

SAYS = '--model-program "python3 says.py"'
HELD = {'state': 'held'}
PROGRAM = '''import json, sys, time
for line in sys.stdin:
    asked = json.loads(line)
    if asked['ask'] == 'start':
        answer = {start!r}
    elif asked['ask'] == 'step':
        answer = {{'state': asked['value']}} if asked['f'] == 'write' else {{'result': asked['state']}}
    else:
        {first}
        answer = {{'properties': {results!r}}}
    print(json.dumps({{'id': asked['id'], **answer}}), flush=True)
'''


def broken(*operations, **more):
    return {'state': 'broken', 'operations': list(operations), **more}


def states(result):
    return {row['id']: row['state'] for row in result['properties']}


def causes(result):
    return sorted(finding['cause'] for finding in result['findings'])


class ProgramProperties(AsAUser):
    def setUp(self):
        super().setUp()
        for name, seen in ('h.jsonl', 2), ('stale.jsonl', 1):
            self.record(name, [{'type': kind, 'process': 0, 'f': f, 'value': None if (kind, f) == ('invoke', 'read') else value}
                               for f, value in (('write', 1), ('write', 2), ('read', seen)) for kind in ('invoke', 'ok')])

    def record(self, name, events):
        self.write(name, ''.join(json.dumps(event) + '\n' for event in events))

    def says(self, results, first='pass', **start):
        """Writes a program that executes `first` and then gives these results."""
        start.setdefault('properties', {name: f'Claim {name}' for name in results})
        self.write('says.py', PROGRAM.format(start=start, first=first, results=results))

    def result(self, command, code):
        return json.loads(self.sh(f'faultline {command} --json', code))

    def request_for(self, events):
        self.record('asked.jsonl', events)
        self.says({'a': HELD}, 'open("request", "w").write(line)')
        self.sh(f'faultline check asked.jsonl {SAYS}')
        return json.loads(self.read('request'))

    def jepsen_rule(self, program):
        """The client and the description are those of the manual's job queue."""
        page = (ROOT / 'docs/checking/model-programs.md').read_text()
        for name, text in re.findall(r"^cat > jobs/(\S+) <<'END'\n(.*?)^END$", page, flags=re.S | re.M):
            self.write(f'db/{name}', text)
        shutil.copytree(ROOT / 'tests/adapters/features/stores/jepsen_rules', self.folder / 'db', dirs_exist_ok=True)
        self.edit('db/system.toml', 'model.py', program)
        self.assertLess(self.read(f'db/{program}').count('\n'), 40)
        return '--system db --concurrency 3 --keys 2 ' + self.schedule((1, 0.2, {'kind': 'kill', 'nodes': ['n1']}))

    def plant(self, bug):
        self.edit('db/system.toml', '"{data}"', f'"{{data}}", "{bug}"')

    def catches(self, program, name, bug):
        options = self.jepsen_rule(program)
        control = states(self.valid(options, 2))
        self.assertEqual(control[f'program:{name}'], 'held')
        self.assertNotIn('consistency', control)
        self.plant(bug)
        result = self.result(f'run {options} --rate 100/s --time-limit 3s', 1)
        self.assertEqual(causes(result), [f'broken-property: {name}'])
        self.assertFalse((self.folder / 'runs/latest/certificate.json').exists())
        self.expect('cd /; ' + result['commands'][-1], 1, f'broken-property: {name}')

    def test_jepsens_version_rule_passes_its_control_and_finds_versions_that_a_restart_resets(self):
        self.catches('versions.py', 'one-value', '--reset-versions')

    def test_jepsens_comments_rule_passes_its_control_and_finds_a_slow_shard(self):
        self.catches('comments.py', 'no-gaps', '--slow-shard')

    def test_the_starter_stands_beside_the_built_in_model_and_report_asks_it_again(self):
        options = self.sh('faultline init kv --properties').partition(' run ')[2].splitlines()[0]
        held = states(self.valid(options + ' --concurrency 3 --nemesis none', 1))
        self.assertEqual({held[row] for row in ('consistency', 'program:keys-stay', 'program:timeouts-need-a-fault')}, {'held'})
        right = self.read('kv/properties.py')
        for old, new, code in ('reads += 1', '1 / 0', 3), ('import json', 'import', 3), ("['result'] is None", "['result']", 1):
            self.write('kv/properties.py', right.replace(old, new))
            self.sh('faultline report runs/latest', code)
        self.write('kv/properties.py', right)
        self.assertEqual(states(self.result('report runs/latest', 0)), held)
        self.write('missing.jsonl', self.read('h.jsonl').replace('"read", "value": 2', '"read", "value": null'))
        self.write('late.jsonl', '{"type":"invoke","process":0,"f":"write","value":1,"time":5}\n')
        for history, name in ('missing.jsonl', 'keys-stay'), ('late.jsonl', 'timeouts-need-a-fault'):
            self.expect(f'faultline check {history} --model-program "python3 kv/properties.py"', 1, f'broken-property: {name}')

    def test_the_request_has_paired_operations_and_faults_as_intervals(self):
        kill = {'process': -1, 'value': {'kind': 'kill', 'nodes': ['n2']}}
        asked = self.request_for({'time': 10 * n, **event} for n, event in enumerate([
            {'type': 'invoke', 'process': 4, 'f': 'take', 'key': 'q', 'value': 1, 'node': 'n1'},
            {'type': 'ok', 'process': 4, 'f': 'take', 'key': 'q', 'value': 'job', 'attempt': 2},
            {'type': 'invoke', 'f': 'start-kill', **kill}, {'type': 'info', 'f': 'start-kill', **kill},
            {'type': 'invoke', 'f': 'stop-kill', **kill},
            {'type': 'invoke', 'process': 4, 'f': 'take', 'key': 'q', 'value': 1},
            {'type': 'info', 'f': 'stop-kill', **kill}]))
        same = {'process': 4, 'f': 'take', 'key': 'q', 'value': 1, 'error': None}
        self.assertEqual(asked['operations'], [
            {'id': 0, **same, 'node': 'n1', 'type': 'ok', 'result': 'job', 'start': 0, 'end': 1, 'start_time': 0, 'end_time': 10,
             'during_fault': False, 'extra': {'attempt': 2}},
            {'id': 1, **same, 'node': None, 'type': 'info', 'result': None, 'start': 5, 'end': 7, 'start_time': 50, 'end_time': 60,
             'during_fault': True, 'extra': {}}])
        self.assertEqual(asked['faults'], [{'kind': 'kill', 'nodes': ['n2'], 'start': 2, 'end': 6, 'start_time': 20, 'end_time': 60,
                                            'value': kill['value']}])
        self.assertEqual([note['index'] for note in asked['notes']], [2, 3, 4, 6])

    def test_jepsens_start_ends_a_kill_and_begins_no_fault(self):
        notes = [{'type': 'info', 'process': -1, 'f': f, 'value': value}
                 for f in ('kill', 'start', 'pause', 'resume') for value in ('all', {'n1': 'done'})]
        asked = self.request_for(notes + [{'type': kind, 'process': 0, 'f': 'ping', 'value': 1} for kind in ('invoke', 'ok')])
        self.assertEqual([(fault['kind'], fault['start'], fault['end']) for fault in asked['faults']], [('kill', 0, 3), ('pause', 4, 7)])
        self.assertFalse(asked['operations'][0]['during_fault'])

    def test_during_fault_agrees_with_a_comparison_of_all_intervals(self):
        rng, active, events = random.Random(1), set(), []
        for _ in range(4000):
            who = rng.choice([0, 1, 2, 0, 1, 2, 'kill', 'pause'])
            active ^= {who}
            if isinstance(who, int):
                events.append({'type': 'invoke' if who in active else 'ok', 'process': who, 'f': 'ping', 'value': 1})
            else:
                events.append({'type': 'info', 'process': -1, 'f': ('start-' if who in active else 'stop-') + who})
        asked = self.request_for(events)
        expected = [any(fault['start'] < op['end'] and op['start'] < fault['end'] for fault in asked['faults']) for op in asked['operations']]
        self.assertEqual([op['during_fault'] for op in asked['operations']], expected)
        self.assertEqual(set(expected), {True, False})

    def test_each_broken_property_is_a_finding_whose_operations_the_page_marks(self):
        self.says({'a': broken(2, 0, 2, why='<script>\x1b[2J'), 'durability': broken(1), 'c': HELD, 'd': broken()})
        result = self.result(f'check h.jsonl {SAYS} --report page.html', 1)
        self.assertEqual({one['cause']: [op['operation'] for op in one['operations']] for one in result['findings']},
                         {'broken-property: a': [0, 2], 'broken-property: durability': [1], 'broken-property: d': []})
        self.assertEqual(states(result), {'program:a': 'broken', 'program:durability': 'broken', 'program:c': 'held', 'program:d': 'broken'})
        self.assertEqual((result['history_verdict'], result['certificate_verified']), ('invalid', False))
        page = self.read('page.html')
        self.assertEqual(set(re.findall(r'data-op="(\d+)"', re.search(r'property-a-wide.*?</svg>', page, re.S)[0])), {'0', '2'})
        data = gzip.decompress(base64.b64decode(re.search(r'id="faultline-data">([^<]*)', page)[1]))
        self.assertRegex(data, rb'"core": ?\[0, ?2\]')
        self.assertIn('broken: &lt;script', page)
        self.expect(f'faultline check h.jsonl {SAYS} --verbose', 1, "Claim c 3 operations; the program's word, without a certificate")
        self.assertNotIn('\x1b', page + self.said)
        self.expect(f'faultline shrink h.jsonl {SAYS}', 1, 'no operation is removed')

    def test_properties_alone_do_not_claim_linearizability(self):
        self.says({'a': HELD})
        self.expect(f'faultline check stale.jsonl {SAYS} --certificate c.json', 0, "no certificate .* The program's properties hold")
        self.assertNotIn('inearizable', self.said)
        self.assertFalse((self.folder / 'c.json').exists())

    def test_beside_a_model_both_must_pass(self):
        for option, start in ('--model register', {}), ('--model auto', {}), ('', {'state': None, 'operations': {'read': 'read', 'write': 'write'}}):
            for history, consistency in ('h.jsonl', 'held'), ('stale.jsonl', 'broken'):
                for said in HELD, broken(0):
                    self.says({'a': said}, **start)
                    result = self.result(f'check {history} {SAYS} {option}', int('broken' in (consistency, said['state'])))
                    self.assertEqual(states(result), {'consistency': consistency, 'program:a': said['state']})

    def test_a_property_without_evidence_is_not_a_pass(self):
        self.write('failed.jsonl', self.read('h.jsonl').replace('"ok"', '"fail"'))
        for options, said, message in [('h.jsonl', {'state': 'unknown', 'why': 'no final read'}, 'was not tested: no final read'),
                                       ('h.jsonl --model register', {'state': 'unknown'}, 'could not decide'),
                                       ('h.jsonl', {'state': 'held', 'count': 0}, 'not tested: the program found no case'),
                                       ('failed.jsonl', HELD, 'no operation succeeded')]:
            self.says({'a': HELD, 'b': said})
            self.expect(f'faultline check {options} {SAYS}', 2, message)

    def test_a_malformed_answer_is_an_error(self):
        for results, message in [
            ({}, 'a has no result'), ([], 'no object "properties"'), ({'a': HELD, 'b': HELD}, 'did not declare'),
            ({'a': True}, 'no "state"'), ({'a': {'state': 'ok'}}, 'no "state"'), ({'a': {**HELD, 'ops': [1]}}, 'unknown member'),
            ({'a': {**HELD, 'count': -1}}, '"count"'), ({'a': {**HELD, 'why': 1}}, '"why"'), ({'a': {**HELD, 'operations': 1}}, 'no list'),
            ({'a': {**HELD, 'operations': [1]}}, 'is held, but'), *(({'a': broken(n)}, 'does not exist') for n in (3, -1, '0', 2**32)),
        ]:
            self.says(results, properties={'a': 'A'})
            self.expect(f'faultline check h.jsonl {SAYS}', 3, message)
        for declared, message in ({}, '1 to 100'), ([], '1 to 100'), ({'a b': 'A'}, 'cannot be the name'), ({'a': ''}, 'no claim'):
            self.says({}, properties=declared)
            self.expect(f'faultline check h.jsonl {SAYS} --model register', 3, message)

    def test_a_program_that_crashes_or_hangs_neither_passes_nor_hides_a_violation(self):
        for mistake, message in ('1 / 0', 'ZeroDivisionError'), ('break', 'exited with status 0'), ('print()', 'not a JSON object'):
            self.says({'a': HELD}, mistake)
            for options, code in ('h.jsonl', 3), ('h.jsonl --model register', 3), ('stale.jsonl --model register', 1):
                self.expect(f'faultline check {options} {SAYS}', code, message)
        self.says({'a': HELD}, 'time.sleep(600)')
        self.expect(f'faultline check h.jsonl {SAYS} --model register --time-limit 1s', 2, 'did not answer within 1 s')

    def test_slow_a_finding_is_replayed_shrunk_and_bundled(self):
        options = self.jepsen_rule('versions.py')
        self.expect('faultline doctor --system db --check-client', 0, 'the system agrees with it')
        self.plant('--reset-versions')
        self.sh(f'faultline run {options} --rate 100/s --time-limit 3s', 1)
        self.expect('cd runs; faultline shrink latest', 1, 'has two values')
        self.expect('cd runs; faultline shrink latest --faults --candidates 2', 1, '1 of 1 faults? remain')
        self.sh('faultline bundle runs/latest --out finding --replace; mv db fixed')
        self.expect('mv finding moved; cd moved; faultline replay . --tries 3', 1, 'recurred')
        self.edit('fixed/system.toml', ', "--reset-versions"', '')
        self.sh('faultline replay moved --system fixed/system.toml --tries 1')

    def test_slow_a_hunt_tells_the_broken_properties_of_a_description_apart(self):
        self.sh('faultline init .')
        self.write('system.toml', 'model = ["python3", "says.py"]\n' + self.read('system.toml'))
        self.says({'a': broken(0), 'b': broken(0), 'c': HELD})
        self.sh('faultline hunt --system . --nemesis kill --time-limit 3s --parallel 1 --budget 20s --out hunt', 1)
        result = json.loads(self.read('hunt/campaign.json'))
        self.assertEqual(causes(result), ['broken-property: a', 'broken-property: b'])
        self.assertEqual([states(result)[f'program:{name}'] for name in 'abc'], ['broken', 'broken', 'held'])

    def test_slow_a_known_property_excuses_no_other_in_a_campaign_on_a_built_in_target(self):
        self.write('c.toml', '''
            name = "rules"
            targets.mine = {target = "raft", model-program = "python3 says.py", time-limit = "2s", rate = "100/s"}
            matrix = {target = "mine", workload = "register", nemesis = "none", seeds = "1..1"}
            known = [{target = "mine", cause = "broken-property: a", until = 2999-01-01, why = "planned"}]''')
        for code, said in enumerate([HELD, broken(0), {'state': 'unknown'}]):
            self.says({'a': broken(0), 'ab': said})
            self.sh(f'faultline campaign c.toml --out out{code}', code)
