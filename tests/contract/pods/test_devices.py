"""What users are promised about devices, claims and taints, tried with pods on a real node.

Each test is named after a sentence of the promise. They share one installation, one gamepad and one
remote, and are in the order that needs the fewest pairings.
"""

from __future__ import annotations

import asyncio
import subprocess
import time
from collections.abc import AsyncIterator, Iterator, Mapping
from contextlib import contextmanager
from dataclasses import replace
from pathlib import Path
from typing import Any

import inputid
import pytest
import pytest_asyncio
import yaml
from bluetooth_operator.kinds.bond_secret import secret_manifest
from bluetooth_operator.kinds.resources import ADAPTERS, PAIRINGREQUESTS, PERIPHERALS
from bluezclient import Address
from draplugin.kube import (
    DEVICECLASSES,
    PODS,
    RESOURCECLAIMS,
    RESOURCESLICES,
    SECRETS,
    Api,
    ApiError,
    Object,
)
from uinputrelay import Snapshot

from harness.bluetooth.controllers import DualSense, Headphones
from harness.bluetooth.dongle import Dongle
from harness.cluster.node.runner import Node
from harness.scenario import load
from harness.scenario.installation import OPERATOR, PRODUCT, RELAY, Installation, container_statuses
from harness.scenario.plugin import Plugin
from harness.scenario.scenario import DOMAIN, DUALSENSE, ControllerModel, Scenario, condition
from harness.scenario.stage import Stage
from harness.scenario.steps import (
    OF_SOUND_SERVER,
    SHORTEST_SLEEP,
    SOUND_SERVER,
    WAKE_PRESS,
    attributes,
    button_down,
    devices,
    end_observer,
    end_sound_server,
    events,
    identity,
    is_own,
    motion_arrives,
    reader,
    return_with_other_numbers,
    same_descriptors,
    start_observer,
    start_reader,
    start_sound_server,
    stick,
    taints,
    through_class,
    unplugged,
    wait_for_a_long_sleep,
    wait_for_attributes,
    wait_for_devices,
    wait_for_event,
    wait_for_stick,
    wait_for_taint,
    wait_for_wake_press,
    wait_until_connected,
    wait_until_unschedulable,
    with_admin_access,
)
from harness.scenario.system import DEPLOY, NAMESPACE
from harness.scenario.waiting import until

pytestmark = [
    pytest.mark.cluster,
    pytest.mark.asyncio(loop_scope="module"),
    pytest.mark.timeout(900),
]

# The attributes that a DualSense has from its pairing on, beside its address and connection.
DUALSENSE_BOND = {
    "name": "DualSense Wireless Controller",
    "classOfDevice": 9480,
    "majorClass": "peripheral",
    "minorClass": "gamepad",
    "addressType": "public",
    "icon": "input-gaming",
    "modalias": "usb:v054Cp0CE6d0100",
    "input": True,
}


# -- before anything is paired


async def test_the_slice_exists_on_a_machine_with_a_radio_and_nothing_paired_to_it(
    nothing_paired: None, product: Installation, client: Api, adapter: str
) -> None:
    await wait_for_devices(client, product.logs, {f"{adapter}-media"})


async def test_the_media_bus_is_one_device_per_adapter(
    nothing_paired: None, product: Installation, client: Api, adapter: str
) -> None:
    bus = f"{adapter}-media"

    async def read_names() -> set[str]:
        return set(await devices(client)) - {bus}

    with Dongle():
        (second,) = await until("a second media bus", read_names, bool, logs=product.logs)
    await client.delete(ADAPTERS, second.removesuffix("-media"))
    await wait_for_devices(client, product.logs, {bus})


@pytest.mark.newer_kubernetes("device taints")
async def test_the_slice_is_deleted_only_while_no_adapter_has_answered_and_nothing_is_paired(
    nothing_paired: None, product: Installation, client: Api, adapter: str, dongle: Dongle
) -> None:
    """The operator forgets an unplugged radio when its Adapter is deleted."""
    bus = f"{adapter}-media"
    async with unplugged(dongle):
        await wait_for_taint(client, product.logs, bus)
        await client.delete(ADAPTERS, adapter)
        await wait_for_devices(client, product.logs, set())
        assert not [item for item in await client.list(RESOURCESLICES) if is_own(item)]
    await wait_for_devices(client, product.logs, {bus})


