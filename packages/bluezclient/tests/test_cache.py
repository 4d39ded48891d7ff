"""The cache of objects, after signals in any order."""

from __future__ import annotations

from typing import Any

import pytest
from bluezclient._connection.cache import ObjectCache
from bluezclient._connection.layered_map import LayeredMap
from bluezclient._model import decode_objects
from bluezclient._properties import ADAPTER as ADAPTER1
from bluezclient._properties import BATTERY, DEVICE, INPUT
from hypothesis import given
from hypothesis import strategies as st

from .conftest import ADAPTER, PAD

HCI0, HCI1 = "/org/bluez/hci0", "/org/bluez/hci1"
PATHS = [HCI0, HCI1, f"{HCI0}/{PAD.path_segment}", f"{HCI1}/{PAD.path_segment}", "/org/bluez"]
ADDRESSES = st.sampled_from([ADAPTER.colons, PAD.colons, "invalid", ""])
PROPERTIES = st.fixed_dictionaries(
    {},
    optional={
        "Address": ADDRESSES,
        "Adapter": st.sampled_from([HCI0, HCI1]),
        "Powered": st.booleans(),
        "Paired": st.booleans(),
        "Bonded": st.booleans(),
        "RSSI": st.integers(-100, 0),
        "Percentage": st.integers(0, 100),
        "ReconnectMode": st.sampled_from(["device", "any"]),
        "Unknown": st.integers(),
    },
)
INTERFACES = st.sampled_from([ADAPTER1, DEVICE, BATTERY, INPUT, "org.bluez.Unknown1"])
STEPS = st.lists(
    st.one_of(
        st.tuples(
            st.just("added"),
            st.sampled_from(PATHS),
            st.dictionaries(INTERFACES, PROPERTIES, max_size=3),
        ),
        st.tuples(st.just("removed"), st.sampled_from(PATHS), st.lists(INTERFACES, max_size=3)),
        st.tuples(
            st.just("changed"),
            st.sampled_from(PATHS),
            st.tuples(
                INTERFACES, PROPERTIES, st.lists(st.sampled_from(["RSSI", "Address"]), max_size=2)
            ),
        ),
    ),
    max_size=8,
)


@given(STEPS)
def test_the_cache_equals_the_decoded_objects_after_every_change(
    steps: list[tuple[str, str, Any]],
) -> None:
    cache = ObjectCache({})
    for kind, path, facts in steps:
        if kind == "added":
            cache.interfaces_added(path, facts)
        elif kind == "removed":
            cache.interfaces_removed(path, facts)
        else:
            cache.properties_changed(path, *facts)
        adapters, devices = decode_objects(cache._objects)
        assert (dict(cache.adapters), dict(cache.devices)) == (adapters, devices)


@pytest.mark.parametrize("adapter_first", [True, False])
def test_a_device_can_be_announced_before_its_adapter(
    adapter_first: bool,
) -> None:
    device = {DEVICE: {"Address": PAD.colons, "Adapter": HCI0}}
    announcements = [(PATHS[2], device), (HCI0, {ADAPTER1: {"Address": ADAPTER.colons}})]
    cache = ObjectCache({})
    for path, interfaces in reversed(announcements) if adapter_first else announcements:
        cache.interfaces_added(path, interfaces)
    assert cache.devices[PATHS[2]].adapter_address == ADAPTER


@pytest.mark.parametrize(
    ("signals", "connected"),
    [
        ([{"ServicesResolved": True}], True),
        ([{"ServicesResolved": False}], False),
        ([{"ServicesResolved": True}, {"ServicesResolved": False}], True),
        ([{"ServicesResolved": True}, {"Connected": False}], False),
        ([{"ServicesResolved": True, "Connected": False}], False),
    ],
)
def test_resolved_services_announce_a_connection(signals, connected):
    cache = ObjectCache(
        {
            HCI0: {ADAPTER1: {"Address": ADAPTER.colons}},
            PATHS[2]: {DEVICE: {"Address": PAD.colons, "Adapter": HCI0, "Connected": False}},
        }
    )
    for changed in signals:
        cache.properties_changed(PATHS[2], DEVICE, changed, [])
    assert cache.devices[PATHS[2]].connected is connected


def test_devices_are_removed_with_their_adapter() -> None:
    cache = ObjectCache(
        {
            HCI0: {ADAPTER1: {"Address": ADAPTER.colons}},
            PATHS[2]: {DEVICE: {"Address": PAD.colons, "Adapter": HCI0}},
        }
    )
    cache.interfaces_removed(HCI0, [ADAPTER1])
    assert (dict(cache.adapters), dict(cache.devices)) == ({}, {})


def test_the_name_of_a_property_is_one_string_for_all_devices() -> None:
    """Thousands of devices can be in range, and each signal brings new strings."""
    cache = ObjectCache({})
    for path in PATHS[2:4]:
        properties = {"Address": PAD.colons, "".join(["Un", "known"]): 4}
        cache.interfaces_added(path, {DEVICE: properties})
    first, second = (next(iter(cache.devices[path].extra)) for path in PATHS[2:4])
    assert first == "Unknown"
    assert first is second


@given(
    st.lists(st.dictionaries(st.integers(0, 99).map(str), st.none() | st.integers(), max_size=40))
)
def test_a_changed_copy_of_a_layered_map_equals_a_changed_dict(
    steps: list[dict[str, int | None]],
) -> None:
    expected: dict[str, int] = {}
    copies: list[tuple[LayeredMap[int], dict[str, int]]] = [(LayeredMap({}), expected)]
    for changes in steps:
        merged = {**expected, **changes}
        expected = {key: value for key, value in merged.items() if value is not None}
        copies.append((copies[-1][0].changed(changes), expected))
    for copy, content in copies:
        assert all(copy.get(str(key)) == content.get(str(key)) for key in range(100))
        assert copy == content
        assert len(copy) == len(content)
