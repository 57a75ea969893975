#!/usr/bin/env python3
"""Shows that in joined batches every function calls what it calls in those that are tested. Constants are not compared.

usage: same_calls.py TESTED JOINED FOLDER...     two configured builds, and folders of the source such as `checker`

A file's private function can become the better overload for another file of its batch, and no compiler says so. Both layouts are compiled
here without optimisation, which takes minutes. Prints the functions that differ, and exits 1 if there is any.
"""
import collections
import concurrent.futures
import json
import os
import re
import shlex
import subprocess
import sys
from pathlib import Path

Calls = dict[str, set[str]]  # by function


def meaning(command: str) -> list[str]:
    return [word for word in shlex.split(command) if word.startswith(('-I', '-D', '-std')) and word != '-D_GLIBCXX_ASSERTIONS']


def compilations(build: Path, folders: list[str]) -> list[list[str]]:
    batches = tuple(f'{build / folder}/' for folder in folders)
    return [['c++', '-S', '-w', '-o', '-', entry['file'], *meaning(entry['command'])]
            for entry in json.loads((build / 'compile_commands.json').read_text())
            if entry['file'].startswith(batches) and '/Unity/' in entry['file']]


def calls_of(build: Path, folders: list[str]) -> Calls:
    def assembly(command: list[str]) -> str:
        return subprocess.run(command, stdout=subprocess.PIPE, text=True, check=True).stdout

    calls: Calls = collections.defaultdict(set)
    with concurrent.futures.ThreadPoolExecutor(len(os.sched_getaffinity(0))) as pool:
        for text in pool.map(assembly, compilations(build, folders)):
            for name, body in re.findall(r'^(_ZZ*NK?9faultline\w+):\n\.LFB(.*?)^\t\.cfi_endproc', text, flags=re.M | re.S):
                calls[name].update(re.findall(r'^\t(?:call|bl)\t(\w+)', body, flags=re.M))
    return calls


def main() -> int:
    if len(sys.argv) < 4:
        sys.exit(__doc__)
    tested, joined = (calls_of(Path(build).resolve(), sys.argv[3:]) for build in sys.argv[1:3])
    both = tested.keys() & joined.keys()
    different = sorted(name for name in both if tested[name] != joined[name])
    for name in different:
        print(name, 'calls', *sorted(tested[name] ^ joined[name]))
    print(f'{len(both)} functions, {len(different)} call others when joined')
    return 1 if different or not both else 0


if __name__ == '__main__':
    sys.exit(main())
