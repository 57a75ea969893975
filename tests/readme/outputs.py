"""Compares the output that a page shows with what its command prints.

A `text` block right after a `sh` block is an excerpt of the output of its last command. Its lines must be printed in that
order. Numbers, ids, units of time, plurals and line breaks may differ, and `…` stands for any text. A comment such as
`<!-- varies: 2 3 -->` before the block names the lines that depend on the run's luck.
"""
import re
from collections.abc import Iterator

BLOCKS = re.compile(r'^(```sh\n.*?^```\n)(?:\n(?:<!-- varies: ([\d ]+) -->\n)?```text\n(.*?)^```)?', re.S | re.M)
NUMBER = re.compile(r'\b[0-9a-f]{8}\b|\d+(?:[.,]\d+)*(?: (?:[mµn]?s|min)\b)?')


def examples(page: str) -> Iterator[tuple[str, list[str]]]:
    """Each `sh` block, with the stable lines of its output."""
    for block, varying, shown in BLOCKS.findall(page):
        yield block, [line for number, line in enumerate(shown.splitlines(), 1) if str(number) not in varying.split()]


def stable(text: str) -> str:
    return re.sub(r's\b', '', NUMBER.sub('#', ' '.join(text.split())))


def missing_lines(shown: list[str], printed: str) -> list[str]:
    rest, missing = stable(printed), []
    for line in shown:
        if found := re.search('.*?'.join(re.escape(stable(piece)) for piece in line.split('…')), rest):
            rest = rest[found.end():]
        else:
            missing.append(line)
    return missing
