"""What a run does and says without options: it skews clocks as far as that is fair, and passes no damaged reply."""
import json
import tomllib

from as_a_user import AsAUser

# Every tenth read of a written key gets the reply in the file `damage`, if there is one.
SERVER = '''import http.server, itertools, pathlib, socketserver, sys, time
host, port = sys.argv[1].rsplit(':', 1)
file, data, reads = pathlib.Path(__file__).with_name('damage'), {}, itertools.count(1)
damage = file.read_bytes() if file.exists() else None
PRELUDE

def read(key, form):
    return damage if damage is not None and next(reads) % 10 == 0 else form % data[key]

class Http(http.server.BaseHTTPRequestHandler):
    def log_message(self, *_): pass
    def answer(self, status, body=b''):
        self.send_response(status); self.send_header('Content-Length', len(body)); self.end_headers(); self.wfile.write(body)
    def do_PUT(self):
        data[self.path] = self.rfile.read(int(self.headers['Content-Length'])); self.answer(200)
    def do_GET(self):
        self.answer(200, read(self.path, b'{"v":%s}')) if self.path in data else self.answer(404)

class Lines(socketserver.StreamRequestHandler):
    def handle(self):
        for line in self.rfile:
            f, key, *value = line.split()
            if value: data[key] = value[0]
            self.wfile.write((b'OK' if value else read(key, b'VALUE %s') if key in data else b'ABSENT') + b'\\n')

http.server.ThreadingHTTPServer((host, int(port)), Lines if 'lines' in sys.argv else Http).serve_forever()
'''
NODE = 'nodes = 1\n[node]\nstart = ["python3", "-B", "./server.py", "{client}", "PROTOCOL"]\n'
CLIENTS = {
    'http': '[client.http]\nread = { request = "GET /{key}", value = "/v", absent = 404 }\nwrite = { request = "PUT /{key}", body = "{value}" }\n',
    'lines': '[client.lines]\nread = "GET {key}"\nwrite = "SET {key} {value}"\n'
             "[client.replies]\ndone = '^OK'\nvalue = '^VALUE (\\S+)'\nabsent = '^ABSENT'\n"}
# It kills the process for memfd_create and for seccomp, which the clock patch would call.
KILLING_FILTER = '''import ctypes, os, struct
calls = {'x86_64': (319, 317), 'aarch64': (279, 277)}[os.uname().machine]
rules = [(0x20, 0, 0, 0), (0x15, 2, 0, calls[0]), (0x15, 1, 0, calls[1]), (6, 0, 0, 0x7fff0000), (6, 0, 0, 0x80000000)]
code = ctypes.create_string_buffer(b''.join(struct.pack('HBBI', *rule) for rule in rules))
prctl, word = ctypes.CDLL(None).prctl, ctypes.c_ulong
assert prctl(38, word(1), word(0), word(0), word(0)) == 0
assert prctl(22, word(2), struct.pack('HP', len(rules), ctypes.addressof(code))) == 0
'''
QUIET_RUN = 'faultline run --system store --nemesis none --keys 1 --rate 100/s --time-limit ${limit}s'


class WithServer(AsAUser):
    def describe(self, protocol='http', top='', more='', prelude=''):
        self.write('store/server.py', SERVER.replace('PRELUDE', prelude))
        self.write('store/system.toml', top + '\n' + NODE.replace('PROTOCOL', protocol) + CLIENTS[protocol] + more)

    def require_clocks(self):
        abilities = json.loads(self.sh('faultline doctor --json', None))['abilities']
        if not any(one['name'] == 'clocks' and one['state'] == 'ok' for one in abilities):
            self.skipTest('this machine cannot skew clocks')

    def clock_faults(self):
        decisions = json.loads(self.read('runs/latest/schedule.json'))['decisions']
        return [one['fault']['parameters'] for one in decisions if one['fault']['kind'] == 'clock']


