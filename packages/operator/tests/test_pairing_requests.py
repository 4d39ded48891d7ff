"""The phases of a PairingRequest."""

from __future__ import annotations

from dataclasses import replace
from typing import Any

import pytest
from bluetooth_operator.kinds.ledger import PairingRecord, digests
from bluetooth_operator.kinds.pairing_request import ListedDevice, PairingRequestStatus, Passkey
from bluetooth_operator.kinds.reasons import Reason
from bluetooth_operator.kinds.resources import PAIRINGREQUESTS
from bluetooth_operator.names import KERNEL_LOG
from bluetooth_operator.plan.actions import Delete, SetPowered, WriteStatus, secret_target
from bluetooth_operator.plan.gone_nodes import leader
from bluetooth_operator.plan.pairing.phases import pairing_requests
from bluetooth_operator.plan.pairing.window import DesiredWindow, desired_windows
from bluetooth_operator.plan.plan import plan
from bluetooth_operator.world import PairingFailure
from bluezclient import Address, Prompt, PromptKind, SeenDevice

RADIO = Address("04:4A:69:66:92:27")
PAD = Address("A0:AB:51:33:B7:12")
OTHER = "11:22:33:44:55:66"
# The builders' now is 2027-01-15T08:00:00Z.
LATER, EARLIER = "2027-01-15T08:02:00Z", "2027-01-15T07:59:59Z"
SEEN = SeenDevice(PAD, "DualSense Wireless Controller", "gamepad", -50, 1_799_999_990.0)
SEEN_LISTED = ListedDevice(
    *("A0:AB:51:33:B7:12", "DualSense Wireless Controller", "2027-01-15T07:59:50Z"),
    *("gamepad", "strong"),
)


def world_with(build: Any, *requests: Any, **facts: Any) -> Any:
    """One World with these requests; `window` is the state of the window of the first."""
    window = facts.pop("window", None)
    windows = {} if window is None else build.window(**window)
    return build.world(cluster=build.cluster(requests=requests), windows=windows, **facts)


def statuses(world: Any) -> dict[str, PairingRequestStatus]:
    """The statuses that the plan writes, by the name of the request."""
    actions = (*pairing_requests(world), *(guarded.action for guarded in leader(world)))
    written = (action for action in actions if isinstance(action, WriteStatus))
    return {action.metadata.name: action.status for action in written}  # type: ignore[misc]


def status_of(world: Any) -> PairingRequestStatus:
    return statuses(world)["pad"]


def short(status: PairingRequestStatus) -> tuple[str, str, str]:
    """Phase, reason and message."""
    return status.phase, status.conditions[0].reason, status.message


def open_request(build: Any, device: str = "", closes: str = LATER, **status: Any) -> Any:
    """A request whose window is open; the approval of its device, if any, is recorded."""
    facts = {"conditions": build.recorded_approval() if device else [], **status}
    return build.request_object(device, phase="Open", windowClosesAt=closes, **facts)


def test_a_new_request_opens_its_window_for_as_long_as_its_spec_says(build: Any) -> None:
    world = world_with(build, build.request_object())
    status = status_of(world)
    assert short(status)[:2] == ("Open", "WindowOpen")
    assert status.window_closes_at == "2027-01-15T08:03:00Z"
    assert list(desired_windows(world)) == []


UNKNOWN = (
    "No adapter {!r} exists in this cluster. Known adapters: 04-4a-69-66-92-27."
    ' Run "kubectl get adapters" to list them.'
)
AWAY = (
    "The operator cannot reach bluetoothd on node node-1: bluetoothd is not on the bus. If this"
    " lasts, read the log of the container bluetoothd."
)
OBSTACLES: dict[str, tuple[dict[str, Any], dict[str, Any], tuple[str, str, str]]] = {
    "an unknown adapter, reported by the leader": (
        {"adapter": "11-22-33-44-55-66"}, {"operators": {"node-1": frozenset()}},
        ("Pending", "AdapterUnknown", UNKNOWN.format("11-22-33-44-55-66")),
    ),
    "an adapter that is not an address": (
        {"adapter": "hci0"}, {"operators": {"node-1": frozenset()}},
        ("Pending", "AdapterUnknown", UNKNOWN.format("hci0")),
    ),
    "bluetoothd is unavailable": (
        {}, {"available": False},
        ("Pending", "BluetoothUnavailable", AWAY),
    ),
    "its radio is unplugged": (
        {}, {"adapter": None},
        (
            "Pending", "AdapterRemoved",
            "Radio 04-4a-69-66-92-27 is not plugged into node node-1. Plug it in.",
        ),
    ),
    "an open window keeps its phase while bluetoothd is unavailable": (
        {"phase": "Open", "windowClosesAt": LATER}, {"available": False},
        ("Open", "BluetoothUnavailable", AWAY),
    ),
}  # fmt: skip


@pytest.mark.parametrize(("request_", "facts", "expected"), OBSTACLES.values(), ids=OBSTACLES)
def test_the_reason_for_a_closed_window_is_reported(
    build: Any, request_: dict[str, Any], facts: dict[str, Any], expected: Any
) -> None:
    world = world_with(build, build.request_object(**request_), **facts)
    assert short(status_of(world)) == expected


