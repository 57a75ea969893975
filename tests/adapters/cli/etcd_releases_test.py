"""Each release of etcd gets its own settings, and an operator's procedures work on 3.6 and 3.7.

Settings uses scripts that only report a version. Installed uses the etcd in PATH.
Pinned builds the members of tests/subjects/etcd, which needs Go.
"""
import itertools
import json
import re
import tomllib

from as_a_user import ROOT, AsAUser, needs_root
from pinned_etcd import WithPinnedEtcd

TUNED = '--workload mvcc --mvcc catch-up-entries=10,snapshot-count=10,batch-limit=2,progress-interval=100ms,election-timeout=500ms'
# No release is free of the race for prev_kv, and no setting avoids it.
UNAVOIDABLE = 'watch-wrong-prev-kv: missing in the first events'
MVCC = f'{TUNED},defragmentation=off,kubernetes=off,watches=1,stalls=off --avoid refused-write-applied,progress-overtaken'


class Settings(AsAUser):
    def release(self, version):
        self.write(version, f'#!/bin/sh\n[ "$1" = --version ] && echo "etcd Version: {version}"\n')
        (self.folder / version).chmod(0o755)
        return f'./{version}'

    def configuration(self, version, options):
        self.sh(f'faultline run --target etcd --binary {self.release(version)} --nodes 1 --network proxy {options}', 3)
        return json.loads(self.read('runs/latest/nodes/n1/etcd.json'))

    def test_each_release_gets_only_its_own_names(self):
        old = {'experimental-compaction-batch-limit': 2, 'experimental-watch-progress-notify-interval': 100_000_000}
        new = {'snapshot-catchup-entries': 10, 'compaction-batch-limit': 2, 'watch-progress-notify-interval': 100_000_000}
        expected = {'3.4.3': {'SnapshotCatchUpEntries': 10, 'experimental-compaction-batch-limit': 2},
                    '3.4.23': {'SnapshotCatchUpEntries': 10, **old},
                    '3.5.30': {'experimental-snapshot-catch-up-entries': 10, **old}, '3.6.17': new, '3.7.4': new, '3.8.0': new}
        names = set().union(*expected.values())
        for version, settings in expected.items():
            written = self.configuration(version, f'{TUNED} --nemesis none')
            self.assertEqual({name: written[name] for name in names & written.keys()}, settings, version)

    def test_a_preset_shortens_the_log_under_other_workloads_and_records_it(self):
        kept = set()
        for seed in range(1, 5):
            written = self.configuration('3.7.4', f'--workload set --preset hunt --nemesis kill --seed {seed}')
            self.assertEqual(written['snapshot-count'], tomllib.loads(self.read('runs/latest/run.toml'))['log-entries'])
            kept.add(written['snapshot-catchup-entries'])
        self.assertIn(10, kept)
        self.expect('faultline run --log-entries 10', 64, 'requires --target etcd')

    def test_procedures_that_cannot_work_are_refused_before_the_start(self):
        run = f'faultline run --target etcd --binary {self.release("3.5.30")}'
        self.expect(f'{run} --nemesis upgrade --upgrade-to {self.release("3.7.4")}', 64, 'cannot skip a minor version')
        self.expect(f'{run} --nemesis force-new-cluster --nodes 1', 64, 'needs at least two nodes')
        self.expect('faultline run --nemesis force-new-cluster', 64, 'use etcd on this machine')


def action(name, node):
    return {'kind': 'action', 'nodes': [node], 'parameters': {'name': name}}


def upgrade(version, *nodes):
    return {'kind': 'upgrade', 'nodes': nodes, 'parameters': {'to': version, 'grace': '500ms'}}


KILL = {'kind': 'kill', 'parameters': {'target': 'primaries'}}
PARTITION = {'kind': 'partition', 'parameters': {'shape': 'primaries'}}


