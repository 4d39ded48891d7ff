"""The page as the component `web` ships it pairs and unpairs with the real bluetoothd."""

import asyncio
import base64
import hashlib
import json
import re
import ssl
import subprocess
from functools import partial
from urllib.parse import urlsplit

import aiohttp
import pytest
import pytest_asyncio
from bluetooth_operator.kinds.resources import PAIRINGREQUESTS, PERIPHERALS
from kubectl_bluetooth.model.kinds.login_secret import CERTIFICATE

from harness.bluetooth.controllers import DualSense, Keyboard, OldKeyboard
from harness.cluster.components import KUBERNETES_SERVICE
from harness.scenario import web
from harness.scenario.phone import phone as browser
from harness.scenario.scenario import DUALSENSE, REMOTE, condition

pytestmark = [
    pytest.mark.cluster,
    pytest.mark.asyncio(loop_scope="module"),
    pytest.mark.timeout(1200),
]
OWN = ("-n", "bluetooth-web")


@pytest.fixture(scope="module")
def url(node_in_guest, adapter, tmp_path_factory):
    yield from page_with("block,unpair", node_in_guest, adapter, tmp_path_factory)


def page_with(allowed, node, adapter, tmp_path_factory):
    """Install the page with these words in `web.allow`, and yield its address."""
    server = urlsplit(json.loads(node.kubeconfig.read_text())["clusters"][0]["cluster"]["server"])
    # What kube-proxy and a network plugin do for a pod without the host's network.
    for rule in (
        f"PREROUTING -p tcp -d {KUBERNETES_SERVICE} -j DNAT --to-destination {server.netloc}",
        f"POSTROUTING -p tcp -d {server.hostname} -j MASQUERADE",
    ):
        subprocess.run(["iptables", "-t", "nat", "-A", *rule.split()], check=True)
    objects = tmp_path_factory.mktemp("web") / "web.yaml"
    objects.write_text(web.component(node.kubectl, RADIOS=adapter, ALLOW=allowed, EXPOSE="https"))
    node.kubectl("apply", "--server-side", "-f", str(objects), timeout=120)
    node.kubectl("rollout", "status", "deployment", *OWN, "--timeout=300s", timeout=310)
    yield f"https://{node.kubectl('get', 'pods', *OWN, '-o=jsonpath={.items[0].status.podIP}')}:8080"
    print(node.kubectl("logs", "deployment/bluetooth-web", *OWN))
    node.kubectl("delete", "-f", str(objects), timeout=120)


class Phone:
    def __init__(self, session):
        self._session = session

    async def post(self, path, **form):
        async with self._session.post(path, data=form or None, raise_for_status=True) as answer:
            return answer.url.path

    async def sees(self, path, pattern):
        async with asyncio.timeout(240), self._session.get(f"{path}?live") as events:
            async for line in events.content:
                parts = json.loads(line[6:] or "{}")
                if found := re.search(pattern, "".join(parts.values())):
                    return found
        pytest.fail(f"the stream has ended before {pattern}")

    async def pair(self, device, name):
        """Return the address of the controller's page."""
        pairing = await self.post("/pair", radio=device.adapter)
        await self.sees(pairing, "The radio listens for")
        await device.controller.advertise()
        heard = await self.sees(pairing, f'name="value" value="({device.controller.address})"')
        await self.post(f"{pairing}/device", value=heard[1])
        if isinstance(device.controller, Keyboard):
            await device.controller.type((await self.sees(pairing, r'"passkey">(\d+)'))[1])
        path = (await self.sees(pairing, r"(/controllers/[-\w]+)/name"))[1]
        await self.post(f"{path}/name", alias=name)
        await self.sees(path, f"(?s){name}.*Connected")
        return path


@pytest_asyncio.fixture(loop_scope="module")
async def phone(url, node):
    """It trusts only the certificate that the page has stored."""
    stored = node.kubectl("get", "secret", CERTIFICATE, *OWN, r"-o=jsonpath={.data.tls\.crt}")
    digest = hashlib.sha256(ssl.PEM_cert_to_DER_cert(base64.b64decode(stored).decode())).digest()
    options = {
        "cookie_jar": aiohttp.CookieJar(unsafe=True),
        "connector": aiohttp.TCPConnector(ssl=aiohttp.Fingerprint(digest)),
    }
    async with aiohttp.ClientSession(url, headers={"Origin": url}, **options) as session:
        link = await asyncio.to_thread(
            web.invite, node.kubeconfig, "Anna", url, node.folders.binaries
        )
        await Phone(session).post("/session", code=link.partition("#")[2])
        yield Phone(session)


