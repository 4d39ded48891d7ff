"""Collect a device from a dump that lists event types and codes: evtest, evemu or libinput."""

from __future__ import annotations

from typing import Any

from .. import _bitmap as bitmap
from .._capabilities import Capabilities
from .._device import Device
from .._sources import IDS
from ._pasted import Line

_BITMAPS = {event_type: name for name, event_type in bitmap.TYPES.items()}


class Described:
    """The data that a parser has collected about one device, whose first line is ``first``."""

    def __init__(self, first: Line, name: str = "", node: str = "") -> None:
        self.first = first
        self.name = name
        self.node = node
        self.ids = [0, 0, 0, 0]
        self.codes: dict[int, list[int]] = {}
        self.axes: dict[int, tuple[int, int, int]] = {}
        self.props: list[int] = []
        self.is_complete = False

    def device(self) -> Device:
        """Build a ``Device`` from the collected data. Raises DumpError if incomplete or invalid."""
        codes = {_BITMAPS[kind]: codes for kind, codes in self.codes.items() if kind in _BITMAPS}
        codes.update(ev=list(self.codes), props=self.props)
        fields: dict[str, Any] = {
            name: bitmap.from_codes(code for code in numbers if 0 <= code < bitmap.WIDTHS[name])
            for name, numbers in codes.items()
        }
        if self.axes:  # like the kernel's ioctl, with zeros for an axis that the device lacks
            fields.update(x=self.axes.get(0, (0, 0, 0)), y=self.axes.get(1, (0, 0, 0)))
        try:
            capabilities = Capabilities(**(fields | dict(zip(IDS, self.ids, strict=True))))
        except ValueError as error:
            raise self.first.error(f"{error}, for the device that begins") from None
        if not self.is_complete:
            raise self.first.error("incomplete description of the device that begins")
        return Device(capabilities, name=self.name, node=self.node)
