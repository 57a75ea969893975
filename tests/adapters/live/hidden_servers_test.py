"""Servers that Faultline may not look into or trace. A program that its user may execute but not read is such a one."""
import json
import os

from as_a_user import AsAUser, needs_root

QUICKLY = '--rate 50/s --time-limit 4s --seed 1'
# Its loop reads the clock, and can be skewed.
WRAPPER = '#!/bin/sh\n(while sleep 0.1; do date >/dev/null; done) &\n{}/bin/raftd "$@"\n'


@needs_root
class HiddenServers(AsAUser):
    def setUp(self):
        super().setUp()
        self.write('bin/wrapper', WRAPPER.format(self.folder))
        self.sh('cp $(type -P faultline raftd) bin/; chmod 755 bin/wrapper; chown 65534 .; chmod 711 bin/raftd')
        self.environment['PATH'] = f'{self.folder}/bin:/usr/bin:/bin'
        # As under Ubuntu's AppArmor, the user gets no namespaces.
        self.prefix = [os.environ['NO_MOUNT'], 'setpriv', '--reuid=65534', '--regid=65534', '--clear-groups']

    def test_the_clock_reads_of_a_wrapper_are_not_taken_for_a_skew_of_the_server(self):
        self.expect(f'faultline run --nodes 1 --binary bin/wrapper --nemesis clock {QUICKLY}', 2, 'may not be traced.*run as root')

    def test_a_preset_lists_their_clocks_as_missing(self):
        result = json.loads(self.sh(f'faultline run --nodes 1 --preset clock --episodes 0 {QUICKLY} --json', None))
        missing = {goal['name']: goal['reason'] for goal in result['tested'] if goal.get('missing')}
        self.assertRegex(missing['clock'], 'may not be traced.*run as root')

    def test_the_fault_proxy_says_that_it_cannot_attribute_their_connections(self):
        self.expect(f'faultline run --nemesis partition {QUICKLY}', 3, 'cannot tell which node opens a connection.*run as root')
