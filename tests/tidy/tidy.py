#!/usr/bin/env python3
"""Holds the source tree against the house rules: who may include whom, what pure rooms may not touch, how files open.

usage: tidy.py ROOT    prints one line per finding, exits 1 if there is any.

The include table is the one of the architecture: a room may include itself and the rooms named here, nothing else. A room is the
longest matching folder prefix. Public headers (faultline/*.hpp) of the exported rooms may include only the standard library.
"""
import pathlib
import re
import sys

CHILDREN = ('adapters/platform/child.hpp', 'adapters/platform/process_group.hpp')
LIVE = ('history', 'workloads', 'nemesis', 'adapters/live', 'adapters/live/http')
RAFT = tuple(f'adapters/raft/{part}' for part in ('core', 'kv', 'storage', 'host', 'gateway'))
PROCFS = 'adapters/live/procfs/procfs.hpp'
SECRETS = ('adapters/live/secrets/secrets.hpp', 'adapters/live/secrets/secret_variables.hpp')
F = 'adapters/features/'
RUN_READER = 'adapters/run/results/stored_run.hpp'
# They write, copy or link to a run's verdict by the reader's name for its file.
USERS_OF_VERDICT_FILE = (RUN_READER, 'adapters/run/results/run_files.cpp', 'adapters/run/record/conclude.cpp',
                         f'{F}campaign/triage/bundle/bundler.cpp', f'{F}guest/layout.hpp', f'{F}serve/runs.cpp')

# feature: the features that it needs. The core includes none of them, and only FEATURE_LIST names them all.
FEATURES = {
    'stores': (),
    'containers': (),
    'redis': (),
    'serve': (),
    'maelstrom': ('serve',),
    'guest': (),
    'simulator': (),
    'campaign': ('guest', 'simulator'),
    'setup': ('campaign', 'containers', 'guest', 'stores'),
    'deployment': ('campaign', 'containers', 'redis', 'setup', 'stores'),
    'suite': ('campaign', 'guest', 'setup', 'stores'),
}
FEATURE_LIST = 'adapters/cli/main/faultline.cpp'
# The pure code of the suite. Any feature may include it, and the core may not.
PURE_SUITE = ('nemesis/suite/', 'checker/raft/', 'reports/suite/')

