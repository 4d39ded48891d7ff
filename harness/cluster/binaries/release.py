"""Download the official release binaries of Kubernetes and etcd.

The checksums come from Kubernetes' CHANGELOG-1.37.md and from the file SHA256SUMS of the etcd
release.
"""

from __future__ import annotations

import hashlib
import platform
import shutil
import tarfile
import time
import urllib.error
import urllib.request
from dataclasses import dataclass
from http.client import HTTPException
from pathlib import Path
from typing import IO

from tools.progress import Progress, time_left

# Times in seconds. `_SILENCE` is the timeout of the connection and of each read. After `_TRIAL`, a
# download is abandoned if it is expected to take more than `_LONGEST`, because compiling is then
# faster.
_SILENCE = 10.0
_TRIAL = 15.0
_LONGEST = 240.0
_BLOCK = 1 << 20


class UnavailableError(RuntimeError):
    """The binaries could not be downloaded. The message contains the URL and the reason."""


@dataclass(frozen=True)
class Archive:
    """A tar.gz file, its checksum as `algorithm:digits`, and the programs to take from it."""

    url: str
    checksum: str
    programs: tuple[str, ...]


ARCHIVES = (
    Archive(
        "https://github.com/etcd-io/etcd/releases/download/v3.7.2/etcd-v3.7.2-linux-amd64.tar.gz",
        "sha256:3a3679bc51a4ee9d30bccea1da7cd4fe62c6fc1d2ca1255068d2c53bf3026135",
        ("etcd",),
    ),
    Archive(
        "https://dl.k8s.io/v1.37.2/kubernetes-server-linux-amd64.tar.gz",
        "sha512:0956faf23fbe144f7b7d787bd3c9fa601a2916c30152d7788f4d5155168d1db3"
        "53e252ee865f196c55c24b5c1e8ef9aa351ce5aa34afe2506ed5f88864f6ce0c",
        ("kube-apiserver", "kube-controller-manager", "kube-scheduler", "kubelet", "kubectl"),
    ),
)


def download(folder: Path, progress: Progress) -> None:
    """Download `ARCHIVES` and put their programs into the folder.

    Raises `UnavailableError` if a server cannot be reached, is too slow or sends a wrong file.
    """
    if platform.machine() != "x86_64":
        raise UnavailableError(f"no checksums of release binaries for {platform.machine()}")
    for archive in ARCHIVES:
        file = folder / "archive.tar.gz"
        try:
            _fetch(archive, file, progress)
            progress.detail = f"unpacking {', '.join(archive.programs)}"
            _extract(archive, file, folder)
        except (OSError, HTTPException, tarfile.TarError) as error:
            if isinstance(error, urllib.error.HTTPError):
                # Close the error, because it is also the response. Python 3.14 warns if that stays
                # open.
                error.close()
            raise UnavailableError(f"cannot download {archive.url}: {error}") from error
        finally:
            file.unlink(missing_ok=True)


def _fetch(archive: Archive, file: Path, progress: Progress) -> None:
    """Download one archive and compare its checksum."""
    algorithm, _, expected = archive.checksum.partition(":")
    total = hashlib.new(algorithm)
    with urllib.request.urlopen(archive.url, timeout=_SILENCE) as response, file.open("wb") as out:
        size = int(response.headers.get("Content-Length", 0))
        begin = time.monotonic()
        while block := response.read1(_BLOCK):
            total.update(block)
            out.write(block)
            left = time_left(begin, out.tell(), size)
            progress.detail = f"downloading {archive.url} ({size >> 20} MB{left})"
            passed = time.monotonic() - begin
            if passed > _TRIAL and passed * max(1, size / out.tell()) > _LONGEST:
                raise TimeoutError("the connection is too slow")
    if total.hexdigest() != expected:
        raise OSError(f"the {algorithm} checksum is {total.hexdigest()}, expected {expected}")


def _extract(archive: Archive, file: Path, folder: Path) -> None:
    """Write the programs of a checked archive into the folder."""
    missing = set(archive.programs)
    with tarfile.open(file) as members:
        for member in members:
            name = Path(member.name).name
            content = members.extractfile(member) if name in missing else None
            if content is not None:
                _write_program(content, folder / name)
                missing.remove(name)
            if not missing:
                return
    raise tarfile.TarError(f"the archive has no {', '.join(sorted(missing))}")


def _write_program(content: IO[bytes], path: Path) -> None:
    with path.open("wb") as program:
        shutil.copyfileobj(content, program, _BLOCK)
    path.chmod(0o755)
