"""Lists the tests of a configured build with the targets that each needs, so that `tests/run` builds nothing else.

A test needs the built files that its command and its environment name. ctest knows the tests of a GoogleTest program
only once that is built, so their names are also read from the program's sources.
"""
import json
import os
import re
import subprocess
from dataclasses import dataclass
from pathlib import Path

EVERYTHING = 'all'


@dataclass(frozen=True)
class Test:
    name: str
    directory: str  # where it is declared, relative to the checkout
    targets: frozenset[str]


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


def default_targets(build: Path, groups: tuple[str, ...] = (EVERYTHING,)) -> set[str]:
    """The files that `all` builds. It consists of one group, named DIRECTORY/all, for each directory."""
    answers = re.findall(r'^  input: phony\n((?:    .*\n)*)', output_of('ninja', '-C', build, '-t', 'query', *groups), re.M)
    inputs = {line.strip() for answer in answers for line in answer.splitlines()}
    nested = {name for name in inputs if name.endswith('/' + EVERYTHING)}
    return (inputs - nested) | (default_targets(build, tuple(nested)) if nested else set())


def list_tests(root: Path, build: Path) -> list[Test]:
    linked = set(re.findall(r'^(.+): \w+_LINKER_', output_of('ninja', '-C', build, '-t', 'targets', 'all'), re.M))
    # faultline starts the programs beside it, such as raftd.
    programs = {target for target in default_targets(build) if target.startswith('bin/')}
    tests = [Test(name, str(target.parent), frozenset({str(target)}))
             for target in map(Path, sorted(linked)) if target.name.endswith('_test')
             for name in names_in_sources(target.name.removesuffix('_test'), root / target.parent)]

    # A test program that a failed build has left may not even list its tests.
    listing = output_of('ctest', '--test-dir', build, '--show-only=json-v1')
    if not listing.startswith('{'):
        return []
    for test in json.loads(listing)['tests']:
        if test['name'].endswith('_NOT_BUILT'):
            continue
        properties = {setting['name']: setting['value'] for setting in test['properties']}
        # ctest omits a command whose program does not exist yet.
        words = test.get('command', [str(build / 'bin/faultline')])
        words += [variable.partition('=')[2] for variable in properties.get('ENVIRONMENT', [])]
        named = {str(Path(word).relative_to(build)) for word in words if Path(word).is_relative_to(build)}
        targets = {name for name in named if name in linked or name.endswith('.o')}
        if 'bin/faultline' in named:
            targets |= programs
        if '.' in named:
            targets = {EVERYTHING}
        directory = Path(properties['WORKING_DIRECTORY'])
        tests.append(Test(test['name'], os.path.relpath(directory, build if directory.is_relative_to(build) else root), frozenset(targets)))
    return tests
