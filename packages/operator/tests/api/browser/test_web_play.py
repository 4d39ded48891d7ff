"""Play in Chromium, with the whole operator, and with the real scheduler and Deployments."""

import asyncio
import json
import subprocess
import time
from functools import partial

import pytest
import yaml
from bluetooth_operator.kinds.resources import PAIRINGREQUESTS, PERIPHERALS
from bluetooth_web.server import serve
from bluetooth_web.settings import Settings
from bluezclient import Address

from harness.cluster import standin
from harness.cluster.client import ApiClient
from harness.scenario import web
from harness.waiting import until
from tools import conda
from tools.render_manifests import CHART

from ..conftest import NODE
from ..test_operator import HCI0, reason
from .test_web import logins, phone  # noqa: F401 - these are fixtures
from .test_web_home import kubelet, programs  # noqa: F401 - these are fixtures

pytestmark = [pytest.mark.api, pytest.mark.timeout(900)]
PADS = {name: Address(f"A0:AB:51:33:B7:2{n}") for n, name in enumerate(("Red", "Blue", "Spare"))}
LONG = "a-game-with-a-name-of-32-letters"


class Den:
    """A television with three paired gamepads, and a phone that shows the page."""

    def __init__(self, system, api, kubectl, phone):  # noqa: F811
        self.system, self.phone = system, phone
        self.kubectl = partial(asyncio.to_thread, kubectl, "-n", system.namespace)
        self.plugin = partial(asyncio.to_thread, web.plugin, api)
        #: The seconds by which the page's clock is ahead.
        self.ahead = 0

    async def pair(self, name, address):
        system = self.system
        request = (PAIRINGREQUESTS, "pad")
        await system.create_request()
        system.turn_on(address)
        await system.api.patch(*request, {"spec": {"device": address.colons}}, system.namespace)
        await system.bluez_property(f"{HCI0}/{address.path_segment}", "Bonded", True)
        system.write_bond(address)
        await system.wait_for(
            *request, lambda it: it["status"]["phase"] == "Paired", system.namespace
        )
        await system.wait_for(
            PERIPHERALS, address.dashes, lambda it: reason(it, "Ready") == "Ready"
        )
        await system.api.patch(PERIPHERALS, address.dashes, {"spec": {"alias": name}})
        await system.api.delete(*request, system.namespace)
        await system.gone(*request, system.namespace)

    async def add(self, name, image, *options):
        """Create a stopped program on the television."""
        await self.kubectl("create", "deployment", name, f"--image={image}", "--replicas=0")
        patch = "spec: {template: {spec: {tolerations: [{operator: Exists}]}}}"
        await self.kubectl("patch", "deployment", name, f"--patch={patch}")
        await self.plugin("use", name, *options, "--screen=tv", "-n", self.system.namespace)

    async def replicas(self):
        listed = json.loads(await self.kubectl("get", "deployments", "-o=json"))["items"]
        return {item["metadata"]["name"]: item["spec"]["replicas"] for item in listed}

    async def report(self, name, *, is_ready):
        """Do what the kubelet does when the container of a program ends, or has started again."""
        pod = await self.kubectl("get", "pods", f"--selector=app={name}", "-o=name")
        status = {"conditions": [{"type": "Ready", "status": str(is_ready)}]}
        patch = json.dumps({"status": status})
        await self.kubectl("patch", pod.strip(), "--subresource=status", f"--patch={patch}")
        look = partial(
            self.kubectl, "get", "deployment", name, "-o=jsonpath={.status.readyReplicas}"
        )
        await until(look, f"the status of {name}", accept=lambda ready: bool(ready) is is_ready)

    async def play(self, name, question):
        await self.phone.page.goto(self.url)
        await self.phone.page.get_by_label(f"Play {name}").click()
        await self.agree(question)

    async def agree(self, question):
        await self.phone.sees(question)
        await self.phone.page.get_by_role("button", name="Play").click()

    async def main_buttons(self):
        """Return the texts of the main buttons, and check that the page fits a small phone."""
        page = self.phone.page
        await page.set_viewport_size({"width": 360, "height": 760})
        assert await page.evaluate("document.documentElement.scrollWidth") <= 360
        return await page.locator("main .main").all_inner_texts()


