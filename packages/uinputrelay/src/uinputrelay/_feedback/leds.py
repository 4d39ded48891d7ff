"""Write the LEDs of connected devices, and restore them when they are no longer desired.

A device has new LEDs after each connection. The driver registers them after the input nodes, and
then sets its own pattern. sysfs does not show when it has finished, so the relay waits a moment.
"""

from __future__ import annotations

import json
import logging
from collections.abc import Callable, Mapping
from pathlib import Path

from .. import _checks as checks
from .. import _formats
from .._handover.store import DescriptorStore
from .._inputs.discovery import InputNode
from .._lights import Values, restoring

_log = logging.getLogger("uinputrelay")

# Seconds for which all LEDs of a device have to exist before the relay writes to them.
SETTLE = 0.25
# The longest wait for the LEDs to appear, in seconds. hid-nintendo sends many requests to the
# device before it registers them.
PATIENCE = 20.0
_KEPT = "lights"
_StoredValues = dict[str, checks.ShortText]


def folder_of(node: InputNode) -> Path:
    """Return the sysfs folder with the LEDs of the device that an input node belongs to.

    The node is ``input/inputN/eventN`` in the folder of its HID device.
    """
    return Path(node.sysfs_path).parent.parent.parent / "leds"


def repaint(folder: Path) -> None:
    """Make the driver send the state of its LEDs again, after a program has set other lights.

    Raises OSError.
    """
    for pattern in ("*:rgb:indicator/multi_intensity", "*/brightness"):
        for file in sorted(folder.glob(pattern)):
            file.write_text(restoring(pattern, file.read_text().strip()))


class Leds:
    """Sets the LEDs of devices through sysfs, and restores their original values afterwards.

    ``schedule`` requests another call of ``update`` after a delay in seconds. The original values
    are stored in ``store``, so that a later relay can restore them.
    """

    def __init__(
        self, store: DescriptorStore, schedule: Callable[[float], None], clock: Callable[[], float]
    ) -> None:
        self._store = store
        self._schedule = schedule
        self._clock = clock
        self._before = _read_kept(store.take_data(_KEPT))
        self._written: dict[Path, Values] = {}
        self._first_desired: dict[Path, float] = {}
        self._first_complete: dict[Path, float] = {}

    def update(self, desired: Mapping[Path, Values]) -> None:
        """Make the LEDs of each folder show these values, and restore all others."""
        for folder in self._before.keys() - desired.keys():
            self._write(folder, {})
        for known in (self._written, self._first_desired, self._first_complete):
            for folder in known.keys() - desired.keys():
                del known[folder]
        for folder, values in desired.items():
            if self._written.get(folder) != values and self._is_due(folder, values):
                self._written[folder] = values
                self._write(folder, values)

    def _is_due(self, folder: Path, values: Values) -> bool:
        now = self._clock()
        end = self._first_desired.setdefault(folder, now) + PATIENCE
        if all(any(folder.glob(file)) for file in values):
            end = self._first_complete.setdefault(folder, now) + SETTLE
        if now < end:
            self._schedule(min(SETTLE, end - now))
        return now >= end

    def _write(self, folder: Path, values: Values) -> None:
        before = self._before.get(folder, {})
        try:
            for file in values.keys() - before.keys():
                before[file] = restoring(file, _path(folder, file).read_text().strip())
            self._keep(folder, before)
            for file, text in (before | values).items():
                _path(folder, file).write_text(text)
        except OSError as error:
            if folder.parent.exists():  # otherwise the device has disconnected
                _log.warning("cannot set the lights: %s", error)
        self._keep(folder, {file: before[file] for file in values.keys() & before.keys()})

    def _keep(self, folder: Path, before: Values) -> None:
        self._before = {
            path: values for path, values in (self._before | {folder: before}).items() if values
        }
        record = {
            "before": {str(path): values for path, values in self._before.items()},
            **_formats.MARKER,
        }
        self._store.keep_data(_KEPT, json.dumps(record).encode())


def _path(folder: Path, file: str) -> Path:
    for path in folder.glob(file):
        return path
    raise FileNotFoundError(f"the driver has no {folder / file}")


def _read_kept(data: bytes) -> dict[Path, Values]:
    try:
        record = _formats.members(json.loads(data or "{}"), _KEPT)
        folders = checks.convert(record.get("before", {}), dict[str, _StoredValues], _KEPT)
        return {Path(folder): values for folder, values in folders.items()}
    except ValueError as error:
        _log.warning("cannot restore the lights of the earlier relay: %s", error)
        return {}