STAYS_OFF = (
    "The radio is off, and cannot be switched on: Busy. The operator tries again. Run"
    f' "{KERNEL_LOG}" on node node-1 to see the cause. If this lasts, unplug the radio and plug it'
    " in again, or restart the node."
)
RADIOS = {
    "off": ({"powered": False}, ("Pending", "AdapterPoweredOff", STAYS_OFF)),
    "blocked": (
        {"powered": False, "power_state": "off-blocked"},
        (
            "Pending", "AdapterBlocked",
            'The radio is blocked by rfkill. Run "rfkill unblock bluetooth" on node node-1.',
        ),
    ),
}  # fmt: skip


@pytest.mark.parametrize(("radio", "expected"), RADIOS.values(), ids=RADIOS)
def test_the_state_of_the_radio_is_reported(
    build: Any, radio: dict[str, Any], expected: Any
) -> None:
    world = world_with(build, build.request_object(), adapter=build.radio(**radio))
    world = replace(world, failures={SetPowered(RADIO, True).target: "Busy"})
    assert short(status_of(world)) == expected


def test_a_radio_that_is_off_does_not_search_for_devices(build: Any) -> None:
    off = build.radio(powered=False)
    assert list(desired_windows(world_with(build, open_request(build), adapter=off))) == []


def test_a_request_for_an_unknown_adapter_is_left_to_the_leader(build: Any) -> None:
    request = build.request_object(adapter="11-22-33-44-55-66")
    assert list(pairing_requests(world_with(build, request))) == []


def test_a_malformed_spec_is_reported(build: Any) -> None:
    request = build.request_object()
    request["spec"]["windowSeconds"] = 5
    assert short(status_of(world_with(build, request, operators={"node-1": frozenset()}))) == (
        "Pending",
        "InvalidSpec",
        "spec: windowSeconds must be from 15 to 900. Create another PairingRequest.",
    )


def test_the_requests_for_a_radio_share_its_window(build: Any) -> None:
    first, second = open_request(build), build.request_object(PAD.colons, name="second")
    assert short(statuses(world_with(build, first, second))["second"])[:2] == (
        "Open",
        "DeviceNotSeen",
    )
    second["status"] = {
        "phase": "Open", "windowClosesAt": LATER, "conditions": build.recorded_approval()
    }  # fmt: skip
    assert list(desired_windows(world_with(build, first, second))) == [
        DesiredWindow("uid-pad", "games", RADIO),
        DesiredWindow("uid-second", "games", RADIO, PAD),
    ]


def test_a_namespace_has_at_most_four_open_requests(build: Any) -> None:
    """Status.seen costs writes, and every open request has one."""
    requests = [build.request_object(name=f"pad-{number}") for number in range(5)]
    elsewhere = build.request_object(name="elsewhere", namespace="media")
    written = statuses(world_with(build, *requests, elsewhere))
    assert [name for name, status in written.items() if status.phase == "Open"] == [
        "pad-0", "pad-1", "pad-2", "pad-3", "elsewhere"
    ]  # fmt: skip
    assert short(written["pad-4"]) == (
        "Pending",
        "TooManyRequests",
        (
            "Namespace games has 4 open PairingRequests on node node-1. This one opens when one of"
            " them has ended."
        ),
    )


# Who has the device, as facts of the World, and whether a request in `games` may pair it.
OWNERS: dict[str, tuple[dict[str, Any], bool]] = {
    "the same namespace paired it": ({"namespace": "games"}, True),
    "another namespace paired it": ({"namespace": "media"}, False),
    "it was paired before the operator recorded the namespace": ({"namespace": ""}, True),
    "and a claim of the same namespace has it": ({"namespace": "", "claimed": True}, True),
}


@pytest.mark.parametrize(("owner", "allowed"), OWNERS.values(), ids=OWNERS)
def test_only_the_namespace_that_has_a_device_may_pair_it_again(
    build: Any, owner: dict[str, Any], allowed: bool
) -> None:
    bond = build.stored(request="uid-old", namespace=owner["namespace"])
    world = build.world(
        device=build.pad(connected=False),
        cluster=build.cluster(requests=[open_request(build, PAD.colons)], bonds=[bond]),
        windows=build.window(seen=(SEEN,)),
        bond_files={(RADIO, PAD): bond.files},
        prepared=(build.claim(),) if "claimed" in owner else (),
    )
    assert [window.device for window in desired_windows(world)] == [PAD if allowed else None]
    expected = ("Open", "DeviceNotSeen") if allowed else ("Failed", "DeviceNotOwned")
    assert short(status_of(world))[:2] == expected


def test_a_device_that_a_claim_of_another_namespace_has_is_not_paired(build: Any) -> None:
    request = build.request_object(
        PAD.colons, namespace="media", phase="Open", windowClosesAt=LATER,
        conditions=build.recorded_approval(),
    )  # fmt: skip
    bond = build.stored(namespace="", request="")
    world = build.world(
        device=build.pad(),
        cluster=build.cluster(requests=[request], bonds=[bond]),
        bond_files={(RADIO, PAD): bond.files},
        prepared=(build.claim(),),
    )
    assert [window.device for window in desired_windows(world)] == [None]
    assert short(status_of(world)) == (
        "Failed",
        "DeviceNotOwned",
        (
            "A0:AB:51:33:B7:12 belongs to another namespace. Pair it from there, or ask a cluster"
            " administrator to hand it over as docs/how-to/troubleshooting.md says."
        ),
    )


