"""No subcommand replaces an input, or a file that Faultline has not written."""
import json
import pathlib
import re
import shutil

from as_a_user import AsAUser, needs_root

HERE = pathlib.Path(__file__).parent
RUN = 'faultline run --system store --online --time-limit 5m'
CAMPAIGN = 'name = "n"\nmatrix = { target = "sim", nemesis = "none", time-limit = "1s", seeds = "1..1" }\n'
# What each subcommand needs to get as far as its output, and its input.
COMMANDS = {
    'check': ('h.jsonl', 'h.jsonl'), 'shrink': ('h.jsonl', 'h.jsonl'), 'sim': ('--seeds 1..1', None),
    'run': ('run.toml', 'run.toml'), 'maelstrom': ('test -w echo --bin /bin/cat', None), 'replay': ('failed', 'failed/history.jsonl'),
    'campaign': ('c.toml', 'c.toml'), 'merge': ('night', 'night/results.jsonl'), 'bundle': ('failed', 'failed'),
    'hunt': ('--system store', 'store/system.toml'), 'suite': ('--known c.toml', 'c.toml'),
}
RESULTS = ['index.html', 'summary.md', 'junit.xml', 'annotations.txt', 'badge.svg', 'campaign.toml', 'campaign.json', 'results.jsonl',
           'suite.json', 'hunt.json', 'runs/000001/notes.txt']