@pytest_asyncio.fixture(loop_scope="module")
async def new_pad(
    nothing_paired: None, product: Installation, client: Api, room: str, adapter: str
) -> AsyncIterator[Scenario]:
    """A gamepad that has not connected since its bond was made."""
    controller = DualSense(product.logs)
    controller.address = str(load.controller(0))
    scenario = Scenario(client, product, controller, DUALSENSE, room, adapter)
    bond = replace(load.bond(Address(adapter), 0), snapshots=(), namespace=room)
    await client.apply(SECRETS, secret_manifest(bond, NAMESPACE))
    yield scenario
    await scenario.unpair()


@pytest.mark.newer_kubernetes("device taints")
async def test_a_bond_that_has_never_connected_carries_input_and_no_class_and_parks_its_claims(
    new_pad: Scenario, client: Api, node_in_guest: Node
) -> None:
    device = await new_pad.wait_until_tainted("no-input-node")
    assert attributes(device) == {
        "address": new_pad.address,
        "connected": False,
        **DUALSENSE_BOND,
    }
    disconnected, no_input_node = (f"{DOMAIN}/{name}" for name in ("disconnected", "no-input-node"))
    assert taints(device) == {(disconnected, "NoExecute"), (no_input_node, "NoSchedule")}
    await client.create(RESOURCECLAIMS, new_pad.claim_manifest())
    await client.create(PODS, new_pad.pod_manifest())
    await wait_until_unschedulable(new_pad, "player")
    await new_pad.end_pod()

    # A pod that tolerates both taints is scheduled, and cannot start.
    claim = new_pad.claim_manifest()
    claim["spec"]["devices"]["requests"][0]["exactly"]["tolerations"] += [
        {"key": no_input_node, "operator": "Exists", "effect": "NoSchedule"}
    ]
    await client.create(RESOURCECLAIMS, claim)
    await client.create(PODS, new_pad.pod_manifest())
    await wait_for_event(new_pad, node_in_guest, "player", "has no device file on node")
    await new_pad.end_pod()


async def test_a_controller_whose_descriptor_is_missing_is_refused(
    new_pad: Scenario, client: Api, node_in_guest: Node
) -> None:
    """Its only input node has no events."""
    silent = Snapshot("Pad", 5, 0x054C, 0x0CE6, 0x0100, types={0: ()})
    bond = replace(load.bond(Address(new_pad.adapter), 0), snapshots=(silent,))
    await client.apply(SECRETS, secret_manifest(bond, NAMESPACE))
    await new_pad.wait_for(
        "the device has a virtual node without events",
        PERIPHERALS,
        new_pad.name,
        lambda peripheral: condition(peripheral, "InputReady").get("reason") == "NoEvents",
    )
    await client.create(RESOURCECLAIMS, new_pad.claim_manifest())
    await client.create(PODS, new_pad.pod_manifest())
    await wait_until_unschedulable(new_pad, "player")
    await new_pad.end_pod()

    claim = new_pad.claim_manifest()
    claim["spec"]["devices"]["requests"][0]["exactly"]["tolerations"] += [
        {"key": f"{DOMAIN}/no-input-node", "operator": "Exists", "effect": "NoSchedule"}
    ]
    await client.create(RESOURCECLAIMS, claim)
    await client.create(PODS, new_pad.pod_manifest())
    await wait_for_event(new_pad, node_in_guest, "player", "its HID descriptor is missing")
    await new_pad.end_pod()


