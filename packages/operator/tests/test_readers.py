"""No key press reaches a pod while the node has the keyboard, or another namespace has reserved it."""

import asyncio
from dataclasses import replace
from unittest.mock import AsyncMock

import pytest
from bluetooth_operator.act.api import pod_events
from bluetooth_operator.act.kubelet.claim_refusals import refuse_unusable
from bluetooth_operator.claims.parameters import Parameters
from bluetooth_operator.claims.prepared import prepared_controllers
from bluetooth_operator.kinds.conditions import rfc3339
from bluetooth_operator.kinds.peripheral import Reservation
from bluetooth_operator.kinds.resource_claim import allocated_claim
from bluetooth_operator.plan.actions import WriteStatus
from bluetooth_operator.plan.claims.player_groups import player_groups
from bluetooth_operator.plan.claims.readers import PodWarning
from bluetooth_operator.plan.plan import plan
from bluetooth_operator.world import Preparation
from bluezclient import Address
from draplugin import Allocation, Claim, PreparedClaim, Refused
from draplugin.api import read
from inputid.codes import EV_KEY, KEY_1, KEY_A, KEY_ENTER, KEY_M, KEY_Q, KEY_UP

from .conftest import PAD, PAD_NODE, REMOTE_NODE, Build
from .simulation import pods
from .wiring import controller_handler

build = Build()
KEYBOARD = replace(REMOTE_NODE, types={0: (), EV_KEY: tuple(range(1, 89))})
NO_INPUT_NODE = "bluetooth.liken.sh/no-input-node"


def with_keys(node, *keys):
    return replace(node, types={**node.types, EV_KEY: (*node.codes(EV_KEY), *keys)})


WITH_LETTERS = {
    "keyboard": [KEYBOARD],
    "remote with one letter": [with_keys(REMOTE_NODE, KEY_M)],
    "gamepad with letters": [with_keys(PAD_NODE, KEY_Q, KEY_A)],
    "gamepad with a keypad": [PAD_NODE, KEYBOARD],
}
WITHOUT_LETTERS = {
    "gamepad": [PAD_NODE],
    "gamepad with arrows": [with_keys(PAD_NODE, KEY_UP, KEY_ENTER)],
    "remote with digits": [with_keys(REMOTE_NODE, KEY_1)],
}


def world_with(
    nodes=(KEYBOARD,), *, readers=(), parameters=None, asking=(), reservation=None, **spec
):
    """A pod runs in each namespace of `readers`. The claims of `asking` want a reservation."""
    mirrors = [build.mirror(node, 7 + index) for index, node in enumerate(nodes)]
    claims = [build.claim(f"of-{name}", parameters, mirrors) for name in readers]
    prepared = tuple(
        replace(claimed, claim=replace(claimed.claim, namespace=name), reserves=name in asking)
        for claimed, name in zip(claims, readers, strict=True)
    )
    raws = (pods.allocated_claim(claimed.claim, PAD) for claimed in prepared)
    peripheral = build.peripheral_object(**spec)
    if reservation is not None:
        peripheral["status"] = {"reservation": reservation}
    return build.world(
        device=build.pad(),
        relay=build.observed(*mirrors),
        cluster=build.cluster(peripherals=[peripheral], bonds=[build.stored(*nodes)]),
        prepared=prepared,
        allocated=tuple(allocated_claim(raw, "node-1") for raw in raws),
    )


def claim_of(namespace, uid="new", **allocation):
    allocated = Allocation("keys", "bluetooth.liken.sh", "node-1", PAD.dashes, **allocation)
    return Claim(namespace, "keys", uid, (allocated,))


def refusal(world, claim):
    try:
        refuse_unusable(world, claim, claim.allocations[0])
    except Refused as error:
        return f"{error.reason}: {error}"
    return ""


def forwarded(world):
    (peripheral,) = plan(world).relay.peripherals
    return any(node.types != frozenset() for node in peripheral.nodes) or peripheral.hidraw


def status(world):
    writes = (action for action in plan(world).actions if isinstance(action, WriteStatus))
    return next(write.status for write in writes if write.resource.kind == "Peripheral")


