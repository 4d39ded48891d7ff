"""The status and the spec of a Peripheral, and how it is unpaired."""

from __future__ import annotations

from dataclasses import replace
from typing import Any

import pytest
from bluetooth_operator import names
from bluetooth_operator.kinds.conditions import rfc3339
from bluetooth_operator.kinds.metadata import Version
from bluetooth_operator.kinds.peripheral import LastBattery, PeripheralStatus
from bluetooth_operator.kinds.resources import PAIRINGREQUESTS, PERIPHERALS
from bluetooth_operator.plan.actions import (
    Adopt,
    Disconnect,
    FinishUnpairing,
    Precondition,
    SetDeviceAlias,
    SetPowered,
    SetTrusted,
    Unpair,
    WriteStatus,
)
from bluetooth_operator.plan.claims import relay_state
from bluetooth_operator.plan.claims.resource_slice import devices
from bluetooth_operator.plan.controllers.connected_condition import connected_condition
from bluetooth_operator.plan.controllers.controller import controllers
from bluetooth_operator.plan.peripherals import peripherals
from bluetooth_operator.world import BondLoads
from bluezclient import Address, Battery, Reason
from draplugin.kube import SECRETS
from uinputrelay import Observed, PeripheralState

from .conftest import NOW

RADIO, PAD = Address("04:4A:69:66:92:27"), Address("A0:AB:51:33:B7:12")
# With this the operator waits before it loads a missing bond again, and reports the bond meanwhile.
JUST_LOADED = {(RADIO, PAD): BondLoads(1, NOW)}
ADOPTED = Adopt(
    PERIPHERALS,
    "a0-ab-51-33-b7-12",
    "bluetooth.liken.sh/unpair",
    {"bluetooth.liken.sh/adapter": "04-4a-69-66-92-27"},
    precondition=Precondition(SECRETS, "bluetooth-bond-a0-ab-51-33-b7-12", ""),
)


def calls(world: Any) -> list[Any]:
    """What is done beside writing the status."""
    return [action for action in peripherals(world) if not isinstance(action, WriteStatus)]


def status_of(world: Any) -> PeripheralStatus:
    (action,) = (action for action in peripherals(world) if isinstance(action, WriteStatus))
    assert isinstance(action.status, PeripheralStatus)
    return action.status


def conditions(world: Any) -> dict[str, tuple[str, str]]:
    return {found.type: (found.status, found.reason) for found in status_of(world).conditions}


def test_a_peripheral_is_created_while_its_device_is_being_paired(build: Any) -> None:
    request = build.request_object(phase="Open", windowClosesAt="2027-01-15T08:02:00Z")
    world = build.world(
        device=build.pad(),
        cluster=build.cluster(peripherals=[], requests=[request]),
        windows=build.window(bonding=PAD),
    )
    precondition = Precondition(PAIRINGREQUESTS, "pad", "uid-pad", "games")
    assert list(peripherals(world)) == [replace(ADOPTED, precondition=precondition)]


def test_a_peripheral_is_created_for_a_stored_bond(build: Any) -> None:
    world = build.world(cluster=build.cluster(peripherals=[], bonds=[build.stored()]))
    assert list(peripherals(world)) == [ADOPTED]


@pytest.mark.parametrize("lost", ["finalizers", "labels"])
def test_a_peripheral_that_lost_its_finalizer_or_its_label_gets_it_back(
    build: Any, lost: str
) -> None:
    peripheral = build.peripheral_object()
    del peripheral["metadata"][lost]
    cluster = build.cluster(peripherals=[peripheral], bonds=[build.stored()])
    assert calls(build.world(device=build.pad(), cluster=cluster)) == [
        replace(ADOPTED, over=Version("uid-peripheral"))
    ]


def test_the_status_has_everything_that_is_known(build: Any) -> None:
    paired = build.request_object(
        phase="Paired", peripheral="a0-ab-51-33-b7-12", finishedAt="2027-01-15T07:30:00Z"
    )
    world = build.world(
        device=build.pad(battery=Battery(percentage=80)),
        cluster=build.cluster(bonds=[build.stored(build.pad_node)], requests=[paired]),
        prepared=(build.claim(nodes=[build.mirror()]),),
    )
    status = status_of(world)
    assert status == PeripheralStatus(
        address="A0:AB:51:33:B7:12",
        device_name="DualSense Wireless Controller",
        adapter="04-4a-69-66-92-27",
        node="node-1",
        connected=True,
        bonded=True,
        battery=80,
        last_battery=LastBattery(80),
        inputs=("joystick",),
        input_kind="gamepad",
        claims=("games/claim-c1",),
        secret="bluetooth-bond-a0-ab-51-33-b7-12",
        operator_namespace="bluetooth-system",
        paired_at="2027-01-15T07:30:00Z",
        request="games/pad",
        observed_generation=1,
        conditions=status.conditions,
    )