@pytest.mark.newer_kubernetes("device taints")
async def test_a_paired_speaker_publishes_as_its_bond_record(
    nothing_paired: None, product: Installation, client: Api, room: str, adapter: str
) -> None:
    """It creates no kernel device, so it has neither an input class nor a virtual node."""
    model = ControllerModel("headphones", button="", input_class="", input_nodes=0)
    async with Headphones(product.logs) as controller:
        headphones = Scenario(client, product, controller, model, room, adapter)
        await headphones.request_pairing("headphones")
        await headphones.enter_pairing_mode("headphones")
        await headphones.approve("headphones")
        shown = await headphones.wait_for_request(
            "the number that the headphones may show",
            lambda request: request["status"].get("passkey"),
            "headphones",
        )
        confirmation = {"spec": {"confirm": shown["status"]["passkey"]["digits"]}}
        await client.patch(PAIRINGREQUESTS, "headphones", confirmation, room)
        await headphones.wait_for_phase("Paired", "headphones")
        published = await headphones.wait_for_device(
            "the headphones with their profile",
            lambda device: "audioSink" in device.get("attributes", {}),
        )
        assert (f"{DOMAIN}/no-input-node", "NoSchedule") in taints(published)
        assert attributes(published) | {"connected": False} == {
            "address": headphones.address,
            "connected": False,
            "name": "Headphones",
            "classOfDevice": 0x240418,
            "majorClass": "audio-video",
            "minorClass": "headphones",
            "serviceRendering": True,
            "serviceAudio": True,
            "addressType": "public",
            "icon": "audio-headphones",
            "audioSink": True,
        }
        await headphones.unpair()


# -- the slice


async def test_the_operator_writes_one_slice_per_node_with_two_kinds_of_device(
    sleeping_gamepad: Scenario, remote: Scenario, client: Api
) -> None:
    (published,) = [item for item in await client.list(RESOURCESLICES) if is_own(item)]
    assert published["metadata"]["name"] == f"{sleeping_gamepad.node}-{DOMAIN}"
    assert published["spec"]["nodeName"] == sleeping_gamepad.node
    assert set(await devices(client)) == {
        sleeping_gamepad.name,
        remote.name,
        f"{sleeping_gamepad.adapter}-media",
    }


async def test_every_other_attribute_is_present_only_when_bluez_reports_the_fact(
    sleeping_gamepad: Scenario, remote: Scenario
) -> None:
    of_gamepad = {
        "address": sleeping_gamepad.address,
        "connected": False,  # it keeps its classes while it sleeps
        **DUALSENSE_BOND,
        "joystick": True,
        "accelerometer": True,
        "touchpad": True,
        "rumble": True,
        "lights": True,
        "hidraw": True,
        "inputKind": "gamepad",
        "commonLayout": True,
    }
    of_remote = {
        "address": remote.address,
        "connected": True,
        "name": "Remote",
        "appearance": 961,
        "addressType": "random",
        "icon": "input-keyboard",
        "modalias": "usb:v1209p0001d0001",
        "input": True,
        "battery": True,
        "key": True,
        "mouse": True,
        "inputKind": "remote",
    }
    await wait_for_attributes(sleeping_gamepad, of_gamepad)
    await wait_for_attributes(remote, of_remote)


@pytest.mark.newer_kubernetes("device taints")
async def test_a_sleeping_controller_has_one_taint(
    sleeping_gamepad: Scenario, remote: Scenario, client: Api
) -> None:
    published = await devices(client)
    assert taints(published[sleeping_gamepad.name]) == {(f"{DOMAIN}/disconnected", "NoExecute")}
    assert not taints(published[remote.name])


async def test_a_controller_carries_the_classes_that_udevadm_info_prints_for_it(
    remote: Scenario, client: Api
) -> None:
    (node,) = remote.input_nodes()
    # The relay waits only a second for udevd, so the classes can be published before that has run.
    command = ("udevadm", "info", "--wait-for-initialization=120", "--query=property", node)
    printed = await asyncio.to_thread(subprocess.check_output, command, text=True)
    classes = {name for name in inputid.CLASSES if f"ID_INPUT_{name.upper()}=1" in printed.split()}
    assert classes == {"key", "mouse"}
    assert classes == set(attributes((await devices(client))[remote.name])) & set(inputid.CLASSES)


async def test_the_media_bus_carries_its_own_three_attributes(
    sleeping_gamepad: Scenario, client: Api
) -> None:
    bus = (await devices(client))[f"{sleeping_gamepad.adapter}-media"]
    assert attributes(bus) == {
        "address": sleeping_gamepad.adapter.replace("-", ":").upper(),
        "kind": "mediaBus",
        "sound.liken.sh/supportsSound": True,
    }
    assert not taints(bus)


