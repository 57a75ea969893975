"""A Podman that has its own storage and network, and the image localhost/etcd, which is made of this machine's etcd."""
import subprocess

from as_a_user import AsAUser


class WithOwnPodman(AsAUser):
    def setUp(self):
        super().setUp()
        machine = self.start('unshare -n -m sh -c "ip link set lo up; mount -t tmpfs run /run; echo; exec sleep 3000"', stdout=subprocess.PIPE)
        self.enterContext(machine.stdout).readline()
        self.prefix = ['nsenter', '-n', '-m', '-t', str(machine.pid), 'env', '-C', str(self.folder)]
        self.write('storage.conf', f'[storage]\ndriver="vfs"\nrunroot="/run/storage"\ngraphroot="{self.folder}/storage"\n')
        self.write('containers.conf', '[containers]\ndefault_ulimits=[]\nlog_driver="k8s-file"\n[engine]\nruntime="runc"\nevents_logger="file"\n'
                   'lock_type="file"\ncgroup_manager="cgroupfs"\n[network]\nnetwork_backend="netavark"\nnetwork_config_dir="/run/networks"\n')
        self.environment.update(CONTAINERS_STORAGE_CONF=f'{self.folder}/storage.conf', CONTAINERS_CONF=f'{self.folder}/containers.conf')
        self.addCleanup(self.sh, 'podman rm -a -f -t 0', None)
        self.sh('p="/usr/bin/etcd /usr/bin/sleep"; tar -ch $p $(ldd $p | grep -o "/lib[^ ]*" | sort -u) | podman import - localhost/etcd; '
                'podman run --rm localhost/etcd /usr/bin/sleep 0', None)
        if self.code != 0:
            self.skipTest('podman does not run here: ' + self.said)
