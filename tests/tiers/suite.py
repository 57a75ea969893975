"""Builds and runs one tier of the tests; tests/run is its command line, and tiers.toml says which tests are slow.

Exit codes: 0 passed, 1 a test failed or was skipped unexpectedly, 3 the build failed, 64 usage.
"""
import argparse
import os
import re
import subprocess
import sys
import time
import tomllib
import xml.etree.ElementTree as ElementTree
from dataclasses import dataclass, field
from pathlib import Path
from typing import NoReturn

from needs import EVERYTHING, needed_targets

ROOT = Path(__file__).resolve().parents[2]
TABLE = 'tests/tiers/tiers.toml'
FAILED, BROKEN, USAGE = 1, 3, 64
# How GoogleTest, unittest and the scripts print why they skip.
SKIP_REASON = re.compile(r": Skipped\n(.+)|\bskipped ['\"](.+)['\"]$|^skipped: (.+)", re.M)
NINJA_STEP = re.compile(r'\[(\d+)/(\d+)\] ')
CTEST_RESULT = re.compile(r' *(\d+)/(\d+) Test +#\d+: ')
SECONDS_BETWEEN_PROGRESS = 30
# With these options of ctest, its own output is what the user asks for.
VERBOSE = {'-V', '-VV', '--verbose', '--extra-verbose', '-N', '--show-only', '--print-labels'}


@dataclass
class Group:
    """Slow tests, the paths whose change selects them, and the groups of .ci/packages that they need."""
    tests: list[str]
    paths: list[str]
    packages: list[str] = field(default_factory=list)


@dataclass
class Result:
    name: str
    status: str  # passed, failed or skipped
    output: str

    @property
    def skip_reason(self) -> str:
        found = SKIP_REASON.search(self.output)
        return found[found.lastindex or 0] if found else 'no reason was given'


def stop(code: int, message: str) -> NoReturn:
    print(f'tests/run: {message}', file=sys.stderr)
    sys.exit(code)


def regex(patterns: list[str]) -> str:
    """Matches a whole test name; `*` stands for any text. CMake reads it too, and limits the number of parentheses."""
    return '|'.join('^' + '.*'.join(map(re.escape, pattern.split('*'))) + '$' for pattern in patterns)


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


def touches(changed: list[str], paths: list[str]) -> bool:
    return any(Path(name).is_relative_to(path) for name in changed for path in paths)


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


def build(preset: str, packages: set[str], pattern: re.Pattern[str] | None) -> None:
    if subprocess.run(['.ci/install', 'test', *sorted(packages)], cwd=ROOT, check=False).returncode != 0:
        stop(BROKEN, 'the packages could not be installed')
    run_cmake('--preset', preset)
    targets = sorted(needed_targets(ROOT, ROOT / 'build' / preset, pattern)) if pattern else [EVERYTHING]
    if targets:
        jobs = subprocess.run(['.ci/jobs'], cwd=ROOT, capture_output=True, text=True, check=True).stdout.strip()
        print(f'tests/run: building {", ".join(Path(target).name for target in targets)} in build/{preset}', flush=True)
        run_cmake('--build', '--preset', preset, '--parallel', jobs, '--target', *targets)


def read_results(junit: Path) -> list[Result]:
    results = []
    for case in ElementTree.fromstring(junit.read_text(errors='replace')).iter('testcase'):
        # ctest also marks as skipped a test that it could not start.
        skipped = any(mark.get('message', '').startswith('SKIP_') for mark in case.iter('skipped'))
        status = 'skipped' if skipped else 'passed' if case.get('status') == 'run' else 'failed'
        results.append(Result(case.get('name', ''), status, case.findtext('system-out', '')))
    return results


def report(results: list[Result], accepted: list[dict[str, str]], strict: bool) -> bool:
    """Prints the skips with their reasons, and the failures last, where a CI log keeps them. False: the run fails."""
    unexpected = 0
    for result in results:
        if result.status == 'skipped':
            expected = any(re.match(regex([skip['tests']]), result.name) and skip['reason'] in result.skip_reason for skip in accepted)
            unexpected += strict and not expected
            print(f'{"UNEXPECTED SKIP" if strict and not expected else "skipped"} {result.name}: {result.skip_reason}')
    for result in results:
        if result.status == 'failed':
            print(f'FAILED {result.name}', *result.output.splitlines()[-100:], sep='\n  ')
    passed, skipped, failed = (sum(result.status == status for result in results) for status in ('passed', 'skipped', 'failed'))
    print(f'{passed} passed, {skipped} skipped, {failed} failed')
    if unexpected:
        print(f'As root in CI a test may skip only as {TABLE} lists: provide what the test needs, or add the skip there.')
    return not failed and not unexpected