async def test_each_secret_holds_the_files_of_bluez_byte_for_byte_and_names_the_radio(
    sleeping_gamepad: Scenario, client: Api, product: Installation, node_in_guest: Node
) -> None:
    secret = await client.get(SECRETS, f"bluetooth-bond-{sleeping_gamepad.name}", NAMESPACE)
    assert secret["metadata"]["labels"][f"{DOMAIN}/adapter"] == sleeping_gamepad.adapter
    radio = sleeping_gamepad.adapter.replace("-", ":").upper()
    files = {
        "info": f"{sleeping_gamepad.address}/info",
        "cache": f"cache/{sleeping_gamepad.address}",
    }
    paths = [f"/var/lib/bluetooth/{radio}/{path}" for path in files.values()]
    (pod,) = await product.pods(OPERATOR)
    read = ("exec", "-n", NAMESPACE, pod["metadata"]["name"], "-c", "bluetoothd", "--")
    script = 'for path; do base64 -w0 "$path"; echo; done'

    async def differing_files() -> list[str]:
        stored = (await client.get(SECRETS, secret["metadata"]["name"], NAMESPACE))["data"]
        on_disk = await asyncio.to_thread(
            node_in_guest.kubectl, *read, "sh", "-c", script, "sh", *paths
        )
        contents = zip(files, on_disk.split(), strict=True)
        return [name for name, content in contents if stored.get(name) != content]

    # The operator copies a file some time after bluetoothd has written it.
    await until("no file differs", differing_files, lambda names: not names, logs=product.logs)


# -- the remote


@pytest_asyncio.fixture(loop_scope="module")
async def viewer(stage: Stage, the_remote: Scenario) -> Scenario:
    """A pod claims the keys of the connected remote, and prints all events that it gets."""
    await stage.connected(the_remote)
    claim = the_remote.claim_manifest({"inputs": ["key"]})
    return await stage.playing(the_remote, claim, reader(the_remote))


@pytest.mark.newer_kubernetes("device taints")
async def test_a_pod_starts_while_the_remote_sleeps_and_reads_the_press_that_wakes_it(
    remote: Scenario,
) -> None:
    await remote.controller.vanish()
    await remote.wait_until_tainted("disconnected")
    asleep = await wait_until_connected(remote, {"reason": "Asleep"})
    await start_reader(remote, remote.claim_manifest({"inputs": ["key"]}))
    assert all(line.startswith("reading ") for line in remote.output())
    await wait_for_a_long_sleep(asleep)
    await remote.wake()
    await wait_for_wake_press(remote)
    lines = await remote.press()
    assert events(lines, "MSC_SCAN"), "the scan codes arrive with their keys"
    assert events(lines, "KEY_UNKNOWN") == WAKE_PRESS
    before = await identity(remote), remote.input_nodes()
    await remote.sleep()
    assert remote.input_nodes() == before[1], "it is a keyboard, so its input node stays"
    await remote.wake()
    await remote.press()
    assert (await identity(remote), remote.input_nodes()) == before


async def test_a_remote_that_lost_its_link_while_it_was_awake_gets_no_press(
    viewer: Scenario,
) -> None:
    """It connects again as soon as the operator has noticed the loss."""
    before = events(await viewer.press(), "KEY_UNKNOWN")
    await viewer.controller.vanish()
    lost = await wait_until_connected(viewer, {"reason": "Asleep"})
    await viewer.wake()
    returned = await wait_until_connected(viewer, {"status": "True"})
    if returned - lost >= SHORTEST_SLEEP:
        pytest.skip("this machine was so slow that the loss of the link counts as a sleep")
    assert events(await viewer.press(), "KEY_UNKNOWN") == before


async def test_the_press_arrives_only_if_the_link_timed_out(viewer: Scenario) -> None:
    """Here the remote ends its link itself."""
    before = events(viewer.output(), "KEY_UNKNOWN")
    await viewer.sleep()
    await wait_for_a_long_sleep(time.time())
    await viewer.wake()
    assert events(await viewer.press(), "KEY_UNKNOWN") == before


