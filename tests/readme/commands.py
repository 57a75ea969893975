#!/usr/bin/env python3
"""Runs the commands in the `sh` blocks of a page of the manual, in the current directory.

usage: commands.py PAGE    `# exit N` behind a command states its exit code; without it, 0 is expected.
"""
import os
import pathlib
import re
import subprocess
import sys

RUNS_THIS_TEST = './tests/run'
COMMAND_LIMIT_SECONDS = 240


def commands(text):
    for block in re.findall(r'^```sh\n(.*?)^```', text, flags=re.S | re.M):
        lines = block.rstrip('\n').split('\n')
        while lines:
            line = lines.pop(0)
            if "<<'END'" in line:
                while not line.endswith('\nEND'):
                    line += '\n' + lines.pop(0)
            yield line


def stated_exit_code(command: str) -> int:
    stated = re.search(r'# exit (\d+)', command)
    return int(stated.group(1)) if stated else 0


def run_all(folder, environment, text):
    failed = 0
    for command in commands(text):
        bare = command.split('   #')[0].rstrip()
        if bare.startswith(RUNS_THIS_TEST):
            continue
        expected = stated_exit_code(command)
        done = subprocess.run(['bash', '-c', command], cwd=folder, env=environment, stdin=subprocess.DEVNULL,
                              stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True, errors='replace',
                              timeout=COMMAND_LIMIT_SECONDS, check=False)
        print(f'[{done.returncode}] {bare}')
        if done.returncode != expected:
            failed += 1
            print(f'expected exit {expected}:\n{done.stdout}')
    return failed


if __name__ == '__main__':
    page = pathlib.Path(sys.argv[1]).read_text(encoding='utf-8')
    if not list(commands(page)):
        sys.exit(f'{sys.argv[1]} has no commands')
    sys.exit(1 if run_all('.', os.environ, page) else 0)
