"""Model programs as a user runs them: the starters, the manual's job queue, and programs that do not work."""
import json
import random
import re

from as_a_user import ROOT, AsAUser
from toolchains import go_caches

REGISTER = '--model-program "python3 kv/model.py"'
JOBS = '--system jobs --model-program "python3 jobs/model.py"'


def events(*operations):
    """Of (f, argument, result), one after the other."""
    return ''.join(json.dumps({'type': kind, 'process': 0, 'f': f, 'value': value}) + '\n'
                   for f, argument, result in operations for kind, value in (('invoke', argument), ('ok', result)))


def random_register_history(seed):
    """Three clients and some timeouts. A few reads return a random value."""
    rng, lines, in_flight, held = random.Random(seed), [], {}, None
    while len(lines) < 60:
        client = rng.randrange(3)
        event = in_flight.get(client)
        if event is None:
            value = rng.randrange(4)
            f, value = rng.choice([('read', None), ('write', value), ('cas', [value, (value + 1) % 4])])
            in_flight[client] = {'type': 'invoke', 'process': client, 'f': f, 'value': value}
            lines.append(json.dumps(in_flight[client]))
        elif event['type'] != 'invoke':
            lines.append(json.dumps(in_flight.pop(client)))
        elif event['f'] == 'read':
            event.update(type='ok', value=held if rng.random() < 0.85 else rng.randrange(4))
        elif event['f'] == 'cas' and held != event['value'][0]:
            event.update(type='fail', error='precondition-failed')
        else:
            held = event['value'] if event['f'] == 'write' else event['value'][1]
            event.update(type='ok' if rng.random() < 0.9 else 'info')
    return '\n'.join(lines) + '\n'


