"""Plans the steps that remain to take over an installation of liken's Go operator.

The steps are derived from the cluster's current objects, so an interrupted run continues where it
stopped. Their order ensures that no key is lost at any point. The owner references of the Secrets
are removed before any other object changes, so that Kubernetes cannot delete a Secret together with
its owner. The Go operator's finalizer is removed from the Adapters last, because this operator
leaves a radio alone until then.
"""

from __future__ import annotations

import json
from collections.abc import Iterator, Sequence
from dataclasses import dataclass

from ...cluster.kubectl import Object
from ...model.installation import go_operator
from ...model.kinds.adapters import ADAPTERS
from ...model.kinds.peripherals import PERIPHERALS
from ...model.names import GROUP
from ...model.text import readable
from .go_secrets import Copy, copies

# Older versions of the Go operator use this kind instead of Peripheral.
PAIRINGS = f"pairings.{GROUP}"
# This annotation marks a Secret of the Go operator as copied, so that a later run does not bring
# back a device that has been unpaired since.
COPIED = f"{GROUP}/copied"


@dataclass(frozen=True)
class Found:
    """The objects in the cluster from which a migration from liken's Go operator is planned."""

    # The namespace that gets the new Secrets.
    namespace: str
    # Whether `namespace` exists.
    has_namespace: bool = True
    # The names of this operator's Secrets that already exist in `namespace`.
    stored: frozenset[str] = frozenset()
    # The Go operator's Secrets.
    secrets: Sequence[Object] = ()
    # The Go operator's DaemonSets.
    daemonsets: Sequence[Object] = ()
    adapters: Sequence[Object] = ()
    peripherals: Sequence[Object] = ()
    pairings: Sequence[Object] = ()


@dataclass(frozen=True)
class Step:
    """One write of a migration: its description, and the arguments and stdin for kubectl."""

    text: str
    arguments: tuple[str, ...]
    stdin: str = ""


def stops(found: Found) -> Iterator[Step]:
    """Yield a step that stops each DaemonSet of the Go operator that has not been stopped yet.

    These steps have to run first, because the Go operator would undo the other steps.
    """
    patch = {"spec": {"template": {"spec": {"nodeSelector": {go_operator.STOPPED: "true"}}}}}
    for item in found.daemonsets:
        if not go_operator.is_stopped(item):
            yield _patch(f"Stop the Go operator, DaemonSet {_key(item)}", "daemonsets", item, patch)


def steps(found: Found) -> Iterator[Step]:
    """Yield, in order, the remaining steps of the migration after the Go operator has stopped.

    They remove owner references, copy the keys into new Secrets, keep the times of the pairings,
    and remove the Go operator's finalizers.
    """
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
    """Yield a sentence for each thing that the user should know or do by hand after a migration.

    Examples are a device without a key, which has to be paired again, an alias that is not carried
    over, and an existing Secret that is not overwritten.
    """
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
    """Return whether the migration still has to create the Secret for a key of the Go operator.

    It is not created if it exists, or if its device was unpaired after an earlier run. The latter
    is assumed if the source is marked as copied and the Adapter exists, but the device has neither
    a Peripheral nor a Pairing.
    """
    if copy.name in found.stored:
        return False
    has_radio = copy.adapter in map(_key, found.adapters)
    is_listed = not copy.device or copy.device in map(_key, (*found.peripherals, *found.pairings))
    return not (_is_copied(copy.source) and has_radio and not is_listed)


def _is_copied(secret: Object) -> bool:
    return COPIED in secret["metadata"].get("annotations", {})


def _create(namespace: str, copy: Copy) -> Step:
    """Return the step that creates the new Secret of a key, and never overwrites a Secret.

    The step is a server-side apply as the operator's field manager, so that the operator's next
    write can remove an entry. An apply with the resource version 1 can only create, because no
    object has that version.
    """
    metadata = {**copy.secret["metadata"], "namespace": namespace, "resourceVersion": "1"}
    what = f"the key of {copy.device}" if copy.device else f"the identity key of {copy.adapter}"
    return Step(
        f"Copy {what} to Secret {namespace}/{copy.name}",
        ("apply", "--server-side", "--field-manager=bluetooth-operator", "--filename=-"),
        json.dumps({**copy.secret, "metadata": metadata}),
    )


def _time_of_pairing(peripheral: Object) -> Iterator[Step]:
    """Yield a step that sets `status.pairedAt` of a Go operator's Peripheral, if it lacks a time.

    The Go operator stores the time of the pairing in `status.bond`, which a CRD without that field
    drops. That time equals the creation time of the Peripheral, so the step uses the latter.
    """
    status = peripheral.get("status", {})
    if go_operator.owners(peripheral) and not (status.get("pairedAt") or "bond" in status):
        patch = {"status": {"pairedAt": peripheral["metadata"]["creationTimestamp"]}}
        text = f"Keep the time at which {_key(peripheral)} was paired"
        yield _patch(text, PERIPHERALS, peripheral, patch, "--subresource=status")


def _without_owners(kind: str, item: Object) -> Iterator[Step]:
    """Yield a step that removes any owner references to Adapters and Peripherals from `item`."""
    if owners := go_operator.owners(item):
        others = [owner for owner in item["metadata"]["ownerReferences"] if owner not in owners]
        text = f"Let {item['kind']} {_key(item)} outlive its {owners[0]['kind']}"
        yield _patch(text, kind, item, {"metadata": {"ownerReferences": others}})


def _without_finalizer(kind: str, item: Object, finalizer: str) -> Iterator[Step]:
    """Yield a step that removes a finalizer from an object, if the object carries it."""
    finalizers = item["metadata"].get("finalizers", [])
    if finalizer in finalizers:
        # Remove it by its index, so that a finalizer which the operator adds meanwhile stays.
        path = f"/metadata/finalizers/{finalizers.index(finalizer)}"
        patch = [{"op": "test", "path": path, "value": finalizer}, {"op": "remove", "path": path}]
        text = f"Remove the Go operator's finalizer from {item['kind']} {_key(item)}"
        yield _patch(text, kind, item, patch)


def _patch(text: str, kind: str, item: Object, patch: Object | list[Object], *options: str) -> Step:
    """Return a step that patches an object: a list is a JSON patch, and a dict a merge patch."""
    metadata = item["metadata"]
    type_ = "json" if isinstance(patch, list) else "merge"
    where = [f"--namespace={metadata['namespace']}"] if "namespace" in metadata else []
    command = ("patch", kind, metadata["name"], f"--type={type_}", f"--patch={json.dumps(patch)}")
    return Step(text, (*command, *where, *options))


def _key(item: Object) -> str:
    """Return namespace/name of an object, or only the name if the object is cluster-scoped."""
    metadata = item["metadata"]
    return "/".join(filter(None, (metadata.get("namespace"), metadata["name"])))