@pytest.mark.parametrize("has_taints", [True, False])
@pytest.mark.parametrize("kind", ["", "gamepad", "remote"])
@pytest.mark.parametrize("name", WITH_LETTERS)
def test_no_pod_gets_a_shared_device_with_letters(name, kind, has_taints):
    world = world_with(WITH_LETTERS[name], sharedWithNode=True, inputKind=kind)
    stored = {PAD.dashes: plan(world).devices[0].taints} if has_taints else {}
    world = replace(world, taints_supported=has_taints, published_taints=stored)
    device = plan(world).devices[0]
    assert device.attributes["unavailable"] == "sharedWithNode"
    assert (device.attributes["inputKind"] == "unavailable") != has_taints
    assert device.attributes.keys().isdisjoint({"input", "key", "keyboard"}) != has_taints
    assert [taint.key for taint in device.taints] == [NO_INPUT_NODE]
    for claim in (claim_of("games"), claim_of("games", admin_access=True)):
        assert refusal(world, claim).startswith("SharedWithNode: ")
    assert "no pod may read it" in status(world).conditions[0].message


@pytest.mark.parametrize("name", WITH_LETTERS)
def test_a_running_pod_loses_a_shared_device_with_letters_and_is_told(name):
    world = world_with(WITH_LETTERS[name], readers=["games"], sharedWithNode=True)
    assert not forwarded(world)
    planned = plan(world)
    (warning,) = planned.pod_warnings
    assert (warning.pod, warning.uid) == ("games/player", "uid-player")
    assert warning.note.endswith("""--type merge -p '{"spec": {"sharedWithNode": false}}'""")
    assert planned.health == {PAD.dashes: (False, warning.note)}
    assert "NoExecute" not in [taint.effect for taint in planned.devices[0].taints]
    assert refusal(world, claim_of("games", admin_access=True))


@pytest.mark.parametrize(
    ("nodes", "is_shared"),
    [*((nodes, True) for nodes in WITHOUT_LETTERS.values()), ([KEYBOARD], False)],
)
def test_every_other_device_reaches_the_pods_of_any_namespace(nodes, is_shared):
    world = world_with(nodes, readers=["games"], sharedWithNode=is_shared)
    planned = plan(world)
    assert not planned.devices[0].attributes.keys() & {"unavailable", "reservedFor"}
    assert (planned.devices[0].taints, planned.pod_warnings) == ((), frozenset())
    assert forwarded(world)
    assert refusal(world, claim_of("other")) == ""
    assert status(world).types_letters == (None if is_shared else True)


def test_a_keyboard_stays_with_the_node_while_it_sleeps_and_the_relay_is_away():
    world = replace(world_with(readers=["games"], sharedWithNode=True), relay=None)
    assert status(world).types_letters
    assert not forwarded(world)


def test_the_first_report_of_a_letter_key_ends_the_forwarding():
    world = world_with([PAD_NODE], readers=["games"], sharedWithNode=True)
    relay = build.observed(build.mirror(PAD_NODE, 7), build.mirror(KEYBOARD, 8))
    assert not forwarded(replace(world, relay=relay))


@pytest.mark.parametrize("admin_access", [False, True])
def test_only_its_namespace_gets_a_reserved_device(admin_access):
    world = world_with(reservedFor="desk")
    assert refusal(world, claim_of("desk", admin_access=admin_access)) == ""
    refused = refusal(world, claim_of("games", admin_access=admin_access))
    assert refused.startswith(f"Reserved: Device {PAD} is reserved for the namespace desk.")
    assert refused.endswith("""'{"spec": {"reservedFor": "games"}}'""")
    assert plan(world).devices[0].attributes["reservedFor"] == "desk"


@pytest.mark.parametrize("readers", [["games"], ["desk", "games"]])
def test_nobody_reads_a_reserved_device_while_another_namespace_has_its_files(readers):
    assert forwarded(world_with(readers=["desk"], reservedFor="desk"))
    world = world_with(readers=readers, reservedFor="desk")
    assert not forwarded(world)
    warnings = plan(world).pod_warnings
    assert {warning.pod for warning in warnings} == {f"{name}/player" for name in readers}
    assert all("have it: games/claim-of-games." in warning.note for warning in warnings)


@pytest.mark.parametrize(
    ("setup", "reason"),
    [
        ({"readers": ["desk", "games"], "reservedFor": "desk"}, "InputWithheld"),
        ({"readers": ["games"], "sharedWithNode": True}, "InputWithheld"),
        ({"readers": ["desk"], "reservedFor": "desk"}, "Ready"),
        ({"sharedWithNode": True}, "Ready"),
    ],
)
def test_the_condition_ready_says_whether_input_is_withheld_from_a_pod(setup, reason):
    ready = status(world_with(**setup)).conditions[0]
    assert (ready.type, ready.status, ready.reason) == ("Ready", "True", reason)


