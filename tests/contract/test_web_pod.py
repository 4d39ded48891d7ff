"""The page as the component `web` ships it pairs a gamepad and a keyboard with the real bluetoothd."""

import asyncio
import json
import re
import shutil
import subprocess
from functools import partial
from urllib.parse import urlsplit

import aiohttp
import pytest
from bluetooth_operator.kinds.resources import PERIPHERALS

from harness.bluetooth.controllers import Keyboard
from harness.cluster.components import KUBERNETES_SERVICE
from harness.scenario import web
from harness.scenario.scenario import REMOTE
from harness.scenario.system import DEPLOY

pytestmark = [
    pytest.mark.cluster,
    pytest.mark.long("web"),
    pytest.mark.asyncio(loop_scope="module"),
    pytest.mark.timeout(1200),
]
OWN = ("-n", "bluetooth-web")


@pytest.fixture
def url(node, adapter, tmp_path):
    server = urlsplit(json.loads(node.kubeconfig.read_text())["clusters"][0]["cluster"]["server"])
    # What kube-proxy and a network plugin do for a pod without the host's network.
    for rule in (
        f"PREROUTING -p tcp -d {KUBERNETES_SERVICE} -j DNAT --to-destination {server.netloc}",
        f"POSTROUTING -p tcp -d {server.hostname} -j MASQUERADE",
    ):
        subprocess.run(["iptables", "-t", "nat", "-A", *rule.split()], check=True)
    shutil.copytree(DEPLOY / "components", tmp_path / "components")
    head = {"apiVersion": "v1", "kind": "ConfigMap"}
    metadata = {"name": "bluetooth-web", "namespace": "bluetooth-web"}
    patch = json.dumps(
        {**head, "metadata": metadata, "data": {"RADIOS": adapter, "ALLOW": "unpair"}}
    )
    content = {"components": ["components/web"], "patches": [{"patch": patch}]}
    (tmp_path / "kustomization.yaml").write_text(json.dumps(content))
    node.kubectl("apply", "--server-side", "-k", str(tmp_path), timeout=120)
    node.kubectl("rollout", "status", "deployment", *OWN, "--timeout=300s", timeout=310)
    yield f"http://{node.kubectl('get', 'pods', *OWN, '-o=jsonpath={.items[0].status.podIP}')}:8080"
    print(node.kubectl("logs", "deployment/bluetooth-web", *OWN))
    node.kubectl("delete", "-k", str(tmp_path), timeout=120)


async def test_a_household_pairs_renames_and_unpairs(url, node, stage, the_gamepad):
    jar = aiohttp.CookieJar(unsafe=True)
    async with aiohttp.ClientSession(url, cookie_jar=jar, headers={"Origin": url}) as phone:

        async def post(path, **form):
            async with phone.post(path, data=form or None, raise_for_status=True) as answer:
                return answer.url.path

        async def sees(path, pattern):
            async with asyncio.timeout(180), phone.get(f"{path}?live") as events:
                async for line in events.content:
                    parts = json.loads(line[6:] or "{}")
                    if found := re.search(pattern, "".join(parts.values())):
                        return found
            pytest.fail(f"the stream has ended before {pattern}")

        link = await asyncio.to_thread(
            web.invite, node.kubeconfig, "Anna", url, node.folders.binaries
        )
        await post("/session", code=link.partition("#")[2])
        for device in (
            the_gamepad,
            await stage.controller("keyboard", partial(Keyboard, passkey=True), REMOTE),
        ):
            pairing = await post("/pair", radio=device.adapter)
            await sees(pairing, "The radio listens for")
            await device.controller.advertise()
            heard = await sees(pairing, f'name="value" value="({device.controller.address})"')
            await post(f"{pairing}/device", value=heard[1])
            if device is not the_gamepad:
                await device.controller.type((await sees(pairing, r'"passkey">(\d+)'))[1])
            path = (await sees(pairing, r"(/controllers/[-\w]+)/name"))[1]
            await post(f"{path}/name", alias="Mine")
            await sees(path, "(?s)Mine.*Connected")
            await device.controller.sleep()
            await sees(path, ">Disconnected<")
            await post(f"{path}/unpair")
            await device.wait_until_gone("it is unpaired", PERIPHERALS, path.rpartition("/")[2])
