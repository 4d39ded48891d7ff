"""Parses the fields of a Kubernetes object's metadata that the operator uses.

The module also parses Bluetooth addresses, such as object names, and builds the precondition that
limits a write to one version of an object.
"""

from __future__ import annotations

from collections.abc import Mapping
from dataclasses import dataclass, field

from bluezclient import Address, AddressError

from .. import names
from .json_conversion import MalformedObject, RawObject, renamed, section


@dataclass(frozen=True, slots=True)
class Version:
    """The UID and the resource version that identify one version of one Kubernetes object."""

    uid: str = ""
    resource_version: str = ""


def version_precondition(over: Version | None) -> dict[str, str]:
    """Return the metadata that makes a server-side apply fail unless the object has version `over`.

    If `over` is None, the apply can only create the object. The API server compares the resource
    version only if the object exists, and no object has the version 1. An apply with a UID never
    creates an object (k8s.io/apiserver pkg/endpoints/handlers/patch.go).
    """
    if over is None:
        return {"resourceVersion": "1"}
    return {"uid": over.uid, "resourceVersion": over.resource_version}


@dataclass(frozen=True, slots=True)
class Metadata:
    """The fields of Kubernetes' ObjectMeta that the operator uses.

    Times are RFC 3339 strings, and are empty if they are not set.
    """

    name: str = ""
    namespace: str = ""
    uid: str = ""
    generation: int = 0
    labels: Mapping[str, str] | None = field(default=None, hash=False)
    annotations: Mapping[str, str] | None = field(default=None, hash=False)
    finalizers: tuple[str, ...] | None = None
    created_at: str = renamed("creationTimestamp", "")
    deleted_at: str = renamed("deletionTimestamp", "")
    resource_version: str = renamed("resourceVersion", "")

    @property
    def key(self) -> str:
        """The object's name as `namespace/name`, or only `name` for a cluster-scoped object."""
        return f"{self.namespace}/{self.name}" if self.namespace else self.name

    @property
    def version(self) -> Version:
        """The UID and the resource version, which identify this version of the object."""
        return Version(self.uid, self.resource_version)

    @property
    def deleting(self) -> bool:
        """Whether the object is being deleted. It exists until its last finalizer is removed."""
        return bool(self.deleted_at)

    @property
    def is_managed_by_gitops(self) -> bool:
        """Whether a GitOps tool manages the object, and would recreate it after its deletion."""
        marks = {*(self.labels or ()), *(self.annotations or ())}
        return not marks.isdisjoint(names.SYNC_MARKS)

    def label(self, name: str) -> str:
        """Return the value of the object's label with this name; empty if the label is missing."""
        return (self.labels or {}).get(name, "")

    def has_finalizer(self, finalizer: str) -> bool:
        """Return whether the object's metadata lists this finalizer."""
        return finalizer in (self.finalizers or ())

    def is_adopted(self, finalizer: str) -> bool:
        """Return whether the object carries this finalizer and the annotations against pruning.

        These annotations keep GitOps tools from deleting the object. Their values are not checked.
        """
        is_kept = all(name in (self.annotations or {}) for name in names.KEEP_ANNOTATIONS)
        return is_kept and self.has_finalizer(finalizer)

    def finalizers_without(self, finalizer: str) -> tuple[str, ...]:
        """Return the object's finalizers, except for the given finalizer."""
        return tuple(name for name in self.finalizers or () if name != finalizer)


def parse_metadata(raw: RawObject) -> Metadata:
    """Return the metadata of an object. Raises MalformedObject if it is invalid or lacks a name."""
    metadata, problem = section(Metadata, raw, "metadata")
    if problem or not metadata.name:
        raise MalformedObject(problem or "metadata.name: is required")
    return metadata


def address_named(metadata: Metadata) -> Address:
    """Return the name of an object as a Bluetooth address.

    Raises MalformedObject if the name is not an address.
    """
    address = parse_address(metadata.name)
    if address is None:
        raise MalformedObject(f"metadata.name: {metadata.name!r} is not a Bluetooth address")
    return address


def parse_address(text: str) -> Address | None:
    """Parse a Bluetooth address in any notation. Returns None if the text is not an address."""
    try:
        return Address(text)
    except AddressError:
        return None