class ModelProgram(AsAUser):
    def register(self):
        self.sh('faultline init kv --model python')
        self.write('h.jsonl', events(('write', 1, 1), ('read', None, 1)))

    def job_queue(self):
        page = (ROOT / 'docs/checking/model-programs.md').read_text()
        for name, text in re.findall(r"^cat > (\S+) <<'END'\n(.*?)^END$", page, flags=re.S | re.M):
            self.write(name, text)
        return f'{JOBS} --concurrency 3 --keys 2 ' + self.schedule((1, 0.2, {'kind': 'kill', 'nodes': ['n1']}))

    def plant_bug(self):
        self.edit('jobs/system.toml', '"{data}"', '"{data}", "--forgetful"')

    def agrees_with_the_built_in_register(self, option, seeds):
        for seed in range(seeds):
            self.write(f'random/{seed}.jsonl', random_register_history(seed))
        own, built_in = (json.loads(self.sh(f'faultline check random/* --json {model}', 1))
                         for model in (option, '--model cas-register'))
        self.assertEqual([one['verdict'] for one in own], [one['verdict'] for one in built_in])
        self.assertEqual({one['verdict'] for one in own}, {'valid', 'invalid'})

    def starter_works(self, language, seeds):
        printed = self.sh(f'faultline init "my kv" --model {language}').splitlines()[-1]
        options = printed.partition(' run ')[2]
        self.agrees_with_the_built_in_register(options[options.index('--model-program'):], seeds)
        self.assertEqual(self.valid(options + ' --concurrency 3 --nemesis none', 1)['model'], 'program')
        self.edit('my kv/system.toml', '"server.py"', '"server.py", "--cache"')
        self.expect(f'faultline run {options} --concurrency 3 --keys 1 --nemesis none --rate 100/s --time-limit 2s', 1,
                    'but the model returns')

    def test_python_starter_agrees_with_the_built_in_register_and_finds_a_cache(self):
        self.starter_works('python', 20)

    def test_go_starter_agrees_with_the_built_in_register_and_finds_a_cache(self):
        self.environment |= go_caches()
        self.starter_works('go', 10)

    def test_the_job_queue_passes_its_control_and_finds_forgotten_claims(self):
        options = self.job_queue()
        self.assertLessEqual(self.read('jobs/model.py').count('\n'), 42)
        self.valid(options, 2)
        self.assertEqual({event['f'] for event in self.history() if event['type'] == 'ok'} - {'start-kill', 'stop-kill', 'heal-all'},
                         {'submit', 'claim', 'finish', 'owners'})
        self.plant_bug()
        self.expect(f'faultline run {options} --rate 100/s --time-limit 2s', 1, r'but the model returns .* in the state \{"owners"')
        self.assertRegex(self.read('runs/latest/report.html'), r'Longest legal prefix(.|\n)*waiting.{1,20}\[.{1,8}job\d+')
        self.expect('faultline verify runs/latest runs/latest/certificate.json --model-program "python3 jobs/model.py"', 0, 'confirmed')

    def test_slow_a_finding_is_replayed_shrunk_and_bundled_from_elsewhere(self):
        options = self.job_queue()
        self.plant_bug()
        self.sh(f'faultline run {options} --rate 100/s --time-limit 2s', 1)
        repeated = self.sh('cd runs; faultline shrink latest', 1).splitlines()[-1].removeprefix('repro:')
        self.sh(f'cd /; {repeated}', 1)
        self.sh('cd runs; faultline report latest', 1)
        self.expect('cd runs; faultline replay latest --tries 3 --out ../again', 1, 'recurred')
        self.expect('cd runs; faultline shrink latest --faults --candidates 2', 1, '1 of 1 faults? remain')
        self.sh('faultline bundle runs/latest --out finding --replace; mv jobs fixed')
        self.assertIn(f'{self.folder}/finding/system/model.py', self.read('finding/summary.md'))
        self.expect('mv finding moved; cd moved; faultline replay . --tries 3', 1, 'recurred')
        self.edit('fixed/system.toml', ', "--forgetful"', '')
        self.sh('faultline replay moved --system fixed/system.toml --tries 1')

    def test_slow_a_bundle_of_a_built_in_workload_replays_without_the_program_that_it_did_not_use(self):
        self.sh('faultline init kv --model python')
        self.write('kv/main.py', 'import runpy\nrunpy.run_module("model", run_name="__main__")\n')
        self.write('kv/system.toml', 'model = ["python3", "main.py"]\n' + self.read('kv/system.toml'))
        self.edit('kv/system.toml', '"server.py"', '"server.py", "--cache"')
        run = 'faultline run --system kv --workload register --concurrency 3 --keys 1 --nemesis none --rate 100/s --time-limit 2s'
        self.sh(run, 1)
        self.sh('faultline bundle runs/latest --out finding; rm kv/model.py')
        self.assertFalse((self.folder / 'finding/system/model.py').exists())
        self.expect('faultline replay finding --tries 3', 1, 'recurred')
        self.expect(run, 3, 'No module named model')

    def test_slow_a_hunt_finds_forgotten_claims(self):
        self.job_queue()
        self.plant_bug()
        self.expect(f'faultline hunt {JOBS} --nemesis kill --time-limit 3s --parallel 1 --budget 30s --out hunt', 1, 'No order of the operations explains the answers')
        self.sh('grep -q "but the model returns" hunt/findings/*/report.html')  # the terminal cuts a long sentence

    def test_a_system_of_one_object_gets_one_key_and_no_unrecorded_change(self):
        self.job_queue()
        self.edit('jobs/model.py', "'operations': OPERATIONS", "'operations': OPERATIONS, 'keyed': False")
        self.edit('jobs/server.py', "    if f == 'submit':", "    key = 'the only one'\n    if f == 'submit':")
        self.assertEqual(self.valid(f'{JOBS} --concurrency 3 --nemesis none', 2)['keys'], 1)

    def test_the_starter_gives_the_same_verdicts_when_it_merges_states(self):
        self.register()
        self.edit('kv/model.py', 'PREVIEW = False', 'PREVIEW = True')
        overlapping = [{'type': kind, 'process': n, 'f': 'write', 'value': n} for kind in ('invoke', 'ok') for n in (1, 2, 3)]
        writes = ''.join(json.dumps(event) + '\n' for event in overlapping)
        self.write('first.jsonl', writes + events(('cas', [1, 4], [1, 4]), ('read', None, 4)))
        self.write('both.jsonl', writes + events(('read', None, 1), ('read', None, 2)))
        self.expect(f'faultline check first.jsonl {REGISTER}', 0, 'Linearizable')
        self.expect(f'faultline check both.jsonl {REGISTER}', 1, 'Not linearizable')
        self.edit('kv/model.py', 'in seen else', 'not in seen else')
        self.expect(f'faultline check first.jsonl {REGISTER}', 3, 'merges states wrongly')

    def test_a_model_that_fails_gives_an_error_and_no_verdict(self):
        self.register()
        right = self.read('kv/model.py')
        for mistake, message in {
            '1 / 0': r'exited with status 1 .*ZeroDivisionError.* request: .*"f":"read"',
            '__import__("os").kill(__import__("os").getpid(), 9)': 'was killed by signal 9',
            'print("reading")': 'not a JSON object .* answer: reading .* standard error',
            'state = random.random()': 'answered one request in two ways',
        }.items():
            self.write('kv/model.py', right.replace("        return {'result'", f"        {mistake}\n        return {{'result'"))
            self.expect(f'faultline check h.jsonl {REGISTER} --certificate c.json', 3, message)
            self.assertNotIn('inearizable', self.said)
            self.assertFalse((self.folder / 'c.json').exists())
        self.expect('faultline check h.jsonl --model-program ./missing', 3, 'cannot start ./missing: No such file')
        self.write('kv/model.py', right.replace("random.Random(asked['seed'])", 'random.Random()'))
        self.expect(f'faultline run --system kv {REGISTER}', 3, 'answered one request in two ways .*"propose"')

    def test_a_model_that_hangs_does_not_outlast_the_time_limit(self):
        self.register()
        self.expect('faultline check h.jsonl --model-program "sh -c \'sleep 600; true\'" --time-limit 1s', 2, 'waited for the model program')

    def test_slow_a_model_that_hangs_gives_an_error(self):
        self.register()
        self.edit('kv/model.py', "        return {'result'", "        input()\n        return {'result'")
        self.expect(f'faultline check h.jsonl {REGISTER}', 3, 'did not answer within 10 s')

    def test_verify_starts_only_the_model_that_its_command_line_names(self):
        self.register()
        self.edit('kv/model.py', 'for line in', 'open("started", "w").close()\nfor line in')
        self.sh(f'faultline check h.jsonl {REGISTER} --certificate c.json; rm started')
        self.expect('faultline verify h.jsonl c.json', 64, 'made with a model program')
        self.assertFalse((self.folder / 'started').exists())
        self.expect(f'faultline verify h.jsonl c.json {REGISTER}', 0, 'confirmed')
        self.sh('faultline check h.jsonl --certificate built-in.json')
        self.expect(f'faultline verify h.jsonl built-in.json {REGISTER}', 64, 'made with the model register')

    def test_what_does_not_go_with_a_model_program_is_refused(self):
        self.register()
        self.sh('faultline init web --client http')
        self.write('swap.py', self.read('kv/model.py').replace("'cas'", "'swap'"))
        self.write('other.jsonl', events(('write', 1, 1), ('swap', 2, 1)))
        for command, message in {
            f'check other.jsonl {REGISTER}': 'other.jsonl:3: error: the model program does not support swap',
            f'check h.jsonl {REGISTER} --model kv': '--model cannot be used with --model-program',
            f'check h.jsonl {REGISTER} --initial 1': '--initial cannot be used with --model-program',
            'check h.jsonl --model program': 'requires --model-program',
            'check h.jsonl --model-program "python3 \'kv"': 'a quote is not closed',
            f'run {REGISTER}': 'requires --system',
            f'run --system kv {REGISTER} --online': '--online cannot be used',
            f'run --system kv {REGISTER} --workload set': '--workload cannot be used',
            'run --system kv --workload program': 'requires --model-program',
            'run --system web --model-program "python3 swap.py"': 'the model program proposes swap',
        }.items():
            self.expect('faultline ' + command, 64, message)
