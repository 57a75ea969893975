"""Each of Maelstrom's workloads passes a correct node, and catches a broken one."""
import json

from as_a_user import ROOT, AsAUser

HERE = ROOT / 'tests/adapters/features/maelstrom'
PARTITIONS = '--nemesis partition --nemesis-interval 1'


class Workloads(AsAUser):
    def tells_apart(self, workload: str, finding: str, flags: str = '', is_first: bool = True, seconds: int = 3) -> None:
        test = (f'faultline maelstrom test -w {workload} --bin {HERE}/node.py {workload} --node-count 3 --concurrency 2n '
                f'--rate 60 --time-limit $limit --seed 1 {flags}')
        self.sh_for_long_enough(test, 0, seconds, too_short=2)
        self.assertRegex(self.said, r'messages per operation: \d')
        self.passed = self.said
        result = json.loads(self.sh_for_long_enough(f'{test} --json broken', 1, seconds, too_short=0))
        self.assertEqual((result['history_verdict'], result['certificate_verified']), ('invalid', True))
        classes = [one['class'] for one in result['findings']]
        self.assertRegex(classes[0] if is_first else ' '.join(classes), finding)

    def test_echo(self) -> None:
        self.tells_apart('echo', 'wrong-echo', seconds=1)
        self.assertIn('0.00 between servers', self.passed)
        self.sh('rm runs/latest/report.html; faultline report runs/latest', 1)
        self.assertRegex(self.read('runs/latest/report.html'), r'<bdi>[^<]* → clients [^<]*echo_ok[^<]*&lt;b&gt;wrong')

    def test_unique_ids(self) -> None:
        self.tells_apart('unique-ids', 'duplicate', f'--availability total {PARTITIONS}')
        self.assertIn('2.00 between servers', self.passed)

    def test_broadcast(self) -> None:
        self.tells_apart('broadcast', 'lost', f'--topology line --latency 100 {PARTITIONS}')
        self.assertRegex(self.passed, r'stable latencies: median \d{3,} ms')
        *_, last, final = [event for event in self.history() if event['process'] >= 0 and event['type'] == 'invoke'][:-5]
        self.assertEqual((last['f'], final['final?']), ('add', True))
        self.assertGreaterEqual(final['time'] - last['time'], 10e9)

    def test_g_set(self) -> None:
        self.tells_apart('g-set', 'lost', '--latency 20 --latency-dist exponential')

    def test_g_counter(self) -> None:
        self.tells_apart('g-counter', 'lost', PARTITIONS)

    def test_pn_counter(self) -> None:
        self.tells_apart('pn-counter', 'lost')
        self.assertEqual(sum(event['type'] == 'ok' and 'final?' in event for event in self.history()), 6)

    def test_lin_kv(self) -> None:
        self.tells_apart('lin-kv', 'stale-read', f'--latency 10 {PARTITIONS}', seconds=6)
        self.assertRegex(self.passed, r'messages were read as JSON, and checked against [1-9]')

    def test_txn_list_append(self) -> None:
        self.tells_apart('txn-list-append', 'G|lost|incompatible', '--consistency-models read-committed,serializable')

    def test_txn_rw_register(self) -> None:
        # The lost write may also cause another anomaly, which is then listed first.
        self.tells_apart('txn-rw-register', 'missed-(own-)?write', '--max-txn-length 2 --key-count 3', is_first=False)
        self.assertEqual({len(event['value']) for event in self.history()[:50] if event['f'] == 'txn'}, {1, 2})

    def test_kafka(self) -> None:
        self.tells_apart('kafka', 'inconsistent-offset|non-monotonic', '--key-count 2 --max-writes-per-key 20')
        self.assertIn('commit_offsets_ok', self.read('runs/latest/messages.jsonl'))

    def test_kafka_owes_each_message_to_the_final_polls_of_some_node(self) -> None:
        test = (f'faultline maelstrom test -w kafka --bin {HERE}/node.py sharded-kafka --node-count 2 --key-count 5 '
                '--rate 60 --time-limit 2 --seed 1')
        self.sh(test)
        self.expect(f'{test} broken', 1, 'lost-message.*never polled, not even at the end')

    def test_log_of_a_description(self) -> None:
        self.write('s.toml', f'''nodes = 1
            node.start = ["python3", "{HERE}/log_server.py", "{{host}}", "{{client.port}}"]
            [client.http]
            send = {{ request = "POST /send/{{key}}/{{value}}", value = "json" }}
            poll = {{ request = "POST /poll/{{key}}/{{value}}", value = "json" }}''')
        run = 'faultline run --system s.toml --nemesis none --keys 2 --concurrency 2 --rate 60/s --time-limit 2s --seed 1'
        self.expect(run, 0, 'consistent log')
        self.edit('s.toml', 'port}"', 'port}", "drops"')
        finding = json.loads(self.sh(f'{run} --json', 1))['findings'][0]
        self.assertEqual((finding['class'], finding['key']), ('lost-message', '0'))
        self.assertNotRegex(self.read('runs/latest/report.html').split('<script')[0], 'linearized|legal order|legal prefix')
