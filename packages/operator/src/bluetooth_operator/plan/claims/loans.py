"""Derives which free gamepads are lent to running claims, and why the others are not.

A free gamepad plays as a *guest* in the one running claim to which the scheduler could have given
it, if that claim asks for guests. For example, a game has the only gamepad of a household, and its
battery runs out. A newly paired gamepad then feeds the same mirror, and the game goes on. The guest
stays free for the scheduler, and any claim that gets it ends the loan.

A loan does not depend on the mirrors that the relay reports, so it outlasts a restart of the relay.
While the operator lacks current facts from the API server, as just after its own start, it begins
no loan. It continues the loan in `status.guest`, unless a fact that it does know forbids that.
"""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from dataclasses import dataclass, replace

from bluezclient import Address
from draplugin import ClaimRef
from uinputrelay import MAX_PERIPHERALS, Snapshot, can_exchange

from ...claims.input_classes import node_classes
from ...claims.input_kind import GAMEPAD
from ...claims.parameters import Lights, Parameters
from ...claims.prepared import PreparedController
from ...kinds.reasons import Reason
from ...world import World, derived
from ..controllers.controller import Controller, controllers
from ..controllers.descriptions import is_gamepad
from ..controllers.snapshots import snapshots_of
from .device_limit import relayed_devices
from .eligibility import most_helpful, why_ineligible
from .readers import reservation_command, reserved_for
from .refusal import Refusal
from .releases import is_claimed, released_at
from .resource_slice import device_of
from .seats import Request, seats_by_request
from .selectors import Matcher

# For this many seconds after its own claim has ended, a gamepad is not lent, because its program
# may be restarting.
PAUSE = 60.0
_JOYSTICK = "joystick"
_BY_RESTART = "The program can claim it at a restart, which ends the running game."


@dataclass(frozen=True, slots=True)
class Loan:
    """The loan of one gamepad to one request of a prepared claim."""

    claim: ClaimRef
    request: Request
    # The claim's parameters for the guest: only its buttons and sticks, and no lights of its own.
    parameters: Parameters
    # The index of the only input node that is forwarded, among the snapshots of the gamepad.
    node: int


def loan_of(world: World, address: Address) -> Loan | None:
    """Return the loan of a device, or None if it is not lent."""
    verdict = verdicts(world).get(address)
    return verdict if isinstance(verdict, Loan) else None


def is_used_by_pod(world: World, address: Address) -> bool:
    """Return whether a device is in a prepared claim, or is lent to one."""
    return bool(world.claims_on(address) or loan_of(world, address))


@derived
def verdicts(world: World) -> Mapping[Address, Loan | Refusal]:
    """Return the loan of each free gamepad, or why it has none; empty if no claim takes guests."""
    if not _hosts(world):
        return {}
    free = [
        controller
        for controller in controllers(world)
        if is_gamepad(world, controller.address) and not is_claimed(world, controller.address)
    ]
    return {controller.address: _verdict(world, controller, len(free)) for controller in free}


@derived
def _hosts(world: World) -> Mapping[Request, PreparedController]:
    """Return one claimed gamepad of each request that takes guests and reads a gamepad's input."""
    return {
        Request(claimed.claim.uid, claimed.group): claimed
        for claimed in world.prepared
        if claimed.guest_options and _JOYSTICK in (claimed.parameters.inputs or {_JOYSTICK})
    }


def _verdict(world: World, controller: Controller, free_gamepads: int) -> Loan | Refusal:
    address = controller.address
    if refusal := _why_unavailable(world, controller):
        return refusal
    node = _lent_node(snapshots_of(world, controller))
    if node is None:
        return Refusal(
            Reason.UNAVAILABLE,
            "The gamepad is never lent, because it has no device file with only a gamepad's"
            f" controls, and without keys for typing. {_BY_RESTART}",
        )
    requests = _permitted(world, address)
    if not isinstance(requests, Refusal):
        requests = _accepting(world, controller, requests, free_gamepads)
    if isinstance(requests, Refusal):
        return requests
    loan = _loan(world, controller, requests, node)
    if isinstance(loan, Refusal):
        return loan
    refusal = _why_contested(world, address, requests, loan)
    return refusal or _why_not_yet(world, address, loan.claim) or loan


