"""Reads tiers.toml, which says what each tier of the tests holds."""
import fnmatch
import re
import tomllib
from dataclasses import dataclass, field

from units import ROOT

TABLE = 'tests/tiers/tiers.toml'


def matcher(patterns: list[str]) -> re.Pattern[str]:
    """Matches a whole test name."""
    return re.compile('|'.join(map(fnmatch.translate, patterns)) or '(?!)')


@dataclass
class Group:
    """Tests, the paths whose change selects them, and the groups of .ci/packages that they need."""
    tests: list[str]
    paths: list[str] = field(default_factory=list)
    packages: list[str] = field(default_factory=list)

    def __post_init__(self) -> None:
        self.pattern = matcher(self.tests)

    def __contains__(self, name: str) -> bool:
        return bool(self.pattern.match(name))


class Table:
    def __init__(self) -> None:
        table = tomllib.loads((ROOT / TABLE).read_text())
        self.common: list[str] = table['common']
        self.only_tests_read: list[str] = table['only-tests-read']
        self.built_by_checks: list[str] = table['built-by-checks']
        self.any_change = Group(table['any-change'])
        self.main_paths = Group(table['main-paths'])
        self.checks = {name: Group(**group) for name, group in table['checks'].items()}
        self.sanitized = Group(**table['sanitized'])
        self.slow = {name: Group(**group) for name, group in table['slow'].items()}
        self.accepted_skips: list[dict[str, str]] = table['accepted-skip']
        self.groups = [*self.checks.values(), *self.slow.values()]

    def is_slow(self, name: str) -> bool:
        return any(name in group for group in self.slow.values())

    def is_check(self, name: str) -> bool:
        return any(name in group for group in self.checks.values()) and not self.is_slow(name) and name not in self.main_paths

    def stale_entries(self, names: list[str]) -> list[str]:
        """Patterns that match none of these tests, and paths that do not exist: a tier would miss what was renamed."""
        groups = [self.any_change, self.main_paths, self.sanitized, *self.groups]
        return [*(pattern for group in groups for pattern in group.tests if not fnmatch.filter(names, pattern)),
                *(path for group in groups for path in group.paths if not (ROOT / path).exists())]
