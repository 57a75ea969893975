"""A refusal is checked against the state, and a pass names those that a file records as failures without a word."""
import re

from as_a_user import AsAUser
from histories import call, event

OVERLAPPING_SWAPS = [call('write', '1'), event('invoke', 'write', '3'), event('invoke', 'swap', '4', 1), event('ok', 'write', '3'),
                     event('ok', 'swap', '1', 1), call('swap', '5', '4')]


class Refusals(AsAUser):
    def history(self, *calls):
        self.write('h.edn', ''.join(calls))

    def advice(self, output):
        return re.search(r'pass (--.*?)(;|: then|$)', output, re.M)[1].replace('--capacity N and', '--capacity 2')

    def test_the_advice_for_a_failed_refusal_checks_it(self):
        enqueued, written = [call('enqueue', '1'), call('dequeue', result='1')], [call('write', '1'), call('read', result='1')]
        for (before, after), f, argument in (enqueued, 'dequeue', 'nil'), (enqueued, 'enqueue', '2'), (written, 'delete', 'nil'):
            with self.subTest(f=f):
                self.history(before, call(f, argument, kind='fail'), after)
                passed = self.sh('faultline check h.edn --quiet')
                self.assertRegex(passed, f'not checked: whether .* when {f} failed')
                self.sh(f'faultline check h.edn {self.advice(passed)}', 1)

    def test_a_failure_of_the_connection_is_no_refusal(self):
        self.history(call('enqueue', '1'), call('dequeue', kind='fail', more=', :error :connection-refused'), call('dequeue', result='1'))
        self.assertNotIn('not checked', self.sh('faultline check h.edn'))

    def test_the_false_of_a_cas_is_checked_and_its_certificate_verifies(self):
        for expected, code in ('2', 0), ('1', 1):
            self.history(call('write', '1'), call('cas', f'[{expected} 3]', 'false'), call('cas', '[1 4]', 'true'), call('read', result='4'))
            self.assertNotIn('not checked', self.sh('faultline check h.edn --certificate c.json', code))
            self.expect('faultline verify h.edn c.json', 0, 'confirmed')

    def test_deletes_that_only_acknowledge_get_a_hint(self):
        for answer in 'true', '1':
            self.history(call('write', '5'), call('read', result='5'), *2 * [call('delete', result=answer)])
            self.sh(f'faultline check h.edn {self.advice(self.sh("faultline check h.edn", 1))}')

    def test_a_delete_that_answered_false_is_said_to_have_found_nothing(self):
        self.history(call('write', '1'), call('delete', result='false'))
        self.expect('faultline check h.edn', 1, r'\(line 4\) found nothing, but')

    def test_a_counterexample_keeps_the_answers_that_it_needs(self):
        both_added = [event(kind, 'add', value, process) for kind, value in (('invoke', '2'), ('ok', 'true')) for process in (0, 1)]
        repeated = [*2 * [call('enqueue', '2')], call('dequeue'), call('dequeue', result='2')]
        for model, calls in (('set', [call('add', '7', 'true'), call('remove', '7', 'true'), *both_added]),
                             ('set', [call('add', '7', '1'), call('add', '7', '0'), call('add', '5', '0')]),
                             ('register', OVERLAPPING_SWAPS), ('fifo-queue', repeated)):
            with self.subTest(calls=calls):
                self.history(*calls)
                whole = self.sh(f'faultline check h.edn --model {model} --minimal m.jsonl --quiet', 1)
                minimal = self.sh(f'faultline check m.jsonl --model {model} --quiet', 1)
                self.assertEqual(whole.splitlines()[0], minimal.splitlines()[0])

    def test_an_optional_swap_is_not_said_to_write_another_value(self):
        self.history(*OVERLAPPING_SWAPS)
        self.expect('faultline check h.edn --json', 1, r'swap 4 by client 1 \(line 6\), which returned 1.*does not match here')

    def test_a_violation_that_needs_no_capacity_or_size_is_found_without_a_search(self):
        for model, insert, remove in ('fifo-queue --capacity 8', 'enqueue', 'dequeue'), ('stack', 'push', 'pop'):
            for removed, code in ('1', 2), ('7', 1):
                with self.subTest(model=model, removed=removed):
                    self.history(call(insert, '1'), call('size', result='1'), call(remove, result=removed))
                    self.sh(f'faultline check h.edn --model {model} --engine monitor', code)

    def test_a_swap_that_found_no_key_returned_nil(self):
        line = '{{"client":0,"call":{},"return":{},"input":{{"op":"{}","value":{}}},"output":{{"value":{},"found":{}}}}}\n'.format
        self.write('h.jsonl', line(1, 2, 'swap', 7, 0, 'false') + line(3, 4, 'swap', 8, 7, 'true'))
        self.sh('faultline check h.jsonl')

    def test_a_contains_may_count(self):
        self.history(call('add', '5'), call('contains', '5', '1'), call('contains', '6', '0'))
        self.sh('faultline check h.edn')
        self.history(call('add', '5'), call('contains', '5', '0'))
        self.sh('faultline check h.edn', 1)

    def test_push_and_pop_mean_a_stack_unless_a_queue_is_named(self):
        self.history(call('push', '1'), call('push', '2'), call('peek', result='1'), call('size', result='2'), call('pop', result='1'))
        self.expect('faultline check h.edn', 1, 'stack')
        self.sh('faultline check h.edn --model fifo-queue')

    def test_a_removal_of_several_elements_gets_a_hint(self):
        self.history(call('enqueue', '1'), call('enqueue', '2'), call('dequeue', result='[1 2]'))
        self.expect('faultline check h.edn', 1, 'several elements')

    def test_reads_that_name_the_key_of_a_pair_get_a_mapping(self):
        written = call('write', '["a" 1]') + call('write', '["b" 2]')
        self.history(written, call('read', '"a"', '["a" 1]'))
        self.sh('faultline check h.edn ' + re.search(r'with (--fields .*?);', self.sh('faultline check h.edn 2>&1', 64))[1])
        self.history(written, call('read', '"a"', '1'))
        self.expect('faultline check h.edn 2>&1', 64, 'record each key in a field')

    def test_a_pass_names_a_tie_between_two_clients(self):
        for start, is_named in (10, True), (11, False):
            self.write('h.csv', f'client,start,end,op,value\na,0,10,write,2\nb,{start},20,write,1\nc,30,40,read,1\n')
            self.assertEqual('count as overlapping' in self.sh('faultline check h.csv --quiet'), is_named)
