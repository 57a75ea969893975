"""One history has one verdict, whichever command judges it."""
import json

from as_a_user import AsAUser

# Those of raftd.
WORKLOADS = ('register', 'cas-register', 'kv-append', 'set', 'lock', 'fenced-lock', 'lease', 'append', 'wr', 'long-fork',
             'write-skew', 'bank', 'mvcc')


class OneVerdict(AsAUser):
    def verdict_of(self, command):
        result = json.loads(self.sh(f'faultline {command} --json', None))
        return {field: result.get(field) for field in ('search_verdict', 'model', 'operations', 'consistency')}

    def expect_one_verdict(self, options):
        ran = self.verdict_of(f'run --nodes 1 --nemesis none --rate 200/s --time-limit 1s {options}')
        self.assertEqual(ran['search_verdict'], 'valid', options)
        for command in 'report runs/latest', 'check runs/latest', 'check runs/latest/history.jsonl':
            self.assertEqual(self.verdict_of(command), ran, f'{options}: {command}')
        return ran

    def test_run_report_and_check_agree_on_every_workload(self):
        for workload in WORKLOADS:
            self.expect_one_verdict(f'--workload {workload}')
        self.assertEqual(self.expect_one_verdict('--consistency sequential')['consistency'], 'sequential')

    def test_a_run_takes_another_model_of_its_workload(self):
        # The model `bank` follows every balance, so it notices a transfer that the history lacks.
        self.assertEqual(self.expect_one_verdict('--workload bank --model bank')['model'], 'bank')
        self.expect('faultline run --workload bank --model mutex', 64, 'use bank-total, bank-total-overdraft')