# When the thief approved the pad, and the state of the victim's window.
THIEVES: dict[str, tuple[str, dict[str, Any] | None]] = {
    "while the pad is being paired": ("2027-01-15T07:59:50Z", {"approved": PAD, "bonding": PAD}),
    "after the pad was paired": ("2027-01-15T07:59:50Z", {"paired": PAD}),
    "and the operator was restarted": ("2027-01-15T07:59:50Z", None),
}


@pytest.mark.parametrize(("approved_at", "window"), THIEVES.values(), ids=THIEVES)
def test_a_bond_belongs_to_the_first_request_that_approved_the_device(
    build: Any, approved_at: str, window: dict[str, Any] | None
) -> None:
    thief = build.request_object(
        PAD.colons, name="thief", namespace="media", phase="Open", windowClosesAt=LATER,
        conditions=build.recorded_approval(approved_at),
    )  # fmt: skip
    world = build.world(
        device=build.pad(),
        cluster=build.cluster(requests=[thief, open_request(build, PAD.colons)]),
        windows={} if window is None else build.window(**window),
        bond_files={(RADIO, PAD): keys("1")},
        has_paired=True,
    )
    written = statuses(world)
    assert written["pad"].peripheral == PAD.dashes
    assert short(written["thief"])[:2] == ("Failed", "DeviceNotOwned")
    assert {window.uid: window.device for window in desired_windows(world)}.get("uid-thief") is None


# The request that has paired the pad, and the phase of a second one that has approved it.
SECOND_REQUESTS = {
    "both approved it before it was paired": ({"phase": "Open"}, "Paired"),
    "it is to be paired again": ({"phase": "Paired", "finishedAt": "2027-01-15T07:59:15Z"}, "Open"),
    "the same, after the clock was set back": ({"phase": "Paired", "finishedAt": LATER}, "Open"),
}


@pytest.mark.parametrize(("status", "phase"), SECOND_REQUESTS.values(), ids=SECOND_REQUESTS)
def test_two_requests_for_one_device_need_one_pairing(
    build: Any, status: dict[str, str], phase: str
) -> None:
    first = build.request_object(
        PAD.colons, name="first", peripheral=PAD.dashes, windowClosesAt=LATER,
        conditions=build.recorded_approval(), **status,
    )  # fmt: skip
    bond = build.stored(request="uid-first")
    world = build.world(
        device=build.pad(),
        cluster=build.cluster(requests=[first, open_request(build, PAD.colons)], bonds=[bond]),
        windows=build.window(),
        bond_files={(RADIO, PAD): bond.files},
    )
    written = statuses(world)
    assert written["pad"].phase == phase
    assert "first" not in written or written["first"].phase == "Open", "it waits for the second"


def test_a_device_whose_peripheral_is_being_deleted_is_not_paired(build: Any) -> None:
    """Its new bond would be removed too."""
    bond = build.stored()
    world = build.world(
        device=build.pad(connected=False),
        cluster=build.cluster(
            requests=[open_request(build, PAD.colons)],
            peripherals=[build.peripheral_object(deleting=True)],
            bonds=[bond],
        ),
        windows=build.window(),
        bond_files={(RADIO, PAD): bond.files},
    )
    assert [window.device for window in desired_windows(world)] == [None]


@pytest.mark.parametrize(
    ("deleting", "expected"), [(False, ("Failed", "NotTrusted")), (True, ("Open", "Unpairing"))]
)
def test_a_blocked_device_is_refused_before_its_key_is_removed(build, deleting, expected):
    """The block of a device that is being unpaired ends with its Peripheral."""
    bond = build.stored(request="uid-old")
    world = build.world(
        device=build.pad(connected=False, blocked=True),
        cluster=build.cluster(
            requests=[open_request(build, PAD.colons)],
            peripherals=[build.peripheral_object(deleting, trusted=False)],
            bonds=[bond],
        ),
        windows=build.window(seen=(SEEN,)),
        bond_files={(RADIO, PAD): bond.files},
    )
    assert [window.device for window in desired_windows(world)] == [None]
    assert short(status_of(world))[:2] == expected
    assert (f"kubectl bluetooth unblock {PAD}" in status_of(world).message) is not deleting


def cancelled(request):
    return request | {"spec": request["spec"] | {"cancel": True}}


def test_a_request_without_a_recorded_approval_is_cancelled_even_without_its_radio(build):
    world = world_with(build, cancelled(build.request_object(PAD.colons)), adapter=None)
    assert short(status_of(world))[:2] == ("Failed", "CanceledByUser")


# The request that has made the stored bond, whether bluetoothd has a bond, the window, and the end.
CANCELLED = {
    "a new device": (None, False, {}, ("Failed", "CanceledByUser")),
    "its attempt has not ended": (None, False, {"approved": PAD}, ("Open", "Pairing")),
    "its old key is still there": ("uid-old", True, {}, ("Failed", "CanceledByUser")),
    "its old key is gone": ("uid-old", False, {}, ("Failed", "CanceledTooLate")),
    "its new key exists": ("uid-pad", True, {"paired": PAD}, ("Paired", "Paired")),
}


