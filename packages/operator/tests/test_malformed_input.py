"""No input makes a plan fail, and a malformed object affects no other object."""

from __future__ import annotations

import json
from collections.abc import Mapping
from contextlib import suppress
from dataclasses import replace
from pathlib import Path
from typing import Any

import pytest
from bluetooth_operator import names
from bluetooth_operator.claims.prepared import prepared_controllers
from bluetooth_operator.kinds.adapter import Adapter
from bluetooth_operator.kinds.bond_secret import parse_secret
from bluetooth_operator.kinds.json_conversion import MalformedObject, render
from bluetooth_operator.kinds.pairing_request import PairingRequest
from bluetooth_operator.kinds.peripheral import Peripheral
from bluetooth_operator.plan.actions import WriteStatus
from bluetooth_operator.plan.plan import Plan, plan
from bluetooth_operator.world import Cluster, World
from draplugin.driver.cdi import Store
from hypothesis import HealthCheck, given, settings
from hypothesis import strategies as st
from uinputrelay import DesiredState

PAD = "a0-ab-51-33-b7-12"


def typed(parse: Any, objects: list[Any]) -> list[Any]:
    """The objects as the operator reads them from a reflector."""
    values = []
    for raw in objects:
        with suppress(MalformedObject):
            values.append(parse(raw))
    return values


def cluster_of(
    adapters: list[Any], peripherals: list[Any], requests: list[Any], secrets: list[Any]
) -> Cluster:
    return Cluster(
        adapters={adapter.address: adapter for adapter in typed(Adapter.parse, adapters)},
        peripherals={known.address: known for known in typed(Peripheral.parse, peripherals)},
        requests=tuple(typed(PairingRequest.parse, requests)),
        bonds={bond.device: bond for bond in typed(parse_secret, secrets)},
    )


def check(decided: Plan) -> None:
    """Every part of the plan is one that its receiver accepts."""
    assert decided.relay is not None
    sent = json.loads(json.dumps(decided.relay.to_mapping()))
    assert DesiredState.from_mapping(sent) == decided.relay
    for action in decided.actions:
        assert action.target
        if isinstance(action, WriteStatus):
            json.dumps(render(action.status))


# -- any objects at all

scalars = st.none() | st.booleans() | st.integers() | st.floats(allow_nan=False) | st.text()
anything = st.recursive(
    scalars, lambda inner: st.lists(inner) | st.dictionaries(st.text(), inner), max_leaves=8
)


def paths(value: Any) -> list[tuple[Any, ...]]:
    """The path of every value in a JSON document."""
    members = value.items() if isinstance(value, dict) else enumerate(value)
    found: list[tuple[Any, ...]] = []
    for key, member in list(members):
        found.append((key,))
        if isinstance(member, dict | list):
            found += [(key, *path) for path in paths(member)]
    return found


@st.composite
def damaged(draw: st.DrawFn, valid: Mapping[str, Any]) -> Any:
    """A valid object, some of whose values are replaced by anything."""
    document = json.loads(json.dumps(valid))
    for path in draw(st.lists(st.sampled_from(paths(document)), max_size=3)):
        parent = document
        try:
            for key in path[:-1]:
                parent = parent[key]
            parent[path[-1]] = draw(anything)
        except (KeyError, IndexError, TypeError):
            continue
    return document


@settings(suppress_health_check=[HealthCheck.too_slow, HealthCheck.function_scoped_fixture])
@given(data=st.data())
def test_no_objects_make_a_plan_fail(build: Any, data: st.DataObject) -> None:
    status = {"phase": "Open", "windowClosesAt": "2027-01-15T08:02:00Z", "seen": [{"address": PAD}]}
    valid = {
        "adapter": build.adapter_object(conditions=[{"type": "Ready", "status": "True"}]),
        "peripheral": {**build.peripheral_object(alias="x"), "status": {"claims": ["a/b"]}},
        "request": build.request_object(PAD, **status),
        "secret": build.secret(build.pad_node),
    }
    objects = {
        name: data.draw(st.lists(anything | damaged(raw), max_size=2), label=name)
        for name, raw in valid.items()
    }
    claim = build.prepared_claim(nodes=[build.mirror()])
    (device,) = claim.devices
    annotations = {
        **device.annotations,
        "parameters": json.dumps(data.draw(anything, label="parameters")),
        "nodes": json.dumps(data.draw(anything, label="nodes")),
    }
    claim = replace(claim, devices=(replace(device, annotations=annotations),))
    world = build.world(
        device=data.draw(st.sampled_from([build.pad(), build.pad(connected=False), None])),
        cluster=cluster_of(
            objects["adapter"], objects["peripheral"], objects["request"], objects["secret"]
        ),
        prepared=tuple(prepared_controllers([claim])),
        operators=data.draw(
            st.sampled_from([None, {}, {"node-1": frozenset()}, {"a": {build.radio_address}}])
        ),
        windows=build.window(seen=()),
    )
    check(plan(world))


