"""When the relay writes to the motors of a device."""

import errno
from math import inf
from types import SimpleNamespace

import pytest
from uinputrelay._feedback.effects import OFF
from uinputrelay._feedback.motors import PACE, REPEAT, RETRY, Motors
from uinputrelay._inputs.discovery import InputNode

NODE = InputNode("input1", "/dev/input/event1", 65, "Pad", "", "", 1, settled=True)


@pytest.fixture
def device(monkeypatch):
    """`played` has the strengths of each play, and OFF for each stop."""
    device = SimpleNamespace(played=[], close=lambda: None)

    def upload(effect):
        rumble = effect.u.ff_rumble_effect
        device.strengths = rumble.strong_magnitude, rumble.weak_magnitude
        return 0

    device.upload_effect = upload
    device.write = lambda _type, _id, value: device.played.append(
        device.strengths if value else OFF
    )
    monkeypatch.setattr(Motors, "_open", lambda _: device)
    return device


def test_the_first_change_is_written_at_once_and_the_newest_after_the_pace(device):
    motors = Motors(NODE)
    assert motors.follow(OFF, 0) == inf
    assert motors.follow((1, 1), 0) == REPEAT
    assert motors.follow((2, 2), PACE / 2) == PACE
    motors.follow((3, 3), PACE)
    assert motors.follow(OFF, 2 * PACE) == inf
    assert device.played == [(1, 1), (3, 3), OFF]


def test_a_thousand_changes_in_a_second_are_at_most_50_writes(device):
    motors = Motors(NODE)
    for step in range(1000):
        motors.follow((step + 1, 0), step / 1000)
    assert 45 <= len(device.played) <= 50


def test_lasting_strengths_are_repeated_before_the_effect_of_the_device_ends(device):
    motors = Motors(NODE)
    for now in (0, REPEAT / 2, REPEAT):
        motors.follow((1, 1), now)
    assert device.played == [(1, 1)] * 2


def test_a_node_that_cannot_be_opened_is_logged_once_and_tried_again(monkeypatch, caplog):
    def refuse(_):
        raise OSError(errno.EACCES, "Permission denied")

    monkeypatch.setattr(Motors, "_open", refuse)
    motors = Motors(NODE)
    assert [motors.follow((1, 1), now) for now in (0, RETRY / 2, RETRY)] == [
        RETRY,
        RETRY,
        2 * RETRY,
    ]
    assert caplog.text.count("cannot rumble with /dev/input/event1") == 1
