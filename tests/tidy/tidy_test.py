#!/usr/bin/env python3
"""tidy.py finds what it is there to find: each rule is broken once in a scratch tree, and a clean tree has no findings."""
import pathlib
import subprocess
import sys
import tempfile
import unittest

TIDY = pathlib.Path(__file__).with_name('tidy.py')
CLEAN = {
    'history/base/faultline/base.hpp': '// Prose.\n#pragma once\n#include <string>\n',
    'history/faultline/history.hpp': '// Prose.\n#pragma once\n#include <faultline/base.hpp>\n',
    'checker/faultline/checker.hpp': '// Prose.\n#pragma once\n#include <faultline/history.hpp>\n',
    'checker/private.hpp': '// Prose.\n#pragma once\n',
    'workloads/faultline/world.hpp': '// Prose.\n#pragma once\n#include <faultline/checker.hpp>\n',
    'adapters/raft/core/core.cpp': '#include <faultline/base.hpp>\n',
    'adapters/cli/main.cpp': '#include <faultline/checker.hpp>\n#include <thread>\n',
}


def findings(extra):
    with tempfile.TemporaryDirectory() as folder:
        for path, text in {**CLEAN, **extra}.items():
            file = pathlib.Path(folder, path)
            file.parent.mkdir(parents=True, exist_ok=True)
            file.write_text(text)
        done = subprocess.run([sys.executable, TIDY, folder], capture_output=True, text=True, check=False)
        return done.returncode, done.stdout


