"""The page in a home: behind a real Traefik with the chart's Ingress, with two children."""

import asyncio
import base64
import subprocess
from contextlib import AsyncExitStack
from datetime import UTC, datetime
from functools import partial

import aiohttp
import pytest
import yaml
from bluetooth_operator.kinds.resources import PAIRINGREQUESTS, PERIPHERALS
from bluetooth_operator.names import DRIVER
from bluetooth_web.server import serve
from bluetooth_web.settings import ACTIONS, Settings
from bluetooth_web.tls import _self_signed
from bluezclient import Address
from bluezclient.testing import Peer
from draplugin import ClaimRef
from draplugin.kube import RESOURCECLAIMS

from harness.cluster import standin
from harness.cluster.client import ApiClient
from harness.scenario import web
from harness.scenario.traefik import traefik
from harness.waiting import until
from tools import conda
from tools.render_manifests import CHART

from ..conftest import NODE, PAD
from ..test_operator import DEVICE
from .test_web import Phone, logins  # noqa: F401

pytestmark = [pytest.mark.api, pytest.mark.timeout(900)]
HOST, SECOND = "pads.home.test", Address("A0:AB:51:33:B7:13")
VALUES = {
    "https": ["--set=web.ingress.tlsSecret=tls"],
    "https without a Secret": [],
    "http": [f"--set=web.url=http://{HOST}"],
}


def from_the_chart(variant):
    values = f"web.enabled=true,web.allow={{restart}},web.ingress.host={HOST}"
    options = (f"--set={values}", *VALUES[variant])
    command = [conda.program("helm"), "template", CHART, "--kube-version=1.36.0", *options]
    found = yaml.safe_load_all(subprocess.check_output(command))
    return {(it["kind"], it["metadata"]["name"]): it for it in found if it}


class Home:
    def __init__(self, browser, url, invite):
        self._browser, self.url, self._invite, self.phones = browser, url, invite, []

    async def phone(self):
        from playwright.async_api import expect

        context = await self._browser.new_context(ignore_https_errors=True)
        self.phones.append(Phone(await context.new_page(), expect))
        return self.phones[-1]

    async def invitation(self):
        link = await asyncio.to_thread(self._invite, "--url", self.url, "--link-only")
        return link.strip()

    async def child(self):
        phone = await self.phone()
        await phone.page.goto(await self.invitation())
        await phone.press("Log in")
        await phone.sees("Your controllers")
        return phone


@pytest.fixture(scope="module", autouse=True)
def programs():
    """Their download cannot run inside an event loop."""
    for name in ("helm", "traefik"):
        conda.program(name)


@pytest.fixture(params=["https", "http"])
async def home(request, system, api, kubectl, logins, tmp_path):  # noqa: F811
    from playwright.async_api import async_playwright

    chart = from_the_chart(request.param)
    url, ingress = (
        chart["ConfigMap", "bluetooth-web"]["data"]["URL"],
        chart["Ingress", "bluetooth-web"],
    )
    settings = Settings(
        household=system.namespace, namespace=logins, allowed=frozenset(ACTIONS), url=url
    )
    system.start()
    await system.ready()
    async with AsyncExitStack() as stack:
        port = int(
            (
                await stack.enter_async_context(serve(system.api, settings, "127.0.0.1", 0))
            ).rpartition(":")[2]
        )
        own = {"name": "bluetooth-web", "namespace": logins}
        spec = {
            "type": "ExternalName",
            "externalName": "localhost",
            "ports": [{"name": "http", "port": port}],
        }
        pair = (base64.b64encode(it).decode() for it in _self_signed(datetime.now(UTC)))
        data = dict(zip(("tls.crt", "tls.key"), pair, strict=True))
        kubectl.apply(
            ingress | {"metadata": own},
            {"apiVersion": "v1", "kind": "Service", "metadata": own, "spec": spec},
            {"apiVersion": "v1", "kind": "Secret", "metadata": own | {"name": "tls"}, "data": data},
        )
        ports = stack.enter_context(traefik(api, logins, tmp_path / "traefik.log"))
        await until(partial(status_behind, ports[80]), "Traefik's route", accept=(200).__eq__)
        rules = [f"MAP *.test:{usual} 127.0.0.1:{real}" for usual, real in ports.items()]
        browser = await (await stack.enter_async_context(async_playwright())).chromium.launch(
            executable_path="/usr/bin/chromium",
            args=["--no-proxy-server", f"--host-resolver-rules={','.join(rules)}"],
        )
        stack.push_async_callback(browser.close)
        made = Home(browser, url, partial(web.plugin, api, "invite", "Anna", "-n", logins))
        yield made
    assert [fault for phone in made.phones for fault in phone.faults] == []


