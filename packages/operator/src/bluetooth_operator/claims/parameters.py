"""Defines and validates the opaque parameters of a claim on a controller.

A claim can have several blocks of parameters: first the blocks of its DeviceClass, then its own.
Each key is taken from the last block that contains it. The admission policy in deploy/base refuses
the same invalid values earlier; a claim that is older than the policy is refused here.
"""

from __future__ import annotations

from collections.abc import Mapping
from dataclasses import asdict, dataclass, field
from typing import Final, Literal

import inputid
import uinputrelay
from uinputrelay import PLAYERS

KIND: Final = "ControllerParameters"
# struct input_absinfo holds fuzz and flat as signed 32-bit numbers.
MAX_AMOUNT = 2**31 - 1

UDEV = "udev"
NAMES = "names"
JOYDEV = "joydev"
JS0 = "js0"
HIDRAW = "hidraw"
RUMBLE = "rumble"
DISCOVERY = frozenset({UDEV, NAMES, JOYDEV, JS0, HIDRAW})
FEEDBACK = frozenset({RUMBLE})
CONNECTED = "connected"
PAIRED = "paired"
SWITCHED_ON = "switchedOn"
ORDERS = ("address", CONNECTED, PAIRED, SWITCHED_ON)

# The kernel does not change the number of contacts that a device has reserved, so ABS_MT_SLOT is
# left out.
AXES: Mapping[str, int] = {
    name: code for name, code in inputid.AXES.items() if name != "ABS_MT_SLOT"
}


@dataclass(frozen=True, slots=True)
class AxisFilter:
    """The noise filter (`fuzz`) and the dead zone (`flat`) that a claim sets for one axis.

    Both are in units of the axis. None keeps the device's own value.
    """

    fuzz: int | None = None
    flat: int | None = None

    def __post_init__(self) -> None:
        if self.fuzz is None and self.flat is None:
            raise ValueError("must be an object with fuzz, flat or both")
        for name, amount in (("fuzz", self.fuzz), ("flat", self.flat)):
            if amount is not None and not 0 <= amount <= MAX_AMOUNT:
                raise ValueError(f"{name} must be a whole number from 0 to {MAX_AMOUNT}")


@dataclass(frozen=True, slots=True)
class Lights:
    """The player number and the colour of the light bar that a claim sets on a controller.

    None leaves that light as it is.
    """

    player: int | None = None
    color: str | None = None

    def __post_init__(self) -> None:
        if self.player is not None and not 1 <= self.player <= PLAYERS:
            raise ValueError(f"player must be a whole number from 1 to {PLAYERS}")
        try:
            uinputrelay.Lights(color=self.color)
        except uinputrelay.InvalidValueError:
            raise ValueError('color must be like "#ff0040", in quotes') from None

    def to_json(self) -> dict[str, object]:
        """Return the fields that are not None, as a JSON object."""
        return {name: value for name, value in asdict(self).items() if value is not None}


@dataclass(frozen=True, slots=True)
class Parameters:
    """The validated parameters that a claim sets for one controller."""

    # The input classes whose events the claim receives. None means all events, even from input
    # nodes and event types that belong to no class.
    inputs: frozenset[str] | None = None
    axes: Mapping[str, AxisFilter] = field(default_factory=dict)
    api_version: Literal["bluetooth.liken.sh/v1alpha1"] = field(
        default="bluetooth.liken.sh/v1alpha1", metadata={"json": "apiVersion"}
    )
    kind: Literal["ControllerParameters"] = KIND
    discovery: frozenset[str] = frozenset()
    feedback: frozenset[str] = frozenset()
    lights: Lights = Lights()
    # How several controllers are numbered. None numbers them by address, as "address" does, but
    # does not pass the order to SDL.
    order: str | None = None
    host_users: bool = field(default=True, metadata={"json": "hostUsers"})
    wake_press: bool = field(default=True, metadata={"json": "wakePress"})

    def __post_init__(self) -> None:
        accepted = f"accepted: {', '.join(sorted(inputid.CLASSES))}"
        if self.inputs is not None and not self.inputs:
            raise ValueError(
                "inputs must name at least one class. If you leave it out, the inputs of the"
                f" DeviceClass apply, or else all; {accepted}"
            )
        for name in sorted((self.inputs or frozenset()) - set(inputid.CLASSES)):
            raise ValueError(f"inputs has the unknown class {name!r}; {accepted}")
        if "ABS_MT_SLOT" in self.axes:
            raise ValueError(
                "axes.ABS_MT_SLOT cannot be set, because the kernel does not change the number of"
                " contacts that a device reserved"
            )
        for name in sorted(set(self.axes) - set(AXES)):
            raise ValueError(
                f"axes has the unknown axis {name!r}; accepted: the ABS_* names of"
                " linux/input-event-codes.h, such as ABS_X, ABS_RX, ABS_HAT0X"
            )
        _check_words("discovery", self.discovery, DISCOVERY)
        _check_words("feedback", self.feedback, FEEDBACK)
        if self.order not in (None, *ORDERS):
            raise ValueError("order must be address, connected, paired or switchedOn")

    @property
    def axes_by_code(self) -> dict[int, uinputrelay.Axis]:
        """The parameter `axes` as the relay takes it, by evdev axis code."""
        return {
            AXES[name]: uinputrelay.Axis(axis.fuzz, axis.flat) for name, axis in self.axes.items()
        }

    @property
    def has_joydev(self) -> bool:
        """Whether the containers get a file /dev/input/jsN, under whichever number."""
        return not self.discovery.isdisjoint({JOYDEV, JS0})

    @property
    def puts_connected_first(self) -> bool:
        """Whether the player numbers depend on which controllers are on when the pod starts."""
        return self.order in (CONNECTED, PAIRED, SWITCHED_ON)

    def to_json(self) -> dict[str, object]:
        """Return the parameters as the JSON object that is recorded in the claim's CDI file.

        Parameters with their default value are left out.
        """
        axes = {
            name: {
                member: amount
                for member, amount in (("fuzz", axis.fuzz), ("flat", axis.flat))
                if amount is not None
            }
            for name, axis in self.axes.items()
        }
        members = {
            "inputs": sorted(self.inputs or ()),
            "axes": axes,
            "discovery": sorted(self.discovery),
            "feedback": sorted(self.feedback),
            "lights": self.lights.to_json(),
            "order": self.order,
        }
        given: dict[str, object] = {name: value for name, value in members.items() if value}
        switches = {"hostUsers": self.host_users, "wakePress": self.wake_press}
        return given | {name: False for name, is_on in switches.items() if not is_on}


def _check_words(parameter: str, words: frozenset[str], accepted: frozenset[str]) -> None:
    for word in sorted(words - accepted):
        listed = ", ".join(sorted(accepted))
        raise ValueError(f"{parameter} has the unknown word {word!r}; accepted: {listed}")
