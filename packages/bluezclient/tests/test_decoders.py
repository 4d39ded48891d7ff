"""Addresses, kinds of devices, reasons, management events, errors and properties."""

from __future__ import annotations

import dataclasses
import struct
from typing import Any

import pytest
from bluezclient import (
    Adapter,
    AdapterStatus,
    AdapterUnpowered,
    Address,
    AddressError,
    AuthenticationFailed,
    Battery,
    BluetoothdNotRunning,
    BluezError,
    Busy,
    CallFailed,
    Device,
    DeviceGone,
    DeviceUnreachable,
    DisconnectCause,
    Evidence,
    PairingRejected,
    Reason,
    Session,
    classify,
    disconnect_reason,
    is_benign,
    is_flapping,
    readable,
    sleeps_when_idle,
)
from bluezclient import (
    _errors as errors,
)
from bluezclient._connection.mgmt import Disconnection, parse
from bluezclient._model import decode_device, decode_objects
from bluezclient._properties import (
    ADAPTER_PROPERTIES,
    BATTERY_PROPERTIES,
    DEVICE,
    DEVICE_PROPERTIES,
    INPUT_PROPERTIES,
)
from hypothesis import given
from hypothesis import strategies as st

from .conftest import ADAPTER, PAD

# -- addresses ---------------------------------------------------------------------------------


@pytest.mark.parametrize(
    "spelling",
    [
        "A0:AB:51:33:B7:12",
        "a0:ab:51:33:b7:12",
        "a0-ab-51-33-b7-12",
        "A0_AB_51_33_B7_12",
        "a0ab5133b712",
    ],
)
def test_all_spellings_of_an_address_are_equal(spelling: str) -> None:
    address = Address(spelling)
    assert address == PAD
    assert hash(address) == hash(PAD)
    assert (address.colons, address.dashes) == ("A0:AB:51:33:B7:12", "a0-ab-51-33-b7-12")
    assert address.path_segment == "dev_A0_AB_51_33_B7_12"


@pytest.mark.parametrize(
    "text",
    [
        "",
        "A0:AB:51:33:B7",
        "A0:AB:51:33:B7:12:00",
        "A0:AB-51:33:B7:12",
        "G0:AB:51:33:B7:12",
        "A0:AB:51:33:B7:12\n",
        " A0:AB:51:33:B7:12",
        "dev_A0_AB_51_33_B7_12",
        "/org/bluez/hci0/dev_A0_AB_51_33_B7_12",
        "\u0661" * 12,
    ],
)
def test_invalid_addresses_are_quoted_in_the_error(text: str) -> None:
    with pytest.raises(AddressError) as caught:
        Address(text)
    assert repr(text) in str(caught.value)


@given(st.binary(min_size=6, max_size=6))
def test_an_address_can_be_parsed_from_each_of_its_spellings(octets: bytes) -> None:
    address = Address.from_little_endian(octets)
    assert address.little_endian == octets
    assert Address(address.colons) == Address(address.dashes) == Address(str(address)) == address
    assert bool(address) == any(octets)


@given(st.lists(st.binary(min_size=6, max_size=6)))
def test_addresses_sort_like_their_text(octets: list[bytes]) -> None:
    addresses = [Address.from_little_endian(o) for o in octets]
    assert [a.colons for a in sorted(addresses)] == sorted(a.colons for a in addresses)


# -- kinds of devices --------------------------------------------------------------------------


