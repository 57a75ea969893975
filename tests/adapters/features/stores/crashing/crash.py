"""Fails in the way that its argument names."""
import os
import sys


def entry():
    return {}[os.getpid()]


def commit():
    assert os.getpid() == 0


try:
    globals()[sys.argv[1]]()
except Exception as cause:
    raise RuntimeError('the server failed') from cause
