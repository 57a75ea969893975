"""The suite's tests of the client's side fail their witnesses, both with handraft's own description and on a typical store."""
import json
import shutil

from as_a_user import ROOT, needs_root
from rows_test import Rows

# By test and variant: the mistake in tests/subjects/handraft.
OPERATIONS = {
    'local-answer:cas': 'local-cas',
    'local-answer:append': 'local-append',
    'local-answer:delete': 'local-delete',
    'contended-key:cas': 'unlogged-cas',
    'contended-key:append': 'unlogged-append',
}
RESENT_WRITES = {
    'resent-write:plain': 'ignored-request-id',
    'resent-write:new-leader': 'ignored-request-id',
    'resent-write:snapshot+new-leader': 'lost-sessions',
    'resent-write:uncommitted': 'duplicates-at-proposal',
}
LONG_WAITS = {
    'new-leader-read:throughout+backlog-60+restart': 'read-during-apply',
    'replaced-write:snapshots-3': 'swept-waiter',
}
CLIENT_WITNESSES = OPERATIONS | RESENT_WRITES | LONG_WAITS
NUMBERED_REQUESTS = '[client]\nresend = true\n[client.http]\nheaders = { Client = "{process}", Sequence = "{sequence}" }'


@needs_root
class ClientWitnesses(Rows):
    def copy_server(self, folder):
        shutil.copytree(self.built('handraft').removeprefix('--system '), self.folder / folder)

    def described(self):
        self.copy_server('described')
        self.edit('described/system.toml', '[client.http]', NUMBERED_REQUESTS)
        return '--system described --set batch=64 --set chunk=65536 --set pre-vote=true --set snapshot-every=1000'

    def typical(self, has_all_operations=True):
        self.copy_server('typical')
        for name in ('typical.toml', 'typical_client.py'):
            shutil.copy(ROOT / 'tests/subjects/handraft' / name, self.folder / 'typical')
        self.edit('typical/typical.toml', 'reconnects = true', 'reconnects = true\nresend = true')
        if has_all_operations:
            self.edit('typical/typical.toml', 'workload = "register"', 'workload = "kv-append"\ncold-keys = "delete"')
            self.write('typical/typical.toml', self.read('typical/typical.toml') + '[workloads]\nkv-append = {}\ncas-register = {}\n')
        return '--system typical/typical.toml'

    def states(self, options):
        result = json.loads(self.sh(f'faultline suite {options} --json --quiet', None))
        return {test['name']: test['state'] for test in result['tests']}

    def fail_each(self, system, witnesses):
        for variant, mistake in witnesses.items():
            with self.subTest(variant):
                self.assertEqual(self.states(f'{system} --set mistake={mistake} --test {variant}'), {variant.split(':')[0]: 'failed'})

    def test_each_fails_with_handrafts_description(self):
        self.fail_each(self.described(), CLIENT_WITNESSES | {'contended-key:delete': 'local-delete'})

    def test_each_fails_on_a_typical_store(self):
        self.fail_each(self.typical(), OPERATIONS | RESENT_WRITES | {'replaced-write:snapshots-3': 'swept-waiter'})

    def test_clients_that_time_out_between_the_snapshots_test_nothing(self):
        system = self.described()
        # A node's second snapshot in one term takes as long as the server lets a write wait.
        self.write('described/snapshot', """term=$(curl -fsS --noproxy '*' "http://$1/status" | grep -o '"term":[0-9]*')
            mkdir "$2/$term" || sleep 1.5
            exec curl -fsS --noproxy '*' -X POST "http://$1/snapshot"
            """)
        self.edit('described/system.toml', '{ http = "POST /snapshot" }, within = "2s"', '["sh", "./snapshot", "{client}", "{data}"], within = "5s"')
        options = '--set mistake=swept-waiter --set leader-only=true --test replaced-write:snapshots-3 --budget 25s'
        result = json.loads(self.sh(f'faultline suite {system} {options} --json --quiet', 2))
        self.assertIn('timed out too early', result['tests'][0]['variants'][0]['detail'])

    def test_a_long_backlog_shows_on_a_typical_store(self):
        self.fail_each(self.typical() + ' --set snapshot-every=1000', {'new-leader-read:throughout+backlog-60+restart': 'read-during-apply'})

    def test_a_store_of_registers_needs_no_append_to_show_a_duplicate(self):
        witnesses = {variant: mistake for variant, mistake in RESENT_WRITES.items() if variant != 'resent-write:uncommitted'}
        self.fail_each(self.typical(has_all_operations=False), witnesses)

    def test_the_correct_server_passes_with_both_descriptions(self):
        tests = ('local-answer', 'contended-key', 'resent-write')
        for system in (self.described(), self.typical()):
            with self.subTest(system):
                self.assertEqual(self.states(f'{system} --test {",".join(tests)}'), dict.fromkeys(tests, 'passed'))

    def test_a_hunt_finds_a_refusal_from_local_state_before_any_fault(self):
        self.sh(f'faultline hunt {self.built("handraft")} --set mistake=local-cas --budget 50s --out hunt --quiet', 1)
        runs = [json.loads(line) for line in self.read('hunt/results.jsonl').splitlines()]
        self.assertIn('invalid', [run['outcome'] for run in runs if run.get('planned', {}).get('stage') == 'contention'])
