"""Steps of the contract tests: read the devices that the operator publishes, and start pods."""

from __future__ import annotations

import asyncio
import time
from collections.abc import AsyncIterator, Mapping
from contextlib import asynccontextmanager, closing
from pathlib import Path
from typing import Any

import evdev
from bluetooth_operator import __version__
from bluetooth_operator.kinds.conditions import seconds
from bluetooth_operator.kinds.resources import PERIPHERALS
from draplugin.kube import DEVICECLASSES, PODS, RESOURCECLAIMS, RESOURCESLICES, Api, Object
from evdev import ecodes

from harness.bluetooth.controllers import Remote
from harness.bluetooth.dongle import Dongle
from harness.cluster.node.runner import Node
from harness.scenario.scenario import DOMAIN, Scenario, condition
from harness.scenario.waiting import until

OPERATOR_IMAGE = f"bluetooth-operator:{__version__}"
READER = ["/usr/bin/python3", "-S", "-u", "/pad_reader.py", "--all"]
# The seconds that a remote has to be disconnected before its return causes a wake press.
SHORTEST_SLEEP = 10.0
WAKE_PRESS = [["KEY_UNKNOWN", "1"], ["KEY_UNKNOWN", "0"]]

# The DeviceClass of a sound server selects by an attribute, and names no driver.
SOUND_CLASS = {
    "apiVersion": "resource.k8s.io/v1",
    "kind": "DeviceClass",
    "metadata": {"name": "sound-server"},
    "spec": {
        "selectors": [
            {"cel": {"expression": 'has(device.attributes["sound.liken.sh"].supportsSound)'}}
        ]
    },
}
# A program that prints what a container with a claim on the media bus gets, and which calls it may
# make.
SOUND_SERVER = """
import asyncio, os, sys, time
from dbus_fast import Message
from dbus_fast.aio import MessageBus

async def call(bus, path, interface, member):
    reply = await bus.call(Message("org.bluez", path, interface, member))
    return reply.error_name or "allowed", reply.body

async def main():
    print(os.environ["DBUS_SYSTEM_BUS_ADDRESS"], os.listdir("/dev/input") if
        os.path.exists("/dev/input") else "no input node", flush=True)
    address = os.environ["DBUS_SYSTEM_BUS_ADDRESS"]
    bus = await MessageBus(address).connect()
    manager = "org.freedesktop.DBus.ObjectManager"
    result, (objects, *_) = await call(bus, "/", manager, "GetManagedObjects")
    print("read", result, flush=True)
    radio = next(path for path in objects if "org.bluez.Adapter1" in objects[path])
    result, _ = await call(bus, radio, "org.bluez.Adapter1", "StartDiscovery")
    print("search", result, flush=True)

asyncio.run(main())
if "--once" not in sys.argv:
    time.sleep(3600)
"""
OF_SOUND_SERVER = [
    "unix:path=/var/run/bluetooth.liken.sh/dbus/system_bus_socket no input node",
    "read allowed",
    "search org.freedesktop.DBus.Error.AccessDenied",
]


@asynccontextmanager
async def button_down(player: Scenario, *, disconnects: bool = False) -> AsyncIterator[None]:
    """Hold the button down during the block. The pod has to read one press and one release.

    If the controller `disconnects` during the block, the release has to come from the relay.
    """
    await player.press()
    before = player.button_values()
    await player.controller.press(player.model.button)
    try:
        await player.wait_for_button([*before, 1])
        yield
        await player.wait_for_button([*before, 1, 0] if disconnects else [*before, 1])
    finally:
        await player.controller.release(player.model.button)
    await player.wait_for_button([*before, 1, 0])


@asynccontextmanager
async def same_descriptors(player: Scenario) -> AsyncIterator[None]:
    """Assert that the pod still reads the controller through the same descriptors after the block.

    The pod's program opens each device once, and prints a line if a device has disappeared.
    """
    before = await identity(player)
    delivered = player.cdi_spec()
    yield
    await player.press()
    assert await identity(player) == before
    assert player.cdi_spec() == delivered
    assert not [line for line in player.output() if line.startswith("gone ")]


