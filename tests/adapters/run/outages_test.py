"""The outages on the page of a live run are compared with the gaps between its successful writes, and their causes with
etcd's own log."""
import html
import itertools
import json
import re

from as_a_user import AsAUser, needs_root

SECOND = 10**9


def raft_lines(run):
    """The time, node and text of each line of etcd's logs about a role or a term, in the order of their arrival."""
    began = json.loads((run / 'clock.json').read_text())['began']
    lines = []
    for log in run.glob('nodes/*/daemon.log'):
        text, start = log.read_bytes(), 0
        for end, time in (map(int, line.split()) for line in log.with_suffix('.log.arrivals').read_text().splitlines()):
            lines += [(time - began, log.parent.name, line) for line in text[start:end].decode().splitlines() if ' term' in line]
            start = end
    return sorted(lines, key=lambda line: line[0])


@needs_root
class Outages(AsAUser):
    def compare(self, run):
        """Returns the number of long gaps."""
        events = [json.loads(line) for line in (run / 'history.jsonl').read_text().splitlines()]
        end = max(event['time'] for event in events if event['f'] == 'heal-all' and event['type'] == 'invoke')
        successes = [event['time'] for event in events if event['f'] == 'write' and event['type'] == 'ok']
        outages = [outage for outage in json.loads((run / 'report.json').read_text())['outages'] if outage['of'] == 'writes']
        tables = ''.join(re.findall(r'<table class="figures faults".*?</table>', (run / 'report.html').read_text(), re.DOTALL))
        for outage in outages:
            self.assertEqual([time for time in successes if 0 < time - outage['from'] < outage['lasted']], [], outage)
            length = re.search(r'for (.*?s)\b(?: after| during|\.)', outage['sentence'])[1]
            self.assertIn(f'>{length}<', html.unescape(tables), outage)
            self.assertNotRegex(outage['sentence'], 'meanwhile')
        gaps = [(last, following) for last, following in itertools.pairwise(successes) if following - last >= SECOND and following < end]
        for last, following in gaps:
            lengths = [outage['lasted'] for outage in outages if last <= outage['from'] < following]
            self.assertEqual(len(lengths), 1, (run, last, following, outages))
            self.assertGreaterEqual(lengths[0], following - last - SECOND // 2, (run, last, following))
        return len(gaps)

    def compare_causes(self, run):
        """Returns the number of outages that name a leader."""
        lines = raft_lines(run)
        names = {found[1]: node for _, node, line in lines if (found := re.search(r'(\w+) became follower', line))}
        named = 0
        for outage in json.loads((run / 'report.json').read_text())['outages']:
            cause = outage['sentence'].split(', while ')[0].split(' Its cause is not known')[0]
            self.assertNotIn('clock', cause)
            leader = [node for time, node, line in lines if 'became leader' in line and time < outage['from']][-1]
            if found := re.search(r'the leader (n\d)', cause):
                self.assertEqual(found[1], leader, (run, outage))
                named += 1
            if found := re.search(r'(n\d) deposed', cause):
                sources = [names[source[1]] for time, node, line in lines if node == leader and time > outage['from'] - SECOND
                           and (source := re.search(r'with higher term from (\w+)', line))]
                self.assertEqual(sources[:1], [found[1]], (run, outage))
        return named

    def test_real_etcd_has_each_gap_on_its_page_once_and_under_the_cause_that_its_log_shows(self):
        command = 'faultline run --target etcd --nemesis partition,clock-skew --time-limit 20s --quiet --out runs-{} --seed {}'
        self.sh(f'seq 20 | xargs -P 4 -I {{}} {command}', None)
        runs = sorted(self.folder.glob('runs-*/latest'))
        self.assertEqual(len(runs), 20, self.said)
        self.assertGreater(sum(self.compare(run) for run in runs), 10)
        self.assertGreater(sum(self.compare_causes(run) for run in runs), 10)
        self.assertEqual({json.loads((run / 'verdict.json').read_text())['exit_code'] for run in runs}, {0})
