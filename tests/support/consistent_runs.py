"""Checks that the files of a run agree with each other and with its history. The live tests apply it to their results."""
import collections
import hashlib
import html
import json
import os
import pathlib
import re
from collections.abc import Iterator
from typing import Any
from xml.etree import ElementTree

FILES = ('verdict.json', 'history.jsonl', 'summary.md', 'junit.xml', 'report.html')
OUTCOMES = re.compile(r'(\d+) succeeded, (\d+) failed, (\d+) indeterminate')
SECONDS = {'ns': 1e-9, 'us': 1e-6, 'ms': 1e-3, 's': 1, 'm': 60, 'min': 60, 'h': 3600}
TIME = rf"([\d.]+ (?:{'|'.join(SECONDS)}))\b"
LIMIT, FIGURE = re.compile(f'(?:within|longer than) {TIME}'), re.compile(f'(?:slowest|longest) (?:at least )?{TIME}')
# The kinds of faults that often miss, with the counters that show that they did not.
COUNTERS = {'clock': ('clock_reads',), 'crash_point': ('crashed',), 'io_error': ('io_errors',), 'fsync_error': ('failed_syncs',),
            'enospc': ('refused_writes',), 'slow_disk': ('slowed_calls',), 'clog': ('held_packets',),
            'partition': ('dropped_packets', 'held_bytes', 'cut_connections', 'independent_replies')}


def problems(directory: str | os.PathLike[str]) -> list[str]:
    """The contradictions in each finished run in or below the directory."""
    found = []
    for parent, _, names in os.walk(directory):
        run = pathlib.Path(parent)
        if set(FILES) <= set(names) and (verdict := final_verdict(run)):
            for check in (totals, findings, faults, limits, effects):
                found += [f'{run}: {problem}' for problem in check(run, verdict)]
    return found


def final_verdict(run: pathlib.Path) -> Any:
    """None if the run was killed before it had written its files, or if a test has damaged the verdict or the history."""
    if not all((run / name).is_file() for name in FILES):
        return None
    try:
        verdict = json.loads(text_of(run, 'verdict.json'))
    except ValueError:
        return None
    history = {'file': 'history.jsonl', 'sha256': hashlib.sha256((run / 'history.jsonl').read_bytes()).hexdigest()}
    # The page is written last.
    is_finished = (run / 'report.html').stat().st_mtime_ns >= (run / 'verdict.json').stat().st_mtime_ns
    return verdict if is_finished and history in verdict.get('artefacts', []) and 'unwritten' not in verdict else None


def text_of(run: pathlib.Path, name: str) -> str:
    return (run / name).read_text(encoding='utf-8', errors='replace').replace('\N{NO-BREAK SPACE}', ' ')


def totals(run: pathlib.Path, verdict: Any) -> Iterator[str]:
    stated = (verdict['succeeded'], verdict['failed'], verdict['open'])
    # A line without its end was cut off by a kill.
    events = (json.loads(line) for line in text_of(run, 'history.jsonl').split('\n')[:-1] if line)
    types = collections.Counter(event['type'] for event in events if event.get('process', -1) != -1)
    counts = {'history.jsonl': (types['ok'], types['fail'], types['invoke'] - types['ok'] - types['fail'])}
    for name in ('summary.md', 'junit.xml', 'report.html'):
        if match := OUTCOMES.search(text_of(run, name)):
            counts[name] = (int(match[1]), int(match[2]), int(match[3]))
    for name, count in counts.items():
        if count != stated:
            yield f'{name} counts the outcomes {count}, but verdict.json {stated}'
    passed = sum(check['state'] == 'held' for check in verdict.get('properties', []))
    for name, mark in (('summary.md', '\n| ✓ | '), ('junit.xml', ' value="held: '), ('report.html', '<li class="good"><b>✓')):
        if (shown := text_of(run, name).count(mark)) != passed:
            yield f'{name} has {shown} passed checks, but verdict.json {passed}'


