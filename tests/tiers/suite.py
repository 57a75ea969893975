"""Builds and runs one tier of the tests; tests/run is its command line, and tiers.toml says what each tier holds.

Exit codes: 0 passed, 1 a test failed or was skipped unexpectedly, 3 the build failed, 64 usage.
"""
import argparse
import fcntl
import os
import re
import subprocess
import sys
import time
from collections.abc import Callable, Iterable
from dataclasses import dataclass, field
from pathlib import Path
from typing import NoReturn

from affected import affected_tests, is_below
from needs import EVERYTHING, Test, default_targets, list_tests
from results import Result, read_results, report
from table import TABLE, Table
from units import ROOT

FAILED, BROKEN, USAGE = 1, 3, 64
NINJA_STEP = re.compile(r'\[(\d+)/(\d+)\] ')
CTEST_RESULT = re.compile(r' *(\d+)/(\d+) Test +#\d+: ')
SECONDS_BETWEEN_PROGRESS = 30
# With these options of ctest, its own output is what the user asks for.
VERBOSE = {'-V', '-VV', '--verbose', '--extra-verbose', '-N', '--show-only', '--print-labels'}


@dataclass
class Stage:
    """The tests of a tier that run in one build."""
    preset: str
    select: Callable[[list[Test]], Iterable[Test]]
    builds_everything: bool = False
    fewer_cases: bool = False
    packages: list[str] = field(default_factory=list)
    unbuilt: list[str] = field(default_factory=list)  # programs that none of its tests needs

    @property
    def directory(self) -> Path:
        return ROOT / 'build' / self.preset


def stop(code: int, message: str) -> NoReturn:
    print(f'tests/run: {message}', file=sys.stderr)
    sys.exit(code)


def git(*words: str) -> str | None:
    done = subprocess.run(['git', '-c', 'safe.directory=*', *words], cwd=ROOT, capture_output=True, text=True, check=False)
    return done.stdout if done.returncode == 0 else None


def changed_paths(base: str) -> list[str]:
    """Without a base, the changes that the upstream branch does not have, or else those that are not committed."""
    base = base or (git('merge-base', 'HEAD', '@{upstream}') or 'HEAD').strip()
    changed = git('diff', '--name-only', '--no-renames', '-z', f'{base}^{{commit}}', '--')
    if changed is None:
        stop(USAGE, f'--changed: {base} is not a commit of this checkout; fetch it, name another, or use --all')
    return [path for path in (changed + (git('ls-files', '--others', '--exclude-standard', '-z') or '')).split('\0') if path]


def changed_stages(table: Table, base: str) -> list[Stage]:
    changed = changed_paths(base)

    def touches(paths: list[str]) -> bool:
        return any(is_below(name, paths) for name in changed)

    chosen = {name: group for name, group in table.slow.items() if touches(group.paths + table.common)}
    print(f'tests/run: {len(changed)} files changed; slow groups: {", ".join(chosen) or "none"}', flush=True)

    def affected(tests: list[Test], preset: str) -> set[Test]:
        return {test for test in affected_tests(tests, changed, ROOT / 'build' / preset, table.only_tests_read) if not table.is_slow(test.name)}

    def select_quick(tests: list[Test]) -> set[Test]:
        listed = {test for test in tests if any(test.name in group for group in (*chosen.values(), table.any_change))}
        return listed | {test for test in affected(tests, 'quick') if not (table.is_check(test.name) and test.name in table.sanitized)}

    def select_sanitized(tests: list[Test]) -> set[Test]:
        return {test for test in affected(tests, 'sanitized-core') if test.name in table.sanitized}

    stages = [Stage('quick', select_quick, fewer_cases=True)]
    if touches(table.sanitized.paths):
        stages.append(Stage('sanitized-core', select_sanitized, packages=table.sanitized.packages))
    return stages


