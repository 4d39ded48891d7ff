"""The JSON form of desired and observed states, and the validation of their values."""

from __future__ import annotations

import json

import pytest
from hypothesis import given
from hypothesis import strategies as st
from uinputrelay import (
    AbsInfo,
    Axis,
    DesiredNode,
    DesiredPeripheral,
    DesiredState,
    InvalidValueError,
    NodeState,
    Observed,
    PeripheralState,
    ReservedNumber,
    Snapshot,
    largest,
)

ADDRESS = "A0:AB:51:33:B7:12"
PAD = Snapshot(
    name="DualSense Wireless Controller",
    bus=5,
    vendor=0x054C,
    product=0x0CE6,
    version=0x8100,
    types={0: (), 1: (304, 305), 3: (0, 1, 2), 0x15: (80, 81)},
    absinfo={
        0: AbsInfo(128, 0, 255, 0, 15),
        1: AbsInfo(127, 0, 255, 0, 15),
        2: AbsInfo(0, 0, 255, 0, 15),
    },
)
REMOTE = Snapshot("Remote", 5, 1, 2, 3, types={0: (), 1: (*range(1, 32), 103), 0x14: ()})


DESIRED = DesiredState(
    (
        DesiredPeripheral(
            ADDRESS,
            "04:4A:69:66:92:27",
            (
                DesiredNode(PAD, frozenset({1, 3})),
                DesiredNode(REMOTE, None),
                DesiredNode(REMOTE, frozenset()),
            ),
            {3: Axis(4, None), 4: Axis(None, 8)},
            awake=False,
            exclusive=True,
        ),
        DesiredPeripheral("A0:AB:51:33:B7:13"),
    ),
    (ReservedNumber(13, 64, ADDRESS, PAD.fingerprint),),
)


def test_a_desired_state_survives_a_round_trip_through_json() -> None:
    read = DesiredState.from_mapping(json.loads(json.dumps(DESIRED.to_mapping())))
    assert read == DESIRED
    assert read.digest == DESIRED.digest


def test_an_observed_state_survives_a_round_trip_through_json() -> None:
    node = NodeState(
        PAD,
        path="/dev/input/event7",
        major=13,
        minor=71,
        connected=True,
        events=10,
        losses=1,
        differences=("name: shortened",),
        input_path="/dev/input/event3",
        reads=9,
        device="boot/input17",
    )
    missing = NodeState(REMOTE, error="cannot create the mirror: no /dev/uinput")
    state = Observed(
        (PeripheralState(ADDRESS, (node, missing), "EACCES"),), (65, 66), DESIRED.digest
    )
    assert Observed.from_mapping(json.loads(json.dumps(state.to_mapping()))) == state


def _with(**changes: object) -> dict[str, object]:
    return {"peripherals": [{"address": ADDRESS, **changes}]}


INVALID: dict[str, tuple[object, str]] = {
    "lower-case address": (_with(address=ADDRESS.lower()), r"regex .*peripherals\[0\]\.address"),
    "a slash in the address": (_with(address="A/B"), r"regex .*peripherals\[0\]\.address"),
    "an empty address": (_with(address=""), r"regex .*peripherals\[0\]\.address"),
    "no address": ({"peripherals": [{}]}, "missing required field `address`"),
    "one address twice": ({"peripherals": [{"address": "A"}, {"address": "A"}]}, "twice"),
    "no types": (_with(nodes=[{"snapshot": PAD.to_mapping()}]), "types is missing"),
    "a type beyond EV_MAX": (
        _with(nodes=[{"snapshot": PAD.to_mapping(), "types": [99]}]),
        r"nodes\[0\]: .* <= 31 .*types",
    ),
    "ABS_MT_SLOT": (_with(axes={"47": {"fuzz": 1}}), "ABS_MT_SLOT"),
    "a negative fuzz": (_with(axes={"0": {"fuzz": -1}}), "fuzz"),
    "a number for awake": (_with(awake=1), "awake"),
    "a number for exclusive": (_with(exclusive=1), "exclusive"),
    "257 peripherals": ({"peripherals": [{"address": str(n)} for n in range(257)]}, "256"),
    "a reserved number without a fingerprint": (
        {"reserved": [[13, 64, "A"]]},
        r"length 4.*reserved\[0\]",
    ),
    "an object instead of an array": ({"peripherals": {}}, "peripherals: Expected `array`"),
    "33 nodes": (_with(nodes=[{"snapshot": PAD.to_mapping(), "types": None}] * 33), "32 .*nodes"),
    "1025 reserved numbers": ({"reserved": [[13, 64, "A", "f"]] * 1025}, "1024 .*reserved"),
    "a long text": (_with(disconnected_by="x" * 65), "64 .*disconnected_by"),
    "a text with NUL": (_with(last_disconnection="\0"), "last_disconnection"),
    "a line break after an address": (_with(address="A\n"), "address"),
    "a lone surrogate as the code of an axis": (_with(axes={"\ud800": {}}), "axes"),
    "a snapshot with a key beyond KEY_MAX": (
        _with(nodes=[{"snapshot": PAD.to_mapping() | {"types": {"1": [768]}}, "types": None}]),
        r"peripherals\[0\]\.nodes\[0\]\.snapshot\.types\.1: ",
    ),
}


@pytest.mark.parametrize(("value", "message"), INVALID.values(), ids=INVALID)
def test_invalid_desired_state(value: object, message: str) -> None:
    with pytest.raises(InvalidValueError, match=message):
        DesiredState.from_mapping(value)


@pytest.mark.parametrize(
    ("settings", "expected"),
    [
        ([], {}),
        ([{3: Axis(4)}, {0: Axis(flat=8)}], {0: Axis(flat=8), 3: Axis(4)}),
        ([{3: Axis(4, 1)}, {3: Axis(2, 8)}, {3: Axis()}], {3: Axis(4, 8)}),
        ([{3: Axis(0)}, {3: Axis()}], {3: Axis(0)}),
    ],
    ids=["no settings", "different axes", "the largest of each", "0 is a setting"],
)
def test_the_largest_settings_of_each_axis(
    settings: list[dict[int, Axis]], expected: dict[int, Axis]
) -> None:
    assert largest(*settings) == expected


JSON = st.recursive(
    st.none() | st.booleans() | st.integers() | st.floats() | st.text(max_size=8),
    lambda inner: (
        st.lists(inner, max_size=4)
        | st.dictionaries(
            st.sampled_from(
                [
                    "peripherals",
                    "reserved",
                    "address",
                    "nodes",
                    "snapshot",
                    "types",
                    "abs",
                    "id",
                    "0",
                ]
            ),
            inner,
            max_size=4,
        )
    ),
    max_leaves=20,
)


@given(JSON)
def test_any_json_is_either_read_or_refused(value: object) -> None:
    for read in (DesiredState.from_mapping, Observed.from_mapping, Snapshot.from_mapping):
        try:
            read(value)
        except InvalidValueError:
            continue


def test_idleness_the_cable_and_the_wake_press_survive_the_protocol_and_are_otherwise_left_out():
    pad = DesiredPeripheral("A0:AB:51:33:B7:12", wake_press=False, idle_timeout=900)
    assert DesiredState.from_mapping(DesiredState((pad,)).to_mapping()).peripherals == (pad,)
    state = PeripheralState(pad.address, idle=True, on_usb=True, waits_for_udev=True)
    observed = Observed((state,))
    assert Observed.from_mapping(observed.to_mapping()) == observed
    plain = DesiredState((DesiredPeripheral(pad.address),)).to_json()
    assert b"idle" not in plain
    assert b"wake_press" not in plain
