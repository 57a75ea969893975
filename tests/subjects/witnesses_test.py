"""Each test of the Raft suite has a witness: a mistake in tests/subjects/handraft that fails it. The correct server passes."""
import json

from as_a_user import needs_root
from rows_test import Rows

USUAL = {'batch': '64', 'chunk': '65536', 'pre-vote': 'true', 'snapshot-every': '1000'}
# By test and variant: the mistake, and the settings that it needs.
WITNESSES = {
    'two-candidates:hears-winner': 'cleared-vote',
    'forgotten-vote:plain': 'forgotten-vote pre-vote=false',
    'late-vote:plain': 'late-vote',
    'shorter-log:compact': 'empty-log',
    'older-log:plain': 'length-first',
    'lone-candidate:plain': 'ignored-term',
    'old-leader:plain': 'old-leader',
    'minority:of-four': 'half-quorum',
    'learner:plain': 'learner-counts',
    'figure-8:backlog-12': 'old-term-commit batch=2',
    'lost-at-commit:plain': 'match-at-reply batch=2',
    'old-acknowledgement:plain': 'kept-match',
    'stale-tail:shared-12+two-elections': 'commit-beyond-match batch=2',
    'chain-of-leaders:messages-4': 'no-term-check',
    'snapshot-install:plain': 'merged-snapshot',
    'late-append:message-1': 'always-truncates',
    'late-catch-up:message-1': 'always-truncates',
    'late-snapshot:applied': 'old-snapshot',
    'late-forward:plain': 'only-last-duplicate',
    'broken-exchange:snapshot': 'snapshot-once',
    'synced-write:plain': 'no-sync',
    'synced-compaction:plain': 'unsynced-snapshot',
    'synced-truncation:plain': 'kept-sync-index',
    'torn-write:plain': 'torn-tail',
    'failed-write:restart': 'ignored-write-error',
    'replaced-write:plain': 'wrong-waiter',
    'surviving-write:plain': 'false-refusal',
    'retried-write:compact+restart': 'lost-sessions',
    'new-leader-read:lag-10': 'early-read',
    'old-leader-read:plain': 'unconfirmed-read',
    'old-replies:plain': 'old-reply-confirms',
    'follower-read:plain': 'unapplied-read',
    'lease:plain': 'eager-vote',
    'two-changes:plain': 'two-changes',
    'early-change:plain': 'early-change',
    'overwritten-change:plain': 'kept-config',
    'removed-voter:of-four': 'leaver-counts',
    'missed-change:snapshot': 'snapshot-without-config',
    'unwritten-change:plain': 'config-before-write',
    'failed-transfer:plain': 'endless-transfer',
    'repeated-transfer:plain': 'kept-transfer',
    'absent-heir:plain': 'endless-transfer',
    'any-majority:plain': 'stubborn-voter',
}


@needs_root
class Witnesses(Rows):
    def listed(self):
        self.sh('faultline suite --list --json > list.json')
        return json.loads((self.folder / 'list.json').read_text())['tests']

    def fail_tests_of(self, topic):
        system = self.built('handraft')
        names = {test['name'] for test in self.listed() if test['topic'] == topic}
        self.assertTrue(names)
        for variant, witness in WITNESSES.items():
            if variant.split(':')[0] not in names:
                continue
            mistake, *needed = witness.split()
            settings = USUAL | dict(setting.split('=') for setting in needed) | {'mistake': mistake}
            options = ' '.join(f'--set {name}={value}' for name, value in settings.items())
            with self.subTest(variant):
                self.sh(f'faultline suite {system} --test {variant} {options} --parallel 2', 1)
                self.assertIn('0 passed, 1 failed', self.said)

    def test_every_test_has_one(self):
        self.assertEqual({variant.split(':')[0] for variant in WITNESSES}, {test['name'] for test in self.listed()})

    def test_the_correct_server_passes(self):
        self.sh(f'faultline suite {self.built("handraft")}')

    def test_each_fails_its_test_of_elections(self):
        self.fail_tests_of('Elections')

    def test_each_fails_its_test_of_replication(self):
        self.fail_tests_of('Replication')

    def test_each_fails_its_test_of_late_and_lost_messages(self):
        self.fail_tests_of('Late and lost messages')

    def test_each_fails_its_test_of_durability(self):
        self.fail_tests_of('Durability')

    def test_each_fails_its_test_of_clients(self):
        self.fail_tests_of('Clients')

    def test_each_fails_its_test_of_reads(self):
        self.fail_tests_of('Reads')

    def test_each_fails_its_test_of_membership(self):
        self.fail_tests_of('Membership')

    def test_each_fails_its_test_of_progress(self):
        self.fail_tests_of('Progress')
