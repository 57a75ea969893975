"""A real Kubernetes of one node, and a StatefulSet of etcd for it."""
import os
import pathlib
import shutil
import subprocess

from as_a_user import FAULTLINE, AsAUser

HERE = pathlib.Path(__file__).parent
PREFIX = os.environ.get('FAULTLINE_KUBERNETES', '/usr/local/lib/faultline-kubernetes')
IMAGE = 'local.invalid/box:1'


class OnKubernetes(AsAUser):
    def setUp(self):
        if not os.path.exists(f'{PREFIX}/debian/usr/bin/containerd'):
            self.skipTest('needs what tests/kubernetes/install unpacks')
        if not os.path.isdir('/sys/fs/cgroup/unified'):
            self.skipTest('needs cgroups of version 1')
        super().setUp()
        self.addCleanup(shutil.rmtree, self.folder / 'state/agreed', ignore_errors=True)
        self.environment.update(DIR=f'{self.folder}/k', PREFIX=PREFIX, PROGRAM=str(FAULTLINE))
        self.addCleanup(subprocess.run, [HERE / 'cluster', 'down'], env=self.environment, check=True)
        self.sh(f'{HERE}/cluster up')
        self.prefix = [HERE / 'cluster', 'in']
        shutil.copy(HERE / 'etcd.yaml', self.folder)

    def deploy(self):
        self.sh('kubectl apply -f etcd.yaml; kubectl rollout status statefulset/etcd --timeout 4m')

    def run_cron_job(self, manifest: pathlib.Path) -> None:
        shutil.copy(manifest, self.folder / 'cronjob.yaml')
        self.edit('cronjob.yaml', 'registry.example/faultline-with-kubectl:latest', IMAGE)
        self.edit('cronjob.yaml', '--time-limit 5m', '--time-limit 1s')
        self.sh('kubectl apply -f cronjob.yaml; kubectl create job tonight --from cronjob/faultline')
        self.sh("kubectl wait job/tonight --for 'jsonpath={.status.conditions[0].type}' --timeout 5m")
        self.expect('kubectl logs job/tonight', 0, r'✓ The cluster survived the actions .*No wrong answer .*delete-leader on etcd-\d: a new term')
        self.sh('kubectl wait job/tonight --for condition=Complete')
        for right in ('delete pod/other', 'get secrets', 'patch statefulset/etcd'):
            self.sh(f'kubectl auth can-i {right} --as system:serviceaccount:default:faultline', 1)
