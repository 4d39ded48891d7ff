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
from bluetooth_operator.kinds.resources import PERIPHERALS
from kubectl_bluetooth.model.login_secret import CERTIFICATE

from harness.bluetooth.controllers import Keyboard
from harness.cluster.components import KUBERNETES_SERVICE
from harness.scenario import web
from harness.scenario.scenario import REMOTE

pytestmark = [
    pytest.mark.cluster,
    pytest.mark.asyncio(loop_scope="module"),
    pytest.mark.timeout(1200),
]
OWN = ("-n", "bluetooth-web")


@pytest.fixture(scope="module")
def url(node_in_guest, adapter, tmp_path_factory):
    yield from page_with("unpair", node_in_guest, adapter, tmp_path_factory)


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
        await device.wait_until_gone("it is unpaired", PERIPHERALS, path.rpartition("/")[2])
