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
