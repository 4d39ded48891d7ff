"""Preparing claims on controllers and media buses, and the reasons to refuse one."""

from __future__ import annotations

import json
from dataclasses import replace
from typing import Any

import pytest
from bluetooth_operator.act.kubelet.claim_refusals import refuse_unusable
from bluetooth_operator.plan.claims.eviction_after_device_change import (
    claims_to_update,
    reason_to_evict,
)
from bluezclient import Address
from draplugin import (
    Allocation,
    Claim,
    DeviceNode,
    Mount,
    OpaqueConfig,
    Prepared,
    Refused,
    Toleration,
)

from .wiring import controller_handler

PAD, BUS = "a0-ab-51-33-b7-12", "04-4a-69-66-92-27-media"


def claim(device: str = PAD, *blocks: Any, tolerations: tuple[Toleration, ...] = ()) -> Claim:
    allocation = Allocation(
        "controller", "bluetooth.liken.sh", "node-1", device, tolerations=tolerations
    )
    configs = tuple(OpaqueConfig("FromClaim", "bluetooth.liken.sh", block) for block in blocks)
    return Claim("games", "pad", "c1", (allocation,), configs)


async def prepared(world: Any, claim: Claim) -> Prepared:
    (answer,) = await controller_handler(lambda: world).prepare(claim)
    return answer


async def test_a_claim_on_a_controller_gets_its_mirrors_and_is_recorded(build: Any) -> None:
    nodes = [build.mirror(number=7), build.mirror(build.remote_node, 8)]
    world = build.world(device=build.pad(), relay=build.observed(*nodes))
    answer = await prepared(world, claim(PAD, {"inputs": ["joystick"]}))
    assert answer.device_nodes == tuple(
        DeviceNode(path, path, "c", 13, minor, "rw", 0o666)
        for path, minor in (("/dev/input/event7", 71), ("/dev/input/event8", 72))
    )
    assert (answer.mounts, answer.env) == ((), {})
    assert answer.annotations["address"] == "A0:AB:51:33:B7:12"
    assert json.loads(answer.annotations["parameters"]) == {"inputs": ["joystick"]}
    assert json.loads(answer.annotations["nodes"]) == [
        [13, 71, build.pad_node.fingerprint, ""],
        [13, 72, build.remote_node.fingerprint, ""],
    ]


async def test_a_repeated_prepare_returns_the_record_whatever_has_changed(build: Any) -> None:
    """A running pod has the recorded device files, players and hidraw device."""
    record = [await prepared(build.world(device=build.pad()), claim())]
    handler = controller_handler(
        lambda: pytest.fail("the present state must not matter"), recorded={"c1": record}.get
    )
    assert await handler.prepare(claim(PAD, {"inputs": ["nonsense"]})) == record


async def test_a_claim_waits_until_the_mirrors_of_the_last_claim_are_replaced(build: Any) -> None:
    used, new = build.mirror(number=7, reserved=True), build.mirror(number=8)
    worlds = [build.world(device=build.pad(), relay=build.observed(node)) for node in (used, new)]
    (answer,) = await controller_handler(lambda: worlds.pop(0)).prepare(claim())
    assert [node.minor for node in answer.device_nodes] == [72]


async def test_a_claim_waits_until_udev_has_handled_all_input_nodes(build: Any) -> None:
    first, second = build.mirror(number=7), build.mirror(build.remote_node, 8)
    partial = build.observed(first)
    waiting = replace(partial, peripherals=(replace(partial.peripherals[0], waits_for_udev=True),))
    states = (waiting, build.observed(first, second))
    worlds = [build.world(device=build.pad(), relay=state) for state in states]
    (answer,) = await controller_handler(lambda: worlds.pop(0)).prepare(claim())
    assert [node.minor for node in answer.device_nodes] == [71, 72]


async def test_a_claim_is_refused_if_the_relay_does_not_replace_them(build: Any) -> None:
    world = build.world(device=build.pad(), relay=build.observed(build.mirror(reserved=True)))
    worlds = (build.at(world, build.now + second) for second in range(9))
    with pytest.raises(Refused, match="has not replaced the device files"):
        await controller_handler(lambda: next(worlds)).prepare(claim())


async def test_a_claim_shares_the_mirrors_of_another_prepared_claim(build: Any) -> None:
    used = build.mirror(reserved=True)
    prepared_claims = (build.claim("c2", nodes=[used]),)
    world = build.world(device=build.pad(), relay=build.observed(used), prepared=prepared_claims)
    assert [node.minor for node in (await prepared(world, claim())).device_nodes] == [71]


async def test_a_claim_on_a_media_bus_gets_the_bus_socket_and_no_device_node(build: Any) -> None:
    answer = await prepared(build.world(), claim(BUS, {"inputs": ["nonsense"]}))
    where = "/var/run/bluetooth.liken.sh/dbus"
    assert answer.mounts == (Mount(where, where),)
    assert answer.env == {"DBUS_SYSTEM_BUS_ADDRESS": f"unix:path={where}/system_bus_socket"}
    assert answer.device_nodes == ()


