"""Installs packages of conda-forge in a directory, for .ci/toolchain. Unlike micromamba, py-rattler comes from PyPI.

usage: conda_install.py DIRECTORY SPECIFICATION..."""
import asyncio
import sys
import tempfile
from pathlib import Path

import rattler  # type: ignore[import]


async def install(directory: str, specifications: list[str]) -> None:
    # The user's own cache of conda packages stays as it is.
    with tempfile.TemporaryDirectory() as scratch:
        cache = Path(scratch)
        records = await rattler.solve(['conda-forge'], specifications, gateway=rattler.Gateway(cache_dir=cache / 'index'),
                                      virtual_packages=rattler.VirtualPackage.detect())
        await rattler.install(records, directory, cache_dir=cache / 'packages', show_progress=False)


asyncio.run(install(sys.argv[1], sys.argv[2:]))