@pytest.mark.parametrize(
    ("made_by", "is_bonded", "window", "end"), CANCELLED.values(), ids=CANCELLED
)
def test_a_cancelled_request_pairs_nothing_or_says_that_it_was_too_late(
    build, made_by, is_bonded, window, end
):
    files = {"info": build.info + b"\n[LinkKey]\nKey=" + b"1" * 32}
    world = build.world(
        device=build.pad() if is_bonded else None,
        cluster=build.cluster(
            requests=[cancelled(open_request(build, PAD.colons))],
            peripherals=[build.paired_peripheral()] if made_by else [],
            bonds=[build.stored(files=files, request=made_by)] if made_by else [],
        ),
        windows=build.window(**window),
        bond_files={(RADIO, PAD): files} if is_bonded else {},
    )
    if made_by == "uid-old":
        record = PairingRecord("uid-pad", "games", 7, True, {PAD: digests(files)})
        world = replace(world, ledger=world.ledger.with_pairing_record((RADIO, PAD), record))
    status = status_of(world)
    assert short(status)[:2] == end
    assert ("too late" in status.message) is (end[1] in ("CanceledTooLate", "Paired"))
    assert [(it.device, it.is_canceled) for it in desired_windows(world)] == [(None, True)]


@pytest.mark.parametrize(
    "window",
    [
        {"approved": PAD},
        {"approved": PAD, "prompt": Prompt(PromptKind.SHOW_PASSKEY, PAD, "004711")},
        {"failure": PairingFailure(Reason.AUTHENTICATION_FAILED, "it has failed")},
        {"failure": PairingFailure(Reason.PAIRING_TIMED_OUT, "it took too long")},
    ],
)
@pytest.mark.parametrize("has_failed", [False, True])
def test_a_request_says_that_its_last_passkey_has_failed(build, window, has_failed):
    facts = window | {"has_failed_code": has_failed}
    status = status_of(world_with(build, open_request(build, PAD.colons), window=facts))
    assert status.likely_cause.startswith("The last number was wrong") is has_failed


def test_a_private_address_gives_no_power_over_the_bond_of_its_owner(build: Any) -> None:
    """Only the pairing shows the identity address."""
    request = open_request(build, "5A:11:22:33:44:55")
    bond = build.stored(namespace="media", request="uid-old")
    world = build.world(
        device=build.pad(),
        cluster=build.cluster(requests=[request], bonds=[bond]),
        windows=build.window(paired=PAD),
        bond_files={(RADIO, PAD): bond.files},
    )
    assert status_of(world).peripheral == ""


def test_an_approval_stays_recorded_while_bluetoothd_is_unavailable(build: Any) -> None:
    """Otherwise the bond that was made just before is not known as that of the request."""
    status = status_of(world_with(build, open_request(build, PAD.colons), available=False))
    assert status.holds("Pairing")


def test_discovery_stops_when_the_status_names_the_paired_device(build: Any) -> None:
    request = open_request(build, PAD.colons, peripheral=PAD.dashes)
    world = world_with(build, request, window={"paired": PAD}, device=build.pad())
    assert short(status_of(world))[:2] == ("Open", "SavingBond")
    assert list(desired_windows(world)) == []


def test_a_paired_request_expires_if_its_radio_is_unplugged(build: Any) -> None:
    request = open_request(build, PAD.colons, EARLIER, peripheral=PAD.dashes)
    assert short(status_of(world_with(build, request, adapter=None)))[0] == "Expired"


def test_a_window_from_before_the_time_of_day_was_set_back_expires(build: Any) -> None:
    request = open_request(build, closes="2028-01-15T08:00:00Z")
    assert short(status_of(world_with(build, request)))[0] == "Expired"


def test_requests_that_cannot_open_do_not_count_for_the_limit_of_their_namespace(
    build: Any,
) -> None:
    dead = [
        *(build.request_object(name=f"a-{n}", adapter="11-22-33-44-55-66") for n in range(4)),
        *(
            build.request_object(
                name=f"b-{n}", adapter="11-22-33-44-55-66", phase="Open",
                windowClosesAt="2027-01-15T07:50:00Z",
            )
            for n in range(4)
        ),
    ]  # fmt: skip
    assert short(status_of(world_with(build, *dead, build.request_object())))[0] == "Open"


def test_a_device_is_paired_only_after_its_approval_was_recorded(build: Any) -> None:
    """After a restart, the record tells a bond that was made for the request from an older one."""
    world = world_with(build, open_request(build, PAD.colons, conditions=[]))
    assert [window.device for window in desired_windows(world)] == [None]
    assert status_of(world).holds("Pairing")


def test_what_is_seen_is_listed_and_nothing_is_paired_without_an_approval(build: Any) -> None:
    world = world_with(build, open_request(build), window={"seen": (SEEN,)})
    status = status_of(world)
    assert status.seen == (SEEN_LISTED,)
    assert short(status) == (
        "Open",
        "WindowOpen",
        "Approve a device: set spec.device to one of the addresses in status.seen.",
    )
    assert list(desired_windows(world)) == [DesiredWindow("uid-pad", "games", RADIO)]


@pytest.mark.parametrize(
    ("before", "rssi", "listed"),
    [
        ("", -90, "weak"),
        ("weak", -75, "medium"),
        ("medium", -60, "strong"),
        ("strong", -90, "strong"),
        ("weak", None, "weak"),
        ("", 127, ""),
    ],
)
def test_the_strongest_signal_of_a_device_is_listed(
    build: Any, before: str, rssi: int | None, listed: str
) -> None:
    known = {"address": PAD.colons, "firstSeen": EARLIER, "signal": before}
    seen = replace(SEEN, rssi=rssi)
    world = world_with(build, open_request(build, seen=[known]), window={"seen": (seen,)})
    (device,) = status_of(world).seen
    assert device.signal == listed


