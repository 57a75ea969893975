"""`check` says what it has guessed or left out, and its explanations are true."""
import itertools
import json

from as_a_user import AsAUser

PUT, GET = {'op': 'put', 'value': 'p'}, {'op': 'get', 'result': 'p'}


def cas(expected, value, **more):
    return {'op': 'cas', 'expected': expected, 'value': value, **more}


class Guesses(AsAUser):
    def records(self, *rows, name='h.jsonl'):
        """One after the other, unless a row has its own times."""
        self.write(name, ''.join(json.dumps({'client': 7, 'call': 10 + 10 * n, 'return': 15 + 10 * n, 'key': 'x'} | row) + '\n'
                                 for n, row in enumerate(rows)))

    def events(self, *rows):
        self.write('h.jsonl', ''.join(json.dumps(dict(zip(('type', 'process', 'f', 'value'), row))) + '\n' for row in rows))

    def test_an_error_that_only_reads_have_may_mean_that_nothing_was_there(self):
        for change, read in (('put', 'get'), ('enqueue', 'dequeue')):
            self.records(PUT | {'op': change}, {'op': read, 'error': 'E17'}, GET | {'op': read})
            self.expect('faultline check h.jsonl', 64, 'h.jsonl:2.*absent=E17.*info=E17')
            self.sh('faultline check h.jsonl --fields absent=E17', 1)
            self.sh('faultline check h.jsonl --fields info=E17')
        self.records(PUT, {'op': 'get', 'error': 'E17'}, PUT | {'error': 'E17'}, GET)
        self.sh('faultline check h.jsonl')

    def test_an_error_that_every_change_has_may_mean_success(self):
        self.records(PUT | {'error': 'STORED'}, PUT | {'value': 'q', 'error': 'STORED'}, GET)
        self.expect('faultline check h.jsonl', 64, 'ok=STORED')
        self.sh('faultline check h.jsonl --fields ok=STORED', 1)

    def test_the_codes_of_failures_are_proposed_one_by_one(self):
        good = {'success': True, 'code': 200}
        self.records({'op': 'get', 'success': False, 'code': 404}, PUT | {'success': False, 'code': 504}, GET | good, PUT | good)
        self.expect('faultline check h.jsonl', 64, 'get.OUTCOME.code=404.*put.OUTCOME.code=504')

    def test_a_violation_within_the_rounding_of_a_call_and_its_duration_accuses_nobody(self):
        for read, code in (('2,13,1', 64), ('2,14,1', 1), ('2,13.001,1.001', 1), ('1,13,1', 1), ('2,12,1', 0)):
            self.write('h.csv', f'client,start_ms,latency_ms,op,value\n1,1,1,put,a\n1,11,1,put,b\n{read},get,a\n')
            self.sh('faultline check h.csv', code)

    def test_cells_that_differ_are_not_read_as_one_number(self):
        for second, read, code in (('1.10', '1.1', 64), ('1.2', '1.20', 0), ('"1.10"', '1.1', 1)):
            self.write('h.csv', f'client,start,end,op,value\n1,1,2,put,1.1\n1,3,4,put,{second}\n1,5,6,get,{read}\n')
            self.sh('faultline check h.csv', code)

    def test_a_run_that_is_checked_without_its_program_says_so(self):
        self.records(PUT, GET)
        self.write('run.toml', 'workload = "register"\nmodel-program = "false"\n')
        self.expect('faultline check h.jsonl', 0, 'not checked: .*--model-program')

    def test_an_unread_flag_is_decided_by_either_printed_entry(self):
        self.records(PUT, cas('p', 'q', won=False), GET | {'result': 'q'})
        self.expect('faultline check h.jsonl', 64, r'h.jsonl:2.*cas.OUTCOME.won=false.*ignore=won')
        self.sh('faultline check h.jsonl --fields cas.mismatch.won=false', 1)
        self.sh('faultline check h.jsonl --fields ignore=won')

    def test_a_key_in_several_fields_accuses_nobody_and_either_proposed_key_gets_its_verdict(self) -> None:
        for names in (('table', 'key'), ('bucket', 'slot'), ('db', 'table', 'key')):
            keys = [{'key': None} | dict(zip(names, parts)) for parts in itertools.product('ab', repeat=len(names))]
            rows = [key | {'op': op, field: f'v{n}'} for op, field in (('put', 'value'), ('get', 'result')) for n, key in enumerate(keys)]
            self.records(*rows)
            self.expect('faultline check h.jsonl', 64, 'but not with key=' + r'\+'.join(names))
            lines = self.said.split('--fields FILE:')[1].splitlines()
            self.assertEqual({line.split('=')[1] for line in lines if 'FIELD=' in line}, {*names, 'key'})
            self.write('whole', '\n'.join(line.replace('# The values suggest', '') for line in lines if 'FIELD=' not in line))
            self.write('former', '\n'.join(lines).replace('FIELD=key', 'key=key').replace('FIELD=', 'ignore='))
            self.sh('faultline check h.jsonl --fields whole')
            self.sh('faultline check h.jsonl --fields former', 1)
            alternatives = ','.join(f'key={name}' for name in names)
            self.sh(f'faultline check h.jsonl --fields call=call,return=return,process=client,f=op,value=value,result=result,{alternatives}', 64)
            self.records(*rows, rows[0] | {'value': 'new'}, rows[len(keys)])
            self.expect('faultline check h.jsonl --fields whole', 1, 'a/a stale-read')

    def test_the_parts_of_a_key_stay_apart_and_need_not_be_repeated_in_a_completion(self) -> None:
        keys = (('a/b', 'c'), ('a', 'b/c'), ('a', 1), ('a', '1'))
        events = [{'process': 0, 'f': f, 'key': key, 'value': n} | own for f in ('write', 'read') for n, (table, key) in enumerate(keys)
                  for own in ({'type': 'invoke', 'table': table}, {'type': 'ok'})]
        self.write('h.jsonl', ''.join(json.dumps(event) + '\n' for event in events))
        self.assertEqual(json.loads(self.sh('faultline check h.jsonl --json --fields key=table+key'))['keys'], 4)
        self.expect('faultline check h.jsonl --fields key=tabel+key', 64, 'tabel')

    def test_the_states_of_a_shrunk_history_are_not_shown_as_the_recorded_ones(self) -> None:
        self.events(*[(kind, 0, f, value) for f, value in (('add', 1), ('add', 1), ('read', 5)) for kind in ('invoke', 'ok')])
        self.sh('faultline check h.jsonl --model counter --report page.html', 1)
        self.assertIn('counterexample alone, with 2 acknowledged operations taken as optional', self.read('page.html'))

    def test_a_word_in_the_result_may_be_a_refusal(self):
        self.records(PUT, cas('z', 'q', result='lost'), GET)
        self.expect('faultline check h.jsonl', 64, 'cas.OUTCOME.result=lost')
        self.sh('faultline check h.jsonl --fields cas.mismatch.result=lost')

    def test_a_field_that_answered_reads_have_too_or_that_cannot_matter_leaves_the_verdict(self):
        self.records(PUT | {'zone': 'a'}, PUT | {'zone': 'b'}, cas('p', 'q', zone='a'), cas('q', 'p', zone='b'), GET | {'zone': 'a'}, GET | {'zone': 'b'})
        self.expect('faultline check h.jsonl --quiet', 0, 'not checked: fields: zone')
        self.records(PUT, GET | {'result': 'never'}, cas('p', 'q', won=False))
        self.sh('faultline check h.jsonl', 1)

    def test_an_entry_for_one_word_of_a_flag_settles_no_other(self):
        self.records(PUT, cas('p', 'q', won=False), GET | {'result': 'q'}, cas('q', 'r', won=True), cas('r', 's', won=None))
        self.expect('faultline check h.jsonl --fields cas.info.won=nil', 64, 'cas.OUTCOME.won=false')
        self.records(PUT, cas('z', 'q', how='no'), cas('p', 'r', how='late'), GET, cas('p', 's', how='done'))
        self.expect('faultline check h.jsonl --fields cas.fail.how=no', 64, 'cas.OUTCOME.how=late')
        self.sh('faultline check h.jsonl --fields cas.fail.how=no,cas.info.how=late')

    def test_a_complete_mapping_gets_its_verdict(self):
        self.records(PUT | {'ok': False}, GET | {'ok': True})
        self.expect('faultline check h.jsonl', 64, 'put.OUTCOME=false')
        self.expect('faultline check h.jsonl --fields put.OUTCOME=false', 64, 'not filled in')
        self.expect('faultline check h.jsonl --fields call=call,return=return,process=client,f=op,key=key,value=value,result=result,status=ok',
                    1, 'put.info=false: then the history passes')

    def test_a_violation_stands_beside_fields_that_describe_its_circumstances(self):
        rows = [PUT, GET, PUT | {'value': 'q'}, GET]
        self.records(*[row | {'key': None, 'id': n, 'tag': f't{n}', 'server': 'abba'[n], 'attempt': (1, 2, 2, 1)[n], 'stale': n == 3} for n, row in enumerate(rows)])
        self.expect('faultline check h.jsonl', 1, 'stale-read')

    def test_a_correct_store_is_not_accused_because_of_where_its_answers_are(self):
        other = PUT | {'value': 'q'}
        nested = [{'key': None, 'op': 'put', 'input': {'slot': n, 'value': n + 5}} for n in (1, 2)]
        for entry, rows in (('put.OUTCOME.grpc=14', [PUT | {'grpc': 0}, other | {'grpc': 14}, GET | {'grpc': 0}]),
                            ('put.OUTCOME.result=MOVED', [PUT | {'result': 'STORED'}, other | {'result': 'MOVED'}, GET]),
                            ('get.OUTCOME.result=nil', [PUT, GET | {'result': {'value': 'p'}}, GET | {'result': None}]),
                            ('put.OUTCOME.why=hung', [PUT | {'ok': False, 'why': 'hung'}, GET | {'ok': True}]),
                            ('get.absent=END', [GET | {'result': 'END'}, PUT, GET]),
                            ('result=body', [PUT | {'result': 200}, GET | {'result': 200, 'body': 'p'}]),
                            ('result=result.0', [PUT, GET | {'result': ['p', True]}]),
                            ('FIELD=input.slot', [*nested, GET | {'key': None, 'input': {'slot': 1}, 'result': 6}])):
            self.records(*rows)
            self.expect('faultline check h.jsonl', 64, entry)

    def test_a_refused_write_that_is_read_does_not_pass_whatever_its_status_is_called(self):
        for name, yes, no in (('zone', 'ok', 'fail'), ('attempt', 0, 3), ('leader', True, False)):
            self.records(PUT | {name: yes}, PUT | {'value': 'q', name: no}, GET | {'result': 'q', name: yes})
            self.expect('faultline check h.jsonl', 64, f'put.OUTCOME.{name}={str(no).lower()}')
            self.sh(f'faultline check h.jsonl --fields fail.{name}={str(no).lower()}', 1)

    def test_a_proposal_fills_in_no_field_and_offers_a_missing_result(self):
        swaps = [{'op': 'cas', 'a': 'p', 'b': new, 'result': result} for new, result in (('q', False), ('r', None), ('s', True))]
        self.records({'op': 'put', 'b': 'p'}, GET, *swaps, GET | {'result': None})
        self.expect('faultline check h.jsonl', 64, 'suggest value=b FIELD=a FIELD=b .*cas.OUTCOME.result=nil.*get.OUTCOME.result=nil')

    def test_a_star_in_a_flag_leaves_the_successes(self):
        self.records(PUT | {'why': 'OK'}, PUT | {'value': 'q', 'why': 'busy'}, GET | {'why': 'OK'})
        self.expect("faultline check h.jsonl --fields 'fail.why=*'", 0, '2 succeeded, 1 failed')

    def test_comments_between_json_objects_are_counted_and_keep_the_line_numbers(self):
        self.events(('invoke', 0, 'read', None), ('ok', 0, 'read', '#1'))
        self.records(PUT, GET | {'result': '#1'}, name='r.jsonl')
        for name, (opening, comma, closing) in itertools.product(('h.jsonl', 'r.jsonl'), (('', '', ''), '[,]')):
            first, second = self.read(name).splitlines()
            self.write('commented', f'#seed "7\n{opening}{first}{comma}\n  # {{\n{second}{closing}\n# end')
            self.expect('faultline check commented', 1, r'# are ignored \(3.*"#1" \(line 4\)')

    def test_steps_may_keep_the_colons_of_edn(self):
        for seen, code in ((':w', 0), ('w', 1)):
            self.events(*[(kind, 0, ':txn', [step]) for step in ([':w', 1, ':w'], [':r', 1, seen]) for kind in (':invoke', ':ok')])
            self.sh('faultline check h.jsonl --fields f.txn=:txn', code)

    def test_a_counter_that_lost_an_addition_is_told_its_sum(self):
        rows = [{'op': 'add', 'value': 4}, {'op': 'add', 'value': 7}, {'op': 'read', 'result': 104, 'final?': True}]
        self.records(*rows)
        self.expect('faultline check h.jsonl --model g-counter --initial 100', 1, r'should be 111\.')
        self.records({'op': 'add', 'value': 20, 'error': 'timeout'}, *rows)
        self.expect('faultline check h.jsonl --model g-counter --initial 100', 1, 'should be 111, plus any of the indeterminate')

    def test_a_failed_read_may_say_in_any_field_that_its_key_is_missing(self):
        self.records(PUT, GET, {'op': 'get', 'status': 'error', 'why': 'no such key'})
        self.expect('faultline check h.jsonl', 64, 'error=why,absent=no such key')
        self.sh("faultline check h.jsonl --fields 'absent.why=no such key'", 1)
        self.expect('faultline check h.jsonl --quiet --fields ignore=why', 0, 'not checked: reads without a result')

    def test_a_cas_that_may_have_been_refused_is_not_blamed_for_a_later_violation(self):
        self.records(PUT, cas('z', 'q', did=0), cas('p', 'r', did=1), GET | {'result': 'never'})
        self.expect('faultline check h.jsonl', 64, 'cas.fail.did=0')

    def test_size_does_not_decide_whether_a_flag_matters(self):
        for keys in (2, 3000):
            self.records(*[row | {'key': key} for key in range(keys) for row in (PUT, GET, cas('p', 'q', hue=key % 2 == 0))])
            self.sh('faultline check h.jsonl')

    def test_a_version_goes_back_only_between_operations_that_do_not_overlap(self):
        self.records(PUT, GET | {'v': 5}, GET | {'v': 4})
        self.expect('faultline check h.jsonl --quiet --fields version=v', 64, r'goes back from 5 \(line 2\) to 4 \(line 3\)')
        self.records(PUT, GET | {'v': 5, 'return': 99}, GET | {'v': 4})
        self.assertNotIn('not checked', self.sh('faultline check h.jsonl --quiet --fields version=v'))

    def test_a_level_of_sessions_needs_the_clients(self):
        self.records(PUT | {'client': None}, GET | {'client': None})
        self.sh('faultline check h.jsonl')
        self.expect('faultline check h.jsonl --consistency causal', 64, 'names no clients.*process=PATH')

    def test_a_quiet_pass_says_what_it_rests_on(self):
        self.records(PUT, cas('p', 'q', status='fail'), GET, GET | {'result': None})
        self.expect('faultline check h.jsonl --quiet --nil-read unknown', 0,
                    'not checked: reads of nil.*; whether a cas .*--failed-cas observe')
        self.records(PUT, GET)
        self.assertNotIn('not checked', self.sh('faultline check h.jsonl --quiet'))

    def test_a_key_that_is_found_empty_is_not_taken_for_missing(self):
        self.records(GET | {'result': '', 'exists': True}, PUT, GET)
        self.expect('faultline check h.jsonl', 64, 'nobody wrote an empty value')

    def test_returns_previous_is_never_ignored(self):
        self.records(PUT, GET, {'op': 'delete', 'result': 'other'})
        self.expect('faultline check h.jsonl --returns previous', 64, 'cannot check the answer "other"')
        self.records({'op': 'enqueue', 'value': 1}, {'op': 'dequeue', 'result': 1})
        self.expect('faultline check h.jsonl --returns previous', 64, 'does not apply')

    def test_an_operation_that_never_returned_may_have_happened(self):
        for mark in (0, -1, '', 'never', 'NaN', '0001-01-01T00:00:00Z', 2 ** 63 - 1, 2 ** 64 - 1):
            self.records(PUT, cas('p', 'q', swapped=False) | {'return': mark}, GET, GET | {'result': 'q'})
            self.expect('faultline check h.jsonl', 0, '1 indeterminate')

    def test_a_duration_has_its_own_unit_and_a_table_needs_no_header(self):
        rows = '10,1,a,put,x,p\n20,2,a,put,x,q\n500,1,b,get,x,p\n'
        for header, code in (('start_us,took_ms', 0), ('start_us,took_us', 1), ('start,took', 1), ('start,took_ms', 64)):
            self.write('h.csv', f'{header},client,op,key,value\n{rows}')
            self.sh('faultline check h.csv', code)
        self.expect('faultline check h.csv', 64, 'time-unit=UNIT')
        self.sh('faultline check h.csv --fields time-unit=us')
        self.sh('faultline check h.csv --fields time-unit=us,duration-unit=us', 1)
        self.write('h.csv', '\n' + rows.replace('\n', '\r\r\n\n'))
        self.expect('faultline check h.csv', 64, 'by their positions')
        self.expect('faultline check h.csv --fields call=1,duration=2,process=3,f=4,key=5,value=6', 1, '3 succeeded')

    def test_files_without_times_are_suggested_as_one_history_only_in_the_order_of_lines(self):
        self.write('a.txt', '0\t:invoke\t:write\t1\n0\t:ok\t:write\t1\n')
        self.write('b.txt', '1\t:invoke\t:read\tnil\n1\t:ok\t:read\t1\n')
        self.assertNotIn('pass --together', self.sh('faultline check a.txt b.txt --model register', 1))
        self.expect('faultline check a.txt b.txt --model register --order lines', 1, 'pass --together')

    def test_a_certificate_of_several_files_carries_their_mapping(self):
        self.records({'op': 'S', 'value': 'p'}, name='a.jsonl')
        self.records(GET | {'call': 30, 'return': 40}, name='b.jsonl')
        self.write('own.fields', 'f.put = S\n')
        self.expect('faultline check a.jsonl b.jsonl --fields own.fields', 1, 'pass --together')
        self.sh('faultline check a.jsonl b.jsonl --fields own.fields --together --certificate c.json; rm own.fields')
        self.expect('faultline verify a.jsonl b.jsonl c.json --together', 0, 'confirmed')
        self.expect('faultline verify a.jsonl b.jsonl c.json', 64, '--together')

    def test_a_client_keeps_its_number_after_a_timeout(self):
        self.records(PUT | {'status': 'timeout'}, GET | {'result': 'never'})
        self.expect('faultline check h.jsonl', 1, 'Client 7 read')

    def test_a_write_skew_is_told_by_the_case_that_can_have_happened(self):
        load, one, other = [['w', 1, 5], ['w', 2, 5]], [['r', 1, 5], ['w', 2, 6]], [['r', 2, 5], ['w', 1, 6]]
        self.events(('invoke', 0, 'txn', load), ('ok', 0, 'txn', load), ('invoke', 1, 'txn', one), ('invoke', 2, 'txn', other),
                    ('ok', 1, 'txn', one), ('ok', 2, 'txn', other))
        self.expect('faultline check h.jsonl', 1, r'Write skew: T[12] .* and T[12] ')
        self.assertNotIn('came before T0', self.said)

    def test_appends_whose_text_only_ends_another_are_not_searched(self):
        numbers = range(10, 50)
        self.events(*[(kind, n, 'append', f'{n},') for n in numbers for kind in ('invoke', 'info')],
                    *[(kind, 0, 'append', f'1{n},') for n in numbers for kind in ('invoke', 'ok')],
                    ('invoke', 0, 'get', None), ('ok', 0, 'get', ''.join(f'1{n},' for n in numbers)))
        self.sh('faultline check h.jsonl --model kv')
        self.events(('invoke', 1, 'append', '2,'), ('invoke', 0, 'get', None), ('ok', 0, 'get', '62,'))
        self.sh("""faultline check h.jsonl --model kv --initial '"6"' """)

    def test_a_text_of_several_refused_appends_is_a_failed_write(self):
        self.events(*[(kind, 0, 'append', text) for text in ('1,', '2,') for kind in ('invoke', 'fail')],
                    ('invoke', 0, 'get', None), ('ok', 0, 'get', '1,2,'))
        self.expect('faultline check h.jsonl --model kv', 1, 'failed-write')

    def test_another_read_that_may_be_the_wrong_one_is_named(self):
        reads = [(kind, client, 'read', value) for client, value in ((2, 1), (3, 2), (4, 1)) for kind in ('invoke', 'ok')]
        self.events(('invoke', 0, 'write', 1), ('invoke', 1, 'write', 2), *reads)
        self.expect('faultline check h.jsonl', 1, r'The read by client [23] \(line \d\) may be the wrong one instead')
