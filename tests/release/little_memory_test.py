#!/usr/bin/env python3
"""Judges a history with less memory than that takes, and looks whether every attempt ends in a verdict, or in an `unknown` that says why.

usage: little_memory_test.py FAULTLINE [--operations N] [--attempts N] [--verbose]

The address space is limited as by `ulimit -v`: to values between the least that the program starts with and the least that is enough for
the verdict. Then `--memory-limit` is given values between what the program holds for a short history and for the long one. The process
may exceed the limit by 10 %.
"""
import argparse
import json
import pathlib
import resource
import shutil
import subprocess
import sys
import tempfile

MEBIBYTE = 1 << 20
MOST = 4096 * MEBIBYTE


def write_history(path, operations):
    """Four clients, each of which writes and reads a key of its own; every operation overlaps with others."""
    with open(path, 'w', encoding='utf-8') as file:
        for i in range(operations):
            process, round_number = i % 4, i // 4
            f, value = ('write', round_number) if round_number % 2 == 0 else ('read', round_number - 1)
            for kind in ('invoke', 'ok'):
                shown = 'null' if (f, kind) == ('read', 'invoke') else value
                index = 2 * i + (kind == 'ok')
                file.write(f'{{"index":{index},"time":{index * 1000},"type":"{kind}","process":{process},"f":"{f}","key":{process},'
                           f'"value":{shown}}}\n')


def run(command, address_space=None):
    """The exit code (negative: the signal that ended it), stdout, stderr."""
    def limit():
        resource.setrlimit(resource.RLIMIT_CORE, (0, 0))
        if address_space is not None:
            resource.setrlimit(resource.RLIMIT_AS, (address_space, address_space))
    done = subprocess.run(command, preexec_fn=limit, stdout=subprocess.PIPE, stderr=subprocess.PIPE, timeout=300, check=False)
    return done.returncode, done.stdout.decode('utf-8', 'replace'), done.stderr.decode('utf-8', 'replace')


def least(enough, low, high):
    """The least number of mebibytes with which `enough` holds."""
    while high - low > MEBIBYTE:
        middle = (low + high) // 2
        low, high = (low, middle) if enough(middle) else (middle, high)
    return high


def complaint(code, out, err):
    """What is wrong with how a check ended; None if nothing is."""
    try:
        verdict = json.loads(out)
    except ValueError:
        return f'exit {code} without a verdict: {(out + err)[-300:]!r}'
    if (code, verdict['verdict']) == (0, 'valid'):
        return None
    if (code, verdict['verdict']) == (2, 'unknown') and 'memory' in verdict['reason']:
        return None
    return f'exit {code}, {verdict["verdict"]}: {verdict["reason"]}'


def main():
    parser = argparse.ArgumentParser()
    parser.add_argument('faultline')
    parser.add_argument('--operations', type=int, default=200_000)
    parser.add_argument('--attempts', type=int, default=24)
    parser.add_argument('--verbose', action='store_true')
    arguments = parser.parse_args()
    folder = pathlib.Path(tempfile.mkdtemp(prefix='faultline-memory-'))
    problems, decided, undecided = [], 0, 0
    try:
        history = folder / 'history.jsonl'
        write_history(history, arguments.operations)
        check = [arguments.faultline, 'check', '--json', '--threads', '1', str(history)]
        starts = least(lambda space: run([arguments.faultline, '--version'], space)[0] == 0, 0, MOST)
        decides = least(lambda space: run(check, space)[0] == 0, starts, MOST)
        for attempt in range(arguments.attempts + 1):
            space = starts + (decides * 11 // 10 - starts) * attempt // arguments.attempts
            code, out, err = run(check, space)
            wrong = complaint(code, out, err)
            decided += code == 0
            undecided += code == 2
            if wrong:
                problems.append(f'{space} bytes of address space: {wrong}')
            if arguments.verbose:
                print(f'{space / MEBIBYTE:.1f} MiB: exit {code}, {wrong or "as it should be"}')
        if decided == 0 or undecided == 0:
            problems.append('all attempts ended alike: these limits cannot have mattered')
        needed = json.loads(run(check)[1])['peak_rss_bytes']
        write_history(folder / 'short.jsonl', 8)
        baseline = json.loads(run([*check[:-1], str(folder / 'short.jsonl')])[1])['peak_rss_bytes']
        for share in (0.1, 0.4, 0.7):
            limit = int(baseline + (needed - baseline) * share)
            if 1.1 * limit >= needed:
                problems.append(f'--memory-limit {limit} cannot matter, as the history takes only {needed} bytes: raise --operations')
            code, out, err = run([*check, '--memory-limit', f'{limit >> 10}KiB'])
            wrong = complaint(code, out, err)
            if wrong:
                problems.append(f'--memory-limit {limit}: {wrong}')
            elif json.loads(out)['peak_rss_bytes'] > 1.1 * limit:
                problems.append(f'--memory-limit {limit}: held {json.loads(out)["peak_rss_bytes"]} bytes')
            if arguments.verbose:
                print(f'--memory-limit {limit}: exit {code}, held {json.loads(out)["peak_rss_bytes"]}')
    finally:
        shutil.rmtree(folder, ignore_errors=True)
    print('\n'.join(problems) if problems else f'{decided} decided, {undecided} said why not')
    sys.exit(1 if problems else 0)


if __name__ == '__main__':
    main()
