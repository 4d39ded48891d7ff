"""Decides which Low Energy (LE) devices get the short connection interval of gamepads."""

from __future__ import annotations

from bluezclient import Device
from bluezclient.storage import KeyFileError, parse_key_file, parse_number

from ...settings.defaults import GAMEPAD, Timing, timing
from ...world import World
from .descriptions import is_gamepad

# The largest value of a connection parameter.
_LARGEST = 0xFFFF


def _own_timing(info: bytes) -> Timing | None:
    """Return the connection parameters in a bond's file `info`, or None if it has no valid ones.

    A missing entry counts as 0, as in BlueZ's src/adapter.c, get_conn_param.
    """
    try:
        group = parse_key_file(info)["ConnectionParameters"]
    except (KeyFileError, KeyError):
        return None
    keys = ("MinInterval", "MaxInterval", "Latency", "Timeout")
    found = Timing(*(parse_number(group.get(key), 10) or 0 for key in keys))
    return found if found.shortest and all(0 <= value <= _LARGEST for value in found) else None


def timing_of(world: World, device: Device, *, was_removed: bool) -> Timing | None:
    """Return the connection parameters to give the kernel for a device, or None to change nothing.

    A device that has chosen its own parameters keeps them. They are sent again only if the device
    `was_removed` from the kernel, because the kernel then frees them (net/bluetooth/mgmt.c,
    remove_device), and bluetoothd loads them only when it starts.

    Of the other devices, only gamepads get a short interval, because the kernel does not let a
    device ask for a longer interval in the link layer (net/bluetooth/hci_event.c,
    hci_le_remote_conn_param_req_evt).
    """
    info = world.files_of(device.key).get("info", b"")
    if b"[ConnectionParameters]" in info:
        return _own_timing(info) if was_removed else None
    return timing(world.settings, GAMEPAD) if is_gamepad(world, device.address) else None