# room: (rooms it may include, and single files of others; pure?)
ROOMS = {
    'history/base': ((), True),
    'history': (('history/base',), True),
    'checker': (('history',), True),
    'workloads': (('history', 'checker'), True),
    'nemesis': (('history', 'workloads'), True),
    'reports': (('history', 'checker'), True),
    'adapters/live/clock': (('history/base', PROCFS), False),
    'adapters/live/disk': (('history/base', 'nemesis/action.hpp', 'nemesis/node_view.hpp',
                            'nemesis/power_loss.hpp', PROCFS), False),
    'adapters/live': (('history', 'workloads', 'nemesis', 'adapters/live/clock', 'adapters/live/disk', *CHILDREN), False),
    'adapters/live/http': (('history', 'adapters/live'), False),
    'adapters/description': (('history', 'workloads', 'nemesis', 'adapters/live', 'adapters/platform'), False),
    'adapters/etcd': (LIVE, False),
    'adapters/raft/core': (('history/base',), True),
    'adapters/raft/kv': (('history/base', 'adapters/raft/core'), True),
    'adapters/raft/storage': (('history/base', 'adapters/raft/core'), True),
    'adapters/raft/gateway': (('history/base', 'adapters/raft/core', 'adapters/raft/kv'), True),
    'adapters/raft/host': (('history/base', 'adapters/raft/core', 'adapters/raft/kv', 'adapters/raft/storage'), True),
    'adapters/raft/control': (('history', 'workloads', 'nemesis', 'adapters/live', 'adapters/etcd', 'adapters/raft/host'), False),
    'adapters/raft/daemon': (('history', *RAFT, 'adapters/live'), False),
    'adapters/platform': (('history', 'adapters/live/local/pidfd.hpp'), False),
    'adapters/testing': (('history', 'checker', 'reports', 'adapters/platform'), False),
    'adapters/options': (('history', 'checker', 'workloads', 'nemesis', 'adapters/platform', 'adapters/etcd/row.hpp',
                          'adapters/raft/control/row.hpp', 'adapters/live/faultline/live/target_row.hpp',
                          *SECRETS, 'adapters/description/starter_languages.hpp', RUN_READER), False),
    'adapters/run/model_program': (('history', 'checker', 'adapters/platform'), False),
    'adapters/run/results': (('history', 'checker', 'reports', 'adapters/platform', 'adapters/run/model_program', *SECRETS), False),
    'adapters/run': (('history', 'checker', 'workloads', 'nemesis', 'reports', 'adapters/platform', 'adapters/run/results',
                      'adapters/live', 'adapters/description'), False),
    'adapters/configure': (('history', 'checker', 'workloads', 'nemesis', 'adapters/platform', 'adapters/options', 'adapters/live',
                            'adapters/description', 'adapters/run', 'adapters/run/results', 'adapters/run/model_program',
                            'adapters/etcd/settings/user_settings.hpp', 'adapters/etcd/settings/program_check.hpp'), False),
    'adapters/cli': (None, False),
    'tests': (None, False),

    # A feature may include the whole core. These parts of features may include less.
    **{f'{F}{feature}': (None, False) for feature in FEATURES},
    f'{F}simulator': (('history', 'checker', 'workloads', 'nemesis'), True),
    f'{F}simulator/commands': (None, False),
    f'{F}simulator/main': (None, False),
    f'{F}simulator/example': ((f'{F}simulator/commands',), True),
    f'{F}simulator/protocols': (('history', 'workloads', f'{F}simulator'), True),
    f'{F}simulator/raft': (('history', 'checker', 'workloads', 'nemesis', *RAFT, f'{F}simulator',
                            'adapters/etcd/faultline/etcd/codec.hpp', 'adapters/etcd/faultline/etcd/watch.hpp'), True),
    f'{F}deployment/ssh': (('history/base', 'adapters/platform/child.hpp'), False),
    f'{F}deployment/agent': (('history', 'nemesis', 'adapters/live', 'adapters/live/clock', 'adapters/live/disk', *CHILDREN,
                              'adapters/raft/control/peer_framer.hpp', f'{F}deployment/agent/wire'), False),
    f'{F}deployment/agent/wire': (('history', 'nemesis', 'adapters/live', 'adapters/live/clock', 'adapters/live/disk'), False),
    f'{F}deployment/remote': (('history', 'workloads', 'nemesis', 'adapters/live', 'adapters/live/clock', 'adapters/platform',
                               f'{F}deployment/ssh', f'{F}deployment/agent/wire', f'{F}containers',
                               f'{F}deployment/members/running_target.hpp'), False),
    f'{F}deployment/members': ((*LIVE, f'{F}stores/clients/member_report.hpp'), False),
    f'{F}suite/messages': (('history', 'checker', 'nemesis', 'adapters/live', 'adapters/platform', 'adapters/description'), False),
    f'{F}suite/messages/formats': (('history', f'{F}suite/messages/decoder.hpp', 'adapters/platform', 'adapters/raft/core',
                                    'adapters/raft/host', 'adapters/description/proto_parser.hpp'), False),
    f'{F}suite/planning': (('history', 'nemesis', 'reports', f'{F}campaign/ledger', 'adapters/platform/spelling.hpp'), True),
    # The matrix, the records and the triage of campaigns: pure, beside the table of options that the matrix is checked against.
    f'{F}campaign/ledger': (('history', 'nemesis', 'reports', 'adapters/options', 'adapters/platform/spelling.hpp',
                             'adapters/platform/reference_row.hpp', 'adapters/platform/toml_text.hpp',
                             'adapters/platform/toml_table.hpp', 'workloads/faultline/workload.hpp'), True),
    f'{F}campaign/triage/rules': (('history', 'nemesis'), True),
}
EXPORTED = ('history/base', 'history', 'checker', 'workloads', 'nemesis', 'reports', 'adapters/testing', f'{F}simulator',
            f'{F}simulator/commands')
