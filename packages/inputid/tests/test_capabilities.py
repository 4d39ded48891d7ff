"""Capabilities are immutable, compare by content, and are stored as JSON without loss."""

from __future__ import annotations

import copy
import json
import pickle

import pytest
from hypothesis import given
from hypothesis import strategies as st

from inputid import Capabilities, classes, properties
from inputid import _bitmap as bitmap

int32 = st.integers(-(1 << 31), (1 << 31) - 1)
axis = st.none() | st.tuples(int32, int32, int32)
id16 = st.integers(0, 0xFFFF)
FIELDS = {
    **{name: st.integers(0, (1 << width) - 1) for name, width in bitmap.WIDTHS.items()},
    **dict.fromkeys(("bustype", "vendor", "product", "version"), id16),
    "x": axis,
    "y": axis,
}
capabilities = st.builds(Capabilities, **FIELDS)

GAMEPAD = Capabilities(
    ev=0xB,
    key=0x7CDB << 304,
    abs=0x3003F,
    bustype=3,
    vendor=0x45E,
    product=0x28E,
    version=0x114,
    x=(-32768, 32767, 0),
    y=(-32768, 32767, 0),
)
GAMEPAD_JSON = (
    '{"ev":"b","key":"7cdb000000000000 0 0 0 0","abs":"3003f","id":[3,1118,654,276],'
    '"x":[-32768,32767,0],"y":[-32768,32767,0],"format":2}'
)


def test_the_json_form() -> None:
    assert GAMEPAD.to_json() == GAMEPAD_JSON
    assert Capabilities.from_json(GAMEPAD_JSON) == GAMEPAD
    assert Capabilities.from_json(GAMEPAD_JSON.encode()) == GAMEPAD
    assert Capabilities().to_json() == '{"id":[0,0,0,0],"format":2}'


@given(capabilities)
def test_any_value_survives_a_round_trip_through_json(value: Capabilities) -> None:
    restored = Capabilities.from_json(value.to_json())
    assert restored == value
    assert hash(restored) == hash(value)
    assert classes(restored) == classes(value)
    assert properties(restored, 252) == properties(value, 252)
    assert Capabilities.from_mapping(json.loads(json.dumps(value.to_mapping()))) == value


def test_bitmaps_of_a_mapping_may_be_integers_codes_or_words() -> None:
    forms: list[dict[str, object]] = [
        {"ev": 0x3, "key": 1 << 116},
        {"ev": [0, 1], "key": (116,)},
        {"ev": {0, 1}, "key": range(116, 117)},
        {"ev": "3", "key": "10000000000000 0"},
    ]
    assert {Capabilities.from_mapping(form) for form in forms} == {Capabilities(ev=3, key=1 << 116)}


def test_a_mapping_may_have_separate_members_for_the_ids() -> None:
    assert Capabilities.from_mapping({"bustype": 5, "vendor": 0x54C}).vendor == 0x54C


def test_unknown_members_are_ignored() -> None:
    assert Capabilities.from_mapping({"ev": "1", "name": "pad", "v": 2}) == Capabilities(ev=1)


@pytest.mark.parametrize(
    ("form", "message"),
    [
        ({"key": "zz"}, "key: not hexadecimal words"),
        ({"key": ""}, "key: not hexadecimal words"),
        ({"abs": "1 0"}, "abs: not hexadecimal words"),
        ({"key": -1}, "key: a code outside 0..767"),
        ({"key": 1 << 768}, "key: a code outside 0..767"),
        ({"key": [768]}, "key: a code outside 0..767"),
        ({"key": [-1]}, "key: a code outside 0..767"),
        ({"key": [True]}, "key: a code outside 0..767"),
        ({"key": ["1"]}, "key: a code outside 0..767"),
        ({"key": True}, "key: neither hexadecimal words, an integer nor codes"),
        ({"key": None}, "key: neither hexadecimal words, an integer nor codes"),
        ({"key": 1.5}, "key: neither hexadecimal words, an integer nor codes"),
        ({"id": [1, 2, 3]}, "id: not"),
        ({"id": "0003"}, "id: not"),
        ({"id": [1, 2, 3, 65536]}, "id: a number outside 0..65535"),
        ({"id": [1, 2, 3, -1]}, "id: a number outside 0..65535"),
        ({"bustype": "5"}, "id: a number outside 0..65535"),
        ({"x": [0, 1]}, "x: not"),
        ({"y": [0, 1, 1 << 31]}, "y: a number outside 32 bits"),
        ({"y": [0, 1, 1.0]}, "y: a number outside 32 bits"),
    ],
)
def test_the_error_for_an_invalid_mapping_names_the_member(
    form: dict[str, object], message: str
) -> None:
    with pytest.raises(ValueError, match=f"^{message}"):
        Capabilities.from_mapping(form)


