"""A declared secret is nowhere in a run, no secret is in a bundle, and a server's log gives no commands to a CI."""
import base64
import json
import re
import shutil
import socketserver
import subprocess
import threading

from as_a_user import ROOT, AsAUser

LOGIN = 'DECLARED+"x"/login'


class Secrets(AsAUser):
    def setUp(self):
        super().setUp()
        shutil.copytree(ROOT / 'tests/adapters/features/stores/talkative', self.folder / 'kv')
        self.environment |= {'LOGIN': LOGIN, 'MYSQL_PWD': 'HIDDEN-inherited', 'DATABASE_URL': 'pg://u:HIDDEN-in-url@db/x'}

    def expect_no_login(self, directory):
        self.assertNotIn('DECLARED', self.said)
        self.sh(f'grep -rl -e DECLARED -e {base64.b64encode(b"DECLARED+").decode()} {directory}', 1)

    def test_a_declared_secret_is_masked_in_logs_errors_values_and_findings(self):
        self.environment |= {'GITHUB_ACTIONS': 'true', 'GITHUB_STEP_SUMMARY': f'{self.folder}/runs/summary'}
        self.valid('--system kv', 1)
        self.expect_no_login('runs')
        self.assertIn('HTTP 500 ' + '*' * len(LOGIN), [event.get('error') for event in self.history()])
        self.assertNotIn('HIDDEN-flag', self.read('runs/latest/nodes/n1/daemon.log'))
        for plant, sentence in (('panic', r'panic: login \*+ refused'), ('value', r'"\*+"')):
            self.expect(f'faultline run --system kv --set plant={plant} --time-limit 3s', 1, sentence)
            self.expect_no_login('runs')
        self.edit('kv/system.toml', 'login = { environment = "LOGIN" }', '')
        self.expect('faultline run --system kv --set plant=panic --time-limit 3s', 1, 'panic: login DECLARED')

    def test_a_password_that_is_a_common_word_changes_no_verdict(self):
        self.environment['LOGIN'] = 'panic'
        result = json.loads(self.sh('faultline run --system kv --set plant=panic --time-limit 3s --json', 1))
        self.assertIn('panic: login panic refused', result['reason'])
        objects = ROOT / 'tests/adapters/features/stores/objects.py'
        self.write('s.toml', f'parameters.login.environment = "LOGIN"\nnode.start = ["python3", "{objects}", "serve", "{{client}}"]\n'
                             f'client.run = ["python3", "{objects}", "client", "{{client}}"]\n')
        for self.environment['LOGIN'], workload in (('append', 'append'), ('1,2,', 'kv-append')):
            self.valid(f'--system s.toml --nodes 1 --concurrency 1 --keys 1 --nemesis none --workload {workload}', 1)

    def test_the_log_of_a_run_that_is_killed_is_masked_already(self):
        run = self.start('faultline run --system kv --time-limit 10m', stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL)
        log = self.folder / 'runs/latest/nodes/n1/daemon.log'
        self.eventually(lambda: log.exists() and 'upstream' in log.read_text() and 'DECLARED' not in log.read_text())
        run.kill()
        run.wait()
        self.sh('faultline doctor --heal')
        self.expect_no_login('runs')

    def test_a_client_and_a_command_that_fail_do_not_reveal_it(self):
        self.write('client.sh', 'echo "connecting with $FAULTLINE_PASSWORD" >&2; read -r _; echo "oops $FAULTLINE_PASSWORD"')
        self.write('s.toml', 'client = { run = ["sh", "client.sh"], accepts = "user" }')
        self.expect('faultline run --system s.toml --endpoints 127.0.0.1:1 --user "me:$LOGIN"', 3, r'oops \*+.*connecting with \*+')
        self.expect_no_login('runs')
        self.edit('kv/system.toml', '[node]', '[node]\nfirst = ["sh", "-c", "echo no $LOGIN; exit 1"]')
        self.expect('faultline run --system kv', 3, r'\| no \*+')
        self.expect_no_login('runs')

    def test_the_replies_of_a_built_in_target_are_masked(self):
        class Redis(socketserver.StreamRequestHandler):
            def handle(self):
                for head in self.rfile:
                    command = [self.rfile.readline().strip() for _ in range(2 * int(head[1:]))][1]
                    replies = {b'AUTH': '+OK', b'INFO': '+redis_version:7', b'GET': '$-1', b'SCAN': '*2\r\n$1\r\n0\r\n*0'}
                    self.wfile.write(replies.get(command, f'-ERR not for {LOGIN}').encode() + b'\r\n')

        server = self.enterContext(socketserver.ThreadingTCPServer(('127.0.0.1', 0), Redis))
        threading.Thread(target=server.serve_forever, daemon=True).start()
        self.addCleanup(server.shutdown)
        self.sh(f'REDISCLI_AUTH=$LOGIN faultline run --target redis --endpoints 127.0.0.1:{server.server_address[1]} --time-limit 1s', None)
        self.expect_no_login('runs')
        self.assertIn('not for ****', self.read('runs/latest/history.jsonl'))

    def test_a_bundle_has_no_secret_and_still_replays(self):
        self.sh('faultline run --system kv --set plant=panic --time-limit 3s', 1)
        self.assertIn('guest:******@queue', self.read('runs/latest/nodes/n1/daemon.log'))
        # A run of an earlier release has such a secret in its log.
        self.edit('runs/latest/nodes/n1/daemon.log', 'guest:******@queue', 'guest:HIDDEN@queue')
        self.sh('faultline bundle runs/latest')
        self.expect_no_login('finding')
        self.sh('grep -rn HIDDEN finding', 1)
        self.assertIn("token = os.environ.get('PLANT')", self.read('finding/system/server.py'))
        self.assertIn('"--token-file", "side.conf", "--auth=trust"', self.read('finding/system/system.toml'))
        self.expect('cd finding; faultline replay . --tries 3', 1, 'recurred')

    def test_slow_a_hunt_bundles_a_finding_whose_line_has_a_secret(self):
        self.sh('faultline hunt --system kv --set plant=panic --nemesis pause --time-limit 2s --budget 15s --out hunt', 1)
        self.expect_no_login('hunt')
        self.sh('grep -l "panic: login" hunt/findings/*/README.md')
        self.sh('grep -rn HIDDEN hunt/findings', 1)
        self.assertIn('##\\u005berror]second', self.read('hunt/annotations.txt'))

    def test_a_log_line_is_no_command_to_a_ci(self):
        self.environment['GITHUB_ACTIONS'] = 'true'
        self.sh('faultline run --system kv --set plant=panic --time-limit 3s', 1)
        printed = self.said
        self.assertIn('second', printed)
        self.assertIn('warning::first', self.read('runs/latest/nodes/n1/daemon.log'))
        self.assertIn('##[error]second', json.loads(self.sh('faultline report runs/latest --json', 1))['reason'])
        self.assertNotRegex(printed + self.said, r'##(vso)?\[')
        self.assertEqual(re.findall(r'(?m)^\s*::\w+ ?', printed), ['::error '])
        self.edit('kv/system.toml', '"python3", "server.py"', '"sh", "-c", "echo ::warning::first; echo panic: now; exit 1"')
        self.expect('faultline run --system kv', 3, 'warning::first')
        self.assertNotRegex(self.said, r'(?m)^\s*::warning')
