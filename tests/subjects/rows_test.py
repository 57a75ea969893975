"""Each known bug of a Raft library is reached by a short schedule, and its control is silent. docs/results/detection-rates.md lists them.

A schedule reaches its bug only in some runs, so each test tries several seeds.
"""
import fcntl
import json
import random
import re
import subprocess

from as_a_user import FAULTLINE, ROOT, AsAUser, needs_root

CALM = {'recovery': '60s', 'after': '200ms'}
SEEDS = range(1, 16)


class Schedule:
    def __init__(self, seed):
        self.decisions, self.random = [], random.Random(seed)

    def between(self, low, high):
        return f'{round(low * (high / low) ** self.random.random())}ms'

    def add(self, on, lasts, kind, where=None, **parameters):
        fault = {'kind': kind, 'parameters': parameters, **(where or {})}
        self.decisions.append({'id': len(self.decisions) + 1, 'at' if isinstance(on, str) else 'on': on, 'for': lasts, 'fault': fault})
        return len(self.decisions)


def during(decision, after='0ms', victims='own'):
    return {'start': decision, 'after': after, 'victims': victims}


class Rows(AsAUser):
    def built(self, subject):
        directory = FAULTLINE.parents[1] / 'subjects' / subject
        directory.parent.mkdir(exist_ok=True)
        script = ['etcd/build', subject.removeprefix('etcd-')] if subject.startswith('etcd-') else ['build', subject]
        with open(directory.with_name('etcd.lock'), 'w', encoding='utf-8') as lock:
            fcntl.flock(lock, fcntl.LOCK_EX)
            done = subprocess.run([ROOT / 'tests/subjects' / script[0], script[1], directory], capture_output=True, text=True, check=False)
        if done.returncode == 77:
            self.skipTest('it needs a newer compiler or a download: ' + done.stderr)
        self.assertEqual(done.returncode, 0, done.stderr)
        return f'--target etcd --binary {directory}' if subject.startswith('etcd-') else f'--system {directory}'

    def causes(self, system, compose, options, seed):
        schedule = Schedule(seed)
        compose(schedule)
        self.write('faults.json', json.dumps({'version': 1, 'seed': seed, 'decisions': schedule.decisions}))
        result = json.loads(self.sh(f'faultline run --json {system} --schedule faults.json --seed {seed} --recovers-within 8s {options}', None))
        self.assertIn(self.code, (0, 1, 2), self.said[-3000:])
        return [finding['cause'] for finding in result['findings']]

    def reach(self, subject, compose, options, symptom, control=None, fixed=None):
        """`control` is the options, and `fixed` the subject, without the bug."""
        system, seen = self.built(subject), []
        for seed in SEEDS:
            seen += self.causes(system, compose, options, seed)
            if any(re.search(symptom, cause) for cause in seen):
                break
        else:
            self.fail(f'no run shows {symptom}: {seen}')
        if control or fixed:
            self.assert_silent(self.built(fixed or subject), compose, f'{options} {control or ""}', symptom, seed)

    def assert_silent(self, system, compose, options, symptom, first_seed):
        """A run without a verdict is no control. On busy cores the schedule does not fit, so the next seed gets more time."""
        seconds = int(re.search(r'--time-limit (\d+)s', options)[1])
        for attempt in range(5):
            longer = options.replace(f'--time-limit {seconds}s', f'--time-limit {seconds * (attempt + 1)}s')
            self.assertEqual([cause for cause in self.causes(system, compose, longer, first_seed + attempt) if re.search(symptom, cause)], [])
            if self.code != 2:
                return
        self.fail('no control has a verdict: ' + self.said[-3000:])