def findings(run: pathlib.Path, verdict: Any) -> Iterator[str]:
    listed = verdict['findings']
    classes = [finding['class'] for finding in listed]
    if (verdict['verdict'] == 'invalid') != bool(listed):
        yield f"the verdict is {verdict['verdict']}, with the findings {classes}"
    junit = ElementTree.parse(run / 'junit.xml').getroot()
    failures = [failure.get('type') for failure in junit.iter('failure')]
    if junit.get('errors') == '0' and (failures != classes or junit.get('failures') != str(len(classes))):
        yield f"junit.xml counts {junit.get('failures')} failures and lists {failures}, but verdict.json has {classes}"
    for name in ('summary.md', 'report.html'):
        if verdict['headline'][2:] not in html.unescape(text_of(run, name)).replace('\\', ''):
            yield f"{name} lacks the headline {verdict['headline']}"
    names = {part for finding in listed for field in ('class', 'cause', 'signature') for part in names_in(finding.get(field, ''))}
    cited = [finding['symptom_of'] for finding in listed if 'symptom_of' in finding]
    cited += [check['details'][0].removeprefix('finding: ') for check in verdict.get('properties', []) if check['state'] == 'broken']
    for citation in cited:
        if not names.issuperset(names_in(citation)):
            yield f'the finding {citation} is cited, but not listed'
    for node in (node for finding in listed if finding['class'] == 'no-restart' for node in finding['nodes']):
        if any(re.match(f'{re.escape(node)} [^;]*did not restart', excuse) for excuse in verdict.get('excused', [])):
            yield f'the failed restart of {node} is both a finding and excused'


def names_in(citation: str) -> list[str]:
    """A check cites its findings as "a, b; evidence"."""
    return citation.split('; ')[0].split(', ')


def faults(run: pathlib.Path, verdict: Any) -> Iterator[str]:
    counted = {fault['kind'] for fault in verdict['faults'] if fault['count'] > 0}
    goals = [goal for goal in verdict.get('tested', []) if goal['area'] == 'fault']
    counted |= {goal['name'] for goal in goals if goal['count'] > 0}
    absent = {fault['kind'] for fault in verdict['faults'] if not fault['came']}
    unmet = {goal['name'] for goal in goals if re.match('(it )?was never injected', goal.get('reason', ''))}
    absent |= unmet
    for kind in sorted(counted & absent):
        yield f'{kind} is both never injected and counted'
    rows = re.findall(r'^\| `(.*?)` \| (\d+) \|', text_of(run, 'summary.md').partition('\n### Faults\n')[2], re.MULTILINE)
    if rows and rows != [(fault['kind'], str(fault['count'])) for fault in verdict['faults']]:
        yield f'summary.md counts the faults {rows}, unlike verdict.json'


def limits(_run: pathlib.Path, verdict: Any) -> Iterator[str]:
    """A check that has passed shows no time beyond the limit that it names."""
    for check in verdict.get('properties', []):
        limit = LIMIT.search(check['claim'])
        figure = FIGURE.search(check['details'][0]) if check['state'] == 'held' else None
        if limit and figure and seconds_in(figure[1]) > seconds_in(limit[1]):
            yield f"“{check['claim']}” has passed, but with {check['details'][0]}"


def seconds_in(text: str) -> float:
    number, unit = text.split()
    return float(number) * SECONDS[unit]


def effects(run: pathlib.Path, verdict: Any) -> Iterator[str]:
    """No total of the faults includes one whose own report in the history shows that it had no effect."""
    notes = (json.loads(line) for line in text_of(run, 'history.jsonl').split('\n')[:-1] if '"process":-1' in line)
    injected, idle = 0, 0
    start_reports: dict[str, list[Any]] = collections.defaultdict(list)
    for note in notes:
        value = note.get('value')
        if note['type'] == 'invoke' or not isinstance(value, dict):
            continue
        if note['f'].startswith('start-'):
            injected += 1
            start_reports[without_report(value)].append(value.get('done', {}))
        for fault in [value] if note['f'].startswith('stop-') else value.get('stopped', []):
            started = start_reports[without_report(fault)]
            idle += bool(started) and had_no_effect(fault.get('kind', ''), started.pop(0), fault.get('done'))
    totals = [check['count'] for check in verdict.get('properties', []) if check['id'] == 'faults']
    totals += [int(total.replace(',', '')) for total in re.findall(r', under ([\d,]+) faults?\b', text_of(run, 'summary.md'))]
    for total in totals:
        if total > injected - idle:
            yield f'{total} faults are counted, but {idle} of the {injected} in the history had no effect'


def without_report(fault: dict[str, Any]) -> str:
    return json.dumps({name: part for name, part in fault.items() if name != 'done'}, sort_keys=True)


def had_no_effect(kind: str, of_start: Any, of_stop: Any) -> bool:
    if not isinstance(of_start, dict) or not isinstance(of_stop, dict):
        return False
    counters = ('with_data', 'rolled_back_pages', 'undone_entries') if 'with_data' in of_start else COUNTERS.get(kind, ())
    return bool(counters) and not any(report.get(counter) for counter in counters for report in (of_start, of_stop))
