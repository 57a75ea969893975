"""Secrets in the usual places reach nothing that Faultline writes or prints, although nobody has declared them."""
import base64
import gzip
import pathlib
import re
import shutil

from as_a_user import AsAUser

HERE = pathlib.Path(__file__).parent
SETTINGS = "--set password=Set5ecret --set 'dsn=host=db password=Dsn5ecret' --set extra=$STORE_API_TOKEN"
CAMPAIGN = '''name = "n"
budget = { candidates = 1, shrink-live = "1m" }
# Ünïcode comes before the secret, and this comment repeats Param5ecret.
targets.store = { parameters.extra = "é", system = "store", online = true, time-limit = "1m", parameters.password = 'Param5ecret' }
matrix = { target = "store", nemesis = "none", seeds = "1..1" }
'''


class Secrets(AsAUser):
    def setUp(self):
        super().setUp()
        shutil.copytree(HERE / 'store', self.folder / 'store')
        (self.folder / 'out').mkdir()
        self.environment |= {'STORE_API_TOKEN': 'Env5ecret', 'GITHUB_ACTIONS': 'true', 'GITHUB_STEP_SUMMARY': f'{self.folder}/out/step.md'}

    def publish(self, command, code):
        self.sh(f'faultline {command}', code)
        with open(self.folder / 'out/terminal.txt', 'a') as terminal:
            terminal.write(self.said)

    def expect_no_leak(self, has_pages=True):
        leaks, pages = {}, 0
        for file in filter(pathlib.Path.is_file, (self.folder / 'out').rglob('*')):
            text = gzip.decompress(file.read_bytes()) if file.suffix == '.gz' else file.read_bytes()
            for data in re.findall(rb'id="faultline-data">([^<]+)<', text):
                text += gzip.decompress(base64.b64decode(data))
                pages += 1
            if found := set(re.findall(rb'\w+5ecret', text)):
                leaks[str(file.relative_to(self.folder))] = found
        self.assertEqual(leaks, {})
        self.assertEqual(pages > 0, has_pages)

    def test_nothing_of_a_run_has_a_secret_and_a_replay_asks_for_what_it_needs(self):
        self.environment['EXPECTED_ARGUMENT'] = '--password=Set5ecret'
        self.publish(f'run --system store --online --time-limit 5m --verbose {SETTINGS} --out out/runs', 1)
        self.assertRegex(self.read('out/runs/latest/nodes/n1/daemon.log'), r'(?s)arguments .* \*{9} .*request .*Bearer \*{12} ')
        run = (self.folder / 'out/runs/latest').resolve()
        del self.environment['STORE_API_TOKEN']
        for command, code in ((f'report {run}', 1), (f'check {run} --report out/check.html --json', 1), (f'shrink {run}', 1),
                              (f'bundle {run} --out out/bundle', 0), (f'replay {run} --save out/regressions', 0)):
            self.publish(command, code)
        variables = 'FAULTLINE_SECRET_DSN and FAULTLINE_SECRET_EXTRA and FAULTLINE_SECRET_PASSWORD'
        for command in (f'replay {run}', 'replay out/regressions', 'replay out/bundle', f'run {run}/run.toml', f'shrink --faults {run}'):
            self.expect(f'faultline {command}', 64, f'needs a secret that was not stored.* set the environment variable {variables}$')
        self.environment |= {'FAULTLINE_SECRET_DSN': 'Dsn5ecret', 'FAULTLINE_SECRET_EXTRA': 'Env5ecret', 'FAULTLINE_SECRET_PASSWORD': 'other'}
        self.expect(f'faultline replay {run} --out wrong', 3, 'wrong password')
        self.environment['FAULTLINE_SECRET_PASSWORD'] = 'Set5ecret'
        self.publish(f'replay {run}', 1)
        self.assertNotIn('changed since', self.said)
        self.publish('replay out/regressions --tries 1 --out out/replays', 1)
        self.expect_no_leak()

    def test_a_replay_asks_for_the_variable_of_a_parameter_only_if_the_run_had_it(self):
        self.edit('store/system.toml', 'extra = "none"', 'extra = { environment = "LICENCE" }')
        run = 'faultline run --system store --online --time-limit 5m'
        self.sh(f'LICENCE=Licence5ecret {run}', 1)
        self.expect('faultline replay runs/latest', 64, 'the parameter extra set the environment variable LICENCE$')
        self.sh('faultline bundle runs/latest; test -s finding/system/system.toml')
        self.expect('LICENCE=x faultline replay finding', 1, 'secrets in .* are asterisks')
        self.sh(run, 1)
        self.sh('faultline replay runs/latest', 1)

    def test_nothing_of_a_campaign_or_its_merged_result_has_a_secret(self):
        self.environment['EXPECTED_ARGUMENT'] = '--password=Param5ecret'
        self.write('c.toml', CAMPAIGN)
        self.publish('campaign c.toml --dry-run --json', 0)
        self.publish('campaign c.toml --out out/night --history out/nights', 1)
        self.assertIn('parameters.extra = "é", system = "store"', self.read('out/night/campaign.toml'))
        self.publish('merge out/night --out out/merged', 1)
        self.expect_no_leak()

    def test_slow_nothing_of_a_hunt_or_a_suite_or_the_doctor_has_a_secret(self):
        self.environment['EXPECTED_ARGUMENT'] = '--password=Set5ecret'
        self.publish(f'doctor --system store --nodes 1 --check-client {SETTINGS}', None)
        self.publish(f'suite --system store {SETTINGS} --out out/suite', None)
        self.publish(f'hunt --system store --nodes 1 --nemesis pause --workload register --budget 40s {SETTINGS} --out out/hunt '
                     '--history out/nights', 1)
        self.expect_no_leak()

    def test_an_error_that_quotes_a_command_or_an_option_has_no_secret(self):
        self.edit('store/system.toml', '"python3", "-B"', '"sh", "-c", "echo $*; exit 1"')
        self.publish(f'run --system store {SETTINGS} --out out/runs', 3)
        self.publish('run --endpoints http://root:Login5ecret@127.0.0.1:1', None)
        self.publish('run --endpoints http://root:Login5ecret@127.0.0.1:1 --json', None)
        self.expect_no_leak(has_pages=False)

    def test_a_secret_that_is_a_common_word_or_a_number_changes_no_verdict(self):
        for word in ('read', 'value', 'invoke', 'valid', 'store', '1000'):
            for extra, code in (('--sound', 0), ('--wrong', 1)):
                with self.subTest(word=word, code=code):
                    self.environment['STORE_API_TOKEN'] = word
                    run = f'faultline run --system store --json --online --set password={word} --set extra={extra} --time-limit ${{limit}}s'
                    self.sh_for_long_enough(run, code, seconds=1 if code == 0 else 60, too_short=2)
                    self.sh('faultline report runs/latest', code)

    def test_a_setting_that_only_resembles_a_secret_is_stored_as_it_is(self):
        flags = '--auth=basic --auth-token=simple --initial-cluster-token=etcd-1 --token-ttl=3600 --key-file=a.key --tls-key=/x/a.pem'
        self.sh(f'faultline run --system store --online --time-limit 5m --set "extra={flags}"', 1)
        self.assertIn(flags, self.read('runs/latest/run.toml'))
