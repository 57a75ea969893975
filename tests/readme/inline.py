"""Finds the commands that the manual writes as inline code, and matches them with the command lines that tests run."""
import os
import re
from pathlib import Path

from links import prose

PROGRAMS = 'faultline raftd apt apt-get cmake ctest curl docker etcdctl git kill ninja npm podman ssh sudo systemctl'.split()
PLACEHOLDER = re.compile(r'(?<![\w=])[A-Z][A-Z_]+(?![\w=])|…|\w\|\w')


def inline_commands(page: Path, root: Path, subcommands: set[str]) -> list[str]:
    """Code that names a script below `root`, or gives arguments to a program. An omitted `faultline` is added."""
    found = []
    for code in re.findall(r'`([^`]+)`', prose(page)):
        words = code.removeprefix('./').split()
        program = next((word for word in words if not re.match(r'[A-Z_]+=', word)), '')
        if program in subcommands and any(word.startswith('--') for word in words):
            found.append(' '.join(['faultline', *words]))
        elif program in PROGRAMS or program.startswith('build/'):
            found += [' '.join(words)] if len(words) > 1 else []
        elif re.match(r'[\w.]+/\w', program) and (root / program).is_file() and os.access(root / program, os.X_OK):
            found.append(' '.join(words))
    return found


def is_instance(line: str, command: str) -> bool:
    """Whether `line` calls the same program and subcommand, and has every word of `command` that is not a placeholder."""
    words, wanted = line.removeprefix('./').split(), command.split()
    is_literal = [not PLACEHOLDER.search(word) for word in wanted]
    start = 2 if wanted[0] == 'faultline' and is_literal[1] else 1
    return words[:start] == wanted[:start] and all(word in words for word, literal in zip(wanted, is_literal) if literal)
