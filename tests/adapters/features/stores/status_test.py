"""`doctor` names what is wrong with a status, and leads on to the suite."""
from as_a_user import AsAUser
from findings_test import DESCRIPTION, STATUS, STATUS_IN_LOG


class Status(AsAUser):
    def doctor(self, keys, pattern, defect='', nodes=1):
        self.environment['PLANT'] = defect
        self.write('s.toml', DESCRIPTION.replace('KEYS', keys))
        self.expect(f'faultline doctor --system s.toml --nodes {nodes}', 0, pattern)

    def test_a_sound_status_passes(self):
        for keys in (STATUS, STATUS_IN_LOG):
            self.doctor(keys, 'ok status .* ok leader n1 leads .* ok term n1 kept its term')

    def test_a_pattern_that_matches_no_line_names_no_leader(self):
        self.doctor(STATUS_IN_LOG.replace('now', 'never'), r"degraded status .* no line of any node's log.* correct \[node\] status.log")
        self.assertNotRegex(self.said, 'ok +leader')

    def test_slow_a_field_that_never_appears_is_named(self):
        self.doctor(STATUS_IN_LOG.replace(r'term (?<term>\d+)', r'(?<term>\w+)'), 'degraded status no node shows a term')
        self.doctor(r"status = { log = 'term (?<term>\d+)(?<role>\w*)' }", 'no node shows a role .* degraded leader')
        self.doctor(STATUS.replace('/term', '/typo'), 'degraded status .* no /typo')

    def test_a_term_that_is_lower_after_a_restart_is_reported(self):
        lower = 'degraded term n1 showed term 0 right after a restart, and 2 before either the status .* not stored'
        self.doctor(STATUS_IN_LOG, lower, 'forgets-term-later')
        self.doctor(STATUS, lower, 'learns-term-from-peers', nodes=2)