class Tidy(unittest.TestCase):
    def expect(self, path, text, words):
        code, out = findings({path: text})
        self.assertEqual(code, 1, out)
        self.assertIn(words, out)
        self.assertIn(path, out)

    def test_a_clean_tree_has_no_findings(self):
        self.assertEqual(findings({})[0], 0)

    def test_a_test_that_returns_early_is_found(self):
        for guard in ('if (!root()) return;', 'if (!root()) {\n    puts("no root");\n    return;\n  }'):
            self.expect('tests/x.cpp', f'TEST(A, B) {{\n  {guard}\n  EXPECT_TRUE(works());\n}}\n', ':2: the test returns early')
        self.assertEqual(findings({'tests/x.cpp': 'TEST(A, B) {\n  if (HasFailure()) return;\n}\n'})[0], 0)

    def test_two_types_with_one_name_are_found_unless_they_are_private(self):
        for namespace, code in (('namespace faultline {', 1), ('namespace {', 0)):
            text = namespace + '\nstruct Choice {};\n}  // namespace\n'
            self.assertEqual(findings({'history/x.cpp': text, 'checker/x.cpp': text})[0], code)

    def test_only_one_reader_names_the_verdict_of_a_run(self):
        for name in ('"verdict.json"', 'run + "/verdict.json"', 'runner::verdict_file'):
            self.expect('adapters/cli/x.cpp', f'auto text = read_file({name});\n', 'use StoredRun')
        allowed = {'adapters/cli/x.cpp': 'auto text = "and 3 more, in verdict.json";\n',
                   'adapters/run/results/stored_run.hpp': '// Prose.\n#pragma once\nauto verdict_file = "verdict.json";\n'}
        self.assertEqual(findings(allowed)[0], 0)

    def test_an_arrow_that_points_upwards_is_found(self):
        self.expect('history/x.cpp', '#include <faultline/checker.hpp>\n', 'history may not include checker')

    def test_a_layer_includes_only_those_below_it(self):
        for own, other, code in (('stage', 'player', 1), ('player', 'stage', 0)):
            files = {f'nemesis/suite/{own}/x.cpp': f'#include "nemesis/suite/{other}/y.hpp"\n', f'nemesis/suite/{other}/y.hpp': '// A header.\n#pragma once\n'}
            self.assertEqual(findings(files)[0], code)

    def test_history_and_the_checker_have_layers(self):
        for lower, higher in (('history', 'history/notes'), ('history/notes/raft', 'history/read/bytes'), ('history/read/json', 'history/read'),
                              ('history/read/mapping', 'history/read/recording'), ('checker/models', 'checker/proof')):
            for own, other, code in ((lower, higher, 1), (higher, lower, 0)):
                found, out = findings({f'{own}/x.cpp': f'#include "{other}/y.hpp"\n', f'{other}/y.hpp': '// A header.\n#pragma once\n'})
                self.assertEqual((found, 'higher layer' in out), (code, code == 1), out)

    def test_what_executes_a_run_reads_no_option(self):
        header = 'adapters/options/request.hpp'
        for own, code in (('run', 1), ('features/deployment/run', 1), ('features/suite/playing', 1), ('configure', 0)):
            found, out = findings({f'adapters/{own}/x.cpp': f'#include "{header}"\n', header: '// Prose.\n#pragma once\n'})
            self.assertEqual((found, 'above the RunConfig' in out), (code, code == 1), out)

    def test_the_core_includes_no_feature_except_in_their_list(self):
        for header in ('adapters/features/deployment/feature.hpp', 'nemesis/suite/steps/step.hpp'):
            for path, code in (('adapters/cli/run/x.cpp', 1), ('adapters/run/x.cpp', 1), ('adapters/cli/main/faultline.cpp', 0)):
                found, out = findings({path: f'#include "{header}"\n', header: '// Prose.\n#pragma once\n'})
                self.assertEqual((found, 'the core may not include the feature' in out), (code, code == 1), out)

    def test_a_feature_includes_only_the_features_that_it_needs(self):
        for own, other, code in (('campaign', 'suite', 1), ('suite', 'campaign', 0)):
            header = f'adapters/features/{other}/feature.hpp'
            files = {f'adapters/features/{own}/x.cpp': f'#include "{header}"\n', header: '// Prose.\n#pragma once\n'}
            self.assertEqual(findings(files)[0], code)

    def test_an_arrow_between_rooms_without_one_is_found(self):
        self.expect('adapters/raft/core/x.cpp', '#include <faultline/history.hpp>\n', 'may not include history')

    def test_a_private_header_of_another_room_is_found(self):
        self.expect('history/x.cpp', '#include "checker/private.hpp"\n', 'history may not include checker')

    def test_what_only_an_old_fmt_compiles_is_found(self):
        self.expect('history/x.cpp', '#include <fmt/format.h>\nauto joined = fmt::join(names, ", ");\n', 'include <fmt/ranges.h>')

    def test_a_library_in_a_public_header_is_found(self):
        self.expect('checker/faultline/x.hpp', '// Prose.\n#pragma once\n#include <fmt/format.h>\n', 'only the standard library')

    def test_a_clock_in_a_pure_room_is_found(self):
        self.expect('checker/x.cpp', 'auto t = std::chrono::steady_clock::now();\n', 'reads a clock')

    def test_a_thread_in_a_pure_room_is_found(self):
        self.expect('workloads/x.cpp', '#include <thread>\n', 'uses threads')

    def test_a_socket_in_a_pure_room_is_found(self):
        self.expect('reports/x.cpp', '#include <boost/asio/ip/tcp.hpp>\n', 'opens sockets')

    def test_randomness_of_its_own_is_found(self):
        self.expect('nemesis/x.cpp', 'std::random_device d;\n', 'draws randomness')

    def test_a_standard_distribution_is_found(self):
        self.expect('nemesis/x.cpp', 'std::uniform_int_distribution<int> d;\n', 'differs between standard libraries')

    def test_iterating_an_unordered_container_is_found(self):
        self.expect('checker/x.cpp', 'std::unordered_map<int, int> table;\nvoid f() { for (auto& [k, v] : table) {} }\n',
                    'iterates the unordered container table')

    def test_a_word_in_a_comment_or_a_string_is_no_finding(self):
        code, out = findings({'checker/x.cpp': '// no std::thread here\nauto s = "system_clock";\n'})
        self.assertEqual(code, 0, out)

    def test_a_header_without_prose_is_found(self):
        self.expect('checker/x.hpp', '#pragma once\n', 'opens with prose')

    def test_a_file_that_is_too_long_is_found(self):
        self.expect('checker/x.cpp', 'int x;\n' * 701, 'divide it')


if __name__ == '__main__':
    unittest.main()