async def status_behind(port):
    try:
        async with aiohttp.request(
            "GET", f"http://127.0.0.1:{port}/healthz", headers={"Host": HOST}
        ) as answer:
            return answer.status
    except aiohttp.ClientConnectorError:
        return 0


@pytest.mark.parametrize("home", VALUES, indirect=True)
async def test_a_phone_that_is_logged_in_stays_in(home):
    phone, link = await home.phone(), await home.invitation()
    await phone.page.goto(link.replace("https:", "http:"))
    await phone.sees("You are invited")
    code = link.partition("#")[2]
    assert phone.page.url.startswith(f"{home.url}/login")
    await phone.page.reload()
    await phone.sees("You are invited")
    # The answer to a first tap, which the browser drops with its cookie.
    await phone.page.evaluate("""fetch("/session", {method: "POST", credentials: "omit", redirect: "manual",
        body: new URLSearchParams(new FormData(document.forms[0]))}).then(() => null)""")
    await phone.press("Log in")
    await phone.sees("Your controllers")
    devtools = await phone.page.context.new_cdp_session(phone.page)
    history = (await devtools.send("Page.getNavigationHistory"))["entries"]
    assert not [entry["url"] for entry in history if code in entry["url"]]
    for text in ("Continue", "Use this invitation instead"):
        await phone.page.goto(link)
        await phone.screen("known", "You are logged in")
        await phone.press(text)
        await phone.sees("Your controllers")
    for address in (f"{home.url}/login", f"http://{HOST}/"):
        await phone.page.goto(address)
        await phone.sees("Your controllers")
        assert phone.page.url == f"{home.url}/"
    for target, text in (
        (link, "You are logged in"),
        (f"{home.url}/pair", "Where will you use it?"),
    ):
        await phone.page.goto("http://chat.test/")
        await phone.page.set_content(f'<a href="{target}">Open</a>')
        await phone.page.get_by_text("Open").click()
        await phone.sees(text)

    other = await home.phone()
    await other.page.goto(link)
    await other.press("Log in")
    await other.screen("used-up", "This invitation is used up")
    await phone.press("Log out")
    await phone.screen("logout", "you will need a new invitation")
    await phone.press("Stay")
    await phone.sees("Your controllers")
    await phone.press("Log out")
    await phone.sees("Log out?")
    await phone.press("Log out")
    await phone.sees("You need an invitation")


@pytest.mark.parametrize("home", ["http"], indirect=True)
async def test_a_form_whose_origin_is_not_the_host_names_the_headers_and_the_setting(home):
    phone = await home.phone()
    await phone.page.goto("http://proxy.test/")
    await phone.page.set_content(f'<form method="post" action="{home.url}/session"><button>Send')
    await phone.page.get_by_text("Send").click()
    await phone.screen("proxy", "The header Origin is http://proxy.test")
    await phone.sees("web.url")


async def finish_pairing(system, phone, address, name):
    await system.bluez_property(DEVICE[:-17] + address.colons.replace(":", "_"), "Bonded", True)
    system.write_bond(address)
    await phone.sees("is paired")
    await phone.page.get_by_label("Name").fill(name)
    await phone.press("Done")


PLACES = "Object.fromEntries([...document.querySelectorAll('#live_heard button')].map((it) => [it.id, it.offsetTop]))"


async def test_two_children_pair_two_pads_among_twenty_neighbours(home, system):
    ann, ben = await home.child(), await home.child()
    lamps = (
        Peer(Address(f"11:22:33:44:55:{2 * n:02}"), f"Lamp {n}", 0x000900, uuids=())
        for n in range(20)
    )
    late = Peer(SECOND, "Blue pad", in_range=False)
    system.bluez.peers += [*lamps, Peer(PAD, "Red pad", seen_after=2), late]
    for phone in (ann, ben):
        await phone.press("Pair a controller")
    await ann.screen("busy", "Red pad")
    await ann.sees("Lamp", is_there=False)
    await ben.sees("Red pad")
    await ben.page.locator("summary").click()
    await ben.screen("unfolded", "Lamp")
    before = await ben.page.evaluate(PLACES)

    late.in_range = True
    await ann.sees("Blue pad")
    await ann.press("Red pad")
    await ben.screen("taken", "Somebody else has chosen it")
    await ben.sees("Blue pad")
    assert before.items() < (await ben.page.evaluate(PLACES)).items()
    await ben.page.get_by_text("New controller").click()
    await ben.sees("Lamp", is_there=False)
    await ben.press("Blue pad")
    await finish_pairing(system, ann, PAD, "Player 1")
    await finish_pairing(system, ben, SECOND, "Player 1")
    await ben.screen("name-taken", "Another controller has this name too")
    requests = await system.api.list(PAIRINGREQUESTS, system.namespace)
    assert sorted(it["status"]["peripheral"] for it in requests) == [PAD.dashes, SECOND.dashes]

    await ben.press("Switch off")
    await ben.screen("switched-off", "Last seen just now")
    states = {
        it["metadata"]["name"]: it["status"]["connected"]
        for it in await system.api.list(PERIPHERALS)
    }
    assert states == {PAD.dashes: True, SECOND.dashes: False}


