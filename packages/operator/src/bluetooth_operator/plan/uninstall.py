"""Distinguishes the deletion of a Peripheral by a user from the deletion of its whole kind.

A user deletes a Peripheral to unpair the device. When the CustomResourceDefinition is deleted, the
API server deletes all its objects too. Both deletions look the same on the object. But during an
uninstall no device may be unpaired, and the finalizers must be removed at once, because the
operator is about to end.

The API server marks the definition as deleted before it deletes the objects. So the operator reads
the definitions after it has seen the deletion of an object, and only then acts on that deletion.
"""

from __future__ import annotations

from collections.abc import Iterator

from .. import names
from ..kinds.resources import ADAPTERS, PERIPHERALS
from ..world import World
from .actions import Action, CheckUninstall, RemoveFinalizer


def check(world: World) -> Iterator[CheckUninstall]:
    """Yield an action that reads whether the operator is being uninstalled, if a check is due.

    A check is due when an Adapter or a Peripheral has been deleted since the last check. During an
    uninstall it is repeated.
    """
    metadata = [
        *(adapter.metadata for adapter in world.objects.adapters.values()),
        *(peripheral.metadata for peripheral in world.objects.peripherals.values()),
    ]
    deleted = frozenset(known.uid for known in metadata if known.deleting)
    if world.uninstall.active or not deleted <= world.uninstall.checked:
        yield CheckUninstall(deleted)


def uninstall(world: World) -> Iterator[Action]:
    """Yield the actions for an uninstall: remove the finalizer of every Adapter and Peripheral.

    This includes the objects of other nodes, whose operators may have ended already. The check
    whether the uninstall is still going on is repeated too.
    """
    yield from check(world)
    for resource, objects, finalizer in (
        (ADAPTERS, world.objects.adapters.values(), names.ADAPTER_FINALIZER),
        (PERIPHERALS, world.objects.peripherals.values(), names.PERIPHERAL_FINALIZER),
    ):
        for known in objects:
            if known.metadata.has_finalizer(finalizer):
                yield RemoveFinalizer(resource, known.metadata, finalizer)
