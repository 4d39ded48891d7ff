"""Which devices the operator disconnects: those that nobody uses, and those that a user names.

Most gamepads switch off when their host ends the connection. The relay says when one is idle.
"""

from __future__ import annotations

from collections.abc import Iterator

from bluezclient import Reason, classify

from ... import names
from ...claims.input_kind import ANNOUNCED_GAMEPADS
from ...kinds.conditions import seconds
from ...world import SwitchedOff, World
from ..actions import SwitchOff
from .controller import Controller, controllers, is_connected
from .descriptions import description_of
from .snapshots import snapshots_of

# Seconds in which the node does not connect the device again. Some look for their host for a while
# before they switch off.
PAUSE = 60.0


def switching_off(world: World) -> Iterator[SwitchOff]:
    """A request is answered even if its connection has ended already."""
    for controller in controllers(world):
        key = controller.adapter, controller.address
        if _request(world, controller) is not None:
            yield SwitchOff(*key, is_connected=_is_requested(world, controller))
        elif is_idle(world, controller):
            yield SwitchOff(*key, idle_seconds=idle_timeout(world, controller))


def _request(world: World, controller: Controller) -> str | None:
    """A user's annotation. While it cannot be removed, it would end every new connection."""
    peripheral = world.objects.peripherals.get(controller.address)
    annotations = (peripheral.metadata.annotations if peripheral else None) or {}
    return None if world.is_stale else annotations.get(names.DISCONNECT_ANNOTATION)


def _is_requested(world: World, controller: Controller) -> bool:
    """Whether it is about the present connection. It can name one by the time of its condition."""
    request = _request(world, controller)
    if request is None or not is_connected(world, controller):
        return False
    conditions = world.objects.peripherals[controller.address].status.conditions
    times = [each.last_transition_time for each in conditions if each.type == "Connected"]
    return seconds(request) is None or request in times


def idle_timeout(world: World, controller: Controller) -> int:
    """After how many seconds without use a connected device is disconnected; 0 for never."""
    peripheral = world.objects.peripherals.get(controller.address)
    if peripheral is None or peripheral.problem or peripheral.spec.shared_with_node:
        return 0
    if not is_connected(world, controller):
        return 0
    if peripheral.spec.idle_timeout_seconds is not None:
        return peripheral.spec.idle_timeout_seconds
    default = world.settings.gamepad_idle_timeout
    return default if default and _is_gamepad(world, controller) else 0


def _is_gamepad(world: World, controller: Controller) -> bool:
    """Not by the class joystick, which udev also gives to some keyboards and mice."""
    description = description_of(controller)
    kind = classify.kind(description.class_of_device, description.appearance)
    if kind not in ("", "hid", "peripheral"):
        return kind in ANNOUNCED_GAMEPADS
    return any(snapshot.has_gamepad_controls for snapshot in snapshots_of(world, controller))


def is_idle(world: World, controller: Controller) -> bool:
    """The relay's word may be about an earlier connection, so this one has to be old enough."""
    due = _earliest(world, controller)
    return due is not None and due <= world.now


def _earliest(world: World, controller: Controller) -> float | None:
    link = world.bluez.links.get((controller.adapter, controller.address))
    if link is None or not world.relay_state(controller.address).idle:
        return None
    timeout = idle_timeout(world, controller)
    return link.since + timeout if timeout else None


def is_paused(world: World, controller: Controller) -> bool:
    """Whether the node must not connect the device now. That begins before the disconnection."""
    done = world.switched_off.get(controller.address)
    if done is not None and done.at <= world.now < done.at + PAUSE:
        return True
    return _is_requested(world, controller) or is_idle(world, controller)


def why_off(world: World, controller: Controller) -> SwitchedOff | None:
    """What the operator has done, if that has ended the last connection of the device."""
    done = world.switched_off.get(controller.address)
    link = world.bluez.links.get((controller.adapter, controller.address))
    if done is None or link is None or link.reason is not Reason.DISCONNECTED_BY_REQUEST:
        return None
    return done if abs(link.since - done.at) < PAUSE else None


def deadlines(world: World) -> Iterator[float]:
    """When each pause ends and each connection is old enough, in seconds since the epoch."""
    yield from (done.at + PAUSE for done in world.switched_off.values())
    yield from filter(None, (_earliest(world, controller) for controller in controllers(world)))