def test_a_device_that_no_request_paired_has_no_time_of_pairing(build: Any) -> None:
    world = build.world(device=build.pad(), cluster=build.cluster(bonds=[build.stored()]))
    assert status_of(world).paired_at == ""


EARLIER, FINISHED = "2026-05-01T10:00:00Z", "2027-01-15T07:30:00Z"
# The status of the request, or None if it is deleted; `pairedAt` before; `pairedAt` afterwards.
TIMES_OF_PAIRING = {
    "a first pairing is recorded before its request ends": ({"phase": "Open"}, "", rfc3339(NOW)),
    "the time does not follow the clock": ({"phase": "Open"}, EARLIER, EARLIER),
    "the end of the request counts": ({"phase": "Paired", "finishedAt": FINISHED}, EARLIER, FINISHED),
    "the time outlasts the request": (None, EARLIER, EARLIER),
}  # fmt: skip


@pytest.mark.parametrize(
    ("request_status", "before", "after"), TIMES_OF_PAIRING.values(), ids=TIMES_OF_PAIRING
)
def test_the_time_of_a_pairing(build, request_status, before, after):
    cluster = build.cluster(
        bonds=[build.stored()],
        requests=[build.request_object(**request_status)] if request_status else [],
        peripherals=[
            build.peripheral_object() | {"status": {"pairedAt": before} if before else {}}
        ],
    )
    assert status_of(build.world(device=build.pad(), cluster=cluster)).paired_at == after


def test_the_name_that_the_device_reports_stays_beside_the_name_of_the_user(build: Any) -> None:
    cluster = build.cluster(bonds=[build.stored()])
    status = status_of(build.world(device=build.pad(alias="Player 1"), cluster=cluster))
    assert status.device_name == "DualSense Wireless Controller"
    away = build.world(available=False, cluster=build.with_status(cluster, status))
    assert status_of(away).device_name == "DualSense Wireless Controller"


CONDITIONS: dict[str, tuple[dict[str, Any], tuple[str, ...]]] = {
    # Ready, Bonded, BondStored, InputReady, Connected
    "paired, stored, with mirrors": (
        {"device": {}, "stored": True},
        ("True Ready", "True Bonded", "True Stored", "True MirrorsReady", "True Connected"),
    ),
    "asleep": (
        {"device": {"connected": False}, "stored": True, "reason": Reason.ASLEEP},
        ("True Ready", "True Bonded", "True Stored", "True MirrorsReady", "False Asleep"),
    ),
    "just bonded": (
        {"device": {"connected": False}, "nodes": ()},
        (
            "False SavingBond", "True Bonded", "False SavingBond", "False NoInputNode",
            "False NeverConnected",
        ),
    ),
    "bluetoothd is unavailable": (
        {"available": False, "stored": True},
        (
            "False BluetoothUnavailable", "Unknown BluetoothUnavailable", "True Stored",
            "True MirrorsReady", "Unknown BluetoothUnavailable",
        ),
    ),
    "its radio is unplugged": (
        {"adapter": None, "stored": True, "reason": Reason.ADAPTER_REMOVED},
        (
            "False AdapterRemoved", "Unknown AdapterRemoved", "True Stored", "True MirrorsReady",
            "False AdapterRemoved",
        ),
    ),
    "its radio is plugged in again": (
        {"device": {"connected": False}, "stored": True, "reason": Reason.ADAPTER_REMOVED},
        ("True Ready", "True Bonded", "True Stored", "True MirrorsReady", "False Unspecified"),
    ),
    "bluetoothd does not have the stored bond": (
        {"stored": True, "loads": JUST_LOADED},
        (
            "False BondMissing", "False BondMissing", "True Stored", "True MirrorsReady",
            "False NeverConnected",
        ),
    ),
    "bluetoothd cannot load the stored bond": (
        {"refusal": "EncSize is 0; pair the device again"},
        (
            "False BondInvalid", "False BondInvalid", "False BondInvalid", "True MirrorsReady",
            "False NeverConnected",
        ),
    ),
    "the disk has lost a file of the bond": (
        {"device": {}, "stored": True, "bond_files": {(RADIO, PAD): {}}},
        (
            "True Ready", "True Bonded", "True PartlyLost", "True MirrorsReady", "True Connected",
        ),
    ),
    "the relay is unavailable": (
        {"device": {}, "stored": True, "relay": None},
        (
            "False RelayUnavailable", "True Bonded", "True Stored", "False RelayUnavailable",
            "True Connected",
        ),
    ),
    "the relay cannot create a mirror": (
        {"device": {}, "stored": True, "nodes": ("no /dev/uinput",)},
        (
            "False RelayError", "True Bonded", "True Stored", "False RelayError", "True Connected",
        ),
    ),
    "a malformed spec": (
        {"device": {}, "stored": True, "spec": {"trusted": "no"}},
        ("False InvalidSpec", "True Bonded", "True Stored", "True MirrorsReady", "True Connected"),
    ),
}  # fmt: skip


