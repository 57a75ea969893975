"""Emulated machines with Debian's kernels, and without a network device."""
import dataclasses
import lzma
import pathlib
import re
import shutil
import subprocess
import tempfile

import cross_build
from archive import Archive, output_of
from short_entries import with_short_entries

HERE = pathlib.Path(__file__).resolve().parent
WORK = cross_build.ROOT / 'build/machines'
OWN_ARCHITECTURE = output_of('dpkg', '--print-architecture').strip()


@dataclasses.dataclass(frozen=True)
class Machine:
    architecture: str
    release: str
    kernel: str
    cpu: str
    has_short_entries: bool = False


MACHINES = {
    'x86-64-oldest': Machine('amd64', 'bullseye', 'linux-image-cloud-amd64', 'max'),
    'x86-64': Machine('amd64', 'bookworm', 'linux-image-cloud-amd64', 'max'),
    'x86-64-newest': Machine('amd64', 'sid', 'linux-image-cloud-amd64', 'max'),
    'x86-64-short-entries': Machine('amd64', 'bookworm', 'linux-image-cloud-amd64', 'max', has_short_entries=True),
    # Debian 12's etcd does not find the clock in the vDSO of Debian 13's kernel, which has only a GNU hash table.
    'arm64': Machine('arm64', 'bookworm', 'linux-image-cloud-arm64', 'neoverse-n1'),
    'arm64-16k': Machine('arm64', 'trixie', 'linux-image-arm64-16k', 'neoverse-n1'),
    # This processor has SVE, BTI and pointer authentication. With the default algorithm for that, emulation is many times slower.
    'arm64-short-entries': Machine('arm64', 'bookworm', 'linux-image-cloud-arm64', 'max,pauth-impdef=on,sve-max-vq=2', has_short_entries=True),
}

# Without tsc=reliable the kernel reads the time from an emulated HPET, which is slow.
EMULATORS = {'amd64': (['qemu-system-x86_64'], 'console=ttyS0 tsc=reliable'), 'arm64': (['qemu-system-aarch64', '-M', 'virt'], 'console=ttyAMA0')}
NETWORK_MODULES = ['lib', 'crypto/crc32c*', 'drivers/net/veth.*', 'net/802', 'net/bridge', 'net/core', 'net/ipv4', 'net/ipv6', 'net/llc',
                   'net/netfilter', 'net/sched']
# Busybox's shell would run its own ip and tc, so dash is the shell.
SYSTEM_PROGRAMS = ['dash', 'ip', 'tc', 'nft', 'etcd', 'sshd', 'ssh', 'ssh-keygen']
BUILT_PROGRAMS = ['bin/faultline', 'bin/raftd', 'bin/faultline-agent', 'tests/adapters/live/live_test', 'tests/adapters/live/live_gossip',
                  'tests/adapters/live/clock/live_clock_test', 'tests/adapters/live/clock/live_clock_target',
                  'tests/adapters/live/disk/live_disk_test', 'tests/bench/packet_paths']
CROSS_BUILT = ['faultline', 'raftd', 'faultline-agent', 'live_clock_test', 'live_disk_test']


def fetch_kernel(machine: Machine) -> pathlib.Path:
    """Returns a directory with the files of the release's current kernel."""
    archive = Archive(WORK / f'apt-{machine.release}-{machine.architecture}', machine.release, machine.architecture)
    package = next(name for name in archive.dependencies(machine.kernel) if re.match(r'linux-image-\d', name))
    unpacked = WORK / package
    if not unpacked.exists():
        # Recent kernels are split into several packages.
        parts = [name for name in archive.dependencies(package) if re.match(r'linux-(binary|modules)-', name)]
        archive.unpack([package, *parts], archive.work / package)
        (archive.work / package).rename(unpacked)
    return unpacked


