"""The check of consistency, with which every live test ends, can fail."""
import json
import re
import unittest

import consistent_runs
from as_a_user import AsAUser


class Consistency(AsAUser):
    def test_each_planted_contradiction_is_found(self):
        self.sh('faultline run --nodes 1 --nemesis none --rate 100/s --time-limit 1s', None)
        self.assertNotRegex(self.said, '(?m)^(setup|run|done)$')
        self.assertEqual(consistent_runs.problems(self.folder), [])
        for name, old, new, problem in (
                ('verdict.json', '"succeeded": ', '"succeeded": 1', 'history.jsonl counts the outcomes'),
                ('report.html', r'\ssucceeded,', '1 succeeded,', 'report.html counts the outcomes'),
                ('summary.md', '✓', '–', 'summary.md has 0 passed checks'),
                ('junit.xml', 'failures="0"', 'failures="1"', 'junit.xml counts 1 failures'),
                ('verdict.json', r'"held",\s+"details": \[', '"broken", "details": ["finding: crashed", ', 'crashed is cited'),
                ('verdict.json', r'"faults": \[', '"faults": [{"kind": "kill", "count": 3, "came": false}', 'never injected'),
                ('verdict.json', 'slowest [^"]*', 'slowest 31 s', 'has passed, but with'),
                ('summary.md', ' on 10 keys', ' on 10 keys, under 1 fault', '1 faults are counted')):
            with self.subTest(problem):
                path = f'runs/latest/{name}'
                text = self.read(path)
                self.write(path, re.sub(old, new, text))
                (self.folder / 'runs/latest/report.html').touch()
                found = consistent_runs.problems(self.folder)
                self.write(path, text)
                self.assertIn(problem, '\n'.join(found))

    def test_a_total_that_includes_a_fault_without_effect_is_found(self):
        clock = {'kind': 'clock', 'nodes': ['n1']}
        self.write('run/summary.md', 'No wrong answer in 9 operations, under 1 fault.')
        for reads, count in ((0, 1), (7, 0)):
            notes = [{'type': 'info', 'process': -1, 'f': f, 'value': {**clock, 'done': {'clock_reads': reads}}}
                     for f in ('start-clock', 'stop-clock')]
            self.write('run/history.jsonl', ''.join(json.dumps(note, separators=(',', ':')) + '\n' for note in notes))
            self.assertEqual(len(list(consistent_runs.effects(self.folder / 'run', {}))), count)


if __name__ == '__main__':
    unittest.main()
