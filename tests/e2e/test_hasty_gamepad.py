"""The status tells the truth about a classic gamepad that is faster than the kernel expects."""

import asyncio

import pytest
from bluetooth_operator.kinds.resources import PERIPHERALS
from bluetooth_operator.names import DISCONNECT_ANNOTATION

from harness.bluetooth import inputs
from harness.bluetooth.controllers import ControllerError, Modelled, forkserver
from harness.bluetooth.dongle import Dongle
from harness.bluetooth.radio import VirtualRadios
from harness.scenario.scenario import ControllerModel, Scenario, condition
from harness.scenario.steps import wait_until_connected

pytestmark = [pytest.mark.cluster, pytest.mark.timeout(900)]

XBOX = ControllerModel("Xbox One S", "BTN_SOUTH", "joystick", 1)
FEATURES = b"\x04\x0b"  # the event Read Remote Supported Features Complete
KEY_SIZE = b"\x08\x14"  # the opcode in the answer to Read Encryption Key Size


@pytest.fixture
def virtual_radios(logs):
    """Only the socket for controllers, because this test uses a dongle."""
    forkserver.start()
    with VirtualRadios(logs, count=0) as radios:
        yield radios


@pytest.fixture
def dongle(virtual_radios):
    with Dongle() as dongle:
        yield dongle


def hold_features_until_encrypted(line):
    deliver = line.from_radio
    held = []

    def from_radio(packet):
        if packet.startswith(FEATURES):
            held.append(packet)
            return
        deliver(packet)
        if held and packet.startswith(b"\x04\x0e") and packet[4:6] == KEY_SIZE:
            deliver(held.pop())

    line.from_radio = from_radio


async def test_a_link_that_the_kernel_does_not_announce_counts_and_can_be_ended(
    dongle, system, client, namespace, bluetoothctl, logs
):
    async with Modelled(logs, "xbox-one-s") as controller:
        pad = Scenario(client, system, controller, XBOX, namespace)
        await pad.wait_for_adapter()
        await pad.pair()
        await pad.wait_until_stored()
        await pad.sleep()
        await controller.configure(features_pause=0)
        hold_features_until_encrypted(dongle.line)

        # Without the operator, bluetoothd does not learn of the link.
        await asyncio.to_thread(system.operator.stop)
        await controller.wake()
        await asyncio.to_thread(inputs.wait_for, pad.address, 1)
        assert not (await bluetoothctl.device(pad.address))["Connected"]

        # As in its pod, the operator has no capability.
        system.operator.argv[:0] = ["setpriv", "--bounding-set=-all", "--inh-caps=-all"]
        await asyncio.to_thread(system.start_operator)
        await wait_until_connected(pad, {"status": "True"})
        await pad.wait_until_published()
        await pad.sleep()
        await wait_until_connected(pad, {"reason": "DisconnectedByDevice"})

        for patch in (
            {"metadata": {"annotations": {DISCONNECT_ANNOTATION: "now"}}},
            {"spec": {"idleTimeoutSeconds": 10}},
            {"spec": {"trusted": False}},
        ):
            await pad.wake()
            await client.patch(PERIPHERALS, pad.name, patch)
            await controller.wait_connected(False)
            await wait_until_connected(pad, {"status": "False"})
            await client.patch(PERIPHERALS, pad.name, {"spec": {"idleTimeoutSeconds": None}})

        await client.patch(PERIPHERALS, pad.name, {"spec": {"trusted": True}})
        await bluetoothctl.until(pad.address, lambda device: not device["Blocked"], "unblocking")
        await pad.wake()
        await pad.unpair()
        await controller.wait_connected(False)


async def test_a_refused_pad_that_hangs_up_gets_the_cause_until_it_works(
    dongle, system, client, namespace, logs
):
    def wait_for_fault(reason, *, connected):
        return pad.wait_for(
            f"the fault {reason}",
            PERIPHERALS,
            pad.name,
            lambda found: (
                condition(found, "Stable").get("reason") == reason
                and condition(found, "Connected")["status"] == str(connected)
            ),
        )

    async with Modelled(logs, "xbox-one-s") as controller:
        pad = Scenario(client, system, controller, XBOX, namespace)
        await pad.wait_for_adapter()
        await pad.pair()
        await pad.wait_until_stored()
        await pad.sleep()
        assert not condition(await client.get(PERIPHERALS, pad.name), "Stable")

        await controller.configure(hasty=True, hangs_up=True)
        for _ in range(3):
            with pytest.raises(ControllerError):
                await controller.wake()
        refused = await wait_for_fault("DropsWithoutInput", connected=False)
        assert "Linux 6.15" in condition(refused, "Connected")["message"]
        assert "Charge" not in str(refused)

        await controller.configure(hasty=False)
        await pad.wake()
        assert "Charge" not in str(await wait_for_fault(None, connected=True))
