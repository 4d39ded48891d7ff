"""Collects a controller's snapshots, each of which describes the capabilities of one input node.

The Secret of a device stores its snapshots beside its key.
"""

from __future__ import annotations

from collections import Counter
from collections.abc import Iterable

from uinputrelay import MAX_NODES, Snapshot

from ...world import World
from .controller import Controller


def snapshots_of(world: World, controller: Controller) -> tuple[Snapshot, ...]:
    """Return a snapshot (a description of the keys and axes) of each of a controller's input nodes.

    The snapshots that are stored in the controller's Secret come first, followed by any others that
    the relay reports. An input node that the controller no longer has, for example after a firmware
    update, is left out. If both sources have a snapshot, the relay's version is used, because the
    relay adds the rest positions of the axes when it has found them.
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
    """Return the snapshots keyed by their fingerprint and their index among equal fingerprints.

    The index is needed because a device can have several identical input nodes.
    """
    count: Counter[str] = Counter()
    numbered = {}
    for snapshot in snapshots:
        numbered[snapshot.fingerprint, count[snapshot.fingerprint]] = snapshot
        count[snapshot.fingerprint] += 1
    return numbered
