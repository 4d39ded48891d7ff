"""Get the source of btvirt, BlueZ's emulator of radios, and provide the script that compiles it.

The btvirt of Debian 13 lacks extended advertising, so the source comes from Debian testing. A
mirror deletes a file as soon as a newer version replaces it. So the tested source is taken from
the mirror, or else from snapshot.debian.org, which keeps every file. If neither has it, the build
takes the current version of Debian testing, and warns.
"""

from __future__ import annotations

import os
import subprocess
from pathlib import Path
from tempfile import TemporaryDirectory
from typing import IO

from tools import mirrors
from tools.progress import print_progress

# Which source a recipe asks for.
TESTED = "tested"
NEWEST = "newest"

_VERSION = "5.87"
_FILE = f"pool/main/b/bluez/bluez_{_VERSION}.orig.tar.gz"
_SHA256 = "8e086b38e7d269781fa78fb702fe2f38bd366d107cdc4debc1674ae9381988e4"
_SNAPSHOT = "http://snapshot.debian.org/archive/debian/20261030T120000Z"
# This script downloads Debian testing's package bluez-source, and checks Debian's signature.
_DOWNLOAD = Path(__file__).parents[2] / "deploy/images/bluetooth-bluetoothd/bluez/download"

# The folder in the root file system from which `COMPILE` takes the source.
FOLDER = "tmp/bluez"
# btvirt numbers the links of each radio from 1, and passes packets on with the sender's number, so
# a radio can have only one link (BlueZ emulator/btdev.c: conn_new, send_acl). In this build the
# number follows from the indexes of both radios, which are the third bytes of their addresses.
#
# BlueZ's own build needs glib and D-Bus, which btvirt does not use. Which of BlueZ's library files
# btvirt needs changes with the release. So all of them go into an archive, from which the linker
# takes what it needs, and only the linker's failure counts.
COMPILE = rf"""
cd /{FOLDER}
sed -i 's/conn_link(dev, remote, handle,/conn_link(dev, remote, 1 + (dev->bdaddr[2] ^ remote->bdaddr[2]),/' \
    emulator/btdev.c
grep -q 'bdaddr.2. ^' emulator/btdev.c
version=$(sed -n 's/^AC_INIT(.*, *\[*\([0-9.]*\).*/\1/p' configure.ac)
gcc="gcc -std=gnu17 -O1 -w -I. -Ilib -D_GNU_SOURCE -DVERSION=\"$version\""
for file in $(find lib src/shared -name '*.c' ! -name '*-ell.c' ! -name '*-glib.c'); do
    $gcc -c "$file" -o "$file.o" && ar -q -c library.a "$file.o"
done
program=$(sed -n '/^emulator_btvirt_SOURCES/,/[^\\]$/p' Makefile.tools | grep -o '[^[:space:]]*\.c\b')
$gcc -o /usr/bin/btvirt $program library.a
rm -r /{FOLDER}
"""


def fingerprint() -> str:
    """Return a text that changes whenever the same recipe would give another btvirt."""
    return _SHA256 + COMPILE


def unpack_source(wanted: str, folder: Path, log: IO[str]) -> None:
    """Write BlueZ's source to a new folder. `wanted` is `TESTED` or `NEWEST`.

    Raises subprocess.CalledProcessError if no source is available. `log` gets the reasons.
    """
    with TemporaryDirectory() as name:
        work = Path(name)
        archive = _tested(work, log) if wanted == TESTED else None
        if archive is None:
            archive = _newest(work, log)
        folder.mkdir()
        # The package's archive is Debian's build folder, with hundreds of megabytes of results.
        sources = ("--wildcards", "*.[ch]", "*/configure.ac", "*/Makefile.tools")
        _run(["tar", "-xf", archive, "--strip-components=1", "-C", folder, *sources], log)


def _tested(work: Path, log: IO[str]) -> Path | None:
    """Download the tested source and return its file, or warn and return None."""
    for number, archive in enumerate((mirrors.debian_mirror(), _SNAPSHOT)):
        # apt would try to continue a file that an earlier download has left.
        file = work / f"tested-{number}.tar.gz"
        problem = mirrors.download(f"{archive}/{_FILE}", file, _SHA256)
        if not problem:
            return file
        print(problem, file=log, flush=True)
    print_progress(
        f"Warning: neither Debian's mirror nor its snapshot archive offers BlueZ {_VERSION}. The"
        " emulated radios use the newest BlueZ of Debian testing instead, which is not tested."
    )
    return None


def _newest(work: Path, log: IO[str]) -> Path:
    """Download the current source of Debian testing, and return its file."""
    package = work / "source.deb"
    _run(["sh", _DOWNLOAD, package, mirrors.debian_mirror()], log)
    _run(["dpkg-deb", "--extract", package, work], log)
    (archive,) = work.glob("usr/src/bluez.tar.*")
    return archive


def _run(command: list[str | os.PathLike[str]], log: IO[str]) -> None:
    subprocess.run(command, stdin=subprocess.DEVNULL, stdout=log, stderr=log, check=True)
