"""Derives the kernel settings that bluetoothd does not make for Low Energy (LE) input devices.

The kernel has a list of the LE devices that it connects when they advertise. bluetoothd adds its
devices to that list while the radio is off. The kernel keeps them but reports a failure, so
bluetoothd neither sets their flags nor removes them when they are blocked (BlueZ 5.87,
src/adapter.c, add_device_complete). For example, the kernel would go on connecting a remote that a
user has blocked. In addition, bluetoothd has only one connection interval for all devices.

`act.bluez.le_commands` sends these settings to the kernel.
"""

from __future__ import annotations

from collections.abc import Iterator
from dataclasses import dataclass

from bluezclient import Address, Device

from ...names import HID_OVER_GATT
from ...settings.defaults import Timing, resolves_addresses
from ...world import World
from ..claims.switching_off import is_paused
from ..controllers.controller import controllers
from ..controllers.descriptions import is_gamepad
from ..controllers.le_connection_interval import timing_of
from ..controllers.trust import is_untrusted
from ..controllers.unpairing import is_being_unpaired
from ..keys.host_bonds import host_bonds
from ..radio_ownership import local_radios


@dataclass(frozen=True, slots=True)
class LeDevice:
    """The desired kernel settings for one LE input device.

    The operator sends the settings to the kernel again whenever any field changes.
    """

    # The kernel's name for the radio, such as hci0.
    radio: str
    # The address of the device.
    address: Address
    # Whether the type of that address is random instead of public.
    is_random: bool
    # Whether the device has to be removed from the kernel's list of devices to connect.
    is_blocked: bool = False
    # Whether the radio gets the device's identity key. Without that key, the radio drops the
    # advertisements from the device's private addresses.
    resolved: bool = True
    # Whether the device may use its identity address even though it has an identity key.
    device_privacy: bool = True
    # The connection parameters for the device; None leaves them as they are.
    timing: Timing | None = None
    # Whether the kernel has to cancel its current attempt to connect the device.
    is_stuck: bool = False
    # Whether the kernel must not connect the device, even if it advertises.
    is_paused: bool = False
    # Whether the device supports only LE. For any other device, bluetoothd may prefer BR/EDR and
    # not want LE connections.
    is_le_only: bool = True
    # Whether the kernel has to scan for all devices and resolve this device's private addresses
    # itself, in case the radio cannot resolve them.
    needs_unfiltered_scan: bool = False
    # The last three fields are not sent to the kernel. They exist so that a change of their values
    # makes the operator send the settings again. The first counts how often the device has
    # connected again after it had refused its key.
    returns_after_refusal: int = 0
    # Whether the radio is on. Only then is it certain that bluetoothd has sent all its own commands
    # for the device.
    is_powered: bool = True
    # A number that rises when the kernel may have stopped scanning on this radio.
    failures: int = 0


def le_devices(world: World) -> Iterator[LeDevice]:
    """Yield the desired kernel settings for each bonded LE input device on this node's radios.

    Devices that belong to the computer's own bluetoothd are left out.
    """
    paused = {
        controller.address for controller in controllers(world) if is_paused(world, controller)
    }
    for device in world.bluez.devices.values():
        radio = local_radios(world).get(device.adapter_address)
        is_input = device.bonded and HID_OVER_GATT in device.uuids
        if radio is not None and is_input and device.key not in host_bonds(world):
            # An untrusted device is paused too, because it could connect again between its
            # disconnection and its block. Unlike a removal from the kernel, a pause can be undone
            # if the user trusts the device again before it is blocked.
            pauses = device.address in paused or is_untrusted(world, device.address)
            returns = world.le_faults.returns_after_refusal.get(device.key, 0)
            yield LeDevice(
                radio.path.rpartition("/")[2],
                device.address,
                is_random=device.address_type == "random",
                is_blocked=device.blocked or is_being_unpaired(world, device.address),
                resolved=resolves_addresses(world.settings),
                device_privacy=not world.privacy.mode.endswith("network"),
                timing=timing_of(world, device, was_removed=pauses or returns > 0),
                is_stuck=device.key in world.le_faults.stuck_connections,
                is_paused=pauses,
                is_le_only=device.class_of_device is None,
                needs_unfiltered_scan=radio.powered and _may_use_private_address(world, device),
                returns_after_refusal=returns,
                is_powered=radio.powered,
                failures=world.le_faults.failures.get(radio.address, 0),
            )


def _may_use_private_address(world: World, device: Device) -> bool:
    """Return whether a device has an identity key, and is not a gamepad.

    Such a device may advertise with a private address, but its bond does not show whether it does.
    Gamepads are left out because all known gamepads keep one address, and a constant scan would
    take air time from their connections.
    """
    info = world.files_of(device.key).get("info", b"")
    return b"[IdentityResolvingKey]" in info and not is_gamepad(world, device.address)
