"""Maelstrom's command line, nodes that misbehave, and the other subcommands with the target maelstrom."""
import json
import signal

from as_a_user import ROOT, AsAUser

NODE = ROOT / 'tests/adapters/features/maelstrom/node.py'
ECHO = f'faultline maelstrom test -w echo --bin {NODE} echo --nodes n1 --rate 50 --time-limit 1'
TARGET = f'--target maelstrom --bin {NODE} --seed 1'
SET = f'faultline run {TARGET} -w g-set --nodes 2 --concurrency 2 --nemesis none --time-limit 1s --recovers-within 3s'


class Nodes(AsAUser):
    def test_a_flag_that_cannot_be_honoured_is_refused_by_name(self) -> None:
        for flag in ('--leave-db-running', '--nodes a,b', '--rate 0', '--time-limit 3s', '--concurrency 2m', '--node-count 0',
                     '--availability 2', '--nemesis membership', '--max-txn-length 0', '--bin ./missing',
                     '--consistency-models cursor -w txn-rw-register'):
            self.expect(f'{ECHO} {flag}', 64, flag.split()[0][2:])
        self.expect('faultline maelstrom test', 64, '--bin')
        self.expect('faultline run --workload echo', 64, 'no such workload')

    def test_arguments_reach_the_node_and_logs_are_printed(self) -> None:
        self.expect(f'{ECHO} --log-stderr --log-net-send --test-count 2 -- --fast', 0, r'n1: started with \["echo", "--fast"\].*"type":"init"')
        self.assertEqual(len(list(self.folder.glob('runs/echo/2*'))), 2)

    def test_a_line_that_is_no_message_is_an_error_with_its_node_and_text(self) -> None:
        self.expect(f'{ECHO} prints', 3, 'node n1: line 4 of its stdout is no message.*got an echo')
        self.expect(f'{ECHO} misaddresses', 3, '`dest` does not exist.*n7')
        self.expect(f'{ECHO} floods', 3, 'longer than 16 MiB')
        self.expect(f'{ECHO} forgets', 3, 'node n1 gave a malformed reply.*it has no `echo`')
        self.expect(f'{ECHO} adds', 0, 'warning: echo_ok has the field `mood`')
        self.expect(f'{ECHO} miscounts', 0, 'warning: n1 sent a client a message whose `in_reply_to`.*99')

    def test_a_crash_shows_its_stderr(self) -> None:
        self.expect(f'{ECHO} crashes', 1, 'crashed.*out of echoes')
        self.expect(f'faultline maelstrom test --node-count 1 --bin {NODE} nonsense', 3, "node n0.*KeyError: 'nonsense'")

    def test_a_node_that_hangs_has_stalled_and_leaves_no_child(self) -> None:
        self.expect(f'faultline run {TARGET} -w echo --server-flags "echo hangs" --nodes 1 --nemesis none --time-limit 1s '
                    '--operation-timeout 500ms --recovers-within 2s', 1, 'stalled')

    def test_clients_are_served_in_a_storm_of_messages(self) -> None:
        self.sh(f'{ECHO} storms --node-count 3 --time-limit 3 --availability total')
        self.assertGreater(len(self.history()), 40)

    def test_more_messages_than_can_be_routed_are_an_error_and_no_stall(self) -> None:
        self.expect(f'{ECHO} overloads --node-count 5 --time-limit 60', 3, r'sent more than the \d+ messages a second')
        self.assertNotIn('stalled', self.said)

    def test_a_node_is_not_accused_of_a_loss_if_the_router_dropped_messages(self) -> None:
        self.expect(f'{SET} --server-flags flooding-set', 0, r'warning: Faultline dropped \d+ messages')
        self.expect(f'{SET} --server-flags "flooding-set broken" --verbose', 2, "data is missing, but Faultline's router dropped")
        self.assertNotRegex(self.said, 'lost-write|✓ No acknowledged')
        self.sh('faultline report runs/latest', 2)

    def test_a_set_is_read_only_once_at_the_end(self) -> None:
        self.expect(f'{SET} --server-flags lazy-set', 1, 'lost-write')
        requests = [event for event in self.history() if event['type'] == 'invoke']
        self.assertEqual([(event['f'], 'final?' in event) for event in requests[-3:]], [('add', False), ('read', True), ('read', True)])

    def test_a_forwarded_request_crosses_partitions_and_a_service_answers_its_client(self) -> None:
        self.expect(f'faultline maelstrom test -w lin-kv --bin {NODE} proxy --node-count 2 --rate 50 --time-limit 3 --seed 1 '
                    '--nemesis partition --nemesis-interval 1', 0, r'0\.00 between servers')
        messages = map(json.loads, self.read('runs/latest/messages.jsonl').splitlines())
        self.assertEqual({message['fate'] for message in messages if (message['from'], message['to']) == ('n1', 'n0')}, {'delivered'})

    def test_a_script_without_an_interpreter_line_is_run_by_the_shell(self) -> None:
        self.write('start', f'exec {NODE} "$@"\n')
        self.expect(f'chmod +x start; {ECHO} --bin ./start', 0, 'Echoed correctly')

    def test_an_interrupt_ends_the_collection_of_stacks(self) -> None:
        self.write('tools/eu-stack', f'#!/bin/sh\necho >> {self.folder}/calls\nexec sleep 600\n')
        self.sh('chmod +x tools/eu-stack; touch said')
        run = self.start(f'env PATH=$PWD/tools:$PATH faultline run {TARGET} -w echo --server-flags "echo hangs" --nemesis none '
                         '--time-limit 1s --operation-timeout 500ms --recovers-within 2s > said 2>&1')
        self.eventually((self.folder / 'calls').exists, lambda: self.read('said'))
        run.send_signal(signal.SIGINT)
        run.wait(timeout=14)  # The unwinder's own limit is 15 s.
        self.assertEqual(self.read('calls'), '\n')
        self.assertIn('stalled', self.read('said'))

    def test_too_little_availability_is_a_finding(self) -> None:
        self.sh(f'{ECHO} refuses --availability 0.5')
        self.expect(f'{ECHO} refuses --availability total', 1, 'required availability is 100 %')

    def test_a_restarted_node_is_greeted_again_and_finds_its_directory(self) -> None:
        kill = self.schedule((1, 0.3, {'kind': 'kill', 'nodes': ['n0', 'n1', 'n2']}))
        self.valid(f'{TARGET} -w broadcast --server-flags broadcast --recovers-within 5s {kill}', 3)
        self.assertEqual(self.read('runs/latest/messages.jsonl').count('"type":"topology_ok"'), 6)
        self.sh('faultline replay runs/latest')

    def test_a_preset_neither_kills_nor_duplicates(self) -> None:
        for seed in range(4):
            self.sh(f'faultline run {TARGET} --server-flags lin-kv --preset hunt --recovery-time 200ms --time-limit 3s --seed {seed}', None)
            self.assertIn(self.code, (0, 2), self.said)
            self.assertNotRegex(json.dumps([event for event in self.history() if event['f'].startswith('start-')]), 'kill|restart|duplicate')

    def test_the_suite_steers_a_raft_by_its_messages(self) -> None:
        suite = f'faultline suite {TARGET} --test shorter-log --parallel 1'
        self.expect(f'{suite} --server-flags lin-kv', 0, 'messages were read as JSON.*✓ 1 test passed')
        self.expect(f'{suite} --server-flags "lin-kv votes-for-any-log"', 1, '0 of 1 test passed')
        self.expect(f'{suite} --server-flags lin-kv --set maelstrom.term=epoch', 2, 'no term .*--set maelstrom.term=FIELD')

    def test_the_suite_stops_a_leader_before_it_announces_a_commit(self) -> None:
        self.expect(f'faultline suite {TARGET} --test new-leader-read:plain --server-flags "lin-kv early-read"', 1, '0 of 1 test passed')
