"""A night is green only if it ran."""
import json
import shutil

from as_a_user import ROOT, AsAUser


class Nights(AsAUser):
    def setUp(self):
        super().setUp()
        shutil.copytree(ROOT / 'tests/triage/store', self.folder / 'store')
        self.edit('store/bugs.py', 'True', 'False')

    def test_a_campaign_does_not_resume_on_another_program(self):
        self.write('night.toml', 'name = "n"\ntargets.s = { system = "store", time-limit = "1s" }\nmatrix = { target = "s", nemesis = "none", seeds = [1] }')
        campaign = 'faultline campaign night.toml --out night'
        self.sh(campaign)
        self.expect(campaign, 64, 'say nothing about the system now')
        self.edit('store/bugs.py', 'False', 'True')
        self.expect(campaign, 64, 'the system has changed .*different descriptions or programs')

    def test_real_a_hunt_with_a_shard_missing_or_cut_short_is_not_clean(self):
        for shard in (1, 2):
            self.sh(f'faultline hunt --system store --nemesis kill --time-limit 3s --budget 6s --shard {shard}/2 --out {shard}')
        self.expect('faultline merge 1 2', 0, '✓ No finding in')
        self.expect('faultline merge 1', 2, 'this result has only 1/2.* Cut short')
        self.write('2/hunt.json', json.dumps({**json.loads(self.read('2/hunt.json')), 'finished': False}))
        self.expect('faultline merge 1 2', 2, 'did not use up its budget.* Cut short')

    def test_the_known_bugs_of_etcd_need_an_etcd(self):
        self.write('night.toml', 'known = ["etcd"]\nhunt.target = "raft"')
        self.expect('faultline campaign night.toml --dry-run', 64, 'night.toml:1:10: .*no target is an etcd')
        self.sh(f'faultline campaign {ROOT}/adapters/cli/ci/etcd-nightly.toml --dry-run')

    def test_real_a_flag_of_the_user_names_what_it_turns_off(self):
        self.expect('faultline run --target etcd --preset hunt --nodes 3 --nemesis kill --episodes 1 --set etcd.quota-backend-bytes=8589934592',
                    0, 'not tested: .*snapshots')

    def test_real_a_lost_database_does_not_match_a_bug_that_needs_a_power_loss(self):
        self.write('server', '#!/bin/sh\nrm -f etcd/member/snap/db; exec etcd "$@"')
        kill = self.schedule((3, 0.2, {'kind': 'kill', 'nodes': ['n3']}))
        self.expect(f'chmod +x server; faultline run --target etcd --binary ./server --log-entries 10 --time-limit 4s --recovers-within 5s {kill}', 1, 'snapshot')
        self.assertNotIn('Matches', self.said)