@pytest.mark.parametrize(
    ("value", "major", "minor", "services"),
    [
        (0x002508, "peripheral", "gamepad", {"limitedDiscoverable"}),
        (0x000508, "peripheral", "gamepad", set()),
        (0x002504, "peripheral", "joystick", {"limitedDiscoverable"}),
        (0x00050C, "peripheral", "remote-control", set()),
        (0x002540, "peripheral", "keyboard", {"limitedDiscoverable"}),
        (0x000540, "peripheral", "keyboard", set()),
        (0x002580, "peripheral", "pointing-device", {"limitedDiscoverable"}),
        (0x0025C0, "peripheral", "keyboard-pointing", {"limitedDiscoverable"}),
        (0x2C0418, "audio-video", "headphones", {"rendering", "capturing", "audio"}),
        (0x240404, "audio-video", "wearable-headset", {"rendering", "audio"}),
        (0x040680, "imaging", None, {"rendering"}),
        (
            0x5A020C,
            "phone",
            "smartphone",
            {"networking", "capturing", "objectTransfer", "telephony"},
        ),
        (0x001F00, "uncategorized", None, set()),
        (0x001E00, None, None, set()),
        (0, "miscellaneous", None, set()),
    ],
)
def test_class_of_device(
    value: int, major: str | None, minor: str | None, services: set[str]
) -> None:
    decoded = classify.class_of_device(value)
    assert (decoded.major, decoded.minor, set(decoded.services)) == (major, minor, services)


@given(st.integers(min_value=0))
def test_class_of_device_accepts_any_number(value: int) -> None:
    assert classify.class_of_device(value) == classify.class_of_device(value & 0xFFFFFF)


@pytest.mark.parametrize(
    ("value", "word"),
    [
        (0x03C4, "gamepad"),
        (0x0180, "remote-control"),
        (0x0181, "remote-control"),
        (0x03C1, "keyboard"),
        (0x03CF, "hid"),
        (0x0000, None),
        (0xFFFF, None),
    ],
)
def test_appearance(value: int, word: str | None) -> None:
    assert classify.appearance(value) == word


@pytest.mark.parametrize(
    ("class_word", "appearance", "icon"),
    [
        (0x002508, None, "input-gaming"),
        (0x002540, None, "input-keyboard"),
        (0x002580, None, "input-mouse"),
        (0x00050C, None, None),
        (0x240404, None, "audio-headset"),
        (0x2C0428, None, "audio-card"),
        (None, 0x03C4, "input-gaming"),
        (None, 0x0181, "remote-control"),
        (None, 0x03CF, None),
        (None, None, None),
    ],
)
def test_icon(class_word: int | None, appearance: int | None, icon: str | None) -> None:
    assert classify.icon(class_word, appearance) == icon


UNREADABLE = {
    "Pad\x1b[2J\nforged line": "Pad [2J forged line",
    "\u202edaP\u202c": "daP",
    "  \u200b\n ": "",
    "Küche 🎮": "Küche 🎮",
}


@pytest.mark.parametrize(("name", "expected"), UNREADABLE.items(), ids=map(repr, UNREADABLE))
def test_a_name_from_the_air_is_one_line_without_invisible_characters(
    name: str, expected: str
) -> None:
    assert readable(name) == expected
    properties = {"Address": "A0:AB:51:33:B7:12", "Name": name, "Alias": name}
    device = decode_device("/p", {DEVICE: properties}, {})
    assert device is not None
    assert (device.name, device.alias) == (expected, expected)


@pytest.mark.parametrize(
    ("shorts", "flags"),
    [
        (["1124"], {"input"}),
        (["1812", "180f"], {"input", "battery"}),
        (["110b", "110c", "110e"], {"audioSink", "avrcpTarget"}),
        (["110b", "110e"], {"audioSink"}),
        (["110f"], {"avrcpController"}),
        (["111e", "1108", "1101", "110a"], {"handsfree", "headset", "serialPort", "audioSource"}),
        (["1200", "180a", "1813"], set()),
    ],
)
def test_profile_flags(shorts: list[str], flags: set[str]) -> None:
    uuids = [f"0000{short}-0000-1000-8000-00805f9b34fb" for short in shorts]
    assert classify.profile_flags(uuids) == flags
    assert classify.profile_flags(uuid.upper() for uuid in uuids) == flags


@given(st.lists(st.text(max_size=40)))
def test_profile_flags_ignores_any_other_text(texts: list[str]) -> None:
    base = "-0000-1000-8000-00805f9b34fb"
    strange = [text for text in texts if not text.lower().endswith(base)]
    assert classify.profile_flags(strange) == frozenset()


