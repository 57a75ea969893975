"""A pass hides nothing that was dropped or noticed."""
import html
import json

from as_a_user import AsAUser
from histories import call, events, lines, read

WRITTEN = events(('invoke', 0, 'write', 1), ('ok', 0, 'write', 1), ('invoke', 0, 'read', None), ('ok', 0, 'read', 1))


def step(time, request, reply, revision):
    return {'ClientId': 1, 'Call': time, 'Return': time + 1, 'Input': request, 'Output': {**reply, 'Revision': revision}}


def etcd_put(key, revision):
    put = {'Type': 'put-operation', 'Put': {'Key': key, 'Value': {'Value': f'v{revision}'}}}
    return step(10 * revision, {'Type': 'txn', 'Txn': {'OperationsOnSuccess': [put]}}, {'Txn': {'Results': [{}]}}, revision)


KEYS_ONLY = {'Start': 'a', 'End': 'z', 'KeysOnly': True}
PUTS = [etcd_put('p', 2), etcd_put('q', 3), etcd_put('p', 4)]


def listing(*entries):
    return {'KVs': [{'Key': key, 'Value': {}, 'ModRevision': mod, 'Version': version} for key, mod, version in entries], 'Count': len(entries)}


class Passes(AsAUser):
    def expect_everywhere(self, arguments, pattern):
        """The same lines are in the result, its JSON and its page."""
        self.expect(f'faultline check {arguments} --quiet --report page.html', 0, pattern)
        printed = [line for line in self.said.splitlines() if line.startswith(('input: ', 'not checked: '))]
        self.assertRegex(' '.join(printed), pattern)
        self.assertEqual(json.loads(self.sh(f'faultline check {arguments} --json'))['qualifications'], printed)
        for line in printed:
            self.assertIn(line, html.unescape(self.read('page.html')))

    def test_what_qualifies_a_pass_is_in_every_format(self):
        for history, options, pattern in (
                ('client,call,return,op,value\n3,1,4,put,a\n3,4,7,put,b\n3,7,9,get,a\n', '', 'input: an operation began at the very time'),
                (WRITTEN + '{"type":"invoke","proc', '', 'input: .*last line'),
                (call('write', '1', ':done') + read('1'), '', 'not checked: 1 write was answered :done'),
                (call('add', '1') + call('remove', '1', process=1) + read('#{1}'), '--model g-set', 'not checked: whether elements that were both'),
                (call('txn', '[[:append 1 1]]') + call('txn', '[[:append 1 2]]', process=1) + call('txn', '[[:r 1 nil]]', '[[:r 1 [1]]]', process=2),
                 '--consistency serializable', 'not checked: durability: 1 acknowledged append')):
            self.write('h', history)
            self.expect_everywhere(f'h {options}', pattern)

    def test_a_plain_pass_has_no_qualification(self):
        self.write('h', '# a comment\n' + WRITTEN)
        self.assertNotIn('qualifications', json.loads(self.sh('faultline check h --json')))

    def test_the_answers_of_a_set_may_be_numbers(self):
        for element in ('"e"', '0', '1', '7'):
            for answers, code in (('1 0 1 0', 0), ('1 1 1 0', 1), ('1 0 1 1', 1)):
                changes = zip(('add', 'add', 'remove', 'remove'), answers.split())
                self.write('h.edn', call('add', '9', '1') + call('remove', '9', '1') + ''.join(call(f, element, said) for f, said in changes))
                self.sh('faultline check h.edn --certificate proof', code)
                self.sh('faultline verify h.edn proof')

    def test_a_status_a_size_or_the_element_is_no_answer_of_a_set(self):
        for answers in ('0 0 0 0', '1 1 0 0', '5 5 5 5', '2 2 1 1'):
            changes = zip(('add', 'add', 'remove', 'remove'), answers.split())
            self.write('h.edn', ''.join(call(f, '5', said) for f, said in changes) + read('#{}'))
            self.sh('faultline check h.edn')

    def etcd_report(self, *operations, creations=None):
        self.write('report/client-1/operations.json', lines(*PUTS, *operations))
        seen = [{'Type': 'put-operation', 'Key': key, 'Value': {'Value': f'v{n}'}, 'Revision': n, **({'IsCreate': True} if n in (creations or ()) else {})}
                for n, key in enumerate('pqp', 2)]
        watch = {'Request': {'Key': '', 'WithPrefix': True, 'Revision': 2}, 'Responses': [{'Events': seen, 'Revision': 4, 'Time': 99}]}
        self.write('report/client-1/watch.json', '' if creations is None else lines(watch))

    def test_keys_only_ranges_of_etcd_are_checked(self):
        for entries, code in (([('p', 4, 2), ('q', 3, 1)], 0), ([('p', 4, 2)], 1), ([('p', 2, 1), ('q', 3, 1)], 1)):
            self.etcd_report(step(50, {'Type': 'range', 'Range': KEYS_ONLY}, {'Range': listing(*entries)}, 4))
            self.sh('faultline check report --certificate proof', code)
            self.sh('faultline verify report proof')
        within = {'Type': 'txn', 'Txn': {'OperationsOnSuccess': [{'Type': 'range-operation', 'Range': KEYS_ONLY}]}}
        self.etcd_report(step(50, within, {'Txn': {'Results': [listing()]}}, 4), creations=(2, 3))
        self.expect_everywhere('report', 'not checked: keys-only ranges within transactions')

    def test_a_certificate_that_left_keys_only_ranges_out_says_so(self):
        # The certificate of a report without the range is what earlier versions wrote for one with it.
        whole = {'KVs': [{'Key': 'q', 'Value': {'Value': 'v3'}, 'ModRevision': 3, 'Version': 1}], 'Count': 1}
        seen = step(45, {'Type': 'range', 'Range': {'Start': 'q'}}, {'Range': whole}, 4)
        self.etcd_report(seen)
        self.sh('faultline check report --certificate proof')
        self.etcd_report(seen, step(50, {'Type': 'range', 'Range': KEYS_ONLY}, {'Range': listing()}, 4))
        self.expect('faultline verify report proof', 0, 'leaves out keys-only ranges')

    def test_a_put_without_is_create_is_an_update(self):
        self.etcd_report(creations=(2, 3))
        self.sh('faultline check report')
        self.etcd_report(creations=(2,))
        self.sh('faultline check report', 1)
        self.etcd_report(creations=())
        self.expect_everywhere('report', 'not checked: whether a watch event created or updated')
