"""The status and the spec of an Adapter, and its deletion."""

from __future__ import annotations

from dataclasses import replace
from typing import Any

import pytest
from bluetooth_operator.kinds.ledger import Ledger
from bluetooth_operator.kinds.resources import ADAPTERS
from bluetooth_operator.plan.actions import (
    Adopt,
    RemoveFinalizer,
    SetAdapterAlias,
    SetPairable,
    SetPowered,
    WriteStatus,
)
from bluetooth_operator.plan.gone_nodes import leader
from bluetooth_operator.plan.plan import plan
from bluetooth_operator.plan.radios.adapters import READ_BLOCKS_EVERY, adapters

FINALIZER = "bluetooth.liken.sh/adapter-present"


def calls(world: Any) -> list[Any]:
    """What is done beside writing the status."""
    return [action for action in adapters(world) if not isinstance(action, WriteStatus)]


def statuses(world: Any) -> list[Any]:
    return [action.status for action in adapters(world) if isinstance(action, WriteStatus)]


def conditions(world: Any) -> list[tuple[str, str, str]]:
    (status,) = statuses(world)
    return [(found.type, found.status, found.reason) for found in status.conditions]


def test_an_adapter_is_created_for_a_radio_without_one(build: Any) -> None:
    world = build.world(cluster=build.cluster(adapters=[]))
    assert list(adapters(world)) == [Adopt(ADAPTERS, "04-4a-69-66-92-27", FINALIZER)]


ROWS: dict[str, tuple[dict[str, Any], dict[str, Any], tuple[str, str]]] = {
    "powered": ({}, {}, ("True", "Powered")),
    "unplugged": ({"adapter": None}, {}, ("False", "AdapterRemoved")),
    "bluetoothd is unavailable": ({"available": False}, {}, ("False", "BluetoothUnavailable")),
    "a malformed spec": ({}, {"alias": 7}, ("False", "InvalidSpec")),
}


@pytest.mark.parametrize(("facts", "spec", "expected"), ROWS.values(), ids=ROWS)
def test_ready(build: Any, facts: dict[str, Any], spec: dict[str, Any], expected: Any) -> None:
    adapter = {**build.adapter_object(), "spec": spec}
    world = build.world(cluster=build.cluster(adapters=[adapter]), **facts)
    assert conditions(world) == [("Ready", *expected)]


def test_a_radio_that_is_off_is_switched_on(build: Any) -> None:
    world = build.world(adapter=build.radio(powered=False))
    assert calls(world) == [SetPowered(build.radio_address, True)]
    assert statuses(world) == [], "each start of the pod would report a problem"
    failed = replace(world, failures={SetPowered(build.radio_address, True).target: "Busy"})
    assert conditions(failed) == [("Ready", "False", "AdapterPoweredOff")]


OFF: dict[str, tuple[dict[str, Any], bool]] = {
    "its bonds are loaded": ({}, True),
    "a stored bond is not loaded": ({"ledger": Ledger(), "device": None}, False),
    "a foreign bond is not blocked": ({"owned": False}, False),
    "an untrusted device is not blocked": ({"trusted": False}, False),
}


@pytest.mark.parametrize(("facts", "expected"), OFF.values(), ids=OFF)
def test_a_radio_is_switched_on_only_when_it_accepts_the_right_devices(
    build: Any, facts: dict[str, Any], expected: bool
) -> None:
    facts = {"device": build.pad(connected=False), **facts}
    peripheral = build.peripheral_object(trusted=facts.pop("trusted", True))
    cluster = build.cluster(peripherals=[peripheral], bonds=[build.stored()])
    cluster = cluster if facts.pop("owned", True) else build.cluster(peripherals=[])
    world = build.world(adapter=build.radio(powered=False), cluster=cluster, **facts)
    assert (SetPowered(build.radio_address, True) in calls(world)) == expected


def test_a_radio_that_rfkill_blocks_is_not_switched_on(build: Any) -> None:
    world = build.world(adapter=build.radio(powered=False, power_state="off-blocked"))
    assert calls(world) == []
    assert conditions(world) == [("Ready", "False", "AdapterBlocked")]
    assert plan(world).next_deadline == world.now + READ_BLOCKS_EVERY


def test_a_radio_is_pairable_only_while_a_window_pairs(build: Any) -> None:
    radio = build.radio(pairable=True)
    assert calls(build.world(adapter=radio)) == [SetPairable(build.radio_address, False)]
    pairing = build.window(approved=build.pad_address)
    assert calls(build.world(adapter=radio, windows=pairing)) == []


