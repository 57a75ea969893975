"""A history that shows a bug in its own words never passes, and its correct twin needs no option."""
import re

from as_a_user import AsAUser
from histories import call, event, events, lines, read


def failed(f, argument, error):
    return call(f, argument, kind='fail', more=f', :error {error}')


def records(*rows):
    return lines(*({'client': 0, 'call': 10 * n + 1, 'return': 10 * n + 5, **row} for n, row in enumerate(rows)))


def console(*tests):
    """Each test is a list of (operation, argument, result)."""
    prefix = 'INFO [2026-02-02 08:00:00,000] jepsen worker 0 - jepsen.'
    text = ''
    for test in tests:
        text += f'{prefix}core Running test:\n{{:name "t"}}\n'
        text += ''.join(f'{prefix}util 0\t:invoke\t:{f}\t{asked}\n{prefix}util 0\t:ok\t:{f}\t{answer}\n' for f, asked, answer in test)
    return text


class Words(AsAUser):
    def verdict(self, history, code, options=''):
        """Returns what was printed. A verdict must have a certificate that verifies."""
        self.write('h', history)
        self.sh(f'faultline check h {options} --certificate proof', code)
        said = self.said
        if code in (0, 1):
            self.expect('faultline verify h proof', 0, 'confirmed')
        return said

    def follow(self, history, question, codes, options=''):
        """The options that the refusal names lead to these exit codes."""
        said = self.verdict(history, 64, options)
        self.assertRegex(said, question)
        entries = re.findall(r"pass (--[a-z-]+ (?:'[^']*'|[^\s;]+))", said[said.index('error'):])
        self.assertEqual(len(entries), len(codes), said)
        for entry, code in zip(entries, codes):
            self.verdict(history, code, f'{options} {entry}')

    def test_versions_of_puts_and_their_refusals_are_no_silent_pass(self):
        def put(value, version, error=None):
            asked = {'process': 0, 'f': 'put', 'key': 'k', 'value': value}
            return [{'type': 'invoke', **asked, 'version': version}, {'type': 'fail', **asked, 'error': error} if error else {'type': 'ok', **asked}]

        def get(value, version):
            asked = {'process': 0, 'f': 'get', 'key': 'k'}
            return [{'type': 'invoke', **asked, 'value': None}, {'type': 'ok', **asked, 'value': value, 'version': version}]

        self.verdict(lines(*put('a', 0), *put('b', 1), *get('b', 2)), 0)
        self.follow(lines(*put('a', 0), *put('b', 0), *get('b', 1)), 'both succeeded with version 0', (1, 0))
        self.verdict(lines(*put('a', 0), *put('b', 5, 'ErrVersion'), *get('a', 1)), 0)
        self.follow(lines(*put('a', 0), *put('b', 1, 'ErrVersion'), *get('a', 1)), 'refused for its version', (1, 0))

    def test_an_object_that_is_unavailable_may_have_refused(self):
        def queue(*dequeued):
            steps = [('invoke', 'enqueue', 1, {}), ('ok', 'enqueue', 1, {})]
            for kind, value, more in dequeued:
                steps += [('invoke', 'dequeue', None, {}), (kind, 'dequeue', value, more)]
            return lines(*({'type': kind, 'process': 0, 'f': f, 'value': value, **more} for kind, f, value, more in steps))

        taken, refused = ('ok', 1, {}), ('fail', None, {'error': 'queue unavailable: empty'})
        self.verdict(queue(taken, refused), 0)
        self.verdict(queue(refused, taken), 64)
        self.verdict(queue(('fail', None, {'error': 'service unavailable'}), taken), 0)
        self.follow(queue(taken, ('ok', 'empty', {})), 'is no value', (0,))
        self.verdict(queue(('ok', 'empty', {}), taken), 1)

    def test_a_plain_refusal_is_checked(self):
        enqueued, drained = call('enqueue', '6'), call('enqueue', '6') + call('dequeue', result='6')
        locked, written = call('try_acquire', result='true'), call('write', '6') + read('6')
        for refusal, right, wrong, options in (
                (failed('dequeue', 'nil', ':empty'), drained, enqueued, ''),
                (failed('peek', 'nil', '"Queue is empty"'), drained, enqueued, ''),
                (call('dequeue', result=':empty', kind='fail'), drained, enqueued, ''),
                (failed('pop', 'nil', '"EmptyStackException"'), call('push', '6') + call('pop', result='6'), call('push', '6'), ''),
                (failed('enqueue', '7', '"ErrQueueFull"'), drained + call('enqueue', '8'), drained, '--capacity 1'),
                (failed('try_acquire', 'nil', '"held: by 3"'), locked, locked + call('release'), ''),
                (failed('cas', '[5 9]', '[:precondition-failed "not 5"]'), written, call('write', '5'), ''),
                (failed('cad', '5', '{:type :mismatch}'), written, call('write', '5'), '')):
            with self.subTest(refusal):
                self.assertNotIn('not checked', self.verdict(right + refusal, 0, options))
                self.verdict(wrong + refusal, 1, options)

    def test_another_word_for_a_refusal_is_asked_about_only_if_it_matters(self):
        enqueued, drained = call('enqueue', '6') + call('peek', result='6'), call('enqueue', '6') + call('dequeue', result='6')
        five, six, deleted = call('write', '5') + read('5'), call('write', '6') + read('6'), call('write', '5') + call('delete') + read('nil')
        for refusal, right, wrong in (
                (failed('dequeue', 'nil', ':dry'), drained, enqueued),
                (call('dequeue', result=':used-up', kind='fail'), drained, enqueued),
                (call('dequeue', kind='fail', more=', :reason :empty-now'), drained, enqueued),
                (call('dequeue', kind='info', more=', :error :empty', process=1), drained, enqueued),
                (failed('cas', '[5 9]', '"wanted 5, got 77"'), six, five),
                (failed('cas', '[5 9]', '412'), six, five),
                (failed('cas', '[4 9]', '[:key-does-not-exist "no"]'), deleted, five),
                (failed('delete', 'nil', ':not-found'), deleted, five),
                (failed('remove', '5', ':not-member'), call('add', '6') + read('#{6}'), call('add', '5') + read('#{5}')),
                (failed('acquire', 'nil', ':already-held'), call('acquire'), call('acquire') + call('release'))):
            with self.subTest(refusal):
                self.verdict(right + refusal, 0)
                self.follow(wrong + refusal, 'there is a violation if', (1, 0))

    def test_the_word_that_refutes_a_pass_is_the_one_that_is_named(self):
        history = call('write', '5') + failed('cas', '[4 9]', ':first') + failed('cas', '[5 9]', ':second') + read('5')
        self.follow(history, 'the :second of this cas', (1, 0))

    def test_a_failure_that_is_not_about_the_data_says_only_that_nothing_happened(self):
        for more in '', ', :error :no-leader', ', :error "timed out"', ', :error 503', ', :error :aborted':
            self.verdict(call('write', '5') + call('cas', '[5 9]', kind='fail', more=more) + read('5'), 0)
        self.verdict(call('write', '5') + failed('cas', '[5 9]', ':E7') + failed('write', '8', ':E7') + read('5'), 0)
        self.verdict(call('enqueue', '1') + failed('dequeue', 'nil', ':empty') + call('dequeue', result='1'), 0, '--fields dequeue.fail=empty')

    def test_a_read_of_nil_is_a_value(self):
        for change, result, models in (
                (call('write', '2'), '2', ('register', 'register --consistency sequential')),
                (call('add', '2'), '2', ('counter', 'counter-with-total'))):
            for model in models:
                with self.subTest(model):
                    self.verdict(read('nil') + change + read(result), 0, f'--model {model}')
                    self.verdict(change + read(result) + read('nil'), 1, f'--model {model}')
                    self.verdict(change + read(result) + read('nil'), 0, f'--model {model} --nil-read unknown')
        for last, code in ('2', 0), ('nil', 1):
            self.verdict(read('nil') + call('add', '2') + read(last, more=', :final? true'), code, '--model g-counter')
        self.verdict(call('transfer', '{:from 0 :to 1 :amount 1}') + read('{0 4 1 1}') + read('nil'), 1, '--model bank-total')

    def test_a_reply_that_lacks_a_read_passes_only_if_that_found_nothing(self):
        for key, code in ('3', 0), ('2', 64):
            history = call('txn', '[[:w 1 1] [:w 2 1]]') + call('txn', f'[[:r 1 nil] [:r {key} nil]]', '[[:r 1 1]]')
            self.assertEqual('unanswered' in self.verdict(history, code), code == 64)

    def test_a_version_that_goes_back_is_no_pass(self):
        for field in 'version', 'mod_revision':
            written = call('write', '1', more=f', :{field} 4') + call('write', '1', more=f', :{field} 5')
            self.verdict(written + read('1', more=f', :{field} 5'), 0)
            self.follow(written + read('1', more=f', :{field} 4'), r'goes back from 5 \(line 4\) to 4', (0,))
            self.verdict(written + read('1', more=f', :{field} 4'), 0, '--consistency sequential')
        self.verdict(call('write', '1', more=', :version 4') + call('delete') + call('write', '2', more=', :version 1') + read('2'), 0)

    def test_a_delete_that_found_no_key_is_checked(self):
        put, get = {'op': 'put', 'key': 'k', 'value': 'v'}, {'op': 'get', 'key': 'k', 'result': 'v'}
        for answer in {'status': 'NotFound'}, {'found': False}:
            unfound = {'op': 'delete', 'key': 'k', **answer}
            status = {'status': 'ok'} if 'status' in answer else {}
            self.verdict(records(unfound, put | status, get | status), 0)
            self.verdict(records(put | status, get | status, unfound), 1)
        filled_in = put | {'found': False}, get | {'found': True}, {'op': 'delete', 'key': 'k', 'found': False}
        self.verdict(records(*filled_in), 0)

    def test_a_flag_that_denies_a_swap_is_checked(self):
        def history(expected, **flag):
            return records({'op': 'write', 'value': 5}, {'op': 'read', 'result': 5}, {'op': 'cas', 'from': expected, 'to': 9, **flag})
        self.verdict(history(4, swapped=False), 0)
        self.verdict(history(5, swapped=False), 1)
        self.assertIn('cas.mismatch.applied=false', self.verdict(history(5, applied=False), 64))
        self.verdict(history(5, applied=True), 0)
        unserved = {'op': 'cas', 'from': 5, 'to': 9, 'swapped': False, 'status': 'fail', 'error': 'no leader'}
        self.verdict(records({'op': 'write', 'value': 5, 'status': 'ok'}, unserved, {'op': 'read', 'result': 5, 'status': 'ok'}), 0)

    def test_an_element_stays_removed_by_a_client_that_had_seen_it(self):
        added = call('add', '3') + call('add', '4')
        for before, remover, code in ('', 0, 1), (read('#{3 4}', process=1), 1, 1), ('', 1, 0), (call('add', '3', process=2), 0, 0):
            for last, then in ('#{4}', 0), ('#{3 4}', code):
                self.verdict(added + before + call('remove', '3', process=remover) + read(last, more=', :final? true'), then, '--model g-set')

    def test_a_pass_as_one_object_must_hold_for_a_field_that_is_named_like_a_key(self):
        def table(column, of_get):
            rows = (f'1,{20 * n},{20 * n + 4},put,v{n},p{n % 2}\n2,{20 * n + 10},{20 * n + 14},get,v{n},p{(n + of_get) % 2}\n' for n in range(1, 9))
            return f'client,start,end,op,value,{column}\n' + ''.join(rows)
        self.assertIn('key=object_id', self.verdict(table('object_id', 1), 64))
        self.verdict(table('object_id', 0), 0)
        self.verdict(table('replica', 1), 0)

    def test_an_empty_text_is_not_a_missing_key(self):
        blank, created = call('put', '""'), call('cas', '[nil "n"]')
        self.verdict(blank + created, 1)
        self.verdict(blank + call('delete', result='true') + created, 0)
        self.verdict(blank + failed('cas', '[nil "n"]', ':precondition-failed') + call('get', result='""'), 0)
        self.verdict(blank + call('get'), 1)
        self.verdict(blank + call('get'), 1, '--consistency sequential')
        self.verdict(call('get', result='""') + blank + call('delete', result='true') + call('get', result='""'), 0)
        self.follow(call('get') + call('put', '"v"') + call('delete') + call('get', result='""'), 'empty text that nobody wrote', (0,))

    def test_a_key_that_initial_omits_is_missing_beside_empty_texts(self):
        for stored in 'v', '':
            history = records({'op': 'get', 'key': 'b', 'result': None}, {'op': 'put', 'key': 'a', 'value': stored}, {'op': 'get', 'key': 'a', 'result': stored})
            self.verdict(history, 0, """--initial '{"a":"first"}'""")

    def test_a_register_may_expire(self):
        for seconds, code in (7, 0), (3, 1):
            write, gone = {'time': 10**9, 'ttl': 5}, {'time': seconds * 10**9}
            history = events(('invoke', 0, 'write', 1, write), ('ok', 0, 'write', 1, write), ('invoke', 0, 'read', None, gone), ('ok', 0, 'read', None, gone))
            for options in '', '--model register', '--model kv':
                self.verdict(history, code, options)

    def test_a_console_of_several_tests_is_refused_at_the_second(self):
        good, lost = [('add', 1, 1), ('read', 'nil', '#{1}')], [('add', 1, 1), ('read', 'nil', '#{}')]
        self.assertIn('another test after line 7', self.verdict(console(lost, good), 64, '--model g-set'))
        self.verdict(console([], good, []), 0)
        self.verdict(console(lost, []), 1)
        self.write('h', '2026-02-02 08:00:00,000{GMT}\tINFO\t[runner] jepsen.core: Running test:\n')
        self.sh('faultline check h', 2)

    def test_the_argument_of_a_lock_or_its_1_is_no_token(self):
        for f, first, second in ('acquire', '5', '2'), ('try_acquire', '"me"', '"you"'):
            self.verdict(call(f, first) + call('release', first) + call(f, second, process=1), 0)
            self.verdict(call(f, first) + call(f, second, process=1), 1)
        for f in 'acquire', 'try_acquire':
            self.verdict(call(f, result='1') + call(f, result='0') + call('release') + call(f, result='1'), 0)
            self.verdict(call(f, result='1') + call('release') + call(f, result='0'), 1)
        self.assertIn('fenced-mutex', self.verdict(call('acquire', result='5') + call('release') + call('acquire', result='2'), 1))

    def test_a_value_that_several_clients_lock_may_name_the_lock(self):
        history = call('acquire', ':a') + call('acquire', ':b', process=1) + call('release', ':a') + call('acquire', ':a', process=1)
        self.follow(history, 'one lock', (0, 1))
        self.verdict(history + call('acquire', ':b'), 1)

    def test_an_add_beside_a_fetch_add_may_return_nothing(self):
        added = call('add', '3') + call('add', '4')
        self.follow(added + call('fetch_add', '1', '7'), 'repeats its argument', (0, 1))
        self.verdict(added + call('fetch_add', '1', '4'), 1)

    def test_steps_under_a_key_and_reads_that_name_keys_are_recognised(self):
        for seen, code in ('2', 0), ('1', 1):
            written = call('write', '[:g [[:w 1 1]]]') + call('write', '[:g [[:w 1 2]]]')
            self.verdict(written + call('read', '[:g [[:r 1 nil]]]', f'[:g [[:r 1 {seen}]]]'), code)
            for asked in '{:a nil :b nil}', '[:a :b]':
                self.verdict(call('write', '{:a 1 :b 1}') + call('write', '{:a 2}') + call('read', asked, f'{{:a {seen} :b 1}}'), code)

    def test_whole_numbers_count_however_they_are_written(self):
        for total, code in ('5M', 0), ('5.00M', 0), ('5.0', 0), ('4M', 1), ('4.5', 64):
            self.verdict(call('add', '2.0') + call('add', '3') + read(total), code)
        self.verdict(call('transfer', '{:from 0 :to 1 :amount 1}') + read('{0 4M 1 1M}'), 0, "--initial '{0 5}'")

    def test_a_bank_has_only_the_accounts_that_are_named(self):
        moved = call('transfer', '{:from 0 :to 2 :amount 1}')
        self.verdict(moved + read('{0 4, 1 5, 2 1, 3 0}'), 0, "--model bank-total --initial '{0 5, 1 5}'")
        self.assertIn('account 3', self.verdict(moved + read('{0 4, 1 5, 3 1}'), 1, "--model bank-total --initial '{0 5, 1 5}'"))
        self.assertIn('taken from the first read', self.verdict(moved + read('{0 4, 2 1}') * 2, 0, '--model bank-total'))

    def test_notes_and_repeated_headers_hide_no_operation(self):
        for seen, code in (2, 0), (1, 1):
            written = events(*((kind, 0, 'write', n) for n in (1, 2) for kind in ('invoke', 'ok')))
            history = written + lines({'type': 'info', 'msg': 'healed'}) + events(('invoke', 1, 'read', None), ('ok', 1, 'read', seen))
            self.verdict(history, code)
            self.verdict(history.replace('process', 'who'), code, '--fields process=who')
            header = 'client,start,end,op,value\n'
            self.verdict(f'{header}1,1,2,write,1\n1,3,4,write,2\n\ufeff{header}{header}2,5,6,read,{seen}\n', code)

    def test_a_client_with_the_number_of_the_nemesis_is_refused(self):
        written = call('write', '1') + read('1')
        self.assertIn('process -1', self.verdict(written + read('3', process=-1), 64))
        self.assertIn('-1', self.verdict('client,start,end,op,value\n1,1,2,write,1\n1,3,4,read,1\n-1,5,6,read,3\n', 1))
        self.verdict(written + call('partition', process=-1), 0)

    def test_registers_need_no_invocations_at_a_level_without_real_time(self):
        for last, code in ('2', 0), ('1', 1):
            history = event('ok', 'read', '2', 1) + event('ok', 'read', last, 1) + event('ok', 'write', '1') + event('ok', 'write', '2')
            for level in 'sequential', 'causal':
                self.assertNotIn('regular', self.verdict(history, code, f'--consistency {level}'))
            for options in '', '--consistency regular':
                self.verdict(history, 64, options)

    def test_keys_of_different_kinds_are_named(self):
        said = self.verdict(records({'op': 'write', 'key': 'a', 'value': 1}, {'op': 'enqueue', 'key': 'b', 'value': 1}), 64)
        self.assertRegex(said, 'different kinds.*"b" is a fifo-queue, "a" is a register')
        self.assertNotIn('rename', said)

    def test_a_file_of_another_tool_gets_no_hint_about_a_description(self):
        history = call('write', '1') + event('info', 'start', process=':nemesis') + call('write', '2') + read('1')
        self.assertNotIn('node.status', self.verdict(history, 1))
