"""Decides which tests a change can affect, so that `tests/run --changed` neither builds nor runs the others.

  C++ that the build compiles    the tests whose programs contain it
  a file that only tests read    the tests of its directory, and of each directory that names the file or its directory
  any other file                 every test
"""
import functools
from collections.abc import Iterable
from pathlib import Path

from needs import EVERYTHING, Test, output_of
from units import ROOT, read_units, with_includes


def is_below(name: str | Path, paths: Iterable[str]) -> bool:
    return any(Path(name).is_relative_to(path) for path in paths)


def owner(name: str, directories: set[str]) -> str | None:
    """The nearest of the directories above this file."""
    return next((str(parent) for parent in Path(name).parents[:-1] if str(parent) in directories), None)


def readers(name: str, directories: set[str]) -> set[str]:
    """The test directories that may read this file. A Python module is imported by its name without the suffix."""
    own = owner(name, directories)
    words = [Path(name).name.removesuffix('.py'), *([own] if own else [])]
    naming = output_of('grep', '--recursive', '--files-with-matches', '--fixed-strings', '--word-regexp', '--exclude=tiers.toml',
                       *(f'--regexp={word}' for word in words), ROOT / 'tests')
    others = {owner(str(Path(path).relative_to(ROOT)), directories) for path in naming.splitlines()}
    return set(filter(None, {own, *others}))


def affected_tests(tests: list[Test], changed: list[str], build: Path, only_tests_read: list[str]) -> list[Test]:
    changed_files = {ROOT / name for name in changed}
    changed_units, compiled = set(), set()
    for unit in read_units(build):
        if inside := with_includes(unit.sources, unit.options) & changed_files:
            changed_units.add(unit.file)
            compiled |= inside
    others = [name for name in changed if ROOT / name not in compiled]
    if any(not is_below(name, only_tests_read) or Path(name).name == 'CMakeLists.txt' for name in others):
        return tests

    @functools.cache
    def is_rebuilt(target: str) -> bool:
        commands = output_of('ninja', '-C', build, '-t', 'commands', target)
        return any(target == EVERYTHING or str(file) in commands for file in changed_units)

    directories = {test.directory for test in tests}
    reading = {directory for name in others for directory in readers(name, directories)}
    return [test for test in tests if test.directory in reading or any(map(is_rebuilt, test.targets))]
