"""Packages of any release and architecture of Debian, unpacked into a directory. Nothing is installed."""
import os
import pathlib
import re
import shutil
import subprocess

KEYRING = '/usr/share/keyrings/debian-archive-keyring.gpg'


def output_of(*command: str | pathlib.Path, cwd: pathlib.Path | None = None) -> str:
    return subprocess.run(command, cwd=cwd, check=True, text=True, stdout=subprocess.PIPE, env=os.environ | {'LC_ALL': 'C'}).stdout


def own_sources() -> list[tuple[str, str]]:
    """The mirror and the release of each Debian source that this machine's apt uses, without those of security updates."""
    lines = output_of('apt-get', 'indextargets', '--format', '$(REPO_URI) $(RELEASE)', 'Origin: Debian', 'Label: Debian')
    return sorted({(line.split()[0], line.split()[1]) for line in lines.splitlines()})


class Archive:
    """An apt with lists of its own in `work`, for which nothing is installed."""

    def __init__(self, work: pathlib.Path, release: str, architecture: str):
        self.work = work
        (work / 'lists/partial').mkdir(parents=True, exist_ok=True)
        (work / 'sources.list').write_text(f'deb [signed-by={KEYRING}] {own_sources()[0][0]} {release} main\n')
        settings = {'Dir::Etc::SourceList': work / 'sources.list', 'Dir::Etc::SourceParts': '-', 'Dir::State::Lists': work / 'lists',
                    'Dir::State::status': '/dev/null', 'Dir::Cache': work, 'APT::Architecture': architecture,
                    'APT::Architectures': architecture, 'APT::Sandbox::User': 'root', 'Acquire::Check-Valid-Until': 'false'}
        self.options = [f'-o{name}={value}' for name, value in settings.items()]
        output_of('apt-get', *self.options, '-qq', '--error-on=any', 'update')

    def has(self, package: str) -> bool:
        return re.search(r'Candidate: \d', output_of('apt-cache', *self.options, 'policy', package)) is not None

    def dependencies(self, package: str) -> list[str]:
        return re.findall(r'Depends: (\S+)', output_of('apt-cache', *self.options, 'depends', package))

    def closure(self, packages: list[str]) -> list[str]:
        """These packages and all that they depend on."""
        plan = output_of('apt-get', *self.options, '--simulate', '--no-install-recommends', 'install', *packages)
        return re.findall(r'^Inst (\S+)', plan, re.MULTILINE)

    def unpack(self, packages: list[str], root: pathlib.Path) -> None:
        downloads = self.work / 'downloads'
        shutil.rmtree(downloads, ignore_errors=True)
        downloads.mkdir()
        output_of('apt-get', *self.options, '-qq', 'download', *packages, cwd=downloads)
        for package in sorted(downloads.iterdir()):
            output_of('dpkg-deb', '-x', package, root)
        shutil.rmtree(downloads)
        # An absolute link would lead out of the directory, to this machine's file.
        for link in list(root.rglob('*')):
            if link.is_symlink() and link.readlink().is_absolute():
                target = os.path.relpath(root / link.readlink().relative_to('/'), link.parent)
                link.unlink()
                link.symlink_to(target)