class Replies(WithServer):
    def test_a_damaged_reply_is_a_finding(self):
        for protocol, damage in (('http', ''), ('http', '\0\0\0'), ('http', '{}'), ('http', '{"v":'), ('lines', ''), ('lines', 'VALUE\0')):
            with self.subTest(protocol=protocol, damage=damage):
                self.describe(protocol)
                self.write('store/damage', damage)
                self.sh_for_long_enough(QUIET_RUN, 1, 2, too_short=0)
                self.assertRegex(' '.join(self.said.split()), '✗ Damaged reply.*n1 answered a read .* no value can be read')
                self.expect('faultline check runs/latest', 1, 'Damaged reply')

    def test_a_reply_that_may_be_a_refusal_is_no_pass_until_the_description_names_it(self):
        for protocol, refusal in (('http', '{"state":"standby"}'), ('http', 'standby'), ('lines', 'standby')):
            with self.subTest(protocol=protocol, refusal=refusal):
                self.describe(protocol)
                self.write('store/damage', refusal)
                self.sh_for_long_enough(QUIET_RUN, 2, 2, too_short=0)
                self.assertRegex(' '.join(self.said.split()), r'standby.*`certainly-not` under \[client.replies\]')
                self.describe(protocol, more=('[client.replies]\n' if protocol == 'http' else '') + "certainly-not = 'standby'\n")
                self.sh_for_long_enough(QUIET_RUN, 0, 2, too_short=2)

    def test_a_reply_that_states_an_error_is_an_ordinary_failure(self):
        for protocol, refusal in (('http', '{"error":"no quorum"}'), ('lines', 'ERR no quorum'), ('lines', 'TIMEOUT')):
            with self.subTest(protocol=protocol, refusal=refusal):
                self.describe(protocol)
                self.write('store/damage', refusal)
                self.sh_for_long_enough(QUIET_RUN, 0, 2, too_short=2)

    def test_a_rate_that_was_not_reached_is_named(self):
        self.describe()
        self.edit('store/server.py', 'def do_PUT(self):', 'def do_PUT(self):\n        time.sleep(0.1)')
        self.sh_for_long_enough('faultline run --system store --nemesis none --keys 1 --rate 5000/s --time-limit ${limit}s', 0, 4, too_short=2)
        self.assertRegex(' '.join(self.said.split()), r'the requested rate \(the clients sent at most \d+ of 5000 operations a second')
        self.sh_for_long_enough('faultline run --system store --nemesis none --keys 1 --rate 20/s --time-limit ${limit}s', 0, 4, too_short=2)
        self.assertNotIn('the requested rate', self.said)


class Skew(WithServer):
    def default_faults(self, options):
        """The groups of such a run, and the clock that it pins."""
        self.sh(f'faultline run {options} --time-limit 10ms --rate 20/s', None)
        stored = tomllib.loads(self.read('runs/latest/run.toml'))['nemesis']
        return set(stored) - {'order'}, stored['clock'].get('clock') if isinstance(stored, dict) else None

    def test_the_default_run_of_raftd_has_partitions_and_monotonic_skew(self):
        self.require_clocks()
        result = self.valid('--seed 1', 12)
        self.assertEqual({fault['kind'] for fault in result['faults']}, {'partition', 'kill', 'pause', 'clock'})
        self.assertLessEqual({fault['clock'] for fault in self.clock_faults()}, {'mono', 'both'})

    def test_the_default_skew_is_what_the_system_must_survive(self):
        self.require_clocks()
        plain, skewed = {'kill', 'pause'}, {'kill', 'pause', 'clock'}
        for top, more, wanted in (
                ('', '', (skewed, 'wall')), ('read-lease = "none"', '', (skewed, None)), ('max-clock-drift = 0.01', '', (skewed, None)),
                ('read-lease = "wall-clock"', '', (plain, None)), ('', '[hunt]\navoid = ["clock"]', (plain, None))):
            with self.subTest(top + more):
                self.describe(top=top, more=more)
                self.assertEqual(self.default_faults('--system store'), wanted)
        self.assertEqual(self.default_faults('--nodes 1 --workload lease'), (plain, None))

    def test_real_etcd_gets_monotonic_skew_outside_its_leases(self):
        self.require_clocks()
        self.assertEqual(self.default_faults('--target etcd --nodes 1'), ({'kill', 'pause', 'clock'}, 'both'))
        for options, wanted in (('--workload register', {'wall', 'mono', 'both'}), ('--workload mvcc --set mvcc.leases=on', {'wall'})):
            clocks = set()
            for seed in range(1, 5):
                self.sh('rm -rf runs')
                run = self.start(f'faultline run --target etcd {options} --preset hunt --nemesis clock --episodes 0 --seed {seed} --time-limit 10m')
                self.eventually((self.folder / 'runs/latest/run.toml').exists)
                run.terminate()
                run.wait()
                decisions = json.loads(self.read('runs/latest/given-schedule.json'))['decisions']
                clocks |= {one['fault']['parameters']['clock'] for one in decisions}
            self.assertEqual(clocks, wanted, options)

    def test_a_node_with_a_seccomp_filter_of_its_own_is_not_killed(self):
        self.require_clocks()
        self.describe(prelude=KILLING_FILTER)
        run = 'faultline run --system store --nemesis clock --rate 50/s --time-limit 4s --network proxy'
        self.sh(run, None)
        self.assertIn(self.code, (0, 2), self.said)
        # Without that capability, the filter cannot be suspended.
        self.expect(f'{"setpriv --bounding-set -sys_admin" if self.sh("id -u").strip() == "0" else ""} {run}', 2, 'seccomp filter of its own')
        self.assertNotIn('Bad system call', self.read('runs/latest/history.jsonl'))

    def test_an_episode_that_an_aim_would_replace_is_refused(self):
        self.expect('''faultline run --preset hunt --nemesis kill,pause --episode disruption=kill --aim '{"on":{"role":"leader"}}' ''', 64,
                    '--episode requires --preset and a run that plays episodes, so neither --aim')
