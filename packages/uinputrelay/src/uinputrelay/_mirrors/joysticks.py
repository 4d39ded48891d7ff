"""Prevent other devices from getting the reserved numbers of joystick nodes (/dev/input/jsN).

``numbers.py`` does the same for event nodes. The kernel gives a device with an axis the lowest free
joystick number, from 0 to 15 (drivers/input/joydev.c, joydev_connect). Further joystick nodes get
minors from 256, like event nodes, so ``numbers.py`` protects those. Each placeholder that this
module creates also takes an event number, so the caller has to occupy the reserved event numbers
first.
"""

from __future__ import annotations

from collections.abc import Callable, Iterable, Iterator, Set
from contextlib import ExitStack, closing, contextmanager
from pathlib import Path

from inputid import codes

from .._snapshot import AbsInfo
from .numbers import used_minors
from .spec import PLACEHOLDER, MirrorSpec
from .uinput import Mirror

MINORS = frozenset(range(16))
_HANDLERS = Path("/proc/bus/input/handlers")
_SPEC = MirrorSpec(
    PLACEHOLDER.name,
    PLACEHOLDER.ids,
    props=(),
    types={codes.EV_ABS: (codes.ABS_X,)},
    absinfo={codes.ABS_X: AbsInfo(0, -1, 1)},
)


class JoystickPlaceholders:
    """Placeholder devices that occupy the reserved numbers of joystick nodes (jsN).

    ``kept`` are the placeholders of an earlier relay. ``keep`` is called with each new placeholder,
    to store it for a later relay.
    """

    def __init__(
        self, prefix: str, uinput: str, kept: Iterable[Mirror], keep: Callable[[Mirror, str], None]
    ) -> None:
        self._prefix = prefix
        self._uinput = uinput
        self._keep = keep
        self._devices = {device.joystick or 0: device for device in kept}

    @property
    def minors(self) -> frozenset[int]:
        """The numbers that placeholders occupy."""
        return frozenset(self._devices)

    def occupy(self, reserved: Set[int]) -> None:
        """Create a placeholder on each reserved joystick number that is free.

        A placeholder whose number is no longer reserved is destroyed.
        """
        for minor in self._devices.keys() - reserved:
            self._devices.pop(minor).destroy()
        free = sorted((reserved & MINORS) - used_minors()) if reserved else []
        # Without the kernel module joydev, no device gets a joystick number.
        if free and "Name=joydev" in _HANDLERS.read_text():
            for minor in free:
                with self.only_free(minor):
                    device = self._create(minor)
                if device.joystick == minor:
                    self._devices[minor] = device
                    self._keep(device, f"js{minor}")
                else:  # another program took the number; its new device triggers the next attempt
                    device.close()

    @contextmanager
    def only_free(self, minor: int) -> Iterator[None]:
        """Make ``minor`` the lowest free joystick number during the block. Raises OSError.

        Temporary devices occupy the free numbers below it, and its own placeholder is destroyed.
        """
        with ExitStack() as temporary:
            for lower in sorted(set(range(minor)) - used_minors()):
                temporary.enter_context(closing(self._create(lower)))
            if minor in self._devices:
                self._devices.pop(minor).destroy()
            yield

    def _create(self, minor: int) -> Mirror:
        return Mirror(_SPEC, f"{self._prefix}/placeholder/js{minor}", self._uinput)

    def close(self) -> None:
        """Close the placeholders. A device continues to exist if another process has it open."""
        for device in self._devices.values():
            device.close()
        self._devices.clear()
