"""`test --hidraw` tells the relay's substitute for a calibration from that of a gamepad."""

import struct

import pytest
from kubectl_bluetooth.commands.test.probe import is_measured
from uinputrelay._hidraw.report_filter import DUALSENSE, DUALSHOCK

OF_A_GAMEPAD = (-1, -14, 4, 8861, -8831, 8832, -8850, 8890, -8868, 540, 540, *(8190, -8195) * 3)


@pytest.mark.parametrize(
    ("report", "expected"),
    [
        (DUALSENSE.features[5], False),
        (DUALSHOCK.features[5], False),
        (b"\x05" + bytes(40), False),
        (struct.pack("<B17h6x", 5, *OF_A_GAMEPAD), True),
    ],
    ids=["for a DualSense", "for a DualShock 4", "a clone's zeros", "a gamepad's own"],
)
def test_only_the_values_of_a_gamepad_count(report, expected):
    assert is_measured(report) is expected