async def test_two_claims_on_one_controller_each_receive_what_they_asked_for(
    viewer: Scenario,
) -> None:
    """The remote is `key` and `mouse` at once. The viewer claims `inputs: [key]`, and the parameters of
    the observer have no `inputs`, so it receives every class.
    """

    async def move() -> bool:
        return await motion_arrives(viewer)

    await start_observer(viewer, {"axes": {}})
    await until("keys and motion", move, bool, logs=viewer.logs)
    await viewer.wait_for_output("the motion", lambda lines: events(lines, "REL_"), "observer")
    await end_observer(viewer)
    await until("keys and no motion", move, lambda arrives: not arrives, logs=viewer.logs)


@pytest.mark.newer_kubernetes("device taints")
async def test_deleting_a_peripheral_ends_a_pod_that_tolerates_every_disconnection(
    viewer: Scenario, client: Api
) -> None:
    await client.delete(PERIPHERALS, viewer.name)
    await viewer.wait_until_gone("the pod is evicted", PODS, "player", viewer.namespace)
    await viewer.wait_until_gone("the Peripheral is gone", PERIPHERALS, viewer.name)
    await viewer.wait_for_device("the device is gone from the slice", lambda device: not device)


async def test_a_person_edits_a_peripherals_spec(gamepad: Scenario, client: Api) -> None:
    """A mark for the direction of text does not reach the slice."""
    for alias, name in (("Sofa\u202e", "Sofa"), (None, "DualSense Wireless Controller")):
        await client.patch(PERIPHERALS, gamepad.name, {"spec": {"alias": alias}})
        await gamepad.wait_for_device(
            f"the name {name}",
            lambda device, name=name: attributes(device)["name"] == name,
        )


# -- a claim on a gamepad, through a class with `inputs` and with `axes` of its own


@pytest_asyncio.fixture(scope="module", loop_scope="module")
async def gamepad_class(client: Api) -> str:
    """The name of a DeviceClass with `inputs: [joystick]`, and with a fuzz of 7 for one axis."""
    manifest = yaml.safe_load((DEPLOY / "samples/gamepad/deviceclass.yaml").read_text())
    (config,) = manifest["spec"]["config"]
    config["opaque"]["parameters"]["axes"] = {"ABS_RX": {"fuzz": 7}}
    await client.apply(DEVICECLASSES, manifest)
    return manifest["metadata"]["name"]


@pytest_asyncio.fixture(loop_scope="module")
async def player(stage: Stage, the_gamepad: Scenario, gamepad_class: str) -> Scenario:
    """A pod that prints all events that it gets."""
    await stage.connected(the_gamepad)
    claim = the_gamepad.claim_manifest({"axes": {"ABS_RX": {"fuzz": 4, "flat": 9}}})
    return await stage.playing(
        the_gamepad, through_class(claim, gamepad_class), reader(the_gamepad)
    )


