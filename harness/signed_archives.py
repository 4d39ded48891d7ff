"""Signed Debian archives with a tiny BlueZ, for the tests of builds on later days."""

from __future__ import annotations

import hashlib
import shutil
import subprocess
import tempfile
from collections.abc import Iterator, Mapping
from contextlib import contextmanager
from pathlib import Path
from typing import Any

# The programs that write such an archive, and that build its BlueZ.
PROGRAMS = ("apt-get", "bzip2", "gcc", "gpg", "gpg-agent", "make", "patch")
# The date of every source, which Debian takes from the changelog of a package.
SOURCE_DAY = "2014-12-24"
_MAKEFILE = "src/builtin.h:\nsrc/bluetoothd monitor/btmon:\n\tgcc -o $@ main.c\n"


def _write(folder: Path, files: Mapping[str, str]) -> None:
    for name, text in files.items():
        (folder / name).parent.mkdir(parents=True, exist_ok=True)
        (folder / name).write_text(text)
        (folder / name).chmod(0o755)


def _gpg(keys: Path, *arguments: str | Path) -> None:
    subprocess.run(["gpg", "--batch", "--quiet", f"--homedir={keys}", *arguments], check=True)


@contextmanager
def signing_keys() -> Iterator[Path]:
    """Yield a folder with the keys "debian" and "stranger". keyring.gpg has only the first."""
    # The user _apt reads the keyring, and cannot enter pytest's temporary folders.
    with tempfile.TemporaryDirectory() as name:
        folder = Path(name)
        for owner in ("debian", "stranger"):
            _gpg(folder, "--passphrase=", "--quick-generate-key", owner, "ed25519")
        _gpg(folder, f"--output={folder}/keyring.gpg", "--export", "debian")
        (folder / "keyring.gpg").chmod(0o644)
        folder.chmod(0o755)
        yield folder
        subprocess.run(["gpgconf", f"--homedir={folder}", "--kill", "gpg-agent"], check=True)


def _add_package(
    folder: Path,
    version: str,
    *,
    name: str = "bluez-source",
    code: str = "",
    more: Mapping[str, str] | None = None,
) -> str:
    """Write source.deb, whose programs print the version, and return its entry for apt."""
    source = {
        "configure": "#!/bin/sh",
        "Makefile": _MAKEFILE,
        "main.c": f'#include <stdio.h>\nint main(void) {{ puts("{version}"); {code} }}',
        "src/bluetoothd": "Debian's program for amd64",
        "monitor/btmon": "Debian's program for amd64",
        **(more or {}),
    }
    control = (
        f"Package: {name}\nSource: bluez\nVersion: {version}\nArchitecture: all\n"
        "Maintainer: none\nDescription: none\n"
    )
    _write(folder / "bluez", source)
    tree = folder / "tree"
    _write(tree, {"DEBIAN/control": control, "usr/share/doc/bluez-source/copyright": "GPL"})
    tarball = shutil.make_archive(f"{tree}/usr/src/bluez", "bztar", folder, "bluez")
    subprocess.run(["touch", f"--date={SOURCE_DAY}T12:00Z", tarball], check=True)
    subprocess.run(
        ["dpkg-deb", "--nocheck", "-Znone", "-b", tree, folder / "source.deb"], check=True
    )
    data = (folder / "source.deb").read_bytes()
    digest = hashlib.sha256(data).hexdigest()
    return f"{control}Filename: source.deb\nSize: {len(data)}\nSHA256: {digest}\n"


def archive(
    folder: Path,
    keys: Path,
    *,
    signer: str = "debian",
    expires: int = 2999,
    is_altered: bool = False,
    **package: Any,
) -> str:
    """Write a Debian archive with one package, and return its URL."""
    index = _add_package(folder, **package)
    release = (
        "Codename: forky\nComponents: main\nArchitectures: amd64 all\n"
        f"Date: Thu, 01 Jan 2015 00:00:00 UTC\nValid-Until: Fri, 01 Jan {expires} 00:00:00 UTC\n"
        f"SHA256:\n {hashlib.sha256(index.encode()).hexdigest()} {len(index)}"
        " main/binary-all/Packages\n"
    )
    suite = folder / "dists/forky"
    _write(suite, {"main/binary-all/Packages": index, "Release": release})
    _gpg(keys, "-u", signer, f"--output={suite}/InRelease", "--clearsign", suite / "Release")
    if is_altered:
        _add_package(folder, code="/* altered */", **package)
    return f"copy:{folder}"
