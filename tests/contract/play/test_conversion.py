"""A privileged game is converted with `kubectl bluetooth use`, and gets every button of its pads."""

import asyncio
import json
import re
import shlex
from pathlib import Path

import pytest
from draplugin.kube import PODS

from harness.bluetooth.controllers import DualSense
from harness.bluetooth.controllers.models import MODELS
from harness.scenario.models import compare_every_control, on_stage
from harness.scenario.plugin import expect, succeed
from harness.scenario.scenario import DUALSENSE
from harness.scenario.steps import READER
from harness.scenario.waiting import until

from .test_use_with_helm import DEPLOYMENTS, deploy, pair

pytestmark = [
    pytest.mark.cluster,
    pytest.mark.asyncio(loop_scope="module"),
    pytest.mark.timeout(1200),
]
LEFTOVERS = Path("/dev/input/by-request")


def python(program):
    """Return a command for the reader's image, which has no shell."""
    return [READER[0], "-S", "-c", f"import glob, subprocess, time; {program}"]


async def deploy_reader(game, pad, **changes):
    """Deploy an unprivileged program that prints all events, and has no claim."""
    (container,) = pad.pod_manifest()["spec"]["containers"]
    waiting = python(f"subprocess.call({READER}); time.sleep(9999)")
    container |= {"resources": {}, "command": waiting, **changes.pop("container", {})}
    await deploy(game, pad, containers=[container], resourceClaims=[], **changes)


async def deploy_the_old_way(game, pad, *, read_only):
    paths = {"input": "/dev/input", "udev": "/run/udev"}
    mounts = [
        {"name": name, "mountPath": path, "readOnly": read_only} for name, path in paths.items()
    ]
    volumes = [{"name": name, "hostPath": {"path": path}} for name, path in paths.items()]
    container = {"securityContext": {"privileged": True}, "volumeMounts": mounts}
    await deploy_reader(game, pad, container=container, volumes=volumes)
    await game.has_one_pod("Running")


async def reads(game, pad):
    """Wait for the next pod of the game, and let the scenario of the pad read its output."""
    await game.has_one_pod("Running")
    await pad.follow_pod(game.pod["metadata"]["name"])


async def pod_spec(game):
    return (await game.client.get(DEPLOYMENTS, "game", game.room))["spec"]["template"]["spec"]


async def doctor(plugin, tmp_path, words):
    """Return the findings of doctor that contain these words."""
    with plugin.start("doctor", "-o=json", output=tmp_path / "doctor") as terminal:
        await asyncio.to_thread(terminal.finish)
    return [
        it
        for it in json.loads((tmp_path / "doctor").read_text())["findings"]
        if words in it["text"]
    ]


async def run_as_printed(game, command):
    _, *words = shlex.split(command)
    await asyncio.to_thread(game.node.kubectl, *words)


@pytest.mark.parametrize("read_only", [True, False], ids=["read-only", "writable"])
async def test_a_privileged_deployment_is_converted_and_undo_restores_its_mounts(
    game, gamepad, plugin, tmp_path, read_only
):
    await deploy_the_old_way(game, gamepad, read_only=read_only)
    before = await pod_spec(game)
    with plugin.start("use", "deployment", "game", "-n", game.room, "--players", "2") as terminal:
        await expect(terminal, r"loses USB keyboards.*Remove /dev/input and /run/udev.*\[y/N\]")
        terminal.press("y\n")
        await expect(terminal, f"It has .*{gamepad.address}.*can still read every device")
        await succeed(terminal)
    await game.has_one_pod("Running")
    await run_as_printed(game, re.search("kubectl patch [^\r\n]*", terminal.text)[0])

    await reads(game, gamepad)
    assert not game.pod["spec"]["containers"][0]["securityContext"].get("privileged")
    await gamepad.press()
    assert not LEFTOVERS.exists()
    assert [it["status"] for it in await doctor(plugin, tmp_path, "/game: ")] == ["ok"]

    assert "is not privileged" in await game.plugin("use", "game", "--undo")
    before["containers"][0]["securityContext"] = {}
    assert await pod_spec(game) == before


async def test_a_writable_mount_leaves_no_device_files_on_the_node(game, gamepad, plugin, tmp_path):
    """The manifest brings the mount back after the conversion."""
    await deploy_the_old_way(game, gamepad, read_only=False)
    await game.plugin("use", "game", "--remove-mounts")
    await game.has_one_pod("Running")
    await deploy_the_old_way(game, gamepad, read_only=False)
    listing = python("print(*glob.glob('/dev/input/by-request/*/*'))")
    assert "/joystick" in await game.kubectl("exec", "deployment/game", "--", *listing)
    assert list(LEFTOVERS.iterdir()) == []

    (mount,) = await doctor(plugin, tmp_path, "mounts /dev/input, so")
    await game.plugin(*shlex.split(mount["command"])[2:])
    await game.has_one_pod("Running")
    (privileged,) = await doctor(plugin, tmp_path, "can still read every device")
    await run_as_printed(game, privileged["command"])
    await reads(game, gamepad)
    await gamepad.press()
    opening = python("print(len([open(path) for path in glob.glob('/dev/input/by-request/*/*')]))")
    assert int(await game.kubectl("exec", "deployment/game", "--", *opening)) > 0
    LEFTOVERS.rmdir()