def _why_unavailable(world: World, controller: Controller) -> Refusal | None:
    """Return why a gamepad is lent to no claim at all, or None."""
    if not world.lends_gamepads:
        message = "The gamepad is not lent, because an administrator has switched guests off."
        return Refusal(Reason.DISABLED, f"{message} {_BY_RESTART}")
    peripheral = world.objects.peripherals.get(controller.address)
    if peripheral is None or peripheral.adapter != controller.adapter:
        return Refusal(Reason.PENDING, "The operator has not read the gamepad's Peripheral yet.")
    message = ""
    if peripheral.metadata.deleting:
        message = "The gamepad is being unpaired."
    elif peripheral.problem:
        message = f"The Peripheral is invalid: {peripheral.problem}. Correct this field."
    elif not peripheral.spec.trusted:
        message = "The gamepad is blocked. Unblock it to play with it."
    elif peripheral.spec.shared_with_node:
        message = (
            "The gamepad is shared with the node. Set spec.sharedWithNode to false to lend it."
        )
    elif controller.address not in relayed_devices(world):
        message = f"The node has more than {MAX_PERIPHERALS} devices. Unpair some of them."
    if message:
        return Refusal(Reason.UNAVAILABLE, message)
    if not snapshots_of(world, controller):
        return Refusal(
            Reason.PENDING, "The gamepad's buttons are not known yet. Switch it on if it is off."
        )
    return None


def _lent_node(snapshots: Sequence[Snapshot]) -> int | None:
    """Return the index of the first input node that has a gamepad's controls and cannot type."""
    for index, snapshot in enumerate(snapshots):
        if _JOYSTICK in node_classes(snapshot, GAMEPAD) and not snapshot.can_type:
            return index
    return None


def _permitted(world: World, address: Address) -> list[Request] | Refusal:
    """Return the requests of the namespaces that may get a gamepad, or why there is none."""
    owner = reserved_for(world, address)
    hosts = _hosts(world)
    if requests := [found for found in hosts if owner in ("", hosts[found].claim.namespace)]:
        return requests
    namespace = min(host.claim.namespace for host in hosts.values())
    return Refusal(
        Reason.RESERVED,
        f"The gamepad is reserved for the namespace {owner}, where no claim takes guests. To hand"
        f" it over to the namespace {namespace}, run: {reservation_command(address, namespace)}",
    )


def _why_contested(
    world: World, address: Address, requests: list[Request], loan: Loan
) -> Refusal | None:
    """Return why a loan would favour one of several programs, or None.

    `requests` are all requests that accept the gamepad. No ResourceQuota counts a guest, so a
    namespace must not borrow the gamepads that another namespace may need.
    """
    namespaces = _namespaces_with_gamepads(world)
    if len(namespaces) > 1 and not reserved_for(world, address):
        namespace = loan.claim.namespace
        return Refusal(
            Reason.SEVERAL_NAMESPACES,
            f"The gamepad cannot join a game, because programs in several namespaces have gamepads"
            f" on node {world.node}: {', '.join(namespaces)}. To reserve it for the game in"
            f" {namespace}, run: {reservation_command(address, namespace)}",
        )
    if len({request.uid for request in requests}) > 1:
        claims = sorted({str(_hosts(world)[request].claim) for request in requests})
        return Refusal(
            Reason.SEVERAL_CLAIMS,
            f"Several claims would take the gamepad, so none gets it: {', '.join(claims)}. End all"
            " but one of their programs, or restart one so that it can claim the gamepad.",
        )
    return None


@derived
def _namespaces_with_gamepads(world: World) -> Sequence[str]:
    """Return the sorted namespaces whose claims have a gamepad of this node, or take guests."""
    gamepads = {pad.address.dashes for pad in controllers(world) if is_gamepad(world, pad.address)}
    claims = [host.claim for host in _hosts(world).values()]
    claims += (claimed.claim for claimed in world.prepared if claimed.address.dashes in gamepads)
    for claim in world.allocated or ():
        if any(allocation.device in gamepads for allocation in claim.allocations):
            claims.append(claim.ref)
    return sorted({claim.namespace for claim in claims})


