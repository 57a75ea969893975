"""Clients and servers that do not keep to the rules: one clear message each, and nothing is left."""
import json
import signal

from as_a_user import ROOT, AsAUser, free_port

OBJECTS = f'python3 {ROOT}/tests/adapters/features/stores/objects.py'
SERVER, CLIENT = f'exec {OBJECTS} serve {{client}}', f'exec {OBJECTS} client {{client}}'
RUN = 'faultline run --system s.toml --nodes 1 --concurrency 2 --nemesis none --time-limit 20s '


class Misbehaving(AsAUser):
    def describe(self, server=SERVER, client=CLIENT):
        self.write('s.toml', f'[node]\nstart = {json.dumps(["bash", "-c", server])}\nready.within = "5s"\n'
                             f'[client]\nrun = {json.dumps(["bash", "-c", client])}\n')

    def test_clients_that_break_the_protocol(self):
        for client, message in [
                ('echo Connecting; sleep 100', 'printed `Connecting`: that is not a JSON object.*standard error'),
                ('head -c 1G /dev/zero', 'more than 16 MiB without a newline'),
                ('''echo '{"id":1,"type":"done"}'; sleep 100''', 'none of "ok", "fail" and "info"'),
                ('''yes '{"id":1,"type":"ok"}' ''', 'each request gets one answer'),
                (CLIENT + ' | sed -u "20s/.*/oops/"', 'printed `oops`')]:
            self.describe(client=client)
            self.expect(RUN, 3, message)

    def test_a_client_that_says_nothing(self):
        self.describe(client='sleep 100')
        self.expect(RUN, 3, 'the client did not answer in time.*flush it')

    def test_a_client_that_dies(self):
        self.describe(client='echo no such module >&2; exit 7')
        self.expect(RUN, 3, 'the client exited with status 7.*no such module')

    def test_a_server_that_never_listens(self):
        self.describe('sleep 100')
        self.expect(RUN, 3, 'n1: not ready within 5 s.*listens on no TCP port')

    def test_a_server_that_forks_away(self):
        self.describe('setsid sleep 100 & sleep 1')
        self.expect(RUN, 3, 'left a child behind: a daemon must stay in the foreground')

    def test_a_server_that_ignores_sigterm(self):
        self.describe('trap "" TERM; setsid sleep 100 & ' + SERVER)
        self.expect(RUN + '--time-limit 3s', 0, 'n1 .*SIGTERM')

    def test_no_child_of_a_server_or_client_outlives_the_run(self):
        escape = f'(setsid env -i FOLDER={self.folder} sleep 1000 >/dev/null & echo $! >>{self.folder}/children); '
        self.describe(escape + SERVER, escape + CLIENT)
        self.sh(RUN + '--time-limit 1s', None)
        self.assertGreater(len(self.read('children').split()), 1)
        self.assertEqual(self.processes(), [])

    def test_the_doctor_says_when_such_a_child_cannot_be_found(self):
        self.assertRegex(self.sh('prlimit --locks=100 faultline doctor', None), r'degraded +children')

    def test_a_long_log_keeps_its_start_its_end_and_the_lines_around_a_finding(self):
        flood = 'yes $(printf %01000d 0) | head -n 20000'
        lines = f'echo FIRST; {flood}; echo BEFORE; echo -e "panic:\\tall is lost"; echo AFTER; {flood}; echo LAST; '
        self.describe(lines + SERVER, f'[ -e flooded ] || {{ touch flooded; {{ {flood}; {flood}; }} >&2; }}; {CLIENT}')
        self.edit('s.toml', '"5s"', '"1m"')
        self.expect(RUN + '--time-limit 1s --operation-timeout 30s', 1, 'all is lost')
        kept = [line[:11] for line in self.read('runs/latest/nodes/n1/daemon.log').splitlines() if line != '0' * 1000]
        self.assertEqual(kept[:7], ['FIRST', '[faultline:', 'BEFORE', 'panic:\tall ', 'AFTER', '[faultline:', 'LAST'])
        self.assertLess(max(log.stat().st_size for log in self.folder.glob('runs/latest/**/*.log')), 32 << 20)
        last_arrival = self.read('runs/latest/nodes/n1/daemon.log.arrivals').split()[-2]
        self.assertEqual(int(last_arrival), (self.folder / 'runs/latest/nodes/n1/daemon.log').stat().st_size)

    def test_servers_that_take_the_same_port(self):
        port = free_port()
        self.describe(f'exec {OBJECTS} serve 127.0.0.1:{port}')
        self.expect(RUN + '--nodes 2 --network proxy', 3, f'it listens on 127.0.0.1:{port}')
        self.assertIn('Address already in use', ' '.join(self.said.split()))

    def test_an_interrupt_ends_a_build(self):
        self.describe()
        self.write('s.toml', self.read('s.toml') + 'build = ["sh", "-c", "touch began; sleep 1000"]\n')
        run = self.start(RUN)
        self.eventually((self.folder / 'began').exists)
        run.send_signal(signal.SIGINT)
        self.assertEqual(run.wait(60), 130)
