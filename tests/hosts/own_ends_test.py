"""A fault on a cluster in service ends by itself, whichever of our processes is left."""
import email.utils
import signal
import time

from as_a_user import needs_root
from in_service import MEMBERS, InService
from systemd_hosts import HOSTS, isolation_of

CUT = isolation_of('h1', MEMBERS)
SKEW = {'kind': 'clock', 'nodes': ['h1'], 'parameters': {'clock': 'wall', 'change': 'jump', 'by': '-1h'}}


@needs_root
class OwnEnds(InService):
    def setUp(self):
        super().setUp()
        self.start_etcd(unit='Restart=no')
        self.first_pids = self.pids()

    def faults_in_effect(self):
        """As others see them: a peer connects to h1, and a client reads the Date header of its reply."""
        self.sh(f'nsenter -n -t {self.networks[2]} curl -s -m 1 http://10.78.0.1:2380/version', None)
        seen = [] if self.code == 0 else ['cut']
        date = self.sh(f'curl -s -o /dev/null -w "%header{{date}}" {self.url(1)}/version')
        return seen + (['skewed'] if time.time() - email.utils.parsedate_to_datetime(date).timestamp() > 1800 else [])

    def expect_faults_to_end_without_any_process(self):
        run = self.amid(SKEW, CUT)
        time.sleep(4)  # This is longer than a term, so the faults have been renewed.
        self.assertEqual(self.faults_in_effect(), ['cut', 'skewed'])
        run.kill()
        for n in HOSTS:
            self.on(n, "pkill -9 -f '[f]aultline'")
        time.sleep(3)  # That is the promise.
        self.assertEqual(self.faults_in_effect(), [])
        self.assertIn('skewed', self.faults_on(1), 'the patch is still there, so no process of ours has healed it')
        self.sh('faultline doctor --heal')
        self.expect_whole()
        self.assertEqual(self.pids(), self.first_pids)

    def test_a_cut_and_a_skew_end_when_all_of_our_processes_are_killed(self):
        self.expect_faults_to_end_without_any_process()

    def test_a_cut_by_iptables_ends_too(self):
        for n in HOSTS:
            self.on(n, 'systemctl stop nftables; mv /usr/sbin/nft /usr/sbin/hidden-nft')
        self.faults_on = lambda n: ['skewed'] * ('fl_' in self.on(n, 'iptables -S'))
        self.expect_faults_to_end_without_any_process()

    def test_faults_end_at_their_time_when_the_harness_is_killed(self):
        self.write('nodes.toml', 'time-to-live = "1h"\n[nodes.h1]\naddress = "10.77.0.1"\n')
        schedule = self.schedule(*((0, 10, fault) for fault in (SKEW, CUT)))
        self.run_until(self.command(f'--yes --inventory nodes.toml {schedule}'), '"f":"start-', 4).kill()
        self.assertEqual(self.faults_in_effect(), ['cut', 'skewed'])
        self.eventually(lambda: not self.faults_in_effect())
        for n in HOSTS:
            self.on(n, 'pkill faultline-agent')
        self.expect_whole()
        self.sh('faultline doctor --heal')

    def test_a_pause_ends_when_the_login_is_killed_and_the_run_verifies_that(self):
        run = self.amid_faults_of_h1()
        run.send_signal(signal.SIGSTOP)  # The run must not be the one that heals it.
        self.on(1, 'loginctl kill-user admin -s KILL')
        self.eventually(lambda: not self.faults_on(1))
        run.send_signal(signal.SIGCONT)
        self.expect_end(run, 3, 'node h1 is lost')
        self.assertNotIn('could not be verified', self.read('said'))
        self.expect_whole()

    def test_an_agent_that_is_held_up_ends_the_run_without_a_pass(self):
        run = self.amid(CUT)
        self.on(1, 'pkill -STOP faultline-agent; sleep 3; pkill -CONT faultline-agent')
        self.expect_end(run, 2, 'its agent on h1 was held up during a fault')
        self.expect_whole()