class TestAPodWithAClaimThroughAClass:
    async def test_a_claim_on_a_controller_delivers_device_nodes_one_empty_file_and_nothing_else(
        self, player: Scenario
    ) -> None:
        (device,) = player.cdi_spec()["devices"]
        assert set(device["containerEdits"]) == {"deviceNodes", "mounts"}
        (mount,) = device["containerEdits"]["mounts"]
        assert mount["containerPath"] == "/.bluetooth.liken.sh-in-use"
        assert "ro" in mount["options"]
        assert await asyncio.to_thread(Path(mount["hostPath"]).read_bytes) == b""
        delivered = [node["path"] for node in device["containerEdits"]["deviceNodes"]]
        assert len(delivered) == player.model.input_nodes
        assert all(path.startswith("/dev/input/event") for path in delivered)
        assert not set(delivered) & set(player.input_nodes()), "these disappear during a sleep"

    async def test_the_inputs_of_the_class_decide_which_events_reach_the_container(
        self, player: Scenario
    ) -> None:
        lines = await player.press()
        names = {line.split()[1]: line for line in lines if line.startswith("reading ")}
        events = [line.split() for line in lines if not line.startswith("reading ")]
        assert len(names) == player.model.input_nodes
        assert {path for path, *_ in events} == {
            path for path, line in names.items() if "Motion" not in line and "Touchpad" not in line
        }

    async def test_a_controller_that_returns_as_a_different_node_changes_nothing_for_the_pod(
        self, player: Scenario
    ) -> None:
        before = await identity(player)
        assert stick(player) == (4, 9)
        await return_with_other_numbers(player)
        await player.press()
        assert stick(player) == (4, 9), "the new node does not have the axes of the claim"
        assert await identity(player) == before

    async def test_the_claims_own_block_wins_over_the_one_of_the_class(
        self, player: Scenario, gamepad_class: str
    ) -> None:
        """The fuzz of the class is larger, and applies only while a claim without a block exists."""
        assert stick(player) == (4, 9)
        claim = through_class(player.claim_manifest(name="observer"), gamepad_class)
        await start_reader(player, with_admin_access(claim), "observer")
        await wait_for_stick(player, 7, 9)
        await end_observer(player)
        await wait_for_stick(player, 4, 9)

    async def test_an_axis_takes_the_largest_fuzz_and_the_largest_flat_of_all_claims(
        self, player: Scenario
    ) -> None:
        await start_observer(player, {"axes": {"ABS_RX": {"fuzz": 2, "flat": 12}}})
        await wait_for_stick(player, 4, 12)
        await end_observer(player)
        await wait_for_stick(player, 4, 9)

    async def test_a_running_consumer_misses_no_event_while_the_relay_crashes(
        self, player: Scenario, product: Installation
    ) -> None:
        """The button is released before the next relay has started."""
        async with same_descriptors(player), button_down(player):
            await product.kill_process(RELAY, "relay", "uinputrelay")

    async def test_a_running_consumer_keeps_its_nodes_while_the_operator_restarts(
        self, player: Scenario, product: Installation
    ) -> None:
        async with same_descriptors(player):
            operator = await product.kill(OPERATOR, "operator")
            await player.press()
            await product.wait_until_restarted(OPERATOR, operator)
            await player.sleep()
            await player.wake()

    async def test_a_controller_serves_one_claim_at_a_time(
        self, player: Scenario, client: Api
    ) -> None:
        await client.create(RESOURCECLAIMS, player.claim_manifest(name="second"))
        await client.create(PODS, player.pod_manifest("second", "second"))
        await wait_until_unschedulable(player, "second")
        await client.delete(PODS, "second", player.namespace)
        await client.delete(RESOURCECLAIMS, "second", player.namespace)

    async def test_an_axis_returns_to_the_values_of_the_device_when_the_last_claim_ends(
        self, player: Scenario
    ) -> None:
        assert stick(player) == (4, 9)
        await player.end_pod()
        await wait_for_stick(player, 0, 0)


# -- refusals


@contextmanager
def without(node: Node, *objects: str) -> Iterator[None]:
    """Delete objects of the installation while the block runs; they return even if it fails."""
    node.kubectl("delete", *objects)
    try:
        yield
    finally:
        node.kubectl("apply", "--server-side", "-f", str(PRODUCT))


@pytest.mark.newer_kubernetes("device taints")
async def test_the_virtual_devices_are_created_from_the_snapshot_before_anything_connects(
    gamepad: Scenario, gamepad_class: str, client: Api, node_in_guest: Node
) -> None:
    """Without them the claims are parked. The class gamepad has defaults for an axis and for `inputs`,
    and the claim states `inputs` too.
    """
    await gamepad.sleep()
    with without(node_in_guest, "daemonset", RELAY, "-n", NAMESPACE):
        await gamepad.wait_until_tainted("no-input-node")
        claim = gamepad.claim_manifest({"inputs": ["joystick", "accelerometer"]})
        await client.create(RESOURCECLAIMS, through_class(claim, gamepad_class))
        await client.create(PODS, reader(gamepad))
        await wait_until_unschedulable(gamepad, "player")
    await gamepad.wait_until_running()
    assert not gamepad.input_nodes()
    await gamepad.wake()
    await gamepad.press()
    await gamepad.wait_for_output(
        "the motion sensors, which the class leaves out",
        lambda lines: events(lines, "MSC_TIMESTAMP"),
    )
    assert stick(gamepad) == (7, 0)
    await gamepad.end_pod()


