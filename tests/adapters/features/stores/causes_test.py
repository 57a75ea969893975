"""Real programs of each runtime crash or hang as nodes. Two bugs have two causes, and a cause survives an unrelated edit."""
import json
import os
import pathlib
import resource
import shutil
import unittest

from as_a_user import ROOT, AsAUser
from findings_test import DESCRIPTION, KILL_N2, RUN, STATUS
from first_run_test import LINES, NODE, cut
from toolchains import go_caches

SEGFAULT = 'killed by signal 11 (Segmentation fault)'
HAS_CORES = (not set(pathlib.Path('/proc/sys/kernel/core_pattern').read_text()) & set('|@/')
             and resource.getrlimit(resource.RLIMIT_CORE)[1] != 0 and shutil.which('eu-stack'))
needs_cores = unittest.skipUnless(HAS_CORES, 'needs elfutils, and cores in the working directory')


def needs(program):
    return unittest.skipUnless(shutil.which(program), f'needs {program}')


class Causes(AsAUser):
    def build(self, source, command='true'):
        """Builds the program in old/, and in new/ with its lines moved."""
        if source.endswith('.go'):
            self.environment |= go_caches()
        for directory, padding in (('old', ''), ('new', '\n' * 100)):
            self.write(f'{directory}/{source}', padding + (ROOT / 'tests/adapters/features/stores/crashing' / source).read_text())
            self.sh(f'cd {directory}; {command}')

    def findings(self, defect, options='--nemesis none', keys=''):
        self.environment['PLANT'] = defect
        self.write('s.toml', DESCRIPTION.replace('KEYS', keys))
        self.found = json.loads(self.sh(f'{RUN} --json {options}', 1))['findings']
        self.page = self.read('runs/latest/report.html')
        self.assertEqual(list(self.folder.rglob('core')) + list(self.folder.rglob('core.[0-9]*')), [])
        return [(one['class'], one['cause']) for one in self.found]

    def causes(self, *commands, options='--nemesis none', keys=''):
        """The causes of nodes that each turn into one of these commands. The test's directory is `~`."""
        for number, command in enumerate(commands, 1):
            self.environment[f'BECOMES_n{number}'] = command
        self.findings('', f'--nodes {len(commands)} --concurrency {len(commands)} --rate {30 * len(commands)}/s {options}', keys)
        self.assertEqual(len({one['cause'] for one in self.found}), len(self.found))
        return [cause for _, cause in sorted((node, one['cause']) for one in self.found for node in one['nodes'])]

    def expect_causes(self, program, expected):
        """`expected` has the cause for each argument. The first is also tried with the moved program."""
        moved = program.replace('old', 'new') + ' ' + next(iter(expected))
        causes = self.causes(*(f'{program} {how}' for how in expected), moved)
        self.assertEqual(causes, [*expected.values(), causes[0]])

    def test_python_names_the_innermost_exception(self):
        self.build('crash.py')
        self.expect_causes('python3 ~/old/crash.py', {
            'entry': 'KeyError: # in entry (crash.py)',
            'commit': 'AssertionError: assert os.getpid() == 0 in commit (crash.py)'})

    @needs('node')
    def test_node_names_the_innermost_error(self):
        self.build('crash.js')
        self.expect_causes('node ~/old/crash.js', {
            'entry': "TypeError: Cannot read properties of undefined (reading 'last') in entry (crash.js)",
            'term': "TypeError: Cannot read properties of undefined (reading 'last') in term (crash.js)",
            'wrapped': 'RangeError: commit # is out of range in commit (crash.js)'})

    @needs('rustc')
    def test_rust_names_the_first_panic(self):
        self.build('crash.rs', 'rustc crash.rs')
        self.expect_causes('~/old/crash', {
            'entry': 'panic: called `Option::unwrap()` on a `None` value in crash::entry (crash.rs)',
            'term': 'panic: called `Option::unwrap()` on a `None` value in crash::term (crash.rs)',
            'thread': 'panic: commit # is out of range in crash::commit (crash.rs)'})

    @needs('rustc')
    def test_rust_names_the_caller_of_a_standard_method_and_the_method_of_a_type_with_a_closure(self):
        self.build('crash.rs', 'rustc crash.rs')
        wrong_length = 'panic: copy_from_slice: source slice length (#) does not match destination slice length (#)'
        self.expect_causes('~/old/crash', {
            'vote': 'panic: called `Option::unwrap()` on a `None` value in crash::Node<_>::vote (crash.rs)',
            'apply': 'panic: called `Option::unwrap()` on a `None` value in crash::Node<_>::apply (crash.rs)',
            'header': f'{wrong_length} in crash::Log::read_header (crash.rs)',
            'snapshot': f'{wrong_length} in crash::Log::read_snapshot (crash.rs)'})

    @needs('go')
    def test_go_names_the_panic_or_the_last_line(self):
        self.build('crash.go', 'go build crash.go')
        self.expect_causes('~/old/crash', {
            'entry': 'panic: runtime error: index out of range [#] with length # in main.(*store).entry',
            'term': 'panic: runtime error: index out of range [#] with length # in main.(*store).term',
            'panic': 'panic: commit # is out of range in main.commit',
            'unlock': 'fatal error: sync: unlock of unlocked mutex in main.release',
            'fatal': 'exited with status 1: segment # is torn'})

    @needs('javac')
    def test_java_names_the_innermost_exception(self):
        self.build('Crash.java', 'javac Crash.java')
        self.expect_causes('java -cp ~/old Crash', {
            'entry': 'IndexOutOfBoundsException: Index # out of bounds for length # in Crash.entry',
            'commit': 'IllegalStateException: commit # is out of range in Crash.commit',
            'virtual': 'IllegalStateException: commit # is out of range in Crash.vote'})

    @needs_cores
    def test_native_crashes_have_a_stack_also_under_a_banner(self):
        self.build('crash.cc', 'c++ crash.cc -o crash')
        out_of_range = 'std::out_of_range: vector::_M_range_check: __n (which is #) >= this->size() (which is #)'
        self.expect_causes('~/old/crash', {
            'append': f'{SEGFAULT} in store::append < main',
            'compact': f'{SEGFAULT} in store::compact < main',
            'assert': 'assertion failed: index == 0 in store::commit',
            'entry': f'{out_of_range} in store::entry_at',
            'term': f'{out_of_range} in store::term_at',
            'append banner': 'crash in store::append < main',
            'assert banner': 'assertion failed: index == 0 in store::commit'})
        self.assertIn('store::compact(int const*)', self.page)

    def test_native_sanitizer_reports_name_their_frames(self):
        self.build('crash.cc', 'c++ -g -fsanitize=address crash.cc -o crash')
        self.expect_causes('~/old/crash', {
            'append-freed': 'AddressSanitizer: heap-use-after-free in store::append < main',
            'compact-freed': 'AddressSanitizer: heap-use-after-free in store::compact < main'})

    @needs_cores
    @needs('gdb')
    def test_native_stacks_come_from_gdb_too_and_under_clock_and_disk_faults(self):
        self.build('crash.cc', 'c++ -g crash.cc -o crash')
        self.sh('mkdir bin; ln -s /bin/false bin/eu-stack')
        self.environment['PATH'] = f'{self.folder}/bin:' + self.environment['PATH']
        faults = self.schedule((0, 2, {'kind': 'clock', 'nodes': ['n1'], 'parameters': {'clock': 'wall', 'change': 'jump', 'by': '2s'}}),
                               (0, 2, {'kind': 'slow_disk', 'nodes': ['n1'], 'parameters': {'latency': '1ms'}}))
        self.assertEqual(self.causes('~/old/crash append', options=faults), [f'{SEGFAULT} in store::append < main'])

    @needs_cores
    def test_native_crash_in_a_directory_of_the_user_leaves_no_core_and_says_why(self):
        self.build('crash.cc', 'c++ crash.cc -o crash')
        self.environment['WORKS_IN'] = str(self.folder)
        self.assertEqual(self.causes('~/old/crash append'), [SEGFAULT])
        self.assertIn('let it stay in {data}', self.page)

    def test_a_crash_loop_is_one_finding_and_is_not_waited_for(self):
        options = self.schedule((0.5, 9, KILL_N2[2])) + ' --recovers-within 1h'
        self.assertEqual(self.findings('crash-loop', options), [('crashed', 'panic: commit index # is out of range')])
        self.assertIn('n2 did not start again', self.found[0]['consequences'][0])
        self.assertIn('n2 did not start again', self.page)

    def expect_stacks(self, command, frame, keys=''):
        self.causes(command, options='--nemesis none --recovers-within 4s', keys=keys)
        self.assertEqual([one['class'] for one in self.found], ['stalled'], 'the dump is no crash')
        self.assertIn(frame, '\n'.join(self.found[0]['stack']))
        self.assertIn(frame, self.page)

    @needs('go')
    def test_go_that_hangs_shows_its_goroutines(self):
        self.build('crash.go', 'go build crash.go')
        self.expect_stacks('~/old/crash hang', 'main.waitForVote at ')

    @needs('javac')
    def test_java_that_hangs_shows_its_threads(self):
        self.build('Crash.java', 'javac Crash.java')
        self.expect_stacks('java -cp ~/old Crash hang', 'at Crash.waitForVote')
        self.assertRegex('\n'.join(self.found[0]['stack']), r'Virtual thread .*\n( .*\n)* +at Crash.waitForAppend')

    @needs('eu-stack')
    @unittest.skipUnless(os.geteuid() == 0, 'needs the right to trace any process')
    def test_native_code_that_hangs_shows_its_threads(self):
        self.build('crash.cc', 'c++ crash.cc -o crash')
        self.expect_stacks('~/old/crash hang', 'store::wait_for_vote')

    def test_a_stall_runs_the_stacks_command_of_the_description(self):
        self.expect_stacks('sleep 600', 'n1 runs sleep', 'stacks = ["sh", "-c", "echo {name} runs $(cat /proc/{pid}/comm)"]')

    def test_a_stall_says_what_is_stuck_and_which_line_repeats(self):
        self.assertEqual(self.findings('read-only', self.schedule(KILL_N2) + ' --recovers-within 5s', STATUS),
                         [('stalled', 'stalled: the leader does not serve writes; log repeats: WARN proposal # was dropped')])
        self.assertRegex(self.page, r'n\d logged \d+ times: WARN proposal')
        self.assertEqual(self.findings('lags', '--nemesis none --recovers-within 5s', STATUS),
                         [('diverged', 'stalled: a follower never caught up')])


