"""plant.py OUT.cpp: writes a program like `faultline`, whose targets are the protocols with the mistakes of mistakes.toml."""
import re
import sys
import tomllib
from pathlib import Path

HERE = Path(__file__).resolve().parent
source = '#include <faultline/simulate.hpp>\n'
targets = []
for protocol, mistakes in tomllib.loads((HERE / 'mistakes.toml').read_text()).items():
    stem = protocol.replace('-', '_')
    for name, mistake in mistakes.items():
        pattern = r'\s*'.join(map(re.escape, ''.join(mistake['right'].split())))
        text, count = re.subn(pattern, mistake['wrong'], (HERE.parents[4] / f'adapters/features/simulator/protocols/{stem}.cpp').read_text())
        if count != 1:
            sys.exit(f'{protocol}.{name}: its `right` stands {count} times in {stem}.cpp')
        space = f'faultline::protocols::{stem}_{len(targets)}'
        source += text.replace(f'faultline::protocols::{stem}', space).replace(f'.name = "{protocol}"', f'.name = "{protocol}.{name}"')
        targets.append(space + '::target()')
Path(sys.argv[1]).write_text(source + f'int main(int argc, char** argv) {{ return faultline::sim::main(argc, argv, std::vector{{{", ".join(targets)}}}); }}\n')
