"""The properties that udev stores for an input device: ID_INPUT, its classes and its size.

On a host, udev's hardware database can change the result of the builtin ``input_id``. This module
has no such database, but the caller can pass a function that makes the same changes.
"""

from __future__ import annotations

from ._capabilities import Capabilities
from ._rules import CLASSES, NEWEST_CHANGE
from ._rules import classes as builtin_classes

TYPE_CHECKING = False
if TYPE_CHECKING:
    from collections.abc import Callable, Mapping

    from ._capabilities import Axis

    Override = Callable[[Capabilities, Mapping[str, str]], Mapping[str, str | None]]

_PREFIX = "ID_INPUT_"


def _int32(value: int) -> int:
    """Wrap a number as a C int does; udev subtracts two ints, which can overflow."""
    return (value + (1 << 31)) % (1 << 32) - (1 << 31)


def _millimetres(axis: Axis) -> int:
    """Return the length of an axis, rounded towards zero as in C."""
    low, high, resolution = axis
    span = _int32(high - low)
    return span // resolution if span >= 0 else -(-span // resolution)


def _size(x: Axis | None, y: Axis | None) -> dict[str, str]:
    """Return width and height if both axes have a resolution, in units per millimetre."""
    if x is None or y is None or x[2] <= 0 or y[2] <= 0:
        return {}
    return {
        f"{_PREFIX}WIDTH_MM": str(_millimetres(x)),
        f"{_PREFIX}HEIGHT_MM": str(_millimetres(y)),
    }


def properties(
    capabilities: object,
    systemd: int = NEWEST_CHANGE,
    override: Override | None = None,
) -> dict[str, str]:
    """Return the udev properties of a device by name, in udev's order.

    ``ID_INPUT`` comes first; every input device has it, even one without a class. One property per
    class follows, then ``ID_INPUT_WIDTH_MM`` and ``ID_INPUT_HEIGHT_MM`` if ABS_X and ABS_Y have a
    resolution. ``systemd`` is the release whose rules apply; see ``classes``.

    ``override`` can change the result, as the ``id-input:`` entries of udev's hardware database do
    for some 14 devices. It receives the capabilities and the properties and returns the changes: a
    new value, or None to remove a property.
    """
    capabilities = Capabilities.from_device(capabilities)
    values = {"ID_INPUT": "1"}
    values.update((_PREFIX + name.upper(), "1") for name in builtin_classes(capabilities, systemd))
    values.update(_size(capabilities.x, capabilities.y))
    if override is not None:
        for name, value in override(capabilities, dict(values)).items():
            if value is None:
                values.pop(name, None)
            else:
                values[name] = value
    return values


def classes_in(values: Mapping[str, str]) -> tuple[str, ...]:
    """Return the classes in a set of udev properties, in udev's order.

    The properties can come from ``properties``, from udev's database or from a recording. A
    property that is empty or ``0`` does not count.
    """
    values = getattr(values, "properties", values)  # of a pyudev.Device
    return tuple(
        name for name in CLASSES if values.get(_PREFIX + name.upper(), "") not in ("", "0")
    )
