"""Read the objects of python-evdev and pyudev by duck typing, without importing either library."""

from __future__ import annotations

import os

from . import _bitmap as bitmap
from . import _sources as sources

TYPE_CHECKING = False
if TYPE_CHECKING:
    from collections.abc import Mapping
    from typing import Any

# The keys under which each field can appear: its name, its path in sysfs, and its name in a uevent
# (input_dev_uevent).
_KEYS = {
    **{name: (name, f"capabilities/{name}", name.upper()) for name in bitmap.TYPES},
    "props": ("props", "properties", "PROP"),
    **{name: (name, f"id/{name}") for name in sources.IDS},
}


def sysfs_path(given: Any) -> Any:
    """Return the sysfs directory of a pyudev device, a python-evdev device or a device node.

    Any other path is returned unchanged.
    """
    if hasattr(given, "sys_path"):
        return given.sys_path
    number = os.stat(given).st_rdev
    link = f"/sys/dev/char/{os.major(number)}:{os.minor(number)}"
    return link if number and os.path.exists(link) else given


def node_path(given: Any) -> Any:
    """Return the path of a pyudev device's node. Any other argument is returned unchanged.

    A python-evdev device can already be used as a path. Raises NotAnInputDeviceError for a pyudev
    device without a node.
    """
    path = getattr(given, "device_node", given)
    if path is None:
        raise sources.NotAnInputDeviceError(f"{given!r} has no device node; use from_sysfs")
    return path


def udev_device(given: Any) -> Any:
    """Return the pyudev device that ``given`` is or belongs to, or None for any other object.

    The properties and the attributes of a pyudev device belong to that device.
    """
    device = getattr(given, "device", given)
    return device if hasattr(device, "sys_path") else None


def attribute_texts(given: Any) -> dict[str, str]:
    """Map field names of ``Capabilities`` to texts, given sysfs attributes or udev properties.

    Raises ValueError if the mapping is not empty and none of its keys is known.
    """
    found = {
        name: given.get(key)
        for name, keys in _KEYS.items()
        for key in keys[::-1]
        if given.get(key) is not None
    }
    if product := given.get("PRODUCT") if found else None:
        found = dict(zip(sources.IDS, _text(product).split("/"), strict=False)) | found
    if given and not any(key in given for keys in _KEYS.values() for key in keys):
        raise ValueError(
            f"no key names a capability: {', '.join(map(str, list(given)[:5]))}; expected keys"
            " such as ev, capabilities/ev or EV, which inputN has and eventN does not"
        )
    return {name: _text(value) for name, value in found.items()}


def texts_under_other_keys(given: Mapping[Any, Any]) -> dict[str, str]:
    """Map field names to the texts that ``given`` stores under a sysfs path or a uevent name.

    Examples of such keys are ``capabilities/key`` and ``KEY``. Keys of the JSON form are ignored.
    """
    return {
        name: _text(given[key])
        for name, (_, *keys) in _KEYS.items()
        for key in keys
        if isinstance(given.get(key), (str, bytes))
    }


def _text(value: object) -> str:
    if not isinstance(value, (str, bytes)):
        raise ValueError(f"an attribute is text, not {type(value).__name__}; use from_mapping")
    return value if isinstance(value, str) else value.decode("latin-1")


def is_evdev_form(mapping: Mapping[Any, Any]) -> bool:
    """Return whether the keys are event types, as in evdev's `InputDevice.capabilities()`."""
    return bool(mapping) and all(isinstance(key, (int, tuple)) for key in mapping)


def evdev_form(mapping: Mapping[Any, Any]) -> dict[str, object]:
    """Convert capabilities of evdev, with or without `verbose` and `absinfo`, to the JSON form."""
    by_type = {_number(event_type): entries for event_type, entries in mapping.items()}
    # evdev lists the event types as the codes of type 0, and omits those without codes.
    form: dict[str, object] = {"ev": [0, *by_type, *map(_number, by_type.pop(0, ()))]}
    for name, event_type in bitmap.TYPES.items():
        if event_type in by_type:
            form[name] = [_number(entry) for entry in by_type[event_type]]
    for entry in by_type.get(bitmap.TYPES["abs"], ()):
        if _has_absinfo(entry) and _number(entry) in (0, 1):
            _, low, high, _, _, resolution = (*entry[1], *[0] * 6)[:6]
            form["xy"[_number(entry)]] = (low, high, resolution)
    return form


def _has_absinfo(entry: object) -> bool:
    return isinstance(entry, (tuple, list)) and isinstance(entry[-1], (tuple, list))


def _number(entry: Any) -> Any:
    """Return the code in `3`, `("ABS_RX", 3)`, or a pair of one of these and an AbsInfo."""
    entry = entry[0] if _has_absinfo(entry) else entry
    return entry[-1] if isinstance(entry, (tuple, list)) else entry
