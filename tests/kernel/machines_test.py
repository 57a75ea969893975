"""The README's commands and the tests of clock and disk faults, on other kernels and on arm64. Each test boots one machine."""
import json
import os
import pathlib
import re
import unittest

import archive
import machines

BUILD = pathlib.Path(os.environ['FAULTLINE']).resolve().parents[1]
# An emulated processor runs the unoptimised programs about twenty times more slowly.
PATIENCE = '--rate 20/s --concurrency 4 --operation-timeout 10s --fails-over-within 60s --recovers-within 120s'
# These tests compute for long, or need the tools that inspect the build.
CLOCK_TESTS = "live_clock_test --gtest_brief=1 --gtest_filter='-ClockChanges.*:*Damaged*:*NoRelocation*:*Hundred*:*BusyEtcd*'"


def run_as(user, name, options):
    """A command that prints the result of a run on one line, after its name."""
    return f'su {user} -c "PATH=$PATH faultline run {options} {PATIENCE} --out {name} --json" >result\necho "{name}: $(tr -d "\\n" <result)"\n'


# The second command ends at its first stale read, for which a busy machine may need more than the usual half minute.
README = (run_as('user', 'passing', '--nemesis partition,clock-skew') +
          run_as('root', 'failing', '--nemesis partition --reads local --online --time-limit 10m'))


@unittest.skipUnless(archive.own_sources(), 'needs Debian')
class Machines(unittest.TestCase):
    def boot(self, name, command):
        status, self.console = machines.boot(machines.MACHINES[name], BUILD, command)
        self.assertEqual(status, 0)

    def result(self, name):
        return json.loads(re.search(f'^{name}: (.*)', self.console, re.MULTILINE)[1])

    def expect_pass(self, name, faults):
        result = self.result(name)
        self.assertEqual(result['exit_code'], 0, result['reason'])
        self.assertLessEqual(faults, {goal['name'] for goal in result['tested'] if goal['area'] == 'fault' and goal['count'] > 0})
        self.assertEqual([fault for fault in result['faults'] if not fault['bit']], [])

    def expect_both_faults_to_work(self, name, first=''):
        self.boot(name, first + README + CLOCK_TESTS)
        self.expect_pass('passing', {'partition', 'clock'})
        self.assertEqual(self.result('failing')['exit_code'], 1)
        self.assertIn('stale-read', [finding['class'] for finding in self.result('failing')['findings']])

    def expect_all_faults_to_work(self, name, page_size):
        pages = 'grep -m 1 KernelPageSize /proc/self/smaps\n'
        self.expect_both_faults_to_work(name, pages + run_as('user', 'power', '--nemesis power'))
        self.assertRegex(self.console, f'KernelPageSize: +{page_size} kB')
        self.expect_pass('power', {'power'})

    def test_both_faults_work_on_the_oldest_x86_64_kernel(self):
        self.expect_both_faults_to_work('x86-64-oldest')

    def test_both_faults_work_on_the_newest_x86_64_kernel(self):
        self.expect_both_faults_to_work('x86-64-newest')

    def test_both_faults_work_with_short_entries_and_no_room_on_x86_64(self):
        self.expect_both_faults_to_work('x86-64-short-entries')

    def test_both_faults_work_with_short_entries_and_no_room_on_arm64(self):
        self.expect_both_faults_to_work('arm64-short-entries')

    def test_power_losses_also_work_on_arm64_with_4k_pages(self):
        self.expect_all_faults_to_work('arm64', 4)

    def test_power_losses_also_work_on_arm64_with_16k_pages(self):
        self.expect_all_faults_to_work('arm64-16k', 16)

    def test_the_disk_supervisor_passes_its_tests_on_arm64(self):
        self.boot('arm64-16k', "live_disk_test --gtest_brief=1 --gtest_filter='-*EveryCrashImage*:DiskRedis.*'")

    def test_a_running_etcd_on_arm64_is_skewed_in_place_and_restored(self):
        self.boot('arm64', f'in-place --time-limit 30s --set nemesis.clock.interval=15s {PATIENCE.replace("20/s", "5/s")}')
        during, afterwards = (int(lag) for lag in re.findall(r'^lag .*: (-?\d+) s$', self.console, re.MULTILINE))
        self.assertGreater(during, 0)
        self.assertLessEqual(afterwards, 0)
        self.assertNotIn('a member has ended', self.console)
