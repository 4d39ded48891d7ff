"""The pod of `kubectl bluetooth test --hidraw` understands the reports that the relay sends."""

import os
import struct

import pytest
from kubectl_bluetooth.commands.test import probe
from uinputrelay._hidraw.report_filter import DUALSENSE, DUALSHOCK, at_rest, input_report

MOTION = struct.pack("<6h", 90 * 16, -40 * 16, 3, 0, 8192, -4096)
FINGER = bytes([7, 0x34, 0xC5, 0x2B])  # at 0x534, 0x2BC
EXPECTED = {"gyroscope": [90, -40, 0], "accelerometer": [0.0, 1.0, -0.5], "touchpad": [1332, 700]}
# The members of the reports for USB, in the order of drivers/hid/hid-playstation.c.
ON_USB = {
    "DualSense": (DUALSENSE, bytes(7 + 4 + 4) + MOTION + bytes(4 + 1) + FINGER),
    "DualShock 4": (DUALSHOCK, bytes(9 + 2 + 1) + MOTION + bytes(5 + 2 + 1) + b"\1\0" + FINGER),
}


def relayed(model, members):
    return input_report(model, (b"\1" + members).ljust(64, b"\0"))


@pytest.mark.parametrize(("model", "members"), ON_USB.values(), ids=ON_USB)
def test_motion_and_touch_are_read_and_a_sleeping_pad_shows_none(model, members):
    report = relayed(model, members)
    resting = {"gyroscope": [0, 0, 0], "touchpad": []}
    assert probe.sensors(report) == EXPECTED
    assert probe.sensors(at_rest(model, report)) == EXPECTED | resting
    assert probe.sensors(at_rest(model)) == resting | {"accelerometer": [0, 0, 0]}
    assert probe.sensors(report[:10]) == probe.sensors(b"\1" + report[1:]) == {}


def test_a_dualshock_without_a_touch_sample_has_no_finger():
    assert probe.sensors(relayed(DUALSHOCK, b""))["touchpad"] == []


def test_the_latest_report_counts_and_silence_does_not_block(tmp_path):
    os.mkfifo(tmp_path / "hidraw32")
    states = probe.hidraw_states(tmp_path)
    assert next(states) == {"calibration": False}
    (tmp_path / "hidraw32").write_bytes(at_rest(DUALSENSE) + relayed(*ON_USB["DualSense"]))
    assert next(states) == next(states) == EXPECTED | {"calibration": False}


def test_a_missing_or_unusable_device_is_an_error(tmp_path):
    assert next(probe.hidraw_states(tmp_path)) == {"error": "the pod has no hidraw device"}
    (tmp_path / "hidraw32").mkdir()
    assert "Is a directory" in next(probe.hidraw_states(tmp_path))["error"]
