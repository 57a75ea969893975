"""The catalogue. A system that is not installed is skipped; programs from conda-forge are found in the caller's PATH."""
import json
import os
import re

from as_a_user import HAS_NAMESPACES, ROOT, AsAUser, needs_root

NAMES = sorted(path.parent.name for path in ROOT.glob('adapters/features/stores/catalogue/*/system.toml'))
MANUAL = (ROOT / 'docs/results/documented-anomalies.md').read_text()
TRIES = 8  # The rarest row of the manual's table is found by every second run.


class Catalogue(AsAUser):
    def setUp(self):
        super().setUp()
        self.environment['PATH'] += ':' + os.environ['PATH']

    def test_every_system_is_listed_and_can_be_copied(self):
        listed = {entry['name']: entry for entry in json.loads(self.sh('faultline targets --json'))['targets']}
        self.assertEqual(list(listed), ['raft', 'etcd', 'redis', 'maelstrom', *NAMES])
        for name in NAMES:
            self.assertTrue(listed[name]['about'], name)
            self.assertEqual(bool(listed[name]['actions']), '[actions' in (ROOT / f'adapters/features/stores/catalogue/{name}/system.toml').read_text(), name)
            self.assertTrue(all(parameter['about'] for parameter in listed[name]['parameters']), name)
            self.assertEqual(listed[name]['installed'], not listed[name]['remedy'])
        self.expect('faultline targets postgres', 0, r'append \(serializable\).*isolation=serializable \(or repeatable-read')
        self.expect('faultline targets postgre', 64, "did you mean 'postgres'")
        self.sh(f'faultline init mine --from postgres; diff -r mine {ROOT}/adapters/features/stores/catalogue/postgres')
        self.expect('faultline init mine --from postgres', 64, 'nothing was written')
        self.expect('faultline run --target postgres --nodes 5', 64, 'postgres supports these cluster sizes: 1, 2, 3')

    def test_the_campaigns_of_findings_lack_nothing_but_servers_and_root(self):
        problems = []
        for name in ('findings', 'observed'):
            self.sh(f'faultline campaign {ROOT}/tests/campaigns/{name}.toml --dry-run', None)
            problems += self.said.splitlines() if self.code != 0 else []
        self.assertEqual([line for line in problems if 'not installed' not in line and 'bypass the fault proxy' not in line], [])

    @needs_root
    def test_real_campaigns_of_findings_start_their_runs(self):
        self.sh(f'ln -s {ROOT}/tests tests')
        for command in ('faultline campaign tests/campaigns/observed.toml', 'faultline campaign tests/campaigns/findings.toml'):
            self.sh(f'{command} --budget 3s --parallel 1 --json', None)
            if 'not installed' in self.said:
                self.skipTest('a system is not installed: ' + self.said.splitlines()[0])
            result = json.loads(self.said[self.said.index('{\n'):])
            self.assertEqual((result['done'] > 0, result['broken']), (True, 0), self.said[-6000:])

    def skip_unless_installed(self, name):
        entry = json.loads(self.sh(f'faultline targets {name} --json'))['targets'][0]
        if not entry['installed']:
            self.skipTest(f'{name} is not installed: {entry["remedy"]}')

    def survives(self, name, options='', runs_manual=True):
        """The run is valid. The machine is busy, so recovery gets more time."""
        self.skip_unless_installed(name)
        self.sh(f'faultline run --target {name} --time-limit 20s --recovers-within 3m {options}')
        self.assertIn(f'target = "{name}"', self.read('runs/latest/run.toml'))
        if runs_manual and HAS_NAMESPACES:
            self.run_commands_of_the_manual(name)

    def run_commands_of_the_manual(self, name):
        """Each command of the table exits with 1. A race can be missed, and a busy machine can leave a run undecided."""
        for command in re.findall(rf'\| `(faultline run --target {name} [^`]*)` \|', MANUAL):
            for _ in range(TRIES):
                self.sh(command, None)
                if self.code not in (0, 2):
                    break
            self.assertEqual(self.code, 1, f'{command}\n{self.said[-6000:]}')

    def cassandra_row(self, schedule, control):
        self.skip_unless_installed('cassandra')
        [command] = re.findall(rf'`(faultline run --target cassandra [^`]*{schedule}[^`]*)`', MANUAL)
        self.sh(command, 1)
        self.sh(control(command))

    def test_real_cassandra_lightweight_transactions_are_linearizable(self):
        self.survives('cassandra', runs_manual=False)

    @needs_root
    def test_real_cassandra_loses_updates_to_the_clocks_of_its_coordinators(self):
        self.cassandra_row('skew.json', lambda command: command + ' --set timestamps=client')

    @needs_root
    def test_real_cassandra_loses_writes_with_a_periodic_commit_log(self):
        self.cassandra_row('power-loss.json', lambda command: command.replace('--set sync=periodic --set period=10000ms', ''))

    @needs_root
    def test_real_cassandra_at_one_only_converges(self):
        self.cassandra_row('cut-then-rest.json', lambda command: command.replace('linearizable', 'eventual'))

    def test_real_consul(self):
        self.survives('consul', '--workload cas-register')

    def test_real_galera(self):
        self.survives('galera')

    def test_real_mongodb(self):
        self.survives('mongodb')

    def test_a_short_run_of_a_healthy_nats_is_valid(self):
        self.skip_unless_installed('nats')
        self.sh('faultline run --target nats --nemesis none --time-limit 3s --rate 50/s --operation-timeout 20s --recovers-within 3m --verbose')
        self.assertEqual(json.loads(self.read('runs/latest/verdict.json'))['verdict'], 'valid')
        self.assertIn('✓ No acknowledged write is lost', self.said)

    def test_real_nats(self):
        self.survives('nats', '--nemesis none')  # 2.9.10 has lost a message under the default faults

    @needs_root
    def test_real_nats_is_valid_or_loses_a_message_as_observed(self):
        """Only one run in four loses it, on a busy machine, so the manual gives this command two results."""
        self.skip_unless_installed('nats')
        [command] = re.findall(r'`(faultline run --target [^`]*)`', (ROOT / 'docs/results/bugs-found.md').read_text())
        self.sh(' '.join(command.split()) + ' --recovers-within 3m', None)
        self.assertEqual(self.code, 1 if 'lost-write' in self.said else 0, self.said[-6000:])

    def test_real_ovsdb(self):
        self.survives('ovsdb', '--workload cas-register')

    def test_real_postgres(self):
        self.survives('postgres')
        self.sh('faultline doctor --target postgres --check-client')
        self.expect('faultline run --target postgres --set isolation=repeatable-read --workload write-skew --keys 2 --nemesis none '
                    '--time-limit 5s --consistency repeatable-read', 1, 'G2-item.*what PostgreSQL calls REPEATABLE READ')

    def test_real_postgres_promotion(self):
        options = '--nodes 2 --schedule promote-behind-a-partition.json --time-limit 8s'
        self.survives('postgres', options, runs_manual=False)
        self.sh(f'faultline run --target postgres {options} --set replication=asynchronous', 1)

    def test_real_pysyncobj(self):
        self.survives('pysyncobj', '--nemesis pause')  # it forgets its term when it is killed

    def test_real_redis_cluster(self):
        self.survives('redis-cluster')

    def test_real_zookeeper(self):
        self.survives('zookeeper')
