"""What holds for --via with every runtime. The members are etcd, as PID 1, not root, and with a read-only root."""
import email.utils
import json
import time

SKEW = {'clock': 'wall', 'change': 'jump', 'by': '-1h'}
FAULTS = '--nemesis partition,clock-skew --yes --time-limit 1s --rate 50/s'


class SidecarClaims:
    """A test case gives `members`, `run_command`, `deploy`, `on_node`, `url_of`, `pid_of`, `restart` and `expect_no_sidecar`."""

    def kill(self, run):
        run.kill()

    def pids(self):
        return [self.pid_of(member) for member in self.members]

    def in_network_of(self, member, command, code=0):
        return self.on_node(f'nsenter -n -t {self.pid_of(member)} {command}', code)

    def processes_beside(self, member):
        """Those of its PID namespace, and the zombies among its children."""
        pid = self.pid_of(member)
        return sorted(set(self.on_node(f'pgrep --ns {pid} --nslist pid; pgrep -P {pid}', None).split()) - {pid})

    def expect_nothing_in_the_members(self):
        self.expect_no_sidecar()
        for member in self.members:
            self.eventually(lambda: not self.processes_beside(member), lambda: self.said)
            self.assertNotIn('fl_', self.in_network_of(member, 'nft list ruleset'))

    def faults_in_effect(self):
        """As a client of the first member sees them: it serves no linearizable read, or its Date header is wrong."""
        url = self.url_of(self.members[0])
        self.sh(f'etcdctl --endpoints {url} --command-timeout 2s get any', None)
        seen = [] if self.code == 0 else ['cut']
        date = self.sh(f'curl -s -o /dev/null -w "%header{{date}}" {url}/version')
        return seen + (['skewed'] if time.time() - email.utils.parsedate_to_datetime(date).timestamp() > 1800 else [])

    def amid_faults(self, seconds=600):
        first, *others = self.members
        cut = {'kind': 'partition', 'grudge': {first: others, **{other: [first] for other in others}}}
        schedule = self.schedule(*((0, seconds, fault) for fault in ({'kind': 'clock', 'nodes': [first], 'parameters': SKEW}, cut)))
        self.sh('rm -rf runs')
        run = self.start(f'{self.run_command} --yes --rate 50/s --recovers-within 3m {schedule} >said 2>&1')
        history = self.folder / 'runs/latest/history.jsonl'
        self.eventually(lambda: run.poll() is not None or history.exists() and history.read_text().count('"f":"start-') >= 4)
        self.assertIsNone(run.poll(), self.read('said'))
        return run

    def expect_exit(self, run, code, pattern):
        self.assertEqual(run.wait(600), code, self.read('said'))
        self.assertRegex(' '.join(self.read('said').split()), pattern)

    def check_effect_and_no_loss(self):
        self.deploy()
        pids = self.pids()
        etcdctl = f'etcdctl --endpoints {",".join(map(self.url_of, self.members))} --command-timeout 1s'
        writer = self.start(f"sh -c 'n=0; until [ -e enough ]; do n=$((n + 1)); ! {etcdctl} put app/$n x >/dev/null 2>&1 || "
                            "echo app/$n; sleep 0.2; done >written'")
        result = json.loads(self.sh(f'{self.run_command} {FAULTS} --json'))
        self.write('enough', '')
        writer.wait()
        self.assertEqual(result['headline'], '✓ The cluster survived the faults')
        self.assertEqual({fault['kind'] for fault in result['faults'] if fault['bit']}, {'partition', 'clock'})
        written = set(self.read('written').split())
        self.assertTrue(written)
        self.assertLessEqual(written, set(self.sh(f'{etcdctl} --command-timeout 1m get --prefix app/ --keys-only').split()))
        self.assertIn('became', ''.join(self.read(f'runs/latest/nodes/{member}/daemon.log') for member in self.members))
        self.expect_nothing_in_the_members()
        self.expect(f'{self.run_command} {FAULTS} --reads serializable', 1, 'Not linearizable')
        self.expect_nothing_in_the_members()
        self.assertEqual(self.pids(), pids)

    def check_kill_of_everything(self):
        self.deploy()
        pids = self.pids()
        run = self.amid_faults()
        time.sleep(4)  # This is longer than a term, so the faults have been renewed.
        self.assertEqual(self.faults_in_effect(), ['cut', 'skewed'])
        self.on_node('kill -9 ' + ' '.join(pid for member in self.members for pid in self.processes_beside(member)))
        self.kill(run)
        time.sleep(3)  # That is the promise.
        ruleset = self.in_network_of(self.members[0], 'nft list ruleset')
        self.assertRegex(ruleset, 'meta nfproto != @in_force accept', 'no process of ours has healed it')
        self.assertNotIn('elements', ruleset)
        self.assertNotIn('skewed', self.faults_in_effect())
        self.eventually(lambda: not self.faults_in_effect())
        self.sh(f'{self.run_command} {FAULTS}')
        self.expect_nothing_in_the_members()
        self.assertEqual(self.pids(), pids)

    def check_kill_of_faultline(self):
        self.deploy()
        self.kill(self.amid_faults())
        self.eventually(lambda: not self.faults_in_effect())
        self.expect_nothing_in_the_members()
        self.sh('faultline doctor --heal')

    def check_crash(self):
        self.deploy()
        run = self.amid_faults()
        self.on_node(f'kill -QUIT {self.pid_of(self.members[1])}')
        self.expect_exit(run, 1, f'{self.members[1]}.*exited with status 2')
        self.assertIn('SIGQUIT', self.read(f'runs/latest/nodes/{self.members[1]}/daemon.log'))
        self.expect_no_sidecar()

    def check_orderly_restart(self):
        self.deploy()
        for restarted in self.members[1], self.members[0]:
            run = self.amid_faults(seconds=30)
            self.restart(restarted)
            self.expect_exit(run, 2, f'{restarted} was stopped')
            self.expect_nothing_in_the_members()
