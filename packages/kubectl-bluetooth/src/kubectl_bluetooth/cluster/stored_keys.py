"""Reads and writes the Secrets in which the operator stores Bluetooth keys.

The name of a Secret says what it stores. `bluetooth-bond-ADDRESS` stores the bond of a device, and
`bluetooth-identity-ADDRESS` stores the identity key of a radio. With the suffix `-held-HASH`, the
Secret stores a held key, which waits for a user's decision. With the suffix `-spec`, it stores a
Peripheral or an Adapter that the operator has yet to create.

The module also reads the Adapters and Peripherals, because a backup contains them too.
"""

from __future__ import annotations

import base64
import json
import re
import shlex
from dataclasses import dataclass, field
from typing import Literal

from ..model.devices.ownership import RESERVED_FOR
from ..model.kinds.adapters import ADAPTERS
from ..model.kinds.peripherals import DISCONNECT, PERIPHERALS, PLAYER, Peripheral
from ..model.names import GROUP
from .kubectl import Kubectl, KubectlError, Object

NAMESPACE = "bluetooth-system"
SECRET_TYPE = f"{GROUP}/bond"
OF_OUR_TYPE = f"--field-selector=type={SECRET_TYPE}"
# The labels of a Secret. RADIO (on a bond), IDENTITY (on an identity key) and HELD (on a held key)
# name the radio. KEY is only on an encrypted Secret, and names the encryption key.
RADIO, IDENTITY, HELD, KEY = (
    f"{GROUP}/{label}" for label in ("adapter", "identity", "held", "key")
)
# The annotations of a Secret: whether the device is blocked, the version of the Secret's format,
# the resource version that orders the pairings, and the PairingRequest that made the key.
BLOCKED, FORMAT, PAIRING, REQUEST = (
    f"{GROUP}/{annotation}" for annotation in ("blocked", "format", "pairing", "request")
)
# The annotations of a Secret that repeat `spec.sharedWithNode` and `spec.reservedFor`.
SHARED = f"{GROUP}/shared-with-node"
RESERVED = f"{GROUP}/reserved-for"
# The annotation with the time of a device's first pairing, which decides the order of the players.
FIRST_PAIRED = f"{GROUP}/first-paired-at"
# The arguments of `kubectl get` that list the operator's DaemonSets.
OPERATORS = (
    "daemonsets",
    "--all-namespaces",
    f"--selector=app.kubernetes.io/part-of={GROUP}",
    "--field-selector=metadata.name=bluetooth-operator",
)
_NAME = re.compile(
    "bluetooth-(?P<role>bond|identity)-(?P<address>(?:[0-9a-f]{2}-){5}[0-9a-f]{2})"
    "(?:-(?P<other>spec$|held(?=-[0-9a-f]+$)).*)?"
)
# The prefixes of labels and annotations that must not be copied. An annotation with the first
# prefix can contain a copy of a Secret's data. Helm and kubectl would delete an object that is
# marked with the other two.
_FOREIGN_MARKS = ("kubectl.kubernetes.io/", "meta.helm.sh/", "applyset.kubernetes.io/")
# The annotation of an Adapter or a Peripheral with the backup that was last restored into it.
RESTORED = f"{GROUP}/restored"
# DISCONNECT and PLAYER ask the operator to do something once. A restore must not ask again.
_NOT_COPIED = (DISCONNECT, PLAYER, RESTORED)

Role = Literal["bond", "identity", "held", "spec", ""]


@dataclass(frozen=True)
class Objects:
    """The Adapters, Peripherals and key Secrets of a cluster or a backup, each indexed by name."""

    adapters: dict[str, Object] = field(default_factory=dict)
    peripherals: dict[str, Object] = field(default_factory=dict)
    secrets: dict[str, Object] = field(default_factory=dict, repr=False)


def role(name: str) -> Role:
    """Return what a Secret of the operator stores, judging by the Secret's name.

    The result is "bond" for the keys of a device, "identity" for the identity key of a radio,
    "held" for a key that is not used until a user adopts it, and "spec" for an Adapter or a
    Peripheral that the operator has yet to create. It is empty for any other name.
    """
    found = _NAME.fullmatch(name)
    word = (found["other"] or found["role"]) if found else ""
    roles: tuple[Role, ...] = ("bond", "identity", "held", "spec")
    return next((known for known in roles if known == word), "")


