"""The descriptions of a device's input nodes, which its Secret keeps beside the key."""

from __future__ import annotations

from collections import Counter
from collections.abc import Iterable

from uinputrelay import Snapshot
from uinputrelay.model import MAX_NODES

from ...world import World
from .controller import Controller


def snapshots_of(world: World, controller: Controller) -> tuple[Snapshot, ...]:
    """The controller's input nodes: those stored with its bond, then those that were added.

    Those that the controller no longer has are left out, as after a firmware update. The relay adds
    the rest positions of the axes to a snapshot when it has found them.
    """
    nodes = [
        node
        for node in world.relay_state(controller.address).nodes
        if node.path is not None or node.replaced
    ]
    reported = _numbered(node.snapshot for node in nodes)
    replaced = {key for key, node in zip(reported, nodes, strict=True) if node.replaced}
    known = {**_numbered(controller.stored.snapshots if controller.stored else ()), **reported}
    return tuple(snapshot for key, snapshot in known.items() if key not in replaced)[:MAX_NODES]


def _numbered(snapshots: Iterable[Snapshot]) -> dict[tuple[str, int], Snapshot]:
    """Snapshots by fingerprint and number, because a device can have identical input nodes."""
    count: Counter[str] = Counter()
    numbered = {}
    for snapshot in snapshots:
        numbered[snapshot.fingerprint, count[snapshot.fingerprint]] = snapshot
        count[snapshot.fingerprint] += 1
    return numbered
