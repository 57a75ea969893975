"""A cluster in which host 2 claims the other architecture, with a uname of its own."""
import platform

from as_a_user import FAULTLINE, needs_root
from hosts import HOSTS, OnHosts

MACHINE, NAME = ('x86_64', 'amd64') if platform.machine() == 'aarch64' else ('aarch64', 'arm64')
OTHER_AGENT = f'faultline-agent-{NAME}'
RUN = 'faultline run --target etcd --inventory nodes.toml'


@needs_root
class Architectures(OnHosts):
    def setUp(self):
        super().setUp()
        self.sh(f'mkdir -p installed/bin; cp {FAULTLINE} {FAULTLINE}-agent installed/bin/')
        self.environment.update(PATH=f'{self.folder}/installed/bin:{self.environment["PATH"]}', FAULTLINE_YES='1')
        self.write('h2/.bashrc', 'PATH=/root/tools:$PATH\n')
        self.claim(f'Linux {MACHINE}')

    def claim(self, what):
        self.write('h2/tools/uname', f'#!/bin/sh\necho {what}\n')
        self.sh('chmod +x h2/tools/uname')

    def add_other_agent(self):
        """A script stands in for it, because this machine cannot run the real one."""
        self.write(f'installed/bin/{OTHER_AGENT}', f'#!/bin/sh\nexec {FAULTLINE}-agent "$@"\n')

    def uploaded_agents(self, host):
        return [file.read_bytes() for file in self.folder.glob(f'h{host}/.faultline/bin/faultline-agent-*')]

    def test_each_host_gets_the_agent_of_its_architecture(self):
        self.add_other_agent()
        self.valid('--target etcd --inventory nodes.toml --nemesis partition', seconds=10)
        for host in HOSTS:
            agent = self.folder / 'installed/bin' / (OTHER_AGENT if host == 2 else 'faultline-agent')
            self.assertTrue(self.uploaded_agents(host) == [agent.read_bytes()], host)

    def test_a_missing_agent_is_named_with_the_command_that_builds_it(self):
        missing = f'node n2: it runs Linux {MACHINE}, and the agent for that is missing at {self.folder}/installed/bin/{OTHER_AGENT}'
        self.expect(RUN, 3, f"{missing}.* --target {OTHER_AGENT} && cp \\S+ '{self.folder}/installed/bin/{OTHER_AGENT}'")
        self.write('installed/CMakeCache.txt', '')
        self.expect(RUN, 3, f"{missing}.* .ci/toolchain cross && cmake --build '{self.folder}/installed' --target {OTHER_AGENT}")
        self.sh(f'cp installed/bin/faultline-agent installed/bin/{OTHER_AGENT}')
        self.expect(RUN, 3, missing)
        self.claim('FreeBSD amd64')
        self.expect(RUN, 3, 'node n2: it runs FreeBSD amd64, for which there is no agent')
        self.assertEqual(self.uploaded_agents(2), [])

    def test_a_program_of_another_architecture_is_refused_before_the_run(self):
        self.add_other_agent()
        self.inventory('upload = "/usr/bin/etcd"')
        refusal = f'node n2: it runs Linux {MACHINE}, but /usr/bin/etcd is built for Linux {platform.machine()}'
        self.expect(RUN, 3, refusal)
        self.assertEqual(list(self.folder.glob('h2/.faultline/bin/etcd-*')), [])
        self.expect('faultline doctor --target etcd --inventory nodes.toml', 3, refusal)
