"""Live runs in which something that they set out to test does not happen, each beside a healthy control."""
import http.server
import json
import platform
import subprocess
import threading
import unittest
import urllib.error
import urllib.request

from as_a_user import ROOT, AsAUser, free_port

DESCRIPTION = f'''name = "store"
nodes = 1
[node]
start = ["python3", "-B", "{ROOT}/tests/adapters/run/store.py", "{{client}}"]
[client.http]
read = {{ request = "GET /{{key}}", value = "text", absent = 404 }}
write = {{ request = "PUT /{{key}}", body = "{{value}}" }}
cas = {{ request = "POST /{{key}}/{{from}}/{{to}}" }}
certainly-not = [501]
[defaults]
concurrency = 2
keys = 2
rate = "60/s"
'''
ANY_RUN = 'faultline run --system s.toml --seed 1'
RUN = f'{ANY_RUN} --workload register --time-limit 3s'
KILL, PAUSE = ({'kind': kind, 'nodes': ['n1']} for kind in ('kill', 'pause'))
on_x86_or_arm64 = unittest.skipUnless(platform.machine() in ('x86_64', 'aarch64'), 'needs x86-64 or arm64')


def failing_writes(glob):
    return {'kind': 'io_error', 'nodes': ['n1'], 'parameters': {'call': 'write', 'file': glob}}


class WithStore(AsAUser):
    def setUp(self):
        super().setUp()
        self.write('s.toml', DESCRIPTION)

    def verdict(self):
        return json.loads(self.read('runs/latest/verdict.json'))

    def goal(self, name, result=None):
        found, = (goal for goal in (result or self.verdict())['tested'] if goal['name'] == name)
        return found

    def decisions(self, *decisions):
        listed = [{'id': n, **decision} for n, decision in enumerate(decisions, 1)]
        self.write('faults.json', json.dumps({'version': 1, 'seed': 1, 'decisions': listed}))
        return '--schedule faults.json'

    def needs_images(self):
        abilities = json.loads(self.sh('faultline doctor --json', None))['abilities']
        if not any(one['name'] == 'images' and one['state'] == 'ok' for one in abilities):
            self.skipTest('needs disk images')

    def without_images(self):
        self.write('broken/mkfs.ext4', '#!/bin/sh\nexit 1\n')
        (self.folder / 'broken/mkfs.ext4').chmod(0o755)
        self.environment['PATH'] = f'{self.folder}/broken:{self.environment["PATH"]}'


class Goals(WithStore):
    def test_a_trigger_that_never_comes_makes_only_the_users_schedule_unknown(self):
        first, never = {'at': '300ms', 'for': '100ms', 'fault': KILL}, {'on': {'log': 'never logged'}, 'for': '100ms', 'fault': KILL}
        self.sh(f'{RUN} {self.decisions(first)}')
        self.assertNotIn('not tested', self.said)
        self.assertEqual(self.goal('recovery')['count'], 1)
        missed = 'fault 2, kill, was never injected: its trigger did not occur'
        self.expect(f'{RUN} {self.decisions(first, never)}', 2, rf'\? Unknown .*{missed}')
        before = self.verdict()['tested']
        self.expect('faultline report runs/latest', 2, missed)
        self.assertCountEqual(self.verdict()['tested'], before)
        self.expect(f'{RUN} --schedule faults.json --require-faults none', 0, f'✓ .*not tested: .*{missed}')

    def test_a_preset_passes_although_its_aim_never_comes_and_so_does_its_run_file(self):
        self.sh(f'''{RUN} --preset hunt --nemesis kill --recovery-time 200ms --rate 60/s --aim '{{"on":{{"log":"never logged"}}}}' ''')
        given, injected = (json.loads(self.read(f'runs/latest/{name}.json'))['decisions'] for name in ('given-schedule', 'schedule'))
        self.assertIn('never logged', str(given))
        self.assertNotIn('never logged', str(injected))
        self.assertIn('reason', self.goal('the whole schedule'))
        self.sh('faultline run runs/latest/run.toml')

    def test_an_operation_that_never_succeeds_makes_a_run_unknown(self):
        run = f'{ANY_RUN} --workload cas-register --nemesis none --rate 100/s --time-limit ${{limit}}s'
        # The run passes if it has tried too few to tell.
        self.sh_for_long_enough(f'{run} --operation-timeout 20s', 2, seconds=6, too_short=0)
        self.assertRegex(' '.join(self.said.split()), r'not tested: cas \(none of \d+ succeeded: .*501')
        self.assertGreater(self.goal('write')['count'], 0)

    def test_a_status_probe_that_nobody_answers_is_named(self):
        self.edit('s.toml', '[client.http]', 'status = { http = "GET /status", role = "/role" }\nrecovers-within = "1s"\n[client.http]')
        self.sh(f'{RUN} --nemesis none', 2)
        self.assertEqual(self.goal('status')['count'], 0)

    def test_a_log_that_cannot_be_read_counts_no_snapshots(self):
        self.valid('--workload mvcc --nemesis none --nodes 1', 2)
        self.assertEqual(self.verdict()['exercised']['snapshots sent'], 0)
        self.expect('rm runs/latest/nodes/n1/*; faultline report runs/latest', 0, 'not tested: count of snapshots sent .*could not be read')
        self.assertNotIn('snapshots sent', self.verdict()['exercised'])

    @on_x86_or_arm64
    def test_a_kill_that_comes_after_its_call_has_gone_on_is_not_recorded_as_on_it(self):
        at_call = {'on': {'call': 'fsync', 'node': 'n1', 'nth': 10}, 'for': '100ms', 'fault': KILL}
        self.sh(f'{RUN} {self.decisions(at_call)}')
        self.assertIn('on', json.loads(self.read('runs/latest/schedule.json'))['decisions'][0])
        # So many actions keep all threads of the nemesis busy for longer than a call is held.
        self.write('s.toml', DESCRIPTION + '[actions]\nwait = { run = ["sleep", "6"], within = "20s" }\n')
        wait = {'at': '0s', 'for': '1ms', 'fault': {'kind': 'action', 'nodes': ['n1'], 'parameters': {'name': 'wait'}}}
        self.expect(f'{ANY_RUN} --workload register --time-limit 14s {self.decisions(*[wait] * 64, at_call)}', 2, r'fault 65, kill, came [\d.]+ s after its trigger')
        self.assertNotIn('on', json.loads(self.read('runs/latest/schedule.json'))['decisions'][-1])


