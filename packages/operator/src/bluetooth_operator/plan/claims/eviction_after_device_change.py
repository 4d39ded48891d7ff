"""Updates CDI files and explains evictions when a claimed controller's device files have changed.

Pods read a controller through mirrors, which are virtual input devices. These change, for example,
when a firmware update gives a controller other input nodes. A running container keeps its old
device nodes, so the taint node-moved evicts its pod. If a container of the pod is restarted before
the eviction, it is created from the claim's CDI file. So the operator also writes the new mirrors
into that file.
"""

from __future__ import annotations

from collections.abc import Iterator, Sequence

from bluezclient import Address
from uinputrelay import NodeState

from ...claims.delivery import joysticks
from ...claims.parameters import HIDRAW
from ...claims.prepared import PreparedController, delivered
from ...world import World
from ..actions import UpdateClaimNodes
from ..controllers.descriptions import input_kind_of

# If the pod of a Deployment is deleted, its successor starts before the old pod has released its
# controllers.
HOW_TO_RESTART = (
    "Use kubectl rollout restart for a Deployment or a StatefulSet, and delete only a pod without"
    " an owner."
)


def claims_to_update(world: World) -> Iterator[UpdateClaimNodes]:
    """Yield an action that rewrites a claim's CDI file, for each controller with old nodes in it.

    The file then lists the controller's current virtual input devices, so that a restarted
    container gets working device files.
    """
    for claimed in world.prepared:
        mirrors = world.mirrors(claimed.address)
        hidraw = world.hidraw(claimed.address)
        vacant = tuple((player.address, world.mirrors(player.address)) for player in claimed.vacant)
        is_outdated = claimed.outdated(mirrors, hidraw) or any(
            player.outdated(_vacant_mirrors(world, claimed, player)) for player in claimed.vacant
        )
        if mirrors and is_outdated:
            why = _why_moved(world, claimed.address, [claimed])
            kind = input_kind_of(world, claimed.address)
            yield UpdateClaimNodes(
                claimed, mirrors, why, kind, world.taints_supported, hidraw, vacant
            )


def reason_to_evict(world: World, address: Address) -> str:
    """Return a message that says why the pods that use a controller must be evicted, or "".

    The controller gets the taint node-moved if the result is not empty. The possible causes are
    that the mirrors have changed since a claim was prepared, that a CDI file or the record in it
    cannot be read, and that liken's Go operator has prepared the claim.
    """
    prepared_claims = world.claims_on(address)
    end = "the pod is evicted" if world.taints_supported else "its pod has to be restarted"
    if file := world.foreign_files.get(address.dashes):
        return f"The Go operator has given the device to a claim in {file}, so {end}."
    if world.corrupt_files and not prepared_claims:
        # The claim in the unreadable file may contain any controller that is in no other claim. No
        # claim is prepared while that file exists.
        return (
            f"{world.corrupt_files[0]} on node {world.node} cannot be read. If its claim has this"
            f" device, {end}. No other claim is prepared until that pod is gone."
        )
    moved = [claimed for claimed in prepared_claims if _has_moved(world, claimed)]
    if not moved:
        return ""
    claims = ", ".join(sorted(str(prepared.claim) for prepared in moved))
    if problem := next((claimed.problem for claimed in moved if claimed.problem), ""):
        why = f"The record of a claim cannot be read: {problem}."
        fate = "are evicted"
    else:
        why = _why_moved(world, address, moved)
        fate = "have the old device files and are evicted"
    if not world.taints_supported:
        return f"{why} The pods with these claims have to end: {claims}. {HOW_TO_RESTART}"
    return f"{why} Pods with these claims {fate}: {claims}."


def _has_moved(world: World, claimed: PreparedController) -> bool:
    """Return whether a claim has an old device file of a controller or of its vacant players."""
    return claimed.moved(world.mirrors(claimed.address), world.hidraw(claimed.address)) or any(
        player.moved(_vacant_mirrors(world, claimed, player)) for player in claimed.vacant
    )


def _vacant_mirrors(
    world: World, model: PreparedController, player: PreparedController
) -> list[NodeState]:
    """Return the mirrors of a vacant player that its claim gets."""
    return joysticks(world.mirrors(player.address), input_kind_of(world, model.address))


def _why_moved(world: World, address: Address, moved: Sequence[PreparedController]) -> str:
    """Return a sentence that says why the device files that these claims got are no longer valid.

    Either only their hidraw device is gone, or the relay has created the same virtual input devices
    again, or the controller's own input nodes have changed.
    """
    mirrors = world.mirrors(address)
    nodes = [node for claimed in moved for node in claimed.nodes if node.fingerprint != HIDRAW]
    present = set(map(delivered, mirrors))
    hidraw = world.relay_state(address).hidraw
    if hidraw and hidraw.error and all(node.is_among(present) for node in nodes):
        return f"The hidraw device is gone: {hidraw.error}."
    if {node.fingerprint for node in nodes} <= {node.fingerprint for node in present}:
        return "The relay had to create the device files again."
    return "The device has other buttons or axes now, as after a firmware update or a remapped key."
