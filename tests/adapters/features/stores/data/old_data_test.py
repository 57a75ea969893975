"""Large values, files that have rolled over, and damage that stays."""
import json

from as_a_user import ROOT, AsAUser

SYSTEM = f"""nodes = [3]
parameters.manner = "skips"
workloads.set.consistency = "eventual"
[node]
start = ["python3", "{ROOT}/tests/adapters/features/stores/data/segments.py", "{{host}}", "{{client.port}}", "{{manner}}", "{{others}}"]
separator = " "
one-port = true
leaderless = true
files = ["0001.log"]
[client]
largest-value = 8192
http.add = {{ request = "POST /{{key}}", body = "{{value}}" }}
http.read = {{ request = "GET /{{key}}", value = "json" }}
"""
CORRUPT = 'faultline run --system sets.toml --schedule damage.json --rate 20/s --time-limit 3m --recovers-within 10s --seed 1'


class OldData(AsAUser):
    def setUp(self):
        super().setUp()
        self.write('sets.toml', SYSTEM)
        self.write('damage.json', '{"version": 2, "episodes": ["preload=rollover,restart=bit-flip,load=silence"]}')

    def test_the_history_has_none_of_the_padding(self):
        self.sh('faultline run --workload cas-register --value-size 8KiB --nemesis none --rate 100/s --time-limit 2s')
        self.assertLess(max(len(json.dumps(event['value'])) for event in self.history() if event['process'] >= 0), 20)
        self.assertIn(('ok', 'cas'), {(event['type'], event['f']) for event in self.history()})

    def test_a_size_that_cannot_be_sent_is_refused(self):
        self.expect('faultline run --system sets.toml --value-size 9KiB', 64, 'at most 8192 bytes')
        self.expect('faultline run --workload lock --value-size 1KiB', 64, 'cannot be used with the workload lock')

    def test_slow_a_node_that_serves_damaged_data_is_found_and_its_losses_are_drawn(self):
        self.sh(CORRUPT, 1)
        self.assertIn('"name":"rollover"', self.read('runs/latest/history.jsonl'))
        page = self.read('runs/latest/report.html')
        self.assertRegex(page, r'n\d ·+×·+ lacks 1 of \d+')
        self.assertEqual(page.count('· lacks 0 of'), 2)

    def test_slow_a_node_may_refuse_its_damaged_files(self):
        self.expect(CORRUPT + ' --set manner=refuses', 0, 'not a finding: .*corrupted')
        self.assertNotIn('read succeeded', self.said, 'the other nodes served all the time')

    def test_slow_a_node_may_stop_when_it_reads_its_damaged_files(self):
        self.expect(CORRUPT + ' --set manner=stops', 0, 'not a finding: .*corrupted')

    def test_slow_a_hunt_without_leaders_speaks_of_none_and_corrupts_nothing_unasked(self):
        self.sh('faultline hunt --system sets.toml --episodes 6 --nemesis pause,partition --out hunt --verbose', None)
        self.assertIn(self.code, (0, 2), self.said)
        self.assertRegex(self.said, r'write is lost +(\d+) of \1 keys')
        self.assertNotIn('not seen to converge', self.read('hunt/results.jsonl'))
        self.assertNotRegex(self.said + self.read('hunt/hunt.json'), 'leader|bit-flip')