@pytest.fixture(scope="module")
def guards():
    """The admission policies under which `use` lets the page restart and play a program."""
    values = "--set=web.enabled=true,web.allow={restart,play}"
    command = [conda.program("helm"), "template", CHART, "--kube-version=1.36.0", values]
    objects = filter(None, yaml.safe_load_all(subprocess.check_output(command)))
    return [
        it for it in objects if it["metadata"]["name"].startswith(("web-restarts", "web-plays"))
    ]


@pytest.fixture
async def den(guards, system, api, kubectl, kubelet, logins, phone):  # noqa: F811
    """The game runs with Red and Blue, and Spare is free."""
    made = Den(system, api, kubectl, phone)
    system.start()
    await system.ready()
    for name, address in PADS.items():
        await made.pair(name, address)
    kubectl.apply(*guards)
    client = ApiClient(api)
    standin.ready_node(client, NODE)
    allowed = frozenset({"restart", "play"})
    settings = Settings(household=system.namespace, namespace=logins, allowed=allowed)
    page = serve(system.api, settings, "127.0.0.1", 0, lambda: time.time() + made.ahead)
    with standin.kubelets(client, system.namespace):
        async with page as made.url:
            invite = ("invite", "Anna", "--url", made.url, "--link-only", "-n", logins)
            await phone.page.goto((await made.plugin(*invite)).strip())
            await phone.press("Log in")
            await phone.sees("Your controllers")
            await made.add("game", "game", "--players=2")
            await made.play("game", "Nothing has to close")
            await phone.sees("game is running")
            await phone.sees("It has Blue, Red.")
            yield made
        await made.kubectl("delete", "deployments,pods", "--all")
    kubectl("delete", "deviceclass", "bluetooth-input", "--ignore-not-found")
    kubectl("delete", *(f"{it['kind']}/{it['metadata']['name']}" for it in guards))


async def go_back(den, closing):
    await den.phone.press("Back to game")
    await den.agree(f"This closes {closing}.")
    await den.phone.sees("game is running")
    await den.phone.sees("It has Blue, Red.")
    assert await den.replicas() == {"game": 1, closing: 0}


async def test_a_game_for_two_takes_turns_with_kodi_although_a_third_pad_is_free(den):
    await den.add("kodi", "kodi", "Blue", "--preset=kiosk")
    await den.play("kodi", "This closes game.")
    await den.phone.sees("kodi is running")
    await go_back(den, "kodi")
    await den.phone.sees("Back to kodi")


async def test_a_program_that_keeps_ending_has_failed_for_a_phone_that_looks_later(den):
    await den.add("crash", "crash", "--players=2")
    await den.play("crash", "This closes game.")
    await den.phone.sees("crash is running")
    result = den.phone.page.url
    await den.phone.page.goto("about:blank")
    for is_ready in (False, True, False, True):
        await den.report("crash", is_ready=is_ready)

    await den.phone.page.goto(den.url)
    await den.phone.screen("failed-card", "It keeps closing by itself")
    await den.phone.page.goto(result)
    await den.phone.screen("crashed", "crash has failed")
    assert await den.main_buttons() == ["Back to game"]
    await go_back(den, "crash")
    await den.phone.sees("Back to crash", is_there=False)


async def test_a_program_without_an_image_fails_and_no_restart_is_offered(den):
    await den.add(LONG, "missing", "--players=4")
    await den.play(LONG, "This closes game.")
    await den.phone.sees("This can take two minutes")
    await den.phone.page.goto(f"{den.url}/controllers/{PADS['Spare'].dashes}")
    await den.phone.sees(f"{LONG} is starting")
    await den.phone.sees("to use it", is_there=False)

    den.ahead = 120
    await den.phone.sees(f"{LONG} has failed. It has not started within two minutes.")
    await den.phone.sees(f"Restart {LONG}", is_there=False)
    assert "Back to game" in await den.main_buttons()
    await go_back(den, LONG)
