"""Decides which devices the operator disconnects: idle devices, and devices that a user names.

Most gamepads switch off when their host ends the connection. The relay reports when a device is
idle. A user requests a disconnection with the annotation `bluetooth.liken.sh/disconnect` on the
Peripheral.

Unless a user has set a timeout, a gamepad gets `DEFAULT_TIMEOUT` wherever no pod can end by that:

* A gamepad that a claim has or borrows gets it if that claim asks for it with an annotation.
* A free gamepad gets it from its connection or its release, whether somebody presses it or not.
  The relay would have to read the gamepad to know that, and no program gets its presses anyway.
"""

from __future__ import annotations

from collections.abc import Iterator

from bluezclient import Address

from ... import names
from ...kinds.conditions import seconds
from ...world import World
from ..actions import SwitchOff
from ..controllers.connected_condition import was_just_switched_off
from ..controllers.controller import Controller, controllers, is_connected, is_on_cable
from ..controllers.descriptions import is_gamepad
from .loans import loan_of
from .releases import is_claimed, released_at
from .tolerations import survives_disconnection

# After this many seconds without a press, the relay also gives a gamepad's player to another one.
DEFAULT_TIMEOUT = 3600


def switching_off(world: World) -> Iterator[SwitchOff]:
    """Yield an action to disconnect each controller that is idle, or that a user has marked.

    A user marks it with the disconnect annotation on its Peripheral. That yields an action even if
    the connection has already ended. The action then only removes the annotation.
    """
    for controller in controllers(world):
        key = controller.adapter, controller.address
        if _request(world, controller) is not None:
            yield SwitchOff(*key, is_connected=_is_requested(world, controller))
        elif is_idle(world, controller):
            yield SwitchOff(*key, idle_seconds=idle_timeout(world, controller) or DEFAULT_TIMEOUT)


def _request(world: World, controller: Controller) -> str | None:
    """Return the value of the annotation by which a user requests a disconnection, or None.

    The annotation is ignored while the cached objects may be outdated. The operator might be unable
    to remove it then, and it would end every new connection.
    """
    peripheral = world.objects.peripherals.get(controller.address)
    annotations = (peripheral.metadata.annotations if peripheral else None) or {}
    return None if world.is_stale else annotations.get(names.DISCONNECT_ANNOTATION)


def _is_requested(world: World, controller: Controller) -> bool:
    """Return whether a user has asked to end the current connection of a controller.

    If the value of the annotation is a time, the request applies only to the connection whose
    condition Connected has that transition time. Any other value applies to any connection.
    """
    request = _request(world, controller)
    if request is None or not is_connected(world, controller):
        return False
    conditions = world.objects.peripherals[controller.address].status.conditions
    times = [
        condition.last_transition_time for condition in conditions if condition.type == "Connected"
    ]
    return seconds(request) is None or request in times


def idle_timeout(world: World, controller: Controller) -> int:
    """Return after how many seconds without use the relay has to report a controller as idle.

    The result is 0 if the relay need not watch the controller.
    """
    timeout = _fixed_timeout(world, controller)
    if timeout is not None:
        return timeout
    return DEFAULT_TIMEOUT if _claims_agree(world, controller.address) else 0


def _fixed_timeout(world: World, controller: Controller) -> int | None:
    """Return the idle timeout of a controller, 0 for never, or None if its claims decide.

    The Peripheral's `spec.idleTimeoutSeconds` takes precedence over the ConfigMap, which applies
    only to gamepads. The result is 0 if the controller is not connected, is on its cable, is shared
    with the node, or has no valid Peripheral.
    """
    peripheral = world.objects.peripherals.get(controller.address)
    if peripheral is None or peripheral.problem or peripheral.spec.shared_with_node:
        return 0
    if not is_connected(world, controller) or is_on_cable(world, controller):
        return 0
    if peripheral.spec.idle_timeout_seconds is not None:
        return peripheral.spec.idle_timeout_seconds
    return world.settings.gamepad_idle_timeout if is_gamepad(world, controller.address) else 0


def _claims_agree(world: World, address: Address) -> bool:
    """Return whether a gamepad's claim asks for switching it off, and no pod would end by that.

    A claim that only watches the gamepad need not ask too. A guest follows the request that
    borrows it.
    """
    loan = loan_of(world, address)
    uses = [
        (claim, allocation)
        for claim in world.allocated or ()
        for allocation in claim.allocations
        if allocation.device == address.dashes
        or (loan and loan.request == (claim.ref.uid, allocation.request))
    ]
    known = {claim.ref.uid for claim, _ in uses}
    if any(claimed.claim.uid not in known for claimed in world.claims_on(address)):
        return False
    return any(claim.switches_off for claim, _ in uses) and all(
        (claim.switches_off or allocation.admin_access)
        and survives_disconnection(world, allocation)
        for claim, allocation in uses
    )


def _is_free(world: World, address: Address) -> bool:
    """Return whether it is certain that no claim has a device or borrows it."""
    is_known = world.allocated is not None
    return is_known and not is_claimed(world, address) and loan_of(world, address) is None


def is_idle(world: World, controller: Controller) -> bool:
    """Return whether a connected controller has been unused for its whole idle timeout.

    The relay's report that it is idle may refer to an earlier connection. So the current connection
    must also be at least as old as the timeout.
    """
    due = _idle_deadline(world, controller)
    return due is not None and world.has_reached(due)


def _idle_deadline(world: World, controller: Controller) -> float | None:
    """Return the earliest time at which a controller may be disconnected for being idle.

    The time is in seconds since the epoch. It is None if the controller has no idle timeout, or if
    the relay watches the controller and does not report it as idle.
    """
    address = controller.address
    link = world.bluez.links.get((controller.adapter, address))
    if link is None:
        return None
    if timeout := idle_timeout(world, controller):
        return link.since + timeout if world.relay_state(address).idle else None
    if _fixed_timeout(world, controller) is None and _is_free(world, address):
        released = max(released_at(world, address) or 0, world.last_lent.get(address, 0))
        return max(link.since, released) + DEFAULT_TIMEOUT
    return None


def is_paused(world: World, controller: Controller) -> bool:
    """Return whether the node must not connect a controller because it is being switched off.

    The pause begins as soon as the disconnection is due, and ends `PAUSE` seconds after it.
    """
    if was_just_switched_off(world, controller):
        return True
    return _is_requested(world, controller) or is_idle(world, controller)
