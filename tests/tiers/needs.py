"""Finds the build targets that a selection of tests needs, so that `tests/run -R PATTERN` builds nothing else.

A test needs the built files that its command and its environment name. ctest knows the tests of a GoogleTest program
only once that is built, so their names are also read from the program's sources.
"""
import json
import re
import subprocess
from pathlib import Path

EVERYTHING = 'all'


def output_of(*command: str | Path) -> str:
    return subprocess.run(command, capture_output=True, text=True, errors='replace', check=False).stdout


def names_in_sources(prefix: str, directory: Path) -> list[str]:
    """The names of the GoogleTest tests in a directory. That of a parameterised test ends before its parameter."""
    text = ''.join(path.read_text() for path in sorted(directory.glob('*.cpp')))
    names = [f'{prefix}.{suite}.{test}' for suite, test in re.findall(r'^TEST(?:_F)?\(\s*(\w+),\s*(\w+)', text, re.M)]
    for instance, suite in re.findall(r'^INSTANTIATE_TEST_SUITE_P\(\s*(\w*),\s*(\w+)', text, re.M):
        instantiated = f'{instance}/{suite}' if instance else suite
        names += [f'{prefix}.{instantiated}.{test}/' for test in re.findall(rf'^TEST_P\(\s*{suite},\s*(\w+)', text, re.M)]
    return names


def needed_targets(root: Path, build: Path, pattern: re.Pattern[str]) -> set[str]:
    """`build` must be configured. If no known name matches, the pattern may mean a parameter, and everything is needed."""
    linked = set(re.findall(r'^(.+): \w+_LINKER_', output_of('ninja', '-C', build, '-t', 'targets', 'all'), re.M))
    # faultline starts the programs beside it, such as raftd.
    programs = {target for target in linked if target.startswith('bin/')}
    needed = set()
    for target in map(Path, linked):
        if target.name.endswith('_test'):
            names = names_in_sources(target.name.removesuffix('_test'), root / target.parent)
            if any(map(pattern.search, names)):
                needed.add(str(target))

    listing = output_of('ctest', '--test-dir', build, '--show-only=json-v1', '-R', pattern.pattern)
    if not listing.startswith('{'):
        return {EVERYTHING}
    tests = [test for test in json.loads(listing)['tests'] if not test['name'].endswith('_NOT_BUILT')]
    if not tests and not needed:
        return {EVERYTHING}
    for test in tests:
        # ctest omits a command whose program does not exist yet.
        words = test.get('command', [str(build / 'bin/faultline')])
        for setting in test.get('properties', []):
            if setting['name'] == 'ENVIRONMENT':
                words += [variable.partition('=')[2] for variable in setting['value']]
        named = {str(Path(word).relative_to(build)) for word in words if Path(word).is_relative_to(build)}
        if '.' in named:
            return {EVERYTHING}
        needed |= {name for name in named if name in linked or name.endswith('.o')}
        if 'bin/faultline' in named:
            needed |= programs
    return needed
