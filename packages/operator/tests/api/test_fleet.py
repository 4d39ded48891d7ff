"""Three operators on a real API server. Their Leases expire by a faster clock."""

from __future__ import annotations

import asyncio
import base64
import json
import ssl
from collections.abc import AsyncIterator
from contextlib import AsyncExitStack
from dataclasses import replace
from functools import partial
from pathlib import Path

import pytest
from bluetooth_operator.kinds.resources import ADAPTERS, PAIRINGREQUESTS, PERIPHERALS
from draplugin import ClaimRef
from draplugin.kube import NODES, RESOURCECLAIMS, RESOURCESLICES, SECRETS, Api, Reflector
from draplugin.kube._kubeconfig import Kubeconfig

from harness.cluster.kubectl import Kubectl
from harness.scenario import load
from harness.scenario.system import account_token, install

from ..simulation import Node, connect_models
from ..simulation.fleet import Fleet, until
from ..simulation.pods import allocated_claim
from ..simulation.story import Story
from .conftest import clean
from .real_fleet import LeaseClock, RealNetwork, ServerCopy

pytestmark = [pytest.mark.api, pytest.mark.timeout(240)]

PATIENCE = 60.0  # seconds
KINDS = {"adapters", "peripherals", "pairingrequests", "secrets"}


