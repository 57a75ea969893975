"""Failures that no history shows are findings, each beside a healthy control."""
import json

from as_a_user import ROOT, AsAUser, longer_and_longer

DESCRIPTION = f'''[node]
start = ["python3", "{ROOT}/tests/adapters/features/stores/brittle.py", "{{name}}", "{{client}}", "{{here}}/shared-{{run}}"]
KEYS
[client.http]
read = {{ request = "GET /{{key}}", value = "text", absent = 404 }}
write = {{ request = "PUT /{{key}}", body = "{{value}}" }}
certainly-not = [503]
'''
RUN = 'faultline run --system s.toml --rate 60/s --concurrency 3 --keys 2 --seed 1 --operation-timeout 20s --time-limit 3s '
KILL_N2 = (0.5, 0.5, {'kind': 'kill', 'nodes': ['n2']})
STATUS = 'status = { http = "GET /status", role = "/role", term = "/term", commit = "/commit", applied = "/applied", digest = "/hash" }'
STATUS_IN_LOG = r"status = { log = 'now (?<role>\w+) in term (?<term>\d+)' }"


class Findings(AsAUser):
    def plant(self, defect, keys=''):
        self.environment['PLANT'] = defect
        self.write('s.toml', DESCRIPTION.replace('KEYS', keys))

    def found(self, defect, options='--nemesis none', keys=''):
        """The class and signature of each finding of a run."""
        self.plant(defect, keys)
        self.result = json.loads(self.sh(f'{RUN} --json {options}', None))
        findings = [(one['class'], one['signature']) for one in self.result['findings']]
        self.assertEqual((self.code, self.result['history_verdict']), (1 if findings else 0, 'valid'), self.said)
        return findings

    def test_a_crash_is_found_and_the_node_is_restarted(self):
        # The node crashes at its tenth request, which both the run and its replay must reach.
        for seconds in longer_and_longer(3):
            if findings := self.found('panic', f'--nemesis none --time-limit {seconds}s'):
                self.expect_the_crash(findings)
                self.sh('faultline replay runs/latest', None)
            if self.code not in (0, 2):
                break
        self.assertEqual(self.code, 1, self.said)
        self.assertIn('recurred in try 1', ' '.join(self.said.split()))

    def expect_the_crash(self, findings: list[tuple[str, str]]) -> None:
        self.assertEqual(findings, [('crashed', 'exited with status 2: panic: commit index # is out of range')])
        self.assertEqual(self.result['findings'][0]['nodes'], ['n2'])
        self.assertEqual(self.read('runs/latest/nodes/n2/daemon.log').count('starting'), 2)
        for name in ('summary.md', 'junit.xml', 'report.html'):
            self.assertIn('is out of range', self.read(f'runs/latest/{name}'))
        self.expect('faultline report runs/latest', 1, 'Node crashed n2 crashed')
        self.expect('faultline check runs/latest/history.jsonl', 1, 'Node crashed')

    def test_a_healthy_node_that_logs_errors_and_panics_while_it_is_stopped_is_valid(self):
        self.assertEqual(self.found('panic-on-stop', self.schedule((0.5, 0.5, {'kind': 'restart', 'nodes': ['n2']}))), [])
        self.assertIn('panic: commit', self.read('runs/latest/nodes/n2/daemon.log'))

    def test_online_stops_at_a_crash(self):
        self.assertEqual(self.found('panic', '--nemesis none --online --time-limit 10m')[0][0], 'crashed')

    def test_a_fatal_line_is_found_unless_the_description_calls_it_harmless(self):
        self.assertEqual(self.found('race'), [('logged', 'WARNING: DATA RACE')])
        self.assertEqual(self.found('race', keys='harmless = ["DATA RACE"]'), [])
        self.assertEqual(self.found('own-words', keys=r"fatal = ['segment \d{2} is wrong']"), [('logged', 'checksum of segment # is wrong')])

    def test_bad_patterns_and_limits_are_refused_with_their_line(self):
        self.plant('', 'fatal = ["(a"]\nharmless = ".*"\nrecovers-within = "0s"')
        self.expect(RUN, 64, 's.toml:3:.*not a regular expression.*s.toml:4:.*matches every line.*s.toml:5:.*above zero')

    def test_a_node_that_cannot_restart_is_found(self):
        self.assertEqual(self.found('no-restart', self.schedule(KILL_N2)), [('no-restart', 'error: the log ends at #, before its snapshot')])
        self.assertEqual(self.found('second-try', self.schedule(KILL_N2)), [('crashed', 'exited with status 1')])
        self.assertEqual(self.found('hangs-at-restart', self.schedule(KILL_N2), 'recovers-within = "3s"')[0][0], 'no-restart')

    def test_a_node_that_is_not_ready_is_undecided_only_if_it_is_starved_itself(self):
        self.plant('starves-at-restart', 'recovers-within = "6s"')
        self.expect(f'{RUN} {self.schedule(KILL_N2)}', 2, 'starved of CPU time')
        self.plant('hangs-at-restart', 'recovers-within = "2s"')
        self.write('load.c', 'int getloadavg(double* load, int count) { *load = 1e6; return count; }')
        self.sh('cc -shared -fPIC load.c -o load.so')
        self.environment['ASAN_OPTIONS'] += ':verify_asan_link_order=0'
        self.expect(f'LD_PRELOAD=$PWD/load.so {RUN} {self.schedule(KILL_N2)}', 1, 'no-restart')

    def test_a_cluster_that_does_not_recover_is_found(self):
        kill = self.schedule(KILL_N2) + ' --recovers-within 8s'
        self.assertEqual(self.found('read-only', kill), [('stalled', 'writes, all nodes')])
        self.assertEqual(self.found('wedged', kill), [('stalled', 'reads or writes, some nodes')])
        self.assertEqual(self.result['findings'][0]['nodes'], ['n2'])

    def test_slow_nodes_and_followers_that_refuse_clients_recover(self):
        for control in ('slow', 'leader-only'):
            self.assertEqual(self.found(control, self.schedule(KILL_N2) + ' --concurrency 6'), [])

    def test_a_term_of_0_after_a_restart_may_be_a_status_that_is_shown_too_early(self):
        self.found('forgets-term', self.schedule((1.5, 0.5, {'kind': 'kill', 'nodes': ['n1']})), STATUS)
        self.assertIn('or the status is shown before the stored state is loaded', self.result['reason'])
        self.assertEqual(self.result['findings'][0]['cause'], 'invariant: term went back after a restart')

    def test_two_leaders_break_an_invariant_and_stop_an_online_run(self):
        self.plant('two-leaders', STATUS)
        self.expect(RUN + '--nemesis none --online --time-limit 10m', 1, 'Raft invariant broken')
        self.expect('faultline check runs/latest/history.jsonl', 1, 'Raft invariant broken.*both led in term 2')

    def test_status_finds_a_forgotten_term_and_a_falling_commit_index(self):
        kill_the_leader = self.schedule((1.5, 0.5, {'kind': 'kill', 'parameters': {'target': 'primaries'}}))
        for keys in (STATUS, STATUS_IN_LOG):
            self.assertEqual(self.found('', kill_the_leader, keys), [])
            self.assertEqual(self.read('runs/latest/nodes/n1/daemon.log').count('starting'), 2, 'status names the leader')
        self.assertEqual(self.found('forgets-term', kill_the_leader, STATUS), [('invariant', 'term went back after a restart')])
        self.assertEqual(self.found('two-leaders', keys=STATUS_IN_LOG), [('invariant', 'two leaders in a term')])
        self.assertEqual(self.found('uncommits', keys=STATUS), [('invariant', 'commit index went back')])

    def test_a_fault_that_finds_no_leader_is_noted(self):
        kill, pause = ({'kind': kind, 'parameters': {'target': 'primaries'}} for kind in ('kill', 'pause'))
        self.plant('', STATUS)
        cut = {'kind': 'partition', 'parameters': {'shape': 'primaries'}}
        self.expect(RUN + self.schedule((0.5, 1.5, kill), (1, 0.5, cut)) + ' --verbose', 0, '1 of 2 hit a random node, since no leader was known: partition')
        self.assertIn('1 fault meant for the leader found none', self.read('runs/latest/summary.md'))
        self.assertNotIn('no leader', self.sh(RUN + self.schedule((0.5, 0.5, pause))))

    def test_status_finds_replicas_that_differ_or_lag(self):
        self.assertEqual(self.found('diverges', keys=STATUS), [('diverged', 'different digests')])
        self.assertEqual(self.found('diverges-beside-no-replica', keys=STATUS), [('diverged', 'different digests')])
        self.assertEqual(self.found('lags', '--nemesis none --recovers-within 8s', STATUS), [('diverged', 'never caught up')])

    def test_status_may_lack_a_digest_only_on_a_node_without_a_replica(self):
        self.plant('no-replica', STATUS)
        self.expect(RUN + '--nemesis none --verbose', 0, '– Replicas hold the same data +not tested: not every node reports `applied`')
        self.plant('no-digest', STATUS)
        self.expect(RUN + '--nemesis none --verbose', 2, r'\? Replicas hold the same data')

    def test_status_that_does_not_work_is_never_valid(self):
        self.plant('', STATUS.replace('/hash', '/typo'))
        self.expect(RUN + '--nemesis none --recovers-within 8s', 2, 'status probe of n1 does not work .no /typo')
        self.plant('', STATUS_IN_LOG.replace('now', 'never'))
        self.expect(RUN + '--nemesis none', 2, 'matched no line')
        self.plant('', 'status = { http = "GET /status", term = "term" }')
        self.expect(RUN, 64, 's.toml:3:.*JSON pointer')

    def test_assertions_of_an_antithesis_sdk_are_findings_and_coverage(self):
        self.assertEqual(self.found('asserts'), [('asserted', 'the log is contiguous')])
        self.plant('asserts-rightly')
        self.write('c.toml', 'name = "c"\ntargets.s = { system = "s.toml", time-limit = "3s", rate = "60/s" }\n'
                             'matrix = { target = "s", workload = "register", nemesis = "none", seeds = "1..1" }\n')
        self.sh('faultline campaign c.toml --out night', 0)
        self.assertIn('No run reached assertion: a snapshot is sent', self.read('night/index.html'))

    def test_assertions_of_a_check_command_are_findings(self):
        check = '[cluster]\ncheck = [["true"], ["sh", "-c", "echo $0 differ; exit CODE", "{nodes}"]]'
        self.assertEqual(self.found('', keys=check.replace('CODE', '0')), [])
        self.assertEqual(self.found('', keys=check.replace('CODE', '4')), [('asserted', 'sh -c echo $0 differ; exit 4 {nodes}')])
        self.assertRegex(self.result['reason'], r'exited with status 4: \S+:\d+,\S+:\d+,\S+ differ')
        self.plant('', '[cluster]\ncheck = [["./missing"]]')
        self.expect(RUN + '--nemesis none', 3, 'check: ./missing')

    def test_a_full_disk_is_an_error_of_the_harness(self):
        self.plant('full-disk')
        self.expect(RUN + '--nemesis none', 3, 'n2: its disk is full')

    def test_check_counts_lost_appends_and_fails_with_durable(self):
        steps = [([['append', 0, 1]], [['append', 0, 1]]), ([['r', 0, None]], [['r', 0, []]])]
        self.write('h.jsonl', ''.join(json.dumps({'type': kind, 'process': process, 'f': 'txn', 'value': value}) + '\n'
                                      for process, pair in enumerate(steps) for kind, value in zip(('invoke', 'ok'), pair)))
        self.expect('faultline check h.jsonl --consistency serializable', 0, '1 acknowledged append is in no final read; --durable')
        self.expect('faultline check h.jsonl --consistency serializable --durable', 1, 'Writes were lost.*repro: .* --durable')

    def test_the_faults_of_a_finding_are_shrunk(self):
        self.found('no-restart', self.schedule(KILL_N2, (1.5, 0.5, {'kind': 'pause', 'nodes': ['n3']})))
        self.expect('faultline shrink runs/latest', 1, 'shrink --faults')
        self.assertEqual(json.loads(self.sh('faultline shrink runs/latest --faults --candidates 4 --json', 1))['kinds'], ['kill'])

    def test_a_campaign_keeps_a_crash_and_accepts_it_only_by_its_signature(self):
        self.plant('panic')
        campaign = ('name = "c"\nbudget.candidates = 0\ntargets.s = { system = "s.toml", time-limit = "3s", rate = "60/s" }\n'
                    'matrix = { target = "s", workload = "register", nemesis = "none", seeds = "1..1" }\n'
                    'known = [{ target = "s", class = "crashed", signature = "SIGNATURE", until = 2999-01-01, why = "filed" }]\n')
        for code, signature in ((1, 'nil map'), (0, 'out of range')):
            self.write('c.toml', campaign.replace('SIGNATURE', signature))
            self.sh(f'faultline campaign c.toml --out night{code}', code)
            self.assertIn('is out of range', self.read(f'night{code}/index.html'))
            self.assertEqual(len(list(self.folder.glob(f'night{code}/runs/*/*/*/*/nodes/n2/daemon.log'))), 1, 'one attempt, with its log')