def stages_of(table: Table, arguments: argparse.Namespace) -> list[Stage]:
    def named(is_wanted: Callable[[str], bool]) -> Callable[[list[Test]], list[Test]]:
        return lambda tests: [test for test in tests if is_wanted(test.name)]

    if arguments.all:
        return [Stage('sanitized', list, builds_everything=True)]
    if arguments.changed is not None:
        return changed_stages(table, arguments.changed)
    if arguments.checks:
        return [Stage('quick', named(lambda name: table.is_check(name) and name not in table.sanitized), builds_everything=True),
                Stage('sanitized-core', named(lambda name: name in table.sanitized and not table.is_slow(name)),
                      packages=table.sanitized.packages)]
    return [Stage('quick', named(lambda name: not table.is_slow(name) and not table.is_check(name)), builds_everything=True, fewer_cases=True,
                  unbuilt=table.built_by_checks)]


def run_quietly(command: list[str], step: re.Pattern[str], activity: str) -> tuple[int, str]:
    """Shows the lines that match `step` as progress, and a failed test at once. Returns the status and the other lines."""
    others = []
    shown = time.monotonic()
    with subprocess.Popen(command, cwd=ROOT, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True, errors='replace') as child:
        assert child.stdout is not None
        for line in child.stdout:
            counted = step.match(line)
            if not counted:
                others.append(line)
            elif '***' in line and '***Skipped' not in line:
                print(re.sub(r'\.{3,}', '', line.strip()), flush=True)
            elif time.monotonic() - shown >= SECONDS_BETWEEN_PROGRESS:
                shown = time.monotonic()
                print(f'tests/run: {activity}, {counted[1]} of {counted[2]}', flush=True)
    return child.returncode, ''.join(others)


def run_cmake(*words: str) -> None:
    code, output = run_quietly(['cmake', *words], NINJA_STEP, 'building')
    if code != 0:
        print(output, flush=True)
        stop(BROKEN, f'`cmake {" ".join(words)}` failed')


def build(stage: Stage, table: Table, arguments: argparse.Namespace) -> None:
    """Installs and builds what the selected tests need."""
    run_cmake('--preset', stage.preset, '-DFAULTLINE_TESTS=ON')
    known = list_tests(ROOT, stage.directory)
    pattern = arguments.tests_regex or re.compile('')
    tests = [test for test in stage.select(known) if pattern.search(test.name)]
    # ctest would not list the tests of such a program, so they would be left out unnoticed.
    if lost := [test.name for test in tests if test.targets and test.targets.issubset(stage.unbuilt)]:
        stop(BROKEN, f'{lost[0]} needs a program of built-by-checks; add the test to a group of {TABLE}')
    targets = {target for test in tests for target in test.targets}
    # A pattern that matches no known name may mean the parameter of a test.
    is_unknown = not any(pattern.search(test.name) for test in known)
    if is_unknown or EVERYTHING in targets or (stage.builds_everything and not arguments.tests_regex):
        targets = {EVERYTHING}
    packages = {package for group in table.groups if any(test.name in group for test in tests) for package in group.packages}
    if subprocess.run(['.ci/install', 'test', *sorted(packages), *stage.packages], cwd=ROOT, check=False).returncode != 0:
        stop(BROKEN, 'the packages could not be installed')
    names = ', '.join(sorted(Path(target).name for target in targets.difference(stage.unbuilt)))
    if EVERYTHING in targets and stage.unbuilt:
        targets = default_targets(stage.directory)
    targets.difference_update(stage.unbuilt)
    if targets:
        jobs = subprocess.run(['.ci/jobs'], cwd=ROOT, capture_output=True, text=True, check=True).stdout.strip()
        print(f'tests/run: building {names} in build/{stage.preset}', flush=True)
        run_cmake('--build', '--preset', stage.preset, '--parallel', jobs, '--target', *sorted(targets))


def numbered_tests(preset: str, filters: list[str]) -> list[tuple[str, str]]:
    """The number and the name of each test that passes these options of ctest."""
    listed = subprocess.run(['ctest', '--preset', preset, '--show-only', *filters], cwd=ROOT, capture_output=True, text=True,
                            errors='replace', check=False)
    if listed.returncode != 0:
        stop(FAILED, f'ctest cannot list the tests:\n{listed.stderr}')
    return re.findall(r'^ *Test +#(\d+): (.+)', listed.stdout, re.M)