async def test_a_household_pairs_switches_off_and_unpairs(phone, stage, the_gamepad):
    keyboard = await stage.controller("keyboard", partial(Keyboard, passkey=True), REMOTE)
    for device in (the_gamepad, keyboard):
        path = await phone.pair(device, "Mine")
        await phone.post(f"{path}/switch-off")
        await phone.sees(path, "(?s)>Disconnected<.*Last seen")
        await phone.post(f"{path}/unpair")
        await device.wait_until_gone("the Peripheral goes", PERIPHERALS, path.rpartition("/")[2])


@pytest_asyncio.fixture(scope="module", loop_scope="module")
async def chromium(url, client, node_in_guest, large_programs_image, product):
    node = node_in_guest
    link = await asyncio.to_thread(web.invite, node.kubeconfig, "Ben", url, node.folders.binaries)
    async with browser(client, "default", large_programs_image, product.logs) as made:
        await made.open(link)
        await made.tap("Log in")
        yield made


async def find_on_the_page(chromium, device):
    await chromium.tap("Controllers")
    await chromium.tap("Pair a controller")
    await chromium.sees("The radio listens for")
    await device.controller.advertise()


@pytest.mark.parametrize(
    ("keyboard", "name"),
    [
        (partial(Keyboard, passkey=True, identity="F0:F1:F2:F3:F4:03"), "Keyboard"),
        (OldKeyboard, "Old Keyboard"),
    ],
    ids=["passkey", "PIN"],
)
async def test_a_keyboard_works_after_a_wrong_number(chromium, stage, keyboard, name):
    async def shown(pattern):
        return re.search(r"\d{6}", await chromium.sees(rf"Type this on.*{pattern}\d{{6}}"))[0]

    device = await stage.controller(f"mistyped {name}", keyboard, REMOTE)
    await find_on_the_page(chromium, device)
    await chromium.tap(name)
    await device.controller.type(f"{(int(await shown('')) + 1) % 10**6:06}")
    if isinstance(device.controller, Keyboard):  # the connection has ended its advertising
        await device.controller.wait_connected(False)
        await device.controller.advertise()
    await device.controller.type(await shown("The last number was wrong.*"))
    await chromium.sees("is paired")
    await device.controller.wait_usable()
    await chromium.tap("Done")
    await chromium.sees(r"Connected\s.*Used by")
    await device.unpair()


async def test_a_blocked_gamepad_keeps_its_key_when_somebody_tries_to_pair_it_again(
    chromium, stage
):
    pad = await stage.controller("lost pad", DualSense, DUALSENSE)
    await find_on_the_page(chromium, pad)
    await chromium.tap("DualSense")
    await chromium.sees("is paired")
    await chromium.tap("Done")
    await chromium.sees(r"Connected\s.*Used by")
    await chromium.tap("Lost it? Block it")
    await chromium.tap("Block")
    await pad.controller.wait_connected(False)

    await find_on_the_page(chromium, pad)
    await chromium.sees("It is blocked")
    metadata = {"name": "by-hand", "namespace": "default"}
    spec = {"adapter": pad.adapter, "device": pad.address}
    await pad.api.apply(PAIRINGREQUESTS, {"metadata": metadata, "spec": spec})
    await pad.wait_for(
        "the refusal",
        PAIRINGREQUESTS,
        "by-hand",
        lambda found: condition(found, "Complete").get("reason") == "NotTrusted",
        "default",
    )
    await chromium.tap("DualSense")
    await chromium.tap("Unblock")
    await chromium.tap("Continue pairing")
    await chromium.tap("Cancel")
    await chromium.sees(r"DualSense[^\n]*\s+Disconnected")
    await pad.wake()
    await chromium.sees(r"DualSense[^\n]*\s+Connected")
    await pad.unpair()
    await pad.api.delete(PAIRINGREQUESTS, "by-hand", "default")