@on_x86_or_arm64
class Excuses(WithStore):
    def classes(self, plant, *faults):
        self.environment['PLANT'] = plant
        self.sh(f'{RUN} {self.schedule(*faults)}', None)
        return [finding['class'] for finding in self.verdict()['findings']]

    def test_an_assertion_is_excused_only_after_a_call_has_failed_and_is_then_shown(self):
        self.assertEqual(self.classes('', (1, 1, failing_writes('log'))), [])
        self.assertEqual(self.code, 0)
        self.assertRegex(self.said, "not a finding: n1 exited 1 time; its disk was made to fail: .*Assertion `written == size' failed")
        self.assertEqual(self.classes('dies-on-resume', (0.2, 2.5, failing_writes('unused')), (1, 0.1, PAUSE)), ['crashed'])

    def test_a_fatal_line_just_before_the_final_healing_is_excused_too(self):
        self.write('s.toml', DESCRIPTION.replace('[client.http]', 'fatal = ["^PANIC"]\n[client.http]'))
        self.assertEqual(self.classes('survives', (1, 10, failing_writes('log'))), [])
        self.assertRegex(self.said, 'not a finding: n1 reported an error; its disk was made to fail')

    def test_a_node_that_exits_after_its_disk_was_healed_is_restarted_within_the_run(self):
        self.environment['PLANT'] = 'slow-to-die'
        self.sh(f'{ANY_RUN} --workload register --time-limit 8s {self.schedule((0.5, 0.5, failing_writes("log")))}')
        history = [json.loads(line) for line in self.read('runs/latest/history.jsonl').splitlines()]
        exited, healed = ([event['f'] for event in history].index(name) for name in ('node-exited', 'heal-all'))
        self.assertIn(('ok', 'write'), {(event['type'], event['f']) for event in history[exited:healed]})

    def test_a_failed_call_excuses_no_segfault_and_no_report_of_a_sanitizer(self):
        for plant in ('segfault', 'sanitizer'):
            self.assertEqual(self.classes(plant, (1, 0.3, failing_writes('log'))), ['crashed'], plant)


