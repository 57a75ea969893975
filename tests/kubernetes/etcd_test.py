"""The shipped actions and the CronJob against a StatefulSet of etcd, on a real Kubernetes of one node."""
from as_a_user import FAULTLINE, ROOT, needs_root
from one_node import IMAGE, OnKubernetes

RUN = (f'{FAULTLINE} run --endpoints http://etcd-0.etcd:2379 --cluster --rate 20/s --time-limit 1s --yes '
       f'--actions-file kubectl --with context=own,namespace=default,image={IMAGE},seconds=6')


@needs_root
class StatefulSet(OnKubernetes):
    def test_a_healthy_one_passes_each_action_and_a_partition_shows_stale_reads(self):
        self.deploy()
        self.expect(f'{RUN},statefulset=other --recovers-within 5s', 2, 'Nothing was struck.*"other-0" not found')
        self.expect(f'{RUN} --recovers-within 3m --max-outage 1m', 0, r'effect: .*delete-leader on etcd-\d: a new term')
        self.assertNotRegex(self.said, r'\d\d(\.\d)? s / 1 s', 'the actions outlast the time limit')
        self.assertRegex(self.said, 'rolling-restart on the cluster: a new term')
        self.expect(f'{RUN} --recovers-within 3m --actions partition --reads serializable', 1, 'Not linearizable')

    def test_no_pod_is_struck_for_a_twin_with_the_same_names_and_ids(self):
        self.edit('etcd.yaml', 'replicas: 3', 'replicas: 1')
        self.edit('etcd.yaml', ',etcd-1=http://etcd-1.etcd:2380,etcd-2=http://etcd-2.etcd:2380', '')
        self.deploy()
        twin, peer = 'http://127.0.0.9:2379', 'http://etcd-0.etcd:2380'
        self.sh(f'etcd --name etcd-0 --listen-client-urls {twin} --advertise-client-urls {twin} --listen-peer-urls http://127.0.0.9:2380 '
                f'--initial-advertise-peer-urls {peer} --initial-cluster etcd-0={peer} >twin.log 2>&1 &')
        self.eventually(lambda: 'ready to serve' in self.sh('cat twin.log', None))
        pod = 'kubectl get pod etcd-0 -o jsonpath={.metadata.uid}'
        before = self.sh(pod)
        self.expect(RUN.replace('http://etcd-0.etcd:2379', twin), 2, 'Nothing was struck.*another cluster')
        self.expect(RUN.replace('context=own', 'context=onw'), 2, 'Nothing was struck, because `identify`.*onw')
        self.assertNotIn('\\n', self.said)
        self.assertEqual(self.sh(pod), before)

    def test_a_partition_works_in_a_non_root_pod_and_names_an_image_that_cannot_start(self):
        self.edit('etcd.yaml', '      volumes:', '      securityContext: {runAsNonRoot: true, runAsUser: 65532}\n      volumes:')
        self.sh('mkdir -m 777 /var/lib/members')
        self.deploy()
        self.sh(f'{RUN} --actions partition')
        self.expect(f'{RUN.replace(IMAGE, "local.invalid/none:1")} --actions partition', 2, 'is not running: .*ImagePull')

    def test_one_whose_pods_lose_their_data_fails_with_the_cause(self):
        self.edit('etcd.yaml', 'hostPath: {path: /var/lib/members, type: DirectoryOrCreate}', 'emptyDir: {}')
        self.deploy()
        self.expect(f'{RUN} --actions delete-pod', 1, 'cause: stalled: a member does not come back; log says: .*(already been bootstrapped|log corrupted)')

    def test_the_actions_and_the_cron_job_of_version_0_3_pass(self) -> None:
        released = ROOT / 'tests/adapters/features/deployment/etcd/released'
        self.deploy()
        self.expect(f'{RUN.replace("file kubectl", f"file {released}/kubectl.toml")} --recovers-within 3m --verbose', 0,
                    'The actions succeed 4 of 4')
        self.run_cron_job(released / 'cronjob.yaml')

    def test_the_cron_job_passes_with_its_own_rights(self):
        self.deploy()
        self.run_cron_job(ROOT / 'adapters/cli/actions/cronjob.yaml')
