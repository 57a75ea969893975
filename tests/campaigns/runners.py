"""As much of GitHub Actions and GitLab CI as the templates need, by their manuals.

Each job has a fresh checkout, and no faultline until it installs the package. The repository is served over HTTP to those who send the
header that actions/checkout leaves in the checkout's own configuration; pushing needs `contents: write`.
"""
import fnmatch
import http.server
import itertools
import re
import shutil
import subprocess
import threading

import yaml


class Origin(http.server.BaseHTTPRequestHandler):
    def do_GET(self):
        if 'JOB-TOKEN' in self.headers:
            if not self.path.startswith('/api/') or self.headers['JOB-TOKEN'] != 'secret':
                return self.send_error(400)
            self.path = self.path.removeprefix('/api')
        if self.path.startswith('/dist/'):
            return self.wfile.write(b'HTTP/1.0 200 OK\r\n\r\n' + (self.server.folder / self.path[1:]).read_bytes())
        body = self.rfile.read(int(self.headers.get('Content-Length', 0)))
        if self.headers.get('Authorization') not in (['write'] if 'receive-pack' in self.path else ['read', 'write']):
            return self.send_error(403)
        path, _, query = self.path.partition('?')
        said = subprocess.run(['git', 'http-backend'], input=body, capture_output=True, check=True, env={
            'GIT_PROJECT_ROOT': str(self.server.folder), 'GIT_HTTP_EXPORT_ALL': '1', 'REMOTE_USER': 'ci', 'PATH_INFO': path,
            'QUERY_STRING': query, 'REQUEST_METHOD': self.command, 'CONTENT_TYPE': self.headers.get('Content-Type', '')})
        self.wfile.write(b'HTTP/1.0 200 OK\r\n' + said.stdout)

    do_POST = do_GET

    def log_message(self, *_):
        pass


def copy_tree(source, target):
    if source.is_file():
        target.parent.mkdir(exist_ok=True)
        shutil.copy(source, target)
    elif source.exists():
        shutil.copytree(source, target, symlinks=True, dirs_exist_ok=True)


def holds(condition: str, values: dict[str, str]) -> bool:
    """A condition without parentheses, of names, quoted texts, ==, !=, && and ||. A name without a value is empty."""
    def value(word: str) -> str:
        return word[1:-1] if word[0] in '\'"' else values.get(word.removeprefix('$'), '')

    def is_true(term: str) -> bool:
        left, *rest = term.split()
        if not rest:
            return value(left) != ''
        operator, right = rest
        return {'==': True, '!=': False}[operator] == (value(left) == value(right))

    return any(all(map(is_true, clause.split('&&'))) for clause in condition.split('||'))


def gitlab_job(pipeline: dict, name: str) -> dict:
    job = dict(pipeline[name])
    while 'extends' in job:
        job = pipeline[job.pop('extends')] | job
    return job


def gitlab_jobs_for(pipeline: dict, variables: dict[str, str]) -> set[str]:
    """The jobs of the pipeline that an event creates; none if it creates no pipeline."""
    stages = {}
    for name in pipeline.keys() - {'variables'}:
        job = gitlab_job(pipeline, name)
        # A job without rules is in every pipeline but those of merge requests.
        rules = job.get('rules', [{'if': '$CI_PIPELINE_SOURCE != "merge_request_event"'}])
        if not name.startswith('.') and any(holds(rule['if'], variables) for rule in rules):
            stages[name] = job.get('stage', 'test')
    return set(stages) if set(stages.values()) - {'.pre', '.post'} else set()


