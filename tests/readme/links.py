#!/usr/bin/env python3
"""Checks the links of the manual, in a checkout or in an installed copy.

usage: links.py DIR [--source]    DIR holds README.md and docs. With --source, the files that a page names must exist too.
"""
import re
import sys
from pathlib import Path

SOURCE_PATH = re.compile(r'`((?:adapters|checker|history|nemesis|reports|tests|workloads|\.ci|\.github)/[\w./*-]+)')


def prose(page: Path) -> str:
    return re.sub(r'^```.*?^```', '', page.read_text(), flags=re.S | re.M)


def anchors(page: Path) -> set[str]:
    """As GitHub derives them from headings."""
    return {re.sub(r'[^\w -]', '', heading.lower()).replace(' ', '-') for heading in re.findall(r'^#+ (.*)', prose(page), re.M)}


def problems(root: Path, is_source: bool) -> list[str]:
    pages = [root / 'README.md', *sorted((root / 'docs').rglob('*.md'))]
    found, linked = [], {pages[0]}
    for page in pages:
        for link in re.findall(r'\]\(((?!https://)[^)]+)\)', prose(page)):
            file, _, anchor = link.partition('#')
            target = (page.parent / file).resolve() if file else page
            linked |= {target} - {page}
            if target not in (pages[0], root / 'CHANGELOG.md') and not target.is_relative_to(root / 'docs'):
                found.append(f'{page}: {link} leaves the manual, and would be dead in the package')
            elif not target.is_file() or (anchor and anchor not in anchors(target)):
                found.append(f'{page}: {link} does not exist')
        found += [f'{page}: there is no {path}' for path in SOURCE_PATH.findall(prose(page)) if is_source and not any(root.glob(path))]
    return found + [f'{page}: no page links to it' for page in pages if page not in linked]


if __name__ == '__main__':
    sys.exit('\n'.join(problems(Path(sys.argv[1]).resolve(), '--source' in sys.argv)) or None)