@needs_root
class Installed(AsAUser):
    def test_real_a_member_that_gets_a_snapshot_while_nothing_is_written_has_caught_up(self):
        # A follower that is only cut off would campaign, and the next leader would write an entry.
        decisions = [{'at': '0.2s', 'fault': {'kind': 'partition', 'parameters': {'shape': 'follower'}}},
                     {'on': {'start': 1, 'victims': 'same'}, 'fault': {'kind': 'pause'}},
                     {'at': '3s', 'fault': {'kind': 'load', 'parameters': {'pattern': 'silence', 'target': 'all'}}}]
        listed = [{'id': number, 'for': '20s', **decision} for number, decision in enumerate(decisions, 1)]
        self.write('faults.json', json.dumps({'version': 1, 'seed': 1, 'decisions': listed}))
        self.sh('faultline run --target etcd --log-entries 10 --rate 60/s --time-limit 8s --recovers-within 20s --schedule faults.json')
        self.sh('grep "applying snapshot" runs/latest/nodes/*/daemon.log')


class Pinned(WithPinnedEtcd):
    def sound_run(self, version, options, seconds, has_reached):
        """The result of a run without a new finding. A busy machine gets more time to reach the goal of the test."""
        for limit in seconds, 3 * seconds:
            run = f'faultline run --json --target etcd --binary {self.member(version)} --rate 60/s --seed 1 --time-limit {limit}s {options}'
            result = json.loads(self.sh(run, None))
            self.assertEqual([finding for finding in result['findings'] if finding['cause'] != UNAVOIDABLE], [])
            self.assertIn(self.code, (0, 1, 2), self.said[-3000:])
            if self.code != 2 and has_reached(result):
                return result
        self.fail((result['reason'], result['faults'], result.get('exercised')))

    def one_after_another(self, *faults):
        """A schedule. An upgrade of one node is not healed, so the next faults meet a cluster of mixed versions."""
        decisions, when = [], {'at': '0.5s'}
        for number, fault in enumerate(faults, 1):
            stays = fault['kind'] == 'upgrade' and len(fault['nodes']) == 1
            decisions.append({'id': number, **when, **({} if stays else {'for': '0.7s'}), 'fault': fault})
            when = {'on': {'start' if stays else 'heal': number, 'after': '0.3s'}}
        self.write('faults.json', json.dumps({'version': 1, 'seed': 1, 'decisions': decisions}))
        return '--schedule faults.json'

    def starts_of(self, node):
        lines = self.read(f'runs/latest/nodes/{node}/daemon.log').splitlines()
        return [json.loads(line) for line in lines if '"starting an etcd server"' in line]

    def versions_of(self, node):
        return [version for version, _ in itertools.groupby(start['etcd-version'] for start in self.starts_of(node))]

    def test_real_settings_and_forms_of_ranges_take_effect(self):
        lag = self.schedule((0.5, 3.5, {'kind': 'kill', 'parameters': {'target': 'follower'}}))
        pins = '--keys 24 --mvcc keys-only=on,range-streams=on,notify=on,progress=off,deletes=off,range-deletes=off,leases=on'
        for version in '3.6.18', '3.7.5':
            exercised = self.sound_run(version, f'{MVCC} {pins} {lag}', 5, lambda run: run['exercised']['snapshots sent'])['exercised']
            self.assertGreater(exercised['keys-only ranges'], 0)
            self.assertEqual(exercised['ranges in several chunks'] > 0, version == '3.7.5')
            self.assertIn('"progress":', self.read('runs/latest/history.jsonl'))

    def test_real_follower_that_saves_its_snapshot_late_does_not_start_again(self):
        reproducer = f'{ROOT}/tests/subjects/etcd/snapshot_order.py --etcd'
        self.assertIn('wal: slice bounds out of range', self.sh(f'{reproducer} {self.member("3.7.4")}', 1))
        self.sh(f'{reproducer} {self.member("3.7.4")} --control')
        self.sh(f'{reproducer} {self.member("3.6.18")}')

    def test_real_lagging_member_gets_a_snapshot_under_another_workload(self):
        lag = self.schedule((0.5, 4, {'kind': 'kill', 'nodes': ['n3']}))
        self.sound_run('3.7.5', f'--workload set --log-entries 10 --operation-timeout 500ms {lag}', 5,
                       lambda _: 'applied snapshot' in self.read('runs/latest/nodes/n3/daemon.log'))

    def test_real_upgrade_after_a_member_change_takes_the_learner_along(self):
        replace = {'kind': 'membership', 'nodes': ['n2'], 'parameters': {'change': 'shrink'}}
        faults = self.one_after_another(replace, action('learner', 'n1'), upgrade(2, 'n1'), KILL, PARTITION, upgrade(2, 'n2', 'n3'))
        result = self.sound_run('3.6.18', f'{MVCC} --upgrade-to {self.member("3.7.5")} {faults}', 22, lambda run: len(run['faults']) == 5)
        self.assertEqual(result['versions']['etcd'], '3.6.18, 3.7.5')
        self.assertEqual(self.versions_of('n5'), ['3.6.18', '3.7.5'])
        self.assertRegex(result['versions']['member comparison'], 'keys: 4 of 4 members agree.*member lists: 3 of 3 members agree')

    def test_real_downgrade_and_the_way_back_are_valid(self):
        faults = self.one_after_another(upgrade(2, 'n1'), KILL, PARTITION, upgrade(2, 'n2', 'n3'), upgrade(1, 'n2', 'n3'))
        self.sound_run('3.7.5', f'{MVCC} --upgrade-to {self.member("3.6.18")} {faults}', 16,
                       lambda _: self.versions_of('n3') == ['3.7.5', '3.6.18', '3.7.5'])
        self.assertIn('The server is ready to downgrade', self.read('runs/latest/nodes/n3/daemon.log'))

    def test_real_recovery_from_one_member_loses_nothing(self):
        faults = self.one_after_another(KILL, action('force-new-cluster', 'n2'), PARTITION)
        for version in '3.6.18', '3.7.5':
            result = self.sound_run(version, f'{MVCC} {faults}', 13, lambda run: len(run['faults']) == 3)
            self.assertEqual([start['force-new-cluster'] for start in self.starts_of('n2')].count(True), 1)
            self.assertIn('member lists: 3 of 3 members agree', result['versions']['member comparison'])

    def test_real_learner_that_outlives_a_recovery_is_found_on_an_old_release(self):
        if not re.search(r'Version: 3\.(4\.23|5\.16)', self.sh('etcd --version')):
            self.skipTest('this etcd may have the fix of #20893')
        faults = self.one_after_another(action('learner', 'n1'), action('force-new-cluster', 'n1'))
        self.expect(f'faultline run --target etcd --nodes 2 --log-entries 1 --rate 20/s --time-limit 16s {faults}', 1, 'Matches etcd issue #20893')

    def test_real_known_bug_is_named_and_accepted_by_the_shipped_list(self):
        pins = '--workload mvcc --mvcc kubernetes=off,old-ranges-in-writes=on,compaction=100ms,compact-newest=on,lull=off,defragmentation=off,progress=off'
        hunt = f'faultline hunt --target etcd --binary {self.member("3.6.18")} {pins} --nemesis pause --nodes 3 --seed 1 --parallel 2 --budget 10s'
        self.expect(f'{hunt} --known etcd', None, 'Known: .*etcd issue #18667, fixed in 3.7.0')
        self.assertIn(self.code, (0, 2), self.said)
        self.sound_run('3.7.5', f'{pins} --nemesis none', 4, lambda run: run['exercised']['compactions'])


class Environment(AsAUser):
    def test_of_the_variables_of_etcd_only_the_consent_to_an_architecture_is_inherited(self):
        self.write('etcd', '#!/bin/sh\n[ "$1" != --version ] || exec echo etcd Version: 3.4.30\n'
                           f'echo "$ETCD_UNSUPPORTED_ARCH/$ETCD_NAME" >>{self.folder}/seen; exit 1\n')
        self.sh('chmod +x etcd; ETCD_UNSUPPORTED_ARCH=arm64 ETCD_NAME=mine faultline run --target etcd --binary ./etcd --nemesis none', 3)
        self.assertEqual(set(self.read('seen').split()), {'arm64/'})
