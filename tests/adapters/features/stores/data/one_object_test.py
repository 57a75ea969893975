"""A store of one queue is tested from its description alone: by the built-in workload, or by its own model without a read."""
from as_a_user import ROOT, AsAUser

SYSTEM = f"""nodes = [1]
keyed = false
parameters.flaw = "none"
node.start = ["python3", "{ROOT}/tests/adapters/features/stores/data/queue_server.py", "{{host}}", "{{client.port}}", "{{flaw}}"]
client.replies = {{ done = '^OK', value = '^JOB (\\d+)', absent = '^EMPTY' }}
"""
MODEL = """import json, sys
for line in sys.stdin:
    asked = json.loads(line)
    if asked['ask'] == 'start':
        answer = {'state': [], 'operations': {'submit': 'write', 'claim': 'update'}, 'keyed': False}
    elif asked['ask'] == 'propose':
        numbers = range(asked['first'], asked['first'] + asked['count'])
        answer = {'operations': [{'f': 'submit', 'value': {'job': n}} if n % 5 < 2 else {'f': 'claim'} for n in numbers]}
    elif asked['f'] == 'submit':
        answer = {'state': asked['state'] + [asked['value']['job']]}
    else:
        answer = {'state': asked['state'][1:], 'result': (asked['state'] or [None])[0]}
    print(json.dumps({'id': asked['id'], **answer}), flush=True)
"""


class OneObject(AsAUser):
    def expect_verdicts(self):
        self.write('kill.json', '{"version": 2, "episodes": ["restart=kill"]}')
        run = 'faultline run --system jobs --schedule kill.json --rate 50/s --concurrency 2 --time-limit 2m --seed 1'
        self.sh(run)
        self.assertEqual(len({event['key'] for event in self.history() if event['process'] >= 0}), 1)
        self.sh(run + ' --set flaw=forgetful', 1)

    def test_the_workload_queue_drives_it(self):
        self.write('jobs/system.toml', SYSTEM + 'client.lines = { enqueue = "PUSH {value}", dequeue = "POP" }\n')
        self.expect('faultline doctor --system jobs --check-client', 0, r'ok +queue')
        self.expect_verdicts()
        self.expect('faultline run --system jobs --endpoints 127.0.0.1:1', 64, 'would change the only object')

    def test_the_description_names_its_model_and_doctor_compares_the_two(self):
        self.write('jobs/model.py', MODEL)
        self.write('jobs/system.toml', SYSTEM + 'model = ["python3", "model.py"]\nclient.lines = { submit = "PUSH {value.job}", claim = "POP" }\n')
        self.expect('faultline doctor --system jobs --check-client', 0, r'ok +model')
        self.expect_verdicts()
        self.edit('jobs/model.py', '[None])[0]', '[None])[-1]')
        self.expect('faultline doctor --system jobs --check-client', 3, r'wrong +model +without any fault')
        self.edit('jobs/system.toml', ', claim = "POP"', '')
        self.expect('faultline run --system jobs', 64, 'proposes claim, for which .* has no request')
