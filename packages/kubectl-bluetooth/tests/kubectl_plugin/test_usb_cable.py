"""What the commands say about a gamepad on a USB cable of its node."""

import pytest
from kubectl_bluetooth.cluster.kubectl import Event
from kubectl_bluetooth.commands.disconnect import disconnect
from kubectl_bluetooth.commands.doctor import devices
from kubectl_bluetooth.commands.doctor.cluster import _conditions
from kubectl_bluetooth.commands.listing import list_peripherals, rows
from kubectl_bluetooth.commands.test.device_test import DeviceTest
from kubectl_bluetooth.commands.unpair.command import steps
from kubectl_bluetooth.model.kinds.peripherals import Peripheral
from kubectl_bluetooth.problem import UNFINISHED, Problem

from .conftest import RecordedKubectl
from .test_device_test import PRESS
from .test_disconnect import ASKED, annotations
from .test_peripherals import NAME, PAD, READY, changed

PATCH = f"""kubectl patch peripheral {NAME} --type=merge -p '{{"spec":{{"useCable":true}}}}'"""


def with_link(status, reason, message="", **more):
    connected = {"type": "Connected", "status": status, "reason": reason, "message": message}
    return changed(
        conditions=[{"type": "Ready", "status": "True"}, connected], claims=[], pods=[], **more
    )


USED = with_link("True", "ConnectedByCable", "It is on its cable.")
USED_WITH_LIKEN_STATUS = with_link(
    "True", "LinkUp", "It is on its cable.", linkReason="ConnectedByCable"
)
UNUSED = with_link("False", "OnUsbCable", f"Unplug it. To play over the cable, run: {PATCH}")


@pytest.mark.parametrize(
    ("item", "state", "has_advice", "text"),
    [
        (USED, "connected by cable", False, "is ready. It is on its cable."),
        (USED_WITH_LIKEN_STATUS, "connected by cable", False, "is ready. It is on its cable."),
        (READY, "connected", False, "is ready."),
    ],
)
def test_the_table_and_doctor_name_the_cable(item, state, has_advice, text):
    known = Peripheral.parse(item)
    assert (rows([known])[0].state, bool(known.advice)) == (state, has_advice)
    (finding,) = _conditions("peripheral", item, None)
    assert (finding.status, finding.text[-len(text) :]) == ("ok", text)


def test_doctor_calls_a_gamepad_on_an_unused_cable_a_problem_and_not_ready():
    assert list(_conditions("peripheral", UNUSED, None)) == []
    (finding,) = devices.findings([Peripheral.parse(UNUSED)], None)
    assert (finding.status, finding.command) == ("problem", PATCH)


def test_list_prints_the_command_that_allows_the_cable_on_its_own_line(terminal, capsys):
    list_peripherals(RecordedKubectl({"get peripherals": {"items": [UNUSED]}}), terminal, "")
    assert f"over the cable, run:\n    {PATCH}\n" in capsys.readouterr().err


@pytest.mark.parametrize(
    ("before", "requests"),
    [(USED, 0), (USED_WITH_LIKEN_STATUS, 0), (READY, 1)],
    ids=["on the cable", "with liken-status", "the cable takes over"],
)
def test_disconnect_says_to_unplug_it_and_claims_no_success(terminal, capsys, before, requests):
    events = [Event("ADDED", ASKED), Event("MODIFIED", USED)]
    cluster = RecordedKubectl({"get": before, "annotate": ""}, events)
    with pytest.raises(Problem, match="To disconnect it, unplug it") as raised:
        disconnect(cluster, terminal, PAD)
    assert (raised.value.status, len(annotations(cluster))) == (UNFINISHED, requests)
    assert "is disconnected" not in capsys.readouterr().err


def test_disconnect_mentions_a_cable_that_is_not_used(terminal, capsys):
    assert disconnect(RecordedKubectl({"get": UNUSED}), terminal, PAD) == 0
    assert "To switch it off, unplug it." in capsys.readouterr().err


def test_unpair_says_to_unplug_it():
    (step,) = steps(Peripheral.parse(USED), Peripheral.parse(UNUSED))
    assert step.endswith("unplug it.")


def test_the_test_says_to_unplug_it_for_the_sleep_and_reports_the_cable():
    device_test = DeviceTest(is_connected=True, is_connected_by_cable=True)
    device_test.read(PRESS)
    for key in "\ny":
        device_test.answer(key)
    prompt, state, *_ = device_test.screen().splitlines()
    assert (prompt.partition(",")[0], state) == ("Unplug the cable", "It is connected by cable.")
    assert "cable:      used" in device_test.report()
