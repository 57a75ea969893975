"""The workloads of transactions on real clusters and in the simulator. RUNS=5 repeats those under faults."""
import json
import os

from as_a_user import AsAUser

WORKLOADS = ('append', 'wr', 'bank', 'long-fork', 'write-skew')


class Transactions(AsAUser):
    def under_faults(self, target):
        for seed in range(int(os.environ.get('RUNS', '1'))):
            result = self.valid(f'--target {target} --workload append --online --nemesis partition,kill,pause --seed {seed}', 8)
            self.assertEqual(result['levels']['strict-serializable']['verdict'], 'valid')

    def test_etcd_is_strict_serializable_under_faults(self):
        self.under_faults('etcd')

    def test_raftd_is_strict_serializable_under_faults(self):
        self.under_faults('raft')

    def test_serializable_reads_of_etcd_are_serializable_and_no_more(self):
        # A client of the node that is cut off reads only until its first write, which then waits: it may take some tries.
        for seed, seconds in enumerate((6, 6, 12, 24)):
            cut = self.schedule((1, seconds - 2, {'kind': 'partition', 'parameters': {'shape': 'isolate_one'}}))
            levels = self.valid(f'--target etcd --workload append --reads serializable --consistency serializable --concurrency 30 --seed {seed} {cut}',
                                seconds)['levels']
            if levels['strict-serializable']['verdict'] != 'valid':
                break
        self.assertEqual(levels['strict-serializable']['verdict'], 'invalid')

    def test_each_workload_ends_with_a_read_of_every_key(self):
        for workload in WORKLOADS[1:]:
            self.valid(f'--target etcd --nodes 1 --workload {workload} --nemesis none', 1)
            steps = [step for event in self.history() if event['type'] == 'ok' and event['f'] == 'txn' for step in event['value']]
            self.assertEqual(set({json.dumps(key): kind for kind, key, _ in steps}.values()), set() if workload == 'bank' else {'r'}, workload)

    def test_each_workload_is_valid_in_the_simulator(self):
        for workload in WORKLOADS:
            self.sh(f'faultline sim --workload {workload} --seeds 1..5')
