"""`pair` waits for late device files, and blames the driver only if the operator does."""

import pytest
from kubectl_bluetooth.commands.pair import next_step
from kubectl_bluetooth.model.kinds.peripherals import Peripheral
from kubectl_bluetooth.problem import UNFINISHED, Problem

CONNECTED = {"type": "Connected", "status": "True"}
MISSING = {"type": "Ready", "status": "False", "reason": "InputNodeMissing"}
FAULT = {"type": "Stable", "status": "False", "reason": "DriverFailed", "message": "Its mode."}


def pad(*conditions, inputs=()):
    status = {"conditions": list(conditions), "inputs": list(inputs)}
    return Peripheral.parse({"metadata": {"name": "a0-ab-51-33-b7-12"}, "status": status})


class Clock:
    now = 0.0

    def monotonic(self):
        return self.now

    def sleep(self, seconds):
        self.now += seconds


@pytest.fixture
def clock(monkeypatch):
    monkeypatch.setattr(next_step, "time", clock := Clock())
    return clock


@pytest.fixture
def wait(monkeypatch, clock):
    """The operator misses the device files from second 10 on, and reports `last` from `second` on."""

    def wait(second, last):
        def find(*_):
            if clock.now >= second:
                return last
            return pad(CONNECTED, MISSING) if clock.now >= 10 else pad(CONNECTED)

        monkeypatch.setattr(next_step, "find", find)
        return next_step.wait_for_inputs(None, find())

    return wait


@pytest.mark.parametrize("second", [16, 40])
def test_late_device_files_are_a_success(wait, second):
    assert wait(second, pad(CONNECTED, inputs=["joystick"])).inputs == ("joystick",)


@pytest.mark.parametrize(
    ("second", "last", "message"),
    [
        (10, pad(CONNECTED, MISSING, FAULT), "does not work. Its mode"),
        (15, pad(FAULT), "does not work. Its mode"),
        (45, pad(), "has no device file yet"),
        (60, pad(CONNECTED, MISSING), "has no device file yet"),
    ],
    ids=["the driver fails", "it fails later", "the connection ends", "nothing happens"],
)
def test_a_pad_without_device_files_is_no_success(wait, clock, second, last, message):
    with pytest.raises(Problem, match=message) as raised:
        wait(second, last)
    assert (raised.value.status, clock.now) == (UNFINISHED, second)
