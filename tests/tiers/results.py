"""Reads the results of ctest, and prints their summary."""
import re
import xml.etree.ElementTree as ElementTree
from dataclasses import dataclass
from pathlib import Path

from table import TABLE, matcher

# How GoogleTest, unittest and the scripts print why they skip.
SKIP_REASON = re.compile(r": Skipped\n(.+)|\bskipped ['\"](.+)['\"]$|^skipped: (.+)", re.M)
SLOWEST = 10


@dataclass
class Result:
    name: str
    status: str  # passed, failed or skipped
    output: str
    seconds: float

    @property
    def skip_reason(self) -> str:
        found = SKIP_REASON.search(self.output)
        return found[found.lastindex or 0] if found else 'no reason was given'


def read_results(junit: Path) -> list[Result]:
    results = []
    for case in ElementTree.fromstring(junit.read_text(errors='replace')).iter('testcase'):
        # ctest also marks as skipped a test that it could not start.
        skipped = any(mark.get('message', '').startswith('SKIP_') for mark in case.iter('skipped'))
        status = 'skipped' if skipped else 'passed' if case.get('status') == 'run' else 'failed'
        results.append(Result(case.get('name', ''), status, case.findtext('system-out', ''), float(case.get('time', 0))))
    return results


def report(results: list[Result], accepted: list[dict[str, str]], strict: bool) -> bool:
    """Prints the slowest tests, the skips, and the failures last, where a CI log keeps them. False: the run fails."""
    print('the slowest tests:')
    for result in sorted(results, key=lambda result: -result.seconds)[:SLOWEST]:
        print(f'{result.seconds:7.1f} s  {result.name}')
    unexpected = 0
    for result in results:
        if result.status == 'skipped':
            expected = any(matcher([skip['tests']]).match(result.name) and skip['reason'] in result.skip_reason for skip in accepted)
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