async def return_with_other_numbers(scenario: Scenario) -> None:
    """Let the controller sleep and reconnect, and force other event numbers on its input nodes."""
    before = set(scenario.input_nodes())
    await scenario.sleep()
    # The kernel reuses freed event numbers. Occupy them, so that the controller gets other numbers.
    placeholders = [evdev.UInput(name=f"placeholder {path}") for path in before]
    try:
        assert {placeholder.device.path for placeholder in placeholders} & before
        await scenario.wake()
        assert not set(scenario.input_nodes()) & before
    finally:
        for placeholder in placeholders:
            placeholder.close()


async def wait_for_a_long_sleep(since: float) -> None:
    """Wait until a remote that disconnected at `since` has slept long enough for a wake press.

    Usually the test has started a pod meanwhile, which takes longer. `since` may be a time stamp
    from the API, which lacks the fraction of the second.
    """
    await asyncio.sleep(max(0.0, since + 1 + SHORTEST_SLEEP + 1 - time.time()))


async def wait_for_wake_press(remote: Scenario) -> None:
    """Wait until the pod has read one wake press, and no other key events."""
    await remote.wait_for_output(
        "the wake press alone", lambda lines: events(lines, "KEY_") == WAKE_PRESS
    )


async def turn_on(player: Scenario) -> None:
    """Press the gamepad's PS button, after the gamepad has lost its connection and turned off."""
    await player.controller.wait_connected(False)
    await player.wake()


async def identity(scenario: Scenario) -> tuple[str, int]:
    """Return the UID of the pod `player`, and how often its container was restarted."""
    pod = await scenario.api.get(PODS, "player", scenario.namespace)
    (container,) = pod["status"]["containerStatuses"]
    return pod["metadata"]["uid"], container["restartCount"]


def is_own(resource_slice: Object) -> bool:
    """Return whether a ResourceSlice belongs to the driver bluetooth.liken.sh."""
    return bool(resource_slice["spec"]["driver"] == DOMAIN)


async def devices(api: Api) -> dict[str, Mapping[str, Any]]:
    """Return the devices of the driver by their names."""
    slices = [item for item in await api.list(RESOURCESLICES) if is_own(item)]
    return {device["name"]: device for item in slices for device in item["spec"]["devices"]}


def attributes(device: Mapping[str, Any]) -> dict[str, Any]:
    """Return the attributes of a device without their types."""
    return {name: next(iter(value.values())) for name, value in device["attributes"].items()}


def taints(device: Mapping[str, Any]) -> set[tuple[str, str]]:
    """Return the key and the effect of each taint."""
    return {(taint["key"], taint["effect"]) for taint in device.get("taints") or ()}


async def wait_for_devices(api: Api, logs: Path, expected: set[str]) -> None:
    """Wait until the driver's ResourceSlices list exactly the device names `expected`."""

    async def read_names() -> set[str]:
        return set(await devices(api))

    await until(f"the devices {expected}", read_names, expected.__eq__, logs=logs)


async def wait_for_taint(api: Api, logs: Path, name: str) -> dict[str, Mapping[str, Any]]:
    """Wait until the device `name` is tainted, and return all devices of that slice version."""
    return await until(
        f"{name} has a taint", lambda: devices(api), lambda found: taints(found[name]), logs=logs
    )


async def wait_for_attributes(scenario: Scenario, expected: Mapping[str, Any]) -> None:
    """Wait until the device lists exactly these attributes. They are published after taints."""
    await scenario.wait_for_device(
        f"the attributes {expected}", lambda device: attributes(device) == expected
    )


