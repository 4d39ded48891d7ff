"""What the kernel has to know about each LE input device, and does not learn from bluetoothd.

bluetoothd adds its devices while the radio is off. The kernel keeps them but reports a failure, so
bluetoothd neither sets their flags nor removes them when they are blocked (BlueZ 5.87,
src/adapter.c, add_device_complete). And it has one connection interval for all devices.
"""

from __future__ import annotations

from collections.abc import Iterator
from dataclasses import dataclass

from bluezclient import Address, Device, classify
from bluezclient.storage import keyfile

from ...claims.input_kind import ANNOUNCED_GAMEPADS
from ...names import HID_OVER_GATT
from ...settings.values import GAMEPAD, Timing, resolves_addresses, timing
from ...world import World
from ..keys.host_bonds import host_bonds
from .controller import controllers
from .descriptions import classes_of
from .switching_off import is_paused
from .trust import is_untrusted
from .unpairing import is_being_unpaired

_LARGEST = 0xFFFF  # of a connection parameter


@dataclass(frozen=True, slots=True)
class LeDevice:
    """One device on the radio `radio`, such as hci0. The kernel is told again after each change.

    `resolved`: the radio gets its identity key, without which it drops its private addresses.
    `device_privacy`: it may use its identity address although it has such a key.
    `is_stuck`: the kernel has to end its attempt to connect the device.
    `is_paused`: the kernel must not connect it although it advertises.
    `is_le_only`: otherwise bluetoothd may prefer BR/EDR, and not want LE connections.
    `needs_unfiltered_scan`: if its radio cannot resolve private addresses, the kernel has to.
    `timing`: None leaves that of its connections as it is.
    """

    radio: str
    address: Address
    is_random: bool
    is_blocked: bool = False
    resolved: bool = True
    device_privacy: bool = True
    timing: Timing | None = None
    is_stuck: bool = False
    is_paused: bool = False
    is_le_only: bool = True
    needs_unfiltered_scan: bool = False
    # These three only make the kernel be told again. Only a radio that is on shows that bluetoothd
    # has sent all its own commands for the device.
    returns_after_refusal: int = 0
    is_powered: bool = True
    failures: int = 0


def le_devices(world: World) -> Iterator[LeDevice]:
    """Those of the radios that this operator serves."""
    paused = {each.address for each in controllers(world) if is_paused(world, each)}
    for device in world.bluez.devices.values():
        radio = world.radios().get(device.adapter_address)
        is_input = device.bonded and HID_OVER_GATT in device.uuids
        if radio is not None and is_input and device.key not in host_bonds(world):
            # An untrusted one could return between its disconnection and its block. A pause,
            # unlike the removal, can be undone if the user trusts it again before the block.
            pauses = device.address in paused or is_untrusted(world, device.address)
            returns = world.le_faults.returns_after_refusal.get(device.key, 0)
            yield LeDevice(
                radio.path.rpartition("/")[2],
                device.address,
                is_random=device.address_type == "random",
                is_blocked=device.blocked or is_being_unpaired(world, device.address),
                resolved=resolves_addresses(world.settings),
                device_privacy=not world.privacy.mode.endswith("network"),
                timing=_timing(world, device, was_removed=pauses or returns > 0),
                is_stuck=device.key in world.le_faults.stuck_connections,
                is_paused=pauses,
                is_le_only=device.class_of_device is None,
                needs_unfiltered_scan=radio.powered and _may_use_private_address(world, device),
                returns_after_refusal=returns,
                is_powered=radio.powered,
                failures=world.le_faults.failures.get(radio.address, 0),
            )


def _own_timing(info: bytes) -> Timing | None:
    """Return the connection parameters in the file `info` of a bond, if it contains valid ones.

    A key that is missing counts as 0, as in BlueZ's src/adapter.c, get_conn_param.
    """
    try:
        group = keyfile.parse(info)["ConnectionParameters"]
    except (keyfile.KeyFileError, KeyError):
        return None
    keys = ("MinInterval", "MaxInterval", "Latency", "Timeout")
    found = Timing(*(keyfile.number(group.get(key), 10) or 0 for key in keys))
    return found if found.shortest and all(0 <= value <= _LARGEST for value in found) else None


def _timing(world: World, device: Device, *, was_removed: bool) -> Timing | None:
    """Return the connection parameters to give the kernel, or None if it has the right ones.

    A device that has chosen its own keeps them. The kernel frees them when the device is removed
    from it (net/bluetooth/mgmt.c, remove_device), and bluetoothd loads them only when it starts.

    Of the other devices only gamepads get a short interval: the kernel lets no device ask for a
    longer one in the link layer (net/bluetooth/hci_event.c, hci_le_remote_conn_param_req_evt).
    """
    info = world.files_of(device.key).get("info", b"")
    if b"[ConnectionParameters]" in info:
        return _own_timing(info) if was_removed else None
    return timing(world.settings, GAMEPAD) if _is_gamepad(world, device) else None


def _may_use_private_address(world: World, device: Device) -> bool:
    """Return whether a device has an identity key, and is not a gamepad.

    A bond does not show whether the device uses that key. Gamepads are left out because the
    known ones keep one address, and a constant scan would take air time from their games.
    """
    info = world.files_of(device.key).get("info", b"")
    return b"[IdentityResolvingKey]" in info and not _is_gamepad(world, device)


def _is_gamepad(world: World, device: Device) -> bool:
    if classify.kind(device.class_of_device, device.appearance) in ANNOUNCED_GAMEPADS:
        return True
    own = (controller for controller in controllers(world) if controller.address == device.address)
    return any("joystick" in classes_of(world, controller) for controller in own)