@pytest.mark.parametrize(("facts", "expected"), CONDITIONS.values(), ids=CONDITIONS)
def test_conditions(build: Any, facts: dict[str, Any], expected: tuple[str, ...]) -> None:
    facts = dict(facts)
    device = facts.pop("device", None)
    refusal = facts.pop("refusal", "")
    is_stored = facts.pop("stored", False) or refusal
    bonds = [build.stored(build.pad_node, refusal=refusal)] if is_stored else []
    peripheral = build.peripheral_object(**facts.pop("spec", {}))
    if "nodes" in facts:
        errors = [build.mirror(path=None, error=error) for error in facts.pop("nodes")]
        facts["relay"] = build.observed(*errors)
    world = build.world(
        device=None if device is None else build.pad(**device),
        cluster=build.cluster(peripherals=[peripheral], bonds=bonds),
        **facts,
    )
    names = ("Ready", "Bonded", "BondStored", "InputReady", "Connected")
    assert conditions(world) == dict(
        zip(names, (tuple(row.split()) for row in expected), strict=True)
    )


def test_a_bond_is_not_reported_as_missing_while_its_radio_is_being_unplugged(build: Any) -> None:
    """bluetoothd has switched the radio off and removed the device, and still shows the radio."""
    cluster = build.cluster(
        peripherals=[build.peripheral_object()], bonds=[build.stored(build.pad_node)]
    )
    facts = {"adapter": build.radio(powered=False), "cluster": cluster, "loads": JUST_LOADED}
    facts["failures"] = {SetPowered(RADIO, True).target: "Not Ready"}
    before = build.world(device=build.pad(connected=False), **facts)
    assert conditions(before)["Bonded"] == ("True", "Bonded")
    assert conditions(build.world(**facts))["Bonded"] == ("Unknown", "AdapterPoweredOff")


AFTER_RESTARTS = {
    "asleep": (Reason.ASLEEP, "Asleep", False),
    "out of range": (Reason.LINK_LOST, "LinkLost", None),
    "connected": (None, "Unspecified", None),
    "without its radio": (Reason.ADAPTER_REMOVED, "NeverConnected", None),
}


@pytest.mark.parametrize(("reason", "after", "awake"), AFTER_RESTARTS.values(), ids=AFTER_RESTARTS)
def test_after_a_restart_of_the_operator_a_disconnected_device_is_still(
    build: Any, reason: Reason | None, after: str, awake: bool | None
) -> None:
    """bluetoothd does not say why a device disconnected before the operator started."""
    cluster = build.cluster(bonds=[build.stored(build.pad_node)])
    before = build.world(
        device=build.pad(connected=reason is None),
        reason=reason,
        cluster=cluster,
        adapter=None if reason is Reason.ADAPTER_REMOVED else build.radio(),
    )
    restarted = build.world(
        device=build.pad(connected=False),
        reason=Reason.NEVER_CONNECTED,
        cluster=build.with_status(cluster, status_of(before)),
    )
    restarted = build.at(restarted, build.now + 60)
    (controller,) = controllers(restarted)
    assert connected_condition(restarted, controller).reason == after
    assert relay_state.desired_state(restarted).peripherals[0].awake is awake


def test_an_input_device_that_the_relay_does_not_mirror_is_named(build: Any) -> None:
    """The controller has mirrors from an earlier connection, but pods receive no events."""
    problem = "HID device 0005:054C:0CE6.0001 is not mirrored; turn it off and on"
    world = build.world(
        device=build.pad(),
        relay=Observed((PeripheralState(PAD.colons, (build.mirror(),), problem),)),
    )
    (found,) = (item for item in status_of(world).conditions if item.type == "InputReady")
    assert found.message == f"Pods receive /dev/input/event7. {problem}."


