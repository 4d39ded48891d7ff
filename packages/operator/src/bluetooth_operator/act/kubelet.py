"""Prepares claims for the kubelet: decides which device nodes and mounts their containers get.

The claim's parameters are checked here and recorded in its CDI file. The desired state of the relay
is derived from these files.
"""

from __future__ import annotations

import asyncio
from collections.abc import Callable, Sequence

from bluezclient import Address, AddressError, DeviceDescription
from draplugin import Allocation, Claim, ClaimRef, Mount, Prepared, Refused
from draplugin.parameters import parameters_for

from .. import names
from ..bonds.ownership import controllers
from ..claims.classes import input_classes
from ..claims.parameters import Parameters
from ..claims.prepared import device_nodes, record
from ..kinds.reasons import Reason
from ..plan.blocking import is_untrusted
from ..plan.devices import description_of, devices
from ..plan.input_ready import sends_nothing
from ..plan.unpairing import is_being_unpaired
from ..world import World

REPLACEMENT_TIMEOUT = 5.0  # seconds; it takes a fraction of one
REPLACEMENT_INTERVAL = 0.05  # seconds


class ControllerHandler:
    """The driver's half of the kubelet plugin; `observe` returns the World at this instant.

    Calls `changed` when `awaited` may have changed.
    """

    def __init__(
        self, observe: Callable[[], World], changed: Callable[[], None] = lambda: None
    ) -> None:
        self._observe, self._changed = observe, changed
        self._refused: dict[str, frozenset[str]] = {}

    def awaited(self) -> frozenset[str]:
        """The devices of refused claims. After a restart, the kubelet soon asks for them again."""
        return frozenset[str]().union(*self._refused.values())

    async def prepare(self, claim: Claim) -> Sequence[Prepared]:
        """Return the devices of the claim, with the mirrors that exist now.

        After the last claim on a controller has ended, the relay replaces its mirrors. This waits
        until it has, so that no mirror was ever in another pod.
        """
        world = self._observe()
        end = world.now + REPLACEMENT_TIMEOUT
        while any(_is_used(world, allocation) for allocation in claim.allocations):
            if world.now > end:
                message = "The relay has not replaced the input nodes of the last claim yet."
                raise Refused(message, Reason.RELAY_ERROR)
            await asyncio.sleep(REPLACEMENT_INTERVAL)
            world = self._observe()
        try:
            prepared = [_prepare(world, claim, allocation) for allocation in claim.allocations]
        except Refused:
            self._refused[claim.uid] = frozenset(each.device for each in claim.allocations)
            self._changed()
            raise
        self._refused.pop(claim.uid, None)
        return prepared

    async def unprepare(self, ref: ClaimRef) -> None:
        """Forget a refused claim. The plugin deletes the CDI file of a prepared one."""
        self._refused.pop(ref.uid, None)


def _is_used(world: World, allocation: Allocation) -> bool:
    """Whether the mirrors of a controller still are those of claims that have ended."""
    try:
        address = Address(allocation.device)
    except AddressError:
        return False
    return not world.claims_on(address) and any(node.reserved for node in world.mirrors(address))


def _prepare(world: World, claim: Claim, allocation: Allocation) -> Prepared:
    if allocation.device.endswith(names.MEDIA_SUFFIX):
        return _media_bus(world, allocation)
    return _controller(world, claim, allocation)


def _controller(world: World, claim: Claim, allocation: Allocation) -> Prepared:
    address = _address(allocation)
    parameters = parameters_for(claim, allocation, Parameters)
    mirrors = world.mirrors(address)
    if is_being_unpaired(world, address):
        message = f"Controller {address} is being unpaired. Claim another controller."
        raise Refused(message, Reason.UNPAIRING)
    if is_untrusted(world, address) and not world.claims_on(address):
        message = f"Controller {address} is blocked. Set spec.trusted of its Peripheral to true."
        raise Refused(message, Reason.NOT_TRUSTED)
    if world.relay is None:
        message = "The relay on this node does not answer. Its pod is probably starting."
        raise Refused(message, Reason.RELAY_UNAVAILABLE)
    if not mirrors:
        raise Refused(
            f"Controller {address} has no input node on node {world.node} yet. Switch it on once"
            " while the operator runs, or claim another controller.",
            Reason.NO_INPUT_NODE,
        )
    _refuse_silent(world, address, parameters)
    if not world.taints_kept:
        _refuse_untolerated(world, allocation)
    return Prepared(
        device=allocation.device,
        pool=allocation.pool,
        requests=(allocation.request,),
        device_nodes=device_nodes(mirrors),
        annotations=record(address, parameters, mirrors),
    )


def _address(allocation: Allocation) -> Address:
    try:
        return Address(allocation.device)
    except AddressError:
        raise Refused(
            f"{allocation.device!r} is not a device of this driver.", "UnknownDevice"
        ) from None


def _refuse_silent(world: World, address: Address, parameters: Parameters) -> None:
    """Refuse a claim that would never receive an event."""
    mirrors = world.mirrors(address)
    if sends_nothing(mirrors):
        raise Refused(
            f"Controller {address} sends no events, because its HID descriptor is missing. Pair it"
            " again.",
            Reason.NO_EVENTS,
        )
    known = (description_of(each) for each in controllers(world) if each.address == address)
    present = input_classes(
        (mirror.snapshot for mirror in mirrors), next(known, DeviceDescription())
    )
    if parameters.inputs is not None and parameters.inputs.isdisjoint(present):
        wanted = ", ".join(sorted(parameters.inputs))
        raise Refused(
            f"inputs: controller {address} has none of these classes: {wanted}. It has:"
            f" {', '.join(present) or 'none'}.",
            "NoMatchingInput",
        )


def _refuse_untolerated(world: World, allocation: Allocation) -> None:
    """Refuse a device with a taint that the claim does not tolerate.

    The scheduler does that, unless the API server drops taints, as 1.33 to 1.35 do by default.
    """
    device = next((dev for dev in devices(world) if dev.name == allocation.device), None)
    for taint in device.taints if device else ():
        if not allocation.tolerates(taint):
            raise Refused(
                f"{allocation.device} is tainted {taint.key}:{taint.effect}, which this claim does"
                " not tolerate. Switch the controller on, or add a toleration to the claim.",
                "TaintNotTolerated",
            )


def _media_bus(world: World, allocation: Allocation) -> Prepared:
    if allocation.device not in {device.name for device in devices(world)}:
        message = f"Node {world.node} has no radio for {allocation.device!r}."
        raise Refused(message, Reason.NO_ADAPTER)
    return Prepared(
        device=allocation.device,
        pool=allocation.pool,
        requests=(allocation.request,),
        mounts=(Mount(host_path=names.BUS_DIRECTORY, container_path=names.BUS_DIRECTORY),),
        env={"DBUS_SYSTEM_BUS_ADDRESS": f"unix:path={names.BUS_SOCKET}"},
    )