# In each of these lists, a folder may include only those before it. A file belongs to the longest one that it lies in.
LAYERS = (
    [f'nemesis/suite/{layer}' for layer in ('stage', 'steps', 'scripts', 'walks', 'episodes', 'player')],
    ['history', 'history/notes',
     *(f'history/read/{layer}' for layer in ('bytes', 'mapping', 'rewriting', 'recording', 'json', 'jepsen', 'records')), 'history/read'],
    [f'checker/{layer}' for layer in ('models', 'txn', 'search', 'cumulative', 'monitors', 'register', 'weak', 'mvcc', 'proof', 'explain',
                                      'program', 'online')],
)
# Only these turn options into a configuration. Whatever executes a run gets its part of the RunConfig.
READERS_OF_OPTIONS = ('adapters/options/', 'adapters/configure/', 'adapters/cli/')
BELOW_CONFIGURE = (*(f'adapters/{room}/' for room in ('run', 'live', 'description', 'etcd', 'raft', 'platform')),
                   *(f'{F}{part}/' for part in ('deployment/run', 'deployment/remote', 'deployment/agent', 'deployment/members',
                                                'stores/clients', 'stores/started', 'maelstrom/router', 'suite/playing', 'suite/messages')))
THREADS_ALLOWED = ('checker/parallel.cpp',)
# It times a limit for a caller who brings no clock.
STEADY_CLOCK_ALLOWED = 'checker/parallel.cpp'
# Only a program that has GoogleTest includes this header.
FOREIGN_INCLUDE_ALLOWED = ('adapters/testing/faultline/gtest.hpp', 'gtest/gtest.h')
LONGEST_FILE = 700

BANNED_IN_PURE = [
    (r'\b(system|steady|high_resolution|utc|file)_clock\b', 'reads a clock: take the time as an argument'),
    (r'\bclock_gettime\b|\bgettimeofday\b|\bstd::time\s*\(|[^_:\w.>]time\s*\(\s*(NULL|nullptr|0)\s*\)', 'reads a clock'),
    (r'\brandom_device\b|\bstd::rand\b|\bsrand\b|\bmt19937', 'draws randomness of its own: take an Rng&'),
    (r'\b(uniform_int|uniform_real|bernoulli|normal|exponential|poisson|geometric|discrete)_distribution\b|\bstd::shuffle\b',
     'differs between standard libraries: use Rng'),
    (r'#\s*include\s*<(sys/socket|netinet/|arpa/|netdb|boost/asio|boost/beast)', 'opens sockets'),
    (r'\bgetenv\b', 'reads the environment'),
]
BANNED_THREADS = (r'\bstd::(jthread|thread|mutex|shared_mutex|condition_variable|async|future)\b'
                  r'|#\s*include\s*<(thread|mutex|condition_variable|future|shared_mutex)>', 'uses threads')


def room_of(path):
    parts = path.split('/')
    for length in range(len(parts) - 1, 0, -1):
        room = '/'.join(parts[:length])
        if room in ROOMS:
            return room
    return None


def includes_higher_layer(path: str, target: str) -> bool:
    for layers in LAYERS:
        own, other = (max((layer for layer in layers if name.startswith(f'{layer}/')), key=len, default=None) for name in (path, target))
        if own and other and layers.index(other) > layers.index(own):
            return True
    return False


def feature_of(path: str) -> str | None:
    return path.split('/')[2] if path.startswith(F) else None


def crosses_boundary(path: str, target: str) -> str | None:
    """Says why the file may not include the target, if that is of a feature."""
    own, other = feature_of(path), feature_of(target)
    if path.startswith('tests/') or path == FEATURE_LIST:
        return None
    if own is not None:
        return None if other in (None, own, *FEATURES[own]) else f'the feature {own} may not include the feature {other}'
    if other is None and target.startswith(PURE_SUITE) and not path.startswith(PURE_SUITE):
        other = 'suite'
    return None if other is None else f'the core may not include the feature {other}'


