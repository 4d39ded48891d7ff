"""The JSON form and the fingerprint of snapshots, and the validation of their values."""

from __future__ import annotations

import json
from dataclasses import replace
from typing import Any

import inputid
import pytest
from hypothesis import given
from hypothesis import strategies as st
from inputid import codes
from uinputrelay import AbsInfo, InvalidValueError, Snapshot
from uinputrelay import _limits as limits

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


def test_a_snapshot_survives_a_round_trip_through_json() -> None:
    assert Snapshot.from_json(PAD.to_json()) == PAD
    assert Snapshot.from_json(PAD.to_json()).fingerprint == PAD.fingerprint


def test_the_json_of_stored_snapshots_does_not_change() -> None:
    assert json.loads(PAD.to_json()) == {
        "format": 2,
        "name": "DualSense Wireless Controller",
        "id": [5, 0x054C, 0x0CE6, 0x8100],
        "props": [],
        "types": {"0": [], "1": [304, 305], "3": [0, 1, 2], "21": [80, 81]},
        "abs": {
            "0": [128, 0, 255, 0, 15, 0],
            "1": [127, 0, 255, 0, 15, 0],
            "2": [0, 0, 255, 0, 15, 0],
        },
    }


def test_rest_positions_are_stored_once_they_are_known() -> None:
    rested = replace(PAD, rests={2: 0, 0: 128})
    assert rested.to_mapping()["rests"] == {"0": 128, "2": 0}
    assert Snapshot.from_json(rested.to_json()) == rested != PAD


def test_unknown_members_are_ignored() -> None:
    assert Snapshot.from_mapping({**PAD.to_mapping(), "battery": 55}) == PAD


def test_a_name_that_is_not_utf8_survives_a_round_trip_through_json() -> None:
    odd = replace(PAD, name=b"Pad \xff\xfe".decode("utf-8", "surrogateescape"))
    assert (
        Snapshot.from_json(odd.to_json()).name.encode("utf-8", "surrogateescape") == b"Pad \xff\xfe"
    )


SAME_FINGERPRINT = {
    "another value": {"absinfo": {**PAD.absinfo, 0: AbsInfo(3, 0, 255, 0, 15)}},
    "another fuzz": {"absinfo": {**PAD.absinfo, 0: AbsInfo(128, 0, 255, 4, 15)}},
    "rest positions": {"rests": {0: 128}},
    "another flat": {"absinfo": {**PAD.absinfo, 0: AbsInfo(128, 0, 255, 0, 30)}},
}
OTHER_FINGERPRINT = {
    "another name": {"name": "Other"},
    "another version": {"version": 1},
    "another property": {"props": (6,)},
    "an additional key": {"types": {**PAD.types, 1: (304, 305, 306)}},
    "EV_REP": {"types": {**PAD.types, 0x14: ()}},
    "another range": {"absinfo": {**PAD.absinfo, 0: AbsInfo(128, 0, 254, 0, 15)}},
    "another resolution": {"absinfo": {**PAD.absinfo, 0: AbsInfo(128, 0, 255, 0, 15, 7)}},
}


@pytest.mark.parametrize("changes", SAME_FINGERPRINT.values(), ids=SAME_FINGERPRINT)
def test_the_fingerprint_is_the_same_with(changes: dict[str, Any]) -> None:
    assert replace(PAD, **changes).fingerprint == PAD.fingerprint


@pytest.mark.parametrize("changes", OTHER_FINGERPRINT.values(), ids=OTHER_FINGERPRINT)
def test_the_fingerprint_differs_with(changes: dict[str, Any]) -> None:
    assert replace(PAD, **changes).fingerprint != PAD.fingerprint


def test_the_fingerprint_is_the_same_in_every_release() -> None:
    """Stored reserved numbers contain it: with a new value no mirror would get its number back."""
    assert PAD.fingerprint == "b44a5ea4becdc709acc56c61a923a339"


def test_inputid_classifies_a_snapshot() -> None:
    assert set(inputid.classes(PAD.capabilities)) == {"joystick"}
    assert set(inputid.classes(REMOTE.capabilities)) == {"key", "keyboard"}


