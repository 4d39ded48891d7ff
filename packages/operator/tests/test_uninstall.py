"""Deleting the CustomResourceDefinitions releases all objects and unpairs no device."""

from __future__ import annotations

from typing import Any
from unittest.mock import ANY

import pytest
from bluetooth_operator.kinds.resources import ADAPTERS, PERIPHERALS
from bluetooth_operator.plan.actions import (
    CheckUninstall,
    RemoveFinalizer,
    SetTrusted,
    WriteStatus,
)
from bluetooth_operator.plan.plan import plan
from bluetooth_operator.world import Uninstall

RELEASE_ADAPTER = RemoveFinalizer(ADAPTERS, ANY, "bluetooth.liken.sh/adapter-present")
RELEASE_PERIPHERAL = RemoveFinalizer(PERIPHERALS, ANY, "bluetooth.liken.sh/unpair")
PERIPHERAL = frozenset({"uid-peripheral"})
CHECK = CheckUninstall(PERIPHERAL)


def actions(build: Any, uninstall: Uninstall, *, deleting: bool = True) -> list[Any]:
    """What is done about a connected pad, beside writing the status."""
    peripheral = build.peripheral_object(deleting=deleting)
    cluster = build.cluster(peripherals=[peripheral], bonds=[build.stored(build.pad_node)])
    world = build.world(device=build.pad(), cluster=cluster, uninstall=uninstall)
    return [action for action in plan(world).actions if not isinstance(action, WriteStatus)]


ROWS: dict[str, tuple[bool, Uninstall, Any]] = {
    "nothing is deleted": (False, Uninstall(), []),
    "a deletion, and nothing was read since": (True, Uninstall(), [CHECK]),
    "another object was deleted before": (True, Uninstall(frozenset({"uid-other"})), [CHECK]),
    "a deletion by a user": (True, Uninstall(PERIPHERAL), [SetTrusted]),
    "an uninstallation": (
        True, Uninstall(PERIPHERAL, active=True), [CHECK, RELEASE_ADAPTER, RELEASE_PERIPHERAL],
    ),
    "an uninstallation that has not reached the pad": (
        False, Uninstall(active=True),
        [CheckUninstall(frozenset()), RELEASE_ADAPTER, RELEASE_PERIPHERAL],
    ),
}  # fmt: skip


@pytest.mark.parametrize(("deleting", "uninstall", "expected"), ROWS.values(), ids=ROWS)
def test_only_the_deletion_by_a_user_unpairs(
    build: Any, deleting: bool, uninstall: Uninstall, expected: list[Any]
) -> None:
    found = actions(build, uninstall, deleting=deleting)
    if expected == [SetTrusted]:
        found = [type(action) for action in found]
    assert found == expected


def test_no_object_is_created_during_an_uninstallation(build: Any) -> None:
    """Otherwise it would not end: the API server waits until the kinds have no objects."""
    cluster = build.cluster(adapters=[], peripherals=[], bonds=[build.stored()])
    active = Uninstall(active=True)
    world = build.world(device=build.pad(), cluster=cluster, uninstall=active)
    assert plan(world).actions == (CheckUninstall(frozenset()),)


def test_pods_keep_their_devices_during_an_uninstallation(build: Any) -> None:
    decided = plan(build.world(device=build.pad(), uninstall=Uninstall(active=True)))
    assert (decided.devices, decided.relay) == (None, None)
