"""A week of nightly hunts on a store with three bugs, by the commands and tables that the pages offer."""
import html
import json
import re

from with_store import WithStore

HUNT = 'faultline hunt --system store --nemesis kill,pause,actions --time-limit 3s --recovery-time 300ms --parallel 6 --history nights --json'
BUGS = ['the lease has expired', 'KeyError', 'never-written']


class Week(WithStore):
    def hunt(self, night, seconds, is_enough, options=''):
        """The findings by bug. A busy machine gets more time."""
        for budget in (seconds, 2 * seconds, 4 * seconds):
            printed = json.loads(self.sh(f'{HUNT} --out {night} --budget {budget}s {options}', 1))
            findings = [shown | stored for shown, stored in zip(printed['findings'], self.json_in(f'{night}/campaign.json')['findings'])]
            if is_enough(findings):
                break
        by_bug = {bug: finding for bug in BUGS for finding in findings if bug in finding['cause']}
        self.assertEqual(len(by_bug), len(findings), findings)
        return by_bug

    def commit(self, subject):
        self.sh(f'git add store; git -c user.name=test -c user.email=test@localhost commit -q --allow-empty -m "{subject}"')

    def test_slow_three_bugs_are_found_accepted_fixed_guarded_and_bisected(self):
        monday = self.hunt('monday', 60, lambda findings: sum('fails in' in one.get('shrunk', one['shape']) for one in findings) >= 3)
        self.assertEqual(list(monday), BUGS)
        self.assertLessEqual(max(finding['faults'] for finding in monday.values()), 3)
        page = html.unescape(re.sub('<[^>]*>', '', self.read('monday/index.html')))
        self.assertRegex(page, r'(?s)What this hunt tested.*More findings')
        self.assertRegex(page, '(n1|the leader) is paused')

        table, = (one for one in re.findall(r'(?s)\[\[known\]\].*?why = ""', page) if 'KeyError' in one)
        self.write('known.toml', table.replace('YYYY-MM-DD', '2999-01-01').replace('""', '"filed"'))
        tuesday = self.hunt('tuesday', 20, lambda findings: len(findings) >= 3, '--known known.toml')
        self.assertEqual([(tuesday[bug]['id'], tuesday[bug]['known']) for bug in BUGS], [(monday[bug]['id'], bug == 'KeyError') for bug in BUGS])
        self.assertIn('"new": 0', self.said)

        lease = monday[BUGS[0]]
        self.assertIn(lease['repro'].replace(f'{self.folder.resolve()}/monday', 'monday'), page)
        self.expect(lease['repro'], 1, '✗ recurred')
        self.fix('TRUSTS_ITS_LEASE')
        self.expect(lease['repro'], 0, r'✓ gone: .* before, in 0 of \d+ now')
        self.expect(monday['KeyError']['repro'], 1, '✗ recurred')

        self.sh(f'faultline replay monday/findings/{lease["id"]} --save store/regressions; rm -r monday; git init -q')
        self.sh('faultline replay store/regressions')
        self.commit('Fix the lease')
        self.commit('Change nothing')
        self.edit('store/server.py', 'import bugs', 'import bug')
        self.commit('Break the start')
        self.edit('store/server.py', 'import bug', '\nimport bugs')
        self.commit('Repair the start')
        self.plant('TRUSTS_ITS_LEASE')
        self.commit('Trust the lease again')
        self.expect('faultline replay store/regressions', 1, '✗ recurred: .*the lease has expired')
        friday = self.hunt('friday', 1, bool)
        self.assertEqual(friday[BUGS[0]]['id'], lease['id'])
        self.assertRegex(friday[BUGS[0]]['nemesis'][0], '^regression ')

        self.sh('git bisect start HEAD HEAD~4; git bisect run faultline replay store/regressions --bisect')
        self.expect('git bisect log', 0, r'# skip: \S+ Break the start .* # first bad commit: \S+ Trust the lease again')
