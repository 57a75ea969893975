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
        self.assertRegex(self.sh(f'faultline run {options}', 1), 'after n. was upgraded')
        result = json.loads(self.sh(f'faultline suite {options} --test upgrade:snapshot --parallel 1 --json --quiet', 1))
        self.assertEqual(result['tests'][0]['state'], 'failed')

    def test_a_migration_that_goes_one_way_fails_only_if_a_rollback_is_promised(self):
        options = self.upgrade_to('--data=v2', 'mkdir v2 && { find . -maxdepth 1 -type f -exec mv {} v2 \\; ; echo moved > wal; }')
        self.sh(f'faultline run {options}')
        self.assertIn('rolled back', self.sh(f'faultline run {options} --rollback 2>&1', 1))

    def test_versions_that_cannot_talk_to_each_other_fail(self):
        self.sh(f'faultline run {self.upgrade_to("--peer=127.0.0.1:1")}', 1)

    def test_doctor_starts_the_next_version(self):
        self.assertRegex(self.sh(f'faultline doctor {self.upgrade_to(first="exit 1")}', 3), 'wrong +upgrade +the next version does not start')
        self.assertIn('no such program', self.sh(f'faultline doctor {self.built("handraft")} --upgrade-to nowhere 2>&1', 64))