@needs_root
class Hashicorp(Rows):
    SUBJECT = 'hashicorp-raft-1.7.3'

    def test_hashicorp_the_term_falls_when_disks_are_slow(self):
        def compose(s):
            slow = s.add(CALM, '11s', 'slow_disk', target='all', latency=s.between(8, 20))
            for nth in range(10):
                s.add(during(slow, f'{100 + 1050 * nth}ms'), s.between(300, 550), 'pause', target='primaries')
        self.reach(self.SUBJECT, compose, '--rate 50/s --time-limit 12s --set read-path=log', 'term went back', '--set fast-heartbeats=false')

    def test_hashicorp_a_leader_refuses_writes_after_repeated_transfers(self):
        def compose(s):
            for _ in range(4):
                slow = s.add(CALM, '1200ms', 'slow_disk', target='followers', latency=s.between(400, 800))
                for nth in range(3):
                    s.add(during(slow, f'{200 + 250 * nth}ms', 'others'), '10ms', 'action', name='transfer')
                s.add(during(slow, '1s', 'others'), s.between(400, 700), 'partition')
            for _ in range(8):
                s.add(CALM, '100ms', 'action', name='transfer', target='primaries')
        self.reach(self.SUBJECT, compose, '--rate 100/s --time-limit 16s --set read-path=log', 'leader does not serve.*transfer in progress')

    @staticmethod
    def depose_with_a_long_log(s):
        """Returns the partition that cuts the old leader off."""
        quiet = s.add(CALM, '5s', 'load', pattern='trickle', every='150ms', target='primaries')
        cut = s.add(during(quiet, '100ms', 'same'), '4s', 'partition')
        s.add(during(cut, '0ms', 'same'), '10ms', 'load', pattern='burst', writes=150)
        s.add(during(cut, s.between(3000, 3300)), '10ms', 'action', name='snapshot', target='primaries')
        return cut

    def test_hashicorp_a_deposed_leader_gets_snapshots_without_end(self):
        self.reach(self.SUBJECT, self.depose_with_a_long_log, '--time-limit 6s --set election=600ms --set trailing=4',
                   'follower never caught up', '--set trailing=10240')

    def test_hashicorp_stalls_if_the_majority_needs_that_deposed_leader(self):
        def compose(s):
            cut = self.depose_with_a_long_log(s)
            s.add(during(cut, '3800ms', 'others'), '1s', 'membership', change='shrink', once=True, target='follower')
        self.reach(self.SUBJECT, compose, '--time-limit 6s --set election=600ms --set trailing=4', 'leader does not serve', '--set trailing=10240')

    def test_hashicorp_a_follower_never_advances_after_failed_writes(self):
        def compose(s):
            for _ in range(10):
                s.add(CALM, s.between(20, 200), 'io_error', target='follower', call='write', errno='ENOSPC', probability=0.3)
        self.reach(self.SUBJECT, compose, '--rate 500/s --concurrency 30 --time-limit 5s --set read-path=log', 'follower never caught up',
                   '--set in-flight=1')

    def test_hashicorp_stalls_if_writes_fail_on_both_followers(self):
        def compose(s):
            for nth in range(12):
                s.add(f'{1000 + 300 * nth}ms', s.between(20, 200), 'io_error', target='followers', call='write', errno='ENOSPC', probability=0.3)
        self.reach(self.SUBJECT, compose, '--rate 500/s --concurrency 30 --time-limit 5s --set read-path=log', 'leader does not serve',
                   '--set in-flight=1')

    def test_hashicorp_old_replies_confirm_a_deposed_leader(self):
        def compose(s):
            for _ in range(10):
                late = s.add(CALM, '700ms', 'packet', target='primaries', direction='in', delay=s.between(40, 80))
                s.add(during(late, s.between(150, 300), 'same'), '10ms', 'action', name='transfer')
        self.reach(self.SUBJECT, compose, '--rate 500/s --keys 2 --concurrency 30 --time-limit 10s', 'deposed-leader', '--set read-path=log')

    def test_hashicorp_a_member_change_on_a_failing_disk_stays_on_the_leader(self):
        def compose(s):
            quiet = s.add(CALM, '600ms', 'load', pattern='silence', target='primaries')
            full = s.add(during(quiet, '100ms', 'same'), '150ms', 'io_error', call='write', errno='ENOSPC')
            s.add(during(full, '0ms', 'same'), '150ms', 'membership', change='shrink', once=True)
        self.reach(self.SUBJECT, compose, '--rate 20/s --time-limit 4s', 'different members')

    def test_hashicorp_a_nonvoter_confirms_a_leader_with_a_slow_clock(self):
        def compose(s):
            for leader in ('n1', 'n2', 'n3') * 2:
                side, rest = [leader, 'n4'], [node for node in ('n1', 'n2', 'n3') if node != leader]
                slow = s.add(CALM, '1500ms', 'clock', {'nodes': [leader]}, clock='mono', change='rate', rate=0.1)
                s.add(during(slow), '1300ms', 'partition', {'grudge': {node: rest for node in side} | {node: side for node in rest}})
        self.reach(self.SUBJECT, compose, '--nodes 4 --set nonvoters=n4 --rate 100/s --keys 2 --concurrency 40 --time-limit 12s', 'deposed-leader',
                   '--set read-path=log')


