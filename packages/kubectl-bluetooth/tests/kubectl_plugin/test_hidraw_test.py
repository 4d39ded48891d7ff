"""`kubectl bluetooth test --hidraw` passes only if motion and touch have arrived."""

from unittest.mock import MagicMock, Mock

import pytest
from kubectl_bluetooth.commands.test import command, pod
from kubectl_bluetooth.commands.test.device_test import DeviceTest
from kubectl_bluetooth.commands.test.sensors import Sensors
from kubectl_bluetooth.problem import UNFINISHED, Problem

from .conftest import RecordedKubectl, refused
from .test_device_test import PRESS
from .test_hidraw_option import GAMEPAD, PAD, blocks, slices
from .test_peripherals import changed


def state(turn=0, tilt=0.0, finger=None):
    touch = [] if finger is None else [finger, 500]
    values = {"gyroscope": [0, 0, turn], "accelerometer": [tilt, 1.0, 0.0], "touchpad": touch}
    return values | {"calibration": True}


MADE_UP = state() | {"accelerometer": [0.0, 0.0, 0.0]}
MOVED = [state(90, 0.5, 100), state(-90, -0.5, 900)]
NOTHING = "failed: no gyroscope, no accelerometer, no touchpad"
VERDICTS = {
    "tilted and touched": ([MADE_UP, *MOVED, state()], "passed"),
    "no line": ([], "failed: no report"),
    "no report": ([{"calibration": True}], "failed: no report"),
    "only the relay's own report": ([MADE_UP] * 3, NOTHING),
    "noise on the table": ([MADE_UP, state(10, 0.1), state(-10, -0.1)], NOTHING),
    "values that are stuck": ([MADE_UP, MOVED[0], MOVED[0], MADE_UP], NOTHING),
    "no finger": ([state(90, 0.5), state(-90, -0.5)], "failed: no touchpad"),
    "no calibration": ([*MOVED, state() | {"calibration": False}], "failed: no calibration"),
    "the device has gone": (
        [*MOVED, {"error": "Input/output error"}],
        "failed: Input/output error",
    ),
}


@pytest.mark.parametrize(("states", "verdict"), VERDICTS.values(), ids=VERDICTS)
def test_the_verdict_is_in_the_report_and_decides_the_exit_status(states, verdict):
    device_test = DeviceTest(is_connected=True, sensors=Sensors())
    for line in (PRESS, *({"hidraw": values} for values in states)):
        device_test.read(line)
    device_test.answer("\n")
    device_test.answer("y")
    assert device_test.screen().startswith("Tilt the controller")
    device_test.answer("\n")
    device_test.answer("s")
    assert f"rumble:     passed\nhidraw:     {verdict}\nsleep:      skipped" in device_test.report()
    assert device_test.has_passed is (verdict == "passed")


def test_the_screen_shows_the_values_and_what_has_arrived():
    device_test = DeviceTest(sensors=Sensors())
    device_test.read({"hidraw": state(90, 0.5, 100)})
    device_test.read({"hidraw": state(90, -0.5, 900)})
    assert [" ".join(line.split()) for line in device_test.screen().splitlines()[-3:]] == [
        "gyroscope waiting 0 0 90 degrees per second",
        "accelerometer works -0.5 1.0 0.0 g",
        "touchpad works 900 500",
    ]


@pytest.mark.parametrize("hidraw", [False, True])
def test_the_claim_and_the_pod_ask_for_the_device_only_with_the_option(hidraw):
    kubectl = Mock()
    with pod.created(kubectl, PAD, "image", "class", hidraw, uses_log=True):
        claim, created = (call.args[0] for call in kubectl.create.call_args_list)
    assert blocks(claim)["controller"].get("discovery") == (["hidraw"] if hidraw else None)
    assert ("--hidraw" in created["spec"]["containers"][0]["command"]) == hidraw
    assert ("--hidraw" in pod.probe_command(hidraw)) == hidraw


@pytest.mark.parametrize(
    ("answer", "message"),
    [
        ({"items": slices(GAMEPAD)}, "attribute hidraw. Only a DualSense.*leave out"),
        ({"items": slices(GAMEPAD | {"hidraw": True})}, "no DeviceClass"),
        (refused("Forbidden"), "no DeviceClass"),
    ],
)
def test_a_pad_without_the_attribute_is_explained_before_the_other_checks(answer, message):
    answers = {
        "get": changed(claims=[], pods=[]),
        "get resourceslices": answer,
        "get deviceclasses": refused("NotFound"),
    }
    with pytest.raises(Problem, match=message) as raised:
        command.try_device(RecordedKubectl(answers), MagicMock(), PAD.name, "", "c", 1, hidraw=True)
    assert raised.value.status == UNFINISHED