async def test_a_request_that_cannot_succeed_says_why(gamepad: Scenario) -> None:
    await gamepad.request_pairing("nowhere", adapter="11-22-33-44-55-66")
    unknown = await gamepad.wait_for_request(
        "the condition of a request for an unknown adapter",
        lambda request: condition(request, "Open").get("reason") == "AdapterUnknown",
        "nowhere",
    )
    assert f"Known adapters: {gamepad.adapter}" in unknown["status"]["message"]
    await gamepad.request_pairing("never", device="11:22:33:44:55:66", windowSeconds=15)
    expired = await gamepad.wait_for_phase("Expired", "never")
    assert condition(expired, "Complete")["reason"] == "DeviceNeverSeen"


# Parameters -> what the refusal says.
REFUSED: dict[str, tuple[Mapping[str, Any], str]] = {
    "no-class": (
        {"inputs": []},
        "the inputs of the DeviceClass apply, or else all; accepted: accelerometer, joystick",
    ),
    "unknown-class": (
        {"inputs": ["gamepad"]},
        "unknown class 'gamepad'; accepted: accelerometer, joystick",
    ),
    "absent-class": (
        {"inputs": ["touchscreen"]},
        "none of these classes: touchscreen. It has: accelerometer, touchpad, joystick",
    ),
    "unknown-axis": (
        {"axes": {"ABS_RIGHT": {"fuzz": 4}}},
        "unknown axis 'ABS_RIGHT'; accepted: the ABS_* names of linux/input-event-codes.h",
    ),
    "unknown-field": ({"axes": {"ABS_RX": {"fuzz": 4, "minimum": 0}}}, "accepted: flat, fuzz"),
    "negative": ({"axes": {"ABS_RX": {"flat": -1}}}, "flat must be a whole number from 0 to"),
    "slots": ({"axes": {"ABS_MT_SLOT": {"fuzz": 4}}}, "axes.ABS_MT_SLOT cannot be set"),
}


async def test_invalid_parameters_are_refused_when_the_claim_is_prepared(
    gamepad: Scenario, client: Api, node_in_guest: Node
) -> None:
    """The pods stay in ContainerCreating, with the refusals in their events."""
    claims = {
        name: with_admin_access(gamepad.claim_manifest(parameters, name))
        for name, (parameters, _) in REFUSED.items()
    }
    with pytest.raises(ApiError, match="at least one"):
        await client.create(RESOURCECLAIMS, claims["no-class"])

    async def is_accepted() -> bool:
        try:
            await client.create(RESOURCECLAIMS, claims["no-class"], dry_run=True)
        except ApiError:
            return False
        return True

    # Without the policy the API server accepts the claims, and the driver has to refuse them.
    with without(node_in_guest, "validatingadmissionpolicybinding", "--all"):
        await until("the policy is not in force", is_accepted, bool, logs=gamepad.logs)
        for name, claim in claims.items():
            await client.create(RESOURCECLAIMS, claim)
            await client.create(PODS, gamepad.pod_manifest(name, name))
        await expect_refusals(gamepad, node_in_guest)


async def expect_refusals(gamepad: Scenario, node_in_guest: Node) -> None:
    """Wait for the refusal of each pod, and delete the pods and the claims."""
    client = gamepad.api
    for name, (_, message) in REFUSED.items():
        await wait_for_event(gamepad, node_in_guest, name, message)
        # The kubelet sends events and statuses independently of each other.
        pod = await gamepad.wait_for(
            f"pod {name} has a status", PODS, name, container_statuses, gamepad.namespace
        )
        (container,) = pod["status"]["containerStatuses"]
        assert container["state"]["waiting"]["reason"] == "ContainerCreating"
        await client.delete(PODS, name, gamepad.namespace)
    for name in REFUSED:
        await gamepad.wait_until_gone(f"pod {name}", PODS, name, gamepad.namespace)
        await client.delete(RESOURCECLAIMS, name, gamepad.namespace)


# -- the media bus and the radio