def address(name: str) -> str:
    """Return the address of the device or radio in a Secret's name, such as a0-ab-51-33-b7-12.

    The result is empty if the operator does not use such a name.
    """
    found = _NAME.fullmatch(name)
    return found["address"] if found else ""


def marks(item: Object, part: str) -> dict[str, str]:
    """Return a copy of an object's labels or annotations. `part` is "labels" or "annotations"."""
    return dict(item["metadata"].get(part) or {})


def portable(item: Object) -> Object:
    """Return a copy of a Secret, Adapter or Peripheral that can be created in any cluster.

    The copy keeps the name, the labels, the annotations, and the spec or the type and data. It
    lacks the status, all other metadata, requests to the operator, and the labels and annotations
    of Helm and kubectl. A Peripheral gets the operator's finalizer.
    """
    metadata: Object = {"name": item["metadata"]["name"]}
    for part in ("labels", "annotations"):
        known = [
            (name, text) for name, text in marks(item, part).items() if name not in _NOT_COPIED
        ]
        metadata[part] = {name: text for name, text in known if not name.startswith(_FOREIGN_MARKS)}
    if item["kind"] == "Peripheral":
        # The operator adds the finalizer only once it has seen the radio. Without the finalizer,
        # deleting the Peripheral before then would leave the key behind.
        metadata["finalizers"] = [f"{GROUP}/unpair"]
    members = ("type", "data") if item["kind"] == "Secret" else ("spec",)
    content = {name: item.get(name) or {} for name in members}
    return {"apiVersion": item["apiVersion"], "kind": item["kind"], "metadata": metadata, **content}


def new_secret(name: str, labels: Object, data: Object) -> Object:
    """Return the manifest of a Secret with the operator's type and format, without a namespace.

    The values of `data` are already encoded in base64. Empty values are left out.
    """
    metadata = {"name": name, **({"labels": labels} if labels else {})}
    return {
        "apiVersion": "v1",
        "kind": "Secret",
        "metadata": {**metadata, "annotations": {FORMAT: "2"}},
        "type": SECRET_TYPE,
        "data": {key: value for key, value in data.items() if value},
    }


def annotated(item: Object, annotations: dict[str, str]) -> Object:
    """Return a copy of an object with these annotations added or overwritten."""
    metadata = {**item["metadata"], "annotations": marks(item, "annotations") | annotations}
    return {**item, "metadata": metadata}


def restrictions(peripheral: Object | None, secret: Object | None) -> Object:
    """Return the fields of a device's spec that block it, share it with the node, or reserve it.

    Fields with their default value are left out. If the Peripheral exists, it decides. Otherwise
    the annotations of the bond's Secret decide. The operator follows the same rule.
    """
    annotations = marks(secret, "annotations") if secret else {}
    spec: Object = {
        "trusted": not (secret and _records_block(secret)),
        "sharedWithNode": annotations.get(SHARED) == "true",
        RESERVED_FOR: annotations.get(RESERVED),
    }
    if peripheral is not None:
        spec = peripheral.get("spec") or {}
    block: Object = {"trusted": False} if spec.get("trusted") is False else {}
    return block | {name: spec[name] for name in ("sharedWithNode", RESERVED_FOR) if spec.get(name)}


def _records_block(secret: Object) -> bool:
    """Return whether a bond's Secret says that its device is blocked."""
    if (mark := marks(secret, "annotations").get(BLOCKED)) is not None:
        return mark == "true"
    # In a Secret without the annotation, only bluetoothd's own file shows the block.
    try:
        return b"\nBlocked=true" in base64.b64decode((secret.get("data") or {}).get("info") or "")
    except ValueError:
        return False