class GuestRoot:
    """The files of the machine's only file system. `sysroot` has Debian's programs and libraries for its architecture."""

    def __init__(self, root: pathlib.Path, sysroot: pathlib.Path, architecture: str):
        self.root, self.sysroot, self.triplet = root, sysroot, cross_build.TRIPLETS[architecture]
        for directory in ('bin', 'sbin', 'dev', 'proc', 'sys', 'run', 'tmp', 'root', 'etc'):
            (root / directory).mkdir(parents=True)

    def write(self, path: str | pathlib.Path, content: bytes) -> None:
        file = self.root / str(path).lstrip('/')
        file.parent.mkdir(parents=True, exist_ok=True)
        file.write_bytes(content)
        file.chmod(0o755)

    def find(self, name: str, directories: tuple[str, ...] = ('usr/bin', 'usr/sbin', 'bin', 'sbin')) -> pathlib.Path | None:
        return next((file for directory in directories if (file := self.sysroot / directory / name).exists()), None)

    def add_program(self, file: pathlib.Path, path: str | pathlib.Path) -> None:
        """Adds it with its loader and its libraries."""
        self.write(path, file.read_bytes())
        headers = output_of('readelf', '--wide', '--dynamic', '--program-headers', file)
        for needed in re.findall(r'(?:Shared library: \[|interpreter: )([^]]+)]', headers):
            place = pathlib.Path('/lib') / needed
            library = self.find(place.name, (f'usr/lib/{self.triplet}', f'lib/{self.triplet}'))
            if library and not (self.root / place.relative_to('/')).exists():
                self.add_program(library, place)

    def add_network_modules(self, kernel: pathlib.Path) -> None:
        modules = next(kernel.glob('**/lib/modules/*'))
        found = [path for pattern in NETWORK_MODULES for path in modules.glob(f'kernel/{pattern}')]
        for file in [file for path in found for file in (path, *path.rglob('*')) if file.is_file()]:
            content = lzma.decompress(file.read_bytes()) if file.suffix == '.xz' else file.read_bytes()
            self.write(str(pathlib.Path('lib/modules') / file.relative_to(modules.parent)).removesuffix('.xz'), content)
        output_of('busybox', 'depmod', '-b', self.root, modules.name)

    def add_programs(self, build: pathlib.Path) -> None:
        """Those of the build keep their paths, which the tests know. Programs that are missing are left out."""
        for library in build.glob('lib/faultline/*'):
            self.add_program(library, f'/lib/{library.name}')
        for name in ('busybox', *SYSTEM_PROGRAMS):
            if file := self.find(name):
                self.add_program(file, f'/bin/{name}' if name in ('busybox', 'dash') else f'/usr/bin/{name}')
        for file in [build / name for name in BUILT_PROGRAMS if (build / name).exists()]:
            self.add_program(file, file)
            (self.root / 'usr/bin' / file.name).symlink_to(file)
        for script in ('packets', 'in-place'):
            self.write(f'/usr/bin/{script}', (HERE / script).read_bytes())
        self.write('/init', (HERE / 'init').read_bytes())


def boot(machine: Machine, build: pathlib.Path, command: str) -> tuple[int | None, str]:
    """Runs the command as root, and shows the console. Returns its exit status, if the machine got so far, and the console's text.

    For another architecture, the build of cross_build.py takes the place of `build`.
    """
    sysroot = pathlib.Path('/')
    if machine.architecture != OWN_ARCHITECTURE:
        build, sysroot = cross_build.build(WORK / machine.architecture, machine.architecture, CROSS_BUILT)
    kernel = fetch_kernel(machine)
    image = next(file for file in kernel.glob('**/vmlinuz*') if file.is_file()).read_bytes()
    with tempfile.TemporaryDirectory(dir=WORK) as name:
        scratch = pathlib.Path(name)
        (scratch / 'kernel').write_bytes(with_short_entries(image) if machine.has_short_entries else image)
        guest = GuestRoot(scratch / 'root', sysroot, machine.architecture)
        guest.add_network_modules(kernel)
        guest.add_programs(build)
        guest.write('/command', command.encode())
        subprocess.run('find . | busybox cpio -o -H newc -R 0:0 >../initramfs', shell=True, cwd=guest.root, check=True, capture_output=True)
        shutil.rmtree(guest.root)
        emulator, parameters = EMULATORS[machine.architecture]
        options = f'-accel tcg,thread=multi -cpu {machine.cpu} -smp 2 -m 3G -nic none -nodefaults -display none -no-reboot -serial stdio'
        arguments = ['timeout', '--foreground', '45m', *emulator, *options.split(), '-kernel', 'kernel', '-initrd', 'initramfs',
                     '-append', f'{parameters} quiet panic=-1 rdinit=/init']
        console = ''
        with subprocess.Popen(arguments, cwd=scratch, stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, text=True, errors='replace') as qemu:
            for line in qemu.stdout or ():
                console += line
                print(line, end='', flush=True)
    statuses = re.findall(r'^exit status (\d+)$', console, re.MULTILINE)
    return int(statuses[-1]) if statuses else None, console
