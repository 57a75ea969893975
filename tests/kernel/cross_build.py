"""The quick build for the other architecture, compiled as the launcher would compile it on such a machine."""
import os
import pathlib
import subprocess

from archive import Archive, output_of, own_sources

ROOT = pathlib.Path(__file__).resolve().parents[2]
TRIPLETS = {'amd64': 'x86_64-linux-gnu', 'arm64': 'aarch64-linux-gnu'}
# The packages of the programs that machines.py puts beside ours.
GUEST_PACKAGES = ['busybox-static', 'dash', 'iproute2', 'nftables', 'etcd-server', 'openssh-server', 'openssh-client']


def libraries(archive: Archive) -> list[str]:
    lines = [line.split() for line in (ROOT / '.ci/packages').read_text().splitlines()]
    choices = [words[1] for words in lines if words[:1] in (['run'], ['test']) and words[1].endswith('-dev')]
    return [next(filter(archive.has, choice.split('|'))) for choice in choices] + ['libc6-dev']


def make_sysroot(work: pathlib.Path, architecture: str) -> pathlib.Path:
    """The libraries and programs of this machine's release, for that architecture."""
    sysroot, stamp = work / 'sysroot', work / 'sysroot-packages'
    wanted = ' '.join(GUEST_PACKAGES) + (ROOT / '.ci/packages').read_text()
    if not stamp.exists() or stamp.read_text() != wanted:
        archive = Archive(work / 'apt', own_sources()[0][1], architecture)
        archive.unpack(archive.closure(libraries(archive) + GUEST_PACKAGES), sysroot)
        stamp.write_text(wanted)
    return sysroot


def build(work: pathlib.Path, architecture: str, targets: list[str]) -> tuple[pathlib.Path, pathlib.Path]:
    """Returns the build directory and the sysroot."""
    subprocess.run([ROOT / '.ci/toolchain', 'cross'], check=True)
    os.environ['PATH'] = f'{ROOT}/build/toolchain/bin:{os.environ["PATH"]}'
    triplet, sysroot = TRIPLETS[architecture], make_sysroot(work, architecture)
    settings = {'BUILD_TYPE': 'Quick', 'SYSTEM_NAME': 'Linux', 'SYSTEM_PROCESSOR': triplet.split('-')[0], 'CXX_COMPILER_TARGET': triplet,
                'LIBRARY_ARCHITECTURE': triplet, 'SYSROOT': sysroot}
    settings |= {f'FIND_ROOT_PATH_MODE_{kind}': 'ONLY' for kind in ('LIBRARY', 'INCLUDE', 'PACKAGE')} | {'FIND_ROOT_PATH_MODE_PROGRAM': 'NEVER'}
    options = [f'-DCMAKE_{name}={value}' for name, value in settings.items()]
    subprocess.run(['cmake', '-S', ROOT, '-B', work / 'build', '-G', 'Ninja', '-DFAULTLINE_TESTS=ON', *options], check=True)
    subprocess.run(['ninja', '-C', work / 'build', '-j', output_of(ROOT / '.ci/jobs').strip(), *targets], check=True)
    return work / 'build', sysroot
