"""The known behaviour of Ratis, and of NATS with old data, by the commands of the manual and beside their controls."""
import json
import re

from as_a_user import ROOT, needs_root
from rows_test import Rows

RATIS = 'ratis-3.2.2'
ABANDONED_FOLLOWER = '(?s)never caught up.*Previous TermIndex not found'


@needs_root
class SlowSystems(Rows):
    def shows(self, command, symptom, hidden_by=None):
        """It has four tries. Up to four more replace the runs that another bug, `hidden_by`, has ended first."""
        misses = 0
        for _ in range(8):
            self.sh(command, None)
            if re.search(symptom, self.said):
                return
            misses += not (hidden_by and re.search(hidden_by, self.said))
            if misses == 4:
                break
        self.fail(self.said[-4000:])

    def directory_of(self, subject):
        return self.built(subject).removeprefix('--system ')

    def test_ratis_serves_a_stale_read_without_faultline(self):
        self.shows(f'python3 {ROOT}/tests/subjects/ratis/stale_read.py {self.directory_of(RATIS)} 6', 'STALE')

    def test_ratis_does_not_restart_after_a_power_loss_behind_a_received_snapshot(self):
        self.sh(f'ln -s {self.directory_of(RATIS)} ratis')
        command = re.search(r'^faultline run .*\n.*', (ROOT / 'docs/results/ratis-snapshot-sync.md').read_text(), flags=re.M)[0]
        self.shows(command, 'damaged snapshot')
        self.sh(command + ' --set sync-received=true')

    def deposes_leaders(self, parts, options):
        episodes = [f'disruption=partition,disruption-on=leader,{parts},seed={seed}' for seed in range(1, 9)]
        self.write('episodes.json', json.dumps({'version': 2, 'episodes': episodes}))
        return (f'faultline run {self.built(RATIS)} --schedule episodes.json --workload kv-append --concurrency 5 --time-limit 100s '
                f'--recovers-within 15s --set segment=16KB --set snapshot-every=32 {options} '
                '|| grep -rh -m1 TermIndex.not.found runs/latest/nodes')

    def test_ratis_repeats_a_request_that_a_deposed_leader_refuses(self):
        self.shows(self.deposes_leaders('length=long,backlog=few,load=silence,writes=32', '--set rpc=NETTY'),
                   'never caught up.*Failed appendEntries', hidden_by=ABANDONED_FOLLOWER)

    def test_ratis_abandons_a_follower_just_behind_a_snapshot(self):
        self.shows(self.deposes_leaders('length=failover', ''), ABANDONED_FOLLOWER)

    def nats_row(self, issue):
        self.environment['PATH'] = f'{self.directory_of("nats-2.15.3")}:{self.environment["PATH"]}'
        return 'faultline run --target nats --seed 1 ' + re.search(rf'issue {issue}\) \| `(.*?)`', (ROOT / 'docs/results/documented-anomalies.md').read_text())[1]

    def test_nats_serves_a_replica_that_has_lost_messages_of_a_damaged_block(self):
        command = self.nats_row(7549)
        self.shows(command, 'different digests')
        restart = self.schedule((14, 1, {'kind': 'restart', 'nodes': ['n2'], 'parameters': {'grace': '20s'}}))
        self.sh(command.replace('--schedule damaged-block.json', restart))

    def test_nats_loses_messages_to_one_late_power_loss_unless_it_syncs(self):
        command = self.nats_row(7567)
        self.shows(command, 'different digests|lost-write|divergence')
        self.sh(command + ' --set sync=always')