# -- each of these once stopped every controller of a node


def secret_with(build: Any, **data: bytes) -> Any:
    """A bond Secret of another device, with this data."""
    secret = build.secret(**data)
    secret["metadata"]["name"] = "bluetooth-bond-11-22-33-44-55-66"
    return secret


def deep(levels: int) -> dict[str, Any]:
    document: dict[str, Any] = {}
    for _ in range(levels):
        document = {"spec": document}
    return document


FAULTS: dict[str, Any] = {
    "a key without a value in a bond's file": lambda build: {
        "secrets": [secret_with(build, info=b"[General]\nName\n x")]
    },
    "33 snapshots in one Secret": lambda build: {
        "secrets": [
            secret_with(
                build,
                **{"nodes.json": json.dumps([build.pad_node.to_mapping()] * 33).encode()},
            )
        ]
    },
    "a Peripheral whose name is not an address": lambda build: {
        "peripherals": [{"metadata": {"name": "pad"}}]
    },
    "a page of HTML": lambda build: {
        "adapters": ["<html>502</html>"], "requests": ["<html>502</html>"],
    },
    "a very deep object": lambda build: {"requests": [deep(5000)], "peripherals": [deep(5000)]},
    "a list of lists for inputs": lambda build: {"annotations": {"parameters": '{"inputs": [[]]}'}},
    "a device number out of range": lambda build: {
        "annotations": {"nodes": '[[13, 1048576, "x"]]'}
    },
    "a fuzz of 2^31": lambda build: {
        "annotations": {"parameters": '{"axes": {"ABS_X": {"fuzz": 2147483648}}}'}
    },
}  # fmt: skip


@pytest.mark.parametrize("fault", FAULTS.values(), ids=FAULTS)
def test_a_fault_affects_no_other_controller(build: Any, fault: Any) -> None:
    facts = fault(build)
    claim = build.prepared_claim(nodes=[build.mirror()])
    (device,) = claim.devices
    changed = replace(device, annotations={**device.annotations, **facts.get("annotations", {})})
    world: World = build.world(
        device=build.pad(),
        cluster=cluster_of(
            [build.adapter_object(), *facts.get("adapters", [])],
            [build.peripheral_object(), *facts.get("peripherals", [])],
            facts.get("requests", []),
            [build.secret(build.pad_node), *facts.get("secrets", [])],
        ),
        prepared=tuple(prepared_controllers([replace(claim, devices=(changed,))])),
    )
    decided = plan(world)
    check(decided)
    assert PAD in {device.name for device in decided.devices or ()}
    assert decided.relay is not None
    assert "A0:AB:51:33:B7:12" in {wanted.address for wanted in decided.relay.peripherals}


def test_a_cdi_file_that_cannot_be_read_affects_only_its_claim(build: Any, tmp_path: Path) -> None:
    store = Store(tmp_path, names.CDI_KIND)
    claim = build.prepared_claim(nodes=[build.mirror()])
    store.write(claim.ref, claim.devices)
    (tmp_path / "bluetooth.liken.sh-unreadable.json").mkdir()
    assert [found.claim for found in prepared_controllers(store.prepared())] == [claim.ref]


def test_the_plan_is_empty_before_all_objects_have_been_listed(build: Any) -> None:
    assert plan(build.world(device=build.pad(), cluster=None)) == Plan()