def test_keyboard_keys_are_below_btn_misc_without_key_reserved() -> None:
    assert REMOTE.has_keyboard_key
    assert not PAD.has_keyboard_key
    assert not replace(PAD, types={1: (0, 304)}).has_keyboard_key


def _changed(**changes: object) -> dict[str, object]:
    return {**PAD.to_mapping(), **changes}


INVALID: dict[str, object] = {
    "a list": [],
    "no name": {"id": [1, 2, 3, 4]},
    "three ids": _changed(id=[1, 2, 3]),
    "an id of 17 bits": _changed(id=[1, 2, 3, 65536]),
    "true instead of an id": _changed(id=[1, 2, 3, True]),
    "a name with NUL": _changed(name="a\0b"),
    "a name that cannot be encoded": _changed(name="\ud800"),
    "a name that is too long": _changed(name="x" * 257),
    "a type beyond EV_MAX": _changed(types={"32": []}),
    "a type that is not a number": _changed(types={"EV_KEY": []}),
    "a key beyond KEY_MAX": _changed(types={"1": [768]}),
    "a negative code": _changed(types={"1": [-1]}),
    "codes of EV_PWR": _changed(types={"22": [0]}),
    "five numbers of an axis": _changed(abs={"0": [0, 0, 0, 0, 0]}),
    "an axis value of 33 bits": _changed(abs={"0": [1 << 31, 0, 0, 0, 0, 0]}),
    "a float": _changed(abs={"0": [0.5, 0, 0, 0, 0, 0]}),
    "a property beyond INPUT_PROP_MAX": _changed(props=[32]),
}


@pytest.mark.parametrize("value", INVALID.values(), ids=INVALID)
def test_invalid_snapshot(value: object) -> None:
    with pytest.raises(InvalidValueError):
        Snapshot.from_mapping(value)


def test_text_that_is_not_json() -> None:
    with pytest.raises(InvalidValueError, match="not JSON"):
        Snapshot.from_json("{")


CODE_COUNTS = {
    event_type: count
    for event_type, count in limits.CODE_COUNTS.items()
    if event_type != codes.EV_SYN
}


@st.composite
def snapshots(draw: st.DrawFn) -> Snapshot:
    """Any snapshot that a kernel could report."""
    types = {
        event_type: tuple(draw(st.sets(st.integers(0, CODE_COUNTS[event_type] - 1), max_size=6)))
        for event_type in draw(st.sets(st.sampled_from(sorted(CODE_COUNTS)), max_size=4))
    }
    number = st.integers(-(1 << 31), (1 << 31) - 1)
    bus, vendor, product, version = draw(st.tuples(*[st.integers(0, 0xFFFF)] * 4))
    return Snapshot(
        draw(st.text(st.characters(exclude_characters="\0", codec="utf-8"), max_size=80)),
        bus,
        vendor,
        product,
        version,
        props=tuple(draw(st.sets(st.integers(0, 31), max_size=3))),
        types=types,
        absinfo={code: AbsInfo(*draw(st.tuples(*[number] * 6))) for code in types.get(3, ())},
    )


@given(snapshots())
def test_any_snapshot_survives_a_round_trip_through_json(snapshot: Snapshot) -> None:
    assert Snapshot.from_json(snapshot.to_json()) == snapshot
    inputid.classes(snapshot.capabilities)


GAMEPAD_KEYS = (304, 305, 307, 308)


@pytest.mark.parametrize(
    ("keys", "can_type"),
    [
        ((codes.KEY_A, codes.KEY_ENTER), True),
        ((codes.KEY_VOLUMEUP, codes.KEY_OK), True),
        ((codes.BTN_LEFT, codes.KEY_OK), False),
        (GAMEPAD_KEYS, False),
        ((*GAMEPAD_KEYS, codes.KEY_UP, codes.KEY_RECORD), False),
        ((*GAMEPAD_KEYS, codes.KEY_ENTER), True),
    ],
    ids=["keyboard", "remote", "mouse", "gamepad", "gamepad with arrows", "gamepad with Enter"],
)
def test_keyboards_and_remotes_can_type(keys: tuple[int, ...], can_type: bool) -> None:
    assert replace(PAD, types={**PAD.types, codes.EV_KEY: keys}).can_type is can_type
