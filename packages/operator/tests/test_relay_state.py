"""The desired state of the relay, and the CDI files of claims whose mirrors have changed."""

from __future__ import annotations

from dataclasses import replace
from typing import Any

import pytest
from bluetooth_operator.claims.inputs_filter import event_types
from bluetooth_operator.claims.parameters import AxisFilter, Parameters
from bluetooth_operator.plan.actions import UpdateClaimNodes
from bluetooth_operator.plan.claims import relay_state
from bluetooth_operator.plan.claims.eviction_after_device_change import (
    claims_to_update,
    reason_to_evict,
)
from bluetooth_operator.plan.claims.relay_state import desired_state
from bluetooth_operator.plan.claims.resource_slice import devices
from bluetooth_operator.plan.plan import plan
from bluetooth_operator.plan.storage.saving_to_secrets import secrets
from bluezclient import Link, Reason
from draplugin import Taint
from uinputrelay import Axis, DesiredNode, ReservedNumber

EV_KEY, EV_REL, EV_ABS, EV_MSC = 1, 2, 3, 4


def inputs(*names: str) -> Parameters:
    return Parameters(frozenset(names))


NARROWED: dict[str, tuple[list[Parameters], frozenset[int] | None]] = {
    "no claim": ([], frozenset()),
    "a claim without parameters gets all events": ([Parameters()], None),
    "keys of a remote with a mouse": ([inputs("key")], frozenset({EV_KEY})),
    "a class that the node does not have": ([inputs("joystick")], frozenset()),
    "a claim for one of its two classes": ([inputs("mouse")], frozenset({EV_KEY, EV_REL, EV_ABS})),
    "two claims that name all its classes get all events": (
        [inputs("key"), inputs("mouse")],
        None,
    ),
    "one claim for all events includes the others": ([inputs("key"), Parameters()], None),
}


@pytest.mark.parametrize(("claims", "types"), NARROWED.values(), ids=NARROWED)
def test_an_input_node_delivers_the_union_of_what_claims_receive(
    build: Any, claims: list[Parameters], types: Any
) -> None:
    node = build.mirror(build.remote_node)
    prepared = tuple(
        build.claim(f"c{n}", parameters, [node]) for n, parameters in enumerate(claims)
    )
    world = build.world(device=build.pad(), relay=build.observed(node), prepared=prepared)
    ((peripheral),) = relay_state.desired_state(world).peripherals
    assert [node.types for node in peripheral.nodes] == [types]


def test_a_narrowed_node_delivers_the_scan_codes_of_its_keys(build: Any) -> None:
    """But not the times of a motion sensor, which are of the same type and arrive all the time."""
    keys = frozenset({EV_KEY})
    for codes, expected in (((4,), keys | {EV_MSC}), ((4, 5), keys), ((), keys)):
        node = replace(build.remote_node, types={**build.remote_node.types, EV_MSC: codes})
        assert event_types(node, [inputs("key")], "remote") == expected


def test_an_axis_gets_the_largest_fuzz_and_the_largest_flat_of_all_claims(build: Any) -> None:
    first = Parameters(None, {"ABS_RX": AxisFilter(4, None), "ABS_X": AxisFilter(1, 1)})
    second = Parameters(None, {"ABS_RX": AxisFilter(2, 8)})
    prepared = (build.claim("c1", first), build.claim("c2", second))
    world = build.world(device=build.pad(), prepared=prepared)
    (peripheral,) = relay_state.desired_state(world).peripherals
    assert dict(peripheral.axes) == {0: Axis(1, 1), 3: Axis(4, 8)}


def test_only_pods_receive_the_events_unless_the_peripheral_is_shared_with_the_node(
    build: Any,
) -> None:
    device, bonds = build.pad(), [build.stored(build.pad_node)]
    for spec, exclusive in (({}, True), ({"sharedWithNode": True}, False)):
        peripheral = build.peripheral_object(**spec)
        cluster = build.cluster(peripherals=[peripheral], bonds=bonds)
        (desired,) = relay_state.desired_state(
            build.world(device=device, cluster=cluster)
        ).peripherals
        assert desired.exclusive is exclusive
    (unknown,) = relay_state.desired_state(build.world(device=device)).peripherals
    assert unknown.exclusive


def test_the_device_numbers_of_prepared_claims_are_reserved(build: Any) -> None:
    given = build.mirror(number=7)
    world = build.world(device=build.pad(), prepared=(build.claim(nodes=[given]),))
    assert relay_state.desired_state(world).reserved == (
        ReservedNumber(13, 71, "A0:AB:51:33:B7:12", build.pad_node.fingerprint),
    )


def test_stored_input_nodes_are_desired_before_the_device_connects(build: Any) -> None:
    stored = build.stored(build.pad_node, build.remote_node)
    world = build.world(relay=None, cluster=build.cluster(bonds=[stored]))
    (peripheral,) = relay_state.desired_state(world).peripherals
    assert [node.snapshot for node in peripheral.nodes] == [build.pad_node, build.remote_node]
    assert peripheral.adapter == "04:4A:69:66:92:27"


def test_new_input_nodes_are_added_to_the_stored_ones_and_equal_ones_are_counted(
    build: Any,
) -> None:
    nodes = [build.mirror(number=7), build.mirror(number=8), build.mirror(build.remote_node, 9)]
    world = build.world(
        device=build.pad(),
        relay=build.observed(*nodes),
        cluster=build.cluster(bonds=[build.stored(build.pad_node)]),
    )
    (peripheral,) = relay_state.desired_state(world).peripherals
    desired = [node.snapshot for node in peripheral.nodes]
    assert desired == [build.pad_node, build.pad_node, build.remote_node]


