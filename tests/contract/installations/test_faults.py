"""The shipped images with host-bus survive faults of bluetoothd, of other programs and of the radio.

A gamepad and a remote each have a pod. No test may replace a pod, so each press also shows that the
file which the pod opened at its start still works.
"""

import asyncio
import os
import signal
import subprocess
import time
from contextlib import asynccontextmanager, contextmanager
from pathlib import Path

import pytest
import pytest_asyncio
import yaml
from bluetooth_operator.kinds.resources import ADAPTERS, PAIRINGREQUESTS, PERIPHERALS
from bluezclient.kernel import _liveness
from dbus_fast import Variant
from draplugin.kube import EVENTS

from harness import waiting
from harness.bluetooth.bluez import Bluetoothctl, BluezError
from harness.bluetooth.controllers import Modelled, Remote, Sensor
from harness.bluetooth.dongle import without_firmware
from harness.bluetooth.radio import Trace
from harness.scenario.installation import OPERATOR, install, wait_until_rolled_out
from harness.scenario.scenario import ControllerModel, condition
from harness.scenario.steps import start_reader
from harness.scenario.system import DEPLOY, NAMESPACE

from ..pods.test_operation import frozen, problems
from ..radio.test_conditions import blocked
from ..radio.test_shared_radio import CREATE, intervals, playing, wait_for_reason

pytestmark = [
    pytest.mark.cluster,
    pytest.mark.asyncio(loop_scope="module"),
    pytest.mark.timeout(1200),
]
RADIO = "org.bluez.Adapter1"
HID, MATTER = (f"0000{short}-0000-1000-8000-00805f9b34fb" for short in ("1812", "fff6"))


@pytest.fixture(scope="module")
def installed(nothing_installed, node_in_guest, system_bus):
    """The product with the patch of the component host-bus."""
    component = yaml.safe_load((DEPLOY / "components/host-bus/kustomization.yaml").read_text())
    patch = f"--patch={component['patches'][0]['patch']}"
    install(node_in_guest)
    node_in_guest.kubectl("patch", "-n", NAMESPACE, "daemonset", OPERATOR, "--type=json", patch)
    wait_until_rolled_out(node_in_guest)


@pytest_asyncio.fixture(scope="module", loop_scope="module")
async def paired(the_gamepad, the_remote):
    for name, device in (("pad", the_gamepad), ("remote", the_remote)):
        await device.pair(name)
        await device.api.delete(PAIRINGREQUESTS, name, device.namespace)
        await device.wait_until_stored()
        await start_reader(device, device.claim_manifest(name=name), name)


async def awake(device):
    await device.wait_for_adapter()
    if not device.controller.usable:
        await device.wake()
    return device


@pytest_asyncio.fixture(loop_scope="module")
async def pad(paired, the_gamepad):
    return await awake(the_gamepad)


@pytest_asyncio.fixture(loop_scope="module")
async def remote(paired, the_remote):
    return await awake(the_remote)


def bluetoothd():
    return int(subprocess.check_output(["pidof", "bluetoothd"]))


@asynccontextmanager
async def scanning(*services):
    """Make the calls of BleakScanner(service_uuids=services), as a program of the node."""
    wanted = {"Transport": Variant("s", "le"), "DuplicateData": Variant("b", False)}
    if services:
        wanted["UUIDs"] = Variant("as", list(services))
    async with Bluetoothctl() as program:
        await program.call(program.adapter, f"{RADIO}.SetDiscoveryFilter", "a{sv}", wanted)
        await program.call(program.adapter, f"{RADIO}.StartDiscovery")
        yield program
        try:
            await program.call(program.adapter, f"{RADIO}.StopDiscovery")
        except BluezError as error:
            # The kernel refuses to stop a scan that bluetoothd is just restarting, as it does after
            # another program has ended its own (BlueZ issue 807). The session has ended anyway.
            if "InProgress" not in str(error):
                raise


async def test_a_player_loses_no_event_while_programs_scan_with_and_without_a_service(pad, logs):
    process = bluetoothd()
    async with playing(pad, "pad"):
        for number, filters in enumerate(([[HID]], [[]], [[MATTER], []], [[MATTER, HID]]), 1):
            async with Remote(logs, address=f"F0:F1:F2:F3:F7:0{number}") as stranger:
                await stranger.advertise()
                async with scanning(*filters[0]), scanning(*filters[-1]) as program:
                    await program.until(stranger.address, lambda it: "RSSI" in it, "a signal")
    assert bluetoothd() == process