def selected_numbers(stage: Stage, arguments: argparse.Namespace) -> list[str]:
    """ctest gets numbers, because it takes only one pattern, of limited length."""
    selected = {test.name for test in stage.select(list_tests(ROOT, stage.directory))}
    filters = {'-R': arguments.tests_regex and arguments.tests_regex.pattern, '-E': '|'.join(arguments.exclude_regex),
               '-L': arguments.label_regex, '-LE': arguments.label_exclude}
    words = [word for option, value in filters.items() if value for word in (option, value)]
    if words:  # these change the numbers
        selected &= {name for _, name in numbered_tests(stage.preset, words)}
    return [number for number, name in numbered_tests(stage.preset, []) if name in selected]


def run_tests(stage: Stage, numbers: list[str], for_ctest: list[str]) -> tuple[int, list[Result]]:
    junit = stage.directory / 'junit.xml'
    junit.unlink(missing_ok=True)
    # Two slots for each core: a test that computes takes two of them (see .cmake/FaultlineRoom.cmake).
    ctest = ['env', f'FL_FEWER_CASES={int(stage.fewer_cases)}',
             'ctest', '--preset', stage.preset, '--parallel', str(2 * len(os.sched_getaffinity(0))), '--no-tests=error',
             '--output-junit', str(junit), '-I', ','.join(['0', '0', '0', *numbers]), *for_ctest]
    if VERBOSE.isdisjoint(word.partition('=')[0] for word in for_ctest):
        code, output = run_quietly(ctest, CTEST_RESULT, 'testing')
    else:
        code, output = subprocess.run(ctest, cwd=ROOT, check=False).returncode, ''
    results = read_results(junit) if junit.exists() else []
    if not results:  # ctest only listed the tests, or refused its arguments
        print(output, end='')
    elif code != 0:
        print(f'tests/run: the whole output is in build/{stage.preset}/Testing/Temporary/LastTest.log')
    return code, results


def parse_arguments() -> tuple[argparse.Namespace, list[str]]:
    parser = argparse.ArgumentParser(add_help=False, allow_abbrev=False, exit_on_error=False)
    tier = parser.add_mutually_exclusive_group()
    tier.add_argument('--all', action='store_true')
    tier.add_argument('--checks', action='store_true')
    tier.add_argument('--changed', nargs='?', const='')
    parser.add_argument('-E', '--exclude-regex', action='append', default=[])  # ctest keeps only one
    parser.add_argument('-R', '--tests-regex', type=re.compile)
    parser.add_argument('-L', '--label-regex')
    parser.add_argument('-LE', '--label-exclude')
    parser.add_argument('--lint-since')
    try:
        return parser.parse_known_args()
    except (argparse.ArgumentError, re.error) as error:
        stop(USAGE, f'{error}; see tests/run --help')


def main() -> int:
    arguments, for_ctest = parse_arguments()
    if since := arguments.lint_since or arguments.changed:
        os.environ['FL_LINT_SINCE'] = since
    table = Table()
    strict = os.geteuid() == 0 and os.environ.get('CI', '').lower() not in ('', '0', 'false')
    codes, results = [], []
    for stage in stages_of(table, arguments):
        stage.directory.mkdir(parents=True, exist_ok=True)
        with open(stage.directory / '.lock', 'w') as lock:  # the launcher may be building there
            fcntl.flock(lock, fcntl.LOCK_EX)
            build(stage, table, arguments)
        if strict and stage.builds_everything and not stage.unbuilt and not arguments.tests_regex:
            if stale := table.stale_entries([name for _, name in numbered_tests(stage.preset, [])]):
                stop(FAILED, f'{TABLE} names tests or paths that do not exist: {", ".join(stale)}')
        if numbers := selected_numbers(stage, arguments):
            code, of_stage = run_tests(stage, numbers, for_ctest)
            codes.append(code)
            results += of_stage
    if not codes:
        stop(FAILED, f'No tests were found in this tier; {TABLE} lists those of the others')
    accepted = [skip for skip in table.accepted_skips if 'unless' not in skip or skip['unless'] not in os.environ]
    passed = not results or report(results, accepted, strict)
    return 0 if passed and not any(codes) else FAILED


if __name__ == '__main__':
    try:
        sys.exit(main())
    except KeyboardInterrupt:
        sys.exit(130)
