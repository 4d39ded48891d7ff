"""The end-to-end scenario as steps that the tests and the demo share.

Each step acts and then waits until the cluster shows the expected result.
"""

from __future__ import annotations

import asyncio
import json
from collections.abc import Callable, Mapping
from contextlib import suppress
from dataclasses import dataclass
from pathlib import Path
from typing import Any, Protocol, cast

from bluetooth_operator.bonds.encryption import Keyring
from bluetooth_operator.kinds.json_conversion import RawObject
from bluetooth_operator.kinds.resources import ADAPTERS, PAIRINGREQUESTS, PERIPHERALS
from draplugin.kube import (
    PODS,
    RESOURCECLAIMS,
    RESOURCESLICES,
    SECRETS,
    Api,
    Object,
    Resource,
)

from harness.bluetooth import inputs
from harness.bluetooth.controllers import Controller
from harness.bluetooth.radio import FIRST_RADIO
from harness.scenario.system import CDI, NAMESPACE
from harness.scenario.waiting import until, until_objects

READER_IMAGE = "localhost/pad-reader:1"
# The key file of the component encrypted-keys, which only some tests create.
KEYS = Path("/etc/bluetooth.liken.sh/keys")
PHYS_PREFIX = "bluetooth.liken.sh"
DOMAIN = "bluetooth.liken.sh"
# In an emulated machine the kubelet, the first use of an image and a container's start are slow.
POD_SECONDS = 240.0
PRESS_SECONDS = 60.0
_REPEAT = 2


@dataclass(frozen=True)
class ControllerModel:
    """The properties in which the controllers of the scenario differ."""

    # The name in the output of the demo.
    description: str
    # The button that the tests press.
    button: str
    # The input class that the ResourceSlice lists for the controller.
    input_class: str
    # The number of input nodes.
    input_nodes: int
    # Whether the controller announces itself as a keyboard over Bluetooth, whatever its input class
    # is.
    announces_keyboard: bool = False


DUALSENSE = ControllerModel("DualSense gamepad", "BTN_SOUTH", "joystick", 3)
REMOTE = ControllerModel("media remote", "KEY_ENTER", "key", 1)


def dashes(address: str) -> str:
    """Convert a Bluetooth address to the form that object names use."""
    return address.replace(":", "-").lower()


def condition(obj: Object, condition_type: str) -> Mapping[str, Any]:
    """Return an object's status condition of this type, or an empty mapping if there is none."""
    conditions = obj.get("status", {}).get("conditions") or ()
    return next((condition for condition in conditions if condition["type"] == condition_type), {})


class RunningProduct(Protocol):
    """What the scenario has to know about the running product, however it was started."""

    @property
    def node(self) -> str:
        """The name of the Kubernetes node."""

    @property
    def logs(self) -> Path:
        """The folder with the logs."""


