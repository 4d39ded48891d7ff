"""Deleting the CRDs: the deletion ends, and no device is unpaired."""

from __future__ import annotations

import asyncio
import os
from pathlib import Path

import pytest
from bluetooth_operator.kinds.resources import ADAPTERS, PAIRINGREQUESTS, PERIPHERALS
from draplugin.kube import SECRETS

from harness.cluster.kubectl import Kubectl
from harness.scenario.system import install

from .conftest import PAD, RADIO, System
from .test_operator import ALL, DEVICE, delivered, pair, prepare, reason, taints

pytestmark = pytest.mark.api

SECRET = f"bluetooth-bond-{PAD.dashes}"
TIMEOUT = 60.0  # seconds
DELETE = "kubectl delete crd " + " ".join(
    f"{kind.plural}.{kind.group}" for kind in (ADAPTERS, PERIPHERALS, PAIRINGREQUESTS)
)
RELEASE = (
    "kubectl get adapters,peripherals -o name | xargs -I{}"
    """ kubectl patch {} --type merge -p '{"metadata":{"finalizers":null}}'"""
)


async def shell(kubectl: Kubectl, line: str) -> asyncio.subprocess.Process:
    """Start a command with admin rights."""
    path = f"{Path(kubectl.program).parent}:{os.environ['PATH']}"
    environment = {**os.environ, "PATH": path, "KUBECONFIG": str(kubectl.kubeconfig)}
    return await asyncio.create_subprocess_shell(line, env=environment)


async def test_deleting_the_kinds_ends_and_a_new_installation_finds_every_controller(
    system: System, kubectl: Kubectl
) -> None:
    system.start()
    await pair(system)
    await prepare(system)
    await delivered(system, ALL)
    secret = await system.api.get(SECRETS, SECRET, system.config.namespace)
    system.bluez.calls.clear()

    deleting = await shell(kubectl, DELETE)
    assert await asyncio.wait_for(deleting.wait(), TIMEOUT) == 0
    assert {call.member for call in system.bluez.calls} & {"Disconnect", "RemoveDevice"} == set()
    device = system.bluez.objects[DEVICE]["org.bluez.Device1"]
    assert (device["Bonded"], device["Trusted"]) == (True, True)
    assert await system.api.get(SECRETS, SECRET, system.config.namespace) == secret
    await delivered(system, ALL)
    await system.stop()

    await asyncio.to_thread(install, kubectl)
    system.start()
    await system.wait_for(PERIPHERALS, PAD.dashes, lambda it: reason(it, "Ready") == "Ready")
    await system.wait_for(ADAPTERS, RADIO.dashes, lambda it: reason(it, "Ready") == "Powered")
    await taints(system)


async def test_deleting_the_kinds_ends_without_any_controller(
    system: System, kubectl: Kubectl
) -> None:
    """The API server then removes the kind Peripheral before the operator releases the Adapter."""
    system.start()
    await system.wait_for(ADAPTERS, RADIO.dashes, lambda it: reason(it, "Ready") == "Powered")
    deleting = await shell(kubectl, DELETE)
    assert await asyncio.wait_for(deleting.wait(), TIMEOUT) == 0
    await system.stop()
    await asyncio.to_thread(install, kubectl)


async def test_without_an_operator_a_user_can_release_the_objects(
    system: System, kubectl: Kubectl
) -> None:
    system.start()
    await pair(system)
    await system.stop()
    deleting = await shell(kubectl, DELETE)
    await system.wait_for(
        PERIPHERALS, PAD.dashes, lambda it: it["metadata"].get("deletionTimestamp")
    )
    releasing = await shell(kubectl, RELEASE)
    assert await asyncio.wait_for(releasing.wait(), TIMEOUT) == 0
    assert await asyncio.wait_for(deleting.wait(), TIMEOUT) == 0
    await asyncio.to_thread(install, kubectl)
