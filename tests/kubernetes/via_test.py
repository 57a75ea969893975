"""--via kubectl against a StatefulSet of etcd, on a real Kubernetes of one node."""
import json

from as_a_user import ROOT, needs_root
from one_node import IMAGE, OnKubernetes
from sidecar_claims import FAULTS, SidecarClaims


@needs_root
class Pods(SidecarClaims, OnKubernetes):
    members = ['etcd-0', 'etcd-1', 'etcd-2']
    run_command = 'faultline run --endpoints http://etcd-0.etcd:2379 --cluster --via kubectl --with context=own,namespace=default'

    def deploy(self):
        self.edit('etcd.yaml', '      volumes:', '      securityContext: {runAsNonRoot: true, runAsUser: 65532}\n      volumes:')
        self.edit('etcd.yaml', '          env:', '          securityContext: {readOnlyRootFilesystem: true, capabilities: {drop: [ALL]}}\n          env:')
        self.sh('mkdir -m 777 /var/lib/members')
        super().deploy()

    def on_node(self, command, code=0):
        return self.sh(command, code).strip()

    def kill(self, run):
        """The process that the test has started is only nsenter. The cluster has a PID namespace of its own."""
        self.sh('pkill -9 -x faultline')

    def url_of(self, member):
        return f'http://{member}.etcd:2379'

    def pid_of(self, member):
        return self.on_node(f"pgrep -f '^etcd --name={member} '")

    def restart(self, member):
        self.sh(f'kubectl delete pod {member}; kubectl rollout status statefulset/etcd --timeout 4m')

    def sidecar_states(self):
        pods = json.loads(self.sh('kubectl get pods -l app=etcd -o json'))['items']
        return [next(iter(status['state'])) for pod in pods for status in pod['status'].get('ephemeralContainerStatuses', [])]

    def expect_no_sidecar(self):
        self.eventually(lambda: set(self.sidecar_states()) <= {'terminated'}, lambda: self.said)

    def expect_no_pod_was_changed(self):
        self.assertNotIn('ephemeralContainers', self.sh('kubectl get pods -o yaml'))

    def test_the_faults_take_effect_and_an_application_loses_nothing(self):
        self.check_effect_and_no_loss()

    def test_a_cut_and_a_skew_end_when_faultline_and_the_sidecars_are_killed(self):
        self.check_kill_of_everything()

    def test_the_sidecars_undo_everything_when_faultline_is_killed(self):
        self.check_kill_of_faultline()

    def test_a_crash_is_a_finding_with_its_log(self):
        self.check_crash()

    def test_an_orderly_restart_is_no_crash_and_no_pass(self):
        self.check_orderly_restart()

    def test_nothing_is_added_by_a_dry_run_or_where_it_is_forbidden_or_a_member_is_down(self):
        self.edit('etcd.yaml', '          command:', '          livenessProbe: {tcpSocket: {port: 2379}}\n          command:')
        self.deploy()
        self.expect(f'{self.run_command} {FAULTS} --dry-run', 0,
                    'etcd-1 pod etcd-1.*liveness probe fail for about 30 s.*namespace default of the context own.*one ephemeral container')
        self.expect(f'{self.run_command.replace("=own", "=onw")} {FAULTS}', 3, 'nothing was injected.*onw.*check context and namespace')
        self.sh('kubectl label namespace default pod-security.kubernetes.io/enforce=baseline')
        for options in '--dry-run', '':
            self.expect(f'{self.run_command} {FAULTS} {options}', 3, 'violates PodSecurity.*enforce=privileged')
        self.sh('kubectl label namespace default pod-security.kubernetes.io/enforce-; kubectl scale statefulset/etcd --replicas 2; '
                'kubectl wait pod/etcd-2 --for delete --timeout 2m')
        self.expect(f'{self.run_command} {FAULTS} --recovers-within 5s', 2, 'Nothing was struck.*etcd-2.*bring every member back')
        self.expect_no_pod_was_changed()

    def test_nothing_is_added_to_the_pods_of_a_twin_with_the_same_names_and_ids(self):
        self.deploy()
        self.sh('kubectl create namespace twin; until kubectl -n twin get serviceaccount default; do sleep 1; done')
        self.edit('etcd.yaml', '/var/lib/members', '/var/lib/twins')
        self.edit('etcd.yaml', 'requests: {cpu: 300m}', '')
        self.edit('etcd.yaml', '--initial-cluster=etcd-0=http://etcd-0.etcd:2380,etcd-1=http://etcd-1.etcd:2380,etcd-2=http://etcd-2.etcd:2380',
                  '--initial-cluster=$(POD)=http://$(POD).etcd:2380')
        self.sh('mkdir -m 777 /var/lib/twins; kubectl -n twin apply -f etcd.yaml; kubectl -n twin rollout status statefulset/etcd --timeout 4m')
        self.expect(f'{self.run_command.replace("=default", "=twin")} {FAULTS}', 3,
                    'nothing was injected: pod etcd-. may be of another cluster.*check context and namespace')
        self.assertNotIn('ephemeralContainers', self.sh('kubectl get pods -A -o yaml'))

    def test_an_image_that_cannot_start_is_named(self):
        self.deploy()
        self.expect(f'{self.run_command},image=local.invalid/none:1 {FAULTS}', 3, 'nothing was injected.*local.invalid/none:1.*add image=NAME')

    def test_the_cron_job_injects_the_faults_with_its_own_rights(self):
        self.deploy()
        manifest = (ROOT / 'adapters/cli/actions/cronjob.yaml').read_text()
        rules = manifest[manifest.index('  # FAULTS'):manifest.index('  # rolling-restart')]
        self.write('with-faults.yaml', manifest.replace(rules, rules.replace('# - ', '- ')).replace('FAULTS, value: ""', 'FAULTS, value: "partition,clock-skew"'))
        self.run_cron_job(self.folder / 'with-faults.yaml')
        self.expect('kubectl logs job/tonight', 0, f'from the image {IMAGE}.*✓ The cluster survived the faults')
        self.expect_nothing_in_the_members()
