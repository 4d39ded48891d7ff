"""Names of input events, such as ``ABS_X`` and ``BTN_SOUTH``, and the codes they stand for."""

from __future__ import annotations

from . import codes

TYPE_CHECKING = False
if TYPE_CHECKING:
    from collections.abc import Mapping

# The event type of a code, by the prefix of its name. Buttons are keys to the kernel.
_TYPES = {
    "SYN": codes.EV_SYN,
    "KEY": codes.EV_KEY,
    "BTN": codes.EV_KEY,
    "REL": codes.EV_REL,
    "ABS": codes.EV_ABS,
    "MSC": codes.EV_MSC,
    "SW": codes.EV_SW,
    "LED": codes.EV_LED,
    "SND": codes.EV_SND,
    "REP": codes.EV_REP,
    "FF": codes.EV_FF,
}

AXES: Mapping[str, int] = {
    name: code for name, code in vars(codes).items() if name.startswith("ABS_")
}
"""The code of each absolute axis by its ABS_* name, in the order of the codes."""


def code_of(name: str) -> tuple[int, int] | None:
    """Return the event type and the code that a name stands for, or None for an unknown name.

    Known are the event codes of linux/input-event-codes.h and the force feedback effects (FF_*) of
    linux/input.h. Event types (``EV_KEY``) and limits (``KEY_MAX``) are not event codes.
    """
    event_type = _TYPES.get(name.partition("_")[0])
    code = vars(codes).get(name)
    return None if event_type is None or code is None else (event_type, code)


def name_of(type: int, code: int) -> str:  # noqa: A002 - the kernel's name of this field
    """Return the name of an event code.

    For a code with several names, the result is the first name in the kernel's header:
    ``BTN_GAMEPAD``, not ``BTN_SOUTH`` or ``BTN_A``. A code without a name is shown as a number:
    ``KEY_0x2ff``, or ``EV_0x1e_0x2`` if its event type has no named codes either. ``code_of`` does
    not read these.
    """
    for name, number in vars(codes).items():
        if number == code and code_of(name) == (type, code):
            return name
    prefix = next((known for known, number in _TYPES.items() if number == type), f"EV_{type:#x}")
    return f"{prefix}_{code:#x}"