def _accepting(
    world: World, controller: Controller, requests: list[Request], free_gamepads: int
) -> list[Request] | Refusal:
    """Return the requests that accept a gamepad, or why there is none."""
    hosts = _hosts(world)
    if not world.policies.are_listed:
        # A class or a rule that is not listed yet may be what excludes a second claim.
        address = controller.address
        requests = [found for found in requests if _was_lent(world, address, hosts[found].claim)]
        if not requests:
            return _awaiting_facts(world)
    device = device_of(world, controller)
    matcher = Matcher(device, free_gamepads)
    refusals = {found: why_ineligible(world, hosts[found], device, matcher) for found in requests}
    accepting = sorted(request for request in requests if refusals[request] is None)
    if matcher.has_skipped:
        return Refusal(
            Reason.NOT_SELECTED,
            "Together, the selectors of the claims that take guests are too costly for the operator"
            " to evaluate. Simplify them, or restart the program so that it can claim the gamepad.",
        )
    return accepting or most_helpful([refusal for refusal in refusals.values() if refusal])


def _loan(
    world: World, controller: Controller, requests: list[Request], node: int
) -> Loan | Refusal:
    """Return a loan to the first of these requests with a mirror that the gamepad can feed."""
    gamepad = snapshots_of(world, controller)[node]
    seats = seats_by_request(world)
    for request in requests:
        models = (
            _gamepad_node(world, seat.model or seat.address) for seat in seats.get(request, ())
        )
        if any(model and can_exchange(gamepad, model) for model in models):
            host = _hosts(world)[request]
            parameters = replace(host.parameters, inputs=frozenset({_JOYSTICK}), lights=Lights())
            return Loan(host.claim, request, parameters, node)
    claim = _hosts(world)[requests[0]].claim
    if not any(request in seats for request in requests):
        return Refusal(
            Reason.UNAVAILABLE,
            f"No guest can take a player of claim {claim} while another claim watches its gamepads,"
            " or while their input is withheld. End that claim, or look at their Peripherals.",
        )
    return Refusal(
        Reason.OTHER_MODEL,
        f"The gamepad's buttons cannot be translated to those of the gamepads in claim {claim}."
        f" {_BY_RESTART}",
    )


@derived
def _gamepad_node(world: World, address: Address, /) -> Snapshot | None:
    """Return the input node with the buttons and sticks of a claimed gamepad, if it is known."""
    found = (controller for controller in controllers(world) if controller.address == address)
    snapshots = (snapshot for controller in found for snapshot in snapshots_of(world, controller))
    return next((node for node in snapshots if _JOYSTICK in node_classes(node, GAMEPAD)), None)


def _why_not_yet(world: World, address: Address, claim: ClaimRef) -> Refusal | None:
    """Return why a loan that is permitted has to wait, or None."""
    released = released_at(world, address)
    # A release far in the future only shows that the node's clock was set back.
    is_past = released is not None and world.has_reached(released - PAUSE)
    if released is not None and is_past and not world.has_reached(released + PAUSE):
        return Refusal(
            Reason.RECENTLY_CLAIMED,
            "The gamepad's own claim has just ended, and its program may be restarting. Wait a"
            " minute.",
        )
    is_informed = world.policies.are_current and world.allocated is not None and not world.is_stale
    return None if is_informed or _was_lent(world, address, claim) else _awaiting_facts(world)


def _was_lent(world: World, address: Address, claim: ClaimRef) -> bool:
    """Return whether the status of a gamepad's Peripheral shows a loan to this claim."""
    guest = world.objects.peripherals[address].status.guest
    return guest is not None and guest.claim == str(claim)


def _awaiting_facts(world: World) -> Refusal:
    message = "The operator is reading the cluster's claims, DeviceClasses and DeviceTaintRules."
    if problem := world.policies.problem:
        message += f" That keeps failing: {problem}"
    return Refusal(Reason.PENDING, message)