class Runner:
    """With a user's repository: a Makefile, a campaign, and a package and a release whose programs start the one under test."""

    def __init__(self, bench):
        self.bench = bench
        self.numbers = itertools.count()
        assert bench.shell(f'''
            mkdir -p package/{{DEBIAN,usr/bin}} user/{{tools,faults,.github/actions/faultline}} stubs
            cp "{bench.template('action.yml')}" user/.github/actions/faultline
            printf 'Package: faultline\\nVersion: 1\\nArchitecture: all\\nMaintainer: -\\nDescription: -\\n' >package/DEBIAN/control
            ln -s "{bench.binary}" "{bench.template('faultline-nights')}" package/usr/bin/
            dpkg-deb -b package user/tools/faultline.deb
            mkdir -p static/bin; printf '#!/bin/sh\\nexec "%s" "$@"\\n' "{bench.binary}" >static/bin/faultline
            chmod +x static/bin/faultline; cp "{bench.template('faultline-nights')}" static/bin
            echo 'file(INSTALL "${{CMAKE_CURRENT_LIST_DIR}}/bin" DESTINATION "${{CMAKE_INSTALL_PREFIX}}" USE_SOURCE_PERMISSIONS)' >static/cmake_install.cmake
            "{bench.source}/adapters/cli/package/archive" amd64 dist static
            cp "{bench.campaign}" user/faults/nightly.toml
            echo 'all: ; touch built' >user/Makefile
            git init -q -b main user; git -C user add .; git -C user -c user.name=u -c user.email=u@localhost commit -qm Begin
            printf '#!/bin/sh\\nfor word; do case $word in */*.deb) dpkg-deb -x "$word" "$RUNNER_TEMP/root";; esac; done\\n' >stubs/apt-get
            # Like sudo-rs, it drops the environment even with -E. Only the stand-in for apt-get keeps what it needs.
            printf '#!/bin/sh\\necho sudo "$@" >>"{bench.folder}/sudo.log"; case $1 in -?) shift;; esac\\n' >stubs/sudo
            echo 'exec env -i "PATH={bench.folder}/stubs:/usr/bin:/bin" "RUNNER_TEMP=$RUNNER_TEMP" "$@"' >>stubs/sudo; chmod +x stubs/*''', bench.folder) == 0
        self.server = http.server.ThreadingHTTPServer(('127.0.0.1', 0), Origin)
        self.server.folder = bench.folder
        threading.Thread(target=self.server.serve_forever, daemon=True).start()
        self.url = f'http://127.0.0.1:{self.server.server_port}'
        self.archive = f'{self.url}/dist/faultline-linux-amd64.tar.gz'

    def break_release(self, keep_checksum):
        """Its faultline exits with 3 from now on."""
        assert self.bench.shell(f'''
            cp dist/*.sha256 before; printf '#!/bin/sh\\nexit 3\\n' >static/bin/faultline
            "{self.bench.source}/adapters/cli/package/archive" amd64 dist static
            {'cp before dist/*.sha256' if keep_checksum else ''}''', self.bench.folder) == 0

    def ran_as_root(self, command):
        return re.search(f'^sudo .* {command}', (self.bench.folder / 'sudo.log').read_text(), flags=re.M)

    def machine(self):
        """Its working folder, and its variables."""
        temp = self.bench.folder / f'machine-{next(self.numbers)}'
        (temp / 'work').mkdir(parents=True)
        return temp / 'work', {'RUNNER_TEMP': str(temp), 'HOME': str(temp), 'TMPDIR': str(temp), 'GIT_TERMINAL_PROMPT': '0',
                               'PATH': f'{temp}/root/usr/bin:{self.bench.folder}/stubs:/usr/bin:/bin'}

    def check_out(self, cwd, variables, permission):
        url = f'http://127.0.0.1:{self.server.server_port}/'
        assert self.bench.shell(f'git clone -q --depth 1 -c "http.{url}.extraheader=AUTHORIZATION: {permission}" {url}user/.git .', cwd, variables) == 0


