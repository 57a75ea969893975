"""Reads what a configured build compiles, and which files of the project go into each unit. Nothing has to be built."""
import functools
import json
import re
import shlex
from dataclasses import dataclass
from pathlib import Path

ROOT = Path(__file__).resolve().parents[2]


@dataclass(frozen=True)
class Unit:
    """A batch or a single source, with the options that say what its text means."""
    file: Path
    sources: tuple[Path, ...]
    options: tuple[str, ...]


def read_units(build: Path) -> list[Unit]:
    database = build / 'compile_commands.json'
    units = []
    for entry in json.loads(database.read_text()) if database.exists() else []:
        file = Path(entry['file'])
        sources = [ROOT / name for name in include_names(file)] if file.parent.name == 'batches' else [file]
        options = [word for word in shlex.split(entry['command']) if word.startswith(('-I', '-D', '-std'))]
        units.append(Unit(file, tuple(source for source in sources if source.exists()), tuple(options)))
    return units


@functools.cache
def include_names(path: Path) -> list[str]:
    return re.findall(r'^#include ["<](.+?\.(?:[ch]pp|inc))[">]', path.read_text(), re.M)


@functools.cache
def project_file(directory: str, name: str) -> Path | None:
    path = Path(directory, name)
    return path.resolve() if path.is_file() and path.resolve().is_relative_to(ROOT) else None


@functools.cache
def direct_includes(path: Path, options: tuple[str, ...]) -> set[Path]:
    directories = [str(path.parent), *(option[2:] for option in options if option.startswith('-I'))]
    found = (next(filter(None, (project_file(directory, name) for directory in directories)), None) for name in include_names(path))
    return set(filter(None, found))


def with_includes(sources: tuple[Path, ...], options: tuple[str, ...]) -> set[Path]:
    """The sources, and the files of the project that they include, directly or not."""
    found, waiting = set(sources), list(sources)
    while waiting:
        new = direct_includes(waiting.pop(), options) - found
        found |= new
        waiting += new
    return found
