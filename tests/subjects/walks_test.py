"""Walks on a real server: a bug that no test of the suite is about is found, shrunk, and kept as a regression test."""
import json

from as_a_user import needs_root
from rows_test import Rows


@needs_root
class Walks(Rows):
    def walk(self, steps, options, code):
        self.write('walk.json', json.dumps({'version': 2, 'episodes': [f'walk={steps}']}))
        return self.sh(f'faultline run {self.built("handraft")} --schedule walk.json --time-limit 2m {options}', code)

    def test_a_majority_needs_a_voter_that_has_not_heard_of_its_promotion(self):
        steps = 'add-learner+isolate:spare+promote+progress-without:leader'
        self.walk(steps, '', 0)
        self.assertIn('served no write', self.walk(steps, '--set mistake=silent-learner', 1))

    def test_the_others_elect_a_leader_while_one_file_call_is_held(self):
        self.walk('hold-at:leader:2+write:leader:1+commit-without:leader+recover+each-leads', '', 0)
        self.assertRegex(self.read('runs/latest/history.jsonl'), r'(?s)will be held.*commits a write.*That call of n. was')

    def test_a_partition_drops_no_reset_of_a_held_connection(self):
        self.walk('delay-from:leader+wait:2+commit-without:leader+heal', '--set patient-accept=true --set pre-vote=false', None)
        self.assertIn('can talk freely', self.read('runs/latest/history.jsonl'))
        self.assertEqual(json.loads(self.read('runs/latest/verdict.json'))['findings'], [])

    def test_a_member_can_be_restarted_and_lose_its_leader_while_it_joins(self):
        self.walk('begin-join:1+restart:spare+drop+restart:leader+wait:2+progress-without:leader', '', 0)
        self.assertRegex(self.read('runs/latest/history.jsonl'), r'(?s)n4 begins to join.*n4 is killed.*n4 has joined with a vote.*can talk freely')

    def test_a_node_that_differs_is_told_with_its_last_snapshot_and_restart(self):
        steps = 'kill:other+outgrow:other+settle+pause:partner+start:partner,compaction=snapshot'
        self.walk(steps, '--set mistake=empty-snapshot --set leader-only=true', 1)  # No client sees the damage.
        self.assertRegex(self.read('runs/latest/report.html'), r'sent (n.) a snapshot up to entry \d+\. \1 was last killed')

    def test_a_step_that_is_never_taken_is_no_pass(self):
        self.assertIn('it left out or gave up kill:spare', self.walk('restart:other+kill:spare', '', 2))

    def test_an_unshrunk_walk_tells_its_crash_and_keeps_the_steps_that_a_replay_must_take(self):
        steps = 'outgrow:other+kill-at:other:7+rejoin:other+recover,compaction=snapshot'
        self.assertRegex(self.walk(steps, '--set mistake=log-before-snapshot', 1), 'is killed before “|That call of')
        self.assertIn('step 1 (outgrow)', self.sh('faultline replay runs/latest --save regressions; cat regressions/*'))

    def test_a_failing_walk_shrinks_to_its_steps_and_tells_whether_it_is_fixed(self):
        self.walk('write:leader:6+pause:partner+start:partner+commit-without:other+wait:1+read+heal+each-leads', '--set mistake=local-reads', 1)
        self.sh('faultline shrink runs/latest --faults --time-limit 100s --parallel 2', 1)
        self.sh('faultline bundle runs/latest/shrunk --out finding && faultline replay finding --save regressions')
        self.assertRegex(self.sh('cat regressions/*'), r'walk=commit-without:other\+read,')
        self.sh('faultline replay regressions', 1)
        self.sh('faultline replay regressions --set mistake=none')