def desk(seconds=None):
    """Return a reservation for the namespace desk that lapses in so many seconds."""
    return {"namespace": "desk"} | (
        {} if seconds is None else {"until": rfc3339(build.now + seconds)}
    )


ASKS = {"readers": ["desk"], "asking": ["desk"]}
# The node -> `status.reservation`, and the namespace whose pods alone get the device.
RESERVATIONS = {
    "a claim asks": (ASKS, desk(), "desk"),
    "a plain claim": ({"readers": ["desk"]}, None, ""),
    "a remote with a letter": (ASKS | {"nodes": WITH_LETTERS["remote with one letter"]}, desk(), "desk"),
    "a remote without letters": (ASKS | {"nodes": WITHOUT_LETTERS["remote with digits"]}, None, ""),
    "a gamepad that declares letters": (ASKS | {"nodes": WITH_LETTERS["gamepad with letters"]}, None, ""),
    "another namespace watches": (ASKS | {"readers": ["desk", "games"]}, None, ""),
    "the claim has ended": ({"reservation": desk()}, desk(600), "desk"),
    "its last second": ({"reservation": desk(1)}, desk(1), "desk"),
    "it has lapsed": ({"reservation": desk(0)}, None, ""),
    "the claim is back": (ASKS | {"reservation": desk(1)}, desk(), "desk"),
    "a plain claim does not prolong it": ({"readers": ["desk"], "reservation": desk(1)}, desk(1), "desk"),
    "another namespace has it already": ({"readers": ["games"], "reservation": desk(1)}, None, ""),
    "the clock was set back": ({"reservation": desk(86400)}, desk(600), "desk"),
    "a damaged end": ({"reservation": desk() | {"until": "soon"}}, desk(600), "desk"),
    "no namespace": ({"reservation": {}}, None, ""),
    "a handover": ({"reservation": desk(1), "reservedFor": "work"}, None, "work"),
    "the spec names the same namespace": (ASKS | {"reservedFor": "desk"}, None, "desk"),
}  # fmt: skip


@pytest.mark.parametrize(("setup", "expected", "owner"), RESERVATIONS.values(), ids=RESERVATIONS)
def test_the_operator_reserves_a_keyboard_for_a_claim_that_asks(setup, expected, owner):
    world = world_with(**setup)
    planned = plan(world)
    assert status(world).reservation == (expected and Reservation(**expected))
    assert planned.devices[0].attributes.get("reservedFor", "") == owner
    assert refusal(world, claim_of("games")).startswith("Reserved: ") == bool(owner)
    assert refusal(world, claim_of(owner or "desk")) == ""
    assert not planned.pod_warnings


def test_the_spec_takes_a_keyboard_from_the_claim_that_has_reserved_it():
    world = world_with(**ASKS, reservation=desk(), reservedFor="work")
    assert (status(world).reservation, forwarded(world)) == (None, False)


def test_the_operator_wakes_up_when_a_reservation_lapses():
    world = world_with(reservation=desk(7))
    assert plan(world).next_deadline == build.now + 7
    assert f"desk until {desk(7)['until']}." in refusal(world, claim_of("games"))


@pytest.mark.parametrize(
    ("requests", "admin_access", "reserves", "warns"),
    [
        ("keys", False, True, False),
        ("mouse, keys", False, True, False),
        ("mouse", False, False, False),
        ("key", False, False, True),
        ("keys", True, False, False),
    ],
)
async def test_the_record_says_whether_a_claim_reserves(requests, admin_access, reserves, warns):
    asked = [{"name": name, "exactly": {"deviceClassName": "any"}} for name in ("keys", "mouse")]
    whole = {
        "apiVersion": "resource.k8s.io/v1",
        "kind": "ResourceClaim",
        "metadata": {"annotations": {"bluetooth.liken.sh/reserve": requests}},
        "spec": {"devices": {"requests": asked}},
    }
    claim = replace(claim_of("desk", admin_access=admin_access), resource_claim=read(whole))
    warn = AsyncMock()
    devices = await controller_handler(world_with, warn=warn).prepare(claim)
    (record,) = prepared_controllers([PreparedClaim(claim.ref, tuple(devices))])
    assert (record.reserves, warn.called) == (reserves, warns)