@on_x86_or_arm64
class Mechanism(WithStore):
    # Both named faults must have their turn, also where a restart takes seconds.
    POWER = RUN.replace('3s', '12s') + ' --nemesis power,kill --set nemesis.power.interval=400ms --set nemesis.kill.interval=400ms'
    HUNT = 'faultline hunt --system s.toml --workload register --recovery-time 100ms --time-limit 3s --parallel 2 --seed 1 --out h'

    def setUp(self):
        super().setUp()
        self.environment['PLANT'] = 'mapped'

    def test_power_losses_change_to_images_only_if_the_supervisor_misses_writes(self):
        self.needs_images()
        self.expect(self.POWER, 0, 'is mapped shared and writable; starting again on disk images.*not tested: .*torn and reordered writes')
        self.assertGreater(self.goal('power')['count'], 0)
        self.assertEqual(len(list(self.folder.glob('runs/*/*/run.toml'))), 1)
        self.assertIn('mechanism = "image"', self.read('runs/latest/run.toml'))
        self.environment['PLANT'] = ''
        self.sh(self.POWER)
        self.assertNotIn('image', self.said)

    def test_named_power_losses_that_no_mechanism_can_inject_make_the_run_unknown(self):
        self.without_images()
        self.expect(self.POWER, 2, r'not tested: power \(it could not be injected: .*mapped shared and writable')
        self.assertGreater(self.goal('kill')['count'], 0)

    def test_a_preset_keeps_its_power_losses_on_images(self):
        self.needs_images()
        others = 'kill,pause,rolling,clock,pressure'
        self.sh(f'{RUN} --preset hunt --without {others} --recovery-time 200ms --rate 60/s --set nemesis.power.mechanism=image')
        self.assertGreater(self.goal('power')['count'], 0)
        self.assertIn('needs supervised disks', self.goal('crash')['reason'])

    def test_slow_a_hunt_injects_power_losses_without_an_option(self):
        self.needs_images()
        self.expect(f'{self.HUNT} --without pause,rolling,clock,pressure,disk --budget 40s', 0, r'not tested: [\w, -]*slow-sync.*✓ No finding in')
        self.assertGreater(self.goal('power', json.loads(self.read('h/campaign.json')))['count'], 0)

    def test_slow_a_hunt_names_the_power_losses_that_it_could_not_inject(self):
        self.without_images()
        self.expect(f'{self.HUNT} --without pause,rolling,clock,pressure,disk --budget 30s', 0,
                    r'not tested: power \(.*mapped shared.*cannot use disk images.*'
                    r'not tested: slow-sync, power losses at crash points \(.*mapped shared.*✓ No finding in')
        self.expect(f'{self.HUNT}2 --nemesis kill,power --budget 40s', 2, r'not tested: power \(it could not be injected')

    def test_a_campaign_is_unknown_if_no_run_of_a_cell_could_inject_a_fault(self):
        self.without_images()
        self.write('night.toml', 'name = "night"\n[targets.store]\nsystem = "s.toml"\ntime-limit = "12s"\n'
                   '[matrix]\ntarget = ["store"]\nworkload = ["register"]\nnemesis = [["kill", "power"]]\nseeds = "1..1"\n')
        self.expect('faultline campaign night.toml --out broken-night', 2, r'not tested: power \(.*mapped shared.*\) in store × register × kill,power')
        self.environment['PLANT'] = ''
        self.sh('faultline campaign night.toml --out night')
        self.assertNotIn('not tested', self.said)


class Gateway(http.server.BaseHTTPRequestHandler):
    """Passes requests on to etcd, except watches. The server's `mode` says what becomes of those."""
    protocol_version = 'HTTP/1.1'
    wbufsize = -1

    def log_message(self, *_):
        pass

    def do_GET(self):
        body = self.rfile.read(int(self.headers.get('Content-Length', 0))) or None
        if self.path == '/v3/watch':
            return self.watch()
        try:
            reply = urllib.request.urlopen(self.server.etcd + self.path, body, timeout=20)
        except urllib.error.HTTPError as error:
            reply = error
        with reply:
            answer = reply.read()
            self.wfile.write(b'HTTP/1.1 %d -\r\nContent-Length: %d\r\n\r\n%s' % (reply.status, len(answer), answer))

    do_POST = do_GET

    def watch(self):
        self.close_connection = True
        if self.server.mode == 'silent':
            self.rfile.read()
            return
        created = b'{"result":{"header":{},"created":true}}\n'
        self.wfile.write(b'HTTP/1.1 200 OK\r\nTransfer-Encoding: chunked\r\n\r\n%x\r\n%s\r\n0\r\n\r\n' % (len(created), created))


class Watches(WithStore):
    def test_real_watches_that_deliver_no_event_make_the_run_unknown(self):
        client, peer = (f'http://127.0.0.1:{free_port()}' for _ in range(2))
        self.start(f'etcd --listen-client-urls={client} --advertise-client-urls={client} --listen-peer-urls={peer} '
                   f'--initial-advertise-peer-urls={peer} --initial-cluster=default={peer}', stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL)
        self.eventually(lambda: self.sh(f'faultline doctor --endpoints {client}', None) is not None and self.code == 0)
        gateway = self.enterContext(http.server.ThreadingHTTPServer(('127.0.0.1', 0), Gateway))
        gateway.etcd = client
        threading.Thread(target=gateway.serve_forever, daemon=True).start()
        self.addCleanup(gateway.shutdown)
        run = 'faultline run --workload mvcc --mvcc progress=off,kubernetes=off --protocol json --seed 1 --rate 50/s --time-limit 2s --endpoints'
        self.expect(f'{run} {client}', 0, '✓ Revisions and watches are consistent')
        for gateway.mode, error in (('silent', 'their streams stayed silent'), ('ends', 'the server ended the stream')):
            self.expect(f'{run} http://127.0.0.1:{gateway.server_port}', 2, f'no watch delivered an event: {error}')
            self.expect('faultline check runs/latest/history.jsonl', 0, '✓ Revisions are consistent.*not tested: watch')


class Interrupt(AsAUser):
    def test_the_checks_that_an_interrupt_prevents_are_not_blamed_on_the_nodes(self) -> None:
        self.sh('faultline run --nemesis none --rate 50/s --time-limit 10m & '
                """until grep -qs '"ok"' runs/*/*/history.jsonl; do sleep 0.1; kill -0 $!; done; kill $!; wait""")
        summary = self.read('runs/latest/summary.md')
        self.assertRegex(summary, 'A healed cluster serves.*the run was interrupted')
        self.assertNotRegex(summary, 'too few|did not succeed')