class Scenario:
    """One run of the scenario with one controller, in one namespace."""

    def __init__(
        self,
        api: Api,
        product: RunningProduct,
        controller: Controller,
        model: ControllerModel,
        namespace: str,
        adapter: str = dashes(FIRST_RADIO),
    ) -> None:
        self.api = api
        self._product = product
        self.controller = controller
        self.model = model
        self.namespace = namespace
        self.logs = product.logs
        self.adapter = adapter
        self._listed = ""  # the address under which a request has listed the controller
        self._started: dict[str, str] = {}  # name of a pod -> its UID

    @property
    def node(self) -> str:
        """The name of the Kubernetes node."""
        return self._product.node

    @property
    def address(self) -> str:
        """The controller's address in upper case with colons."""
        return self.controller.address.upper()

    @property
    def name(self) -> str:
        """The name of the controller's Peripheral and of its device in the ResourceSlice."""
        return dashes(self.address)

    # -- pairing

    async def wait_for_adapter(self) -> Object:
        """Wait until the radio's Adapter is Ready."""
        return await self.wait_for(
            f"Adapter {self.adapter} is Ready",
            ADAPTERS,
            self.adapter,
            lambda adapter: condition(adapter, "Ready").get("status") == "True",
            # Also the time in which the operator's pod starts.
            seconds=400.0,
        )

    async def request_pairing(self, name: str = "pad", **spec: Any) -> Object:
        """Create a PairingRequest, as a user does with kubectl."""
        body = {
            "apiVersion": PAIRINGREQUESTS.api_version,
            "kind": PAIRINGREQUESTS.kind,
            "metadata": {"name": name, "namespace": self.namespace},
            "spec": {"adapter": self.adapter, "windowSeconds": 300, **spec},
        }
        return await self.api.create(PAIRINGREQUESTS, body)

    async def wait_for_request(
        self, expected: str, accept: Callable[[Object], object], name: str = "pad"
    ) -> Object:
        """Wait until `accept` returns true for the PairingRequest, and return it."""
        return await self.wait_for(expected, PAIRINGREQUESTS, name, accept, self.namespace)

    async def wait_for_phase(self, phase: str, name: str = "pad") -> Object:
        """Wait until the PairingRequest is in this phase, and return it."""
        return await self.wait_for_request(
            f"PairingRequest {name} is {phase}",
            lambda request: request.get("status", {}).get("phase") == phase,
            name,
        )

    async def enter_pairing_mode(self, name: str = "pad") -> Object:
        """Put the controller into pairing mode and wait until the request lists it."""
        await self.wait_for_phase("Open", name)
        await self.controller.advertise()

        def lists_controller(request: Object) -> bool:
            seen = request.get("status", {}).get("seen") or ()
            # The request lists a private address unresolved, unless the host stores a bond for it.
            own = {self.address, self.controller.advertised_address}
            self._listed = min(own & {device["address"] for device in seen}, default="")
            return bool(self._listed)

        return await self.wait_for_request(
            f"status.seen lists {self.address}", lists_controller, name
        )

    async def approve(self, name: str = "pad") -> None:
        """Approve the controller's address, as a user does with kubectl."""
        patch = {"spec": {"device": self._listed or self.address}}
        await self.api.patch(PAIRINGREQUESTS, name, patch, self.namespace)

    async def wait_until_paired(self, name: str = "pad") -> Object:
        """Wait until the request is Paired and the Peripheral is Ready."""
        await self.wait_for_phase("Paired", name)
        return await self.wait_for(
            f"Peripheral {self.name} is Ready with its input classes",
            PERIPHERALS,
            self.name,
            lambda peripheral: (
                condition(peripheral, "Ready").get("status") == "True"
                and self.model.input_class in (peripheral["status"].get("inputs") or ())
            ),
        )

    async def pair(self, name: str = "pad") -> Object:
        """Run all steps of a pairing with a new request, and return the Ready Peripheral."""
        await self.wait_for_adapter()
        await self.request_pairing(name)
        await self.enter_pairing_mode(name)
        await self.approve(name)
        return await self.wait_until_paired(name)

    async def wait_until_stored(self) -> Object:
        """Wait until a Secret holds the bond and the snapshots of all input nodes."""
        keys = Keyring.read(KEYS if KEYS.exists() else None)

        def is_complete(secret: Object) -> bool:
            bond = keys.parse(cast("RawObject", secret))
            return "info" in bond.files and len(bond.snapshots) == self.model.input_nodes

        return await self.wait_for(
            "the bond is in a Secret",
            SECRETS,
            f"bluetooth-bond-{self.name}",
            is_complete,
            NAMESPACE,
        )

    # -- ResourceSlice, claim and pod

    async def wait_for_device(
        self, expected: str, accept: Callable[[Mapping[str, Any]], object]
    ) -> Mapping[str, Any]:
        """Wait until `accept` returns true for the controller's device in the ResourceSlice.

        Return that device. `accept` is called with an empty mapping while the node's slice does not
        list the device.
        """

        def device_in(slices: list[Object]) -> Mapping[str, Any]:
            devices = (device for item in slices for device in item["spec"].get("devices") or ())
            return next((device for device in devices if device["name"] == self.name), {})

        name = f"{self.node}-{DOMAIN}"
        return device_in(
            await self._watch(
                expected, RESOURCESLICES, name, lambda found: accept(device_in(found))
            )
        )

    async def wait_until_published(self) -> Mapping[str, Any]:
        """Wait until a pod can claim the device: it lists its input class and is not tainted."""
        return await self.wait_for_device(
            f"device {self.name} with {self.model.input_class} and without a taint",
            lambda device: (
                self.model.input_class in device.get("attributes", {}) and not device.get("taints")
            ),
        )

    async def wait_until_tainted(self, key: str) -> Mapping[str, Any]:
        """Wait until the device in the ResourceSlice carries the taint bluetooth.liken.sh/`key`."""
        return await self.wait_for_device(
            f"device {self.name} with taint {key}",
            lambda device: any(
                taint["key"] == f"{DOMAIN}/{key}" for taint in device.get("taints") or ()
            ),
        )

    def claim_manifest(
        self, parameters: Mapping[str, Any] | None = None, name: str = "pad"
    ) -> Object:
        """Return a ResourceClaim for this controller that tolerates a disconnection forever."""
        attributes = f'device.attributes["{DOMAIN}"]'
        selector = f'{attributes}.address == "{self.address}"'
        request = {
            "name": "controller",
            "exactly": {
                "deviceClassName": "bluetooth-input",
                "selectors": [{"cel": {"expression": selector}}],
                "tolerations": [
                    {"key": f"{DOMAIN}/disconnected", "operator": "Exists", "effect": "NoExecute"}
                ],
            },
        }
        devices: dict[str, Any] = {"requests": [request]}
        if parameters is not None:
            opaque = {"driver": DOMAIN, "parameters": dict(parameters)}
            devices["config"] = [{"requests": ["controller"], "opaque": opaque}]
        return {
            "apiVersion": RESOURCECLAIMS.api_version,
            "kind": RESOURCECLAIMS.kind,
            "metadata": {"name": name, "namespace": self.namespace},
            "spec": {"devices": devices},
        }

    def pod_manifest(self, name: str = "player", claim: str = "pad") -> Object:
        """Return an unprivileged pod that prints the events of the claimed controller."""
        container = {
            "name": "player",
            "image": READER_IMAGE,
            "imagePullPolicy": "Never",
            "securityContext": {
                "allowPrivilegeEscalation": False,
                "readOnlyRootFilesystem": True,
                "capabilities": {"drop": ["ALL"]},
            },
            "resources": {"claims": [{"name": "controller"}]},
        }
        return {
            "apiVersion": "v1",
            "kind": "Pod",
            "metadata": {"name": name, "namespace": self.namespace},
            "spec": {
                "terminationGracePeriodSeconds": 1,
                "securityContext": {"runAsNonRoot": True, "runAsUser": 65534, "runAsGroup": 65534},
                "containers": [container],
                "resourceClaims": [{"name": "controller", "resourceClaimName": claim}],
            },
        }

    async def start_pod(
        self, parameters: Mapping[str, Any] | None = None, name: str = "player"
    ) -> Object:
        """Create the claim and the pod; wait until the pod has opened its device nodes."""
        await self.api.create(RESOURCECLAIMS, self.claim_manifest(parameters))
        await self.api.create(PODS, self.pod_manifest(name))
        return await self.wait_until_running(name)

    async def wait_until_started(self, name: str) -> Object:
        """Wait until the pod is Running, and remember its UID so that `output` reads its log."""
        running = await self.wait_for(
            f"pod {name} is Running",
            PODS,
            name,
            lambda pod: pod.get("status", {}).get("phase") == "Running",
            self.namespace,
            POD_SECONDS,
        )
        self._started[name] = running["metadata"]["uid"]
        return running

    async def wait_until_running(self, name: str = "player") -> Object:
        """Wait until the pod is Running and has opened its device nodes."""
        running = await self.wait_until_started(name)
        await self.wait_for_output(
            f"the pod reads {self.model.input_nodes} input nodes",
            lambda lines: (
                sum(line.startswith("reading ") for line in lines) >= self.model.input_nodes
            ),
            name,
        )
        return running

    async def follow_pod(self, name: str) -> None:
        """Wait until a pod of a workload reads the controller, and treat it as the pod `player`."""
        await self.wait_until_running(name)
        self._started["player"] = self._started[name]

    async def wait_for_output(
        self, expected: str, accept: Callable[[list[str]], object], name: str = "player"
    ) -> list[str]:
        """Wait until `accept` returns true for the pod's output lines, and return these lines."""

        async def read_output() -> list[str]:
            return self.output(name)

        return await until(expected, read_output, accept, logs=self.logs, seconds=POD_SECONDS)

    def output(self, name: str = "player") -> list[str]:
        """Return the lines that the pod has printed so far, from the kubelet's log files.

        The files are selected by the pod's UID. The kubelet deletes them only some time after the
        end of a pod, so the files of an earlier pod with the same name may still exist.
        """
        logs = Path("/var/log/pods").glob(f"{self.namespace}_*_{self._started[name]}/player/*.log")
        lines = []
        for log in sorted(logs):
            with suppress(FileNotFoundError):
                *complete, _ = log.read_text().split("\n")
                # CRI's log format: time, stream, F or P, and the line.
                lines += [line.split(" ", 3)[3] for line in complete]
        return lines

    def cdi_spec(self) -> Mapping[str, Any]:
        """Return the content of the CDI file of the prepared claim.

        If several claims are prepared, exactly one must have this controller, and that one is used.
        """
        paths = list(CDI.glob("bluetooth.liken.sh-*.json"))
        (path,) = (path for path in paths if len(paths) == 1 or self.name in path.read_text())
        spec: Mapping[str, Any] = json.loads(path.read_text())
        return spec

    # -- the controller

    def button_values(self, name: str = "player") -> list[int]:
        """Return each value of the button that the pod has read: 1 is pressed, 0 released.

        The repeats of a key that is held, with the value 2, are left out.
        """
        button = f" {self.model.button} "
        values = (int(line.split()[-1]) for line in self.output(name) if button in line)
        return [value for value in values if value != _REPEAT]

    async def wait_for_button(self, values: list[int], name: str = "player") -> list[str]:
        """Wait until the pod has read exactly these values of the button; return its output."""

        async def read_values() -> list[int]:
            return self.button_values(name)

        expected = f"the values {values} of {self.model.button}"
        await until(expected, read_values, values.__eq__, logs=self.logs, seconds=PRESS_SECONDS)
        return self.output(name)

    async def press(self, name: str = "player") -> list[str]:
        """Press the button once. The pod has to read one press and one release.

        The button is held until the pod has read it, because the relay opens the input nodes of a
        new connection only when udev has processed them, and then forwards the buttons that are
        down.
        """
        before = self.button_values(name)
        await self.controller.press(self.model.button)
        try:
            await self.wait_for_button([*before, 1], name)
        finally:
            await self.controller.release(self.model.button)
        return await self.wait_for_button([*before, 1, 0], name)

    def input_nodes(self) -> list[str]:
        """Return the paths of the controller's input nodes, without the relay's mirrors."""
        return sorted(str(node.path) for node in inputs.of(self.address))

    async def sleep(self) -> Mapping[str, Any]:
        """Let the controller turn itself off, and wait until it is listed as disconnected.

        Return the controller's device in the ResourceSlice.
        """
        await self.controller.sleep()
        # bluetoothd keeps the input nodes of a device that announces itself as a keyboard
        # (bt_uhid_destroy in BlueZ).
        if self.model.input_class == "joystick" and not self.model.announces_keyboard:
            await self._wait_for_input_nodes(False)
        return await self._wait_until_connected(False)

    async def wake(self) -> None:
        """Let the controller reconnect; wait until it is listed as connected and is not tainted."""
        await self.controller.wake()
        await self.controller.wait_usable()
        await self._wait_for_input_nodes(True)
        for node in inputs.of(self.address):
            await asyncio.to_thread(inputs.wait_for_driver, node.path)
        await self._wait_until_connected(True)
        await self.wait_until_published()

    async def _wait_until_connected(self, connected: bool) -> Mapping[str, Any]:
        # Wait for the attribute and not for the taint, because Kubernetes 1.34 drops device taints.
        # The operator writes both together.
        return await self.wait_for_device(
            f"device {self.name} with connected: {connected}",
            lambda device: device.get("attributes", {}).get("connected") == {"bool": connected},
        )

    async def _wait_for_input_nodes(self, exist: bool) -> None:
        async def read_nodes() -> list[str]:
            return await asyncio.to_thread(self.input_nodes)

        expected = f"the controller has {'' if exist else 'no '}input nodes"
        await until(expected, read_nodes, lambda nodes: bool(nodes) == exist, logs=self.logs)

    # -- clean-up

    async def end_pod(self, name: str = "player") -> None:
        """Delete the pod and the claim; wait until no CDI file is left."""
        await self.api.delete(PODS, name, self.namespace)
        await self.wait_until_gone("the pod is deleted", PODS, name, self.namespace)
        await self.end_claim()

    async def end_claim(self, *, stays: str = "") -> None:
        """Delete the claim after its pod has ended, and wait until the CDI files are gone.

        `stays` is the name of a CDI file that may remain.
        """
        await self.api.delete(RESOURCECLAIMS, "pad", self.namespace)
        await self.wait_until_gone("the claim is deleted", RESOURCECLAIMS, "pad", self.namespace)

        async def cdi_files() -> list[str]:
            return [path.name for path in CDI.glob("bluetooth.liken.sh-*") if path.name != stays]

        await until("no CDI file is left", cdi_files, lambda files: not files, logs=self.logs)

    async def unpair(self) -> None:
        """Delete the Peripheral; wait until the Secret and the device are removed too."""
        await self.api.delete(PERIPHERALS, self.name)
        await self.wait_until_gone("the Peripheral is gone", PERIPHERALS, self.name)
        await self.wait_until_gone(
            "the Secret is gone", SECRETS, f"bluetooth-bond-{self.name}", NAMESPACE
        )
        await self.wait_for_device("the device is gone from the slice", lambda device: not device)

    # -- waiting

    async def wait_for(
        self,
        expected: str,
        resource: Resource,
        name: str,
        accept: Callable[[Object], object],
        namespace: str | None = None,
        seconds: float = 120.0,
    ) -> Object:
        """Wait until the object exists and `accept` returns true for it, and return it."""
        (found,) = await self._watch(
            expected, resource, name, lambda found: any(map(accept, found)), namespace, seconds
        )
        return found

    async def wait_until_gone(
        self, expected: str, resource: Resource, name: str, namespace: str | None = None
    ) -> None:
        """Wait until the object does not exist."""
        await self._watch(expected, resource, name, lambda found: not found, namespace)

    async def _watch(
        self,
        expected: str,
        resource: Resource,
        name: str,
        accept: Callable[[list[Object]], object],
        namespace: str | None = None,
        seconds: float = 120.0,
    ) -> list[Object]:
        return await until_objects(
            expected,
            self.api,
            resource,
            accept,
            namespace=namespace,
            selector=("fieldSelector", f"metadata.name={name}"),
            logs=self.logs,
            seconds=seconds,
        )
