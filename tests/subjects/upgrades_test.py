"""The tests of an upgrade, from one version of a real server to another."""
import json

from as_a_user import needs_root
from rows_test import Rows


@needs_root
class Upgrades(Rows):
    def upgrade_to(self, arguments='', first=':'):
        system = self.built('handraft')
        self.write('next', f'#!/bin/sh\n{first}\nexec {system.removeprefix("--system ")}/server "$@" {arguments}\n')
        (self.folder / 'next').chmod(0o755)
        return f'{system} --upgrade-to next'

    def test_a_version_that_reads_old_snapshots_as_empty_fails(self):
        options = self.upgrade_to('--mistake=empty-snapshot')
        self.assertRegex(self.sh(f'faultline run {options}', 1), '(?s)after n. was upgraded.*cause: lost-write: upgraded')
        self.sh(f'faultline hunt {options} --budget 1m --parallel 1', 1)
        result = json.loads(self.sh(f'faultline suite {options} --test upgrade:snapshot --parallel 1 --json --quiet', 1))
        self.assertEqual(result['tests'][0]['state'], 'failed')

    def test_a_migration_that_goes_one_way_fails_only_if_a_rollback_is_promised(self):
        options = self.upgrade_to('--data=v2', 'mkdir v2 && { find . -maxdepth 1 -type f -exec mv {} v2 \\; ; echo moved > wal; }')
        self.sh(f'faultline run {options}')
        self.sh(f'faultline run {options} --rollback --set nemesis.upgrade.to=2 --set nemesis.upgrade.interval=1s --time-limit 12s')
        self.assertIn('rolled back', self.sh(f'faultline run {options} --rollback 2>&1', 1))

    def test_a_version_that_ignores_the_old_log_fails_although_a_leader_would_repair_it(self):
        options = self.upgrade_to(first='mkdir migrated && rm wal')
        self.assertIn('upgraded', self.sh(f'faultline run {options} --workload cas-register', 1))

    def test_versions_that_cannot_talk_to_each_other_fail(self):
        self.sh(f'faultline run {self.upgrade_to("--peer=127.0.0.1:1")}', 1)

    def test_doctor_starts_the_next_version(self):
        self.assertRegex(self.sh(f'faultline doctor {self.upgrade_to(first="exit 1")}', 3), 'wrong +upgrade +the next version does not start')
        self.assertIn('no such program', self.sh(f'faultline doctor {self.built("handraft")} --upgrade-to nowhere 2>&1', 64))
        for options in '', f'{self.built("handraft")} --check-client':
            self.assertIn('--upgrade-to requires', self.sh(f'faultline doctor {options} --upgrade-to /bin/true 2>&1', 64))