REFUSALS: dict[str, tuple[dict[str, Any], Claim, str]] = {
    "no mirror yet": (
        {"relay": "nothing"}, claim(),
        "has no device file on node node-1 yet. Switch it on once",
    ),
    "no relay": ({"relay": None}, claim(), "The relay on this node does not answer"),
    "malformed parameters": ({}, claim(PAD, {"inputs": []}), "must name at least one class"),
    "a class that the controller does not have": (
        {}, claim(PAD, {"inputs": ["touchscreen", "keyboard"]}),
        "A0:AB:51:33:B7:12 has none of these classes: keyboard, touchscreen. It has: joystick.",
    ),
    "a controller without a HID descriptor": (
        {"relay": "silent"}, claim(),
        "sends no events, because its HID descriptor is missing. Pair it again.",
    ),
    "a controller that is being unpaired": (
        {"cluster": "deleted"}, claim(), "is being unpaired. The next pod gets another controller. Use kubectl rollout restart",
    ),
    "an unknown device": ({}, claim("pad0"), "'pad0' is not a device of this driver"),
    "a radio of another node": ({}, claim("11-22-33-44-55-66-media"), "Node node-1 has no radio for '11-22-33-44-55-66-media'"),
    "with an unreadable record, where the server drops taints": (
        {"taints_supported": False, "corrupt_files": ("a.json",)}, claim(),
        'tainted bluetooth.liken.sh/node-moved:NoExecute. Run "kubectl describe peripheral',
    ),
}  # fmt: skip


@pytest.mark.parametrize(("facts", "claim", "message"), REFUSALS.values(), ids=REFUSALS)
async def test_refusals(build: Any, facts: dict[str, Any], claim: Claim, message: str) -> None:
    facts = dict(facts)
    if facts.get("relay") == "nothing":
        facts["relay"] = build.observed()
    if facts.get("relay") == "silent":
        facts["relay"] = build.observed(build.mirror(replace(build.pad_node, types={0: ()})))
    if facts.get("cluster") == "deleted":
        facts["cluster"] = build.cluster(peripherals=[build.peripheral_object(deleting=True)])
    world = build.world(device=build.pad(connected=facts.pop("connected", True)), **facts)
    with pytest.raises(Refused) as refusal:
        await prepared(world, claim)
    assert message in str(refusal.value)


async def test_a_sleeping_controller_is_prepared_where_taints_and_tolerations_are_dropped(
    build: Any,
) -> None:
    world = build.world(device=build.pad(connected=False), taints_supported=False)
    assert (await prepared(world, claim())).device == PAD


@pytest.mark.parametrize(
    ("taints_supported", "advice"),
    [
        (True, "have the old device files and are evicted"),
        (False, "The pods with these claims have to end"),
    ],
)
def test_a_pod_is_only_said_to_be_evicted_where_taints_exist(build: Any, taints_supported, advice):
    moved = build.claim(nodes=[build.mirror(number=9)])
    world = build.world(device=build.pad(), prepared=(moved,), taints_supported=taints_supported)
    assert f"{advice}: games/claim-c1." in reason_to_evict(world, build.pad_address)
    assert [action.is_evicted for action in claims_to_update(world)] == [taints_supported]


async def test_a_blocked_controller_goes_to_no_new_pod_but_a_pod_that_has_it_can_restart(build):
    blocked = build.cluster(peripherals=[build.peripheral_object(trusted=False)])
    world = build.world(device=build.pad(), cluster=blocked)
    with pytest.raises(Refused, match="is blocked"):
        await prepared(world, claim())
    world = replace(world, prepared=(build.claim(nodes=[build.mirror()]),))
    assert [node.minor for node in (await prepared(world, claim())).device_nodes] == [71]


async def test_a_claim_on_a_pad_that_was_unpaired_meanwhile_gets_no_advice_to_switch_it_on(build):
    world = build.world(cluster=build.cluster(peripherals=[]), relay=build.observed())
    with pytest.raises(Refused, match=r"no longer paired with node node-1.*rollout restart"):
        await controller_handler(lambda: world).prepare(claim())


@pytest.mark.parametrize(
    ("unread", "is_available"),
    [({"radios": frozenset()}, True), ({"unread": frozenset({Address(PAD)})}, True), ({}, False)],
    ids=["its radio", "its objects", "bluetoothd"],
)
async def test_a_pad_is_not_called_unpaired_while_something_is_unread(build, unread, is_available):
    cluster = replace(build.cluster(peripherals=[]), **unread)
    world = build.world(cluster=cluster, relay=build.observed(), available=is_available)
    with pytest.raises(Refused) as refusal:
        refuse_unusable(world, claim(), claim().allocations[0])
    assert "no longer paired" not in str(refusal.value)
