"""Root that may make namespaces but not mount anything, as in a Kubernetes pod with AppArmor."""
import os

from as_a_user import AsAUser, needs_root


@needs_root
class Confined(AsAUser):
    def test_without_mounts_doctor_warns_and_a_run_uses_the_proxy(self):
        self.prefix = [os.environ['NO_MOUNT']]
        self.assertRegex(self.sh('faultline doctor', None), 'degraded +namespaces .*cannot name a network namespace')
        self.valid('--nemesis none', 1)
        self.assertIn('through the fault proxy (cannot name a network namespace', self.read('runs/latest/report.html'))

    def test_a_user_namespace_without_rights_leads_to_the_proxy_and_names_the_setting_of_ubuntu(self):
        """AppArmor on Ubuntu 24.04 lets an ordinary user create a user namespace, and then denies its use."""
        self.sh('mkdir bin; cp $(type -P faultline raftd) bin/; chown -R 65534 .')
        self.environment['PATH'] = f'{self.folder}/bin:/usr/bin:/bin'
        self.prefix = [os.environ['NO_MOUNT'], 'setpriv', '--reuid=65534', '--regid=65534', '--clear-groups']
        self.assertRegex(self.sh('faultline doctor', None), r'degraded +namespaces .*\n.*apparmor_restrict_unprivileged_userns=0')
        self.valid('--nemesis partition', 10)
        self.assertIn('through the fault proxy', self.read('runs/latest/report.html'))
