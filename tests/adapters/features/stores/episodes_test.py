"""Faults that overlap, the load as a fault, and the checks between episodes, each beside a healthy control."""
import json
import re
import tomllib

from as_a_user import ROOT, AsAUser

REQUEST = """["python3", "-c", "import sys, urllib.request as r; r.urlopen(sys.argv[1], b'')", "http://{contact}/%s"]"""
DESCRIPTION = f"""[node]
start = ["python3", "{ROOT}/tests/adapters/features/stores/replicas.py", "{{name}}", "{{client}}", "{{here}}/shared-{{run}}"]
status = {{ http = "GET /status", role = "/role", applied = "/applied", members = "/members" }}
recovers-within = "3s"
[membership]
add = {REQUEST % 'add'}
promote = ["true"]
remove = {REQUEST % 'remove'}
[actions]
backup = {{ run = ["sh", "-c", "while [ ! -e go ]; do sleep 0.05; done"], within = "60s" }}
finish = ["touch", "go"]
[client.http]
read = {{ request = "GET /{{key}}", value = "text", absent = 404 }}
write = {{ request = "PUT /{{key}}", body = "{{value}}" }}
delete = {{ request = "DELETE /{{key}}" }}
"""
# Once told to, it renames a snapshot into place, and a little later another thread drops the log without waiting for that.
RACER = """import glob, os, pathlib, runpy, sys, threading, time
def install():
    while not pathlib.Path(__file__).with_name('go').exists():
        time.sleep(0.05)
    pathlib.Path('snapshot.new').touch()
    threading.Timer(0.2, pathlib.Path('log-dropped').touch).start()
    os.rename('snapshot.new', 'snapshot')
found = sorted(glob.glob('snapshot*') + glob.glob('log-*'))
print('found', found, file=sys.stderr, flush=True)
if not found:
    threading.Thread(target=install, daemon=True).start()
sys.argv.pop(0)
runpy.run_path(sys.argv[0])
"""
RUN = 'faultline run --system s.toml --rate 60/s --concurrency 3 --keys 2 --seed 1 --operation-timeout 20s --json'


def fault(kind, *nodes, **parameters):
    return {'kind': kind, **({'nodes': nodes} if nodes else {}), **({'parameters': parameters} if parameters else {})}


