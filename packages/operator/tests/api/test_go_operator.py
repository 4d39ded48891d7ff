"""The whole operator beside the objects of liken's Go operator, and with its shape of a status."""

import asyncio
import subprocess
from dataclasses import replace

import pytest
from bluetooth_operator.act.api import node_events
from bluetooth_operator.bonds import restore_at_start
from bluetooth_operator.kinds.resources import ADAPTERS, PERIPHERALS
from bluezclient import Address

from harness.scenario import go_operator
from harness.scenario.go_operator import GoOperator
from harness.waiting import until

from .conftest import NODE, PAD, RADIO
from .test_operator import DEVICE, pair, reason

pytestmark = pytest.mark.api

OTHER_RADIO, OTHER_PAD = Address("04:4A:69:66:92:28"), Address("A0:AB:51:33:B7:13")
LIKEN = {"name", "icon", "bond", "linkReason"}


def go_objects(kubectl, radio, node, device):
    go = GoOperator(kubectl, radio.dashes, node)
    return [go.adapter(), go.peripheral(device.dashes)]


async def test_the_radios_of_the_go_operator_are_left_alone_here_and_on_other_nodes(
    system, kubectl, monkeypatch
):
    monkeypatch.setattr(node_events, "REPORT_AFTER", 0)
    objects = go_objects(kubectl, RADIO, NODE, PAD) + go_objects(
        kubectl, OTHER_RADIO, "gone", OTHER_PAD
    )
    restoring = asyncio.create_task(restore_at_start.restore_in_pod(system.config))
    problem = system.config.health / "problem"
    await until(lambda: asyncio.to_thread(problem.exists), "a problem")
    assert 'Run "kubectl bluetooth migrate"' in problem.read_text()
    assert not (system.config.bluetooth / restore_at_start.RESTORED).exists()
    restoring.cancel()

    # The leader answers this request, after it has seen all objects.
    system.start()
    request = {"apiVersion": "bluetooth.liken.sh/v1alpha1", "kind": "PairingRequest"}
    metadata = {"name": "unknown", "namespace": system.namespace}
    kubectl.apply(request | {"metadata": metadata, "spec": {"adapter": "04-4a-69-66-92-29"}})
    wait = (
        "wait",
        "pairingrequest/unknown",
        "-n",
        system.namespace,
        "--for=jsonpath={.status.phase}",
    )
    await asyncio.to_thread(kubectl, *wait)
    assert [
        kubectl.get(item["kind"], item["metadata"]["name"])["metadata"]["resourceVersion"]
        for item in objects
    ] == [item["metadata"]["resourceVersion"] for item in objects]
    assert "Go operator" in kubectl("get", "events", "-A", "--field-selector=reason=NotMigrated")


async def test_the_shape_of_a_status_follows_the_setting_in_both_directions(system, kubectl):
    def read_as_go():
        listed = kubectl("get", "--raw=/apis/bluetooth.liken.sh/v1alpha1/peripherals")
        return subprocess.run([go_operator.reader()], input=listed, capture_output=True, text=True)

    async def restart(is_on):
        await system.stop()
        system.config = replace(system.config, liken_status=is_on)
        system.start()
        await system.wait_for(ADAPTERS, RADIO.dashes, lambda it: ("btmon" in it["status"]) is is_on)
        return await system.wait_for(
            PERIPHERALS,
            PAD.dashes,
            lambda it: (
                it["status"].keys() & LIKEN - {"icon"} == (LIKEN - {"icon"} if is_on else set())
            ),
        )

    system.start()
    await pair(system)
    system.bluez.announce(DEVICE, {"org.bluez.Battery1": {"Percentage": 40, "Source": "HID"}})
    own = await system.wait_for(
        PERIPHERALS,
        PAD.dashes,
        lambda it: it["status"].get("battery") == 40 and "pairedAt" in it["status"],
    )
    assert "cannot unmarshal" in read_as_go().stderr
    assert " 40 " in kubectl("get", "peripherals", "-owide")

    status = (await restart(True))["status"]
    assert read_as_go().stdout == f"{PAD.dashes} True LinkUp 40\n"
    assert status["battery"] == {"percentage": 40, "source": "HID"}
    assert (status["adapter"], status["name"], status["deviceName"]) == (RADIO.colons, "Pad", "Pad")
    assert status["bond"]["secret"] == f"bluetooth-system/bluetooth-bond-{PAD.dashes}"
    assert " 40 " in kubectl("get", "peripherals", "-owide")

    assert (await restart(False))["status"] == own["status"]


@pytest.mark.parametrize("is_on", [False, True])
async def test_what_the_go_operator_has_written_is_kept_or_replaced(system, kubectl, is_on):
    go = GoOperator(kubectl, RADIO.dashes, NODE)
    go.adapter(btmon=True)
    go.peripheral(PAD.dashes)
    await system.api.patch(ADAPTERS, RADIO.dashes, {"metadata": {"finalizers": None}})
    system.config = replace(system.config, liken_status=is_on)
    system.start()
    pad = await system.wait_for(
        PERIPHERALS,
        PAD.dashes,
        lambda it: "battery" not in it["status"] and ("bond" in it["status"]) is is_on,
    )
    assert (pad["status"]["pairedAt"], pad["status"]["deviceName"]) == (
        go_operator.PAIRED_AT,
        "Reported",
    )
    assert reason(pad, "Connected") == ("NotBonded" if is_on else "BondRemoved")
    await system.wait_for(ADAPTERS, RADIO.dashes, lambda it: reason(it, "TraceUnavailable"))
