"""What operators do to a running etcd while faultline tests it."""
import hashlib
import json
import re
import shutil
import socket
import subprocess
import tomllib

from as_a_user import ROOT, AsAUser, needs_root
from running_etcd import ALL, ONE, RunningEtcd

SYSTEMCTL = '--actions-file systemctl --with user=root,unit=etcd --time-limit 1s'
RELEASED = ROOT / 'tests/adapters/features/deployment/etcd/released'  # The files that version 0.3 shipped.


class Options(AsAUser):
    def test_an_option_that_would_be_ignored_is_refused(self):
        for options, message in (('--fails-over-within 3s', 'use --max-outage'), ('--network proxy', 'no effect'), ('--nodes 5', 'no effect'),
                                 ('--actions stop', 'add --actions-file'), ('--dry-run', 'requires --command'), ('--with a=b', 'requires'),
                                 ('--max-outage 1s --rate 5/s', 'at least 20/s'), ('--target redis --cluster', 'only to etcd'), ('--', 'needs a value'),
                                 ('--quiet-for 5s', 'requires --command'), ('--target redis --expect-voters 2', 'only to etcd')):
            self.expect(f'{ONE} {options}', 64, message)
        self.expect('faultline run -- true', 64, 'requires --endpoints')

    def test_a_misplaced_command_or_target_gets_advice(self):
        self.expect(f'{ONE} --cluster helm upgrade', 64, 'put it last, after --')
        self.expect('faultline run etcd', 64, "did you mean '--target etcd'")
        self.expect(f"{ONE} -- 'a && b'", 64, "--command 'LINE'")

    def test_actions_need_their_parameters_and_consent_and_a_dry_run_shows_them(self):
        kubectl = f'{ONE} --actions-file kubectl --actions delete-pod'
        self.expect(kubectl, 64, 'add --with context=…,namespace=…')
        self.expect(f'{kubectl} --with context=a,namespace=b --dry-run', 0, r'context=a .*delete pod "\$statefulset-')
        self.assertNotIn('rollout', self.said)
        self.expect(f'{kubectl} --with context=a,namespace=b', 64, 'nothing was touched')
        self.write('own.toml', '[actions.a]\nrun = "true"\nfor = 5\non = "boss"\nundoo = ""')
        self.expect(f'{ONE} --actions-file own.toml', 64, "own.toml:3:7: error: .*duration.*:4:6: .*leader.*:5:1: error: unknown key 'undoo'; did you mean 'undo'")
        self.assertFalse((self.folder / 'runs').exists())

    def test_the_container_of_a_partition_ends_by_itself_if_it_is_never_told_to_strike(self):
        action = tomllib.loads((ROOT / 'adapters/cli/actions/kubectl.toml').read_text())['actions']['partition']['run']
        # The kubelet takes $$ in a container's command for an escaped $.
        self.write('container.sh', re.search(r"-- sh -c '([^']+)'", action)[1].replace('$$', '$').replace('sleep 120', ':'))
        container = self.start('sh container.sh', stdin=subprocess.PIPE)
        self.addCleanup(container.stdin.close)
        container.wait(60)

    def test_an_undo_without_a_wait_is_shown_without_a_time_and_keeps_the_consent_of_version_0_3(self) -> None:
        self.write('own.toml', '[actions.a]\nrun = "true"\nundo = "true"')
        refusing = self.enterContext(socket.socket())
        refusing.bind(('127.0.0.1', 0))
        endpoint = f'127.0.0.1:{refusing.getsockname()[1]}'
        plan = f'While it tests {endpoint}, faultline executes:  a (on: any):\n      true\n  and after 0 ns:\n      true'
        run = f'faultline run --endpoints {endpoint} --actions-file own.toml'
        self.expect(run, 64, 'need your consent')
        self.write(f'state/agreed/{hashlib.sha256(plan.encode()).hexdigest()}', plan)
        self.addCleanup(shutil.rmtree, self.folder / 'state/agreed')
        self.expect(run, 3, 'true and then: true')

    def test_the_action_files_and_the_documented_dry_runs_of_version_0_3_are_accepted(self) -> None:
        for name, options in (('kubectl', 'context=staging,namespace=etcd --actions delete-leader'),
                              ('systemctl', 'user=root,unit=etcd --actions restart-leader')):
            for file in (name, RELEASED / f'{name}.toml'):
                self.expect(f'{ONE} --cluster --actions-file {file} --with {options} --dry-run', 0, rf'\(on: leader\): {name} ')


