"""Runs `kubectl bluetooth test`, which lets the user try a controller in a temporary pod.

This module feeds the pod's output, the Peripheral's connection state and the user's key presses
into the steps of the test.
"""

from __future__ import annotations

import json
import queue
from collections.abc import Iterator
from contextlib import contextmanager, suppress

from ... import __version__
from ...cluster.claim_output import is_missing
from ...cluster.kubectl import Kubectl, KubectlError
from ...cluster.lookup import find
from ...cluster.read_cluster import OUR_SLICES
from ...model.claims.hidraw_parameters import HIDRAW, WHICH_DEVICES
from ...model.claims.single_claim import NO_INPUT
from ...model.devices.ownership import about_node_keyboard
from ...model.devices.participation import Role, part_of
from ...model.forecast.safety import refusal_to_scale
from ...model.kinds.peripherals import PERIPHERALS, Peripheral
from ...model.kinds.pods import Pod
from ...model.names import GROUP
from ...model.state.cluster import ClusterState
from ...model.text import readable
from ...problem import OK, UNFINISHED, Problem
from ...terminal import Terminal
from . import pod
from .device_test import DeviceTest
from .sensors import Sensors

_TICK = 0.1  # seconds
_PAUSED = f"{GROUP}/paused"
_WITHOUT_EXEC = (
    'You cannot use "kubectl exec" there, so the test starts another pod and reads its log. Each'
    " key of a keyboard or a remote is shown as KEY_HIDDEN."
)
_SHARE = 'Please paste this into an issue of the kind "Controller report", even if all has passed:'


def try_device(
    kubectl: Kubectl,
    terminal: Terminal,
    text: str,
    image: str,
    device_class: str,
    seconds: int,
    *,
    hidraw: bool = False,
) -> int:
    """Let the user test a controller in a temporary pod, and print a report.

    `text` is the address or the name of the device. `image` is the pod's image; if it is empty, the
    operator's image is used. `seconds` limits the wait for the pod's start. Once the pod has
    started, the report is printed even if the test ends early. With `hidraw`, the motion sensors
    and the touchpad are tested through the hidraw device too. Returns the exit status.
    """
    if not terminal.interactive:
        raise Problem("The test asks questions, so it needs a terminal. With ssh, add -t.")
    terminal.wait()
    device = find(kubectl, text)
    if problem := obstacle(device):
        refusal = (f"{device.label} cannot be tested. {problem}", *_how_to_stop(kubectl, device))
        raise Problem("\n".join(refusal), UNFINISHED)
    kubectl = _in_allowed_namespace(kubectl, terminal, device)
    if hidraw and _lacks_hidraw(kubectl, device):
        message = f"{device.label} does not have the attribute hidraw. {WHICH_DEVICES}"
        raise Problem(f"{message} To test its buttons, leave out --hidraw.", UNFINISHED)
    if is_missing(kubectl, device_class):
        advice = 'Name another with --class, or run "kubectl bluetooth doctor".'
        raise Problem(f"There is no DeviceClass {device_class}. {advice}", UNFINISHED)
    image = image or pod.operator_image(kubectl, device.node)
    device_test = DeviceTest(
        {"plugin": __version__},
        is_connected=device.connected.status == "True",
        sensors=Sensors() if hidraw else None,
    )
    with _started_pod(kubectl, terminal, device, image, device_class, seconds, hidraw) as reader:
        try:
            with terminal.live(), kubectl.lines(*reader) as lines:
                _run_steps(kubectl, terminal, device, device_test, lines)
        finally:
            terminal.say(f"{_SHARE}\n")
            print(device_test.report(), flush=True)
            terminal.say("\nDeleting the pod and its claim.")
    return OK if device_test.has_passed else UNFINISHED


@contextmanager
def _started_pod(
    kubectl: Kubectl,
    terminal: Terminal,
    device: Peripheral,
    image: str,
    device_class: str,
    seconds: int,
    hidraw: bool,
) -> Iterator[tuple[str, ...]]:
    """Start the test's pod, and yield the arguments with which kubectl prints the probe's output.

    If the user cannot use `kubectl exec`, the pod is replaced by a pod that writes into its log.
    """
    with pod.created(kubectl, device, image, device_class, hidraw) as name:
        terminal.say(f"Starting the pod {name}.")
        pod.wait_for_start(kubectl, name, seconds)
        if pod.allows_exec(kubectl, name):
            yield ("exec", name, "--", *pod.probe_command(hidraw))
            return
        terminal.say(_WITHOUT_EXEC)
    with pod.created(kubectl, device, image, device_class, hidraw, uses_log=True) as name:
        pod.wait_for_start(kubectl, name, seconds)
        yield ("logs", "--follow", name)


