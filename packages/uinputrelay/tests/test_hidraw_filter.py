"""Whatever a program writes, only its motors, triggers and lights reach the gamepad."""

import struct
import zlib
from dataclasses import replace

import pytest
from hypothesis import given
from hypothesis import strategies as st
from uinputrelay import InvalidValueError, Snapshot
from uinputrelay._hidraw import report_filter
from uinputrelay._hidraw.report_filter import DUALSENSE, DUALSHOCK

MODELS = pytest.mark.parametrize("model", [DUALSENSE, DUALSHOCK], ids=["DualSense", "DualShock 4"])
# The bits of the common part of an output report that may ever be set, from hid-playstation.c.
ALLOWED = {
    0x31: bytes.fromhex(
        "0f 14 ffff 000000000000" + 22 * "ff" + "000000000000 04 00000000 ffffffff"
    ),
    0x11: bytes.fromhex("07 00 00 ffff ffffff ffff"),
}


def signed(body, seed=b"\xa2"):
    body = bytes(body).ljust(74, b"\0")
    return body + struct.pack("<I", zlib.crc32(seed + body))


def dualsense(header=b"\x31\x00\x10", **fields):
    """The keywords are offsets in the common part, such as `at2=255`."""
    common = bytearray(47)
    for name, value in fields.items():
        common[int(name.removeprefix("at"))] = value
    return signed(header + common)


def effects_after(model, *reports):
    effects = b""
    for report in reports:
        effects = report_filter.with_report(model, effects, report)
    return effects


bodies = st.binary(min_size=73, max_size=73)
any_reports = st.one_of(
    st.binary(max_size=200),
    st.builds(lambda number, body: signed(bytes([number]) + body), st.integers(0, 255), bodies),
    st.builds(
        lambda number, body: signed(number + body), st.sampled_from([b"\x31", b"\x11"]), bodies
    ),
)


@MODELS
@given(st.lists(any_reports, max_size=6), st.booleans())
def test_the_gamepad_gets_one_kind_of_report_with_only_allowed_bits(model, reports, on_usb):
    effects = effects_after(model, *reports)
    sent = report_filter.output_report(model, effects, on_usb=on_usb)
    header = model.usb_output[:1] if on_usb else model.output_header
    fields = sent[len(header) : None if on_usb else -4]
    allowed = ALLOWED[model.output_header[0]].ljust(len(fields), b"\0")
    assert sent.startswith(header)
    assert not any(byte & ~mask for byte, mask in zip(fields, allowed, strict=True))
    assert sent == signed(sent[:-4]) if not on_usb else len(sent) == len(model.usb_output)
    if model is DUALSENSE:
        assert max(fields[10], fields[21]) < 0xF0, "a calibration mode of a trigger"


@MODELS
def test_only_one_report_number_has_an_effect(model):
    reports = {number: signed(bytes([number]) + b"\xff" * 73) for number in range(256)}
    passing = [number for number, report in reports.items() if effects_after(model, report)]
    assert passing == [model.output_header[0]]


@MODELS
@given(bodies, st.integers(0, 77), st.integers(1, 255))
def test_a_report_with_a_wrong_checksum_changes_nothing(model, body, offset, change):
    report = bytearray(signed(model.output_header[:1] + body))
    report[offset] ^= change
    assert report_filter.with_report(model, model.off, bytes(report)) == model.off


RUMBLE = dualsense(at0=0x03, at2=7, at3=9)
GREEN = dualsense(at1=0x04, at45=255)
WEAPON = dualsense(at0=0x04, at10=0x25, at11=3)


