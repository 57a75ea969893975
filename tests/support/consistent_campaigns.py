"""Checks that the files of a suite, hunt or campaign agree with each other."""
import html
import json
import os
import pathlib
import re
import xml.etree.ElementTree as ET
from collections.abc import Iterator
from typing import Any

PAGES = ('summary.md', 'index.html', 'junit.xml')


def problems(directory: pathlib.Path | str) -> list[str]:
    """The contradictions in all results below the directory. A result that lacks a file is skipped."""
    found = []
    for folder, _, names in os.walk(directory):
        for name, check in (('suite.json', suite_problems), ('campaign.json', campaign_problems)):
            if {name, *PAGES} <= set(names):
                result = Result(pathlib.Path(folder), name)
                found += [f'{folder}: {problem}' for problem in (*common_problems(result), *check(result))]
        if set(names) == {'summary.md', 'verdict.json'}:
            found.append(f'{folder}: summary.md has commands for files that were deleted')
    return found


class Result:
    def __init__(self, folder: pathlib.Path, name: str):
        self.data: dict[str, Any] = json.loads((folder / name).read_text())
        self.junit = next(ET.parse(folder / 'junit.xml').iter('testsuite'))
        self.summary = html.unescape(re.sub(r'\\(.)', r'\1', (folder / 'summary.md').read_text()))
        self.page = html.unescape((folder / 'index.html').read_text())
        self.headline = self.summary.partition('\n')[0].removeprefix('## ')

    def expect(self, pattern: str, number: int) -> Iterator[str]:
        """Wherever the summary or the page has the pattern, its # must be the number."""
        for name, text in (('summary.md', self.summary), ('index.html', self.page)):
            for match in re.finditer(pattern.replace('#', r'(\d[\d,]*)'), text):
                if int(match[1].replace(',', '')) != number:
                    yield f'{name} says "{match[0]}", but the JSON has {number}'

    def expect_findings(self, number: int) -> Iterator[str]:
        counted = re.match(r'✗ \D*(\d+) (?:new )?finding', self.headline)
        if (int(counted[1]) if counted else 0) != number:
            yield f'the headline is "{self.headline}", but the JSON has {number} new findings'
        if len(self.junit.findall('*/failure')) < number:
            yield f'junit.xml has fewer than {number} failures'


def common_problems(result: Result) -> Iterator[str]:
    for total, path in (('tests', 'testcase'), ('failures', '*/failure'), ('errors', '*/error'), ('skipped', '*/skipped')):
        if result.junit.get(total) != str(len(result.junit.findall(path))):
            yield f'junit.xml miscounts its {total}'
    if f'<h1>{result.headline}</h1>' not in result.page:
        yield f'index.html lacks the headline "{result.headline}"'


def suite_problems(result: Result) -> Iterator[str]:
    tests, listed, findings = (result.data[key] for key in ('tests', 'problems', 'findings'))
    yield from result.expect(r'\d of (?:the )?# tests', sum(test['state'] != 'inapplicable' for test in tests))
    yield from result.expect(r'#(?: of \d+)? tests? passed', sum(test['state'] == 'passed' for test in tests))
    yield from result.expect_findings(sum(not one['known'] for one in listed) or sum(not one['known'] for one in findings))
    for test in tests:
        if 'blocked_by' in test and test['blocked_by'] not in [problem['id'] for problem in listed]:
            yield f'{test["name"]} waits for {test["blocked_by"]}, which is not listed'
    for number, problem in enumerate(listed, 1):
        if problem['finding'] not in [finding['id'] for finding in findings]:
            yield f'the finding {problem["finding"]} is cited, but not listed'
        if problem['title'] not in result.summary or problem['title'] not in result.page:
            yield f'a page lacks the finding "{problem["title"]}"'
        own = problem['test'].partition(':')[0]
        if re.search(rf' {own}:.* waits for the fix of finding {number}$', result.summary, re.MULTILINE):
            yield f'{own} waits for its own finding'


def campaign_problems(result: Result) -> Iterator[str]:
    data = result.data
    yield from result.expect(r'# runs?: \d', data['runs'])
    yield from result.expect(r'runs?: # passed', data['valid'])
    yield from result.expect(r'# had a finding', data['violated'])
    yield from result.expect(r'\. # of [\d,]+ operations? succeeded', sum(run.get('ok', 0) for run in data['results']))
    yield from result.expect_findings(sum(not finding['known'] for finding in data['findings']))
    if data['done'] != len(data['results']):
        yield f'{data["done"]} runs are counted, but {len(data["results"])} are listed'
    for check in data.get('properties', []):
        if check['id'] == 'faults':
            yield from result.expect(r'; #(?: of [\d,]+)? faults? took effect', check['count'])
    yield from unlisted_findings(data)
    yield from denied_faults(data)


def unlisted_findings(data: dict[str, Any]) -> Iterator[str]:
    if any('title' not in finding for finding in data['findings']):
        return  # Versions up to 0.6 stored none.
    titles = '|'.join(re.escape(finding['title']) for finding in data['findings'])
    for check in data.get('properties', []):
        for detail in check['details']:
            # After a semicolon comes what the finding rests on.
            if detail.startswith('finding: ') and not re.fullmatch(rf'finding: (({titles})( \([^)]*\))?(, |; .*|$))+', detail):
                yield f'the check {check["id"]} cites what is not listed: {detail}'


def denied_faults(data: dict[str, Any]) -> Iterator[str]:
    """Only a hunt has goals without a cell, which speak for all its runs."""
    counted = {goal['name'] for run in data['results'] for goal in run.get('tested', []) if goal['area'] == 'fault' and goal['count'] > 0}
    if 'slow-sync' in counted:
        counted.add('power')
    for goal in data.get('tested', []):
        if 'cell' not in goal and goal['count'] == 0 and goal['name'] in counted:
            yield f'{goal["name"]} is counted, and also untested: {goal.get("reason")}'
    fault_of = {'walk-kill': 'kill', 'walk-restart': 'kill', 'walk-pause': 'pause', 'walk-cut-power': 'power', 'walk-isolate': 'partition'}
    for situation in data.get('situations', []):
        if situation['times'] == 0 and not situation['lack'] and fault_of.get(situation['name']) in counted:
            yield f'{situation["name"]} is counted, and also not seen'