def test_another_namespace_loses_the_hidraw_device_and_the_rumble_too():
    asked = Parameters(discovery=frozenset({"hidraw"}), feedback=frozenset({"rumble"}))
    world = world_with([PAD_NODE], readers=["games"], parameters=asked, reservedFor="desk")
    world = replace(world, preparing=(Preparation(hidraw={PAD}, rumble={PAD}),))
    assert not forwarded(world)
    assert not plan(world).relay.peripherals[0].rumble


@pytest.mark.parametrize(("owner", "groups"), [("games", 1), ("desk", 0)])
def test_a_withheld_gamepad_cannot_take_another_player(owner, groups):
    world = world_with([PAD_NODE], readers=["games"], reservedFor=owner)
    first = replace(world.prepared[0], group="pads")
    second = replace(first, address=Address("A0:AB:51:33:B7:13"))
    assert len(player_groups(replace(world, prepared=(first, second)))) == groups


def test_the_limits_are_published_even_if_a_device_has_too_many_attributes():
    world = world_with(reservedFor="desk", sharedWithNode=True)
    assert list(plan(world).devices[0].attributes)[2:4] == ["unavailable", "reservedFor"]


def test_a_device_whose_peripheral_is_not_read_yet_reaches_nobody():
    world = world_with(readers=["games"])
    unread = replace(world.cluster, peripherals={}, unread=frozenset({PAD}))
    assert not forwarded(replace(world, cluster=unread))
    for cluster in (None, unread):
        assert "has not read" in refusal(replace(world, cluster=cluster), claim_of("other"))


async def test_a_claim_waits_until_a_new_operator_has_read_the_reservation():
    world = world_with(reservedFor="desk")
    worlds = [replace(world, cluster=None), world]
    with pytest.raises(Refused, match="reserved for the namespace desk"):
        await controller_handler(lambda: worlds.pop(0)).prepare(claim_of("games"))


# The states that the operator observes, 20 s apart -> how many of them pass before the claim ends.
ENDINGS = {
    "the status has the reservation": ([ASKS | {"reservation": desk()}], 1),
    "the status is written late": ([ASKS, ASKS | {"reservation": desk()}], 2),
    "the status has an earlier end": ([ASKS | {"reservation": desk(99)}, ASKS | {"reservation": desk()}], 2),
    "the status is never written": ([ASKS], 3),
    "a plain claim": ([{"readers": ["desk"]}], 1),
    "nothing is reserved for a gamepad": ([ASKS | {"nodes": [PAD_NODE]}], 1),
}  # fmt: skip


@pytest.mark.parametrize(("setups", "expected"), ENDINGS.values(), ids=ENDINGS)
async def test_a_short_claim_ends_only_when_its_reservation_is_in_the_status(setups, expected):
    """Afterwards, nothing else says that the keyboard is reserved."""
    seen = []

    def observe():
        setup = setups[min(len(seen), len(setups) - 1)]
        seen.append(replace(world_with(**setup), now=build.now + 20 * len(seen)))
        return seen[-1]

    (claimed,) = world_with(**setups[0]).prepared
    await controller_handler(observe).unprepare(claimed.claim)
    assert len(seen) == expected


async def test_a_reserving_claim_ends_at_once_if_its_peripheral_is_gone():
    """There is no status to wait for."""
    reserved = world_with(**ASKS)
    worlds = [replace(reserved, cluster=replace(reserved.cluster, peripherals={}))]
    (claimed,) = reserved.prepared
    await controller_handler(worlds.pop).unprepare(claimed.claim)
    assert worlds == []


async def test_an_event_is_repeated_until_it_is_accepted_and_ends_with_its_cause(monkeypatch):
    monkeypatch.setattr(pod_events, "RETRY_AFTER", 0)
    answers, accepted = [False, True], asyncio.Event()

    async def event(*_, **__):
        if is_accepted := answers.pop(0):
            accepted.set()
        return is_accepted

    api = AsyncMock(event=AsyncMock(side_effect=event))
    events, before = pod_events.PodEvents(api), asyncio.all_tasks()
    for warnings in (frozenset({PodWarning("games/player", "uid", "Why.")}),) * 2 + (None,):
        events.set_warnings(warnings)
    (task,) = asyncio.all_tasks() - before
    await accepted.wait()
    pod = {"apiVersion": "v1", "kind": "Pod", "name": "player", "namespace": "games", "uid": "uid"}
    api.event.assert_awaited_with(pod, reason="InputWithheld", note="Why.")
    events.set_warnings(frozenset())
    with pytest.raises(asyncio.CancelledError):
        await task