def obstacle(device: Peripheral) -> str:
    """Return the reason why a new pod cannot get the device, or an empty string if it can."""
    if not device.has_input:
        return NO_INPUT
    if device.belongs_to_node:
        return about_node_keyboard(device)
    if device.users:
        return f"It is in use by {', '.join(device.users)}. Stop that first."
    if (part := part_of(device)).role is Role.PLAYING:
        return f"It plays as a guest in {', '.join(part.programs)}. Stop that first."
    return device.advice or device.ready.message if device.ready.status == "False" else ""


def _in_allowed_namespace(kubectl: Kubectl, terminal: Terminal, device: Peripheral) -> Kubectl:
    """Return a kubectl for a namespace whose pods may read a device, or raise Problem."""
    if device.reserved_for in ("", kubectl.namespace):
        return kubectl
    text = f"{device.label} is reserved for the namespace {device.reserved_for}"
    if kubectl.namespace:
        raise Problem(f"{text}. To test it, use -n {device.reserved_for}.", UNFINISHED)
    terminal.say(f"{text}, so the test runs there.")
    return kubectl.with_namespace(device.reserved_for)


def _lacks_hidraw(kubectl: Kubectl, device: Peripheral) -> bool:
    """Return whether the ResourceSlices show that a device lacks the attribute hidraw.

    The result is False if the user may not read them. The pod then reports a missing device.
    """
    try:
        cluster = ClusterState.of(kubectl.items(*OUR_SLICES))
    except KubectlError as error:
        if error.reason != "Forbidden":
            raise
        return False
    listed = (controller for controller in cluster.controllers if controller.name == device.name)
    return not any(controller.attributes.get(HIDRAW) for controller in listed)


def _how_to_stop(kubectl: Kubectl, device: Peripheral) -> Iterator[str]:
    """Yield the lines that tell the user how to stop the workload that uses a device.

    For a Deployment or a StatefulSet, they are the commands that scale it to 0 and back. A
    DaemonSet gets a selector that no node has, and a Job or a single pod is deleted. Nothing is
    yielded if the workload cannot be read.
    """
    pods = device.pods or (device.guest_pods if part_of(device).role is Role.PLAYING else ())
    for namespace, _, name in (user.partition("/") for user in pods[:1]):
        place = kubectl.without_namespace().with_namespace(namespace)
        with suppress(KubectlError):  # the user may not see that namespace
            workload = Pod.parse(place.get("pod", name)).workload
            if workload.use:
                stored = place.get(workload.kind, workload.name)
                replicas = stored["spec"]["replicas"]
                if refused := refusal_to_scale(ClusterState.of([stored]), {workload: 0}):
                    yield str(refused)
                    return
                yield f"    kubectl scale {workload.arguments} --replicas=0"
                yield "After the test, start it again:"
                yield f"    kubectl scale {workload.arguments} --replicas={replicas}"
            elif workload.kind == "daemonset":
                stop, start = ({"spec": {"nodeSelector": {_PAUSED: on}}} for on in ("true", None))
                yield f"    {workload.patch_command(stop)}"
                yield "That stops it on all nodes. After the test, start it again:"
                yield f"    {workload.patch_command(start)}"
            elif workload.kind in ("job", "pod"):
                yield f"    kubectl delete {workload.arguments}"


def _run_steps(
    kubectl: Kubectl,
    terminal: Terminal,
    device: Peripheral,
    device_test: DeviceTest,
    lines: queue.SimpleQueue[str],
) -> None:
    """Guide the user through the test of a controller's input, rumble, sleep and wake-up.

    The function returns when `device_test` contains a result for each of these steps.

    `lines` receives the output of the test's pod. Raises Problem if that output ends first.
    """
    shown = ""
    errors = list[str]()
    for event in kubectl.watch(PERIPHERALS, device.name, tick=_TICK):
        if event and event.object:
            current = Peripheral.parse(event.object)
            device_test.is_connected = current.connected.status == "True"
            device_test.is_connected_by_cable = current.is_connected_by_cable
        while not lines.empty():
            if not (line := lines.get()):
                raise Problem(f"The pod's program has ended. {' '.join(errors[-2:])}", UNFINISHED)
            try:
                device_test.read(json.loads(line))
            except ValueError:
                errors.append(readable(line))
        keys = terminal.read()
        if "model" not in device_test.facts:  # the pod has not opened the device files yet
            continue
        for key in (*keys, ""):
            device_test.answer(key)
        if not device_test.step:
            return
        if shown != (shown := device_test.screen()):
            terminal.show(shown)
