"""A child switches from Kodi to a game and back on a phone, and a friend joins with a new pad.

Kodi has only the pad Red, which falls asleep during the film. The game has to get it all the same.
The game keeps no room, so the friend joins by a restart. `helm upgrade` revives Kodi meanwhile.
"""

import asyncio
import json

import pytest
import pytest_asyncio

from harness.bluetooth.controllers import DualSense
from harness.scenario import web
from harness.scenario.phone import phone as browser
from harness.scenario.scenario import DUALSENSE

from ..play.test_players import deploy, pads, taps_until  # noqa: F401 - pads is a fixture
from .test_web_pod import page_with

pytestmark = [
    pytest.mark.cluster,
    pytest.mark.asyncio(loop_scope="module"),
    pytest.mark.timeout(2400),
]


@pytest.fixture
def helm_in_guest():
    """The host shares Helm with the guest if a test has this fixture."""


@pytest.fixture(scope="module")
def url(node_in_guest, adapter, tmp_path_factory):
    yield from page_with("restart,play", node_in_guest, adapter, tmp_path_factory)


@pytest_asyncio.fixture(scope="module", loop_scope="module")
async def phone(url, client, node_in_guest, large_programs_image, product):
    node = node_in_guest
    async with browser(client, "default", large_programs_image, product.logs) as made:
        binaries = node.folders.binaries
        await made.open(await asyncio.to_thread(web.invite, node.kubeconfig, "Anna", url, binaries))
        await made.tap("Log in")
        await made.sees("Your controllers")
        yield made


def write_chart(folder, image):
    """A chart of Kodi that sets `replicas: 1`, as most charts do."""
    container = {
        "name": "kodi",
        "image": image,
        "imagePullPolicy": "Never",
        "command": ["sh", "-c", "sh /start/kodi 2>&1; exec sleep infinity"],
        "env": [{"name": "HOME", "value": "/tmp"}],
        "securityContext": {"runAsUser": 65534},
    }
    labels = {"app": "kodi"}
    pod = {"containers": [container], "terminationGracePeriodSeconds": 1}
    template = {"metadata": {"labels": labels}, "spec": pod}
    spec = {"replicas": 1, "selector": {"matchLabels": labels}, "template": template}
    item = {"apiVersion": "apps/v1", "kind": "Deployment", "metadata": {"name": "kodi"}}
    (folder / "templates").mkdir()
    (folder / "Chart.yaml").write_text("{apiVersion: v2, name: kodi, version: 1.0.0}")
    (folder / "templates/kodi.yaml").write_text(json.dumps(item | {"spec": spec}, indent=1))


async def play(phone, name, closes, gets, has):
    await phone.tap("Controllers")
    await phone.tap(f"Play {name}")
    await phone.sees(rf"Play {name}\?.*This closes {closes}\..*{name} gets {gets} from {closes}\.")
    await phone.tap("Play")
    await phone.sees(rf"{name} is running.*It has {has}\.")


async def pair_on_the_page(phone, friend):
    await phone.tap("Controllers")
    await phone.tap("Pair a controller")
    await phone.sees("The radio listens for")
    await friend.controller.advertise()
    await phone.tap("DualSense")
    await phone.sees("is paired")
    await phone.tap("Done")


async def join_by_restart(phone, game, *players):
    """Both players are taken, and the revived Kodi waits for one of their pads."""
    await phone.sees("It waits as a guest in game.*Restart game to use it.*--keep-room")
    await phone.tap("Restart game to use it")
    assert "This closes kodi" in await phone.sees(r"Restart game\?")
    await phone.tap("Restart")
    await phone.sees("game has DualSense.*You can use it now")
    await game.restarts_with(*players)


async def test_from_the_film_to_the_game_and_back(
    phone,
    game,
    stage,
    pads,  # noqa: F811
    helm_in_guest,
    large_programs_image,
    tmp_path,
):
    red, blue = pads["Red"], pads["Blue"]
    friend = await stage.controller("friend", DualSense, DUALSENSE)
    for pad in (red, blue):
        await stage.connected(pad)
    write_chart(tmp_path, large_programs_image)
    await game.helm("upgrade", "--install", "kodi", tmp_path)
    said = await game.plugin("use", "kodi", "Red", "--preset=kiosk", "--screen=tv", "--timeout=230")
    assert "Let the web page stop and start" in said
    await game.has_one_pod("Running")
    await deploy(game, "game", large_programs_image, "python3 /start/sdl.py 3")
    await game.kubectl("scale", "deployment/game", "--replicas=0")
    await game.plugin("use", "game", "--players=4", "--screen=tv")
    await phone.tap("Controllers")
    await phone.sees(r"game\s+Stopped.*kodi\s+Running\s+It has Red\.")
    await red.sleep()
    await phone.sees(r"kodi\s+Running\s+It has Red \(off\)\.")

    await play(phone, "game", closes="kodi", gets=r"Red \(off\)", has=r"Blue, Red \(off\)")
    await game.has_one_pod("Running")
    await game.prints("found 2 gamepads")
    await game.presses(blue, 1)
    await red.wake()
    await game.presses(red, 2)
    await game.helm("upgrade", "kodi", tmp_path)
    await phone.tap("Controllers")
    await phone.sees(r"kodi\s+Starting")

    await pair_on_the_page(phone, friend)
    await join_by_restart(phone, game, blue, red, friend)
    await game.helm("upgrade", "kodi", tmp_path)

    await play(phone, "kodi", closes="game", gets="Red", has="Red")
    await game.has_one_pod("Running")
    await taps_until(game, red, r'BUTTON \[ 0 \] on "DualSense.*" pressed')
    await game.plugin("unpair", friend.address)
    await game.helm("uninstall", "kodi")
    await game.kubectl("delete", "roles,rolebindings", "--all")
