"""What is left to do to take an installation of the Go operator over.

The steps are derived from the cluster, so a run that was interrupted continues where it was. Their
order keeps every key at each instant: no Secret has an owner any more before anything else changes.
The finalizer of an Adapter goes last, because the operator leaves its radio alone until then.
"""

from __future__ import annotations

import json
from collections.abc import Iterator, Sequence
from dataclasses import dataclass

from ..kubectl import Object
from ..shared.objects import ADAPTERS, GROUP, PERIPHERALS
from ..shared.text import readable
from . import go_operator
from .go_secrets import Copy, copies

# Older versions of the Go operator have this kind instead of Peripheral.
PAIRINGS = f"pairings.{GROUP}"
# On a Secret of the Go operator, so that a later run does not bring back what was unpaired since.
COPIED = f"{GROUP}/copied"


@dataclass(frozen=True)
class Found:
    """The objects in the cluster. `stored` are the names of the operator's own Secrets."""

    namespace: str
    has_namespace: bool = True
    stored: frozenset[str] = frozenset()
    secrets: Sequence[Object] = ()
    daemonsets: Sequence[Object] = ()
    adapters: Sequence[Object] = ()
    peripherals: Sequence[Object] = ()
    pairings: Sequence[Object] = ()


@dataclass(frozen=True)
class Step:
    """One write: what it does, and the arguments and the input of kubectl."""

    text: str
    arguments: tuple[str, ...]
    stdin: str = ""


def stops(found: Found) -> Iterator[Step]:
    """The steps that end the Go operator, which would undo the others."""
    patch = {"spec": {"template": {"spec": {"nodeSelector": {go_operator.STOPPED: "true"}}}}}
    for item in found.daemonsets:
        if not go_operator.is_stopped(item):
            yield _patch(f"Stop the Go operator, DaemonSet {_key(item)}", "daemonsets", item, patch)


def steps(found: Found) -> Iterator[Step]:
    """All other steps, in order."""
    for secret in found.secrets:
        yield from _without_owners("secrets", secret)
    missing = [copy for copy in copies(found.secrets) if _is_missing(found, copy)]
    if missing and not found.has_namespace:
        yield Step(
            f"Create the namespace {found.namespace}", ("create", "namespace", found.namespace)
        )
    yield from (_create(found.namespace, copy) for copy in missing)
    for secret in found.secrets:
        if not _is_copied(secret):
            patch = {"metadata": {"annotations": {COPIED: found.namespace}}}
            yield _patch(f"Mark Secret {_key(secret)} as copied", "secrets", secret, patch)
    for peripheral in found.peripherals:
        yield from _time_of_pairing(peripheral)
        yield from _without_owners(PERIPHERALS, peripheral)
    for pairing in found.pairings:
        yield from _without_finalizer(PAIRINGS, pairing, f"{GROUP}/unpair")
    for adapter in found.adapters:
        yield from _without_finalizer(ADAPTERS, adapter, go_operator.FINALIZER)


def notes(found: Found) -> Iterator[str]:
    """What the steps cannot take over."""
    privacy = {_key(item): item.get("spec", {}).get("privacy") for item in found.adapters}
    for copy in copies(found.secrets):
        if copy.name in found.stored and not _is_copied(copy.source):
            yield f"Secret {found.namespace}/{copy.name} exists already, and stays as it is."
        elif copy.device and "nodes.json" not in copy.secret["data"]:
            yield f"The input classes of {copy.device} are known after it has connected once."
        elif not copy.device and not privacy.get(copy.adapter):
            yield f"Adapter {copy.adapter} has an identity key, but no spec.privacy. Was it on?"
    with_keys = {copy.device for copy in copies(found.secrets)}
    for item in (*filter(go_operator.owners, found.peripherals), *found.pairings):
        if _key(item) not in with_keys:
            yield f"No Secret has the key of {_key(item)}. Pair it again."
        elif "deletionTimestamp" in item["metadata"]:
            yield f"{item['kind']} {_key(item)} was deleted, so its device will be unpaired."
    for pairing in found.pairings:
        if alias := pairing.get("spec", {}).get("alias"):
            yield f"Give Peripheral {_key(pairing)} its alias again: {readable(alias)}"


def _is_missing(found: Found, copy: Copy) -> bool:
    if copy.name in found.stored:
        return False
    has_radio = copy.adapter in map(_key, found.adapters)
    is_listed = not copy.device or copy.device in map(_key, (*found.peripherals, *found.pairings))
    return not (_is_copied(copy.source) and has_radio and not is_listed)


def _is_copied(secret: Object) -> bool:
    return COPIED in secret["metadata"].get("annotations", {})


def _create(namespace: str, copy: Copy) -> Step:
    """As the operator's field manager, so that its next write can remove an entry.

    An apply with the resource version 1 only creates, because no object has that version.
    """
    metadata = {**copy.secret["metadata"], "namespace": namespace, "resourceVersion": "1"}
    what = f"the key of {copy.device}" if copy.device else f"the identity key of {copy.adapter}"
    return Step(
        f"Copy {what} to Secret {namespace}/{copy.name}",
        ("apply", "--server-side", "--field-manager=bluetooth-operator", "--filename=-"),
        json.dumps({**copy.secret, "metadata": metadata}),
    )


def _time_of_pairing(peripheral: Object) -> Iterator[Step]:
    """The CRD of 0.1.0 hides status.bond, whose time is that of the object's creation."""
    status = peripheral.get("status", {})
    if go_operator.owners(peripheral) and not (status.get("pairedAt") or "bond" in status):
        patch = {"status": {"pairedAt": peripheral["metadata"]["creationTimestamp"]}}
        text = f"Keep the time at which {_key(peripheral)} was paired"
        yield _patch(text, PERIPHERALS, peripheral, patch, "--subresource=status")


def _without_owners(kind: str, item: Object) -> Iterator[Step]:
    if owners := go_operator.owners(item):
        others = [owner for owner in item["metadata"]["ownerReferences"] if owner not in owners]
        text = f"Let {item['kind']} {_key(item)} outlive its {owners[0]['kind']}"
        yield _patch(text, kind, item, {"metadata": {"ownerReferences": others}})


def _without_finalizer(kind: str, item: Object, finalizer: str) -> Iterator[Step]:
    finalizers = item["metadata"].get("finalizers", [])
    if finalizer in finalizers:
        # By its position, so that a finalizer which the operator adds meanwhile stays.
        path = f"/metadata/finalizers/{finalizers.index(finalizer)}"
        patch = [{"op": "test", "path": path, "value": finalizer}, {"op": "remove", "path": path}]
        text = f"Remove the Go operator's finalizer from {item['kind']} {_key(item)}"
        yield _patch(text, kind, item, patch)


def _patch(text: str, kind: str, item: Object, patch: Object | list[Object], *options: str) -> Step:
    metadata = item["metadata"]
    type_ = "json" if isinstance(patch, list) else "merge"
    where = [f"--namespace={metadata['namespace']}"] if "namespace" in metadata else []
    command = ("patch", kind, metadata["name"], f"--type={type_}", f"--patch={json.dumps(patch)}")
    return Step(text, (*command, *where, *options))


def _key(item: Object) -> str:
    metadata = item["metadata"]
    return "/".join(filter(None, (metadata.get("namespace"), metadata["name"])))