async def test_a_scan_for_a_service_finds_only_the_devices_that_offer_it(pad, logs):
    stranger = Remote(logs, address="F0:F1:F2:F3:F7:09")
    async with Sensor(logs) as sensor, stranger, scanning(HID) as program:
        await sensor.advertise()
        await stranger.advertise()
        await program.until(stranger.address, bool, "an advertisement")
        assert await program.device(sensor.address) == {}
        async with scanning() as other:
            await other.until(sensor.address, bool, "an advertisement without the filter")


async def test_a_paused_device_gets_its_own_connection_interval_back(remote, plugin, product):
    await remote.controller.ask_for_interval(15, 15)
    await waiting.until(
        lambda: any(b"MinInterval=12" in info.read_bytes() for info in bond_files(remote)),
        "bluetoothd has stored the interval",
    )
    with plugin.start("disconnect", remote.address) as terminal:
        assert await asyncio.to_thread(terminal.finish) == 0, terminal.text
    await remote.controller.wait_connected(False)
    with Trace(product.logs, "after-a-pause") as trace:
        await remote.wake()
        await waiting.until(lambda: intervals(trace, CREATE), "the connection in the trace")
    assert set(intervals(trace, CREATE)) == {("15.00", "15.00")}
    await remote.press("remote")


def bond_files(device):
    return Path(f"/proc/{bluetoothd()}/root/var/lib/bluetooth").glob(f"*/{device.address}/info")


async def test_a_bond_that_another_program_removes_returns_when_the_player_has_left(pad, remote):
    process = bluetoothd()
    async with playing(pad, "pad"), Bluetoothctl() as other:
        # While it is connected, which made bluetoothd 5.87 read freed memory.
        await other.call(other.adapter, f"{RADIO}.RemoveDevice", "o", other.path(remote.address))
        await wait_for_reason(remote, "BondMissing")
    assert bluetoothd() == process
    await pad.sleep()
    await wait_for_reason(remote, "Ready")
    await remote.wake()
    await remote.press("remote")


async def hang_events(device):
    events = await device.api.list(EVENTS)
    return [event for event in events if event["reason"] == "AdapterNotResponding"]


async def probes(line, count):
    wanted = line.probes + count
    await waiting.until(lambda: line.probes >= wanted, f"{count} more probes", seconds=300)


async def test_a_slow_radio_on_a_node_that_stands_still_is_not_reset(pad, remote, dongle, product):
    """The frozen operator sees what it sees on a busy node, and after a resume from suspend."""
    line = dongle.line
    resets = line.resets
    await pad.sleep()  # it sends reports all the time, so its radio is never probed
    line.delay = 1.5 * _liveness.ANSWER_WITHIN
    try:
        await probes(line, 1)
        with frozen(product.cgroup(await product.container(OPERATOR, "operator"))):
            await asyncio.sleep(_liveness.UNANSWERED_PROBES * _liveness.ANSWER_WITHIN)
        await probes(line, 2)
    finally:
        line.delay = 0
    await waiting.until(lambda: not line._held, "the end of the delay")
    await remote.press("remote")
    assert (line.resets, await hang_events(pad)) == (resets, [])


async def test_a_radio_that_hangs_during_a_game_is_reported_and_reset(
    pad, remote, dongle, product, node_in_guest
):
    line = dongle.line
    resets = line.resets
    await pad.press("pad")
    line.is_hung = True
    began = time.monotonic()
    for device in (pad, remote):  # btvirt has no supervision timer
        await device.controller.vanish()
    assert [text for text in await problems(product, node_in_guest) if "does not answer" in text]
    # Home Assistant tries this repair, after which bluetoothd stays in the state "on-disabling".
    async with Bluetoothctl() as other:
        with pytest.raises(BluezError):
            await other.set(other.adapter, RADIO, "Powered", Variant("b", False))
    await waiting.until(lambda: line.resets > resets, "a reset", seconds=300)
    await pad.wait_for(
        "the pad is not connected", PERIPHERALS, pad.name, lambda it: not it["status"]["connected"]
    )
    for name, device in (("pad", pad), ("remote", remote)):
        await awake(device)
        await device.press(name)
        print(f"{name} reaches its pod {time.monotonic() - began:.0f} s after the hang")
    assert await hang_events(pad)
    assert condition(await pad.api.get(ADAPTERS, pad.adapter), "Ready")["status"] == "True"
    assert not await problems(product, node_in_guest)