async def wait_for_event(scenario: Scenario, node: Node, pod: str, text: str) -> None:
    """Wait until the message of a Kubernetes Event of the pod contains `text`."""
    selector = f"involvedObject.kind=Pod,involvedObject.name={pod}"
    command = ("get", "events", "-n", scenario.namespace, "--field-selector", selector)

    async def read_messages() -> str:
        return await asyncio.to_thread(node.kubectl, *command, "-o=jsonpath={.items[*].message}")

    def is_explained(messages: str) -> bool:
        return text in messages

    expected = f"an event of pod {pod} says {text!r}"
    await until(expected, read_messages, is_explained, logs=scenario.logs, seconds=180)


async def wait_until_unschedulable(scenario: Scenario, pod: str) -> None:
    """Wait until the scheduler reports that it cannot allocate the pod's claim."""
    await scenario.wait_for(
        f"pod {pod} is not scheduled",
        PODS,
        pod,
        lambda pod: (
            "cannot allocate all claims" in condition(pod, "PodScheduled").get("message", "")
        ),
        scenario.namespace,
    )


async def wait_until_connected(scenario: Scenario, expected: Mapping[str, str]) -> float:
    """Wait until the Peripheral's condition Connected contains the fields `expected`.

    Return the condition's lastTransitionTime, in seconds since the epoch.
    """
    peripheral = await scenario.wait_for(
        f"Connected with {expected}",
        PERIPHERALS,
        scenario.name,
        lambda peripheral: expected.items() <= condition(peripheral, "Connected").items(),
    )
    since = seconds(condition(peripheral, "Connected")["lastTransitionTime"])
    assert since is not None
    return since


def reader(scenario: Scenario, name: str = "player", claim: str = "pad") -> Object:
    """Return the manifest of a pod that prints all input events that it gets."""
    pod = scenario.pod_manifest(name, claim)
    pod["spec"]["containers"][0]["command"] = READER
    return pod


async def start_reader(scenario: Scenario, claim: Object, name: str = "player") -> None:
    """Create the claim, and start a pod that prints all events that it gets."""
    await scenario.api.create(RESOURCECLAIMS, claim)
    await scenario.api.create(PODS, reader(scenario, name, claim["metadata"]["name"]))
    await scenario.wait_until_running(name)


def with_admin_access(claim: Object) -> Object:
    """Set adminAccess in a claim, so that it can share a device with another claim; return it."""
    claim["spec"]["devices"]["requests"][0]["exactly"]["adminAccess"] = True
    return claim


async def start_observer(scenario: Scenario, parameters: Mapping[str, Any] | None = None) -> None:
    """Start a second pod that reads the controller."""
    claim = scenario.claim_manifest(parameters, "observer")
    await start_reader(scenario, with_admin_access(claim), "observer")


async def end_observer(scenario: Scenario) -> None:
    await scenario.api.delete(PODS, "observer", scenario.namespace)
    await scenario.wait_until_gone("the observer", PODS, "observer", scenario.namespace)
    await scenario.api.delete(RESOURCECLAIMS, "observer", scenario.namespace)


def with_delayed_eviction(claim: Object) -> Object:
    """Make a claim tolerate the taint node-moved for 45 seconds, and return the claim.

    That gives a test the time to read the reason before the pod is evicted.
    """
    toleration = {"operator": "Exists", "effect": "NoExecute", "tolerationSeconds": 45}
    claim["spec"]["devices"]["requests"][0]["exactly"]["tolerations"] += [
        {"key": f"{DOMAIN}/node-moved", **toleration}
    ]
    return claim


def through_class(claim: Object, device_class: str) -> Object:
    """Let a claim use this DeviceClass instead of bluetooth-input."""
    claim["spec"]["devices"]["requests"][0]["exactly"]["deviceClassName"] = device_class
    return claim


def class_with_inputs(name: str, *inputs: str) -> Object:
    """Return a DeviceClass for any device, with a default for `inputs`."""
    opaque = {"driver": DOMAIN, "parameters": {"inputs": list(inputs)}}
    return {
        "apiVersion": "resource.k8s.io/v1",
        "kind": "DeviceClass",
        "metadata": {"name": name},
        "spec": {"config": [{"opaque": opaque}]},
    }


