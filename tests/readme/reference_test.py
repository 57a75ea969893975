"""The reference pages are what the program prints, and its tables list what it accepts, reads and reports."""
import json
import os
import re
import subprocess

from as_a_user import FAULTLINE, ROOT, AsAUser
from links import problems


def printed(*words):
    return subprocess.run([FAULTLINE, 'reference', *words], capture_output=True, text=True, check=True).stdout


def tables(topic):
    """The names in the first column, by heading."""
    sections = (section.partition('\n') for section in printed(topic).split('\n## ')[1:])
    return {title: {name for cell in re.findall(r'^\| (`.*?`) \|', rows, re.M) for name in re.findall('`(.*?)`', cell)} for title, _, rows in sections}


def source(*directories):
    paths = [path for directory in directories for path in (ROOT / directory).rglob('*') if path.is_file() and path.parent.name != 'reference']
    return '\n'.join(path.read_text() for path in paths if path.suffix in ('.cpp', '.hpp') or path.name == 'build')


class Reference(AsAUser):
    def test_each_page_is_what_the_program_prints(self):
        pages = {f'{topic}.md': printed(topic) for topic in re.findall(r'^\S+', printed(), re.M)}
        if os.environ.get('FL_REWRITE'):
            for name, text in pages.items():
                (ROOT / 'docs/reference' / name).write_text(text)
        self.assertEqual({path.name: path.read_text() for path in (ROOT / 'docs/reference').iterdir()}, pages)
        self.expect('faultline reference nothing', 64, 'the topics are options, ')

    def test_every_key_of_a_description_is_listed(self):
        listed = tables('descriptions')
        probe, defaults = listed.pop('A probe or step'), listed.pop('[defaults] and [workloads.NAME]')
        status = listed.pop('[node] status, beside the keys of a probe')
        client = 'client.run = ["c"]\n'
        cases = [('', listed.pop('Top level')), ('[node.ready]\nclient = "s"', probe | {'within'}),
                 ('[node.status]\nclient = "s"', probe | status), ('[defaults]', defaults - {'consistency'}),
                 ('[workloads.register]', defaults - {'workload'}),
                 ('[client.http.read]', listed.pop('[client.http.OPERATION]')),
                 ('[client.lines.read]', listed.pop('[client.lines.OPERATION]'))]
        of_lines = listed.pop('[client.lines], beside a line or a table for each operation')
        of_http = listed.pop('[client.http], beside a table for each operation')
        cases += [(table.replace('NAME', 'x'), keys) for table, keys in listed.items()]

        def accepted(table):
            self.write('system.toml', f'{"" if table.startswith("[client") else client}{table}\nzzzzzzzzzzzz = 1\n')
            self.sh('faultline run --system .', 64)
            return set(re.search("unknown key 'z+'; known here: (.*)", self.said)[1].split(', '))

        for table, keys in cases:
            self.assertEqual(accepted(table), keys, table)
        self.assertLess(of_http, accepted('[client.http]'))
        self.assertLess(of_lines, accepted('[client.lines]'))

    def test_every_listed_key_of_a_campaign_is_accepted(self):
        for table, keys in tables('campaigns').items():
            header = '' if table == 'Top level' else table.replace('NAME', 'x')
            self.write('c.toml', header + ''.join(f'\n{key} = true' for key in [*keys, 'zzzzzzzz']))
            self.sh('faultline campaign c.toml', 64)
            self.assertEqual(re.findall(r"unknown key '(?:\w+\.)?(.*?)'", self.said), ['zzzzzzzz'], table)

    def test_every_key_of_a_fault_is_listed(self):
        listed = tables('settings')['Faults']
        for group in tables('options')['Fault groups']:
            self.sh(f'faultline run --set nemesis.{group}.zzzzzzzz=1', 64)
            keys = set(re.search('has: (.*)', self.said)[1].split(', ')) - {'interval'}
            self.assertEqual({name.rpartition('.')[2] for name in listed if name.split('.')[1] == group}, keys, group)

    def test_every_field_trigger_and_parameter_of_a_schedule_is_listed(self):
        listed, unknown = tables('schedules'), {'zzzzzzzzzzzz': 1}

        def known(schedule):
            self.write('s.json', json.dumps(schedule))
            self.sh('faultline run --schedule s.json', 64)
            return set(re.search(r'known: ([\w, ]*)', self.said)[1].split(', '))

        def known_in(**fields):
            return known({'version': 1, 'seed': 1, 'decisions': [{'id': 1, 'fault': {'kind': 'pause'}, **fields}]})

        def names(prefix):
            return {title.removeprefix(prefix) for title in listed if title.startswith(prefix)}

        self.assertEqual(known(unknown) | known({'version': 2, **unknown}), listed['Top level'])
        self.assertEqual(known_in(**unknown), listed['A scheduled fault'])
        self.assertEqual(known_in(fault=unknown), listed['A fault'])
        self.assertEqual(known_in(on=unknown), names('Trigger '))
        for name in names('Trigger '):
            value = '1s' if name == 'recovery' else 2
            self.assertEqual(known_in(on={name: value, **unknown}), listed[f'Trigger {name}'] | listed['Every trigger'], name)
        self.assertEqual(known_in(at='1s', fault={'kind': 'zzzzzzzzzzzz'}), names('Kind '))
        for kind in names('Kind '):
            common = [listed[f'Every kind but {others}'] for others in names('Every kind but ') if kind not in others.split()]
            self.assertEqual(known_in(at='1s', fault={'kind': kind, 'parameters': unknown}), listed[f'Kind {kind}'].union(*common), kind)

    def test_every_environment_variable_is_listed(self):
        listed, text = set().union(*tables('environment').values()), source('adapters')
        used = set(re.findall(r'(?:getenv|environment)\("(\w+)"', text)) | set(re.findall(r'"((?:FAULTLINE|SLURM|JOB|CI|GITHUB)_[A-Z_]+)["=]', text))
        self.assertGreater(len(used), 30)
        self.assertEqual(used - listed - {'JOB_TYPE', 'JOB_RESULT'}, set())  # Those two are fields of systemd's journal.
        self.assertEqual({name for name in listed if name.removeprefix('ETCDCTL_') not in text}, set())

    def test_every_class_of_finding_is_listed(self):
        """The compiler sees to it that a ClassName has a row. The verifiers spell the names themselves."""
        listed = tables('findings')
        emitted = set(re.findall(r'"(G[\w-]+|[a-z]+-[a-z-]+|internal)"', source('checker/txn/verifier')))
        self.assertGreater(len(emitted), 4)
        self.assertEqual(emitted - listed['Transactions'], set())
        text = ''.join(map(source, ('checker', 'reports', 'history/notes', 'adapters/run', 'adapters/features/simulator')))
        text += (ROOT / 'history/unreadable_reply.hpp').read_text()
        unused = {name for name in set().union(*listed.values()) if f'"{name.removeprefix("I:")}"' not in text}
        self.assertEqual(unused - {'not-LEVEL', 'I:NAME', 'H:CLASS'}, set(), 'no code detects them')

    def test_no_block_of_commands_escapes_the_tests(self):
        for page in [ROOT / 'README.md', *(ROOT / 'docs').rglob('*.md')]:
            for language, block in re.findall(r'^ *```(\w*)\n(.*?)^ *```', page.read_text(), re.S | re.M):
                if language not in ('sh', 'toml'):
                    self.assertNotRegex(block, r'^\s*(\$ |\w+=\S+ )?(\./)?(faultline|raftd|cmake|ninja|ctest|tests/|sudo|apt)', page)

    def test_the_page_of_benchmarks_has_the_text_of_its_template(self):
        texts = re.split(r'^\{\{.*\}\}$', (ROOT / 'tests/bench/page.md').read_text(), flags=re.M)
        self.assertTrue(re.fullmatch(r'\|.*?'.join(map(re.escape, texts)), (ROOT / 'docs/results/benchmarks.md').read_text(), re.S),
                        'docs/results/benchmarks.md differs from tests/bench/page.md')

    def test_the_page_of_known_bugs_is_what_its_script_writes(self):
        self.sh(f'{ROOT}/tests/bench/bugs --trials 0 --page page.md')
        self.assertEqual(self.read('page.md'), (ROOT / 'docs/results/detection-rates.md').read_text())

    def test_every_link_and_path_of_the_manual_exists(self):
        self.assertEqual(problems(ROOT, is_source=True), [])
        (self.folder / 'docs').mkdir()
        self.write('README.md', '# A, b\n[fine](#a-b) [file](docs/no.md) [anchor](#c) [source](tests/run) `tests/no.cpp`')
        self.write('docs/alone.md', '')
        self.assertEqual(len(problems(self.folder.resolve(), is_source=True)), 5)
