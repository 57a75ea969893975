"""The guide works from its first command to its last, in one directory, and prints what it shows."""
import re
import subprocess
from pathlib import Path

from as_a_user import ROOT, AsAUser, needs_root
from commands import commands, stated_exit_code
from outputs import examples, missing_lines
from toolchains import go_caches

CHAPTERS = sorted((ROOT / 'docs/guide').glob('*.md'))
CHAPTERS_WITHOUT_GO = 2


class Guide(AsAUser):
    def follow(self, pages: list[Path]) -> None:
        for page in pages:
            for block, shown in examples(page.read_text()):
                for command in commands(block):
                    self.sh(command, stated_exit_code(command))
                    print(f'$ {command}\n{self.said}', flush=True)
                with self.subTest(page=page.name, block=block):
                    self.assertEqual(missing_lines(shown, self.said), [])

    def provide_go(self) -> None:
        """Go keeps the user's own caches and settings, although the test has another home."""
        built = subprocess.run([ROOT / 'tests/subjects/build', 'etcd-raft-3.7.0', self.folder / 'built'], capture_output=True, text=True, check=False)
        if built.returncode == 77:
            self.skipTest(built.stderr.splitlines()[-1])
        self.assertEqual(built.returncode, 0, built.stderr)
        self.environment |= go_caches()

    def test_slow_the_chapters_on_raftd_print_what_they_show(self) -> None:
        self.follow(CHAPTERS[:CHAPTERS_WITHOUT_GO])

    @needs_root
    def test_slow_the_example_is_broken_found_fixed_and_guarded(self) -> None:
        self.provide_go()
        self.follow(CHAPTERS[CHAPTERS_WITHOUT_GO:])

    def test_the_page_on_the_search_prints_exactly_what_it_shows(self) -> None:
        blocks = list(examples((ROOT / 'docs/checking/search.md').read_text()))
        self.assertEqual([bool(shown) for _, shown in blocks], [True, True])
        for block, shown in blocks:
            for command in commands(block):
                printed = self.sh(command, stated_exit_code(command)).splitlines()
            self.assertEqual([line for line in printed if line in shown], shown)

    def test_each_chapter_shows_output_and_has_at_most_three_new_terms(self) -> None:
        for page in CHAPTERS:
            self.assertTrue(any(shown for _, shown in examples(page.read_text())), page)
            self.assertLessEqual(len(re.findall(r'\*\*\w[\w ]*\*\*', page.read_text())), 3, page)

    def test_the_quoted_code_is_that_of_the_example(self) -> None:
        [code] = re.findall(r'^```go\n(.*?)^```', ''.join(page.read_text() for page in CHAPTERS), re.S | re.M)
        self.assertIn(code, (ROOT / 'adapters/features/stores/examples/etcd-raft/storage.go').read_text())

    def test_the_failure_in_the_readme_is_one_that_the_guide_shows(self) -> None:
        [shown] = re.findall(r'^!\[.*\]\(docs/(.*)\)', (ROOT / 'README.md').read_text(), re.M)
        self.assertIn(shown, ''.join(page.read_text() for page in CHAPTERS))

    def test_other_numbers_pass_and_other_words_do_not(self) -> None:
        [(_, shown)] = examples('```sh\ntrue\n```\n\n<!-- varies: 2 -->\n```text\n✓ 1 run … 0.5 s\nluck\ndone\n```\n')
        self.assertEqual(missing_lines(shown, '✓ 1,200 runs\n in 20 ms\ndone'), [])
        self.assertEqual(missing_lines(shown, '✗ 1 run in 0.5 s\ndone'), ['✓ 1 run … 0.5 s'])
        self.assertEqual(missing_lines(shown, 'done\n✓ 1 run in 0.5 s'), ['done'])
