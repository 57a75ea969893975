"""Three etcd members in private network, mount and pid namespaces, which the script `members` operates."""
import json
import pathlib
import shutil

from as_a_user import AsAUser

ONE = 'faultline run --endpoints m1:2379'
ALL = f'{ONE},m2:2379,m3:2379'


class RunningEtcd(AsAUser):
    def setUp(self) -> None:
        super().setUp()
        self.addCleanup(shutil.rmtree, self.folder / 'state/agreed', ignore_errors=True)
        for name in ('members', 'systemctl', 'ssh'):
            shutil.copy(pathlib.Path(__file__).with_name('members'), self.folder / name)
        self.environment['PATH'] = f'{self.folder}:{self.environment["PATH"]}'
        self.write('hosts', ''.join(f'127.0.0.1{n} m{n}\n' for n in range(1, 7)))
        holder = self.start("unshare --net --mount --pid --kill-child --mount-proc bash -ec "
                            "'ip link set lo up; mount --bind hosts /etc/hosts; touch inside; sleep infinity & wait'")
        self.eventually((self.folder / 'inside').exists)
        self.prefix = ['nsenter', '--target', self.sh(f'pgrep -P {holder.pid}').strip(), '--net', '--mount', '--pid', f'--wdns={self.folder}']
        self.start_members()

    def start_members(self) -> None:
        self.sh('for step in start ready; do for n in 1 2 3; do members $step $n; done; done')

    def causes(self) -> list[str]:
        return [finding['cause'] for finding in json.loads(self.read('runs/latest/verdict.json'))['findings']]
