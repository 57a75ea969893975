"""The machine's default compilers and runtimes, for tests that have a PATH and a HOME of their own."""
import atexit
import functools
import os
import pathlib
import shutil
import subprocess
import sys
import tempfile

PROGRAMS = ('c++', 'cc', 'cmake', 'cpack', 'ctest', 'g++', 'gcc', 'go', 'java', 'javac', 'mvn', 'node', 'npm')
SYSTEM_PATH = '/usr/sbin:/usr/bin:/sbin:/bin'


def real_programs() -> dict[str, str]:
    """The shims of pyenv and rustup are slow, and need the caller's HOME, so they are looked through."""
    programs = {name: path for name in PROGRAMS if (path := shutil.which(name))}
    programs['python3'] = os.path.realpath(sys.executable)
    if shutil.which('rustc'):
        root = subprocess.run(['rustc', '--print', 'sysroot'], capture_output=True, text=True, check=False).stdout.strip()
        programs |= {name: f'{root}/bin/{name}' for name in ('rustc', 'cargo') if root}
    return programs


@functools.cache
def search_path() -> str:
    """Links to those programs, which every user may follow, and then the system's directories."""
    links = pathlib.Path(tempfile.mkdtemp(prefix='fl-toolchains-'))
    atexit.register(shutil.rmtree, links, ignore_errors=True)
    links.chmod(0o755)
    for name, path in real_programs().items():
        (links / name).symlink_to(os.path.abspath(path))
    return f'{links}:{SYSTEM_PATH}'


def go_caches() -> dict[str, str]:
    """The caller's caches. Without them, each test would compile Go's standard library."""
    names = ('GOCACHE', 'GOMODCACHE')
    return dict(zip(names, subprocess.check_output(['go', 'env', *names], text=True).splitlines()))
