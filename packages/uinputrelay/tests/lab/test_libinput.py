"""Desktops find input devices with libinput. It ignores the devices of containers."""

from __future__ import annotations

import os
import subprocess
from ctypes import CDLL, CFUNCTYPE, Structure, byref, c_char_p, c_int, c_void_p

import pytest
from uinputrelay import DesiredPeripheral
from uinputrelay._inputs.ownership import select_by_address
from uinputrelay._mirrors.udevrule import UdevRule

from .devices import ADDRESS, Bench, Plug, keyboard_and_mouse
from .uhid import Emulate, keyboard

SELECT = select_by_address
pytestmark = pytest.mark.lab


class _Pointer(c_void_p):
    """ctypes converts a result of the type c_void_p to int, but not one of a subclass."""


_OPEN = CFUNCTYPE(c_int, c_char_p, c_int, c_void_p)
_CLOSE = CFUNCTYPE(None, c_int, c_void_p)


class _Interface(Structure):
    """struct libinput_interface: how libinput opens and closes nodes."""

    _fields_ = (("open", _OPEN), ("close", _CLOSE))


def _found_by_libinput() -> set[str]:
    """Return the paths of the nodes that libinput uses, like `libinput list-devices`."""
    subprocess.run(["udevadm", "settle"], check=True)
    udev, libinput = CDLL("libudev.so.1"), CDLL("libinput.so.10")
    for function in (
        udev.udev_new,
        libinput.libinput_udev_create_context,
        libinput.libinput_get_event,
        libinput.libinput_event_get_device,
    ):
        function.restype = _Pointer
    libinput.libinput_device_get_sysname.restype = c_char_p
    interface = _Interface(
        _OPEN(lambda path, flags, _: os.open(path, flags)), _CLOSE(lambda fd, _: os.close(fd))
    )
    udev_context = udev.udev_new()
    context = libinput.libinput_udev_create_context(byref(interface), None, udev_context)
    assert libinput.libinput_udev_assign_seat(context, b"seat0") == 0
    assert libinput.libinput_dispatch(context) == 0
    found = set()
    while event := libinput.libinput_get_event(context):
        device = libinput.libinput_event_get_device(event)
        found.add(f"/dev/input/{libinput.libinput_device_get_sysname(device).decode()}")
        libinput.libinput_event_destroy(event)
    libinput.libinput_unref(context)
    udev.udev_unref(udev_context)
    return found


@pytest.mark.parametrize("hidden", [False, True], ids=["without the rule", "with the rule"])
def test_libinput_uses_a_bluetooth_keyboard_only_without_the_udev_rule(
    bench: Bench, emulate: Emulate, plug: Plug, udev_rule: UdevRule, hidden: bool
) -> None:
    if hidden:
        udev_rule.install()
    wired = plug(keyboard_and_mouse())
    emulate(keyboard(ADDRESS))
    bench.apply(DesiredPeripheral(ADDRESS, exclusive=True))
    (node,) = bench.wait_connected()
    found = _found_by_libinput()
    assert wired.path in found
    assert (node.input_path in found) is not hidden
    assert not (hidden and node.path in found)