@asynccontextmanager
async def without_kubelet(node: Node) -> AsyncIterator[None]:
    """Stop the kubelet while the block runs. Claims are allocated meanwhile, but not prepared.

    After the block the kubelet is started again, without waiting for it. The block has to be short,
    because Kubernetes soon reports a node without a kubelet as lost.
    """
    await asyncio.to_thread(node.stop_kubelet)
    try:
        yield
    finally:
        await asyncio.to_thread(node.start_kubelet)


@asynccontextmanager
async def unplugged(dongle: Dongle) -> AsyncIterator[None]:
    """Unplug the radio while the block runs, and plug it in again even if the block fails."""
    await asyncio.to_thread(dongle.unplug)
    try:
        yield
    finally:
        await asyncio.to_thread(dongle.plug)


def events(lines: list[str], prefix: str) -> list[list[str]]:
    """Return the name and value of each event in a pod's output whose name starts with `prefix`."""
    found = [line.split()[1:] for line in lines if not line.startswith("reading ")]
    return [event for event in found if event[0].startswith(prefix)]


async def motion_arrives(remote: Scenario) -> bool:
    """Move the cursor of the remote and press a key; return whether the pod gets the motion."""
    controller = remote.controller
    assert isinstance(controller, Remote)
    before = events(remote.output(), "REL_")
    await controller.move(x=3, y=3)
    await remote.press()
    return events(remote.output(), "REL_") != before


def sound_server(scenario: Scenario) -> tuple[Object, Object]:
    """Return a claim on the media bus, and a pod that uses it."""
    claim = scenario.claim_manifest(name="sound")
    request = {"name": "controller", "exactly": {"deviceClassName": "sound-server"}}
    claim["spec"]["devices"] = {"requests": [request]}
    pod = scenario.pod_manifest("sound", "sound")
    container = pod["spec"]["containers"][0]
    container |= {"image": OPERATOR_IMAGE, "command": ["python3", "-u", "-c", SOUND_SERVER]}
    return claim, pod


async def start_sound_server(scenario: Scenario) -> None:
    """Start a pod with a claim on the media bus, and check what it can do."""
    await scenario.api.apply(DEVICECLASSES, SOUND_CLASS)
    claim, pod = sound_server(scenario)
    await scenario.api.create(RESOURCECLAIMS, claim)
    await scenario.api.create(PODS, pod)
    await scenario.wait_until_started("sound")
    lines = await scenario.wait_for_output(
        "what the sound server can do", lambda lines: len(lines) == 3, "sound"
    )
    assert lines == OF_SOUND_SERVER


async def end_sound_server(scenario: Scenario) -> None:
    await scenario.api.delete(PODS, "sound", scenario.namespace)
    await scenario.wait_until_gone("the pod is gone", PODS, "sound", scenario.namespace)
    await scenario.api.delete(RESOURCECLAIMS, "sound", scenario.namespace)


def stick(scenario: Scenario) -> tuple[int, int]:
    """Return fuzz and flat of the right stick's X axis, from the input node and not its mirror."""
    for path in scenario.input_nodes():
        with closing(evdev.InputDevice(path)) as node:
            if ecodes.BTN_SOUTH in node.capabilities().get(ecodes.EV_KEY, ()):
                axis = node.absinfo(ecodes.ABS_RX)
                return axis.fuzz, axis.flat
    raise AssertionError("the gamepad has no node with buttons")


async def wait_for_stick(scenario: Scenario, fuzz: int, flat: int) -> None:
    """Wait until the right stick's X axis reports this fuzz and flat on the input node."""

    async def read_stick() -> tuple[int, int]:
        return stick(scenario)

    expected = f"fuzz {fuzz} and flat {flat}"
    # The timeout is much shorter than the minute after which the operator reconciles without any
    # event.
    await until(expected, read_stick, (fuzz, flat).__eq__, logs=scenario.logs, seconds=15)