def test_devices_seen_before_a_restart_stay_listed_and_at_most_sixteen_are(build: Any) -> None:
    before = [{"address": f"00:00:00:00:00:{n:02X}", "firstSeen": EARLIER} for n in range(15)]
    request = build.request_object(phase="Open", windowClosesAt=LATER, seen=before)
    seventeenth = SeenDevice(Address(OTHER), "", "", None, 1_799_999_991.0)
    world = world_with(build, request, window={"seen": (SEEN, seventeenth)})
    listed = [ListedDevice(entry["address"], "", EARLIER) for entry in before[:14]]
    now = ListedDevice(OTHER, "", "2027-01-15T07:59:51Z")
    assert status_of(world).seen == (*listed, SEEN_LISTED, now)


def test_neighbours_that_were_seen_first_do_not_hide_the_pad_in_pairing_mode(build: Any) -> None:
    """Also if they say that they are gamepads."""
    before = [
        {"address": f"00:00:00:00:00:{n:02X}", "firstSeen": EARLIER, "kind": "gamepad"}
        for n in range(16)
    ]
    world = world_with(build, open_request(build, seen=before), window={"seen": (SEEN,)})
    assert SEEN_LISTED in status_of(world).seen


def test_beacons_do_not_displace_a_gamepad_from_the_list(build: Any) -> None:
    beacons = [{"address": f"00:00:00:00:00:{n:02X}", "firstSeen": EARLIER} for n in range(16)]
    world = world_with(build, open_request(build, seen=beacons), window={"seen": (SEEN,)})
    listed = status_of(world).seen
    assert (len(listed), listed[-1]) == (16, SEEN_LISTED)


def test_an_approved_device_is_paired(build: Any) -> None:
    request = open_request(build, "a0-ab-51-33-b7-12")
    world = world_with(build, request, window={"seen": (SEEN,), "approved": PAD})
    assert [window.device for window in desired_windows(world)] == [PAD]
    status = status_of(world)
    assert short(status) == ("Open", "Pairing", "Pairing A0:AB:51:33:B7:12.")
    assert [(found.type, found.status) for found in status.conditions] == [
        ("Open", "True"),
        ("Pairing", "True"),
        ("Complete", "False"),
    ]


WAITING: dict[str, tuple[dict[str, Any] | None, tuple[str, str]]] = {
    "not seen yet": (
        None,
        (
            "DeviceNotSeen",
            "Waiting for A0:AB:51:33:B7:12. Hold its pairing buttons until its light blinks fast.",
        ),
    ),
    "connected with its older bond": (
        {},
        (
            "DeviceConnected",
            (
                "A0:AB:51:33:B7:12 is already paired and connected. To pair it again, hold its"
                " pairing buttons until its light blinks fast."
            ),
        ),
    ),
}


@pytest.mark.parametrize(("device", "expected"), WAITING.values(), ids=WAITING)
def test_what_an_approved_device_is_waited_for(
    build: Any, device: dict[str, Any] | None, expected: tuple[str, str]
) -> None:
    bond = build.stored(request="uid-old")
    world = build.world(
        device=None if device is None else build.pad(**device),
        cluster=build.cluster(requests=[open_request(build, PAD.colons)], bonds=[bond]),
        windows=build.window(),
        bond_files={(RADIO, PAD): bond.files},
    )
    assert short(status_of(world)) == ("Open", *expected)


PROBLEMS: dict[str, tuple[str, dict[str, Any], bool, tuple[str, str]]] = {
    "its last pairing failed, and it can be tried again": (
        PAD.colons,
        {"failure": PairingFailure(Reason.AUTHENTICATION_FAILED, "Authentication Failed")}, False,
        ("AuthenticationFailed", "If it was paired with another host, remove it there."),
    ),
    "its last pairing failed, because nobody knew its PIN": (
        PAD.colons, {"failure": PairingFailure(Reason.PIN_REQUIRED, "it requires a PIN")}, False,
        ("PinRequired", "Set spec.confirm to its PIN, and hold its pairing buttons again."),
    ),
    "the radio does not search": (
        "", {"problem": "org.bluez.Error.NotReady"}, False,
        ("DiscoveryFailed", "cannot search for devices: org.bluez.Error.NotReady."),
    ),
    "nothing is seen while another device is connected": (
        "", {}, True,
        ("WindowOpen", "1 device is connected to this radio, and some small radios cannot"),
    ),
}  # fmt: skip


@pytest.mark.parametrize(
    ("device", "window", "connected", "expected"), PROBLEMS.values(), ids=PROBLEMS
)
def test_an_open_request_says_why_nothing_happens(
    build: Any, device: str, window: Any, connected: bool, expected: tuple[str, str]
) -> None:
    facts = {"device": build.pad()} if connected else {}
    world = world_with(build, open_request(build, device), window=window, **facts)
    phase, reason, message = short(status_of(world))
    assert (phase, reason) == ("Open", expected[0])
    assert expected[1] in message