@pytest.mark.parametrize(
    ("class_word", "appearance", "shorts", "word"),
    [
        (0x002508, None, (), "gamepad"),
        (None, 0x0180, ("1812",), "remote-control"),
        (None, None, ("1812",), "input"),
        (0x001F00, 0x03C1, (), "keyboard"),
        (None, None, (), ""),
    ],
)
def test_kind(
    class_word: int | None, appearance: int | None, shorts: tuple[str, ...], word: str
) -> None:
    uuids = [f"0000{short}-0000-1000-8000-00805f9b34fb" for short in shorts]
    assert classify.kind(class_word, appearance, uuids) == word


@pytest.mark.parametrize(
    ("class_word", "appearance", "shorts", "expected"),
    [
        (0x002508, None, (), True),
        (0x240404, None, (), False),
        (None, 0x0180, (), True),
        (None, 0x03C0, (), True),
        (None, 0x03CA, (), True),
        (None, 0x03CB, (), False),
        (None, None, ("1124",), True),
        (None, None, ("1812",), True),
        (None, None, ("110b",), False),
        (None, None, (), False),
    ],
)
def test_is_input_device(
    class_word: int | None, appearance: int | None, shorts: tuple[str, ...], expected: bool
) -> None:
    uuids = [f"0000{short}-0000-1000-8000-00805f9b34fb" for short in shorts]
    assert classify.is_input_device(class_word, appearance, uuids) is expected


# -- reasons -----------------------------------------------------------------------------------

GONE, OFF, REMOVED = {"daemon_available": False}, AdapterStatus.OFF, AdapterStatus.REMOVED


@pytest.mark.parametrize(
    ("evidence", "reason"),
    [
        ({"connected": True}, Reason.CONNECTED),
        ({"ever_connected": False}, Reason.NEVER_CONNECTED),
        ({"cause": DisconnectCause.TIMEOUT, "sleeps": True}, Reason.ASLEEP),
        ({"cause": DisconnectCause.TIMEOUT}, Reason.LINK_LOST),
        ({"cause": DisconnectCause.TIMEOUT, "sleeps": True, "burst": True}, Reason.LINK_LOST),
        ({"cause": DisconnectCause.REMOTE, "sleeps": True}, Reason.DISCONNECTED_BY_DEVICE),
        ({"cause": DisconnectCause.LOCAL, "requested": True}, Reason.DISCONNECTED_BY_REQUEST),
        ({"cause": DisconnectCause.LOCAL}, Reason.DISCONNECTED_BY_HOST),
        ({"cause": DisconnectCause.TIMEOUT, "requested": True}, Reason.LINK_LOST),
        (
            {"cause": DisconnectCause.AUTHENTICATION, "requested": True},
            Reason.AUTHENTICATION_FAILED,
        ),
        ({"cause": DisconnectCause.SUSPEND}, Reason.HOST_SUSPENDED),
        ({"cause": DisconnectCause.UNKNOWN}, Reason.UNSPECIFIED),
        ({}, Reason.UNSPECIFIED),
        ({"bond_removed": True, "cause": DisconnectCause.SUSPEND}, Reason.BOND_REMOVED),
        ({"adapter": OFF, "bond_removed": True}, Reason.ADAPTER_POWERED_OFF),
        ({"adapter": OFF, "connected": True}, Reason.ADAPTER_POWERED_OFF),
        (
            {"adapter": REMOVED, "cause": DisconnectCause.TIMEOUT, "sleeps": True},
            Reason.ADAPTER_REMOVED,
        ),
        ({**GONE, "adapter": REMOVED}, Reason.BLUETOOTH_UNAVAILABLE),
        ({**GONE, "connected": True}, Reason.BLUETOOTH_UNAVAILABLE),
    ],
)
def test_disconnect_reason(evidence: dict[str, Any], reason: Reason) -> None:
    assert disconnect_reason(Evidence(**evidence)) is reason


ANY_EVIDENCE = st.builds(
    Evidence,
    connected=st.booleans(),
    cause=st.none() | st.sampled_from(DisconnectCause),
    ever_connected=st.booleans(),
    daemon_available=st.booleans(),
    adapter=st.sampled_from(AdapterStatus),
    bond_removed=st.booleans(),
    requested=st.booleans(),
    sleeps=st.booleans(),
    burst=st.booleans(),
)