@pytest.mark.parametrize("text", ["[]", "3", "null", "{", "", "nonsense"])
def test_text_that_is_no_json_object_is_refused(text: str) -> None:
    with pytest.raises(ValueError, match=r"Expecting|must be a JSON object"):
        Capabilities.from_json(text)


json_values = st.recursive(
    st.none() | st.booleans() | st.integers() | st.floats() | st.text(max_size=8),
    lambda inner: (
        st.lists(inner, max_size=5) | st.dictionaries(st.text(max_size=4), inner, max_size=3)
    ),
    max_leaves=8,
)
members = st.sampled_from([*bitmap.NAMES, "id", "x", "y", "bustype", "vendor"])


@given(st.dictionaries(members, json_values, max_size=6))
def test_any_mapping_is_read_or_raises_value_error(form: dict[str, object]) -> None:
    try:
        value = Capabilities.from_mapping(form)
    except ValueError:
        return
    assert Capabilities.from_json(value.to_json()) == value


@pytest.mark.parametrize("name", Capabilities.__slots__)
def test_fields_cannot_be_changed(name: str) -> None:
    with pytest.raises(AttributeError, match="frozen"):
        setattr(GAMEPAD, name, 0)
    with pytest.raises(AttributeError, match="frozen"):
        delattr(GAMEPAD, name)


def test_fields_cannot_be_added() -> None:
    assert not hasattr(GAMEPAD, "__dict__")
    with pytest.raises(AttributeError, match="frozen"):
        GAMEPAD.serial = 1


def test_replace_does_not_change_the_original() -> None:
    changed = GAMEPAD.replace(bustype=5, x=None)
    assert (changed.bustype, changed.x, changed.key) == (5, None, GAMEPAD.key)
    assert GAMEPAD.bustype == 3
    with pytest.raises(TypeError, match="no such field: serial"):
        GAMEPAD.replace(serial=1)


def test_equal_values_have_equal_hashes_and_copies_are_equal() -> None:
    equal = Capabilities.from_json(GAMEPAD_JSON)
    assert len({GAMEPAD, equal, GAMEPAD.replace(bustype=5)}) == 2
    assert (
        copy.deepcopy(GAMEPAD)
        == copy.copy(GAMEPAD)
        == pickle.loads(pickle.dumps(GAMEPAD))
        == GAMEPAD
    )
    assert GAMEPAD != GAMEPAD_JSON


def test_bits_beyond_the_arrays_of_udev_are_dropped() -> None:
    assert Capabilities(ev=1 << 64 | 1, key=1 << 768, bustype=0x1_0003) == Capabilities(
        ev=1, bustype=3
    )


def test_an_axis_beyond_32_bits_is_refused() -> None:
    with pytest.raises(ValueError, match="32 bits"):
        Capabilities(x=(0, 1 << 31, 0))


def test_repr_omits_empty_fields() -> None:
    assert repr(Capabilities(ev=1, x=(0, 1, 2))) == "Capabilities(ev=0x1, x=(0, 1, 2))"


def test_the_round_trips_use_every_field() -> None:
    assert set(FIELDS) == set(Capabilities.__slots__)
