"""The steps of `kubectl bluetooth test`, its report, and what it leaves behind."""

from unittest.mock import Mock

import pytest
from kubectl_bluetooth.cluster.kubectl import KubectlError
from kubectl_bluetooth.commands.test import pod
from kubectl_bluetooth.commands.test.command import _how_to_stop, _started_pod, obstacle
from kubectl_bluetooth.commands.test.device_test import PROMPTS, DeviceTest
from kubectl_bluetooth.model.kinds.peripherals import Peripheral

PRESS, RELEASE, OFF = {"keys": [["BTN_SOUTH", 1]]}, {"keys": [["BTN_SOUTH", 0]]}, None
PAD = {"metadata": {"name": "a0-ab-51-33-b7-12"}}


def after(*happenings):
    device_test = DeviceTest(is_connected=True)
    for it in happenings:
        device_test.is_connected &= it is not OFF
        device_test.read(it) if isinstance(it, dict) else device_test.answer(it or "")
    return device_test


@pytest.mark.parametrize(
    ("happenings", "results", "has_passed"),
    [
        ([PRESS, "\n", "y", OFF, PRESS], "passed, passed, passed, passed", True),
        ([PRESS, {"rumble": "none"}, "\r", "s"], "passed, not offered, skipped, skipped", True),
        ([PRESS, "\n", "n", "s"], "passed, failed, skipped, skipped", False),
        ([PRESS, "\n", "y", PRESS, OFF, RELEASE, "n"], "passed, passed, passed, failed", False),
        (["\n"], "failed: no button, skipped, skipped, skipped", False),
        ([PRESS, "\n", "\n"], "passed, -, -, -", False),
    ],
)
def test_the_results_follow_what_has_happened(happenings, results, has_passed):
    device_test = after(*happenings)
    assert (
        ", ".join(device_test.results.get(step, "-") for step in PROMPTS),
        device_test.has_passed,
    ) == (
        results,
        has_passed,
    )


def test_a_trembling_stick_has_not_moved():
    assert after(
        {"axes": {"ABS_X": 50, "ABS_Y": 50}}, {"axes": {"ABS_X": 55, "ABS_Y": 0}}
    ).moved == {"ABS_Y"}


@pytest.mark.parametrize("address", ["A0:AB:51:33:B7:12", "a0-ab-51-33-b7-12", "A0AB5133B712"])
def test_the_report_has_no_address_no_typed_key_and_no_control_character(address):
    report = after(
        {"hardware": {"model": f"Remote\x1b {address}"}, "keys": [["KEY_P", 1], ["KEY_W", 1]]}
    ).report()
    assert report.splitlines()[:2] == ["model:      Remote ADDRESS", "buttons:    2 keys"]


def test_a_controller_in_use_is_not_taken_away():
    assert "in use by games/player" in obstacle(
        Peripheral.parse(PAD | {"status": {"pods": ["games/player"]}})
    )


@pytest.mark.parametrize("error", [KeyboardInterrupt(), KubectlError("exceeded quota")])
def test_the_claim_is_deleted_if_the_pod_is_not_created(error):
    kubectl = Mock(create=Mock(side_effect=[{}, error]))
    with pytest.raises(type(error)), pod.created(kubectl, Peripheral.parse(PAD), "image", "class"):
        pytest.fail("there is no pod")
    name = kubectl.create.call_args_list[0].args[0]["metadata"]["name"]
    assert kubectl.run.call_args.args[:3] == ("delete", "pod,resourceclaim", name)


def test_a_tenants_pod_with_the_operators_label_does_not_choose_the_image():
    kubectl = Mock()
    kubectl.without_namespace().items.return_value = [
        {
            "spec": {
                "hostNetwork": image == "ours",
                "containers": [{"name": "operator", "image": image}],
            }
        }
        for image in ("theirs", "ours")
    ]
    assert pod.operator_image(kubectl, "den") == "ours"


def test_the_refusal_for_a_pad_in_use_has_the_commands_that_stop_and_start_its_game():
    owner = {"kind": "StatefulSet", "name": "kodi", "controller": True}
    user = {
        "kind": "Pod",
        "metadata": {"name": "kodi-0", "namespace": "tv", "ownerReferences": [owner]},
    }
    kubectl = Mock()
    kodi = {"kind": "StatefulSet", "spec": {"replicas": 2}}
    kubectl.without_namespace().with_namespace().get.side_effect = [user, kodi]
    lines = list(_how_to_stop(kubectl, Peripheral.parse(PAD | {"status": {"pods": ["tv/kodi-0"]}})))
    assert [line.strip() for line in lines if "kubectl" in line] == [
        f"kubectl scale statefulset/kodi -n tv --replicas={count}" for count in (0, 2)
    ]


def started(may_exec):
    """Return the command of each pod that the test creates, and how kubectl reads the last pod."""

    def run(verb, *_):
        if verb == "exec" and not may_exec:
            raise KubectlError('cannot create resource "pods/exec"')

    kubectl = Mock(run=run)
    kubectl.watch.return_value = [Mock(object={"status": {"phase": "Running"}})]
    with _started_pod(kubectl, Mock(), Peripheral.parse(PAD), "image", "class", 9, False) as reader:
        created = [call.args[0] for call in kubectl.create.call_args_list]
    pods = [item for item in created if item["kind"] == "Pod"]
    assert pods[-1]["metadata"]["name"] in reader
    return [item["spec"]["containers"][0]["command"] for item in pods], reader


def test_the_probe_runs_through_exec_and_not_as_the_program_whose_output_is_logged():
    (command,), reader = started(may_exec=True)
    assert "PROBE" not in str(command)
    assert reader[0] == "exec"
    assert list(reader[3:]) == pod.probe_command(hidraw=False)


def test_a_user_who_cannot_exec_reads_a_log_with_hidden_keys():
    commands, reader = started(may_exec=False)
    assert commands[-1] == [*pod.probe_command(hidraw=False), "--hide-keys"]
    assert reader[0] == "logs"


@pytest.mark.repository
def test_a_log_reveals_neither_the_keys_nor_the_length_of_a_password():
    from kubectl_bluetooth.commands.test import probe  # needs inputid, which only the image has

    hider = probe.KeyHider()
    typed = [
        hider.hide([(f"KEY_{letter}", 1), (f"KEY_{letter}", 0)], now=position / 4)
        for position, letter in enumerate("PASSWORD")
    ]
    some_key = [("KEY_HIDDEN", 1), ("KEY_HIDDEN", 0)]
    assert typed == [some_key, *[[]] * 7]
    assert hider.hide([("BTN_SOUTH", 1), ("KEY_A", 1)], now=3) == [("BTN_SOUTH", 1)]
    assert hider.hide([("KEY_A", 0)], now=6) == []
    assert hider.hide([("KEY_A", 1)], now=7) == some_key