@given(ANY_EVIDENCE)
def test_connected_requires_a_connected_device_and_a_working_adapter(e: Evidence) -> None:
    working = e.daemon_available and e.adapter is AdapterStatus.POWERED
    assert (disconnect_reason(e) is Reason.CONNECTED) == (e.connected and working)


@given(ANY_EVIDENCE)
def test_only_devices_that_sleep_are_asleep(e: Evidence) -> None:
    if disconnect_reason(e) is Reason.ASLEEP:
        assert e.sleeps
        assert e.cause is DisconnectCause.TIMEOUT
        assert not e.burst


@pytest.mark.parametrize("reason", list(Reason))
def test_is_benign(reason: Reason) -> None:
    alarming = {
        Reason.LINK_LOST,
        Reason.DISCONNECTED_BY_HOST,
        Reason.AUTHENTICATION_FAILED,
        Reason.ADAPTER_POWERED_OFF,
        Reason.ADAPTER_REMOVED,
        Reason.BOND_REMOVED,
        Reason.UNSPECIFIED,
        Reason.BLUETOOTH_UNAVAILABLE,
    }
    assert is_benign(reason) == (reason not in alarming)


def device(**facts: Any) -> Device:
    uuids = frozenset(
        f"0000{short}-0000-1000-8000-00805f9b34fb" for short in facts.pop("services", ())
    )
    return Device(
        path="/d", adapter="/a", adapter_address=ADAPTER, address=PAD, uuids=uuids, **facts
    )


@pytest.mark.parametrize(
    ("facts", "sleeps"),
    [
        ({"services": ["1812"]}, True),
        ({"services": ["1124"]}, False),
        ({"services": ["1124"], "reconnect_mode": "device"}, True),
        ({"services": ["1124"], "reconnect_mode": "any"}, True),
        ({"services": ["1124"], "reconnect_mode": "host"}, False),
        ({"class_of_device": 0x002508}, True),
        ({"class_of_device": 0x240404}, False),
        ({"appearance": 0x0180}, True),
        ({"appearance": 0x03C4}, True),
        ({"appearance": 0x03CA}, True),
        ({"appearance": 0x03CB}, False),
        ({"appearance": 0x0340}, False),
        ({"services": ["1812", "110b"]}, False),
        ({"class_of_device": 0x002508, "services": ["1108"]}, False),
        ({}, False),
    ],
)
def test_sleeps_when_idle(facts: dict[str, Any], sleeps: bool) -> None:
    assert sleeps_when_idle(device(**facts)) is sleeps


@pytest.mark.parametrize(
    ("sessions", "now", "flapping"),
    [
        ([(0, 5), (10, 15), (20, 25)], 30, True),
        ([(0, 5), (10, 15)], 30, False),
        ([(0, 5), (10, 20), (30, 35)], 40, False),
        ([(0, 5), (10, 15), (20, 25)], 65, True),
        ([(0, 5), (10, 15), (20, 25)], 66, False),
    ],
)
def test_is_flapping(sessions: list[tuple[int, int]], now: int, flapping: bool) -> None:
    assert is_flapping([Session(*session) for session in sessions], now) is flapping


def test_sessions_that_a_suspend_ended_do_not_count_as_flapping() -> None:
    """bluez #919."""
    sessions = [Session(n, n + 1, DisconnectCause.SUSPEND) for n in range(5)]
    assert not is_flapping(sessions, 6)


# -- the management socket ---------------------------------------------------------------------


def frame(reason: int, opcode: int = 0x000C, extra: bytes = b"") -> bytes:
    body = PAD.little_endian + bytes([0, reason]) + extra
    return struct.pack("<HHH", opcode, 1, len(body)) + body