COMPARE = (
    f"If {PAD} shows 012345 too, or has no display, set spec.confirm to 012345. If it shows another"
    " number, delete this PairingRequest."
)
FIND_PIN = (
    f"{PAD} requires a PIN. Set spec.confirm to the PIN in its manual. If it has keys and no fixed"
    " PIN, set any number, and type the same on the device."
)
PROMPTS: dict[str, tuple[Prompt, Passkey | None, tuple[str, str]]] = {
    "a passkey to type": (
        Prompt(PromptKind.SHOW_PASSKEY, PAD, "012345"), Passkey("012345"),
        ("PasskeyShown", f"Type 012345 on {PAD}, and press Enter there."),
    ),
    "a passkey of which two digits were typed": (
        Prompt(PromptKind.SHOW_PASSKEY, PAD, "012345", 2), Passkey("012345", 2),
        ("PasskeyShown", f"Type 012345 on {PAD}, and press Enter there."),
    ),
    "a PIN to type": (
        Prompt(PromptKind.SHOW_PIN, PAD, "0000"), Passkey("0000"),
        ("PasskeyShown", f"Type 0000 on {PAD}, and press Enter there."),
    ),
    "a number to compare": (
        Prompt(PromptKind.CONFIRM, PAD, "012345"), Passkey("012345"),
        ("ConfirmationRequired", COMPARE),
    ),
    "a passkey that the device shows": (
        Prompt(PromptKind.ENTER_PASSKEY, PAD), None,
        ("PasskeyRequired", f"{PAD} shows a number. Set spec.confirm to this number."),
    ),
    "a PIN that only the user knows": (
        Prompt(PromptKind.ENTER_PIN, PAD), None,
        ("PinRequired", FIND_PIN),
    ),
}  # fmt: skip


@pytest.mark.parametrize(("prompt", "passkey", "step"), PROMPTS.values(), ids=PROMPTS)
def test_a_request_says_what_to_do_with_the_passkey(
    build: Any, prompt: Prompt, passkey: Passkey | None, step: tuple[str, str]
) -> None:
    request = open_request(build, PAD.colons)
    window = {"seen": (SEEN,), "approved": PAD, "prompt": prompt}
    status = status_of(world_with(build, request, window=window))
    assert (status.passkey, short(status)) == (passkey, ("Open", *step))


def test_a_passkey_is_removed_when_it_is_no_longer_needed(build: Any) -> None:
    request = open_request(build, PAD.colons, passkey={"digits": "012345"})
    status = status_of(world_with(build, request, window={"seen": (SEEN,), "approved": PAD}))
    assert status.passkey is None


@pytest.mark.parametrize("available", [True, False], ids=["it opens now", "it cannot open"])
def test_a_window_that_is_not_open_shows_no_passkey(build: Any, available: bool) -> None:
    request = build.request_object(phase="Pending", passkey={"digits": "012345"})
    assert status_of(world_with(build, request, available=available)).passkey is None


def never_seen(seen: str) -> tuple[str, str, str]:
    message = (
        f"{OTHER} was not seen while the window was open. Devices seen: {seen}. Hold its pairing"
        " buttons until its light blinks fast, and start a new pairing. 1 device is connected to this"
        " radio, and some small radios cannot search or pair then. Switch it off."
    )
    return "Expired", "DeviceNeverSeen", message


ENDS: dict[str, tuple[str, str, dict[str, Any], tuple[str, str, str]]] = {
    "paired": (
        PAD.colons, LATER, {"paired": PAD},
        (
            "Paired", "Paired",
            (
                'A0:AB:51:33:B7:12 is paired. To see its state, run "kubectl get peripheral'
                ' a0-ab-51-33-b7-12".'
            ),
        ),
    ),
    "failed until the end of its window": (
        PAD.colons, EARLIER,
        {"failure": PairingFailure(Reason.PAIRING_REJECTED, "Authentication Rejected")},
        (
            "Failed", "PairingRejected",
            (
                "Pairing A0:AB:51:33:B7:12 failed: Authentication Rejected. Put the device into"
                " pairing mode, and start a new pairing."
            ),
        ),
    ),
    "failed after the old bond was removed": (
        PAD.colons, EARLIER,
        {"failure": PairingFailure(Reason.PAIRING_REJECTED, "Authentication Rejected", True)},
        (
            "Failed", "PairingRejected",
            (
                "Pairing A0:AB:51:33:B7:12 failed: Authentication Rejected. Put the device into"
                " pairing mode, and start a new pairing. Its earlier bond is loaded again"
                " at the end of this request."
            ),
        ),
    ),
    "failed in a way that holding its buttons again does not help": (
        PAD.colons, LATER,
        {"failure": PairingFailure(Reason.STALE_KERNEL_KEY, "the kernel has an old key")},
        (
            "Failed", "StaleKernelKey",
            (
                "Pairing A0:AB:51:33:B7:12 failed: the kernel has an old key. Restart the"
                " operator's pod, and start a new pairing."
            ),
        ),
    ),
    "without an approval": (
        "", EARLIER, {"seen": (SEEN,)},
        (
            "Expired", "NotApproved",
            ("The window closed before a device was approved. Devices seen: A0:AB:51:33:B7:12."
            " Put the device into pairing mode, and start a new pairing."),
        ),
    ),
    "approved and never seen": (OTHER, EARLIER, {}, never_seen("none")),
    "approved too late": (
        PAD.colons, EARLIER, {"seen": (SEEN,)},
        (
            "Expired", "WindowClosed",
            "The window closed before A0:AB:51:33:B7:12 was paired. Start a new pairing.",
        ),
    ),
}  # fmt: skip


