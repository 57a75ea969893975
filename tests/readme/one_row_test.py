#!/usr/bin/env python3
"""A workload and an option are each a line in a table: adds them, builds the program, and uses both wherever they belong.

The option also needs a stage that returns it. It has the name of an option of `shrink`, because a new name gives Request
a new field, and only the patched files are compiled here.

usage: one_row_test.py ROOT BUILD
"""
import json
import os
import subprocess
import sys
import tempfile
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[1] / 'mutants'))
from building import Builder  # noqa: E402
from patches import Hunk, Mutant  # noqa: E402

TABLE = 'constexpr WorkloadRow workload_rows[] = {'
ROW = '{{"guest-list", "set", "guests who sign in", Objects::sets}, use_sets},'
SECTION = '      heading("The clients"),'
USED = '                     asked.landmarks,'
OPTION = '{"candidates", number, "N", "", "number of guests", "", usual, hunt_and_suite},'


def main():
    root, build = (Path(name).resolve() for name in sys.argv[1:3])
    patch = Mutant(name='row', path=Path(__file__), kind='', section='', breaks='', detectors=[], real='', preset='', budget=0, options={},
                   files={'workloads/workload.cpp': [Hunk(1, [TABLE], [TABLE, ROW])],
                          'adapters/options/option_tables.cpp': [Hunk(1, [SECTION], [SECTION, OPTION])],
                          'adapters/configure/check.cpp': [Hunk(1, [USED], [USED, 'asked.candidates,'])]})
    program = Builder(root, build, jobs=1, quick=True).build('faultline', patch)
    with tempfile.TemporaryDirectory() as folder:
        environment = {**os.environ, 'FAULTLINE_STATE': f'{folder}/state', 'PATH': f'{build}/bin:{os.environ["PATH"]}'}

        def said(*words, codes=(0,)):
            ended = subprocess.run([program, *words], cwd=folder, env=environment, stdout=subprocess.PIPE, text=True)
            assert ended.returncode in codes, (words, ended.returncode)
            return ended.stdout

        for words in (['run', '--help'], ['sim', '--help'], ['--man'], ['--completion', 'bash'], ['--completion', 'fish']):
            assert 'guest-list' in said(*words), words
        assert 'none failed' in said('sim', '--workload', 'guest-list', '--seeds', '1..2', '--nemesis', 'none')
        for target in ('raft', 'redis'):
            verdict = json.loads(said('run', '--target', target, '--workload', 'guest-list', '--nemesis', 'none', '--time-limit', '2s',
                                      '--operation-timeout', '20s', '--json'))
            assert (verdict['verdict'], verdict['model'], verdict['workload']) == ('valid', 'set', 'guest-list'), verdict

        for words in (['run', '--help'], ['hunt', '--help'], ['suite', '--help-all']):
            assert '--candidates' in said(*words), words
        for words in (['--man'], ['--completion', 'fish'], ['reference', 'options']):
            assert 'number of guests' in said(*words), words
        unpatched = subprocess.check_output([build / 'bin/faultline', '--completion', 'bash'], text=True)
        assert said('--completion', 'bash').count('--candidates') > unpatched.count('--candidates')
        said('run', '--candidates', '7', '--nemesis', 'none', '--time-limit', '1s', '--operation-timeout', '20s')
        assert 'candidates = 7' in Path(folder, 'runs/latest/run.toml').read_text()
        said('hunt', '--candidates', '7', '--time-limit', '1s', '--budget', '1s', '--parallel', '1', '--out', 'hunt', codes=(0, 2))
        assert '"candidates":"7"' in Path(folder, 'hunt/results.jsonl').read_text()
        said('suite', '--candidates', '7', '--budget', '1us', '--shard', '1/1', '--out', 'suite', codes=(2,))
        assert '--candidates 7' in Path(folder, 'suite/shard.json').read_text()


if __name__ == '__main__':
    main()