def test_the_alias_of_the_spec_is_set_on_the_radio(build: Any) -> None:
    adapter = {**build.adapter_object(), "spec": {"alias": "arcade"}}
    world = build.world(cluster=build.cluster(adapters=[adapter]))
    assert calls(world) == [SetAdapterAlias(build.radio_address, "arcade")]


def deleted(build: Any) -> Any:
    adapter = build.adapter_object()
    adapter["metadata"]["deletionTimestamp"] = "2027-01-15T08:00:00Z"
    return build.cluster(adapters=[adapter])


def test_deleting_a_radio_that_is_plugged_in_is_refused(build: Any) -> None:
    world = build.world(cluster=deleted(build))
    assert conditions(world)[1] == ("DeletionRefused", "True", "AdapterPresent")
    assert calls(world) == []


def test_deleting_a_radio_that_is_gone_removes_its_finalizer(build: Any) -> None:
    world = build.world(adapter=None, cluster=deleted(build))
    metadata = world.objects.adapters[build.radio_address].metadata
    assert calls(world) == [RemoveFinalizer(ADAPTERS, metadata, FINALIZER)]


NODES: dict[str, frozenset[str]] = {"node-1": frozenset(), "node-2": frozenset()}
OTHER_NODE: dict[str, tuple[dict[str, Any], Any, bool]] = {
    "served there": ({}, NODES, False),
    "served there, by an operator that is not known yet": ({}, None, False),
    "unplugged there": (
        {"conditions": [{"type": "Ready", "status": "False", "reason": "AdapterRemoved"}]},
        NODES, True,
    ),
    "its operator is gone": (
        {"conditions": [{"type": "Ready", "status": "False", "reason": "OperatorGone"}]},
        None, True,
    ),
}  # fmt: skip


@pytest.mark.parametrize(("status", "operators", "serving"), OTHER_NODE.values(), ids=OTHER_NODE)
def test_a_radio_whose_address_is_on_another_node(
    build: Any, status: Any, operators: Any, serving: bool
) -> None:
    """Either it is switched off and nothing is written, or this node serves it."""
    adapter = build.adapter_object(node="node-2", **status)
    world = build.world(cluster=build.cluster(adapters=[adapter]), operators=operators)
    if serving:
        assert [status.node for status in statuses(world)] == ["node-1"]
        assert calls(world) == []
    else:
        assert list(adapters(world)) == [SetPowered(build.radio_address, False)]


def test_the_adapter_names_the_other_radios_with_its_address(build: Any) -> None:
    radios = frozenset({build.radio_address})
    operators = {"node-1": radios, "node-2": radios, "node-3": frozenset()}
    (note,) = leader(build.world(operators=operators))
    adapter = build.adapter_object()
    adapter["metadata"]["annotations"] = {note.name: note.value}
    cluster = build.cluster(adapters=[adapter])
    assert conditions(build.world(cluster=cluster))[1] == ("AddressInUse", "True", "AddressInUse")
    assert list(leader(build.world(cluster=cluster, operators=operators))) == []
    (note,) = leader(build.world(cluster=cluster, operators={"node-1": radios}))
    assert note.value is None


@pytest.mark.parametrize(("node", "reason"), [("node-2", "OperatorGone"), ("", "AdapterRemoved")])
def test_only_the_leader_reports_a_radio_that_no_operator_serves(
    build: Any, node: str, reason: str
) -> None:
    """An Adapter from a backup has no node."""
    known = build.cluster(adapters=[build.adapter_object(node=node)], peripherals=[])
    world = build.world(adapter=None, cluster=known, operators={"node-1": frozenset()})
    (guarded,) = plan(world).actions
    assert [(c.status, c.reason) for c in guarded.action.status.conditions] == [("False", reason)]
    assert plan(replace(world, operators=None)).actions == ()


def test_an_unchanged_status_is_not_written_again(build: Any) -> None:
    world = build.world()
    (action,) = adapters(world)
    assert isinstance(action, WriteStatus)
    settled = build.with_status(world.cluster, action.status)
    assert list(adapters(build.world(cluster=settled))) == []


def test_the_status_shows_the_name_that_the_radio_has_and_not_the_desired_name(build):
    cluster = build.cluster(adapters=[build.adapter_object() | {"spec": {"alias": "Nintendo"}}])
    (status,) = statuses(build.world(cluster=cluster, adapter=build.radio(alias="BlueZ")))
    assert status.alias == "BlueZ"
