"""The outages on the page of a live run are compared with the gaps between its successful writes."""
import html
import itertools
import json
import re

from as_a_user import AsAUser, needs_root

SECOND = 10**9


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
            length = re.search(r'for (.*?s)\b(?: after|\.$)', outage['sentence'])[1]
            self.assertIn(f'>{length}<', html.unescape(tables), outage)
            self.assertNotRegex(outage['sentence'], 'meanwhile')
        gaps = [(last, following) for last, following in itertools.pairwise(successes) if following - last >= SECOND and following < end]
        for last, following in gaps:
            lengths = [outage['lasted'] for outage in outages if last <= outage['from'] < following]
            self.assertEqual(len(lengths), 1, (run, last, following, outages))
            self.assertGreaterEqual(lengths[0], following - last - SECOND // 2, (run, last, following))
        return len(gaps)

    def test_real_etcd_has_each_gap_on_its_page_once_and_whole(self):
        command = 'faultline run --target etcd --nemesis partition,clock-skew --time-limit 20s --quiet --out runs-{} --seed {}'
        self.sh(f'seq 20 | xargs -P 4 -I {{}} {command}', None)
        runs = sorted(self.folder.glob('runs-*/latest'))
        self.assertEqual(len(runs), 20, self.said)
        self.assertGreater(sum(self.compare(run) for run in runs), 10)
