"""Whatever a secret is made of and wherever it is given, the result is that of the run without it, and nothing shows it."""
import base64
import gzip
import json
import random
import re
import shlex
import string
import tomllib
import urllib.parse

from as_a_user import ROOT, AsAUser

CRASH = 'panic: the latest snapshot of node store is missing: 1000 entries failed the test'
COMMON_WORDS = [*re.findall(r'\w{4,}', CRASH), 'crashed', 'invoke', 'value', 'read', 'register', 'schema', 'system', 'none', 'time']
PRINTABLE = string.ascii_letters + string.digits + string.punctuation
SERVER = f'''import os, subprocess, sys
print(*sys.argv[2:], os.environ.get('DB_PASSWORD', ''), os.environ.get('DATABASE_URL', ''), flush=True)
store = subprocess.Popen([sys.executable, '-B', '{ROOT}/tests/adapters/cli/outputs/store/server.py', sys.argv[1], '--sound'], stdout=subprocess.PIPE)
next(line for line in store.stdout if line.startswith(b'request'))
print('{CRASH}', flush=True)
store.wait()
'''
DESCRIPTION = '''nodes = 1
parameters = { password = "", flags = "", fencing-token = { default = "checked", values = ["checked", "hmac-v2"] } }
node.start = ["python3", "server.py", "{client}", "{password}", "{flags}", "{fencing-token}"]
client.http.read = { request = "GET /{key}", value = "json", absent = 404 }
client.http.write = { request = "PUT /{key}", body = "{value}" }
defaults = { concurrency = 1, keys = 1, nemesis = "none", time-limit = "1s" }
'''


def in_url(secret):
    return urllib.parse.quote(secret, safe="!$&()*+,;=")


# Each gives the variables and the settings that hold the secret.
PLACES = (
    lambda secret: ({'DB_PASSWORD': secret}, []),
    lambda secret: ({'DB_PASSWORD': secret}, [f'flags=--join {secret}']),
    lambda secret: ({'DATABASE_URL': f'pg://app:{in_url(secret)}@db/x'}, []),
    lambda secret: ({}, [f'password={secret}']),
    lambda secret: ({}, [f'flags=--secret={secret} --verbose']),
    lambda secret: ({}, [f'flags=--user root:{secret}']),
    lambda secret: ({}, [f'flags=host=db password={secret}']),
    lambda secret: ({}, [f'flags=nats://{in_url(secret)}@127.0.0.1:4222']),
)


