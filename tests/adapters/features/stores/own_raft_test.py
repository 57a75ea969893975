"""A Raft that is not ours, by a program and by HTTP requests: valid as it is, and each planted bug is found. RUNS=5 runs more seeds."""
import json
import os

from as_a_user import ROOT, AsAUser, needs_root

PYRAFT = ROOT / 'tests/adapters/features/stores/pyraft'


def cut(a, b):
    return {'kind': 'partition', 'grudge': {a: [b], b: [a]}}


def kill(*nodes):
    return {'kind': 'kill', 'nodes': nodes}


# n1 and n3 stand for the same term. n2 votes for n1, crashes before it has an entry of it, and is then asked by n3.
TWO_CANDIDATES = [
    (0.5, 2, kill('n2')), (1, 11, cut('n1', 'n3')), (1.2, 0.2, kill('n1', 'n3')), (2, 4.5, cut('n2', 'n3')), (2, 2, cut('n1', 'n2')),
    (3.5, 2.5, {'kind': 'crash_point', 'nodes': ['n2'], 'parameters': {'call': 'write', 'file': 'log', 'nth': 1, 'edge': 'before'}}),
    (5.5, 2.5, cut('n1', 'n2'))]
LEADER_ALONE = [(1, 4, {'kind': 'partition', 'parameters': {'shape': 'primaries'}})]
MISSED = r'although write \d+ .* had completed|[Ww]rite \d+ .* yet no operation ever saw it'


@needs_root
class OwnRaft(AsAUser):
    def stays_valid(self, client, workload):
        for seed in range(int(os.environ.get('RUNS', 1))):
            result = self.valid(f'--system {PYRAFT}/{client}.toml --workload {workload} --nemesis partition,kill,pause,power,clock '
                                f'--set nemesis.clock.clock=both --seed {seed}', 12)
            self.assertEqual(result['target'], 'pyraft')

    def finds(self, plant, decisions, sentence):
        self.environment['PLANT'] = plant
        for client in ('program', 'http'):
            for slower in (1, 2, 4):
                schedule = self.schedule(*((at * slower, lasts * slower, fault) for at, lasts, fault in decisions))
                limit = max(at + lasts for at, lasts, _ in decisions) * slower
                said = self.sh(f'faultline run --system {PYRAFT}/{client}.toml {schedule} --rate 100/s --time-limit {limit}s '
                               f'--operation-timeout {slower}s --json', None)
                if self.code not in (0, 2):
                    break
            self.assertEqual(self.code, 1, self.said)
            print(json.loads(said)['reason'])
            self.assertRegex(json.loads(said)['reason'], sentence)

    def test_valid_by_a_program(self):
        self.stays_valid('program', 'register')

    def test_valid_by_requests(self):
        self.stays_valid('http', 'cas-register')

    def test_local_reads_are_stale(self):
        self.finds('local-reads', LEADER_ALONE, MISSED + '|older|before')

    def test_an_early_acknowledgement_loses_a_write(self):
        self.finds('early-ack', LEADER_ALONE, MISSED)

    def test_a_vote_that_is_not_stored_makes_two_leaders(self):
        self.environment['PATIENT'] = '2'
        self.sh(f'faultline run --system {PYRAFT}/http.toml {self.schedule(*TWO_CANDIDATES)} --rate 100/s --time-limit 12s')
        self.finds('unstored-vote', TWO_CANDIDATES, MISSED + '|older|before')