@pytest.mark.parametrize(
    ("reason", "cause"),
    [
        (0, DisconnectCause.UNKNOWN),
        (1, DisconnectCause.TIMEOUT),
        (2, DisconnectCause.LOCAL),
        (3, DisconnectCause.REMOTE),
        (4, DisconnectCause.AUTHENTICATION),
        (5, DisconnectCause.SUSPEND),
        (9, DisconnectCause.UNKNOWN),
    ],
)
def test_a_disconnection_event_of_the_kernel(reason: int, cause: DisconnectCause) -> None:
    assert parse(frame(reason)) == Disconnection(1, PAD, cause)


@pytest.mark.parametrize("bad", [b"", frame(1)[:-1], frame(1, opcode=0x000B), frame(1) + b"x"])
def test_other_and_truncated_frames_are_ignored(bad: bytes) -> None:
    assert parse(bad) is None


@given(st.binary(max_size=40))
def test_arbitrary_frames_do_not_raise_an_error(data: bytes) -> None:
    assert parse(data) is None or data[0] == 0x0C


# -- errors ------------------------------------------------------------------------------------


@pytest.mark.parametrize(
    ("name", "text", "kind"),
    [
        ("org.bluez.Error.ConnectionAttemptFailed", "Page Timeout", DeviceUnreachable),
        ("org.bluez.Error.AuthenticationRejected", "", PairingRejected),
        ("org.bluez.Error.NotReady", "", AdapterUnpowered),
        ("org.bluez.Error.Failed", "br-connection-create-socket", DeviceUnreachable),
        ("org.bluez.Error.Failed", "Host is down", DeviceUnreachable),
        ("org.bluez.Error.Failed", "br-connection-aborted-by-remote", DeviceUnreachable),
        ("org.bluez.Error.Failed", "le-connection-abort-by-remote", DeviceUnreachable),
        ("org.bluez.Error.Failed", "le-connection-aborted-by-remote", CallFailed),
        ("org.bluez.Error.Failed", "br-connection-key-missing", AuthenticationFailed),
        ("org.bluez.Error.Failed", "br-connection-busy", Busy),
        ("org.bluez.Error.Failed", "anything else", CallFailed),
        ("org.freedesktop.DBus.Error.NoReply", "", BluetoothdNotRunning),
        ("org.freedesktop.DBus.Error.UnknownObject", "", DeviceGone),
        ("com.example.Error", "what", CallFailed),
    ],
)
def test_error_from_dbus(name: str, text: str, kind: type[BluezError]) -> None:
    error = errors.error_from_dbus(name, text)
    assert (type(error), error.name, error.text) == (kind, name, text)
    assert str(error)


# -- the property table ------------------------------------------------------------------------


@pytest.mark.parametrize(
    ("kind", "tables"),
    [
        (Adapter, (ADAPTER_PROPERTIES,)),
        (Device, (DEVICE_PROPERTIES, INPUT_PROPERTIES)),
        (Battery, (BATTERY_PROPERTIES,)),
    ],
)
def test_every_property_has_a_field(kind: type[Any], tables: tuple[tuple[Any, ...], ...]) -> None:
    made = {"path", "adapter_address", "battery", "charging", "extra"}
    fields = {f.name: f for f in dataclasses.fields(kind)}
    properties = {prop.field: prop for table in tables for prop in table}
    assert set(properties) == set(fields) - made
    for name, prop in properties.items():
        if prop.optional:
            assert fields[name].default is None


VALUES = st.recursive(
    st.none() | st.booleans() | st.integers() | st.text(max_size=20) | st.floats(),
    lambda inner: (
        st.lists(inner, max_size=3) | st.dictionaries(st.text(max_size=5), inner, max_size=3)
    ),
    max_leaves=6,
)
NAMES = st.sampled_from([prop.name for prop in DEVICE_PROPERTIES]) | st.text(max_size=10)


@given(st.dictionaries(NAMES, VALUES))
def test_arbitrary_property_values_do_not_raise_an_error(properties: dict[str, Any]) -> None:
    _, devices = decode_objects({"/d": {DEVICE: {"Address": PAD.colons, **properties}}})
    for decoded in devices.values():
        assert isinstance(decoded.bonded, bool)
        assert decoded.rssi is None or isinstance(decoded.rssi, int)
        assert all(isinstance(uuid, str) for uuid in decoded.uuids)