@needs_root
class Openraft(Rows):
    SUBJECT, FIXED = 'openraft-0.9.24', 'openraft-0.9.26'

    def test_openraft_a_follower_stays_behind_in_silence(self):
        def compose(s):
            away = s.add(CALM, '3s', 'kill', target='follower')
            s.add(during(away, '1s'), '2500ms', 'load', pattern='silence', target='all')
            s.add(during(away, '1500ms'), '10ms', 'action', name='compact', target='primaries')
            s.add(during(away, '2s'), '20ms', 'kill', target='primaries')
        self.reach(self.SUBJECT, compose, '--rate 50/s --time-limit 6s', 'follower never caught up', fixed=self.FIXED)

    def test_openraft_an_abandoned_member_change_survives_a_snapshot(self):
        def compose(s):
            cut = s.add(CALM, '4s', 'partition', shape='primaries')
            s.add(during(cut, '0ms', 'same'), '4s', 'membership', change='grow', once=True)
        self.reach(self.SUBJECT, compose, '--rate 50/s --time-limit 9s --set keep=0 --set snapshot-every=10', 'different members', fixed=self.FIXED)

    def test_openraft_loses_writes_if_its_leader_campaigns_while_disks_are_slow(self):
        def compose(s):
            for _ in range(5):
                slow = s.add(CALM, '770ms', 'slow_disk', target='all', latency='1800ms')
                for after in ('180ms', '430ms'):
                    s.add(during(slow, after), '50ms', 'action', name='elect', target='leader')
        self.reach(self.SUBJECT, compose, '--rate 150/s --operation-timeout 5s --time-limit 15s', 'deposed-leader|outgoing-writer',
                   fixed=self.FIXED)

    def test_openraft_a_node_that_is_killed_while_it_installs_a_snapshot_never_restarts(self):
        def compose(s):
            s.add('1s', '2s', 'kill', {'nodes': ['n3']})
            s.add('2s', '10ms', 'action', name='compact', target='primaries')
            s.add({'call': 'rename', 'node': 'n3', 'file': 'snapshot*', 'edge': 'before'}, '300ms', 'kill', {'nodes': ['n3']})
        self.reach(self.SUBJECT, compose, '--rate 50/s --time-limit 6s', '(?i)panic|crash|exit|storage', '--set purge=after-snapshot')