async def test_doctor_and_the_installer_name_a_radio_without_firmware(pad, product, node_in_guest):
    script = "say() { echo $*; }; . deploy/installer/node.sh; check_radios"
    with without_firmware() as index:

        async def set_up_problems():
            return [it for it in await problems(product, node_in_guest) if "could not" in it]

        (problem,) = await waiting.until(set_up_problems, "the kernel gives the radio up")
        said = await asyncio.to_thread(
            subprocess.check_output, ["sh", "-c", script], cwd=DEPLOY.parent, text=True
        )
    assert f"could not set up radio hci{index}. Usually its firmware is missing" in problem
    assert f"works, but the kernel could not set up the radio hci{index}." in said
    await pad.press("pad")


@contextmanager
def stopped(process):
    os.kill(process, signal.SIGSTOP)
    try:
        yield
    finally:
        os.kill(process, signal.SIGCONT)


async def test_a_remote_that_refuses_its_key_once_and_returns_at_once_survives_its_next_sleep(
    remote, product
):
    await remote.sleep()
    with Trace(product.logs, "refused-key"):
        await remote.controller.hold_key()
        # So the kernel connects the remote again before bluetoothd has learnt of the refusal.
        with stopped(bluetoothd()):
            await remote.controller.refuse_key()
            await remote.controller.wait_connected()
        # bluetoothd may never encrypt this link. The kernel or the operator then ends it, and a user
        # presses a button again.
        link = remote.controller
        await waiting.until(lambda: link.usable or not link.connected, "a working link, or none")
        await awake(remote)
    await remote.sleep()
    await remote.wake()
    await remote.press("remote")


async def test_an_unused_radio_serves_its_pad_but_is_not_probed_and_may_be_blocked(
    pad, remote, dongle, product, node_in_guest
):
    async def wait_until_unused(powered):
        def is_unused(adapter):
            reason = condition(adapter, "Ready").get("reason")
            return (reason, adapter["status"]["powered"]) == ("AdapterUnused", powered)

        await pad.wait_for(f"unused, with powered={powered}", ADAPTERS, pad.adapter, is_unused)

    await pad.api.patch(ADAPTERS, pad.adapter, {"spec": {"unused": True}})
    try:
        await wait_until_unused(powered=True)
        await pad.press("pad")
        await pad.request_pairing("unused")
        await pad.wait_for_request(
            "the request waits",
            lambda request: condition(request, "Open").get("reason") == "AdapterUnused",
            "unused",
        )
        await pad.api.delete(PAIRINGREQUESTS, "unused", pad.namespace)
        sent = dongle.line.probes
        assert not await problems(product, node_in_guest)  # doctor probes every used radio
        assert dongle.line.probes == sent
        for device in (pad, remote):
            await device.sleep()
        with blocked():
            await wait_until_unused(powered=False)
            assert not await problems(product, node_in_guest)
        await wait_until_unused(powered=True)
    finally:
        await pad.api.patch(ADAPTERS, pad.adapter, {"spec": {"unused": None}})
    await awake(pad)
    await pad.press("pad")


async def radio_name():
    """Return the name that a program on the node's bus sees."""
    async with Bluetoothctl() as program:
        get = "org.freedesktop.DBus.Properties.Get"
        (alias,) = await program.call(program.adapter, get, "ss", RADIO, "Alias")
    return alias.value


async def test_the_radio_is_named_for_a_switch_controller(pad, remote, stage, product):
    async def has_its_earlier_name():
        return await radio_name() == earlier

    for device in (pad, remote):
        await device.sleep()
    earlier = await radio_name()
    model = ControllerModel("Nintendo Switch Pro", "BTN_SOUTH", "joystick", 2)
    async with Modelled(stage.logs, "switch-pro") as controller:
        switch = stage.scenario(controller, model)
        with Trace(product.logs, "radio-name") as trace:
            # An approval before the discovery leaves the operator the least time.
            await switch.request_pairing("switch")
            await switch.approve("switch")
            await switch.enter_pairing_mode("switch")
            await switch.wait_until_paired("switch")
            await waiting.until(
                lambda: "Pair Device" in trace.daemon.output(), "the traced pairing"
            )
        assert "Name: Nintendo" in trace.daemon.output().partition("Pair Device")[0]
        await switch.wait_until_stored()
        assert await radio_name() == "Nintendo"
        adapter = await pad.api.get(ADAPTERS, pad.adapter)
        assert "alias" not in adapter.get("spec", {})
        await switch.unpair()
    await waiting.until(has_its_earlier_name, "the earlier name of the radio", interval=0.5)