def test_a_device_whose_input_node_another_program_has_grabbed_is_not_ready_for_input(
    build: Any,
) -> None:
    error = "/dev/input/event3: another process has grabbed it (EVIOCGRAB)"
    world = build.world(device=build.pad(), relay=build.observed(build.mirror(error=error)))
    (found,) = (item for item in status_of(world).conditions if item.type == "InputReady")
    assert (found.status, found.reason) == ("False", "RelayError")
    assert found.message == f"The relay on node node-1 reports an error: {error}."


def test_an_unchanged_status_is_not_written_again(build: Any) -> None:
    cluster = build.cluster(bonds=[build.stored(build.pad_node)])
    status = status_of(build.world(device=build.pad(), cluster=cluster))
    settled = build.with_status(cluster, status)
    assert list(peripherals(build.world(device=build.pad(), cluster=settled))) == []


SPEC: dict[str, tuple[dict[str, Any], dict[str, Any], list[Any]]] = {
    "trusted": ({}, {"trusted": False}, [SetTrusted(RADIO, PAD, True)]),
    "not trusted": ({"trusted": False}, {}, [SetTrusted(RADIO, PAD, False)]),
    "and so it stays blocked": ({"trusted": False}, {"trusted": False, "blocked": True}, []),
    "a device without a bond is never trusted": ({}, {"trusted": False, "bonded": False}, []),
    "an alias": ({"alias": "Player 1"}, {}, [SetDeviceAlias(RADIO, PAD, "Player 1")]),
    "a removed alias gives the name of the device back": (
        {},
        {"alias": "Player 1"},
        [SetDeviceAlias(RADIO, PAD, "")],
    ),
    "no alias, and the device has not said its name": ({}, {"alias": "pad", "name": None}, []),
    "a malformed spec changes nothing": ({"trusted": 0}, {"trusted": False}, []),
}


@pytest.mark.parametrize(("spec", "facts", "expected"), SPEC.values(), ids=SPEC)
def test_spec(build: Any, spec: dict[str, Any], facts: dict[str, Any], expected: Any) -> None:
    peripheral = build.peripheral_object(**spec)
    cluster = build.cluster(peripherals=[peripheral], bonds=[build.stored()])
    assert calls(build.world(device=build.pad(**facts), cluster=cluster)) == expected


STEPS: dict[str, tuple[dict[str, Any], bool, bool, list[Any]]] = {
    "trust is removed first": ({"trusted": True}, True, True, [SetTrusted(RADIO, PAD, False)]),
    "then the link is closed": ({"trusted": False}, True, True, [Disconnect(RADIO, PAD)]),
    "then the claims have to be released": (
        {"trusted": False, "connected": False}, True, True, [],
    ),
    "then the bond is removed": (
        {"trusted": False, "connected": False}, False, True, [Unpair(RADIO, PAD)],
    ),
    "and last the Secret and the finalizer": ({}, False, True, None),
    "also if the Secret is gone": ({}, False, False, None),
}  # fmt: skip


@pytest.mark.parametrize(("facts", "claimed", "stored", "expected"), STEPS.values(), ids=STEPS)
def test_a_deleted_peripheral_is_unpaired_one_step_at_a_time(
    build: Any, facts: dict[str, Any], claimed: bool, stored: bool, expected: list[Any]
) -> None:
    world = build.world(
        device=build.pad(**facts) if facts else None,
        cluster=build.cluster(
            peripherals=[build.peripheral_object(deleting=True)],
            bonds=[build.stored()] if stored else [],
        ),
        prepared=(build.claim(nodes=[build.mirror()]),) if claimed else (),
    )
    finish = FinishUnpairing(world.objects.peripherals[PAD].metadata)
    assert calls(world) == ([finish] if expected is None else expected)


def test_nothing_is_unpaired_while_bluetoothd_is_unavailable(build: Any) -> None:
    deleting = build.peripheral_object(deleting=True)
    cluster = build.cluster(peripherals=[deleting], bonds=[build.stored()])
    assert calls(build.world(available=False, cluster=cluster)) == []


def test_without_the_radio_the_secret_is_deleted_and_then_the_finalizer(build: Any) -> None:
    deleting = build.peripheral_object(deleting=True)
    for bonds in ([build.stored()], []):
        world = build.world(
            adapter=None, cluster=build.cluster(peripherals=[deleting], bonds=bonds)
        )
        assert calls(world) == [FinishUnpairing(world.objects.peripherals[PAD].metadata)]


def test_a_peripheral_whose_bond_vanished_is_reported_and_never_deleted(build: Any) -> None:
    world = build.world()
    assert set(conditions(world).values()) == {("False", "BondRemoved")}
    assert calls(world) == []


