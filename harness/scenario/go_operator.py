"""Create the objects of an installation of liken's Go operator, following its source.

The Go operator itself does not run.
"""

from __future__ import annotations

import base64
import json
from collections.abc import Mapping, Sequence
from pathlib import Path
from typing import Any

from harness.cluster.binaries import build
from harness.cluster.kubectl import Kubectl

GROUP = "bluetooth.liken.sh"
NAMESPACE = "liken-system"
NAME = "bluetooth-operator"
PAIRED_AT = "2026-08-14T19:30:00Z"
ACCOUNT = f"system:serviceaccount:{NAMESPACE}:{NAME}"
_TYPES = {1: "EV_KEY", 2: "EV_REL", 3: "EV_ABS", 4: "EV_MSC", 5: "EV_SW", 0x11: "EV_LED"}
Object = dict[str, Any]


def reader() -> Path:
    """Return the program that reads Peripherals as liken's media-operator does."""
    return build.program(build.SOURCE.with_name("reader"), "reader", ())


def evdev(snapshots: Sequence[Mapping[str, Any]]) -> bytes:
    """Return what the Go operator stores of the input nodes that have these snapshots."""
    axis = ("code", "minimum", "maximum", "fuzz", "flat", "resolution")
    nodes = [
        {
            "name": node["name"],
            "id": dict(zip(("bus", "vendor", "product", "version"), node["id"], strict=True)),
            "properties": node["props"],
            "codes": {
                name: codes
                for type_, name in _TYPES.items()
                if (codes := node["types"].get(str(type_)))
            },
            "axes": [
                dict(zip(axis, (int(code), *values[1:]), strict=True))
                for code, values in node["abs"].items()
            ],
        }
        for node in snapshots
    ]
    present = [{name: value for name, value in node.items() if value} for node in nodes]
    return json.dumps({"version": 1, "nodes": present}).encode()


class GoOperator:
    """A builder of the objects that liken's Go operator keeps for one radio.

    `node` is the node on which the radio was last seen.
    """

    def __init__(self, kubectl: Kubectl, radio: str, node: str) -> None:
        self._kubectl = kubectl
        self._radio = radio
        self._node = node
        self._adapter: Object = {}

    def install(self, **spec: object) -> None:
        """Create the Go operator's CRDs, permissions, DaemonSet, and an Adapter with this spec."""
        kinds = ("Adapter", "Peripheral", "PairingRequest")
        objects = [*map(_crd, kinds), *_workload()]
        self._kubectl(
            "apply",
            "-f",
            "-",
            stdin=json.dumps({"apiVersion": "v1", "kind": "List", "items": objects}),
        )
        crds = (f"crd/{kind.lower()}s.{GROUP}" for kind in kinds)
        self._kubectl("wait", "--for=condition=Established", *crds)
        self.adapter(**spec)

    def adapter(self, **spec: object) -> Object:
        """Create the radio's Adapter as the Go operator would, and return it."""
        metadata = {"name": self._radio, "finalizers": [f"{GROUP}/radio-present"]}
        status = {
            "address": _colons(self._radio),
            "node": self._node,
            "powered": True,
            "btmon": False,
        }
        self._adapter = self._create("Adapter", metadata, spec, status)
        return self._adapter

    def peripheral(self, device: str, alias: str = "") -> Object:
        """Create a Peripheral that was connected, with a battery."""
        metadata = {
            "name": device,
            "labels": {f"{GROUP}/adapter": self._radio},
            "finalizers": [f"{GROUP}/unpair"],
            "ownerReferences": [_reference(self._adapter)],
        }
        link = {"type": "Connected", "status": "True", "reason": "LinkUp", "message": "It is up."}
        status = {
            "address": _colons(device),
            "name": "Reported",
            "icon": "input-gaming",
            "adapter": _colons(self._radio),
            "node": self._node,
            "bond": dict.fromkeys(("held", "paired", "bonded", "trusted", "connected"), True)
            | {"secret": f"{NAMESPACE}/bluetooth-bond-{device}", "pairedAt": PAIRED_AT},
            "battery": {"percentage": 61, "source": "HID", "charging": True},
            "conditions": [link | {"lastTransitionTime": PAIRED_AT}],
        }
        return self._create("Peripheral", metadata, {"trusted": True, "alias": alias}, status)

    def secret(self, name: str, files: Mapping[str, bytes], owner: Object | None = None) -> None:
        """Create a Secret of the Go operator with these files.

        It is the radio's identity Secret if `files` contains "identity", and a bond Secret
        otherwise.
        """
        label, owner = ("identity", self._adapter) if "identity" in files else ("adapter", owner)
        metadata = {
            "name": name,
            "namespace": NAMESPACE,
            "labels": {"app.kubernetes.io/name": NAME, f"{GROUP}/{label}": self._radio},
            "ownerReferences": [_reference(owner)] if owner else [],
        }
        data = {key: base64.b64encode(value).decode() for key, value in files.items()}
        secret = {"apiVersion": "v1", "kind": "Secret", "metadata": metadata, "data": data}
        self._kubectl("create", "-f", "-", stdin=json.dumps(secret))

    def uninstall(self) -> None:
        """Delete the Go operator's Secrets, DaemonSet and permissions."""
        self._kubectl("delete", "secrets,daemonsets", "--all", "-n", NAMESPACE)
        self._kubectl("delete", "clusterroles,clusterrolebindings", NAME, "--ignore-not-found")

    def _create(self, kind: str, metadata: Object, spec: Object, status: Object) -> Object:
        body = {"apiVersion": f"{GROUP}/v1alpha1", "kind": kind, "metadata": metadata, "spec": spec}
        self._kubectl("create", "-f", "-", stdin=json.dumps(body))
        patch = ("--subresource=status", "--type=merge", "-p", json.dumps({"status": status}))
        target = f"{kind.lower()}s.{GROUP}/{metadata['name']}"
        created: Object = json.loads(self._kubectl("patch", target, *patch, "-o", "json"))
        return created