class DeadThreads(AsAUser):
    NAMED = "A thread or task of n1, n2, n3 died: KeyError: 'next' in replicate (loses_thread.py)."

    def finding(self, what, description, options):
        self.write('s.toml', description.replace('"python3"', f'"python3", "{ROOT}/tests/adapters/features/stores/crashing/loses_thread.py", "{what}"'))
        result = json.loads(self.sh(f'faultline run --system s.toml --rate 60/s --json {options}', 1))
        return result['findings'][0]['cause'], result['reason']

    def test_slow_a_stall_names_a_dead_thread_of_a_running_process_and_keeps_its_cause(self):
        self.environment['PLANT'] = 'read-only'
        cause, sentence = self.finding('once', DESCRIPTION.replace('KEYS', ''), '--time-limit 2s --recovers-within 4s ' + self.schedule(KILL_N2))
        self.assertIn(self.NAMED.replace('n2, ', ''), sentence)
        self.assertNotIn('KeyError', cause)

    def test_a_lag_names_a_dead_task(self):
        self.environment['PLANT'] = 'lags'
        cause, sentence = self.finding('task', DESCRIPTION.replace('KEYS', STATUS), '--time-limit 2s --recovers-within 4s --nemesis none')
        self.assertIn(self.NAMED, sentence)
        self.assertEqual(cause, 'stalled: a follower never caught up')

    def test_slow_a_missed_failover_names_a_dead_thread(self):
        node = NODE.replace('WITHIN', '30s').replace('elected.py', f'{ROOT}/tests/adapters/features/stores/elected.py')
        cause, sentence = self.finding('thread', node + 'fails-over-within = "3s"\n' + LINES,
                                       '--set flaw=needs-all --time-limit 9s ' + self.schedule((1, 8, cut('n3'))))
        self.assertIn(self.NAMED, sentence)
        self.assertEqual(cause, 'no failover: a connected majority served no write')
