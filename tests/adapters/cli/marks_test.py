"""What a run takes from its surroundings, and gives to them."""
from as_a_user import AsAUser


class Marks(AsAUser):
    def test_lines_of_a_file_go_on_the_timeline_and_the_summary_to_github(self):
        self.write('marks', 'of another run\n')
        self.environment['GITHUB_STEP_SUMMARY'] = 'step.md'
        run = self.start('faultline run --nodes 1 --nemesis none --rate 50/s --time-limit 5m --mark marks >said 2>&1')
        history = self.folder / 'runs/latest/history.jsonl'
        self.eventually(lambda: history.exists() and history.read_text())
        self.sh(r"printf 'pulled <the> cable\r\nend\n' >>marks")
        self.eventually(lambda: '"end"' in history.read_text())
        run.terminate()
        run.wait()
        self.assertEqual([event['value'] for event in self.history() if event['f'] == 'mark'], ['pulled <the> cable', 'end'])
        self.assertIn('pulled &lt;the&gt; cable', self.read('runs/latest/report.html'))
        self.assertIn(self.read('runs/latest/summary.md').splitlines()[0], self.read('step.md'))