def test_rest_positions_that_the_relay_has_found_are_stored(build: Any) -> None:
    found = replace(build.pad_node, rests={0: 128, 3: 0})
    world = build.world(
        device=build.pad(),
        relay=build.observed(build.mirror(found)),
        cluster=build.cluster(bonds=[build.stored(build.pad_node)]),
    )
    assert [action.bond.snapshots for action in secrets(world)] == [(found,)]


def test_a_controller_that_returns_as_something_else_gets_new_nodes(build: Any) -> None:
    """After a firmware update, for example, its version is another one."""
    newer = replace(build.pad_node, version=0x8111)
    old, new = build.mirror(number=7, replaced=True, connected=False), build.mirror(newer, 8)
    stored = build.stored(build.pad_node)
    world = build.world(
        device=build.pad(),
        relay=build.observed(old, new),
        cluster=build.cluster(bonds=[stored]),
        prepared=(build.claim(nodes=[build.mirror(number=7)]),),
    )
    # The Secret gets the new node only. The relay keeps the old one until that is written.
    (save,) = secrets(world)
    assert save.bond.snapshots == (newer,)
    (peripheral,) = relay_state.desired_state(world).peripherals
    assert peripheral.nodes == (DesiredNode(newer, None), DesiredNode(build.pad_node))
    written = replace(world, cluster=build.cluster(bonds=[save.bond]))
    (peripheral,) = relay_state.desired_state(written).peripherals
    assert peripheral.nodes == (DesiredNode(newer, None),)
    # The pod that has the old node is evicted, and the next one gets the new node.
    pad, _ = devices(world)
    assert pad.taints == (Taint("bluetooth.liken.sh/node-moved", "NoExecute"),)
    assert [update.mirrors for update in claims_to_update(world)] == [(new,)]
    assert reason_to_evict(world, build.pad_address) == (
        "The device has other buttons or axes now, as after a firmware update or a remapped key."
        " Pods with these claims have the old device files and are evicted: games/claim-c1."
    )


WAKES = {
    "awake": (None, 60, True),
    "asleep for long enough": (Reason.ASLEEP, 10, False),
    "asleep, but not for long enough": (Reason.ASLEEP, 9, None),
    "out of reach": (Reason.LINK_LOST, 60, None),
    "disconnected by the device": (Reason.DISCONNECTED_BY_DEVICE, 60, None),
    "its radio was switched off": (Reason.ADAPTER_POWERED_OFF, 60, None),
}


@pytest.mark.parametrize(("reason", "ago", "awake"), WAKES.values(), ids=WAKES)
def test_a_controller_gets_a_wake_press_after_a_sleep_of_ten_seconds(
    build: Any, reason: Reason | None, ago: int, awake: bool | None
) -> None:
    device = build.pad(connected=reason is None)
    world = build.world(device=device, reason=reason, since=build.now - ago)
    (peripheral,) = relay_state.desired_state(world).peripherals
    assert peripheral.awake is awake
    is_due_later = reason is Reason.ASLEEP and awake is None
    assert plan(world).next_deadline == (build.now + 1 if is_due_later else None)


MOVES = {
    "the same": ([7], [7], False),
    "another number": ([9], [7], True),
    "one of two changed": ([7, 9], [7, 8], True),
    "an additional one": ([7], [7, 8], False),
    "none, because the relay has not reported any": ([7], [], False),
}


@pytest.mark.parametrize(("given", "now", "moved"), MOVES.values(), ids=MOVES)
def test_the_cdi_files_of_claims_whose_mirrors_changed_are_updated(
    build: Any, given: list[int], now: list[int], moved: bool
) -> None:
    claim = build.claim(nodes=[build.mirror(number=n) for n in given])
    world = build.world(
        device=build.pad(),
        relay=build.observed(*(build.mirror(number=n) for n in now)),
        prepared=(claim,),
    )
    why = "The relay had to create the device files again."
    update = UpdateClaimNodes(claim, world.mirrors(build.pad_address), why)
    assert list(claims_to_update(world)) == ([update] if moved else [])
    assert claim.moved(world.mirrors(build.pad_address)) == moved


@pytest.mark.parametrize(
    ("icon", "link", "last"),
    [
        ("input-keyboard", Link(connected=True, reason=Reason.CONNECTED, since=9.0), ""),
        (
            "input-keyboard",
            Link(connected=True, reason=Reason.CONNECTED, since=9.0, ended=8.0),
            "8.0",
        ),
        ("input-keyboard", Link(connected=False, reason=Reason.NEVER_CONNECTED, since=9.0), "9.0"),
        ("input-gaming", Link(connected=False, reason=Reason.ASLEEP, since=9.0, ended=9.0), ""),
    ],
    ids=["connected", "back already", "away since before the start", "its nodes do not stay"],
)
def test_the_relay_is_told_of_each_disconnection_of_a_keyboard(build, icon, link, last):
    world = build.world(device=build.pad(icon=icon))
    bluez = replace(world.bluez, links={(build.radio_address, build.pad_address): link})
    assert desired_state(replace(world, bluez=bluez)).peripherals[0].last_disconnection == last