def allowed_rooms(room):
    rooms = {room, *ROOMS[room][0]}
    return rooms | {'history/base'} if 'history' in rooms else rooms


def strip_comments(text):
    text = re.sub(r'/\*.*?\*/', lambda m: '\n' * m.group().count('\n'), text, flags=re.S)
    return re.sub(r'//[^\n]*', '', text)


def strip_strings(text):
    return re.sub(r'"(\\.|[^"\\\n])*"', '""', text)


def sources(root):
    for top in ('history', 'checker', 'workloads', 'nemesis', 'reports', 'adapters', 'tests'):
        for path in sorted((root / top).rglob('*')):
            if path.suffix in ('.cpp', '.hpp', '.h') and 'node_modules' not in path.parts:
                yield path.relative_to(root).as_posix(), path.read_text(encoding='utf-8', errors='replace')


def check_includes(files, findings):
    public = {}
    for path in files:
        found = re.search(r'(?:^|/)(faultline/.*\.hpp)$', path)
        if found and not path.startswith('tests/'):
            public[found.group(1)] = path
    for path, text in files.items():
        room = room_of(path)
        if room is None:
            findings.append(f'{path}:1: lies in no room of the architecture')
            continue
        rooms = None if ROOMS[room][0] is None or path == f'{room}/feature.hpp' else allowed_rooms(room)
        is_public = room in EXPORTED and '/faultline/' in '/' + path
        for number, line in enumerate(strip_comments(text).split('\n'), 1):
            found = re.match(r'\s*#\s*include\s*([<"])([^>"]+)[>"]', line)
            if not found:
                continue
            name = found.group(2)
            if name in public:
                target = public[name]
            elif found.group(1) == '"':
                beside = (pathlib.PurePosixPath(path).parent / name).as_posix()
                above = [(folder / name).as_posix() for folder in pathlib.PurePosixPath(path).parents]
                target = next((c for c in (beside, *above) if c in files), None)
                if target is None:
                    continue
            else:
                if is_public and ('/' in name or name.endswith('.h')) and (path, name) != FOREIGN_INCLUDE_ALLOWED:
                    findings.append(f'{path}:{number}: a public header may include only the standard library, not <{name}>')
                continue
            target_room = room_of(target)
            if rooms is not None and target_room not in rooms and target not in rooms:
                findings.append(f'{path}:{number}: {room} may not include {target_room} ({name})')
            if why := crosses_boundary(path, target):
                findings.append(f'{path}:{number}: {why} ({name})')
            if includes_higher_layer(path, target):
                findings.append(f'{path}:{number}: {name} lies in a higher layer')
            if path.startswith(BELOW_CONFIGURE) and target.startswith(READERS_OF_OPTIONS):
                findings.append(f'{path}:{number}: {name} lies above the RunConfig; take the value from there')
            if is_public and '/faultline/' not in '/' + target:
                findings.append(f'{path}:{number}: a public header may not include the private {name}')


def check_purity(files, findings):
    unordered = {}
    for path, text in files.items():
        for found in re.finditer(r'unordered_(?:multi)?(?:map|set)\s*<[^;{}()]*>\s+(\w+)', strip_comments(text)):
            unordered.setdefault(room_of(path), set()).add(found.group(1))
    for path, text in files.items():
        room = room_of(path)
        if room is None or not ROOMS[room][1]:
            continue
        names = unordered.get(room, set())
        loop = re.compile(r'for\s*\([^;()]*:\s*(?:\w+(?:\.|->))*(\w+)\s*\)|\b(\w+)\.(?:c?begin)\s*\(')
        for number, line in enumerate(strip_strings(strip_comments(text)).split('\n'), 1):
            for pattern, why in BANNED_IN_PURE:
                if re.search(pattern, line.replace('steady_clock', '') if path == STEADY_CLOCK_ALLOWED else line):
                    findings.append(f'{path}:{number}: a pure room {why}')
            if path not in THREADS_ALLOWED and re.search(BANNED_THREADS[0], line):
                findings.append(f'{path}:{number}: a pure room {BANNED_THREADS[1]}')
            for found in loop.finditer(line):
                if (found.group(1) or found.group(2)) in names:
                    findings.append(f'{path}:{number}: iterates the unordered container {found.group(1) or found.group(2)}')