class Episodes(AsAUser):
    def causes(self, defect, *decisions, options='--time-limit 4s'):
        self.environment['PLANT'] = defect
        self.write('s.toml', DESCRIPTION)
        self.write('faults.json', json.dumps({'version': 1, 'seed': 1, 'decisions': [{'id': n, **one} for n, one in enumerate(decisions, 1)]}))
        result = json.loads(self.sh(f'{RUN} {options} {"--schedule faults.json" if decisions else ""}', None))
        self.assertEqual(self.code, 1 if result['findings'] else 0, self.said)
        return [finding['cause'] for finding in result['findings']]

    def completed(self):
        return [event['f'] for event in self.history() if event['type'] == 'info' and re.match('(start|stop|await)-', event['f'])]

    def test_a_fault_begins_and_ends_inside_an_action(self):
        # The first action ends only after the second, which waits for the end of the pause.
        self.assertEqual(self.causes('', {'at': '200ms', 'for': '10ms', 'fault': fault('action', 'n1', name='backup')},
                                     {'at': '700ms', 'for': '300ms', 'fault': fault('pause', 'n1')},
                                     {'on': {'heal': 2}, 'for': '10ms', 'fault': fault('action', 'n2', name='finish')}), [])
        self.assertEqual(self.completed()[:3], ['start-pause', 'stop-pause', 'start-action'])
        self.assertNotIn('refused', self.read('runs/latest/history.jsonl'))

    def test_slow_nodes_start_at_once_and_can_be_killed_while_they_start(self):
        self.assertEqual(self.causes('starts-slowly', {'at': '200ms', 'for': '100ms', 'fault': fault('kill', 'n1', 'n2', 'n3')},
                                     {'at': '1500ms', 'for': '100ms', 'fault': fault('kill', 'n3')}, options='--time-limit 7s'), [])
        self.assertEqual(self.completed()[:2], ['start-kill', 'start-kill'])
        restarts = [float(re.findall(r'started at (\S+)', self.read(f'runs/latest/nodes/{node}/daemon.log'))[1]) for node in ('n1', 'n2')]
        self.assertLess(abs(restarts[0] - restarts[1]), 2)

    def test_slow_a_follower_that_one_more_write_would_cure_is_found(self):
        episode = ({'at': '1s', 'for': '3s', 'fault': fault('load', pattern='silence', target='all')},
                   {'on': {'start': 1, 'after': '500ms'}, 'for': '200ms', 'fault': fault('kill', 'n2')})
        self.assertEqual(self.causes('behind-until-written', *episode, options='--time-limit 8s'), ['stalled: a follower never caught up'])
        self.assertEqual(self.causes('', *episode, options='--time-limit 8s'), [])
        self.assertEqual(self.completed()[-2:], ['await-replicas', 'stop-load'])

    def test_slow_a_follower_that_the_next_episode_would_cure_is_found(self):
        episodes = [{'on': {'recovery': '10s'}, 'for': '100ms', 'fault': fault('kill', 'n2')}] * 2
        self.assertEqual(self.causes('behind-until-restarted', *episodes, options='--time-limit 8s'), ['stalled: a follower never caught up'])
        self.assertEqual(self.completed().count('start-kill'), 1)
        self.assertEqual(self.causes('', *episodes, options='--time-limit 8s'), [])
        self.assertEqual(self.completed().count('start-kill'), 2)

    def test_slow_a_refused_member_change_that_stays_on_one_node_is_found(self):
        change = {'at': '500ms', 'for': '100ms', 'fault': fault('membership', change='grow', once=True, target='primaries')}
        self.assertEqual(self.causes('keeps-refused-member', change), ['diverged: different members'])
        self.assertEqual(self.causes('', change), [])
        self.assertEqual([self.read(f'runs/latest/nodes/{node}/daemon.log').count('POST /add') for node in ('n1', 'n2', 'n3')], [1, 0, 0])

    def test_slow_a_member_change_that_the_leader_cannot_commit_is_no_divergence(self):
        change = {'at': '2s', 'for': '100ms', 'fault': fault('membership', change='grow', once=True, target='primaries')}
        self.assertEqual(self.causes('stalls-in-change', change), [])

    def test_a_non_voter_is_started_never_promoted_and_stays(self):
        accepting = DESCRIPTION.replace(REQUEST % 'add', '["true"]').replace(', members = "/members"', '')
        self.write('s.toml', accepting.replace('promote = ["true"]', 'promote = ["touch", "promoted"]'))
        join = {'id': 1, 'at': '200ms', 'for': '10ms', 'fault': fault('membership', change='grow', non_voter=True)}
        self.write('faults.json', json.dumps({'version': 1, 'seed': 1, 'decisions': [join]}))
        self.sh(f'{RUN} --time-limit 3s --schedule faults.json')
        done = {event['f']: event['value']['done'] for event in self.history() if event['type'] == 'info' and event['f'].endswith('-membership')}
        self.assertEqual((done['start-membership']['added'], done['stop-membership']['left']), (['n4'], []))
        self.assertIn('started at', self.read('runs/latest/nodes/n4/daemon.log'))
        self.assertNotIn('POST /remove', ''.join(self.read(f'runs/latest/nodes/n{n}/daemon.log') for n in range(1, 5)))
        self.sh('test ! -e promoted')

    def test_a_held_crash_point_lets_other_threads_finish_first(self):
        self.write('racer.py', RACER)
        self.write('s.toml', DESCRIPTION.replace('start = ["python3", ', 'start = ["python3", "{here}/racer.py", '))
        point = fault('crash_point', 'n2', call='rename', file='snapshot.new', disk='keep', hold='3s')
        decisions = [{'id': 1, 'at': '200ms', 'for': '5s', 'fault': point},
                     {'id': 2, 'on': {'start': 1}, 'for': '10ms', 'fault': fault('action', 'n1', name='finish')}]
        self.write('faults.json', json.dumps({'version': 1, 'seed': 1, 'decisions': decisions}))
        self.sh(f'{RUN} --time-limit 6s --schedule faults.json')
        self.assertRegex(self.read('runs/latest/history.jsonl'), '"crashed":{"n2"')
        self.assertEqual(re.findall(r'found (.*)', self.read('runs/latest/nodes/n2/daemon.log')), ['[]', "['log-dropped', 'snapshot.new']"])

    def test_a_burst_reaches_its_node_and_stays_out_of_the_history(self):
        burst = {'at': '200ms', 'for': '10ms', 'fault': fault('load', 'n2', pattern='burst', writes=30)}
        self.assertEqual(self.causes('', burst, {'at': '1s', 'for': '10ms', 'fault': fault('pause', 'n1')}, options='--time-limit 3s --gomaxprocs 3'), [])
        logs = [self.read(f'runs/latest/nodes/{node}/daemon.log') for node in ('n1', 'n2')]
        self.assertEqual([len(re.findall(r'PUT /probe1\d\d\d', log)) for log in logs], [0, 30])
        self.assertNotIn('probe1', self.read('runs/latest/history.jsonl'))
        self.assertIn('GOMAXPROCS 3', logs[0])

    def test_slow_a_deleted_cold_key_that_stays_is_found(self):
        options = '--nemesis none --cold-keys delete --rate 300/s --time-limit 10s'
        causes = self.causes('keeps-deleted-keys', options=options)
        self.assertEqual(len(causes), 1, causes)
        self.assertEqual(self.causes('', options=options), [])
        self.assertIn('delete', {event['f'] for event in self.history() if event['type'] == 'ok'})

    def test_a_preset_repeats_the_episode_that_is_named(self):
        preset = '--preset hunt --nemesis pause,load --nodes 3 --landmarks --election-time 200ms --time-limit 3s --episode '
        self.write('s.toml', DESCRIPTION)
        self.expect(f'{RUN} {preset} disruption=pause,condition=slow-disk', 64, 'condition=slow-disk is not possible in this run')
        self.sh(f'{RUN} {preset} disruption=pause,disruption-on=follower,load=silence', None)
        self.assertIn(self.code, (0, 2), self.said)
        self.assertRegex(self.read('runs/latest/given-schedule.json'), 'silence')
        self.assertIn('disruption=pause', json.loads(self.read('runs/latest/landmarks.json'))['episodes'][0])
        self.expect(f'{RUN} {preset} lode=silence', 64, "did you mean 'load'")

    def play(self, defect, *episodes):
        self.write('episodes.json', json.dumps({'version': 2, 'episodes': episodes, 'election_time': '200ms'}))
        return self.causes(defect, options='--schedule episodes.json --time-limit 60s')

    def test_an_audit_finds_what_the_restart_behind_it_would_cure(self):
        episode = 'disruption=kill,length=changes,restart=kill'
        self.assertEqual(self.play('behind-until-restarted', episode), ['stalled: a follower never caught up'])
        self.assertEqual(self.play('', episode), [])
        self.assertEqual(self.completed(), ['start-kill', 'stop-kill', 'await-replicas'] * 2)
        self.assertIn('return-by-log', self.read('runs/latest/history.jsonl'))

    def test_slow_a_finding_shrinks_to_the_parts_that_it_needs_and_its_bundle_recurs(self):
        self.assertEqual(len(self.play('keeps-deleted-keys', 'restart=kill', 'disruption=pause,length=changes,backlog=few,restart=kill')), 1)
        self.sh('faultline shrink runs/latest --faults', 1)
        self.sh('faultline bundle runs/latest/shrunk')
        self.assertEqual(tomllib.loads(self.read('finding/finding.toml'))['episodes'], ['disruption=pause,disruption-on=follower,length=changes,wake=connected,load=steady'])
        self.assertRegex(self.read('finding/README.md'), r'(?s)without length=changes: 0 of \d+ episodes.*not needed: restart=kill, backlog=few')
        self.sh('faultline replay finding', 1)