class GitHub(Runner):
    def steps_of(self, job, filled, checkout):
        """Each step with its inputs, and the steps of the local action in its place."""
        for step in job['steps']:
            if step.get('uses') != './.github/actions/faultline':
                yield step, {}
                continue
            action = yaml.safe_load((checkout / step['uses'] / 'action.yml').read_text())
            assert step['with'].keys() <= action['inputs'].keys()
            inputs = {f'inputs.{name}': filled(step['with'].get(name, one.get('default'))) for name, one in action['inputs'].items()}
            yield from ((inner, inputs) for inner in action['runs']['steps'])

    def play(self, workflow, job, values, ref='refs/heads/main'):
        """The exit code of the job, and its summary."""
        cwd, variables = self.machine()
        summary, artefacts = cwd.parent / 'summary.md', self.bench.folder / 'artefacts'
        paths, outputs = cwd.parent / 'paths', cwd.parent / 'outputs'
        summary.touch()
        paths.touch()
        variables.update(GITHUB_REF=ref, GITHUB_SERVER_URL=self.url)
        values = {'runner.temp': cwd.parent, 'github.token': 'secret', 'github.event.repository.default_branch': 'main',
                  **{f'env.{name}': text for name, text in workflow.get('env', {}).items()}, **values}

        def filled(text):
            text = str(text).lower() if isinstance(text, bool) else str(text)
            return re.sub(r"\$\{\{ (?:'(.*?)'|(.*?)) \}\}", lambda match: match[1] or str(values[match[2]]), text)

        code = 0
        for step, inputs in self.steps_of(job, filled, cwd):
            values.update(inputs)
            if step.get('if') != 'always()' and (code != 0 or not holds(step.get('if', "'true'"), values)):
                continue
            action, options = step.get('uses', '').partition('@')[0], {key: filled(text) for key, text in step.get('with', {}).items()}
            own = {key: filled(text) for part in (workflow, job, step) for key, text in part.get('env', {}).items()}
            if 'run' in step:
                own.update(GITHUB_STEP_SUMMARY=str(summary), GITHUB_PATH=str(paths), PATH=':'.join([*paths.read_text().split(), variables['PATH']]))
                outputs.write_text('')
                code = self.bench.shell(filled(step['run']), cwd, {**variables, **own, 'GITHUB_OUTPUT': str(outputs)}) or code
                for name, _, text in (line.partition('=') for line in outputs.read_text().splitlines()):
                    values[f'steps.{step["id"]}.outputs.{name}'] = text
            elif action == 'actions/cache/restore':
                entry = self.bench.folder / 'actions-cache' / options['key']
                copy_tree(entry, cwd / options['path'])
                values[f'steps.{step["id"]}.outputs.cache-hit'] = 'true' if entry.exists() else ''
            elif action == 'actions/cache/save':
                copy_tree(cwd / options['path'], self.bench.folder / 'actions-cache' / options['key'])
            elif action == 'actions/upload-artifact':
                shutil.rmtree(artefacts / options['name'], ignore_errors=True)
                copy_tree(cwd / options['path'], artefacts / options['name'])
            elif action == 'actions/download-artifact':
                names = fnmatch.filter([artefact.name for artefact in artefacts.iterdir()], options['pattern'])
                for name in names:
                    copy_tree(artefacts / name, cwd / options['path'] / (name if len(names) > 1 else ''))
            else:
                assert action == 'actions/checkout', action
                self.check_out(cwd, variables, {**workflow, **job}['permissions']['contents'])
        return code, summary.read_text()

    def nights(self):
        return subprocess.check_output(['git', 'ls-tree', '--name-only', 'nights'], cwd=self.bench.folder / 'user', text=True).split()


class GitLab(Runner):
    def play(self, pipeline, name, own=None):
        job = gitlab_job(pipeline, name)
        given = {key: text.replace('$$', '$') for key, text in (pipeline.get('variables', {}) | job.get('variables', {})).items()}
        cwd, variables = self.machine()
        variables.update(CI_API_V4_URL=f'{self.url}/api', CI_JOB_TOKEN='secret', CI_DEFAULT_BRANCH='main')
        self.check_out(cwd, variables, 'read')
        copy_tree(self.bench.folder / 'cache', cwd)
        code = self.bench.shell('\n'.join(job['before_script'] + job['script']), cwd,
                                {**variables, **given, **(own or {})})
        for store, rule in [(name, job['artifacts']), *(('cache', rule) for rule in job['cache'])]:
            if rule.get('policy') == 'pull':
                continue
            for path in rule.get('paths', []) if code == 0 or rule.get('when') == 'always' else []:
                copy_tree(cwd / path, self.bench.folder / store / path)
        return code