@pytest.mark.parametrize(("device", "closes", "window", "expected"), ENDS.values(), ids=ENDS)
def test_how_a_request_ends(
    build: Any, device: str, closes: str, window: Any, expected: Any
) -> None:
    request, bond = open_request(build, device, closes=closes), build.stored()
    world = build.world(
        device=build.pad(bonded="paired" in window),
        cluster=build.cluster(
            requests=[request], bonds=[bond], peripherals=[build.paired_peripheral()]
        ),
        windows=build.window(**window),
        bond_files={(RADIO, PAD): bond.files},
    )
    status = status_of(world)
    assert short(status) == expected
    assert status.finished_at == "2027-01-15T08:00:00Z"
    assert bool(status.peripheral) == (expected[0] == "Paired")


def test_a_pairing_under_way_may_finish_after_the_end_of_its_window(build: Any) -> None:
    request = open_request(build, PAD.colons, closes=EARLIER)
    world = world_with(build, request, window={"seen": (SEEN,), "approved": PAD})
    assert short(status_of(world))[:2] == ("Open", "Pairing")
    assert [window.device for window in desired_windows(world)] == [PAD]


def test_a_bond_made_before_the_operator_was_killed_counts_for_its_request(build: Any) -> None:
    request, bond = open_request(build, PAD.colons, peripheral=PAD.dashes), build.stored()
    world = build.world(
        device=build.pad(),
        cluster=build.cluster(
            requests=[request], bonds=[bond], peripherals=[build.paired_peripheral()]
        ),
        bond_files={(RADIO, PAD): bond.files},
    )
    assert short(status_of(world))[:2] == ("Paired", "Paired")
    assert list(desired_windows(world)) == [], "another pairing would remove the bond"


OLDER: dict[str, dict[str, Any] | None] = {
    "the window has not taken up the approval yet": {},
    "the window waits for the device": {"approved": PAD},
    "the operator was restarted": None,
}


@pytest.mark.parametrize("window", OLDER.values(), ids=OLDER)
def test_a_bond_that_is_older_than_the_approval_does_not_count(build: Any, window: Any) -> None:
    bond = build.stored(request="uid-old")
    world = build.world(
        device=build.pad(),
        cluster=build.cluster(requests=[open_request(build, PAD.colons)], bonds=[bond]),
        windows={} if window is None else build.window(**window),
        bond_files={(RADIO, PAD): bond.files},
    )
    assert short(status_of(world))[0] == "Open"
    assert [window.device for window in desired_windows(world)] == [PAD]


def test_a_bond_is_recorded_as_soon_as_it_is_made(build: Any) -> None:
    request = open_request(build, PAD.colons)
    window = {"seen": (SEEN,), "approved": PAD, "bonding": PAD}
    status = status_of(world_with(build, request, window=window, device=build.pad()))
    assert (status.peripheral, short(status)[:2]) == (PAD.dashes, ("Open", "Pairing"))


def test_a_window_that_has_paired_a_device_is_kept_until_that_is_recorded(build: Any) -> None:
    private = "5A:11:22:33:44:55"
    request = open_request(build, private, closes=EARLIER)
    world = world_with(build, request, window={"paired": PAD}, device=build.pad())
    assert short(status_of(world))[:2] == ("Open", "SavingBond")
    assert [window.uid for window in desired_windows(world)] == ["uid-pad"]


def test_a_paired_request_does_not_expire_while_bluetoothd_is_unavailable(build: Any) -> None:
    request = open_request(build, PAD.colons, EARLIER, peripheral=PAD.dashes)
    status = status_of(world_with(build, request, available=False))
    assert (status.peripheral, short(status)[:2]) == (PAD.dashes, ("Open", "BluetoothUnavailable"))


def keys(digit: str) -> dict[str, bytes]:
    return {"info": b"[LinkKey]\nKey=" + digit.encode() * 32}


# Whether there is a Peripheral, the request in the Secret, and the files on the disk.
UNSAVED: dict[str, tuple[bool, str, dict[str, bytes]]] = {
    "no Secret": (True, "", keys("2")),
    "the Secret has the keys of an earlier pairing": (True, "uid-old", keys("2")),
    "the files are not complete yet": (True, "uid-old", {}),
    "no Peripheral": (False, "uid-pad", keys("1")),
}


@pytest.mark.parametrize(("peripheral", "secret", "files"), UNSAVED.values(), ids=UNSAVED)
def test_a_request_is_not_paired_before_its_bond_is_saved(
    build: Any, peripheral: bool, secret: str, files: dict[str, bytes]
) -> None:
    cluster = build.cluster(
        requests=[open_request(build, PAD.colons)],
        peripherals=None if peripheral else [],
        bonds=[build.stored(files=keys("1"), request=secret)] if secret else [],
    )
    world = build.world(
        device=build.pad(),
        cluster=cluster,
        windows=build.window(paired=PAD),
        bond_files={(RADIO, PAD): files} if files else {},
    )
    status = status_of(world)
    assert short(status)[:2] == ("Open", "SavingBond")
    assert status.peripheral == "a0-ab-51-33-b7-12"


@pytest.mark.parametrize(
    ("shown", "expected"),
    [({}, ("Open", "SavingBond")), ({"pairedAt": EARLIER}, ("Paired", "Paired"))],
)
def test_a_request_ends_only_when_the_peripheral_shows_the_pairing(build, shown, expected):
    """The request may be deleted at once, and the order of the players depends on `pairedAt`."""
    cluster = build.cluster(
        requests=[open_request(build, PAD.colons)],
        peripherals=[build.peripheral_object() | {"status": shown}],
        bonds=[build.stored(files=keys("1"))],
    )
    world = build.world(
        device=build.pad(),
        cluster=cluster,
        windows=build.window(paired=PAD),
        bond_files={(RADIO, PAD): keys("1")},
    )
    assert short(status_of(world))[:2] == expected


