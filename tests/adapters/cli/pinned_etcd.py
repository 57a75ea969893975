"""Builds the members of tests/subjects/etcd, which needs Go."""
import fcntl
import subprocess

from as_a_user import FAULTLINE, ROOT, AsAUser


class WithPinnedEtcd(AsAUser):
    def member(self, version):
        program = FAULTLINE.parents[1] / 'subjects' / f'etcd-{version}'
        program.parent.mkdir(exist_ok=True)
        with open(program.with_name('etcd.lock'), 'w', encoding='utf-8') as lock:
            fcntl.flock(lock, fcntl.LOCK_EX)
            built = subprocess.run([ROOT / 'tests/subjects/etcd/build', version, program], capture_output=True, text=True, check=False)
        if built.returncode == 77:
            self.skipTest(built.stderr)
        self.assertEqual(built.returncode, 0, built.stderr)
        return program
