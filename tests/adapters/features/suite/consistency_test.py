"""The check of suites, hunts and campaigns that ends other tests can fail."""
import json

import consistent_campaigns
from as_a_user import ROOT, AsAUser


class Consistency(AsAUser):
    def expect_problem(self, name: str, text: str, problem: str) -> None:
        original = self.read(name)
        self.write(name, text)
        found = consistent_campaigns.problems(self.folder)
        self.write(name, original)
        self.assertIn(problem, ' '.join(found))

    def test_a_wrong_total_of_a_suite_is_noticed(self) -> None:
        self.sh('faultline suite --target raft --budget 1us --out out', 2)
        for name, old, new, problem in [('out/summary.md', 'only 0 of ', 'only 0 of 1', 'summary.md says'),
                                        ('out/index.html', '<h1>', '<h1>x', 'lacks the headline'),
                                        ('out/junit.xml', 'failures="0"', 'failures="1"', 'miscounts its failures')]:
            self.expect_problem(name, self.read(name).replace(old, new), problem)

    def test_an_unlisted_finding_and_a_denied_fault_of_a_campaign_are_noticed(self) -> None:
        self.sh(f'faultline campaign {ROOT}/tests/campaigns/tiny.toml --shard 1/8 --out out', None)
        data = json.loads(self.read('out/campaign.json'))
        data['results'][0]['tested'] = [{'area': 'fault', 'name': 'slow-sync', 'count': 3}]
        for key, value, problem in [('runs', 1000, 'the JSON has 1000'),
                                    ('properties', [{'id': 'crashes', 'details': ['finding: Another']}], 'cites what is not listed'),
                                    ('tested', [{'name': 'power', 'count': 0}], 'also untested'),
                                    ('situations', [{'name': 'walk-cut-power', 'times': 0, 'lack': ''}], 'also not seen')]:
            self.expect_problem('out/campaign.json', json.dumps({**data, key: value}), problem)
