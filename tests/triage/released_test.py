"""What earlier versions stored keeps working.

released/ has a hunt and a campaign of the store by version 0.1, without their runs and pages. released/0.2 has a bundle, a regression
test and a campaign history by commit 0b0b26db. released/unnamed-faults is a campaign of raftd by commit c4b767be.
released/certificates has histories with their certificates by commit 86842b31, in the formats of c4b767be. prices.counted.json is one
of them without its prices, as 8f83157c wrote such a core. tests/reports/recorded_facts_test.cpp reads released/verdicts.
released/0.1 has a simulated run by commit b36a918. released/0.4 has a suite's result, a run with a message log, and a record of data
that a run left in a store, by commit 296a7b63. released/0.5 has the shards of a suite by commit f10de088. released/0.9 has the
shards and the history of a night, and the shards and the merge of a suite, by commit 35a67909, in the formats of 0b510666. Their paths
were replaced.
"""
import json
import shutil

from as_a_user import ROOT
from with_store import WithStore

CRASH, ANOMALY = '8be3a8fb', '6b65f362'
TABLES = """
[[known]]
target = "store"
class = "crashed"
signature = "exited with status 1"
until = 2999-01-01
why = "filed"
[[known]]
target = "store"
class = "never-written"
until = 2999-01-01
why = "filed"
"""


class Released(WithStore):
    def setUp(self):
        super().setUp()
        shutil.copytree(ROOT / 'tests/triage/released', self.folder, dirs_exist_ok=True)
        self.sh('sed -i s/2026-12-28/2020-01-01/ nights/*')  # earlier than any clock
        # A resumed hunt writes its record under the old name, which a second attempt would then miss.
        self.sh('for night in nights/*; do mv $night ${night/20261228/20200101}; done')

    def test_its_results_merge_with_their_findings(self):
        self.assertEqual({one['id'] for one in json.loads(self.sh('faultline merge hunt --json', 1))['findings']}, {CRASH, ANOMALY})
        merged = json.loads(self.sh('faultline merge matrix --out again --history nights --json', 1))
        self.assertEqual(([one['class'] for one in merged['findings']], merged['new']), (['never-written', 'crashed'], 0))

    def test_its_certificates_verify(self):
        for name in ('order', 'read-with', 'sequential', 'transactions', 'prices', 'elements'):
            self.expect(f'faultline verify certificates/{name}.jsonl certificates/{name}.certificate.json', 0, 'confirmed: ')
        self.expect('faultline verify certificates/prices.jsonl certificates/prices.counted.json', 0, '(?m)^confirmed: ')

    def test_its_findings_are_not_new_and_its_tables_accept_them(self):
        result = json.loads(self.sh('faultline campaign matrix.toml --out tonight --history nights --json', 1))
        self.assertEqual(result['new'], 0, result)
        self.assertIn('the lease has expired', result['findings'][-1]['cause'])
        self.write('tonight/campaign.toml', self.read('matrix.toml') + TABLES)
        self.sh('faultline merge tonight')

    def test_slow_its_hunt_resumes_under_the_same_ids(self):
        for budget in (20, 60, 180):
            result = json.loads(self.sh(f'faultline campaign hunt.toml --out hunt --history nights --budget {budget}s --json', 1))
            self.assertNotRegex(self.said, r'(?m)^✗ ')
            if all(one['cause'] for one in result['findings']):
                break
        self.assertEqual(({one['id']: bool(one['cause']) for one in result['findings']}, result['new']), ({CRASH: True, ANOMALY: True}, 0))

    def test_its_bundle_replays_and_becomes_a_regression_test(self):
        replay = f'faultline replay hunt/findings/{CRASH} --system store'
        self.expect(f'{replay} --tries 5', 1, 'recurred in try')
        self.expect(f'{replay} --save regressions; faultline replay regressions', 1, 'recurred: crashed')

    def test_a_bundle_and_a_regression_test_of_0_2_recur_and_confirm_a_fix(self):
        self.expect('faultline replay 0.2/finding --system store --tries 5', 1, 'recurred in try')
        self.expect('faultline replay 0.2/lease.toml', 1, 'recurred: .*the lease has expired')
        self.fix('TRUSTS_ITS_LEASE')
        self.sh('faultline replay 0.2/lease.toml --tries 2')

    def test_the_findings_of_0_2_are_not_new_and_its_causes_accept_them(self):
        result = json.loads(self.sh('faultline campaign matrix.toml --out tonight --history 0.2/nights --json', 1))
        self.assertEqual(result['new'], 0, result)
        self.write('tonight/campaign.toml', self.read('matrix.toml') + self.read('0.2/known.toml'))
        self.sh('faultline merge tonight')

    def test_a_simulated_run_of_0_1_gets_its_report(self):
        self.expect('faultline report 0.1/simulated', 1, 'n1 answers a read from index 7')
        self.assertIn('partition', self.read('0.1/simulated/report.html'))

    def test_the_result_of_a_suite_of_0_4_says_what_to_play_again(self):
        listed = json.loads(self.sh('faultline suite --target raft --failed --out 0.4/suite --list --json'))['tests']
        self.assertEqual([test['name'] for test in listed], ['two-candidates', 'old-leader-read'])

    def test_the_message_log_of_0_4_is_drawn(self):
        self.expect('faultline report 0.4/maelstrom', 1, 'lacks an update of the element 8')
        self.assertIn('step-row step-message', self.read('0.4/maelstrom/report.html'))
        self.sh('rm 0.4/maelstrom/messages.jsonl; faultline report 0.4/maelstrom', 1)
        self.assertNotIn('step-row step-message', self.read('0.4/maelstrom/report.html'))

    def test_the_shards_of_a_suite_of_0_5_merge(self):
        self.expect('faultline merge 0.5/shard1 0.5/shard2 --out merged', 1, 'A deposed leader served a stale read')
        states = {test['name']: test['state'] for test in json.loads(self.read('merged/suite.json'))['tests']}
        self.assertEqual(states, {'restart': 'passed', 'old-leader-read': 'failed'})

    def test_the_shards_of_a_night_of_0_9_merge_with_the_same_ids_into_one_entry_of_the_history(self):
        for shards in ('0.9/shard1 0.9/shard2', '0.9/shard2 0.9/shard1 0.9/shard2'):
            merged = json.loads(self.sh(f'faultline merge {shards} --history {self.folder}/0.9/nights --json', 1))
            self.assertEqual(([one['id'] for one in merged['findings']], merged['done']), (['6d1cf188', '97bfa543'], 3))
        self.assertEqual(len(list(self.folder.glob('0.9/nights/*'))), 1)

    def test_the_findings_of_a_night_of_0_9_are_not_new(self):
        self.sh('cp 0.9/night.toml .')
        result = json.loads(self.sh('faultline campaign night.toml --out tonight --history 0.9/nights --json', 1))
        self.assertLessEqual({one['id'] for one in result['findings']}, {'6d1cf188', '97bfa543'})
        self.assertEqual(result['new'], 0, result)

    def test_the_shards_of_a_suite_of_0_9_merge_with_the_same_id(self):
        merged = json.loads(self.sh('faultline merge 0.9/suite1 0.9/suite2 --json', 1))
        self.assertEqual([(one['id'], one['tests']) for one in merged['findings']], [('4b3d6080', ['current-reads'])])

    def test_a_suite_of_0_9_is_a_baseline(self):
        result = json.loads(self.sh('faultline suite --target raft --test current-reads:cut-leader --reads index --baseline 0.9/baseline --json'))
        self.assertEqual(result['comparison']['fixed'], ['current-reads'])