async def test_js0_is_the_gamepad_and_stays_off_the_node_despite_a_writable_mount(game, gamepad):
    """The node's js0 is moved away, as if the joystick with that number had been unplugged."""
    await deploy_reader(game, gamepad)
    await game.has_one_pod("Running")
    await game.plugin("use", "game", "--js0")
    await game.has_one_pod("Running")
    of_the_node = Path("/dev/input/js0")
    moved = of_the_node.rename("/dev/moved-js0")
    try:
        mount = {"name": "input", "mountPath": "/dev/input"}
        spec = await pod_spec(game)
        spec["containers"][0]["volumeMounts"] = [mount]
        spec["volumes"] = [{"name": "input", "hostPath": {"path": "/dev/input"}}]
        patch = json.dumps({"spec": {"template": {"spec": spec}}})
        await game.kubectl("patch", "deployment/game", "--type=merge", f"--patch={patch}")
        await reads(game, gamepad)
        assert mount in game.pod["spec"]["containers"][0]["volumeMounts"]
        assert not of_the_node.exists()
        assert not LEFTOVERS.exists()
        opening = python("print(len(open('/dev/input/js0', 'rb', 0).read(8)))")
        assert int(await game.kubectl("exec", "deployment/game", "--", *opening)) == 8
        await gamepad.press()
    finally:
        moved.replace(of_the_node)


@pytest.mark.parametrize(
    ("command", "words"),
    [
        (python("time.sleep(1); raise SystemExit(7)"), "has ended with the status 7"),
        (["/none"], "cannot start"),
    ],
)
async def test_use_does_not_report_success_for_a_program_that_fails(
    game, gamepad, plugin, command, words
):
    await deploy_reader(game, gamepad, container={"command": command})
    with plugin.start("use", "game", "-n", game.room) as terminal:
        await expect(terminal, f"{words}.*--undo")
        assert await asyncio.to_thread(terminal.finish) == 3
    assert "It has DualSense" not in terminal.plain


async def test_pair_offers_the_restart_and_the_friend_with_the_lower_address_is_player_2(
    game, stage, plugin
):
    await stage.empty()
    pads = [await stage.controller(f"pad-{n}", DualSense, DUALSENSE) for n in range(2)]
    friend, owner = sorted(pads, key=lambda pad: pad.address)
    await pair(owner)
    await deploy_reader(game, owner)
    await game.plugin("use", "game", "--players=4")
    await game.has_one_pod("Running")

    with plugin.start("pair", "-n", game.room) as terminal:
        await expect(terminal, "The window closes in")
        await friend.controller.advertise()
        terminal.press((await expect(terminal, rf"(?:HEARD|ago) (\w) [^:]*{friend.address}"))[1])
        await expect(terminal, "Give it a name")
        terminal.press("\n")
        await expect(terminal, r"waits as a guest.*--keep-room.*has room for it. Restart it now\?")
        assert [it["metadata"]["uid"] for it in await game.client.list(PODS, game.room)] == [
            game.pod["metadata"]["uid"]
        ]
        terminal.press("y\n")
        await expect(terminal, f"It has .*{friend.address}")
        await succeed(terminal)
    assert "apiVersion" not in terminal.plain

    async def players():
        return re.findall(r"(\S{17}) connected.*?\(player (\d)\)", await game.plugin("list"))

    expected = [(friend.address, "2"), (owner.address, "1")]
    await until("the player numbers", players, expected.__eq__, logs=game.logs)


@pytest.mark.parametrize("name", ["ipega", "8bitdo-zero", "luna"])
async def test_every_button_of_a_pad_with_keys_reaches_a_game(game, stage, name):
    async with on_stage(stage, name) as pad:
        await pair(pad)
        await deploy_reader(game, pad)
        await game.has_one_pod("Running")
        assert MODELS[name].name in await game.plugin("use", "game", "--players", "2")
        await reads(game, pad)
        for_sdl = python(
            "print(*glob.glob('/dev/input/by-request/*/*'),"
            " *(open(path).read() for path in glob.glob('/run/udev/data/*')))"
        )
        seen = await game.kubectl("exec", "deployment/game", "--", *for_sdl)
        assert {f"{LEFTOVERS}/pad-1/joystick", "E:ID_INPUT_JOYSTICK=1"} <= set(seen.split())
        await compare_every_control(pad)
        await game.kubectl("delete", "deployments", "--all")