def check_shape(files, findings):
    for path, text in files.items():
        lines = text.count('\n')
        if lines > LONGEST_FILE:
            findings.append(f'{path}:{LONGEST_FILE}: {lines} lines; divide it')
        if path.endswith('.hpp') and not text.startswith('//'):
            findings.append(f'{path}:1: a header opens with prose: what it is, who owns it, threads, units, errors')
        if path.endswith('.hpp') and '#pragma once' not in text:
            findings.append(f'{path}:1: no #pragma once')
        if 'fmt::join' in text and '<fmt/ranges.h>' not in text:
            findings.append(f'{path}:1: include <fmt/ranges.h>: since fmt 11 only that has fmt::join')
        if re.search(r'[ \t]+$', text, flags=re.M):
            number = next(i for i, line in enumerate(text.split('\n'), 1) if line != line.rstrip())
            findings.append(f'{path}:{number}: trailing white space')


def check_early_returns(files, findings):
    """A test that returns before its assertions counts as passed."""
    for path, text in files.items():
        for test in re.finditer(r'^TEST(?:_[FP])?\([^{]*\{\n(?:(?: .*)?\n)*', text, flags=re.M):
            for found in re.finditer(r'^  if \((?!.*Failure\(\)).*\)(?: |\n    | \{\n(?:    .*\n)*?    )return;', test.group(), flags=re.M):
                number = text.count('\n', 0, test.start() + found.start()) + 1
                findings.append(f'{path}:{number}: the test returns early and passes; use FL_SKIP_UNLESS or GTEST_SKIP')


def check_unique_types(files, findings):
    """Of two types with one name the linker keeps one destructor. Inlining hides that, and the unoptimised build crashes."""
    first = {}
    for path, text in files.items():
        namespaces = []
        for number, line in enumerate([] if path.startswith('tests/') else text.split('\n'), 1):
            if found := re.fullmatch(r'namespace ?([\w:]*) \{', line):
                namespaces.append(found[1])
            elif line.startswith('}  // namespace'):
                namespaces = namespaces[:-1]
            elif namespaces and all(namespaces) and (found := re.match(r'(?:struct|class|enum(?: class)?) (\w+)(?: final)?(?: : .*)? \{', line)):
                name = '::'.join([*namespaces, found[1]])
                if first.setdefault(name, path) != path:
                    findings.append(f'{path}:{number}: {first[name]} also defines {name}; rename one')


def check_one_reader(files: dict[str, str], findings: list[str]) -> None:
    """A sentence may point to the file, but no other string may be its name or end a path with it."""
    for path, text in files.items():
        for number, line in enumerate([] if path.startswith('tests/') else strip_comments(text).split('\n'), 1):
            names_file = path != RUN_READER and re.search(r'["/]verdict\.json"', line)
            if names_file or (path not in USERS_OF_VERDICT_FILE and re.search(r'\bverdict_file\b', line)):
                findings.append(f'{path}:{number}: only {RUN_READER} opens the verdict of a run; use StoredRun')


def main():
    root = pathlib.Path(sys.argv[1])
    files = dict(sources(root))
    findings = []
    check_includes(files, findings)
    check_purity(files, findings)
    check_shape(files, findings)
    check_early_returns(files, findings)
    check_unique_types(files, findings)
    check_one_reader(files, findings)
    for finding in findings:
        print(finding)
    print(f'{len(files)} files, {len(findings)} findings')
    return 1 if findings or not files else 0


if __name__ == '__main__':
    sys.exit(main())
