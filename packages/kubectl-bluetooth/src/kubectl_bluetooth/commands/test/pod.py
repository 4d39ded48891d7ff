"""Creates and deletes the temporary pod and the claim of `kubectl bluetooth test`."""

from __future__ import annotations

import secrets
import time
from collections.abc import Iterator
from contextlib import contextmanager, suppress
from importlib.resources import files

from ...cluster.kubectl import Kubectl, KubectlError, Object
from ...model.claims import printed_claim, single_claim
from ...model.claims.hidraw_parameters import HIDRAW, fitted
from ...model.claims.selection import Selection
from ...model.kinds.conditions import Condition
from ...model.kinds.peripherals import Peripheral
from ...model.text import readable
from ...problem import UNFINISHED, Problem

# The seconds after which the pod ends by itself. That frees the controller if the plugin is killed.
_LIFETIME = 1800
# The program of a pod that only waits for `kubectl exec`. Process 1 ignores unhandled signals.
_WAIT = "import signal, sys; signal.signal(signal.SIGTERM, lambda *_: sys.exit()); signal.pause()"
# The probe is in a variable, because the command of `kubectl exec` becomes part of a URL.
_PROBE = ("python3", "-uc", "import os; exec(os.environ['PROBE'])")


def operator_image(kubectl: Kubectl, node: str) -> str:
    """Return the image that the operator runs on a node, so that the test needs no download.

    Raises Problem if the user may not list the operator's pods, or if there is not exactly one such
    image.
    """
    selectors = (
        "-l=app.kubernetes.io/name=bluetooth-operator",
        f"--field-selector=spec.nodeName={node}",
    )
    try:
        pods = kubectl.without_namespace().items("pods", "--all-namespaces", *selectors)
    except KubectlError as error:
        if error.reason != "Forbidden":
            raise
        raise Problem(
            "You may not list the operator's pods. Name its image with --image."
        ) from None
    images = {
        container["image"]
        for pod in pods
        if pod["spec"].get("hostNetwork")  # any user can give a pod that label
        for container in (*pod["spec"].get("initContainers", ()), *pod["spec"]["containers"])
        if container["name"] == "operator"
    }
    if len(images) != 1:
        advice = 'Run "kubectl bluetooth doctor", or name its image with --image.'
        raise Problem(f"Node {node} does not have exactly one operator. {advice}", UNFINISHED)
    return str(images.pop())


def probe_command(hidraw: bool) -> list[str]:
    """Return the command that runs probe.py in the test's pod."""
    return [*_PROBE, "--hidraw"] if hidraw else [*_PROBE]


def manifest(name: str, image: str, hidraw: bool = False, *, uses_log: bool = False) -> Object:
    """Return the manifest of the pod that reads a controller's input for `kubectl bluetooth test`.

    The pod gets the controller from the ResourceClaim that is also called `name`. It waits for
    `kubectl exec`, because log collectors would keep what a person types. With `uses_log`, it runs
    probe.py itself, which then hides the keys. With `hidraw`, it also reads the hidraw device.

    The pod meets the Pod Security Standard `restricted`.
    """
    amounts = {"requests": {"cpu": "10m", "memory": "32Mi"}, "limits": {"memory": "64Mi"}}
    logging = [*probe_command(hidraw), "--hide-keys"]
    container = {
        "name": "test",
        "image": image,
        "imagePullPolicy": "IfNotPresent",
        "command": logging if uses_log else ["python3", "-c", _WAIT],
        "env": [{"name": "PROBE", "value": (files(__package__) / "probe.py").read_text()}],
        "resources": {"claims": [{"name": "controller"}], **amounts},
        "securityContext": {
            "runAsNonRoot": True,
            "runAsUser": 65532,
            "allowPrivilegeEscalation": False,
            "readOnlyRootFilesystem": True,
            "capabilities": {"drop": ["ALL"]},
            "seccompProfile": {"type": "RuntimeDefault"},
        },
    }
    spec = {
        "restartPolicy": "Never",
        "activeDeadlineSeconds": _LIFETIME,
        "terminationGracePeriodSeconds": 2,
        "automountServiceAccountToken": False,
        # The pod must run on the radio's node, even if that is tainted, for example for a kiosk.
        "tolerations": [{"operator": "Exists"}],
        "resourceClaims": [{"name": "controller", "resourceClaimName": name}],
        "containers": [container],
    }
    return {"apiVersion": "v1", "kind": "Pod", "metadata": {"name": name}, "spec": spec}


@contextmanager
def created(
    kubectl: Kubectl,
    device: Peripheral,
    image: str,
    device_class: str,
    hidraw: bool = False,
    *,
    uses_log: bool = False,
) -> Iterator[str]:
    """Create the test's claim and pod, yield their common name, and delete both afterwards."""
    name = f"bluetooth-test-{secrets.token_hex(3)}"
    wanted = _claim(name, device, device_class, hidraw)
    try:
        kubectl.create(wanted)
        kubectl.create(manifest(name, image, hidraw, uses_log=uses_log))
        yield name
    except BaseException:
        with suppress(KubectlError):  # the original error is more useful
            _delete(kubectl, name)
        raise
    _delete(kubectl, name)


def _claim(name: str, device: Peripheral, device_class: str, hidraw: bool) -> Object:
    """Return the test's claim, which has no preset: it gets all input except the motion sensors."""
    inputs = [kind for kind in device.inputs if kind != "accelerometer"]
    given = {"inputs": inputs, "feedback": ["rumble"], "discovery": [HIDRAW] if hidraw else []}
    devices = printed_claim.for_device(device, Selection(device_class=device_class))
    parameters = {key: value for key, value in given.items() if value}
    devices["config"][0]["opaque"]["parameters"] = fitted(parameters)
    return single_claim.with_devices(devices, name, template=False, namespace="")


def _delete(kubectl: Kubectl, name: str) -> None:
    """Delete the test's pod and claim, and wait, so that the next command finds the device free."""
    kubectl.run("delete", "pod,resourceclaim", name, "--ignore-not-found", "--timeout=90s")


def allows_exec(kubectl: Kubectl, name: str) -> bool:
    """Return whether `kubectl exec` works in a pod. RBAC or an admission policy can forbid it."""
    try:
        kubectl.run("exec", name, "--", "python3", "-c", "pass")
    except KubectlError:
        return False
    return True


def wait_for_start(kubectl: Kubectl, name: str, seconds: float) -> None:
    """Wait until a pod is no longer Pending.

    Raises Problem with the scheduler's message and the pod's warnings if that takes more than
    `seconds`, or if the pod is deleted.
    """
    end = time.monotonic() + seconds
    pod = Object()
    for event in kubectl.watch("pods", name, tick=1.0):
        pod = event.object if event and event.object else pod
        if pod.get("status", {}).get("phase", "Pending") != "Pending":
            return
        if time.monotonic() > end or (event and event.type == "DELETED"):
            break
    reasons = [Condition.of(pod, "PodScheduled").message]
    with suppress(KubectlError):
        selector = f"--field-selector=involvedObject.name={name},type=Warning"
        reasons += [
            readable(warning.get("message", "")) for warning in kubectl.items("events", selector)
        ]
    why = " ".join(dict.fromkeys(filter(None, reasons))) or 'Run "kubectl bluetooth doctor".'
    raise Problem(f"The test's pod has not started. {why}", UNFINISHED)