class Files(AsAUser):
    def setUp(self):
        super().setUp()
        steps = [(kind, 'write', value) for value in range(1, 6) for kind in ('invoke', 'ok')] + [('invoke', 'read', None), ('ok', 'read', 4)]
        self.write('h.jsonl', ''.join(json.dumps({'type': kind, 'process': 0, 'f': f, 'value': value}) + '\n' for kind, f, value in steps))
        self.write('c.toml', CAMPAIGN)
        shutil.copytree(HERE / 'store', self.folder / 'store')

    def disk(self):
        return {path: str(path.readlink()) if path.is_symlink() else path.is_dir() or path.read_bytes() for path in self.folder.rglob('*')}

    def expect_refusal(self, command, pattern):
        before = self.disk()
        self.expect(command, 64, pattern)
        self.assertTrue(self.disk() == before, f'{command} changed something')

    def fail_a_run(self):
        self.sh(f'{RUN} >/dev/null || cp -r runs/latest/ failed; test -s failed/minimal.jsonl')

    def test_no_option_replaces_a_foreign_file_or_an_input(self):
        rows = [line.split('\t') for line in self.sh('list-options').splitlines()]
        outputs = [(verb, option) for verb, option, is_output, _, _ in rows if is_output == 'true']
        sounds_like_one = [(verb, option) for verb, option, _, placeholder, text in rows
                           if placeholder in ('FILE', 'DIR', 'PATH') and re.search(r'^write|^output|\bsave|^parent dir|that keeps', text)]
        self.assertEqual(outputs, sounds_like_one)
        self.fail_a_run()
        self.write('run.toml', 'nemesis = "none"')
        self.write('mine', 'MINE')
        self.sh('faultline campaign c.toml --out night')
        for verb, option in outputs:
            words, own_input = COMMANDS[verb]
            self.sh(f'ln -sfn {own_input or "mine"} link')
            for path in filter(None, ('mine', own_input, 'link')):
                with self.subTest(verb=verb, option=option, path=path):
                    self.expect_refusal(f'faultline {verb} {words} --{option} {path}', re.escape(path))

    def test_a_directory_of_results_keeps_each_file_of_the_user(self):
        self.sh('faultline campaign c.toml --out night')
        for name in RESULTS:
            self.write(f'out/{name}', '{"mine":"MINE"}')
            for command in ('campaign c.toml', 'merge night', 'hunt', 'suite'):
                with self.subTest(name=name, command=command):
                    self.expect_refusal(f'faultline {command} --out out', f'out/{name.partition("/")[0]}: error: this is not an earlier output')
            shutil.rmtree(self.folder / 'out')
        self.write('out/notes.txt', 'MINE')
        self.sh('for _ in 1 2; do faultline merge night --out out; done; grep MINE out/notes.txt')

    def test_latest_is_replaced_only_if_it_leads_to_a_run(self):
        for make in ('echo MINE >out/latest', 'ln -s v1.2 out/latest', 'mkdir out/latest'):
            self.sh(f'rm -rf out; mkdir out; {make}')
            self.expect_refusal('faultline run --out out', 'out/latest: error: this is not an earlier output')

    def test_a_command_can_be_repeated_over_its_own_output(self):
        for _ in range(2):
            self.sh('faultline check h.jsonl --report page --minimal few --certificate proof', 1)
            self.sh('faultline shrink h.jsonl', 1)
        self.sh('touch empty; faultline check h.jsonl --report empty', 1)
        self.assertIn('Not linearizable', self.read('empty'))
        self.expect_refusal('faultline check few --minimal few', 'this is an input')
        self.expect_refusal('faultline check - --minimal few <few', 'this is an input')
        self.expect_refusal('faultline shrink minimal.jsonl', 'this is an input')
        self.expect_refusal('faultline check h.jsonl --report proof', 'not an earlier output')
        self.expect_refusal('faultline check h.jsonl --report x --minimal ./x', 'both --report and --minimal')

    def test_a_recorded_history_is_not_taken_for_an_earlier_minimal_one(self):
        self.fail_a_run()
        self.sh_for_long_enough('faultline run --system store --set extra=--sound --time-limit ${limit}s', 0, seconds=2, too_short=2)
        self.sh('cp runs/latest/history.jsonl a.jsonl')
        for option in ('report', 'minimal', 'certificate'):
            self.expect_refusal(f'faultline check --{option} a.jsonl h.jsonl', 'not an earlier output')
            self.expect_refusal(f'faultline check failed --{option} failed/history.jsonl', 'not an earlier output')

    def test_a_bundle_that_is_replaced_keeps_the_files_that_were_added_to_it(self):
        self.fail_a_run()
        self.sh('faultline bundle failed; echo MINE >finding/notes.txt')
        self.expect_refusal('faultline bundle failed', 'add --replace')
        self.sh('faultline bundle failed --replace; grep MINE finding/notes.txt')

    def test_an_output_on_standard_output_is_appended_and_has_it_to_itself(self):
        self.sh('echo MINE >said; faultline check h.jsonl --minimal /dev/fd/1 >>said', 1)
        self.assertRegex(self.read('said'), r'^MINE\n({"index":.*}\n)+$')
        self.assertIn('Not linearizable', self.said)
        self.sh('faultline check h.jsonl --certificate /dev/stdout >proof', 1)
        self.sh('faultline verify h.jsonl proof')
        self.assertTrue(self.sh('faultline check h.jsonl --report /dev/stdout', 1).startswith('<!DOCTYPE html>'))

    def test_a_minimal_history_is_known_by_its_mark_and_not_by_its_looks(self):
        self.write('mine', '{"index":0,"type":"invoke","process":0,"f":"write","value":7}\n')
        self.expect_refusal('faultline check h.jsonl --minimal mine', 'not an earlier output')
        self.expect_refusal('faultline shrink h.jsonl --out mine', 'not an earlier output')
        steps = [(kind, 'add', 1) for _ in range(30) for kind in ('invoke', 'ok')] + [('invoke', 'read', None), ('ok', 'read', 29)]
        self.write('long.jsonl', ''.join(json.dumps({'type': kind, 'process': 0, 'f': f, 'value': value, 'time': time}) + '\n'
                                         for time, (kind, f, value) in enumerate(steps)))
        for history in 'long.jsonl', 'long.jsonl', 'h.jsonl':
            self.sh(f'faultline check {history} --minimal few', 1)
        self.sh('faultline check few', 1)

    def test_a_minimal_history_without_a_mark_is_replaced_only_by_that_of_the_same_history(self):
        self.sh('faultline check h.jsonl --minimal few', 1)
        self.write('few', re.sub(r'\s+\n', '\n', self.read('few')))
        self.write('other.jsonl', self.read('h.jsonl').replace('"value": 5', '"value": 6'))
        self.expect_refusal('faultline check other.jsonl --minimal few', 'not an earlier output')
        self.sh('faultline check h.jsonl --minimal few', 1)

    def test_a_copy_that_has_followed_the_link_to_the_latest_run_can_be_replayed(self):
        self.sh(RUN, 1)
        self.sh('mkdir artifact; cp -rL runs artifact')
        history = self.read('artifact/runs/latest/history.jsonl')
        self.expect('cd artifact; faultline replay runs/latest', 1, 'runs/latest is a copy of an earlier run')
        self.assertEqual(self.read('artifact/runs/latest/history.jsonl'), history)

    def test_a_moved_campaign_is_replayed_below_runs_and_a_merge_spares_its_inputs(self):
        self.write('c.toml', 'name = "n"\nbudget.candidates = 0\ntargets.store = { system = "store", online = true, time-limit = "1m" }\n'
                             'matrix = { target = "store", nemesis = "none", seeds = "1..2" }\n')
        for shard, out in ('1/2', 'a'), ('2/2', 'b'):
            self.sh(f'faultline campaign c.toml --shard {shard} --out {out}', 1)
        self.sh('faultline merge b', None)
        self.expect_refusal('faultline merge merged a', 'merged')
        self.sh('mv a moved; faultline replay "$(dirname "$(find moved/runs -name run.toml | head -n 1)")"', 1)
        self.sh('test ! -e a; test -e runs/latest/run.toml')

    def test_shrinking_a_simulation_spares_the_names_that_it_chooses_itself(self):
        self.sh('faultline sim --reads local --nemesis partition --time-limit 10s --seeds 1..100 --threads 1', 1)
        shrink = 'faultline shrink --candidates 2'
        self.write('index.html', 'MINE')
        self.expect_refusal(f'{shrink} runs/latest --out index.json', 'index.html: error: this is not an earlier output')
        for _ in range(2):
            self.sh(f'{shrink} runs/latest --out bug.json --save test.json', 1)
        self.write('scenario.json', 'MINE')
        self.expect_refusal(f'{shrink} bug.json', 'scenario.json: error: this is not an earlier output')
        self.expect_refusal(f'{shrink} bug.json --out bug.json', 'this is an input')

    def test_shrinking_faults_spares_the_directories_of_the_user(self):
        self.fail_a_run()
        shrink = 'faultline shrink --faults --candidates 1 --parallel 1 --out project'
        for name in ('candidate/main.go', 'shrunk/notes.txt'):
            self.write(f'project/{name}', 'MINE')
        self.expect_refusal(f'{shrink} failed', 'project/shrunk: error: this is not an earlier output')
        shutil.rmtree(self.folder / 'project/shrunk')
        self.sh(f'{shrink} failed', 1)
        self.assertEqual(self.sh('ls -A project project/candidate').split(), ['project:', 'candidate', 'shrunk', 'project/candidate:', 'main.go'])
        self.expect_refusal(f'{shrink} project/shrunk', 'this is an input')

    def test_a_result_does_not_name_a_certificate_or_minimal_history_that_it_has_not_written(self):
        self.sh('head -n 10 h.jsonl >writes.jsonl')
        self.sh('faultline check writes.jsonl --minimal few --certificate proof --verbose', 2)
        self.assertEqual([name for name in ('few', 'proof') if name in self.said and not (self.folder / name).exists()], [])

    @needs_root
    def test_a_result_does_not_name_a_page_that_the_full_disk_refused(self):
        self.expect(f'mkdir small; unshare -m bash -c "mount -t tmpfs -o size=100k none small; {RUN} --out small"', 1, 'report.html: cannot write')
        self.assertNotRegex(self.said, r'report: +small')
