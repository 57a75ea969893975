"""Data in a running cluster is Faultline's only if a run has marked it, and a command's secrets are never published."""
import signal
import subprocess

from as_a_user import needs_root
from running_etcd import ONE, RunningEtcd

HEAL = 'faultline doctor --heal --endpoints http://m1:2379'


@needs_root
class Heal(RunningEtcd):
    def keys(self):
        return self.sh('members ctl 1 get --prefix --keys-only faultline/').split()

    def start_run(self):
        run = self.start(f"sh -c 'echo $$ >pid; exec {ONE} --time-limit 10m --online' >said 2>&1", stdin=subprocess.DEVNULL)
        self.eventually(lambda: any('/keys/' in key for key in self.keys()), lambda: self.read('said'))
        return run

    def test_real_heal_removes_only_what_a_dead_run_has_marked(self):
        mine = ['faultline/baseline/.mark', 'faultline/settings/a']
        for key in mine:
            self.sh(f'members ctl 1 put {key} mine')
        run = self.start_run()
        self.sh('kill -STOP $(cat pid)')
        self.expect(HEAL, 0, r'left alone: faultline/\w+/ is in use.* no run has marked faultline/baseline/.* no run has marked faultline/settings/')
        self.assertNotIn('removed', self.said)
        self.sh('kill -KILL $(cat pid)')
        run.send_signal(signal.SIGCONT)  # nsenter stops with its child
        run.wait()
        self.expect(HEAL, 0, r'removed faultline/\w+/: \d+ keys')
        self.assertEqual(self.keys(), mine)

    def test_real_a_run_whose_data_is_deleted_blames_nobody(self):
        run = self.start_run()
        self.sh('members ctl 1 del --prefix faultline/')
        self.assertEqual(run.wait(), 3, self.read('said'))
        self.assertIn('another client deleted the keys of this run', self.read('said'))
        self.assertEqual(self.keys(), [])
        self.sh('faultline report runs/latest', 3)
        self.sh('faultline check runs/latest', None)
        self.assertIn(self.code, (0, 2), self.said)

    def test_real_a_command_gets_its_secrets_and_nothing_else_does(self):
        self.environment |= {'DB_PASSWORD': 'Env5ecret', 'GITHUB_STEP_SUMMARY': f'{self.folder}/step.md'}
        self.write('command', '''KUBECONFIG=x echo mysql -pMysql5ecret >got; echo redis-cli -a Redis5ecret; echo --set auth.rootPassword=Helm5ecret
            echo --password Flag5ecret --token 's.Short5ecret' -H "X-Api-Key: Key5ecret" "$DB_PASSWORD" unnamed''')
        run = f'{ONE} --yes --allow-no-effect --quiet-for 2s'
        self.sh(f'{run} --command "$(cat command)" >said 2>&1')
        self.assertEqual(self.read('got'), 'mysql -pMysql5ecret\n')
        self.sh('grep -r 5ecret runs said step.md', 1)
        self.sh('grep unnamed step.md runs/latest/{summary.md,junit.xml}', 1)
        self.assertIn('echo …', self.read('step.md'))
        self.expect('faultline run runs/latest/run.toml --yes', 64, 'set the environment variable FAULTLINE_SECRET_COMMAND and .*_6$')