# What keeps a new bond from being saved, and how the request names it.
CAUSES: dict[str, tuple[dict[str, Any], str]] = {
    "a full volume": (
        {"changing_files": {(RADIO, PAD): {}}, "storage_problem": "/bonds is full"},
        "bluetoothd on node node-1 has not written the keys, because /bonds is full",
    ),
    "a quota": (
        {"bond_files": {(RADIO, PAD): keys("2")}, "failures": {secret_target(PAD): "over quota"}},
        "over quota",
    ),
}


@pytest.mark.parametrize(("facts", "cause"), CAUSES.values(), ids=CAUSES)
@pytest.mark.parametrize(("closes", "phase"), [(LATER, "Open"), (EARLIER, "Failed")])
def test_a_bond_that_cannot_be_saved_ends_its_request_with_the_cause(
    build: Any, facts: dict[str, Any], cause: str, closes: str, phase: str
) -> None:
    request = open_request(build, PAD.colons, closes)
    world = world_with(build, request, window={"paired": PAD}, device=build.pad(), **facts)
    message = f"{PAD} is paired, but its bond cannot be saved: {cause}."
    assert short(status_of(world)) == (phase, "BondNotSaved", message)
    (status,) = (a.status for a in plan(world).actions if a.target.startswith("status of Peri"))
    assert status.conditions[0].reason == "BondNotSaved"
    assert cause in status.conditions[0].message


def test_a_finished_request_is_deleted_after_its_time_and_not_before(build: Any) -> None:
    world = world_with(
        build, build.request_object(phase="Paired", finishedAt="2027-01-15T07:59:01Z")
    )
    assert list(pairing_requests(world)) == []
    assert plan(world).next_deadline == 1_800_000_001.0
    due = build.request_object(phase="Paired", finishedAt="2027-01-15T07:59:00Z")
    assert list(pairing_requests(world_with(build, due))) == [
        Delete(PAIRINGREQUESTS, "pad", "games", "uid-pad")
    ]


@pytest.mark.parametrize(
    ("member", "mark"),
    [
        ("annotations", "argocd.argoproj.io/tracking-id"),
        ("labels", "kustomize.toolkit.fluxcd.io/name"),
        ("annotations", "meta.helm.sh/release-name"),
        ("annotations", "objectset.rio.cattle.io/id"),
    ],
)
def test_a_finished_request_stays_if_a_tool_would_create_it_again(build, member, mark):
    due = build.request_object(phase="Paired", finishedAt="2027-01-15T07:59:00Z")
    due["metadata"][member] = {mark: "pads"}
    assert list(pairing_requests(world_with(build, due))) == []


@pytest.mark.parametrize(
    ("device", "generation", "applied", "ttl", "stays"),
    [
        pytest.param("A0:AB:51:33:B7:12", 1, "", 86400, True, id="created with the address"),
        pytest.param("A0:AB:51:33:B7:12", 2, '{"device":"A"}', 86400, True, id="address applied"),
        pytest.param("A0:AB:51:33:B7:12", 2, '{"spec":{}}', 86400, False, id="address patched"),
        pytest.param("A0:AB:51:33:B7:12", 1, "", 60, False, id="with its own time"),
        pytest.param("", 1, '{"spec":{}}', 86400, False, id="without an address"),
    ],
)
def test_a_finished_request_stays_if_its_manifest_has_the_address(
    build, device, generation, applied, ttl, stays
):
    old = build.request_object(device, phase="Expired", finishedAt="2027-01-01T00:00:00Z")
    annotations = {"kubectl.kubernetes.io/last-applied-configuration": applied}
    old["metadata"] |= {"generation": generation, "annotations": annotations}
    old["spec"]["ttlSecondsAfterFinished"] = ttl
    assert (list(pairing_requests(world_with(build, old))) == []) is stays


def test_an_unchanged_status_is_not_written_again(build: Any) -> None:
    request = open_request(build)
    status = status_of(world_with(build, request, window={"seen": (SEEN,)}))
    request["status"] = build.as_json(status)
    assert list(pairing_requests(world_with(build, request, window={"seen": (SEEN,)}))) == []


@pytest.mark.parametrize(
    ("name", "alias", "approved", "closes", "has_hint"),
    [
        ("Pro Controller", "Den", "", LATER, False),
        ("Joy-Con (L)", "Den", PAD.colons, EARLIER, True),
        ("Joy-Con (L)", "Den", PAD.colons, LATER, False),
        ("Joy-Con (L)", "Den", OTHER, EARLIER, False),
        ("Pro Controller", "Nintendo Den", PAD.colons, EARLIER, False),
        ("Pro Controller", "", PAD.colons, EARLIER, False),
        ("DualSense", "Den", PAD.colons, EARLIER, False),
    ],
)
def test_a_switch_controller_gets_a_hint_about_the_name(
    build, name, alias, approved, closes, has_hint
):
    request = open_request(build, approved, closes, seen=[{"address": PAD.colons, "name": name}])
    adapter = build.adapter_object() | {"spec": {"alias": alias}}
    status = status_of(build.world(cluster=build.cluster(requests=[request], adapters=[adapter])))
    assert ("spec.alias" in status.message) is has_hint
    assert ("spec.alias" in status.likely_cause) is has_hint
