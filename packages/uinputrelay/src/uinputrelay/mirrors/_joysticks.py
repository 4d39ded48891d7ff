"""Keep the reserved numbers of jsN nodes from other devices, as ``_numbers`` does for event nodes.

The kernel gives a device with an axis the lowest free one, from 0 to 15 (drivers/input/joydev.c,
joydev_connect). Further ones get minors from 256, like event nodes, so ``_numbers`` protects those.
Each device here also takes an event number: the caller has to occupy the reserved ones first.
"""

from __future__ import annotations

from collections.abc import Callable, Iterable, Iterator, Set
from contextlib import ExitStack, closing, contextmanager
from pathlib import Path

from inputid import codes

from ..snapshot import AbsInfo
from ._numbers import used_minors
from ._spec import PLACEHOLDER, MirrorSpec
from ._uinput import Mirror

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
    """Devices that occupy jsN. ``keep`` gets each new one, and ``kept`` are an earlier relay's."""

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
        """Have a placeholder on each of these numbers that would be free, and on no other."""
        for minor in self._devices.keys() - reserved:
            self._devices.pop(minor).destroy()
        free = sorted((reserved & MINORS) - used_minors()) if reserved else []
        # Without the module no device gets such a number.
        for minor in free if free and "Name=joydev" in _HANDLERS.read_text() else ():
            with self.only_free(minor):
                device = self._create(minor)
            if device.joystick == minor:
                self._devices[minor] = device
                self._keep(device, f"js{minor}")
            else:  # another program was faster; its device leads to the next attempt
                device.close()

    @contextmanager
    def only_free(self, minor: int) -> Iterator[None]:
        """Make this the lowest free number during the block. Raises OSError."""
        with ExitStack() as temporary:
            for lower in sorted(set(range(minor)) - used_minors()):
                temporary.enter_context(closing(self._create(lower)))
            if minor in self._devices:
                self._devices.pop(minor).destroy()
            yield

    def _create(self, minor: int) -> Mirror:
        return Mirror(_SPEC, f"{self._prefix}/placeholder/js{minor}", self._uinput)

    def close(self) -> None:
        """Close the placeholders. They stay if another process keeps them."""
        for device in self._devices.values():
            device.close()
        self._devices.clear()