def _colons(name: str) -> str:
    return name.upper().replace("-", ":")


def _reference(owner: Object) -> Object:
    names = {key: owner["metadata"][key] for key in ("name", "uid")}
    return {"apiVersion": owner["apiVersion"], "kind": owner["kind"], **names}


def _crd(kind: str) -> Object:
    anything = {"type": "object", "x-kubernetes-preserve-unknown-fields": True}
    schema = {"type": "object", "properties": {"spec": anything, "status": anything}}
    version = {"name": "v1alpha1", "served": True, "storage": True, "subresources": {"status": {}}}
    return {
        "apiVersion": "apiextensions.k8s.io/v1",
        "kind": "CustomResourceDefinition",
        "metadata": {"name": f"{kind.lower()}s.{GROUP}"},
        "spec": {
            "group": GROUP,
            "scope": "Namespaced" if kind == "PairingRequest" else "Cluster",
            "names": {"kind": kind, "plural": f"{kind.lower()}s"},
            "versions": [version | {"schema": {"openAPIV3Schema": schema}}],
        },
    }


def _workload() -> list[Object]:
    rbac = "rbac.authorization.k8s.io"
    pod = {"app": NAME}
    own = {"name": NAME, "namespace": NAMESPACE}
    rules = [
        {
            "apiGroups": [GROUP],
            "resources": ["adapters", "peripherals"],
            "verbs": ["list", "update"],
        },
        {"apiGroups": [GROUP], "resources": ["adapters/status"], "verbs": ["get", "update"]},
        {"apiGroups": [""], "resources": ["secrets"], "verbs": ["get", "list", "create", "update"]},
    ]
    container = {"name": "operator", "image": "localhost/pause:1", "imagePullPolicy": "Never"}
    template = {"containers": [container], "terminationGracePeriodSeconds": 1}
    return [
        {"apiVersion": "v1", "kind": "Namespace", "metadata": {"name": NAMESPACE}},
        {
            "apiVersion": f"{rbac}/v1",
            "kind": "ClusterRole",
            "metadata": {"name": NAME},
            "rules": rules,
        },
        {
            "apiVersion": f"{rbac}/v1",
            "kind": "ClusterRoleBinding",
            "metadata": {"name": NAME},
            "roleRef": {"apiGroup": rbac, "kind": "ClusterRole", "name": NAME},
            "subjects": [{"kind": "ServiceAccount", **own}],
        },
        {
            "apiVersion": "apps/v1",
            "kind": "DaemonSet",
            "metadata": own,
            "spec": {
                "selector": {"matchLabels": pod},
                "template": {"metadata": {"labels": pod}, "spec": template},
            },
        },
    ]
