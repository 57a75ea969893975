#!/usr/bin/env python3
"""tests/lint finds a planted fault in each language, and in C++ only where something has changed."""
import json
import os
import shutil
import subprocess
import tempfile
import unittest
from pathlib import Path
from unittest import mock

ROOT = Path(__file__).resolve().parents[2]
HALF = 'double half(int n) { return 1.0 * (n / 2); }\n'


class Lint(unittest.TestCase):
    def setUp(self):
        self.root = Path(self.enterContext(tempfile.TemporaryDirectory())).resolve()
        self.enterContext(mock.patch.dict(os.environ, XDG_CACHE_HOME=self.enterContext(tempfile.TemporaryDirectory())))
        self.write('history/a.cpp', '#include "a.hpp"\n')
        self.write('history/a.hpp', HALF)
        batch = self.write('build/quick/batches/history.cxx', '#include "history/a.cpp"\n')
        self.write('build/quick/compile_commands.json', json.dumps([{'file': str(batch), 'command': 'c++ -std=c++23'}]))
        self.write('tests/fine.sh', '#!/bin/sh\necho fine\n')
        for name in ('tests/lint', 'tests/tiers/units.py', '.clang-tidy', '.cmake/warnings'):
            shutil.copy(ROOT / name, self.write(name, ''))
        for words in (['init'], ['add', '.'], ['-c', 'user.name=test', '-c', 'user.email=test@localhost', 'commit', '-m', 'Begin']):
            subprocess.run(['git', *words], cwd=self.root, check=True, capture_output=True)

    def write(self, name, text):
        path = self.root / name
        path.parent.mkdir(parents=True, exist_ok=True)
        path.write_text(text)
        return path

    def lint(self, language, since='HEAD'):
        return subprocess.run([self.root / 'tests/lint', '--since', since, language], capture_output=True, text=True, check=False)

    def test_each_language(self):
        for language, name, text, finding in (('cpp', 'history/a.hpp', '// Changed.\n' + HALF, 'bugprone-integer-division'),
                                              ('shell', 'tests/tool', '#!/bin/sh\ncd "$1"\nls\n', 'SC2164'),
                                              ('python', 'tests/tool.py', 'print(nowhere)\n', 'undefined name')):
            with self.subTest(language):
                self.assertEqual(self.lint(language).returncode, 0)
                self.write(name, text)
                done = self.lint(language)
                self.assertEqual(done.returncode, 1)
                self.assertIn(finding, done.stdout)

    def test_a_file_that_has_only_moved_is_not_checked_until_its_code_changes(self):
        subprocess.run(['git', 'mv', 'history/a.hpp', 'history/b.hpp'], cwd=self.root, check=True)
        self.write('history/a.cpp', '#include "b.hpp"\n')
        self.assertEqual(self.lint('cpp').returncode, 0)
        self.write('history/b.hpp', HALF + '// Changed.\n')
        self.assertEqual(self.lint('cpp').returncode, 1)

    def test_every_file_is_checked_where_the_base_commit_is_missing(self):
        self.assertIn('bugprone-integer-division', self.lint('cpp', since='0123abc').stdout)
        shutil.rmtree(self.root / '.git')
        self.assertEqual(self.lint('cpp').returncode, 1)

    def test_by_default_only_what_differs_from_the_upstream_branch_is_checked(self):
        def status(script):
            return subprocess.run(f'unset FL_LINT_SINCE; {script} tests/lint cpp', shell=True, cwd=self.root, capture_output=True).returncode

        self.assertEqual(status('git checkout --track -b topic &&'), 0)
        self.write('history/a.hpp', '// Changed.\n' + HALF)
        self.assertEqual(status('git -c user.name=test -c user.email=test@localhost commit -am Change;'), 1)
        self.assertEqual(status('FL_LINT_SINCE=HEAD'), 0)
        self.assertEqual(status('rm -rf .git;'), 77)

    def test_a_pass_is_remembered_in_every_clone_until_an_included_file_changes(self):
        self.write('history/a.hpp', 'int one();\n')
        self.assertEqual(self.lint('cpp').returncode, 0)
        first, self.root = self.root, Path(self.enterContext(tempfile.TemporaryDirectory())).resolve() / 'clone'
        shutil.copytree(first, self.root)
        database = 'build/quick/compile_commands.json'
        self.write(database, (first / database).read_text().replace(str(first), str(self.root)))
        self.write('bin/clang-tidy-22', f'#!/bin/sh\n[ "$1" = --version ] && {shutil.which("clang-tidy-22")} "$1"\n').chmod(0o755)
        with mock.patch.dict(os.environ, PATH=f'{self.root}/bin:{os.environ["PATH"]}'):
            self.assertEqual(self.lint('cpp').returncode, 0)
            self.write('history/a.hpp', 'int two();\n')
            self.assertEqual([self.lint('cpp').returncode for _ in range(2)], [1, 1])

    def test_a_warning_of_gcc_is_a_finding(self):
        self.write('history/a.hpp', 'int count;\nint twice(int count) { return 2 * count; }\n')
        done = self.lint('cpp')
        self.assertEqual(done.returncode, 1)
        self.assertIn('-Werror=shadow', done.stdout)

    def test_an_include_that_only_another_directory_supplies_is_a_finding(self):
        self.write('build/quick/batches/history.cxx', '#include "history/a.cpp"\n#include "history/sub/b.cpp"\n')
        self.write('history/a.hpp', '#pragma once\nint one();\n')
        for include, code in (('', 1), ('#include "history/a.hpp"\n', 0)):
            self.write('history/sub/b.cpp', include + 'int two() { return one() + 1; }\n')
            self.assertEqual(self.lint('cpp').returncode, code)

    def test_files_that_the_build_does_not_compile_are_checked(self):
        for name in ('tests/bench/speed.cpp', 'history/unused.hpp', 'adapters/starter.cc'):
            for text, code in (('int one() { return 1; }\n', 0), (HALF, 1), ('#include "missing.hpp"\n', 1)):
                with self.subTest(name=name, text=text):
                    path = self.write(name, text)
                    done = self.lint('cpp')
                    path.unlink()
                    self.assertEqual(done.returncode, code, done.stdout)

    def test_types_of_python_outside_the_tests(self):
        for name, code in (('tests/tool.py', 0), ('adapters/tool.py', 1)):
            self.write(name, 'count: int = "one"\n')
            done = self.lint('python')
            self.assertEqual(done.returncode, code, done.stdout)
        self.assertIn('Incompatible types', done.stdout)


if __name__ == '__main__':
    unittest.main()
