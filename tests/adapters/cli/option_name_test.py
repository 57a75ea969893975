"""A misspelt option does not compile. usage: option_name_test.py COMPILER INCLUDE_DIRECTORY…"""
import subprocess
import sys


def compile_statement(statement):
    source = f'#include "option_name.hpp"\nusing namespace faultline::cli;\nvoid use(OptionName);\nvoid f() {{ {statement}; }}\n'
    command = [sys.argv[1], '-std=c++23', '-fsyntax-only', *(f'-I{folder}' for folder in sys.argv[2:]), '-xc++', '-']
    return subprocess.run(command, input=source, capture_output=True, text=True, check=False)


for form in ('use("{}")', 'for (const char* name : option_names("seed", "{}")) use(name)'):
    right, wrong = (compile_statement(form.format(name)) for name in ('time-limit', 'time-limt'))
    assert right.returncode == 0, right.stderr
    assert wrong.returncode != 0 and 'this_option_is_not_in_the_table' in wrong.stderr, wrong.stderr
