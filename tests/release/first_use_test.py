"""The two smaller programs that ./faultline builds for a first `check` and a first `run`."""
from as_a_user import ROOT, AsAUser


class FirstUse(AsAUser):
    def test_known_histories_get_their_verdicts_and_certificates(self):
        histories = sorted((ROOT / 'tests/mutants/histories').glob('*.jsonl'))
        self.assertTrue(histories)
        for history in histories:
            with self.subTest(history.name):
                name, *level, model = history.stem.split('.')
                options = f'--model {model} --certificate proof.json' + ''.join(f' --consistency {one}' for one in level)
                self.sh(f'faultline-check check {history} {options}', 0 if name.startswith('good-') else 1)
                self.expect(f'faultline-check verify {history} proof.json', 0, 'confirmed')

    def test_a_run_of_raftd_is_valid_and_has_its_report(self):
        self.sh('faultline-core run --nemesis none --time-limit 1s --rate 50/s --operation-timeout 20s; test -s runs/latest/report.html')