def advice_to_unblock(device: str, peripherals: dict[str, Object]) -> str:
    """Return the advice to unblock a device, by its name if that is unique among `peripherals`."""
    # An alias in a backup can have any type.
    named = Peripheral.parse_all(
        item | {"spec": {"alias": str(item.get("spec", {}).get("alias") or "")}}
        for item in peripherals.values()
    )
    names = {known.name: known.label for known in named if known.argument == known.label}
    argument = shlex.quote(names.get(device, device))
    return f"To use it, run:\n    kubectl bluetooth unblock {argument}"


def is_blocked(peripheral: Object | None, secret: Object | None) -> bool:
    """Return whether a device is blocked, given its Peripheral and the Secret of its bond."""
    return "trusted" in restrictions(peripheral, secret)


def with_arriving_key(new: Object, peripheral: Object | None, present: Object | None) -> Object:
    """Return a device's `restrictions` after the Secret `new` was restored or adopted.

    The block of that Secret always applies. Its sharing and its reservation apply only if the
    device has no Peripheral, in which a user could have ended them. `present` is the device's
    Secret in the cluster.
    """
    arriving = restrictions(None, new)
    if peripheral is not None:
        arriving = {"trusted": False} if is_blocked(None, new) else {}
    return arriving | restrictions(peripheral, present)


def restriction_patch(secret: Object, spec: Object) -> Object:
    """Return a merge patch that makes a bond's Secret repeat the `restrictions` in a spec."""
    annotations = {
        SHARED: "true" if spec.get("sharedWithNode") else None,
        RESERVED: spec.get(RESERVED_FOR) or None,
    }
    # A missing annotation does not become "false", because an encrypted file may show a block.
    if (blocks := spec.get("trusted") is False) != is_blocked(None, secret):
        annotations[BLOCKED] = str(blocks).lower()
    metadata = {"name": secret["metadata"]["name"], "annotations": annotations}
    return {"kind": "Secret", "metadata": metadata}


def restricted(secret: Object, spec: Object) -> Object:
    """Return a copy of a bond's Secret that repeats the `restrictions` in a spec."""
    patch = restriction_patch(secret, spec)["metadata"]["annotations"]
    patched: Object = marks(secret, "annotations") | patch
    annotations = {name: text for name, text in patched.items() if text is not None}
    return {**secret, "metadata": {**secret["metadata"], "annotations": annotations}}


def served_kinds(kubectl: Kubectl) -> set[str]:
    """Return the operator's resources that the API server serves; empty if no CRD is installed.

    Each name includes the API group, as in `adapters.bluetooth.liken.sh`.
    """
    try:
        served = json.loads(kubectl.run("get", f"--raw=/apis/{GROUP}/v1alpha1"))
    except KubectlError as error:
        if error.reason != "NotFound":
            raise
        return set()
    return {f"{resource['name']}.{GROUP}" for resource in served["resources"]}


def read(kubectl: Kubectl, kinds: set[str]) -> Objects:
    """Read the Adapters, the Peripherals and the operator's Secrets from the cluster.

    `kubectl` must be set to the namespace of the Secrets. Adapters and Peripherals are read only if
    their resource is in `kinds`.
    """
    listed = [kubectl.items(kind) if kind in kinds else [] for kind in (ADAPTERS, PERIPHERALS)]
    listed.append(kubectl.items("secrets", OF_OUR_TYPE))
    return Objects(*({item["metadata"]["name"]: item for item in items} for items in listed))


def put(kubectl: Kubectl, secret: Object, over: Object | None) -> None:
    """Write the Secret of a key so that the nodes treat the key as the latest pairing.

    The Secret is annotated with the API server's current resource version, which orders the
    pairings. Each node then gives up its own key of the device.

    `over` is the existing Secret to replace, or None to create the Secret. The replacement fails if
    the existing Secret has changed since it was read.
    """
    path = f"/api/v1/namespaces/{kubectl.namespace}/secrets?fieldSelector=metadata.name%3Dnone"
    listed = json.loads(kubectl.without_namespace().run("get", f"--raw={path}"))
    new = annotated(secret, {PAIRING: listed["metadata"]["resourceVersion"]})
    if over is None:
        kubectl.create(new)
        return
    new["metadata"]["resourceVersion"] = over["metadata"]["resourceVersion"]
    kubectl.run("replace", "--filename=-", "--validate=false", stdin=json.dumps(new))
