"""Workloads and gamepads from public bug reports, on the real kubelet."""

import asyncio
import re
from functools import partial

import pytest
from bluetooth_operator.kinds.resources import PERIPHERALS
from draplugin.kube import PODS

from harness.bluetooth.controllers import Modelled
from harness.bluetooth.controllers.models import MODELS
from harness.scenario.plugin import expect
from harness.scenario.scenario import ControllerModel
from harness.scenario.steps import READER
from harness.scenario.waiting import until

from ..radio.test_shared_radio import modelled
from .test_conversion import deploy_reader, doctor, python, run_as_printed
from .test_use_with_helm import pair

pytestmark = [
    pytest.mark.cluster,
    pytest.mark.asyncio(loop_scope="module"),
    pytest.mark.timeout(1200),
]
# Prints each event of the joystick interface, as struct js_event in linux/joystick.h.
ROBOT = """import struct
file = open({path!r}, 'rb', 0)
print('opened', flush=True)
while True: print('event', struct.unpack('IhBB', file.read(8))[1:], flush=True)"""


async def test_a_kiosks_remote_goes_to_its_x_server_which_is_a_sidecar(
    game, remote, plugin, tmp_path
):
    (reader,) = remote.pod_manifest()["spec"]["containers"]
    x11 = reader | {
        "name": "x11",
        "resources": {},
        "command": python(f"subprocess.call({READER}); time.sleep(9999)"),
        "restartPolicy": "Always",
        "securityContext": {"privileged": True},
        "volumeMounts": [{"name": "udev", "mountPath": "/run/udev/data"}],
    }
    await deploy_reader(
        game,
        remote,
        container={"name": "browser", "command": python("time.sleep(9999)")},
        initContainers=[x11],
        volumes=[{"name": "udev", "hostPath": {"path": "/run/udev/data"}}],
    )
    await game.has_one_pod("Running")
    said = await game.plugin("use", "game", "--preset=kiosk", "--remove-mounts")
    assert re.search("container x11.*browser", said)
    await game.has_one_pod("Running")
    (privileged,) = await doctor(plugin, tmp_path, "can still read every device")
    await run_as_printed(game, privileged["command"])
    await game.has_one_pod("Running")
    await game.prints("reading ")
    await remote.controller.tap("KEY_UP")
    await game.prints("KEY_UP 1")
    (found,) = await doctor(plugin, tmp_path, "/game: ")
    assert (found["status"], "in its container x11" in found["text"]) == ("ok", True)


@pytest.mark.parametrize(
    ("path", "options"), [("/dev/input/by-request/pad/js", []), ("/dev/input/js0", ["--js0"])]
)
async def test_a_program_that_opens_one_fixed_path_gets_the_pad(game, gamepad, path, options):
    program = f"subprocess.call([{READER[0]!r}, '-S', '-c', {ROBOT.format(path=path)!r}])"
    await deploy_reader(
        game, gamepad, container={"command": python(f"{program}; time.sleep(9999)")}
    )
    await game.has_one_pod("Running")
    await game.plugin("use", "game", *options)
    await game.has_one_pod("Running")
    await game.prints("opened")
    await gamepad.controller.tap("BTN_SOUTH")
    await game.prints(re.escape("event (1, 1, 0)"))


async def test_after_a_forced_deletion_the_next_pod_is_not_refused(game, gamepad):
    await deploy_reader(game, gamepad, terminationGracePeriodSeconds=0)
    await game.plugin("use", "game")
    await game.has_one_pod("Running")
    for _ in range(2):
        await game.kubectl("delete", "pods", "--all", "--force")
        await game.has_one_pod("Running")
    assert "still prepared" not in await game.kubectl("get", "events")
    assert len(await game.client.list(PODS, game.room)) == 1


async def test_doctor_checks_the_node_in_any_namespace(gamepad, plugin, room, tmp_path):
    with plugin.start("doctor", "-n", room, output=tmp_path / "doctor") as terminal:
        await asyncio.to_thread(terminal.finish)
    assert f"ok: node {gamepad.node}: " in (tmp_path / "doctor").read_text()


async def test_an_xbox_pad_in_a_loop_needs_firmware_until_it_has_worked_for_a_minute(
    stage, plugin, tmp_path
):
    await stage.empty()
    pad = await modelled(stage, "xbox-series")
    await pair(pad)
    for _ in range(4):
        await pad.sleep()
        await pad.wake()
    await pad.sleep()
    (found,) = await doctor(plugin, tmp_path, "Update its firmware")
    assert found["status"] == "warning"
    await pad.wake()
    look = partial(doctor, plugin, tmp_path, "Update its firmware")
    assert await look()
    await until("no warning", look, lambda found: not found, logs=stage.logs, seconds=180)


def is_disconnected(peripheral):
    conditions = peripheral["status"]["conditions"]
    return any((it["type"], it["status"]) == ("Connected", "False") for it in conditions)


async def test_a_clone_that_never_answers_the_driver_is_no_success(stage, plugin, tmp_path):
    await stage.empty()
    model = MODELS["switch-pro"]
    facts = ControllerModel(model.title, model.button[0], model.input_class, model.input_nodes)
    new = partial(Modelled, name="switch-pro", never_answers=True)
    clone = await stage.controller("clone", new, facts)
    with plugin.start("pair", clone.address) as terminal:
        await expect(terminal, "The window closes in")
        await clone.controller.advertise()
        await expect(terminal, "is paired, but does not work.*Switch mode")
        assert await asyncio.to_thread(terminal.finish) == 3
    look = partial(clone.api.get, PERIPHERALS, clone.name)
    await until("the end of the connection", look, is_disconnected, logs=stage.logs)
    assert await doctor(plugin, tmp_path, "Choose another mode")
    assert not await doctor(plugin, tmp_path, "Press a button to connect it")