@needs_root
class Others(Rows):
    def test_libraft_crashes_on_a_member_change_that_is_rolled_back(self):
        def compose(s):
            for _ in range(5):
                lasts = s.between(1200, 2500)
                cut = s.add(CALM, lasts, 'partition', shape='primaries')
                s.add(during(cut, '0ms', 'same'), lasts, 'membership', change='grow', once=True)
        self.reach('libraft-0.15', compose, '--time-limit 15s --set snapshot-every=8 --set trailing=4', '(?i)assert|signal')

    def test_libraft_stops_when_each_leader_is_cut_off_at_its_election(self):
        def compose(s):
            s.add('500ms', '15s', 'load', pattern='silence', target='all')
            for nth in range(1, 20):
                cut = s.add({'role': 'leader', 'nth': nth} if nth > 1 else '600ms', s.between(1000, 2800), 'partition', shape='primaries')
                s.add(during(cut, '0ms', 'same'), '10ms', 'load', pattern='burst', writes=1)
        self.reach('libraft-0.15', compose, '--time-limit 15s', 'stalled|diverged')

    def test_libraft_may_keep_an_uncommitted_member_change_until_the_next_write(self):
        def compose(s):
            quiet = s.add(CALM, '2s', 'load', pattern='silence', target='all')
            cut = s.add(during(quiet, '200ms'), '1500ms', 'partition', shape='leader')
            s.add(during(cut, '0ms', 'same'), '1500ms', 'membership', change='grow', once=True)
        system = self.built('libraft-0.15')
        for seed in SEEDS:
            self.assertEqual(self.causes(system, compose, '--time-limit 6s', seed), [])
            statuses = [event['value'] for event in self.history() if event['f'] == 'node-status']
            if any(status['role'] == 'follower' and '[4,' in status['members'] for status in statuses):
                return
        self.fail('no deposed leader kept the change')

    def test_libraft_keeps_an_abandoned_member_change_after_a_restart(self):
        def compose(s):
            cut = s.add(CALM, '2s', 'partition', shape='leader')
            s.add(during(cut, '0ms', 'same'), '2s', 'membership', change='grow', once=True)
            s.add(during(cut, '1s', 'same'), '100ms', 'kill')
        self.reach('libraft-0.15', compose, '--time-limit 6s', 'different members')

    def test_libraft_a_follower_never_advances_after_a_failed_write(self):
        def compose(s):
            s.add(CALM, s.between(100, 200), 'io_error', target='follower', call='write', errno='EIO')
        self.reach('libraft-0.15', compose, '--rate 50/s --time-limit 2s', 'follower never caught up')

    def test_libraft_gives_up_if_it_cannot_store_a_term(self):
        def compose(s):
            failing = s.add(CALM, '1500ms', 'io_error', target='followers', call='write', errno='EIO', file='metadata*')
            s.add(during(failing, '0ms', 'others'), '1200ms', 'pause')
        self.reach('libraft-0.15', compose, '--time-limit 4s', 'no leader after a failed disk call', '--set when-unavailable=exit')

    def test_libraft_crashes_if_the_target_of_a_transfer_cannot_store_its_term(self):
        def compose(s):
            failing = s.add(CALM, '500ms', 'io_error', target='followers', call='write', errno='EIO', file='metadata*')
            s.add(during(failing, '50ms', 'others'), '10ms', 'action', name='transfer')
        self.reach('libraft-0.15', compose, '--time-limit 3s', 'signal (11|6)')

    def test_libraft_never_restarts_after_a_kill_while_it_truncates_its_log(self):
        def compose(s):
            cut = s.add(CALM, '1500ms', 'partition', shape='leader')
            s.add(during(cut, '0ms', 'same'), '10ms', 'load', pattern='burst', writes=20)
            s.add(during(cut, '1s', 'same'), '2s', 'crash_point', call='unlink', file='0000*', edge='before', disk='keep')
        self.reach('libraft-0.15', compose, '--time-limit 5s', 'unexpected closed segment')

    def test_libraft_stalls_or_diverges_after_a_failed_write_of_the_leader(self):
        def compose(s):
            s.add(CALM, s.between(100, 200), 'io_error', target='leader', call='write', errno='EIO')
        self.reach('libraft-0.15', compose, '--rate 50/s --time-limit 2s', 'leader does not serve|different digests')

    def test_libraft_crashes_if_two_writes_of_the_leader_fail_together(self):
        def compose(s):
            for _ in range(6):
                slow = s.add(CALM, '300ms', 'slow_disk', target='leader', latency=s.between(20, 60))
                s.add(during(slow, '50ms', 'same'), '200ms', 'io_error', call='write', errno='EIO', probability=0.5)
        self.reach('libraft-0.15', compose, '--time-limit 4s', 'signal 11')

    def test_libraft_crashes_if_its_leader_cannot_write_a_member_change(self):
        def compose(s):
            quiet = s.add(CALM, '1s', 'load', pattern='silence', target='all')
            failing = s.add(during(quiet, '200ms'), '250ms', 'io_error', target='leader', call='write', errno='EIO')
            s.add(during(failing, '20ms', 'same'), '500ms', 'membership', change='grow', once=True)
        self.reach('libraft-0.15', compose, '--time-limit 3s --set segment-kb=8', 'signal 11')

    def test_libraft_crashes_if_a_follower_campaigns_during_a_write(self):
        def compose(s):
            for _ in range(5):
                slow = s.add(CALM, '900ms', 'slow_disk', target='followers', latency=s.between(300, 600))
                s.add(during(slow, '100ms', 'others'), '900ms', 'pause')
        self.reach('libraft-0.15', compose, '--time-limit 8s --set election-ms=150', 'signal 11')

    def test_etcd_panics_after_a_power_loss_behind_a_received_snapshot(self):
        def compose(s):
            s.add('300ms', '2s', 'kill', {'nodes': ['n3']})
            s.add({'call': 'rename', 'node': 'n3', 'file': 'etcd/member/snap/*.snap.db', 'edge': 'before'}, '300ms', 'kill', {'nodes': ['n3']},
                  disk='lose_unsynced')
        self.reach('etcd-3.7.1', compose, '--workload mvcc --nodes 3 --time-limit 9s --rate 100/s '
                   '--mvcc catch-up-entries=10,snapshot-count=10,defragmentation=off,progress=off', 'panic', fixed='etcd-3.7.5')
