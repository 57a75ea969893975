"""The usual CMake commands, without the launcher and without a preset. These tests only configure, and compile nothing."""
import json
import re

from as_a_user import ROOT, AsAUser

PACKAGER = 'CXXFLAGS="-g -Os -Wformat -Werror=format-security" LDFLAGS=-Wl,-z,now'
CHECKER = 'faultline_checker-main.cxx'
# This code is copied into other processes, and works only with its own options.
STUB = 'stub.cpp'


class PlainCMake(AsAUser):
    def configure(self, options: str = '', environment: str = '') -> dict[str, list[str]]:
        """The words of each compiler call, by the name of its source."""
        self.sh(f'{environment} cmake -S {ROOT} -B build -G Ninja {options}')
        return {entry['file'].rpartition('/')[2]: entry['command'].split() for entry in json.loads(self.read('build/compile_commands.json'))}

    def levels(self, calls: dict[str, list[str]]) -> dict[str, str]:
        """The compiler obeys the last one."""
        return {name: [word for word in ['-O0', *words] if word.startswith('-O')][-1] for name, words in calls.items()}

    def programs(self) -> set[str]:
        return set(re.findall(r' -o bin/(\S+)', self.sh('ninja -C build -t commands all')))

    def listed_tests(self) -> list[str]:
        return re.findall(r'^ *Test +#\d+: (\S+)', self.sh('ctest --test-dir build --show-only'), re.M)

    def test_the_default_is_what_gets_installed_optimised_with_the_default_tier_of_tests(self) -> None:
        calls = self.configure()
        self.assertEqual(self.levels(calls)[CHECKER], '-O2')
        self.assertNotIn('-O0', self.levels(calls).values())
        self.assertNotIn('-Werror', calls[CHECKER])
        self.assertEqual(self.programs(), {'faultline', 'faultline-check', 'faultline-agent', 'raftd'})
        tests = self.listed_tests()
        self.assertIn('cli.script.run_valid', tests)
        self.assertEqual([name for name in tests if name.startswith(('release.', 'lint.', 'subjects.'))], [])

    def test_build_testing_decides_whether_there_are_tests(self) -> None:
        self.configure('-DBUILD_TESTING=OFF -DCMAKE_DISABLE_FIND_PACKAGE_GTest=ON')
        self.assertEqual(self.listed_tests(), [])
        self.expect('cmake build -DBUILD_TESTING=ON', 1, 'Install libgtest-dev, or add -DBUILD_TESTING=OFF')
        self.configure('-DCMAKE_DISABLE_FIND_PACKAGE_GTest=OFF')
        self.assertIn('cli.script.check', self.listed_tests())

    def test_the_flags_and_the_build_type_of_a_packager_are_kept(self) -> None:
        for options, build_type in ('', 'Release'), ('-DCMAKE_BUILD_TYPE=None', 'None'):
            with self.subTest(options):
                calls = self.configure(f'-DBUILD_TESTING=OFF {options}', PACKAGER)
                self.assertIn(f'CMAKE_BUILD_TYPE:STRING={build_type}\n', self.read('build/CMakeCache.txt'))
                self.assertEqual([name for name, level in self.levels(calls).items() if level != '-Os'], [STUB])
                self.assertEqual([name for name, words in calls.items() if '-Werror=format-security' not in words or '-w' in words], [])
                self.expect('ninja -C build -t commands faultline | grep " -o bin/faultline "', 0, '-Wl,-z,now')

    def test_given_flags_for_release_replace_ours(self) -> None:
        calls = self.configure('-DFAULTLINE_PARTS=libraries -DCMAKE_CXX_FLAGS_RELEASE="-O1 -DNDEBUG"')
        self.assertEqual(set(self.levels(calls).values()), {'-O1'})
        self.assertIn('-DNDEBUG', calls[CHECKER])

    def test_unpacked_boost_headers_come_before_the_installed_ones_for_every_source(self) -> None:
        self.sh(f'mkdir tree; ln -s {ROOT}/{{CMakeLists.txt,history,checker,workloads,nemesis,reports,adapters}} tree/; cp -r {ROOT}/.cmake tree/')
        self.write('tree/build/boost/boost/version.hpp', '#define BOOST_VERSION 199900\n')
        self.sh('cmake -S tree -B build -G Ninja -DFAULTLINE_PARTS=libraries -DCMAKE_DISABLE_FIND_PACKAGE_Boost=ON')
        calls = [entry['command'] for entry in json.loads(self.read('build/compile_commands.json'))]
        self.assertTrue(any('faultline_simulator' in call for call in calls))
        self.assertEqual([call for call in calls if f' -isystem {self.folder}/tree/build/boost ' not in call], [])

    def test_an_upgraded_package_removes_the_precompiled_headers_and_a_new_one_does_not(self) -> None:
        def survives(*packages: str) -> bool:
            self.write('tools/dpkg-query', '#!/bin/sh\n' + ''.join(f"echo '{package}'\n" for package in packages))
            self.sh('chmod +x tools/dpkg-query && mkdir -p build/headers/any && touch build/headers/any/cmake_pch.hxx.pch')
            self.configure('-DFAULTLINE_PARTS=libraries', 'PATH=$PWD/tools:$PATH')
            return (self.folder / 'build/headers/any/cmake_pch.hxx.pch').exists()

        self.assertTrue(survives('libc6-dev:amd64\t2.36-9', 'libuv1-dev\t'))
        self.assertTrue(survives('libc6-dev:amd64\t2.36-9', 'libuv1-dev:amd64\t1.44'))
        self.assertFalse(survives('libc6-dev:amd64\t2.36-10', 'libuv1-dev:amd64\t1.44'))
        self.assertTrue(survives('libc6-dev:amd64\t2.36-10', 'libuv1-dev:amd64\t1.44'))
