"""Get Kubernetes from conda-forge and etcd from Debian, without installing either.

That takes seconds, whereas compiling takes minutes. But conda-forge offers an older release than
some tests need. `./dev test` and the other tests of the oldest supported release use it. The demo
also uses it if the newest release would have to be compiled.
"""

from __future__ import annotations

import shutil
import subprocess
from collections.abc import Iterable
from pathlib import Path
from tempfile import TemporaryDirectory

from harness.cluster.binaries.release import UnavailableError
from tools import conda

RELEASE = "1.34"
_PACKAGES = ("kubernetes-server", "kubernetes-node", "kubernetes-client")


def download(folder: Path, programs: Iterable[str]) -> None:
    """Download these Kubernetes or etcd programs into `folder`. Raises `UnavailableError`."""
    with TemporaryDirectory(dir=folder) as name:
        work = Path(name)
        _unpack_etcd(work)
        _unpack_kubernetes(work, _PACKAGES, RELEASE)
        for program in programs:
            shutil.move(work / "usr/bin" / program, folder)


def download_api_server(folder: Path, release: str) -> None:
    """Download only etcd and the kube-apiserver of a release such as 1.32 into `folder`."""
    with TemporaryDirectory(dir=folder) as name:
        work = Path(name)
        _unpack_etcd(work)
        _unpack_kubernetes(work, ["kubernetes-server"], release)
        for program in ("etcd", "kube-apiserver"):
            shutil.move(work / "usr/bin" / program, folder)


def _unpack_etcd(work: Path) -> None:
    """Download and unpack Debian's etcd package. Installing it would start a server."""
    # With its own package lists, apt needs neither root nor an `apt-get update` by the user.
    (work / "partial").mkdir()
    apt = 'apt-get -oDir::State::lists="$PWD" -oDir::Cache="$PWD" -oDebug::NoLocking=1'
    # The update also fails if only a vendor's repository is broken, so its status is ignored.
    script = f"{apt} update; {apt} download etcd-server && dpkg-deb --extract *.deb ."
    done = subprocess.run(["sh", "-c", script], cwd=work, capture_output=True, text=True)
    if done.returncode:
        raise UnavailableError(f"cannot download the package etcd-server: {done.stderr.strip()}")


def _unpack_kubernetes(work: Path, packages: Iterable[str], release: str) -> None:
    try:
        conda.unpack([f"{package} {release}.*" for package in packages], work)
    except conda.CondaError as error:
        raise UnavailableError(str(error)) from error
