"""Jepsen's files, in the forms in which its tests and the machines that run them leave them."""
from as_a_user import AsAUser
from histories import call, event, events, read

STALE_LINES = ['0\t:invoke\t:write\t1', '0\t:ok\t:write\t1', ':nemesis\t:info\t[:db :kill]\t:one', '0\t:invoke\t:write\t2', '0\t:ok\t:write\t2',
               '1\t:invoke\t:read\tnil', '1\t:ok\t:read\t1']
CALM = '''import json, sys
for line in sys.stdin:
    q = json.loads(line)
    calm = q['ask'] == 'check' and any(op['type'] == 'info' and not op['during_fault'] for op in q['operations'])
    result = {'state': 'broken' if calm else 'held'} if q['ask'] == 'check' else 'Only faults cause timeouts'
    print(json.dumps({'id': q['id'], 'properties': {'calm': result}}), flush=True)
'''
WITH_RULE = 'faultline check h.edn --quiet --model-program "python3 calm.py"'
TIMEOUT = call('write', '8') + call('write', '9', kind='info', process=7)


def nemesis(f, asked='nil', answered='nil'):
    return ''.join(f'{{:f {f}, :type :info, :process :nemesis, :value {value}}}\n' for value in (asked, answered))


class JepsenFiles(AsAUser):
    def test_a_log_may_have_a_prefix_on_each_line(self):
        for prefix in ('jepsen-1  | ', '[2026-03-01T10:00:00.000Z] ', 'build\tRun tests\t2026-03-01T10:00:00Z ', '[INFO] ', 'host INFO app: '):
            for layout in ('INFO [2026-03-01 10:00:00,001] jepsen worker 0 - jepsen.util ', '2026-03-01 10:00:00,001\tINFO\t[worker] jepsen.print: '):
                self.write('console', f'{prefix}starting\n' + ''.join(f'{prefix}{layout}{line}\n' for line in STALE_LINES))
                self.expect('faultline check console', 1, r'stale-read.*\(line 8\)')

    def test_a_pass_names_the_events_of_a_log_that_it_could_not_read(self):
        lines = [f'INFO  jepsen.util - {line}\n' for line in [*STALE_LINES[:2], *STALE_LINES[5:]]]
        self.write('console', ''.join(lines) + 'INFO  my.logger - 0\t:ok\t:read\t7\n')
        self.expect('faultline check console --quiet', 0, 'not checked: lines that look like events.*line 5')

    def test_only_the_nemesis_may_have_a_list_as_its_name(self):
        self.write('calm.py', CALM)
        kill, start = nemesis('[:db :kill]'), nemesis('[:db :start]')
        self.write('h.edn', kill + TIMEOUT + start)
        self.sh(WITH_RULE)
        self.write('h.edn', kill + start + TIMEOUT)
        self.sh(WITH_RULE, 1)
        self.sh(WITH_RULE + ' --fields f.write=write', 1)
        self.write('h.edn', kill.replace(':nemesis', '3'))
        self.expect('faultline check h.edn', 64, 'expected a keyword as :f')
        self.write('h.txt', '\n'.join(STALE_LINES) + '\n')
        self.sh('faultline check h.txt', 1)
        self.write('h.jsonl', events(('info', 'nemesis', ['db', 'kill'], None), ('invoke', 0, 'read', None), ('ok', 0, 'read', 1)))
        self.sh('faultline check h.jsonl', 1)
        self.write('h.jsonl', events(('invoke', 0, ['db', 'kill'], None)))
        self.expect('faultline check h.jsonl', 64, 'expected f as a string')

    def test_an_end_for_all_nodes_ends_every_fault_of_its_kind(self):
        self.write('calm.py', CALM)
        self.write('h.edn', nemesis(':pause', ':minority') + nemesis(':pause', ':all') + nemesis(':resume', ':all') + TIMEOUT)
        self.sh(WITH_RULE, 1)

    def test_a_stop_that_comes_first_is_a_guess_unless_it_reports_healing(self):
        self.write('calm.py', CALM)
        self.write('h.edn', nemesis(':stop') + TIMEOUT + nemesis(':start'))
        self.expect(WITH_RULE, 0, 'not checked: whether these nemesis events began a fault, as their order suggests')
        self.write('h.edn', nemesis(':stop', answered=':network-healed') + TIMEOUT + nemesis(':start'))
        self.sh(WITH_RULE, 1)

    def test_a_final_read_is_a_read(self):
        for name in ('final-read', 'read-final'):
            self.write('h.edn', call('add', '4') + call('add', '6') + call(name, result='#{4 6}'))
            self.expect('faultline check h.edn --quiet --certificate proof', 0, f'set .*input: {name} is checked as a final read')
            self.sh('faultline verify h.edn proof')
            self.write('h.edn', call('add', '4') + call('add', '6') + call(name, result='#{4}'))
            for model in ('set', 'set-full', 'g-set'):
                self.sh(f'faultline check h.edn --model {model}', 1)

    def test_a_collection_that_reads_as_nil_is_empty(self):
        for change, full, models in (('add', '#{4}', ('auto', 'set', 'g-set', 'set-full')), ('append', '[4]', ('append-list',))):
            for model in models:
                self.write('h.edn', read('nil') + call(change, '4') + read(full))
                self.sh(f'faultline check h.edn --model {model}')
                self.write('h.edn', call(change, '4') + read(full) + event('invoke', 'read') + event('ok', 'read', more=', :final? true'))
                self.sh(f'faultline check h.edn --model {model} --certificate proof --report page.html', 1)
                self.sh('faultline verify h.edn proof')

    def test_shrink_reads_the_nil_of_a_set_as_check_does(self):
        self.write('h.edn', call('add', '4') + read('#{4}') + read('nil'))
        self.sh('faultline check h.edn --model set --nil-read unknown')
        self.sh('faultline shrink h.edn', 1)
