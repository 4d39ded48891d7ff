"""Create device nodes that a container in a user namespace can open.

In a user namespace, the container runtime cannot create device nodes. It mounts the host's nodes,
which only root may open (runc, issue 2121). The nodes that this module creates have the mode 0666,
in a folder that only root can enter. The relay later drops the right to create nodes, so it creates
one in advance for each number that a mirror can get.
"""

from __future__ import annotations

import logging
import os
import re
import stat
from pathlib import Path

from .._hidraw.device import NUMBERS as HIDRAW_MINORS

_log = logging.getLogger("uinputrelay")

MAJOR = 13
# The minors of joydev, of evdev, and the dynamic minors of both (drivers/input/input.c).
MINORS = (*range(16), *range(64, 96), *range(256, 1024))
_DRIVERS = Path("/proc/devices")


def _hidraw_numbers() -> list[tuple[int, int]]:
    """Return the numbers that filtered hidraw devices can get. The kernel chooses their major."""
    majors = re.findall(r"^ *(\d+) hidraw$", _DRIVERS.read_text(), re.MULTILINE)
    return [(int(major), minor) for major in majors for minor in HIDRAW_MINORS]


def create(folder: Path) -> None:
    """Create the missing nodes, each named MAJOR:MINOR. A failure is logged."""
    mask = os.umask(0o022)
    try:
        folder.mkdir(0o700, parents=True, exist_ok=True)
        folder.chmod(0o700)
        present = {path.name for path in folder.iterdir()}
        os.umask(0)
        for major, minor in (*((MAJOR, minor) for minor in MINORS), *_hidraw_numbers()):
            if (name := f"{major}:{minor}") not in present:
                os.mknod(folder / name, stat.S_IFCHR | 0o666, os.makedev(major, minor))
    except OSError as error:
        _log.warning("containers in a user namespace cannot open the mirrors: %s", error)
    finally:
        os.umask(mask)
