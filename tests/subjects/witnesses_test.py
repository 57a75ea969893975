"""Each test of the Raft suite has a witness: a mistake in tests/subjects/handraft that fails it. The correct server passes."""
import json
import re
import shutil

from as_a_user import ROOT, needs_root
from client_witnesses_test import CLIENT_WITNESSES
from rows_test import Rows

USUAL = {'batch': '64', 'chunk': '65536', 'pre-vote': 'true', 'snapshot-every': '1000'}
# By test and variant: the mistake, and the settings that it needs.
WITNESSES = {
    'concurrent-writes:plain': 'skipped-entries',
    'reconnection:plain': 'no-redial',
    'failover:plain': 'all-votes',
    'current-reads:cut-follower': 'local-reads',
    'lone-write:plain': 'early-answer',
    'lone-write:same-value': 'same-value',
    'restart:all': 'no-replay',
    'restart:snapshot': 'shifted-log snapshot-every=20',
    'power-loss:plain': 'no-sync',
    'five-nodes:plain': 'all-but-one',
    'partitions:plain': 'early-answer',
    'two-candidates:hears-winner': 'cleared-vote',
    'two-candidates:install': 'install-clears-vote',
    'two-candidates:truncation': 'truncation-clears-vote batch=2',
    'forgotten-vote:plain': 'forgotten-vote pre-vote=false',
    'forgotten-vote:pre-vote+restart': 'forgotten-vote pre-vote=true',
    'forgotten-vote:transfer+restart': 'forgotten-vote pre-vote=true',
    'forgotten-vote:failed-disk': 'unwritten-vote',
    'late-vote:running': 'late-vote',
    'shorter-log:compact': 'empty-log',
    'shorter-log:install': 'empty-log pre-vote=false',
    'older-log:plain': 'length-first',
    'lone-candidate:plain': 'ignored-term pre-vote=true',  # Otherwise the next election cures it.
    'old-leader:plain': 'old-leader',
    'old-leader:snapshot': 'snapshot-of-any-term',
    'minority:of-four': 'half-quorum',
    'learner:plain': 'learner-counts',
    'figure-8:backlog-12': 'old-term-commit batch=2',
    'lost-at-commit:plain': 'match-at-reply batch=2',
    'old-acknowledgement:plain': 'kept-match',
    'old-acknowledgement:late': 'old-reply-counts leader-only=true',  # Retries would move the new write beyond it.
    'stale-tail:shared-12+two-elections': 'commit-beyond-match batch=2',
    'stale-tail:heartbeats-first': 'heartbeat-commits',
    'stale-tail:early-restart': 'applies-at-start',
    'stale-tail:newer-tail': 'newer-entry-matches batch=2',
    'chain-of-leaders:messages-4': 'no-term-check',
    'snapshot-install:plain': 'merged-snapshot',
    'late-append:message-1': 'truncates-uncommitted',
    'late-append:compact': 'append-below-snapshot',
    'late-append:overlapping': 'skips-overlap',
    'late-catch-up:message-1': 'always-truncates',
    'late-catch-up:refusal': 'refusal-below-match',
    'late-snapshot:applied': 'old-snapshot',
    'late-snapshot:matching': 'install-drops-suffix',
    'late-snapshot:matching+backlog-40': 'install-drops-suffix',
    'late-snapshot:matching+restart': 'unsaved-suffix',
    'late-snapshot:needless': 'install-rolls-back chunk=512',
    'late-snapshot:needless+same-index': 'installs-again',
    'late-snapshot:needless+compact': 'old-snapshot chunk=512',
    'late-snapshot:needless+compact+restart': 'saves-old-snapshot',
    'late-snapshot:reply+newer': 'latest-snapshot-matches pre-vote=true',  # Otherwise the next election cures it.
    'late-snapshot:reply+reelected': 'old-snapshot-reply',
    'late-forward:plain': 'only-last-duplicate',
    'broken-exchange:snapshot': 'snapshot-once pre-vote=true',  # Otherwise the next election cures it.
    'synced-write:plain': 'no-sync',
    'synced-compaction:plain': 'unsynced-snapshot',
    'synced-truncation:plain': 'kept-sync-index',
    'torn-write:plain': 'torn-tail',
    'torn-write:leader': 'leader-torn-tail',
    'crash-point:compaction': 'compacts-first',
    'crash-point:install': 'log-before-snapshot',
    'overtaken-snapshot:plain': 'overtaken-snapshot',
    'overtaken-snapshot:write': 'overtaken-snapshot',
    'overtaken-snapshot:rename': 'overtaken-snapshot',
    'overtaken-snapshot:threshold': 'overtaken-snapshot snapshot-every=20',
    'failed-write:restart': 'ignored-write-error snapshot-every=1000',  # A snapshot rewrites the log.
    'failed-write:bare-majority': 'ignored-write-error',
    'replaced-write:plain': 'wrong-waiter',
    'replaced-write:reelected': 'old-waiter leader-only=true',
    'replaced-write:same-value': 'same-value',
    'surviving-write:plain': 'false-refusal',
    'retried-write:compact+restart': 'lost-sessions',
    'new-leader-read:lag-10': 'early-read',
    'new-leader-read:uncommitted-50': 'read-during-apply save-commit=true',
    'old-leader-read:plain': 'unconfirmed-read',
    'old-replies:plain': 'old-reply-confirms',
    'follower-read:plain': 'unapplied-read',
    'lease:plain': 'eager-vote',
    'two-changes:plain': 'two-changes',
    'early-change:plain': 'early-change',
    'overwritten-change:plain': 'kept-config',
    'removed-voter:of-four': 'leaver-counts',
    'missed-change:snapshot': 'snapshot-without-config',
    'unknown-leader:plain': 'unknown-leader pre-vote=true',  # Otherwise the next election cures it.
    'joining-member:restart': 'restarted-joiner-leads',
    'joining-member:snapshot+stored+restart': 'half-joined-exits',
    'unwritten-change:plain': 'config-before-write',
    'failed-transfer:plain': 'endless-transfer',
    'repeated-transfer:plain': 'kept-transfer',
    'absent-heir:plain': 'endless-transfer',
    'any-majority:plain': 'stubborn-voter',
    'clock-election:plain': 'wall-timer',
    'clock-lease:plain': 'wall-lease',
    'slow-clock:plain': 'unpromised-lease',
    'slow-clock:frozen': 'unpromised-lease',
    'clock-agreement:plain': 'latest-stamp-wins',
    'clock-agreement:same-leader': 'latest-stamp-wins',
    'clock-restart:snapshot': 'dated-snapshot snapshot-every=20',
}
# A store without deletions cannot show that a snapshot was merged into the old state, and the mistake of `follower-read`
# has no effect where followers refuse reads.
ON_TYPICAL_STORE = WITNESSES | {'snapshot-install:plain': 'empty-snapshot', 'follower-read:plain': 'local-reads'}
# Those that are also played with slow timers.
TYPICAL = ['late-vote:running', 'shorter-log:compact', 'older-log:plain', 'old-leader:plain', 'figure-8:backlog-12',
           'lost-at-commit:plain', 'stale-tail:shared-12+two-elections', 'late-append:message-1', 'synced-write:plain',
           'failed-write:bare-majority', 'replaced-write:plain', 'new-leader-read:lag-10']


