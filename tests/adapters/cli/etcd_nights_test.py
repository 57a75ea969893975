"""Campaigns of an etcd that Faultline starts: the comparison of targets, and the findings that they accept."""
import html
import json
import math
import re
import statistics

from as_a_user import AsAUser

COMPARISON = '''name = "timeouts"
budget = { parallel = 2, parallel-live = 2 }
targets.fast = { target = "etcd", set.etcd.config-file = "etcd.yaml", set.etcd.election-timeout = 300 }
targets.slow = { target = "etcd", set.etcd.config-file = "etcd.yaml" }
[[matrix]]
target = ["fast", "slow"]
nemesis = "kill"
set.nemesis.kill.target = "primaries"
rate = "100/s"
time-limit = "30s"
seeds = "1..2"
'''
UNITS = {'s': 1e9, 'ms': 1e6, 'µs': 1e3}


def nanoseconds(text):
    return [float(number) * UNITS[unit] for number, unit in re.findall(r'([0-9.]+) (s|ms|µs)\b', text)]


class Nights(AsAUser):
    def test_real_two_election_timeouts_are_compared_after_their_runs_are_gone(self):
        self.write('night/etcd.yaml', 'election-timeout: 1500\nheartbeat-interval: 50\nsnapshot-cont: 5\n')
        self.write('night/compare.toml', COMPARISON)
        self.expect('faultline campaign night/compare.toml --out out', 0, r'The target fast \(.*\) fails over faster than slow .*Neither has a finding')
        self.assertEqual(list(self.folder.glob('out/runs/*/history.jsonl')), [])
        self.assertIn('does not know snapshot-cont', self.read('out/summary.md').replace('\\', ''))
        results = json.loads(self.read('out/campaign.json'))['results']
        page = html.unescape(re.sub('<[^>]*>', '', self.read('out/index.html')))
        self.assertLess(page.index('fails over faster'), page.index('What this campaign tested'))
        for target, timeout in (('fast', 300), ('slow', 1500)):
            row = next(line for line in self.read('out/summary.md').replace('\\', '').splitlines() if line.startswith(f'| {target} | etcd'))
            cells = [cell.strip() for cell in row.split('|')[1:-1]]
            self.assertEqual(cells[2:5], [f'etcd.election-timeout={timeout}', '2', 'none'])
            self.assertIn(cells[5], page)
            failovers = [time for run in results if f'-{target}-' in run['run'] for time in run['timings']['failovers']]
            self.assertIn(f'(of {len(failovers)})', cells[5])
            for shown, exact in zip(nanoseconds(cells[5]), (statistics.median(failovers), max(failovers)), strict=True):
                self.assertAlmostEqual(shown / exact, 1, delta=0.01)

    def test_real_the_timings_of_a_run_agree_with_its_history(self):
        kill = {'kind': 'kill', 'parameters': {'target': 'primaries'}}
        timings = self.valid(f'--target etcd {self.schedule((2, 6, kill))}', 10)['timings']
        events, sent, successes = self.history(), {}, []
        for event in events:
            if event['type'] == 'invoke':
                sent[event['process']] = event['time']
            elif event['type'] == 'ok' and event['process'] >= 0:
                successes.append((sent[event['process']], event['time'], event['f']))
        began, applied, ended = (next(event['time'] for event in events if (event['f'], event['type']) == step)
                                 for step in (('start-kill', 'invoke'), ('start-kill', 'info'), ('stop-kill', 'invoke')))
        served = min(answered for asked, answered, f in successes if asked > applied and f != 'read')
        [failover] = timings['failovers']
        self.assertTrue(served - applied <= failover <= served - began, (failover, served, began))
        self.assertAlmostEqual(max(timings['outages']), failover, delta=0.5e9)
        outages = json.loads(self.read('runs/latest/report.json'))['outages']
        disturbed = [(began, ended), *((outage['from'], outage['from'] + outage['lasted']) for outage in outages)]
        calm = sorted((answered - asked) // 1000 for asked, answered, _ in successes
                      if all(answered < start or asked > end for start, end in disturbed))
        counted = sorted(int(latency) for latency, count in timings['latencies_us'].items() for _ in range(count))
        self.assertEqual(len(counted), len(calm))
        for share in (0.5, 0.99):
            rank = math.ceil(share * len(calm)) - 1
            self.assertAlmostEqual(counted[rank] / calm[rank], 1, delta=0.05)

    def test_a_known_table_can_be_added_to_the_campaign_that_init_writes(self):
        self.sh('git init -q; ln -s "$(command -v etcd)" server; faultline init --ci github --target etcd --binary ./server --build true --package faultline.deb')
        table = '[[known]]\ntarget = "etcd"\ncause = "follower"\nuntil = 2099-01-01\nwhy = "x"\n'
        self.write('faults/nightly.toml', self.read('faults/nightly.toml') + table)
        self.sh('faultline campaign faults/nightly.toml --dry-run')
        self.write('old.toml', 'known = "etcd"\nhunt.target = "etcd"\n' + table)
        self.expect('faultline campaign old.toml --dry-run', 64, 'old.toml:3:.*with bugs-of = "etcd"')

    def test_the_next_version_is_found_from_the_campaign_file(self):
        self.sh('ln -s "$(command -v etcd)" server')
        self.write('faults/night.toml', '[targets.etcd]\nbinary = "../server"\nupgrade-to = "../server"\n[hunt]\ntarget = "etcd"\n')
        self.sh('faultline campaign faults/night.toml --dry-run')

    def test_real_the_table_for_a_serializable_read_accepts_it_on_any_node_and_the_page_says_why(self):
        night = ('name = "n"\nbudget.shrink-live = "0s"\n[[matrix]]\ntarget = "etcd"\nreads = "serializable"\nnemesis = "partition"\n'
                 'online = true\nrate = "200/s"\nseeds = [1]\nset.nemesis.partition.shape = "SHAPE"\n')
        self.write('night.toml', night.replace('SHAPE', 'primaries'))
        self.sh('faultline campaign night.toml --out first', 1)
        table = re.search(r'^\[\[known\]\].*?why = ""', html.unescape(self.read('first/index.html')).replace('<pre>', '\n'), re.DOTALL | re.MULTILINE)[0]
        self.assertIn('cause = ["follower", "deposed-leader", ', table)
        self.write('night.toml', night.replace('SHAPE', 'minority') + table.replace('YYYY-MM-DD', '2099-01-01').replace('""', '"our cache"'))
        self.sh('faultline campaign night.toml --out second')
        self.assertIn('(--reads serializable allows that; known: our cache)', self.read('second/index.html'))
