"""raftd can be uploaded to a minimal Debian: it needs only the C library.

usage: libraries_test.py READELF RAFTD"""
import re
import subprocess
import sys

RUNTIMES = re.compile(r'(libc|libm|ld-linux.*)\.so')
SANITIZERS = re.compile(r'(libasan|libubsan|libtsan|libresolv)\.so')

section = subprocess.check_output([sys.argv[1], '--dynamic', sys.argv[2]], text=True)
needed = re.findall(r'\(NEEDED\).*\[(.*)\]', section)
others = [name for name in needed if not RUNTIMES.match(name) and not SANITIZERS.match(name)]
# A build with sanitizers is not uploaded.
if '__asan_init' in subprocess.check_output([sys.argv[1], '--wide', '--dyn-syms', sys.argv[2]], text=True):
    others = [name for name in others if not name.startswith(('libstdc++', 'libgcc_s'))]
if others:
    sys.exit(f'raftd needs {", ".join(others)}; see adapters/raft/daemon/standalone/fmt_functions.cpp')
