"""The options that --deterministic refuses. tests/release/deterministic_test.py has the runs in the guest."""
from as_a_user import AsAUser


class Deterministic(AsAUser):
    def test_what_reaches_outside_is_refused(self):
        self.expect('faultline run --deterministic --mark marks', 64, 'virtual time does not extend outside')
        self.expect('faultline run --deterministic --nemesis power --set nemesis.power.mechanism=image', 64, 'no block devices')

    def test_options_that_would_do_nothing_are_refused(self):
        self.expect('faultline run --guest-path /bin', 64, 'requires --deterministic')
        self.expect('faultline run --prepare-for kill', 64, 'requires --schedule')

    def test_a_build_with_sanitizers_says_that_it_cannot_boot_the_guest(self):
        if '__asan_init' not in self.sh('nm $(type -P faultline) | grep asan_init || true'):
            self.skipTest('this build has no sanitizers')
        self.expect('faultline run --deterministic', 3, 'AddressSanitizer')
