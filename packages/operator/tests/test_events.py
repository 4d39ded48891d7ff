"""The events that `kubectl describe` shows for an object."""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import replace

import pytest
from bluetooth_operator.act.api.event_recorder import INTERVAL, EventRecorder
from bluetooth_operator.act.rate_limiter import BURST
from bluetooth_operator.kinds.adapter import AdapterStatus
from bluetooth_operator.kinds.conditions import Condition, condition
from bluetooth_operator.kinds.pairing_request import ListedDevice, PairingRequestStatus
from bluetooth_operator.kinds.peripheral import PeripheralStatus
from bluetooth_operator.plan.events import (
    Event,
    adapter_events,
    peripheral_events,
    request_events,
)

from .fakes import FakeApi

PAD = "A0:AB:51:33:B7:12"


def complete(reason: str) -> tuple[Condition, ...]:
    """The conditions of a request, which all have the same reason."""
    return (condition("Open", True, reason, "why"), condition("Complete", False, reason, "why"))


REQUESTS: dict[str, tuple[str, str, list[Event]]] = {
    "the window opens": ("", "WindowOpen", [Event("WindowOpen", "why")]),
    "the device is being paired": ("WindowOpen", "Pairing", [Event("Pairing", "why")]),
    "a passkey is needed": ("Pairing", "PasskeyShown", [Event("PasskeyShown", "why")]),
    "the pairing goes on": ("Pairing", "Pairing", []),
    "it is paired": ("SavingBond", "Paired", [Event("Paired", "why")]),
    "it has failed": (
        "Pairing", "AuthenticationFailed", [Event("AuthenticationFailed", "why", warning=True)]
    ),
}  # fmt: skip


@pytest.mark.parametrize(("before", "after", "events"), REQUESTS.values(), ids=REQUESTS)
def test_each_step_of_a_pairing_is_one_event(before: str, after: str, events: list[Event]) -> None:
    old = PairingRequestStatus(conditions=complete(before) if before else ())
    assert list(request_events(old, PairingRequestStatus(conditions=complete(after)))) == events


def test_each_found_device_is_an_event_except_beacons() -> None:
    beacon, pad = ListedDevice("11:22:33:44:55:66"), ListedDevice(PAD, "DualSense", "", "gamepad")
    found = PairingRequestStatus(seen=(beacon, pad))
    event = Event("DeviceFound", f"Found gamepad {PAD} DualSense")
    assert list(request_events(PairingRequestStatus(), found)) == [event]
    assert list(request_events(found, found)) == []


CONNECTIONS: dict[str, tuple[str, str, bool]] = {
    "the first connection": ("NeverConnected", "Connected", True),
    "falling asleep": ("Connected", "Asleep", False),
    "waking up": ("Asleep", "Connected", False),
    "switched off": ("Connected", "DisconnectedByDevice", False),
    "out of range": ("Connected", "LinkLost", True),
    "back in range": ("LinkLost", "Connected", True),
    "another reason for the same loss": ("LinkLost", "Unspecified", False),
}


@pytest.mark.parametrize(("before", "after", "told"), CONNECTIONS.values(), ids=CONNECTIONS)
def test_a_nap_is_no_event_and_a_lost_connection_is(before: str, after: str, told: bool) -> None:
    old, new = (
        PeripheralStatus(conditions=(condition("Connected", reason == "Connected", reason),))
        for reason in (before, after)
    )
    assert [event.reason for event in peripheral_events(old, new)] == [after] * told


STORED = condition("BondStored", True, "Stored")
LOST = condition("BondStored", False, "SecretUnreadable")
SAVING = condition("BondStored", False, "SavingBond")
UNKNOWN = condition("Bonded", None, "BluetoothUnavailable")
BONDS: dict[str, tuple[Sequence[Condition], Condition, list[Event]]] = {
    "being saved": ([], SAVING, [Event("SavingBond", "")]),
    "saved": ([SAVING], STORED, [Event("Stored", "")]),
    "partly lost": (
        [STORED],
        condition("BondStored", True, "PartlyLost"),
        [Event("PartlyLost", "", warning=True)],
    ),
    "disconnected after the pairing": (
        [condition("Connected", True, "Connected")],
        condition("Connected", False, "DisconnectedByHost"),
        [Event("DisconnectedByHost", "")],
    ),
    "lost": ([STORED], LOST, [Event("SecretUnreadable", "", warning=True)]),
    "not known now": ([], UNKNOWN, []),
    "the summary of the others": ([], condition("Ready", False, "SavingBond"), []),
    "being unpaired": ([], condition("Ready", False, "Unpairing"), [Event("Unpairing", "")]),
}


@pytest.mark.parametrize(("before", "after", "events"), BONDS.values(), ids=BONDS)
def test_the_state_of_the_bond_is_an_event(
    before: Sequence[Condition], after: Condition, events: list[Event]
) -> None:
    old = PeripheralStatus(conditions=tuple(before))
    assert list(peripheral_events(old, PeripheralStatus(conditions=(after,)))) == events


def test_a_radio_that_moves_or_fails_is_an_event() -> None:
    on, off = condition("Ready", True, "Powered"), condition("Ready", False, "AdapterRemoved")
    desk, shelf = AdapterStatus(node="desk", conditions=(on,)), AdapterStatus(node="shelf")
    assert list(adapter_events(AdapterStatus(), desk)) == [Event("Powered", "")]
    moved = Event("NodeChanged", "The radio moved from node desk to shelf.")
    assert list(adapter_events(desk, shelf)) == [moved]
    removed = Event("AdapterRemoved", "", warning=True)
    assert list(adapter_events(desk, replace(desk, conditions=(off,)))) == [removed]


@pytest.mark.looptime
@pytest.mark.asyncio
async def test_many_events_of_one_reason_do_not_displace_another() -> None:
    api = FakeApi()
    recorder = EventRecorder(api)  # type: ignore[arg-type]
    found = [Event("DeviceFound", str(number)) for number in range(100)]
    await recorder.record({"name": "pad", "uid": "1"}, [*found, Event("Paired", "")])
    reasons = [event["reason"] for _, event in api.events]
    assert reasons == ["DeviceFound"] * BURST + ["Paired"]
    assert INTERVAL > 60