def test_a_peripheral_on_a_radio_of_another_node_is_ignored(build: Any) -> None:
    peripheral = build.peripheral_object()
    peripheral["metadata"]["labels"] = {"bluetooth.liken.sh/adapter": "11-22-33-44-55-66"}
    assert list(peripherals(build.world(cluster=build.cluster(peripherals=[peripheral])))) == []


def test_a_device_beyond_the_limit_of_the_relay_says_so_and_displaces_none(build: Any) -> None:
    others = [Address(f"00:00:00:00:{n >> 8:02X}:{n & 255:02X}") for n in range(256)]
    bonds = [build.stored(), *(replace(build.stored(), device=other) for other in others)]
    world = build.world(device=build.pad(), cluster=build.cluster(bonds=bonds))
    assert PAD.colons in [each.address for each in relay_state.desired_state(world).peripherals]
    full = Observed(tuple(PeripheralState(other.colons) for other in others))
    assert conditions(replace(world, relay=full))["Ready"] == ("False", "TooManyDevices")


def test_a_connected_device_without_input_nodes_need_not_be_switched_on(build: Any) -> None:
    """The nodes appear a few seconds after the pairing."""
    world = build.world(device=build.pad(), relay=build.observed())
    (ready,) = (known for known in status_of(world).conditions if known.type == "InputReady")
    assert "They appear a few seconds after the pairing." in ready.message


@pytest.mark.parametrize(("value", "is_adopted"), [(None, False), ("Replace=true", True)])
def test_a_peripheral_gets_the_annotations_against_pruning_unless_a_user_has_set_them(
    build, value, is_adopted
):
    raw = build.peripheral_object()
    raw["metadata"]["annotations"] = dict.fromkeys(names.KEEP_ANNOTATIONS, value) if value else {}
    cluster = build.cluster(peripherals=[raw], bonds=[build.stored()])
    actions = peripherals(build.world(device=build.pad(), cluster=cluster))
    assert any(isinstance(action, Adopt) for action in actions) is not is_adopted


# The device, the World -> the taints, and what Ready says.
CLAIMABLE = {
    "connected": ({}, {}, set(), "True A pod can claim the device."),
    "asleep": ({"connected": False}, {}, {"disconnected"}, "True A pod can claim the device when"),
    "a damaged file": ({}, {"corrupt_files": ("a.json",)}, {"node-moved"}, "False a.json on node"),
    "the Go operator's claim": (
        {}, {"foreign_files": {PAD.dashes: "a.json"}}, {"node-moved"}, "False The Go operator has"
    ),
    "the Go operator's sound server": (
        {}, {"foreign_files": {f"{RADIO.dashes}-media": "a"}}, set(), "True A pod can claim the device."
    ),
}  # fmt: skip


@pytest.mark.parametrize(("device", "changes", "taints", "text"), CLAIMABLE.values(), ids=CLAIMABLE)
def test_ready_promises_no_claim_that_a_taint_prevents(build, device, changes, taints, text):
    cluster = build.cluster(bonds=[build.stored()])
    world = build.world(device=build.pad(**device), cluster=cluster, **changes)
    ready = status_of(world).conditions[0]
    assert {taint.key.partition("/")[2] for taint in devices(world)[0].taints} == taints
    assert f"{ready.status} {ready.message}".startswith(text)


BATTERY, HOGP = (f"0000{short}-0000-1000-8000-00805f9b34fb" for short in ("180f", "1812"))


@pytest.mark.parametrize(
    ("stored_lines", "advertised", "ready"),
    [
        (f"Services={BATTERY};", BATTERY, (True, "NotAnInputDevice")),
        ("Name=Its services are not known yet", BATTERY, (False, "NoInputNode")),
        (f"Services={BATTERY};", HOGP, (False, "NoInputNode")),
        (f"Services={BATTERY};{HOGP};", BATTERY, (False, "NoInputNode")),
        (f"Services={BATTERY};\nAppearance=0x03c1", BATTERY, (False, "NoInputNode")),
    ],
)
def test_only_a_device_that_is_known_to_have_no_input_is_ready_without_it(
    build, stored_lines, advertised, ready
):
    bond = build.stored(files={"info": f"[General]\n{stored_lines}\n".encode()})
    sensor = build.pad(class_of_device=None, icon=None, uuids=frozenset({advertised}))
    world = build.world(device=sensor, cluster=build.cluster(bonds=[bond]), relay=Observed(()))
    found, *_ = status_of(world).conditions
    assert (found.holds, found.reason) == ready
    assert [taint.effect for taint in devices(world)[0].taints] == ["NoSchedule"]