@needs_root
class Witnesses(Rows):
    def listed(self):
        self.sh('faultline suite --list --json > list.json')
        return json.loads((self.folder / 'list.json').read_text())['tests']

    def edited(self, *replacements):
        shutil.copytree(self.built('handraft').removeprefix('--system '), self.folder / 'edited')
        text = self.read('edited/system.toml')
        for pattern, replacement in replacements:
            text, count = re.subn(pattern, replacement, text, flags=re.M)
            self.assertTrue(count, pattern)
        self.write('edited/system.toml', text)
        return '--system edited'

    def suite(self, system, settings, options, code):
        words = ' '.join(f'--set {name}={value}' for name, value in (USUAL | settings).items())
        return json.loads(self.sh(f'faultline suite {system} {words} {options} --json --quiet', code))

    def fail_own_test(self, system, variant, further, overrides=False):
        mistake, *needed = WITNESSES[variant].split()
        settings = dict(setting.split('=') for setting in needed) | {'mistake': mistake}
        if not overrides and any(settings.get(name, value) != value for name, value in further.items()):
            return
        with self.subTest(variant, **further):
            result = self.suite(system, settings | further, f'--test {variant} --parallel 2', 1)
            self.assertEqual(result['tests'][0]['state'], 'failed', result['problems'])

    def fail_tests_of(self, topic):
        system = self.built('handraft')
        names = {test['name'] for test in self.listed() if test['topic'] == topic}
        self.assertTrue(names)
        for variant in WITNESSES:
            for pre_vote in ('true', 'false') if variant.split(':')[0] in names else ():
                self.fail_own_test(system, variant, {'pre-vote': pre_vote})

    def test_every_test_has_one(self):
        in_upgrades_test = {'upgrade', 'rollback'}
        self.assertEqual({variant.split(':')[0] for variant in WITNESSES | CLIENT_WITNESSES} | in_upgrades_test, {test['name'] for test in self.listed()})

    def test_the_correct_server_passes(self):
        tests = json.loads(self.sh(f'faultline suite {self.built("handraft")} --json --quiet'))['tests']
        self.assertGreater(sum(test['state'] == 'passed' for test in tests), 0.85 * len(tests))

    def test_each_of_several_mistakes_is_one_problem(self):
        mistakes = {'also': 'local-reads+no-sync+late-vote+old-term-commit', 'batch': '2'}
        result = self.suite(self.built('handraft'), mistakes, '--without membership,actions', 1)
        self.assertCountEqual([problem['id'] for problem in result['problems']], ['current-reads', 'power-loss', 'late-vote', 'figure-8'])

    def test_a_stuck_majority_fails_without_a_stated_limit(self):
        system = self.edited(('^fails-over-within.*', ''), (r'^\[client.http\]', '[client]\nwrites = "leader"\n[client.http]'))
        result = self.suite(system, {'mistake': 'all-votes'}, '--test failover:plain', 1)
        self.assertIn('were a connected majority', result['problems'][0]['sentence'])

    def test_a_budget_ends_a_long_test_and_counts_no_miss(self) -> None:
        result = self.suite(self.built('handraft'), {'slowness': '12'}, '--test crash-point:install --budget 1s', 2)
        self.assertEqual([(variant['state'], variant['detail']) for variant in result['tests'][0]['variants']],
                         [('not-run', 'the budget ran out')])

    def test_a_request_that_the_server_does_not_know_tests_nothing(self):
        system = self.edited(('POST /transfer', 'POST /transfre'), ('/members/', '/membres/'))
        change, transfer = self.suite(system, {}, '--test failed-transfer,two-changes', 2)['tests']
        self.assertEqual((change['state'], transfer['state']), ('undecided', 'not-reached'))
        self.assertIn('check [membership]', change['variants'][0]['detail'])
        self.assertIn('404', transfer['variants'][0]['detail'])

    def test_reads_that_may_be_stale_are_not_tested(self):
        system = self.edited(('^kv-append = .*', 'kv-append.consistency = "eventual"'))
        result = self.suite(system, {'mistake': 'local-reads'}, '--test lost-at-commit,old-leader-read', 2)
        self.assertEqual([test['state'] for test in result['tests']], ['passed', 'inapplicable'])

    def fail_only_with_mistake(self, variant, settings):
        system = self.built('handraft')
        self.fail_own_test(system, variant, settings)
        result = self.suite(system, settings, f'--test {variant} --parallel 2', 0)
        self.assertEqual(result['tests'][0]['state'], 'passed')

    def test_an_endless_transfer_is_not_cured_by_deposing_a_leader_with_a_short_lease(self):
        self.fail_only_with_mistake('failed-transfer:plain', {'short-lease': 'true', 'slowness': '4'})

    def test_a_late_append_is_overtaken_although_its_sender_waits_for_it(self):
        self.fail_only_with_mistake('late-append:message-1', {'one-in-flight': 'true'})

    def test_a_renamed_file_is_no_snapshot(self):
        system = self.edited((', snapshot = "/compacted"', ''), ('^snapshot = .*', ''))
        options = '--test snapshot-install:plain,late-snapshot:applied,synced-compaction:install'
        tests = self.suite(system, {'save-every': '20', 'snapshot-every': '1000000'}, options, 2)['tests']
        self.assertEqual([test['state'] for test in tests], ['inapplicable'] * 3)
        for test in tests:
            self.assertIn('status and files showed no snapshot', test['variants'][0]['detail'])
        result = self.suite(system, {'save-every': '20', 'snapshot-every': '20'}, '--test snapshot-install:plain', 0)
        self.assertEqual(result['tests'][0]['state'], 'passed')

    def test_a_snapshot_that_only_the_messages_show_counts(self):
        system = self.edited((', snapshot = "/compacted"', ''), ('^snapshot = .*', ''))
        options = '--test snapshot-install:plain,late-snapshot:applied --without disk'
        tests = self.suite(system, {'snapshot-every': '100'}, options, 0)['tests']
        self.assertEqual([test['state'] for test in tests], ['passed'] * 2)

    def test_late_snapshots_show_without_an_action_and_with_a_short_timeout(self):
        system = self.edited(('^snapshot = .*', ''))
        for variant in ('late-snapshot:matching', 'late-snapshot:matching+restart', 'late-snapshot:needless', 'shorter-log:install'):
            # The server keeps a quarter of its threshold, and a busy machine cannot send it 29 writes within the short timeout.
            for threshold, timeout in (('20', '100ms'), ('100', '1s')):
                self.fail_own_test(system, variant, {'snapshot-every': threshold, 'rpc-timeout': timeout, 'chunk': '65536'}, overrides=True)

    def test_a_test_that_misses_a_needed_situation_has_no_tick(self):
        # Without `snapshot` in the status, nothing shows that the follower's own snapshot is the older one.
        system = self.edited((', snapshot = "/compacted"', ''))
        [test] = self.suite(system, {}, '--test late-snapshot:applied,late-snapshot:needless', 2)['tests']
        self.assertEqual((test['state'], test['missed_situation']), ('not-reached', 'snapshot-applied'))
        self.assertEqual([variant['state'] for variant in test['variants']], ['passed', 'not-reached'])

    def test_a_reply_cannot_outlast_a_term_behind_a_short_timeout(self):
        [test] = self.suite(self.built('handraft'), {'rpc-timeout': '100ms', 'pre-vote': 'false'}, '--test late-vote:plain', 2)['tests']
        self.assertEqual(test['state'], 'inapplicable')

    def test_a_pre_vote_does_not_stand_for_a_vote_that_it_never_leads_to(self):
        [test] = self.suite(self.built('handraft'), {'pre-vote': 'true'}, '--test shorter-log:install', 2)['tests']
        self.assertEqual(test['state'], 'inapplicable')

    def test_a_schedule_can_kill_a_member_that_is_joining(self):
        kill = {'id': 2, 'on': {'log': 'started: term', 'node': 'n4'}, 'for': '200ms', 'fault': {'kind': 'kill', 'nodes': ['n4']}}
        grow = {'id': 1, 'at': '500ms', 'fault': {'kind': 'membership', 'parameters': {'change': 'grow'}}}
        command = f'faultline run {self.built("handraft")} --schedule faults.json --time-limit 3s'
        self.write('faults.json', json.dumps({'version': 1, 'seed': 1, 'decisions': [grow, kill]}))
        self.sh(command, 0)
        killed = [event['value']['done']['killed'] for event in self.history() if event['f'] == 'start-kill' and event['type'] != 'invoke']
        self.assertEqual([list(nodes) for nodes in killed], [['n4']])
        self.write('faults.json', json.dumps({'version': 1, 'seed': 1, 'decisions': [kill]}))
        self.sh(command, 64)
        self.assertIn("unknown node 'n4'", self.said)

    def test_a_leader_that_stays_in_office_at_a_snapshot_of_a_new_term_is_found(self):
        result = self.suite(self.built('handraft'), {'mistake': 'snapshot-keeps-role'}, '--test snapshot-install:new-term', 1)
        self.assertTrue(result['problems'])

    def test_they_fail_with_slow_timers(self):
        system = self.edited(('^fails-over-within.*', ''))
        for variant in TYPICAL:
            self.fail_own_test(system, variant, {'slowness': '4'})

    def typical(self):
        shutil.copytree(self.built('handraft').removeprefix('--system '), self.folder / 'typical')
        for name in ('typical.toml', 'typical_client.py'):
            shutil.copy(ROOT / 'tests/subjects/handraft' / name, self.folder / 'typical')
        return '--system typical/typical.toml'

    def state_on(self, system, variant, settings):
        words = ' '.join(f'--set {setting}' for setting in settings)
        result = json.loads(self.sh(f'faultline suite {system} {words} --test {variant} --parallel 2 --json --quiet', None))
        return result['tests'][0]['state']

    def fail_on_typical_store(self, *topics):
        system = self.typical()
        names = {test['name'] for test in self.listed() if test['topic'] in topics}
        self.assertTrue(names)
        for variant, witness in ON_TYPICAL_STORE.items():
            mistake, *needed = witness.split()
            if variant.split(':')[0] not in names:
                continue
            with self.subTest(variant):
                settings = [f'mistake={mistake}', *(setting for setting in needed if setting not in ('leader-only=true', 'chunk=512'))]
                self.assertIn(self.state_on(system, variant, settings), ('failed', 'blocked', 'inapplicable', 'not-reached'))

    def test_none_passes_on_a_typical_store_in_basics_and_elections(self):
        self.fail_on_typical_store('Basics', 'Elections')

    def test_none_passes_on_a_typical_store_in_replication(self):
        self.fail_on_typical_store('Replication', 'Late and lost messages')

    def test_none_passes_on_a_typical_store_in_the_other_topics(self):
        self.fail_on_typical_store('Durability', 'Clients', 'Reads', 'Membership', 'Progress', 'Clocks')

    def test_a_backlog_and_a_damaged_follower_show_on_a_typical_store(self):
        system = self.typical()
        for variant in ('figure-8:backlog-12', 'old-acknowledgement:plain', 'stale-tail:shared-12+two-elections', 'restart:snapshot'):
            with self.subTest(variant):
                self.assertEqual(self.state_on(system, variant, [f'mistake={WITNESSES[variant].split()[0]}']), 'failed')

    def test_a_stale_tail_shows_wherever_the_snapshots_fall(self):
        system = self.typical()
        for threshold in range(18, 24):
            with self.subTest(threshold):
                settings = ['mistake=commit-beyond-match', f'snapshot-every={threshold}']
                self.assertEqual(self.state_on(system, 'stale-tail:shared-12+two-elections', settings), 'failed')

    def test_they_fail_on_a_typical_store_without_a_no_op_entry(self):
        system = self.typical()
        for variant in ('figure-8:backlog-12', 'new-leader-read:lag-10', 'stale-tail:heartbeats-first'):
            with self.subTest(variant):
                self.assertEqual(self.state_on(system, variant, [f'mistake={WITNESSES[variant].split()[0]}', 'no-op=false']), 'failed')

    def test_the_correct_typical_store_passes(self):
        tests = json.loads(self.sh(f'faultline suite {self.typical()} --json --quiet'))['tests']
        applicable = [test['state'] for test in tests if test['state'] != 'inapplicable']
        self.assertGreater(applicable.count('passed'), 0.85 * len(applicable))

    def test_a_backlog_whose_clients_do_not_start_in_time_tests_nothing(self):
        system = self.typical()
        self.edit('typical/typical_client.py', 'for line in sys.stdin:', 'import time\ntime.sleep(1.5)\nfor line in sys.stdin:')
        result = json.loads(self.sh(f'faultline suite {system} --test figure-8:backlog-80 --budget 30s --json --quiet', 2))
        self.assertRegex(result['tests'][0]['variants'][0]['detail'], r'was to be sent 80 writes at once, but got \d+')

    def test_two_changes_are_caught_behind_a_slow_tool_and_behind_a_read(self):
        slow = self.edited((r'^remove = \[', 'remove = ["sh", "-c", \'sleep 1; exec "$@"\', "sh", '))
        self.fail_own_test(slow, 'two-changes:plain', {})
        self.fail_own_test(slow, 'early-change:plain', {'bare-heartbeats': 'true'})
        self.fail_own_test(self.built('handraft'), 'two-changes:plain', {'read-first': 'true'})

    def test_a_change_that_waits_for_a_read_tests_nothing(self):
        result = self.suite(self.built('handraft'), {'read-first': 'true'}, '--test early-change', 2)
        self.assertIn('may have waited for a majority', result['tests'][0]['variants'][0]['detail'])

    def test_each_fails_its_test_of_basics(self):
        self.fail_tests_of('Basics')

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

    def test_each_fails_its_test_of_clocks(self):
        self.fail_tests_of('Clocks')

    def test_a_lease_on_a_slow_clock_is_reported_and_is_no_finding_unless_promised(self):
        system = self.edited(('^read-lease.*', ''))
        result = self.suite(system, {'mistake': 'unpromised-lease'}, '--test slow-clock:plain', 2)
        self.assertIn('reads depend on the clock', result['tests'][0]['variants'][0]['detail'])

    def test_an_admitted_lease_on_the_wall_clock_is_not_tested(self):
        system = self.edited(('^read-lease.*', 'read-lease = "wall-clock"'))
        result = self.suite(system, {'mistake': 'wall-lease'}, '--test clock-lease,slow-clock', 2)
        self.assertEqual([test['state'] for test in result['tests']], ['inapplicable'] * 2)

    def test_a_node_may_refuse_to_start_in_the_past(self):
        result = self.suite(self.built('handraft'), {'refuse-past': 'true'}, '--test clock-restart:plain', 0)
        self.assertEqual(result['tests'][0]['state'], 'passed')