async def test_a_row_that_has_just_appeared_ignores_a_tap_and_takes_a_later_one(home, system):
    phone, pad = await home.child(), Peer(PAD, "Red pad", in_range=False)
    system.bluez.peers.append(pad)
    await phone.press("Pair a controller")
    await phone.sees("The radio listens for")
    await phone.page.evaluate("""() => {
        performance.now = () => 0;
        addEventListener("click", (event) => { window.isIgnored = event.defaultPrevented; });
    }""")
    pad.in_range = True
    await phone.page.get_by_text("Red pad").click()
    assert await phone.page.evaluate("window.isIgnored")
    await phone.page.evaluate("() => { performance.now = () => 1000; }")
    await phone.page.get_by_text("Red pad").click()
    await finish_pairing(system, phone, PAD, "Mine")


@pytest.fixture
async def kubelet(system):
    """Prepares the claims that the scheduler has allocated, and unprepares the others."""

    async def follow():
        prepared = set()
        while True:
            claims = await system.api.list(RESOURCECLAIMS, system.namespace)
            used = (it["metadata"] for it in claims if it.get("status", {}).get("reservedFor"))
            wanted = {ClaimRef(it["namespace"], it["name"], it["uid"]) for it in used}
            for call, due in (
                (system.kubelet.unprepare, prepared - wanted),
                (system.kubelet.prepare, wanted - prepared),
            ):
                for claim in due:
                    await call(DRIVER, claim)
            prepared = wanted
            await asyncio.sleep(0.2)

    following = asyncio.create_task(follow())
    yield
    assert following.cancel(), following.exception()


@pytest.fixture
def game(system, api, kubectl, kubelet):
    """A Deployment that waits for a pad. Its pods run with the real scheduler."""
    guards = [
        it for (_, name), it in from_the_chart("https").items() if name.startswith("web-restarts")
    ]
    kubectl.apply(*guards)
    client, own = ApiClient(api), ("-n", system.namespace)
    standin.ready_node(client, NODE)
    kubectl("create", "deployment", "retroarch", "--image=game", *own)
    patch = "spec: {template: {spec: {tolerations: [{operator: Exists}]}}}"
    kubectl("patch", "deployment", "retroarch", f"--patch={patch}", *own)
    with standin.kubelets(client, system.namespace):
        yield partial(web.plugin, api, "use", "deployment/retroarch", "--timeout=0", *own)
        kubectl("delete", "deployments,pods", "--all", *own)
    kubectl("delete", "deviceclass", "bluetooth-input", "--ignore-not-found")
    kubectl("delete", *(f"{it['kind']}/{it['metadata']['name']}" for it in guards))


async def test_a_friends_pad_gets_into_the_game(home, system, game):
    phone = await home.child()
    system.bluez.peers += [Peer(PAD, "Red pad"), Peer(SECOND, "Blue pad")]
    await phone.press("Pair a controller")
    await phone.press("Red pad")
    await finish_pairing(system, phone, PAD, "Mine")
    await asyncio.to_thread(game, "--players=4", "--force")
    await phone.sees("retroarch")
    await phone.press("Controllers")
    await phone.press("Pair a controller")
    await phone.press("Blue pad")
    await finish_pairing(system, phone, SECOND, "Friend")
    await phone.screen("offer", "Restart retroarch to use it")
    await phone.sees("Further gamepads join without a restart")
    await phone.press("Restart retroarch")
    await phone.screen("restart", "What is not saved is lost")
    question = phone.page.url
    await phone.page.goto(f"{question}/result")
    await phone.screen("not-taken", "It waits as a guest in retroarch")
    await phone.page.goto(question)
    await phone.press("Restart")
    await phone.sees("retroarch is starting")
    await phone.screen("restarted", "You can use it now")
    await phone.press("All controllers")
    await phone.press("Friend")
    await phone.press("Switch off")
    await phone.screen("switch-off", "Most programs wait for it")