@pytest.fixture
async def s(
    api: Path, kubectl: Kubectl, namespace: str, tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> AsyncIterator[Story]:
    install(kubectl)
    clock = LeaseClock(monkeypatch)
    async with AsyncExitStack() as stack:
        stack.callback(asyncio.create_task(clock.run()).cancel)
        admin = await stack.enter_async_context(await Api.connect(api, manager="test"))
        stack.push_async_callback(clean, admin)
        server, nodes = ServerCopy(admin), []
        for resource in (ADAPTERS, PERIPHERALS, PAIRINGREQUESTS, SECRETS, RESOURCESLICES):
            reflector = Reflector(admin, resource)
            reflector.subscribe(partial(server.record, resource.kind))
            server.watches.append(reflector)
            await stack.enter_async_context(reflector)
        for name in ("node-1", "node-2", "node-3"):
            await admin.create(NODES, {"metadata": {"name": name}})
            stack.push_async_callback(admin.delete, NODES, name)
            token = await account_token(admin, api, name)
            endpoint = replace(await Kubeconfig(api).endpoint(), authorization=f"Bearer {token}")
            nodes.append(await Node.create(name, server, tmp_path))
            nodes[-1].network = RealNetwork(replace(endpoint, tls=without_certificate(api)))
        connect_models(monkeypatch)
        story = Story(Fleet(server, nodes, namespace))
        story.api = admin
        story.clock = clock
        stack.push_async_callback(story.fleet.stop)
        await story.fleet.begin()
        await story.fleet.pair(story.radio, story.pad)
        yield story
        await asyncio.gather(*server.writes)


def without_certificate(kubeconfig: Path) -> ssl.SSLContext:
    """Otherwise the server would take each request for one of the administrator."""
    cluster = json.loads(kubeconfig.read_text())["clusters"][0]["cluster"]
    authority = base64.b64decode(cluster["certificate-authority-data"]).decode()
    return ssl.create_default_context(cadata=authority)


async def settle(s: Story) -> None:
    """Wait until no object has changed for as long as a Lease lasts."""
    changes = -1
    while changes != len(s.server.log):
        changes = len(s.server.log)
        await s.clock.wait_as_long_as_a_lease_lasts()


@pytest.mark.parametrize("late", ["secrets", "peripherals"])
async def test_a_pad_that_is_unpaired_while_its_node_is_offline_stays_unpaired(s: Story, late):
    s.home.network.is_online, s.home.network.held = False, set(KINDS)
    s.server.delete(PERIPHERALS, s.name)
    assert await until(lambda: not s.fleet.has_peripheral(s.pad), PATIENCE)
    s.home.network.is_online, s.home.network.held = True, {late}
    assert await until(lambda: not s.home.bluetoothd.key_files(), PATIENCE)
    await settle(s)
    s.check_pad_is_unpaired()


async def test_an_older_key_never_replaces_a_newer_one(s: Story) -> None:
    """The old node has an unsaved pairing and an open request, and misses the next pairing."""
    await s.pair_without_saving()
    s.home.network.is_online, s.home.network.held = False, set(KINDS)
    await s.fleet.pair(s.other_radio, s.pad)
    s.home.network.is_online, s.home.network.held = True, {"secrets"}
    assert await until(lambda: not s.home.bluetoothd.key_files(), PATIENCE)
    await settle(s)
    s.check_pad_works()


async def test_a_node_that_returns_is_not_declared_gone_again_and_its_remote_sleeps_on(s: Story):
    s.sleep_as_a_remote()
    assert await until(lambda: s.reason("Connected") == "Asleep", PATIENCE)
    await s.home.delete_pod()
    assert await until(lambda: s.reason() == "OperatorGone", PATIENCE)
    s.home.start()
    assert await until(lambda: s.reason() == "Ready", PATIENCE)
    await settle(s)
    assert s.adapter_reasons() == ["Powered", "OperatorGone", "Powered"]
    assert s.reason("Connected") == "Asleep"


async def test_an_untrusted_pad_is_blocked_and_tainted_until_it_is_trusted(s: Story) -> None:
    s.server.update(PERIPHERALS, s.name, spec={"trusted": False})
    taints = {"disconnected", "no-input-node"}
    assert await until(lambda: s.fleet.taints(s.home, s.name) == taints, PATIENCE)
    assert (s.reason(), s.fleet.is_usable(s.pad)) == ("NotTrusted", False)
    s.server.update(PERIPHERALS, s.name, spec={"trusted": True})
    assert await until(lambda: s.reason() == "Ready" and s.fleet.is_usable(s.pad), PATIENCE)


async def test_the_pad_of_a_deleted_adapter_stays_listed_and_can_be_unpaired(s: Story) -> None:
    s.fleet.move(s.radio, None)
    s.server.delete(ADAPTERS, s.radio.dashes)
    assert await until(lambda: ("Adapter", s.radio.dashes) not in s.server.stored, PATIENCE)
    await s.home.delete_pod()
    s.home.start()
    await settle(s)
    assert s.fleet.taints(s.home, s.name) == {"disconnected"}
    s.server.delete(PERIPHERALS, s.name)
    assert await until(lambda: not s.fleet.has_peripheral(s.pad), PATIENCE)
    await settle(s)
    s.check_pad_is_unpaired()


async def allocate(s: Story) -> ClaimRef:
    """Do what the scheduler does for a pod that claims the pad."""
    namespace = s.fleet.namespace
    request = {"name": "controller", "exactly": {"deviceClassName": "bluetooth-input"}}
    body = {"metadata": {"name": "pad", "namespace": namespace}}
    claim = await s.api.apply(RESOURCECLAIMS, body | {"spec": {"devices": {"requests": [request]}}})
    ref = ClaimRef(namespace, "pad", claim["metadata"]["uid"])
    status = allocated_claim(ref, s.pad.address, s.home.name)["status"]
    # Kubernetes would remove the reservation for a pod that does not exist.
    status["reservedFor"][0] |= {"apiGroup": "example.com", "resource": "games"}
    await s.api.apply_status(RESOURCECLAIMS, body | {"status": status})
    return ref


async def test_an_unprepared_claim_is_evicted_after_its_radio_has_moved(s: Story) -> None:
    claim = await allocate(s)
    await s.home.delete_pod()
    s.fleet.move(s.radio, s.other)
    assert await until(lambda: s.fleet.is_usable(s.pad), PATIENCE)
    s.home.start()
    assert await until(lambda: s.fleet.taints(s.home, s.name) is None, PATIENCE)
    preparing = asyncio.create_task(s.home.kubelet.prepare(claim))
    assert await until(lambda: "node-moved" in (s.fleet.taints(s.home, s.name) or ()), PATIENCE)
    preparing.cancel()


async def test_node_moved_stays_while_the_relay_does_not_answer(s: Story, monkeypatch) -> None:
    await s.home.kubelet.prepare(await allocate(s))
    s.home.relay.restart()
    assert await until(lambda: "node-moved" in s.fleet.taints(s.home, s.name), PATIENCE)
    monkeypatch.setattr(type(s.home.relay), "observed", None)
    s.home.relay.restart()
    assert await until(lambda: "no-input-node" in s.fleet.taints(s.home, s.name), PATIENCE)
    assert "node-moved" in s.fleet.taints(s.home, s.name)


async def test_400_foreign_controllers_cost_an_operator_that_does_not_lead_nothing(s: Story):
    async def requests_of_a_new_pod() -> set[tuple[str, str]]:
        await s.home.delete_pod()
        s.home.network.requests.clear()
        s.home.start()
        assert await until(lambda: s.fleet.is_usable(s.pad), PATIENCE)
        await s.clock.wait_as_long_as_a_lease_lasts()
        return set(s.home.network.requests)

    for node in (s.fleet.nodes[0], s.other):
        await node.kill()
    async with load.another_leader(s.api):
        s.fleet.sleep(s.pad)
        await requests_of_a_new_pod()  # it publishes the pad as the restored bond describes it
        await settle(s)
        alone = await requests_of_a_new_pod()
        await load.add_nodes(s.api, range(100))
        assert await requests_of_a_new_pod() == alone
    assert not [text for text in s.home.network.received if load.FOREIGN in text.lower()]
