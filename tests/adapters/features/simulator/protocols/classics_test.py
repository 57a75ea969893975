"""The classical protocols hold, and their mistakes are found. tests/bench/protocols does the same with many more seeds."""
import json
import re
import tomllib

from as_a_user import ROOT, AsAUser

MISTAKES = tomllib.loads((ROOT / 'tests/adapters/features/simulator/protocols/mistakes.toml').read_text())


class Classics(AsAUser):
    def test_each_protocol_holds(self):
        for protocol in MISTAKES:
            with self.subTest(protocol):
                self.sh(f'faultline sim --target {protocol} --seeds 1..20')

    def test_each_mistake_fails_in_a_seed_that_the_protocol_passes(self):
        for protocol, mistakes in MISTAKES.items():
            for name, mistake in mistakes.items():
                with self.subTest(f'{protocol}.{name}'):
                    self.sh(f'faultline-mistakes sim --target {protocol}.{name} --seeds {mistake["seed"]} {mistake.get("faults", "")}', 1)
                    self.sh(f'faultline sim --target {protocol} --seeds {mistake["seed"]} {mistake.get("faults", "")}')
                    self.assertIn(f'`{name}`', (ROOT / 'docs/simulation/simulator.md').read_text())

    def test_what_theory_predicts_is_named_as_such_and_repeats(self):
        section = (ROOT / 'docs/simulation/simulator.md').read_text().partition('### What theory predicts')[2]
        commands = re.findall(r'^faultline sim .*# exit 1', section, re.M)
        self.assertEqual(len(commands), 6)
        for command in commands:
            self.expect(command, 1, '[Ee]xpected')
            self.sh('faultline replay runs/latest', 1)

    def test_a_run_is_only_replayed_by_a_program_that_has_its_target(self):
        self.sh('faultline-mistakes sim --target swim.never-refutes --seeds 1..100', 1)
        self.expect('faultline replay runs/latest', 64, "does not simulate 'swim.never-refutes'")

    def test_decisions_are_judged_in_recorded_histories(self):
        for model, code, operations in [
            ('consensus', 0, [('propose', 1, 1), ('propose', 2, 1), ('learn', None, None), ('learn', None, 1)]),
            ('consensus', 1, [('propose', 1, 1), ('propose', 2, 2)]),
            ('consensus', 1, [('propose', 1, 3)]),
            ('atomic-commit', 0, [('vote', [True, True], 'abort'), ('decision', None, 'abort')]),
            ('atomic-commit', 1, [('vote', [True, False], 'commit')]),
            ('atomic-commit', 1, [('vote', [True, True], 'commit'), ('decision', None, 'abort')]),
        ]:
            self.write('h.jsonl', ''.join(json.dumps({'type': kind, 'process': 0, 'f': f, 'value': value}) + '\n'
                                          for f, asked, told in operations for kind, value in (('invoke', asked), ('ok', told))))
            self.sh(f'faultline check h.jsonl --model {model}', code)
