"""Give the steps of an image build this machine's settings for apt, pip and certificates.

The settings are mounted during the build, over paths that exist in the base image. For a path that
does not exist, buildah would leave an empty file in the image.
"""

from __future__ import annotations

import shutil
from collections.abc import Iterator, Mapping
from contextlib import contextmanager
from pathlib import Path
from tempfile import TemporaryDirectory

from tools import mirrors
from tools.images import base

_HOME = "/root"
_APT_SETTINGS = "/etc/apt/apt.conf.d/01autoremove"
_CERTIFICATES = "certificates.crt"
_APT_CERTIFICATES = "apt.crt"
_SOURCE_LIST = "sources.list"
# apt reads this machine's mirror from the list in /root instead of the image's.
_SOURCES = (
    f'Dir::Etc::SourceList "{_HOME}/{_SOURCE_LIST}";',
    'Dir::Etc::SourceParts "-";',
)


@contextmanager
def volumes(suite: str) -> Iterator[list[str]]:
    """Write the host's settings to files, and yield the `buildah build` options that mount them."""
    with files(suite) as paths:
        yield [
            f"--volume={source}:{target}{':ro' * source.is_file()}"
            for target, source in paths.items()
        ]


@contextmanager
def files(suite: str) -> Iterator[dict[str, Path]]:
    """Write the host's settings to temporary files, and yield where each has to be mounted.

    The result maps a path in the image to a file or folder on the host.
    """
    with TemporaryDirectory() as folder:
        apt = Path(folder, "apt.conf")
        home = Path(folder, "home")
        apt_settings = [*mirrors.apt_options(), *_SOURCES]
        settings = home / ".config/pip/pip.conf"
        settings.parent.mkdir(parents=True)
        (home / _SOURCE_LIST).write_text(_source_list(suite))
        settings.write_text(pip_configuration(mirrors.pip_environment()))
        if mirrors.CA_BUNDLE.exists():
            shutil.copy(mirrors.CA_BUNDLE, home / _CERTIFICATES)
        # The base image has no certificates, so without these apt could not use a mirror with https.
        if mirrors.apt_certificates().exists():
            shutil.copy(mirrors.apt_certificates(), home / _APT_CERTIFICATES)
            apt_settings.append(f'Acquire::https::CaInfo "{_HOME}/{_APT_CERTIFICATES}";')
            # apt downloads as the user _apt, who has to reach the file whatever the umask is.
            (home / _APT_CERTIFICATES).chmod(0o644)
            home.chmod(0o755)
        apt.write_text("\n".join([*apt_settings, ""]))
        yield {_APT_SETTINGS: apt, _HOME: home}


def _source_list(suite: str) -> str:
    """Return apt's sources for a Debian release. As in Debian's image, stable gets its updates."""
    mirror = mirrors.debian_mirror()
    sources = {suite: mirror}
    if suite == base.STABLE:
        sources[f"{suite}-updates"] = mirror
        sources[f"{suite}-security"] = mirrors.security_mirror()
    return "".join(f"deb {url} {name} main\n" for name, url in sources.items())


def pip_configuration(environment: Mapping[str, str]) -> str:
    """Return a pip.conf with the settings of these environment variables (PIP_INDEX_URL etc.)."""
    settings = {
        name.removeprefix("PIP_").lower().replace("_", "-"): value
        for name, value in environment.items()
        if name.startswith("PIP_")
    }
    if mirrors.CA_BUNDLE.exists():
        settings["cert"] = f"{_HOME}/{_CERTIFICATES}"
    return "\n".join(["[global]", *(f"{name} = {value}" for name, value in settings.items()), ""])