def stale_entries(groups: list[Group], preset: str) -> list[str]:
    """Patterns that match no test, and paths that do not exist: --changed would miss what was renamed."""
    listed = subprocess.run(['ctest', '--preset', preset, '--show-only'], cwd=ROOT, capture_output=True, text=True, check=True).stdout
    names = '\n'.join(re.findall(r'^ *Test +#\d+: (.+)', listed, re.M))
    return [*(pattern for group in groups for pattern in group.tests if not re.search(regex([pattern]), names, re.M)),
            *(path for group in groups for path in group.paths if not (ROOT / path).exists())]


def main() -> int:
    parser = argparse.ArgumentParser(add_help=False, allow_abbrev=False, exit_on_error=False)
    tier = parser.add_mutually_exclusive_group()
    tier.add_argument('--all', action='store_true')
    tier.add_argument('--changed', nargs='?', const='')
    parser.add_argument('-E', '--exclude-regex', action='append', default=[])  # ctest keeps only one
    parser.add_argument('-R', '--tests-regex', type=re.compile)
    parser.add_argument('--lint-since')
    try:
        arguments, for_ctest = parser.parse_known_args()
    except (argparse.ArgumentError, re.error) as error:
        stop(USAGE, f'{error}; see tests/run --help')
    if arguments.tests_regex:
        for_ctest += ['-R', arguments.tests_regex.pattern]
    if since := arguments.lint_since or arguments.changed:
        os.environ['FL_LINT_SINCE'] = since

    table = tomllib.loads((ROOT / TABLE).read_text())
    groups = {name: Group(**group) for name, group in table['slow'].items()}
    changed = [] if arguments.changed is None else changed_paths(arguments.changed)
    chosen = [name for name, group in groups.items() if arguments.all or touches(changed, group.paths + table['common'])]
    if arguments.changed is not None:
        print(f'tests/run: {len(changed)} files changed; slow groups: {", ".join(chosen) or "none"}', flush=True)
    preset = 'sanitized' if arguments.all else 'dev'
    build(preset, {package for name in chosen for package in groups[name].packages}, arguments.tests_regex)

    strict = os.geteuid() == 0 and os.environ.get('CI', '').lower() not in ('', '0', 'false')
    if strict and not arguments.tests_regex and (stale := stale_entries(list(groups.values()), preset)):
        stop(FAILED, f'{TABLE} names tests or paths that do not exist: {", ".join(stale)}')
    excluded = [regex(group.tests) for name, group in groups.items() if name not in chosen] + arguments.exclude_regex
    junit = ROOT / 'build' / preset / 'junit.xml'
    junit.unlink(missing_ok=True)
    # Two slots for each core: a test that computes takes two of them (see .cmake/FaultlineRoom.cmake).
    ctest = ['ctest', '--preset', preset, '--parallel', str(2 * len(os.sched_getaffinity(0))), '--no-tests=error',
             '--output-junit', str(junit), *(['-E', '|'.join(excluded)] if excluded else []), *for_ctest]
    if VERBOSE.isdisjoint(word.partition('=')[0] for word in for_ctest):
        code, output = run_quietly(ctest, CTEST_RESULT, 'testing')
    else:
        code, output = subprocess.run(ctest, cwd=ROOT, check=False).returncode, ''
    results = read_results(junit) if junit.exists() else []
    if not results:  # ctest only listed the tests, found none, or refused its arguments
        print(output, end='')
        return FAILED if code else 0
    if code != 0:
        print(f'tests/run: the whole output is in build/{preset}/Testing/Temporary/LastTest.log')
    accepted = [skip for skip in table['accepted-skip'] if 'unless' not in skip or skip['unless'] not in os.environ]
    return 0 if report(results, accepted, strict) and code == 0 else FAILED


if __name__ == '__main__':
    try:
        sys.exit(main())
    except KeyboardInterrupt:
        sys.exit(130)
