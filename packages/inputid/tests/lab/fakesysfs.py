"""A fake /sys, whose devices can have any text in any attribute."""

from __future__ import annotations

from collections.abc import Mapping
from pathlib import Path

from inputid._sources import IDS


class FakeSysfs:
    """A directory that udevadm can read as /sys."""

    def __init__(self, root: Path) -> None:
        """Create the directories that udevadm requires."""
        self.root = root
        self._count = 0
        for name in ("class/input", "bus", "dev/char"):
            (root / name).mkdir(parents=True)

    def add(self, attributes: Mapping[str, bytes]) -> Path:
        """Add a device with these attribute texts and return its path below /sys."""
        number = self._count = self._count + 1
        path = Path(f"devices/virtual/input/input{number}")
        parent = self.root / path
        event = parent / f"event{number}"
        event.mkdir(parents=True)
        (parent / "subsystem").symlink_to("../../../../class/input")
        (event / "subsystem").symlink_to("../../../../../class/input")
        (parent / "uevent").write_text("PRODUCT=0/0/0/0\n")
        # No device node has this number, so udevadm opens none and reports no size.
        (event / "uevent").write_text(f"MAJOR=13\nMINOR={900000 + number}\n")
        (event / "dev").write_text(f"13:{900000 + number}\n")
        for name, text in attributes.items():
            file = parent / _attribute_path(name)
            file.parent.mkdir(exist_ok=True)
            file.write_bytes(text)
        return Path("/sys") / path / event.name


def _attribute_path(name: str) -> str:
    if name == "properties":
        return name
    return f"id/{name}" if name in IDS else f"capabilities/{name}"