@pytest.mark.parametrize(
    ("reports", "expected"),
    [
        ([RUMBLE], {0: 0x03, 2: 7, 3: 9}),
        ([dualsense(b"\x31\x02", at0=0x03, at2=7)], {0: 0x03, 2: 7}),
        ([dualsense(at0=0x02, at38=0x04, at2=7)], {0: 0x02, 2: 7, 38: 0x04}),
        ([WEAPON, GREEN], {0: 0x04, 1: 0x04, 10: 0x25, 11: 3, 45: 255}),
        ([RUMBLE, dualsense()], {0: 0x03}),
        ([WEAPON, dualsense(at0=0x04, at10=0xFC)], {0: 0x04, 10: 0x25, 11: 3}),
        ([dualsense(at45=255)], {}),
        ([dualsense(at0=0xF0, at1=0xEB, at4=255, at8=1, at9=255, at38=3, at41=2)], {}),
    ],
    ids=[
        "motors",
        "the header of SDL 2",
        "the newer kind of rumble",
        "effects add up",
        "a report without motors stops them",
        "a calibration mode is ignored",
        "a field without its flag",
        "sound, microphone and power",
    ],
)
def test_the_effects_of_a_dualsense(reports, expected):
    effects = effects_after(DUALSENSE, *reports)
    assert {offset: byte for offset, byte in enumerate(effects) if byte} == expected


@MODELS
def test_only_a_few_feature_reports_are_answered_even_if_others_are_stored(model):
    copies = {number: bytes([number]) + b"secret" for number in range(256)}
    answers = {
        number: answer
        for number in range(256)
        if (answer := report_filter.feature_report(model, number, copies, "A0:AB:51:33:B7:12"))
    }
    assert answers.keys() == ({0x05, 0x09, 0x20} if model is DUALSENSE else {0x02, 0x05, 0xA3})
    assert answers.get(0x09, bytes(16))[7:16] == bytes(9)


def test_a_dualsense_tells_its_own_address():
    report = report_filter.feature_report(DUALSENSE, 0x09, {}, "A0:AB:51:33:B7:12")
    assert (len(report), report[:7].hex()) == (20, "0912b73351aba0")


@MODELS
@given(st.binary(max_size=100))
def test_a_program_gets_only_whole_reports_with_the_state_of_the_controls(model, report):
    passed = report_filter.input_report(model, report)
    assert passed is None or (len(passed), passed[0]) == (78, model.input_header[0])


@MODELS
@given(bodies)
def test_a_report_at_rest_is_valid_and_stays_the_same(model, body):
    resting = report_filter.at_rest(model, signed(model.input_header[:1] + body, b"\xa1"))
    assert resting == signed(resting[:-4], b"\xa1") == report_filter.at_rest(model, resting)


def test_the_short_report_of_a_simple_dualshock_has_its_controls_and_no_finger():
    report = report_filter.input_report(DUALSHOCK, bytes([1, 10, 20, 30, 40, 0x28, 0, 0, 50, 60]))
    assert report == signed(report[:-4], b"\xa1")
    assert (list(report[3:12]), report[37]) == ([10, 20, 30, 40, 0x28, 0, 0, 50, 60], 0x80)


@pytest.mark.parametrize(
    ("report", "offset"),
    [
        (report_filter.at_rest(DUALSENSE), 54),
        (report_filter.at_rest(DUALSHOCK), 32),
        (report_filter.input_report(DUALSHOCK, b"\x01" + bytes(9)), 32),
    ],
    ids=["a sleeping DualSense", "a sleeping DualShock 4", "a clone without a charge"],
)
def test_an_unknown_charge_is_not_a_level_that_a_battery_can_have(report, offset):
    assert (report[offset] & 0x0F, report[offset] & 0x10) == (15, 0x10)


def test_the_calibration_of_a_dualshock_on_usb_is_converted():
    ideal = DUALSHOCK.features
    assert report_filter.calibrations_from_usb(ideal[2]) == {2: ideal[2], 5: ideal[5]}


PLAIN = Snapshot("Pad", 5, 0x054C, 0x0CE6, 1)


def test_copies_of_feature_reports_are_stored_with_a_snapshot_and_keep_its_fingerprint():
    copied = replace(PLAIN, features={5: b"\x05\x01"})
    assert Snapshot.from_json(copied.to_json()) == copied != PLAIN
    assert copied.fingerprint == PLAIN.fingerprint
    assert "features" not in PLAIN.to_mapping()


@pytest.mark.parametrize(
    "features", [{"5": "0"}, {"5": "zz"}, {"5": 5}, {"256": "00"}, {"5": "00" * 65}]
)
def test_invalid_copies_are_refused(features):
    with pytest.raises(InvalidValueError, match=r"^snapshot: .*`\$\.features"):
        Snapshot.from_mapping({**PLAIN.to_mapping(), "features": features})
