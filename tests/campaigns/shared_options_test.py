"""Options that the runs of a campaign, hunt or suite share: each run takes those that it uses, and one must use each."""
import json

from as_a_user import AsAUser

CAMPAIGN = """name = "shared"
[targets.raftd]
target = "raft"
time-limit = "2s"
rate = "50/s"
{option}
[[matrix]]
target = "raftd"
seeds = "1..1"
{matrix}
"""
# An option, a matrix in which one run uses it, and a matrix in which none does.
CASES = [
    ('clock-skew = "10s"', 'nemesis = ["none", "clock"]', 'nemesis = ["none", "kill"]'),
    ('upgrade-to = "raftd"', 'nemesis = ["default", "upgrade"]', 'nemesis = ["none", "kill"]'),
    ('ttl = "3s"', 'workload = ["default", "lock"]', 'workload = ["default", "set"]'),
    ('without = "clock"', 'nemesis = ["none", "preset:hunt"]', 'nemesis = ["none", "kill"]'),
]


class SharedOptions(AsAUser):
    def test_a_campaign_refuses_an_option_only_if_none_of_its_runs_uses_it(self):
        for option, using, idle in CASES:
            self.write('c.toml', CAMPAIGN.format(option=option, matrix=using))
            self.sh('faultline campaign c.toml --dry-run')
            self.write('c.toml', CAMPAIGN.format(option=option, matrix=idle))
            self.expect('faultline campaign c.toml --dry-run', 64, f"c.toml:2:.*target 'raftd': --{option.split()[0]} ")

    def test_a_key_of_a_matrix_must_be_used_by_a_run_of_that_matrix(self):
        second = '\n[[matrix]]\ntarget = "raftd"\nseeds = "2..2"\nttl = "3s"\nworkload = '
        first = 'ttl = "3s"\nworkload = "lock"'
        self.write('c.toml', CAMPAIGN.format(option='', matrix=first + second + '["set", "lock"]'))
        self.sh('faultline campaign c.toml --dry-run')
        self.write('c.toml', CAMPAIGN.format(option='', matrix=first + second + '"set"'))
        self.expect('faultline campaign c.toml --dry-run', 64, "c.toml:15:.*target 'raftd': --ttl ")

    def test_a_key_of_a_target_is_refused_if_each_run_that_could_use_it_has_its_own(self):
        second = '\n[[matrix]]\ntarget = "raftd"\nseeds = "2..2"\nworkload = "lock"\n'
        self.write('c.toml', CAMPAIGN.format(option='ttl = "3s"', matrix=second))
        self.sh('faultline campaign c.toml --dry-run')
        self.write('c.toml', CAMPAIGN.format(option='ttl = "3s"', matrix=second + 'ttl = "5s"'))
        self.expect('faultline campaign c.toml --dry-run', 64, "c.toml:2:.*target 'raftd': --ttl ")

    def test_an_mvcc_setting_is_refused_only_if_no_run_uses_it(self):
        for key in ('set.mvcc.fault-interval = "1s"', 'mvcc = "fault-interval=1s"'):
            matrix = key + '\nworkload = ["register", "mvcc"]\nnemesis = '
            self.write('c.toml', CAMPAIGN.format(option='', matrix=matrix + '["none", "kill"]'))
            self.sh('faultline campaign c.toml --dry-run')
            self.write('c.toml', CAMPAIGN.format(option='', matrix=matrix + '"none"'))
            self.expect('faultline campaign c.toml --dry-run', 64, 'c.toml:10:.*mvcc setting fault-interval')

    def test_a_hunt_takes_a_clock_skew_only_if_it_makes_a_run_with_the_default_faults(self):
        hunt = 'name = "h"\nhunt.target = "r"\nbudget.total = "5m"\n[targets.r]\ntarget = "raft"\nclock-skew = "10s"\n'
        self.write('h.toml', hunt)
        self.sh('faultline campaign h.toml --dry-run')
        self.write('h.toml', hunt + 'without = "clock"\n')
        self.expect('faultline campaign h.toml --dry-run', 64, '--clock-skew has no effect')
        self.write('h.toml', hunt.replace('5m', '1m'))
        self.expect('faultline campaign h.toml --dry-run', 64, '--clock-skew has no effect')

    def test_a_hunt_without_the_workload_mvcc_refuses_its_options(self):
        for option in ('--mvcc stalls=off', '--avoid watch-missed-event'):
            self.expect(f'faultline hunt --target raft --workload register --budget 1s {option}', 64, 'requires the workload mvcc')
        self.write('h.toml', 'name = "h"\nhunt.target = "r"\ntargets.r = { target = "raft", mvcc = "stalls=off" }\n')
        self.sh('faultline campaign h.toml --dry-run')

    def test_a_preset_that_only_another_target_can_play_is_refused(self):
        both = CAMPAIGN.format(option='[targets.running]\nendpoints = ["http://127.0.0.1:1"]', matrix='nemesis = "preset:kill"')
        self.write('c.toml', both.replace('target = "raftd"', 'target = ["raftd", "running"]'))
        self.expect('faultline campaign c.toml --dry-run', 64, "target 'running': --preset cannot be used")

    def test_a_run_that_has_no_use_for_an_option_runs_without_it(self):
        self.write('c.toml', CAMPAIGN.format(option='ttl = "3s"', matrix='nemesis = "none"\nworkload = ["register", "lease"]'))
        self.assertEqual(json.loads(self.sh('faultline campaign c.toml --json'))['valid'], 2)

    def test_a_suite_or_hunt_refuses_a_next_version_that_it_would_not_start(self):
        self.sh('faultline suite --target raft --upgrade-to raftd --test upgrade --list')
        self.write('h.toml', 'name = "h"\nhunt.target = "r"\nbudget.total = "1m"\n[targets.r]\ntarget = "raft"\nupgrade-to = "raftd"\nrollback = true\n')
        self.sh('faultline campaign h.toml --dry-run')
        for command in ('suite --test restart --list', 'suite --nemesis kill --list', 'hunt --nemesis kill'):
            self.expect(f'faultline {command} --target raft --upgrade-to raftd', 64, '--upgrade-to has no effect')

    def test_a_fault_key_is_refused_only_if_no_run_uses_it(self):
        key = 'set.nemesis.kill.target = "all"\n'
        self.write('c.toml', CAMPAIGN.format(option='', matrix=key + 'nemesis = ["pause", "kill"]'))
        self.sh('faultline campaign c.toml --dry-run')
        self.write('c.toml', CAMPAIGN.format(option='', matrix=key + 'nemesis = ["pause", "none"]'))
        self.expect('faultline campaign c.toml --dry-run', 64, 'nemesis.kill.target has no effect')
        for command in ('suite', 'suite --nemesis kill', 'hunt --nemesis pause'):
            self.expect(f'faultline {command} --target raft --set nemesis.kill.target=all', 64, 'nemesis.kill.target has no effect')