async def test_a_claim_on_the_media_bus_delivers_the_socket_and_one_variable(
    gamepad: Scenario,
) -> None:
    await start_sound_server(gamepad)
    (device,) = gamepad.cdi_spec()["devices"]
    assert set(device["containerEdits"]) == {"env", "mounts"}
    (mount,) = device["containerEdits"]["mounts"]
    assert mount["hostPath"] == mount["containerPath"] == "/var/run/bluetooth.liken.sh/dbus"
    assert "ro" in mount["options"]


@pytest.mark.newer_kubernetes("device taints")
async def test_a_departed_adapter_taints_everything_until_it_returns(
    gamepad: Scenario, client: Api, dongle: Dongle
) -> None:
    """A sound server runs on meanwhile."""
    await start_sound_server(gamepad)
    bus = f"{gamepad.adapter}-media"
    before = await devices(client)
    known = attributes(before[gamepad.name])
    async with unplugged(dongle):
        await gamepad.controller.vanish()
        # bluetoothd removes the devices before their adapter (src/adapter.c, adapter_remove), so the
        # gamepad can have its taint before the operator knows that the radio has departed.
        published = await wait_for_taint(client, gamepad.logs, bus)
        await gamepad.wait_for(
            "the Adapter says that its radio is unplugged",
            ADAPTERS,
            gamepad.adapter,
            lambda adapter: condition(adapter, "Ready")["reason"] == "AdapterRemoved",
        )
    assert set(published) == set(before) >= {gamepad.name, bus}
    assert attributes(published[gamepad.name]) == known | {"connected": False}
    assert taints(published[gamepad.name]) == {(f"{DOMAIN}/disconnected", "NoExecute")}
    assert taints(published[bus]) == {(f"{DOMAIN}/disconnected", "NoSchedule")}

    await gamepad.wait_for_adapter()
    await gamepad.wake()
    assert not taints((await devices(client))[bus])
    sound = await client.get(PODS, "sound", gamepad.namespace)
    assert "deletionTimestamp" not in sound["metadata"]
    assert sound["status"]["phase"] == "Running"
    await end_sound_server(gamepad)


async def test_the_status_has_the_battery_of_a_gamepad_that_only_the_kernel_knows(
    gamepad: Scenario,
) -> None:
    """The operator reads it every minute."""

    def has_battery(peripheral: Object) -> bool:
        return peripheral["status"].get("battery") in range(1, 101)

    await gamepad.wait_for("the battery is known", PERIPHERALS, gamepad.name, has_battery)


async def test_a_claim_on_the_media_bus_names_the_same_directory_after_a_restart(
    gamepad: Scenario, product: Installation, node_in_guest: Node
) -> None:
    await start_sound_server(gamepad)
    await product.replace_pod(OPERATOR)
    program = ("python3", "-c", SOUND_SERVER, "--once")
    command = ("exec", "-n", gamepad.namespace, "sound", "--", *program)
    printed = await asyncio.to_thread(node_in_guest.kubectl, *command)
    assert printed.splitlines() == OF_SOUND_SERVER


async def test_unpairing_the_last_controller_empties_the_paired_set_and_not_the_slice(
    gamepad: Scenario, client: Api
) -> None:
    (before,) = filter(is_own, await client.list(RESOURCESLICES))
    for peripheral in await client.list(PERIPHERALS):
        await client.delete(PERIPHERALS, peripheral["metadata"]["name"])
    await gamepad.wait_until_gone("the Peripheral is gone", PERIPHERALS, gamepad.name)
    await wait_for_devices(client, gamepad.logs, {f"{gamepad.adapter}-media"})
    (after,) = filter(is_own, await client.list(RESOURCESLICES))
    assert after["metadata"]["uid"] == before["metadata"]["uid"]


# -- the kubectl plugin


async def test_one_command_pairs_a_gamepad_and_prints_a_claim_that_the_cluster_accepts(
    nothing_paired: None, the_gamepad: Scenario, plugin: Plugin, node_in_guest: Node
) -> None:
    claim = await plugin.pair(the_gamepad)
    await the_gamepad.wait_until_published()
    apply = ("apply", "--dry-run=server", "--filename=-")
    await asyncio.to_thread(node_in_guest.kubectl, *apply, stdin=claim)
