"""`check` rewrites a history only on evidence and says so, and a model program gets what was recorded."""
from as_a_user import AsAUser

PROGRAM = '''import json, sys
for line in sys.stdin:
    q = json.loads(line)
    print(json.dumps({{'id': q['id'], **({start} if q['ask'] == 'start' else {answer})}}), flush=True)
'''
WITH_PROGRAM = 'faultline check h.edn --model-program "python3 model.py"'


def event(kind: str, f: str, value: str = 'nil', process: object = 0, more: str = '') -> str:
    return f'{{:type :{kind}, :process {process}, :f :{f}, :value {value}{more}}}\n'


def call(f: str, argument: str = 'nil', result: str = '', kind: str = 'ok', process: int = 0, more: str = '') -> str:
    return event('invoke', f, argument, process) + event(kind, f, result or argument, process, more)


def nemesis(f: str) -> str:
    return 2 * event('info', f, process=':nemesis')


class Inferences(AsAUser):
    def history(self, *events: str) -> None:
        self.write('h.edn', ''.join(events))

    def program(self, start: str, answer: str) -> None:
        self.write('model.py', PROGRAM.format(start=start, answer=answer))

    def rule(self, holds: str) -> None:
        self.program("{'properties': {'p': 'It holds'}}", f"{{'properties': {{'p': {{'state': 'held' if {holds} else 'broken'}}}}}}")

    def test_reads_of_two_elements_are_no_versions(self) -> None:
        self.history(call('add', '5'), call('add', '7'), call('read', result='[5 7]'))
        self.expect('faultline check h.edn', 0, 'Linearizable set')
        self.history(call('add', '5'), call('add', '2'), call('read', result='[5 7]'))
        self.sh('faultline check h.edn', 1)

    def test_a_rewriting_is_in_the_result_and_yields_to_options(self) -> None:
        self.history(call('write', '[nil 3]', '[1 3]'), call('read', '[nil nil]', '[1 3]'))
        self.expect('faultline check h.edn --quiet', 0, r'input: values are read as \[version value\]')
        self.sh('faultline check h.edn --fields value=value', 1)
        self.sh('faultline check h.edn --fields value=value.1')
        self.rule("q['operations'][1]['result'] == [1, 3]")
        self.sh(WITH_PROGRAM)

    def test_a_drain_that_reached_its_limit_did_not_empty_the_queue(self) -> None:
        for limit, code in (('1', 0), ('5', 1), ('nil', 1)):
            self.history(call('enqueue', '8'), call('enqueue', '9'), call('drain', limit, '[8]'))
            self.sh('faultline check h.edn', code)
        self.rule("q['operations'][2]['f'] == 'drain'")
        self.sh(WITH_PROGRAM)

    def test_the_chore_of_a_client_is_a_note_but_a_change_without_invocation_is_refused(self) -> None:
        for f, code in (('compact', 0), ('write', 64), ('delete', 64)):
            self.history(event('info', f, process=4), call('delete'), call('write', '1'), call('read', result='1'))
            self.sh('faultline check h.edn', code)

    def test_transactions_without_invocations_are_checked_without_real_time(self) -> None:
        stale = event('ok', 'txn', '[[:append :x 1]]'), event('ok', 'txn', '[[:r :x []]]', 1), event('ok', 'txn', '[[:r :x [1]]]', 2)
        self.history(*stale)
        self.expect('faultline check h.edn', 64, '--consistency serializable')
        self.expect('faultline check h.edn --consistency serializable --certificate c.json', 0, 'undecided: .*strict')
        self.sh('faultline verify h.edn c.json')
        self.history(*stale, call('txn', '[[:append :x 2]]'))
        self.expect('faultline check h.edn --consistency serializable', 64, 'line 1 has none')

    def test_a_refused_add_that_is_read_is_named(self) -> None:
        self.history(call('add', '1'), call('add', '2', kind='fail', process=6), call('read', result='#{1 2}'))
        self.expect('faultline check h.edn --model g-set', 1, r'client 6 failed to add 2 \(line 3\)')

    def test_a_program_may_ask_for_plain_values(self) -> None:
        self.history(call('put', '{:tags #{:b :a}}'), call('get', result='{:tags #{:a :b}}'))
        declared = "{'state': None, 'operations': {'put': 'write', 'get': 'read'}%s}"
        self.program(declared % ", 'values': 'plain'", "{'state': q['value']['tags'][::-1]} if q['f'] == 'put' else {'result': {'tags': q['state']}}")
        self.sh(WITH_PROGRAM)
        self.program(declared % '', "{'state': q['value']['$map']} if q['f'] == 'put' else {'result': {'$map': q['state']}}")
        self.sh(WITH_PROGRAM)

    def test_a_program_gets_an_argument_from_the_completion_but_not_an_answer(self) -> None:
        self.program("{'state': 0, 'operations': {'put': 'write', 'get': 'read'}}",
                     "{'state': q['value']} if q['f'] == 'put' else {'result': q['state']}")
        self.history(call('put', result='4', more=', :renewed true'), call('get', result='4'))
        self.sh(WITH_PROGRAM + ' --certificate c.json')
        self.sh('faultline verify h.edn c.json --model-program "python3 model.py"')
        self.history(call('put', '4', ':done'), call('put', result=':done'), call('get'))
        self.sh(WITH_PROGRAM)

    def test_writes_that_a_program_may_refuse_test_something(self) -> None:
        self.program("{'state': 'shut', 'operations': {'turn': 'write'}}",
                     "{'refused': 'it is so already'} if q['value'] == q['state'] else {'state': q['value']}")
        self.history(call('turn', '"open"'), call('turn', '"shut"'))
        self.sh(WITH_PROGRAM)
        self.history(call('turn', '"open"'))
        self.sh(WITH_PROGRAM, 2)

    def test_a_fault_lasts_from_the_event_that_harms_to_the_one_that_repairs(self) -> None:
        self.rule("[op['during_fault'] for op in q['operations']] == [False, True, False]")
        for begin, end in (('kill-db', 'start-db'), ('stop-tserver', 'start-tserver'), ('pause-pd', 'resume-pd'), ('kill', 'start'),
                           ('kill-primary', 'restart'), ('partition', 'heal'), ('start-partition', 'stop-partition'),
                           ('start-netem', 'stop-netem'), ('start', 'stop'), ('flap-start', 'flap-stop'), ('stop', 'start'),
                           ('start-partition-half', 'stop-partition'), ('start-partition', 'heal'), ('bump-clock', 'reset-clock'),
                           ('split', 'stop')):
            self.history(call('write', '1'), nemesis(begin), call('write', '2'), nemesis(end), call('write', '3'))
            # Nothing but their order says that a plain stop is the fault.
            self.assertEqual('not checked:' in self.sh(WITH_PROGRAM), begin == 'stop')

    def test_faults_are_paired_by_their_order_and_every_doubt_is_in_the_result(self) -> None:
        endless, idle, unknown = 'not checked: when these faults.*', 'not checked: .*ended no fault.*', 'not checked: .*not understood.*'
        # After each event comes a write, which is during a fault if it has a 1.
        for names, during, doubt in (('start stop kill start', '1010', ''), ('kill start start stop', '1010', ''),
                                     ('bump-clock bump-clock bump-clock reset-clock', '1110', ''),
                                     ('start-partition stop-partition start', '100', idle + r'start \(line 9\)'),
                                     ('start-partition stop-partition start-pd', '100', idle + 'start-pd'),
                                     ('stop-tserver start-tserver stop-tserver', '101', endless + r'stop-tserver \(line 9\)'),
                                     ('stop-partition start-partition', '01', endless + 'start-partition.*; .*ended no fault'),
                                     ('episode start-kill situation heal-all', '0110', ''),
                                     ('start', '1', endless + 'start'), ('scramble', '0', unknown + 'scramble')):
            with self.subTest(names):
                self.rule(f"[op['during_fault'] for op in q['operations']] == {[mark == '1' for mark in during]}")
                self.history(*(nemesis(name) + call('write', '1') for name in names.split()))
                if doubt:
                    self.expect(WITH_PROGRAM + ' --quiet', 0, doubt)
                else:
                    self.assertNotIn('not checked:', self.sh(WITH_PROGRAM))

    def test_the_explanation_names_the_wrong_operation_and_not_one_that_overlaps_it(self) -> None:
        self.program("{'state': 0, 'operations': {'next': 'update'}}", "{'state': q['state'] + 1, 'result': q['state'] + 1}")
        self.history(call('next', result='1'), event('invoke', 'next', process=1), call('next', result='3', process=2),
                     event('ok', 'next', '77', 1), call('next', result='4'))
        self.expect(WITH_PROGRAM, 1, r'(allows next|Next) by client 1 \(line 6\)')

    def test_an_info_without_an_invocation_is_refused_if_a_model_knows_it_as_a_change(self) -> None:
        for f in ('swap', 'delete', 'cad', 'dequeue', 'transfer', 'acquire', 'release', 'broadcast', 'generate', 'compact'):
            self.history(call('write', '1'), event('info', f, '2'), call('read', result='1'))
            self.sh('faultline check h.edn', 0 if f == 'compact' else 64)

    def test_verify_says_if_a_certificate_takes_a_read_of_nil_for_any_value(self) -> None:
        for last, is_said in (('nil', True), ('1', False)):
            self.history(call('write', '1'), call('read', result='1'), call('read', result=last))
            self.sh('faultline check h.edn --nil-read unknown --certificate proof')
            self.assertEqual('read of nil' in self.sh('faultline verify h.edn proof'), is_said)

    def test_a_key_with_very_many_dots_is_refused(self) -> None:
        for text in ('a.' * 50_000 + 'a = 1', '[' + 'a.' * 50_000 + 'a]', 'x = {' + '"a".' * 50_000 + 'a = 1}'):
            self.write('deep.toml', '# ' + '.' * 300 + '\n' + text + '\n')
            self.expect('faultline run deep.toml', 64, 'deep.toml:2.*dots')
