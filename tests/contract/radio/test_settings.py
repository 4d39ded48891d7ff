"""What users can set for bluetoothd: lines of its files, and the privacy of the radio."""

import asyncio
import base64
from pathlib import Path

import pytest
from bluetooth_operator.kinds.resources import ADAPTERS
from draplugin.kube import SECRETS

from harness import waiting
from harness.bluetooth.radio import Trace
from harness.scenario.installation import OPERATOR
from harness.scenario.models import on_stage
from harness.scenario.scenario import condition
from harness.scenario.steps import same_descriptors, start_reader
from harness.scenario.system import NAMESPACE
from harness.scenario.waiting import until

pytestmark = [
    pytest.mark.cluster,
    pytest.mark.asyncio(loop_scope="module"),
    pytest.mark.timeout(900),
]


def in_kernel(name):
    """Return a setting of the only radio."""
    (path,) = Path("/sys/kernel/debug/bluetooth").glob(f"hci*/{name}")
    return path.read_text().split()


@pytest.fixture
def configure(node_in_guest):
    def delete():
        node_in_guest.kubectl("-n", NAMESPACE, "delete", "cm", "bluetoothd", "--ignore-not-found")

    def create(text):
        delete()
        entry = f"--from-literal=main.conf={text}"
        node_in_guest.kubectl("-n", NAMESPACE, "create", "configmap", "bluetoothd", entry)

    yield lambda text: asyncio.to_thread(create, text)
    delete()


async def test_a_harmful_line_is_left_out_and_shown_and_the_other_one_reaches_the_kernel(
    the_remote, product, configure
):
    await configure(
        '\ufeff[le]\r\nMaxConnectionInterval = "12" # 15 ms\r\njustworksrepairing=always'
    )
    await product.replace_pod(OPERATOR)
    fault = 'Line 3 of main.conf, "justworksrepairing=always", is left out.'
    await the_remote.wait_for(
        "the line in the Adapter",
        ADAPTERS,
        the_remote.adapter,
        lambda adapter: fault in condition(adapter, "SettingsIgnored").get("message", ""),
    )
    await the_remote.wait_for_adapter()
    assert in_kernel("conn_min_interval") + in_kernel("conn_max_interval") == ["12", "12"]


async def test_a_range_for_all_devices_is_a_ceiling(stage, the_remote, product, configure):
    """This is why the gamepads' range is not the default of bluetoothd."""
    await configure("[LE]\nMinConnectionInterval=7\nMaxConnectionInterval=9")
    await product.replace_pod(OPERATOR)
    await the_remote.wait_for_adapter()
    assert in_kernel("conn_min_interval") + in_kernel("conn_max_interval") == ["7", "9"]
    await stage.connected(the_remote)
    with Trace(product.logs, "ceiling") as trace:
        await the_remote.controller.ask_for_interval(15, 15, link_layer=True)
        # LE Remote Connection Parameter Request Negative Reply (Core, Vol 4 Part E 7.8.32)
        await waiting.until(lambda: "(0x08|0x0021)" in trace.daemon.output(), "a refusal")


async def test_a_private_radio_keeps_its_identity_and_its_devices_in_a_new_pod(
    stage, product, client, adapter
):
    async def wait_for_key(accept):
        async def key():
            return bytes.fromhex(in_kernel("identity")[3])

        return await until("the radio's identity key", key, accept, logs=product.logs)

    await client.patch(ADAPTERS, adapter, {"spec": {"privacy": "device"}})
    key = await wait_for_key(any)
    secret = await client.get(SECRETS, f"bluetooth-identity-{adapter}", NAMESPACE)
    assert key.hex().encode() in base64.b64decode(secret["data"]["identity"])

    async with on_stage(stage, "xbox-series") as pad:
        await pad.pair()
        await start_reader(pad, pad.claim_manifest())
        async with same_descriptors(pad):
            await product.replace_pod(OPERATOR)
            await pad.wake()
            assert await wait_for_key(any) == key

    await client.patch(ADAPTERS, adapter, {"spec": {"privacy": "off"}})
    await wait_for_key(lambda key: not any(key))