@needs_root
class Cluster(RunningEtcd):
    def test_real_a_member_without_an_endpoint_is_named_and_cluster_requires_it(self):
        self.sh('members ctl 1 put /owner alice-alice; members ready 3; members ctl 3 defrag; members stop 3; members ready 1')
        self.expect(f'{ONE} --cluster --time-limit 2s', 2, 'not tested: member m3 .*refused')
        self.expect(f'{ONE} --cluster {SYSTEMCTL} --recovers-within 4s --yes', 2, 'Nothing was struck, because the cluster is not healthy: member m3')
        self.sh('LC_ALL=C sed -i s/alice-alice/mabel-mabel/g m3.etcd/member/snap/db; members start 3; members ready 3')
        self.expect(f'{ONE} --time-limit 2s --verbose', 0, 'not tested: member m2 .*add --cluster.* not tested: member m3')
        self.expect(f'{ALL} --skip-hashkv --time-limit 2s', 0, 'not tested: the comparison of HashKV')
        self.expect(f'{ONE} --cluster --time-limit 2s', 1, 'm1 and m3 have different hashes')

    def test_real_a_second_cluster_id_is_the_cause_and_both_clusters_are_cleaned(self):
        self.write('found-alone', 'members stop 3; rm -r m3.etcd; members start 3 --initial-cluster m3=http://127.0.0.13:2380; members ready 3')
        for run in (f'{ALL} --json --quiet-for 2s -- sh found-alone', f'{ONE} --cluster --json -- touch touched'):
            self.assertEqual(json.loads(self.sh(run, 1))['findings'][0]['cause'], 'diverged: different cluster ids')
        self.assertEqual(self.sh('test ! -e touched; for n in 1 3; do members ctl $n get --prefix faultline/; done'), '')

    def test_real_a_member_is_followed_to_its_new_address(self):
        self.write('move', 'echo "<moving>"; members stop 3; sleep 2; sed s/.13/.23/ hosts >new; cat new >hosts; members start 3')
        self.expect(f'{ALL} --max-outage 30s --quiet-for 2s -- sh move', 0, r'\| <moving>.* effect: .*broken connections to m3')
        self.assertRegex(self.read('runs/latest/report.html'), '(?s)Outages of each member.*m3')
        self.assertEqual(self.read('runs/latest/nodes/command/output.log'), '<moving>\n')
        self.expect('faultline replay runs/latest', 64, 'need your consent')

    def test_real_a_replaced_member_is_no_failure_and_a_stopped_one_is(self):
        self.expect(f'{ALL} --recovers-within 5s -- members stop 3', 1, 'Did not recover m3')
        self.sh('members start 3; members ready 3')
        self.expect(f'{ALL} --quiet-for 2s -- members replace 3 1 3', 0, '3 of 3 members agree.* member m3 was removed, member m3 was added')
        self.expect(f'{ALL} --expect-voters 2 --quiet-for 2s --verbose -- members replace 3 1', 0, r'not tested: the final state of m3 \(it was removed')

    def test_real_the_clients_follow_when_every_member_is_replaced(self):
        self.expect(f"{ONE} --cluster -- sh -ec 'for n in 1 2 3; do members replace $n $((n + 1)) $((n + 3)); sleep 2; done'", 0, 'keys: 3 of 3')
        self.assertEqual({event['node'] for event in self.history()[-60:] if 'node' in event}, {'m4', 'm5', 'm6'})

    def test_real_a_command_must_succeed_and_have_an_effect(self):
        self.expect(f'{ALL} -- true --password=s3cr3t-1', 2, 'no effect was seen')
        self.sh('grep -r s3cr3t runs', 1)
        self.expect('faultline run runs/latest/run.toml --yes', 64, 'needs a secret that was not stored.* set the environment variable FAULTLINE_SECRET_COMMAND')
        self.sh(f'{ALL} --allow-no-effect -- true')
        self.expect(f"{ALL} --allow-no-effect -- sh -c 'echo no chart; exit 7'", 2, 'the command failed: it exited with 7: no chart')
        self.expect(f'{ALL} --allow-no-effect --time-limit 1s -- sleep 1000', 2, 'ended at its limit of 1 s')
        self.expect(f'{ALL} --time-limit 1s --mark never', 2, 'nothing was marked')

    def test_real_only_the_loss_of_a_quorum_exceeds_the_outage(self):
        self.write('away', 'for n; do members stop $n; done; sleep 10; for n; do members start $n; done')
        self.sh(f'{ALL} --max-outage 8s -- sh away 3')
        self.expect(f'{ALL} --max-outage 8s -- sh away 2 3', 1, r'Outage too long.* No write succeeded for 1\d')
        self.expect('faultline check runs/latest/history.jsonl --model register', 1, 'Outage too long')

    def test_real_the_file_for_systemctl_and_the_documented_commands_of_version_0_3_pass(self) -> None:
        result = json.loads(self.sh(f'{ONE} --cluster {SYSTEMCTL.replace("systemctl", f"{RELEASED}/systemctl.toml")} --yes --json'))
        self.assertEqual([goal['count'] for goal in result['tested'] if goal['name'].startswith('an effect of')], [1] * 4)
        self.sh('faultline run --endpoints http://m1:2379 --cluster --max-outage 5s -- systemctl --host root@m2 restart etcd')
        self.sh('faultline run --endpoints http://m1:2379,http://m2:2379,http://m3:2379 --time-limit 2s')
        self.sh('faultline doctor --heal --endpoints http://m1:2379')

    def test_real_an_undo_survives_a_kill_of_its_guard_and_follows_an_interrupt(self):
        self.write('own.toml', '[actions.hold]\nrun = "touch held"\nfor = "1h"\nundo = "rm held"')
        strike = f'{ALL} --actions-file own.toml $yes >said 2>&1 & until [ -e held ]; do sleep 0.1; kill -0 $!; done'
        self.sh(f'yes=--yes; {strike}; kill -STOP $!; kill -9 $(pgrep -P $!) $!; wait; test -e held')
        self.expect('cd /; faultline doctor --heal', None, r'reverted hold on m\d')
        self.sh(f'test ! -e held; {strike}; kill $!; wait; test ! -e held')

    def test_real_a_campaign_strikes_one_run_at_a_time_and_is_not_green_twice(self):
        self.write('own.toml', '[actions.hold]\nrun = "mkdir held; members signal ${member#m} STOP"\nfor = "3s"\nundo = "members signal ${member#m} CONT; rmdir held"')
        self.write('night.toml', 'name = "n"\nknown = "etcd"\nbudget = { parallel = 2, parallel-live = 2 }\nmatrix = { target = "ours", seeds = "1..2" }\n'
                                 'targets.ours = { endpoints = "m1:2379", cluster = true, actions-file = "own.toml", time-limit = "1s" }')
        campaign = 'faultline campaign night.toml --out night'
        self.expect(f'{campaign} --dry-run', 0, 'mkdir held')
        self.expect(campaign, 64, 'need your consent')
        self.expect(f'FAULTLINE_YES=No {campaign}', 64, 'need your consent')
        for word in '', 'maybe':
            self.expect(f'FAULTLINE_YES={word} {campaign}', 64, f"FAULTLINE_YES cannot be '{word}'")
        self.expect(f'FAULTLINE_YES=1 {ALL} --actions-file own.toml --yes=False', 64, 'need your consent')
        self.expect(f'{campaign} --shard 1/2', 64, 'cannot be sharded')
        self.expect(f'FAULTLINE_YES=1 {campaign}', 0, '2 runs: 2 passed')
        self.assertRegex(self.read('night/index.html'), r'(?s)\(hold\).*endpoints of ours.*m1:2379.*longest outage')
        self.expect(campaign, 64, 'say nothing about the system now')
