"""What `use` and doctor do about a privileged container, and about SDL's variable in it."""

import pytest
from kubectl_bluetooth.commands.use import environment
from kubectl_bluetooth.model.claims.selection import Selection
from kubectl_bluetooth.model.claims.template import template
from kubectl_bluetooth.model.diagnosis import privilege
from kubectl_bluetooth.model.diagnosis.privilege import HIDAPI
from kubectl_bluetooth.model.kinds.claims import Devices
from kubectl_bluetooth.model.kinds.pods import PodSpec
from kubectl_bluetooth.model.kinds.workloads import WorkloadObject
from kubectl_bluetooth.model.programs.program import Program
from kubectl_bluetooth.model.programs.variables import SDL

from .conftest import RecordedKubectl, refused
from .household import GAME
from .test_diagnosis import PAD, TV, UDEV, cluster_with, workload_with

PRIVILEGED = {"securityContext": {"privileged": True}}
ON = {"name": HIDAPI, "value": "1"}


@pytest.mark.parametrize(
    ("answer", "is_set"),
    [
        ({"data": {"HIDAPI": "1"}}, True),
        ({"data": {"X": ""}}, False),
        (refused("Forbidden"), False),
    ],
)
def test_a_value_from_a_config_map_belongs_to_the_user(answer, is_set):
    item = workload_with(envFrom=[{"prefix": "SDL_JOYSTICK_", "configMapRef": {"name": "sdl"}}])
    item = WorkloadObject.parse(item)
    (container,) = item.template.spec.containers
    kubectl = RecordedKubectl({"get configmaps sdl": answer})
    assert environment.is_set_by_user(kubectl, item, container, SDL) == is_set


OWN_CLAIM = {"requests": [{"name": "a", "exactly": {"deviceClassName": "bluetooth-input"}}]}
GAMEPADS, WITH_HIDRAW, REMOTE = (
    template(GAME, Selection(**wish))["spec"]["spec"]["devices"]
    for wish in ({}, {"hidraw": True}, {"preset": "kiosk"})
)
MARKED = {"annotations": {SDL.annotation: "game"}}
ACCESS = "can still read every device"
WARNINGS = {
    "unprivileged": (workload_with(), GAMEPADS, []),
    "a hand-written claim": (workload_with(**PRIVILEGED), OWN_CLAIM, ["at its first sleep", ACCESS]),
    "a ConfigMap": (workload_with(envFrom=[{"configMapRef": {"name": "sdl"}}], **PRIVILEGED), GAMEPADS, ["unless its ConfigMap", ACCESS]),
    "with the variable": (workload_with(env=[SDL.entry], **PRIVILEGED), GAMEPADS, [ACCESS]),
    "a value of the user": (workload_with(env=[ON], **PRIVILEGED), GAMEPADS, [ACCESS]),
    "only a remote": (workload_with(**PRIVILEGED), REMOTE, [ACCESS]),
    "hidraw": (workload_with(**PRIVILEGED), WITH_HIDRAW, ["arrives twice", ACCESS]),
    "hidraw and the variable": (workload_with(env=[SDL.entry]), WITH_HIDRAW, ["gets no gyro"]),
    "a leftover": (workload_with(env=[SDL.entry], metadata=MARKED), GAMEPADS, ["no longer privileged"]),
    "the user's own variable": (workload_with(env=[SDL.entry]), GAMEPADS, []),
    "the node's udev": (workload_with(UDEV, env=[ON], **PRIVILEGED), OWN_CLAIM, ["player 1", ACCESS]),
}  # fmt: skip


@pytest.mark.parametrize(("item", "devices", "expected"), WARNINGS.values(), ids=WARNINGS)
def test_doctor_says_what_can_break(item, devices, expected):
    spec = PodSpec.parse(item["spec"]["template"]["spec"])
    place = (
        cluster_with(PAD, TV),
        Program(GAME, WorkloadObject.parse(item)),
        spec,
        spec.containers[0],
    )
    found = list(privilege.warnings(*place, Devices.parse(devices)))
    assert len(found) == len(expected)
    for finding, words in zip(found, expected, strict=True):
        assert words in finding.text
