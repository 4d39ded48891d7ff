"""Remember which parts of devices the API server rejects, so that they are not sent again.

Limits differ between releases (4 taints before 1.35, 16 since), so the server can reject what the
checks in `validate` accept.
"""

from __future__ import annotations

import re
from collections.abc import Iterator, Mapping, Sequence
from dataclasses import replace
from typing import TypeVar

from draplugin.kube import Invalid

from .._model import Device
from ._objects import is_list
from ._validate import Omission

V = TypeVar("V")
#: The maximum number of taints of one device on servers before 1.35.
_MINIMUM_TAINTS = 4
_field = re.compile(
    r"spec\.devices\[(\d+)\](?:\.basic)?"
    r"(?:\.(?:(taints)|(attribute)s\[([^\]]+)\]|(capacity)\[([^\]]+)\](?!\.requestPolicy)))?"
)


class Rejections:
    """Remembers the parts of each device that the API server rejected, until the device changes."""

    def __init__(self) -> None:
        self._devices: dict[str, Device] = {}
        self._rejected: dict[str, tuple[Device, Mapping[str, str]]] = {}

    def remove(self, devices: Sequence[Device]) -> tuple[tuple[Device, ...], tuple[Omission, ...]]:
        """Return the devices without their rejected parts, and a list of those parts."""
        self._devices = {device.name: device for device in devices}
        kept = []
        omissions = []
        for device in devices:
            items = self._items(device)
            omissions += [Omission(device.name, item, why) for item, why in items.items()]
            if "device" not in items:
                kept.append(_without(device, items))
        return tuple(kept), tuple(omissions)

    def record(self, error: Invalid, names: Sequence[str]) -> bool:
        """Store the parts that `error` names, and return whether any of them is new.

        `names` lists the device names in the order of the rejected slice. These devices must come
        from the last call of `remove`.
        """
        is_new = False
        for index, item, detail in _rejected_items(error):
            if index < len(names):
                device = self._devices[names[index]]
                items = self._items(device)
                is_new = is_new or item not in items
                self._rejected[device.name] = (
                    device,
                    {item: _reason(device, item, detail), **items},
                )
        return is_new

    def _items(self, device: Device) -> Mapping[str, str]:
        rejected, items = self._rejected.get(device.name, (None, {}))
        return items if rejected == device else {}


def _rejected_items(error: Invalid) -> Iterator[tuple[int, str, str]]:
    """Yield the index of each rejected device, its part as in `Omission.item`, and the message."""
    for cause in (error.body.get("details") or {}).get("causes") or ():
        if match := _field.search(str(cause.get("field", ""))):
            item = " ".join(filter(None, match.groups()[1:])) or "device"
            detail = f": {cause['field']}: {cause['message']}" if "message" in cause else ""
            yield int(match[1]), item, detail


def _reason(device: Device, item: str, detail: str) -> str:
    if is_list(device.attributes.get(item.removeprefix("attribute "))):
        # The server drops the list, and then says that the attribute has no value.
        return "rejected by the API server; lists need the feature gate DRAListTypeAttributes"
    return f"rejected by the API server{detail if item == 'device' else ''}"


def _without(device: Device, items: Mapping[str, str]) -> Device:
    def remaining(kind: str, entries: Mapping[str, V]) -> dict[str, V]:
        return {name: value for name, value in entries.items() if f"{kind} {name}" not in items}

    return replace(
        device,
        attributes=remaining("attribute", device.attributes),
        capacity=remaining("capacity", device.capacity),
        taints=device.taints[:_MINIMUM_TAINTS] if "taints" in items else device.taints,
    )
