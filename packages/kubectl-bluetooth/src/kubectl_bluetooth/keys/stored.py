"""The operator's Secrets and the objects that belong to them, as far as the plugin reads them."""

from __future__ import annotations

import base64
import json
import re
from dataclasses import dataclass, field
from typing import Literal

from ..kubectl import Kubectl, KubectlError, Object
from ..problem import USAGE, Problem
from ..shared.objects import ADAPTERS, GROUP, PERIPHERALS

NAMESPACE = "bluetooth-system"
SECRET_TYPE = f"{GROUP}/bond"
OF_OUR_TYPE = f"--field-selector=type={SECRET_TYPE}"
RADIO, IDENTITY, HELD, KEY = (f"{GROUP}/{it}" for it in ("adapter", "identity", "held", "key"))
BLOCKED, FORMAT, PAIRING, REQUEST = (
    f"{GROUP}/{annotation}" for annotation in ("blocked", "format", "pairing", "request")
)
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
# The first has a copy of a Secret's data. Helm and kubectl would delete an object with the others.
_FOREIGN_MARKS = ("kubectl.kubernetes.io/", "meta.helm.sh/", "applyset.kubernetes.io/")

Role = Literal["bond", "identity", "held", "spec", ""]


@dataclass(frozen=True)
class Objects:
    """What a cluster or a backup has, each by its name."""

    adapters: dict[str, Object] = field(default_factory=dict)
    peripherals: dict[str, Object] = field(default_factory=dict)
    secrets: dict[str, Object] = field(default_factory=dict, repr=False)


def role(name: str) -> Role:
    """What the Secret with this name is for; empty if it is not the operator's."""
    found = _NAME.fullmatch(name)
    word = (found["other"] or found["role"]) if found else ""
    roles: tuple[Role, ...] = ("bond", "identity", "held", "spec")
    return next((known for known in roles if known == word), "")


def address(name: str) -> str:
    """The device or radio in the name of one of the operator's Secrets."""
    found = _NAME.fullmatch(name)
    return found["address"] if found else ""


def marks(item: Object, part: str) -> dict[str, str]:
    """The labels or the annotations of an object."""
    return dict(item["metadata"].get(part) or {})


def portable(item: Object) -> Object:
    """An object without its status and the metadata that belong to one cluster."""
    metadata: Object = {"name": item["metadata"]["name"]}
    for part in ("labels", "annotations"):
        known = marks(item, part).items()
        metadata[part] = {name: text for name, text in known if not name.startswith(_FOREIGN_MARKS)}
    if item["kind"] == "Peripheral":
        # Otherwise its deletion would leave the key, until an operator has seen the radio.
        metadata["finalizers"] = [f"{GROUP}/unpair"]
    members = ("type", "data") if item["kind"] == "Secret" else ("spec",)
    content = {name: item.get(name) or {} for name in members}
    return {"apiVersion": item["apiVersion"], "kind": item["kind"], "metadata": metadata, **content}


def new_secret(name: str, labels: Object, data: Object) -> Object:
    """One of the operator's Secrets, without a namespace. Empty entries of `data` are left out."""
    metadata = {"name": name, **({"labels": labels} if labels else {})}
    return {
        "apiVersion": "v1",
        "kind": "Secret",
        "metadata": {**metadata, "annotations": {FORMAT: "2"}},
        "type": SECRET_TYPE,
        "data": {key: value for key, value in data.items() if value},
    }


def annotated(item: Object, annotations: dict[str, str]) -> Object:
    """A copy with further annotations."""
    metadata = {**item["metadata"], "annotations": marks(item, "annotations") | annotations}
    return {**item, "metadata": metadata}


def is_blocked(peripheral: Object | None, secret: Object | None) -> bool:
    """The Peripheral decides. Without one the Secret does, as it does for the operator."""
    if peripheral is not None:
        return (peripheral.get("spec") or {}).get("trusted") is False
    return secret is not None and marks(secret, "annotations").get(BLOCKED) == "true"


def has_same_key(one: Object, other: Object) -> bool:
    """Whether two Secrets are known to have one key. Each write encrypts it differently."""
    if marks(one, "labels").get(RADIO) != marks(other, "labels").get(RADIO):
        return False
    if KEY in marks(one, "labels") | marks(other, "labels"):
        requests = {marks(secret, "annotations").get(REQUEST) for secret in (one, other)}
        return one["data"] == other["data"] or (len(requests) == 1 and None not in requests)
    return bool(_keys(one) & _keys(other))


def _keys(secret: Object) -> set[bytes]:
    """A device keeps its identity key through all pairings (BlueZ, doc/settings-storage.txt)."""
    data = secret.get("data") or {}
    text = base64.b64decode(data.get("info") or data.get("identity") or "")
    of_pairing = rb"(?m)^(?:\[\w*L(?:ink|ongTerm)Key\][^[]*?^|IdentityResolving)Key=(\w+)"
    return {key.upper() for key in re.findall(of_pairing, text)}


def operator_namespace(kubectl: Kubectl) -> str:
    """That of --namespace, or of the operator's DaemonSet, or the default."""
    if kubectl.namespace:
        return kubectl.namespace
    try:
        found = sorted(item["metadata"]["namespace"] for item in kubectl.items(*OPERATORS))
    except KubectlError as error:
        if error.reason != "Forbidden":
            raise
        return NAMESPACE
    if len(found) > 1:
        raise Problem(f"There are operators in {', '.join(found)}. Add --namespace.", USAGE)
    return found[0] if found else NAMESPACE


def served_kinds(kubectl: Kubectl) -> set[str]:
    """The operator's kinds that the cluster knows."""
    try:
        served = json.loads(kubectl.run("get", f"--raw=/apis/{GROUP}/v1alpha1"))
    except KubectlError as error:
        if error.reason != "NotFound":
            raise
        return set()
    return {f"{resource['name']}.{GROUP}" for resource in served["resources"]}


def read(kubectl: Kubectl, kinds: set[str]) -> Objects:
    """What the cluster has. `kubectl` has the namespace of the Secrets."""
    listed = [kubectl.items(kind) if kind in kinds else [] for kind in (ADAPTERS, PERIPHERALS)]
    listed.append(kubectl.items("secrets", OF_OUR_TYPE))
    return Objects(*({item["metadata"]["name"]: item for item in items} for items in listed))


def put(kubectl: Kubectl, secret: Object, over: Object | None) -> None:
    """Create a Secret, or replace the version `over`, as if its key were paired now.

    Each node then gives its own key of the device up.
    """
    path = f"/api/v1/namespaces/{kubectl.namespace}/secrets?fieldSelector=metadata.name%3Dnone"
    listed = json.loads(kubectl.without_namespace().run("get", f"--raw={path}"))
    new = annotated(secret, {PAIRING: listed["metadata"]["resourceVersion"]})
    if over is None:
        kubectl.create(new)
        return
    new["metadata"]["resourceVersion"] = over["metadata"]["resourceVersion"]
    kubectl.run("replace", "--filename=-", "--validate=false", stdin=json.dumps(new))