class AnySecret(AsAUser):
    def setUp(self):
        super().setUp()
        self.write('store/server.py', SERVER)
        self.write('store/system.toml', DESCRIPTION)

    def outcome(self, command):
        result = json.loads(self.sh(f'{command} --json', 1))
        with (self.folder / 'out/terminal.txt').open('a') as terminal:
            terminal.write(self.said)
        return [(finding['class'], finding['cause'], finding.get('id')) for finding in result['findings']]

    def written(self):
        files = [file.read_bytes() for file in (self.folder / 'out').rglob('*') if file.is_file()]
        pages = [data for text in files for data in re.findall(rb'id="faultline-data">([^<]+)<', text)]
        return b'\n'.join(files + [gzip.decompress(base64.b64decode(data)) for data in pages]).decode(errors='replace')

    def values_of_references(self, settings):
        """What the user has to put into each variable: the text that its reference has replaced."""
        stored = self.read('out/runs/latest/run.toml')
        values = {}
        for name, _, given in (setting.partition('=') for setting in settings):
            concealed = tomllib.loads(stored)['parameters'][name]
            values |= re.fullmatch(re.sub(r'<(FAULTLINE_SECRET_\w+)>', r'(?P<\1>.+)', re.escape(concealed)), given).groupdict()
        return values

    def check(self, seeds):
        self.sh('mkdir out')
        run = 'faultline run --system store --out out/runs'
        expected = self.outcome(run)
        self.assertEqual(len(expected), 1)
        for seed in seeds:
            rng = random.Random(seed)
            is_word = seed // len(PLACES) % 2 == 1
            # Whatever escapes or cuts the rest, its middle shows whether it has leaked.
            head, middle, tail = ''.join(rng.choices(PRINTABLE, k=3)), f'Zq{rng.randrange(10**6):06}', ''.join(rng.choices(PRINTABLE, k=3))
            secret = COMMON_WORDS[seed % len(COMMON_WORDS)] if is_word else rng.choice(string.punctuation) + head + middle + tail
            variables, settings = PLACES[seed % len(PLACES)](secret)
            with self.subTest(seed=seed, variables=variables, settings=settings):
                self.sh('rm -rf out; mkdir out')
                given = shlex.join(['env', *(f'{name}={value}' for name, value in variables.items())])
                self.assertEqual(self.outcome(f'{given} {run} ' + ' '.join(shlex.join(['--set', one]) for one in settings)), expected)
                self.sh(f'{given} faultline bundle out/runs/latest --out out/bundle')
                needed = shlex.join(f'{name}={value}' for name, value in self.values_of_references(settings).items())
                self.sh(f'{given} {needed} faultline replay out/bundle --tries 1 --out out/replays', 1)
                self.assertIn('recurred', self.said)
                self.assertNotIn(middle, self.written())

    def test_a_secret_of_any_characters_changes_no_result_and_is_nowhere(self):
        self.check(range(3, 6))

    def test_a_secret_that_is_a_common_word_changes_no_result(self):
        self.check((8, 11))

    def test_slow_no_secret_in_any_place_changes_a_result_or_is_shown(self):
        self.check(range(64))

    def test_a_listed_value_and_a_plain_word_in_a_source_file_are_no_secrets(self):
        self.write('store/server.py', SERVER + "TOKEN_VALUE = 'PIPE'\n")
        self.sh('faultline run --system store --set fencing-token=hmac-v2', 1)
        self.assertIn('hmac-v2', self.read('runs/latest/nodes/n1/daemon.log'))
        self.sh('faultline bundle runs/latest; cmp store/server.py finding/system/server.py; cmp store/system.toml finding/system/system.toml')
        self.sh('faultline replay runs/latest --save regressions')
        for stored in 'finding', 'regressions':
            self.expect(f'faultline replay {stored} --tries 1', 1, 'recurred')

    def test_the_file_of_a_password_is_masked_in_the_log_and_the_bundle(self):
        self.write('store/pw.txt', 'File5ecret\n')
        self.write('store/cluster.key', 'FirstLine5ecret\nSecondLine5ecret\n')
        self.write('store/server.py', "TOKEN_ENV = 'STORE_TOKEN'\nprint(open(__file__.replace('server.py', 'pw.txt')).read())\n" + SERVER)
        self.edit('store/system.toml', '"{flags}"', '"--password-file=./pw.txt", "--keyfile", "{here}/cluster.key", '
                                                    '"--db=postgres://postgres:postgres@{host}/postgres"')
        self.sh('faultline run --system store --out out/runs', 1)
        self.sh('faultline bundle out/runs/latest --out out/bundle; cmp store/server.py out/bundle/system/server.py')
        self.assertNotIn('5ecret', self.written())
        self.assertIn(f'"--db=postgres://{"*" * 17}@{{host}}/postgres"', self.read('out/bundle/system/system.toml'))
        self.expect('faultline replay out/bundle --tries 1', 1, 'recurred')

    def test_a_number_and_a_long_phrase_are_secrets_and_a_word_is_masked_behind_its_name(self):
        self.environment['DB_PASSWORD'] = 'alongphraseinlowercase'
        self.sh('faultline run --system store --set "flags=--user root:48151623 --secret=swordfish"', 1)
        self.assertIn(f'--user root:******** --secret=********* checked {"*" * 22}', self.read('runs/latest/nodes/n1/daemon.log'))
