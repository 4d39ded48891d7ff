"""Distinguishes the deletion of a Peripheral by a user from the deletion of its whole kind.

A user deletes a Peripheral to unpair the device. When the CustomResourceDefinition is deleted, the
API server deletes all its objects too. They look the same, but then no device may be unpaired, and
the objects must be released at once, because the operator is about to end. The API server marks the
definition before the objects, so the definition is read after the deletion of an object is seen.
"""

from __future__ import annotations

from collections.abc import Iterator

from .. import names
from ..kinds.resources import ADAPTERS, PERIPHERALS
from ..world import World
from .actions import Action, CheckUninstall, RemoveFinalizer


def check(world: World) -> Iterator[CheckUninstall]:
    """Read the definitions if an object was deleted since, and repeatedly during an uninstall."""
    metadata = [
        *(adapter.metadata for adapter in world.objects.adapters.values()),
        *(peripheral.metadata for peripheral in world.objects.peripherals.values()),
    ]
    deleted = frozenset(known.uid for known in metadata if known.deleting)
    if world.uninstall.active or not deleted <= world.uninstall.checked:
        yield CheckUninstall(deleted)


def uninstall(world: World) -> Iterator[Action]:
    """Release all objects. Objects of other nodes too, whose operators may have ended already."""
    yield from check(world)
    for resource, objects, finalizer in (
        (ADAPTERS, world.objects.adapters.values(), names.ADAPTER_FINALIZER),
        (PERIPHERALS, world.objects.peripherals.values(), names.PERIPHERAL_FINALIZER),
    ):
        for known in objects:
            if known.metadata.has_finalizer(finalizer):
                yield RemoveFinalizer(resource, known.metadata, finalizer)
