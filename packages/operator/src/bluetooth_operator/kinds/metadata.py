"""The part of an object's metadata that the operator uses."""

from __future__ import annotations

from collections.abc import Mapping
from dataclasses import dataclass, field

from bluezclient import Address, AddressError

from .. import names
from .form import MalformedObject, RawObject, renamed, section


@dataclass(frozen=True, slots=True)
class Version:
    """One state of one object."""

    uid: str = ""
    resource_version: str = ""


def version_precondition(over: Version | None) -> dict[str, str]:
    """The metadata with which an apply only changes this version or, with None, only creates.

    The server compares the resource version only if the object exists, and none has the version 1.
    With a UID it creates nothing (k8s.io/apiserver pkg/endpoints/handlers/patch.go).
    """
    if over is None:
        return {"resourceVersion": "1"}
    return {"uid": over.uid, "resourceVersion": over.resource_version}


@dataclass(frozen=True, slots=True)
class Metadata:
    """Kubernetes' ObjectMeta. Times are RFC 3339 strings, empty if they are not set."""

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
        """`namespace/name`, or `name` for a cluster-wide object."""
        return f"{self.namespace}/{self.name}" if self.namespace else self.name

    @property
    def version(self) -> Version:
        """The UID and the resource version."""
        return Version(self.uid, self.resource_version)

    @property
    def deleting(self) -> bool:
        """Whether the object was deleted; it exists until its last finalizer is removed."""
        return bool(self.deleted_at)

    @property
    def is_synced(self) -> bool:
        """Whether a GitOps tool would create the object again after its deletion."""
        marks = {*(self.labels or ()), *(self.annotations or ())}
        return not marks.isdisjoint(names.SYNC_MARKS)

    def label(self, name: str) -> str:
        """The value of a label, empty if the object does not have it."""
        return (self.labels or {}).get(name, "")

    def has_finalizer(self, finalizer: str) -> bool:
        """Whether the object has this finalizer."""
        return finalizer in (self.finalizers or ())

    def is_adopted(self, finalizer: str) -> bool:
        """Whether it has this finalizer, and the annotations against pruning with any value."""
        is_kept = all(name in (self.annotations or {}) for name in names.KEEP_ANNOTATIONS)
        return is_kept and self.has_finalizer(finalizer)

    def finalizers_without(self, finalizer: str) -> tuple[str, ...]:
        """The finalizers without this one."""
        return tuple(name for name in self.finalizers or () if name != finalizer)


def parse_metadata(raw: RawObject) -> Metadata:
    """The metadata of an object. Raises MalformedObject if it has no name."""
    metadata, problem = section(Metadata, raw, "metadata")
    if problem or not metadata.name:
        raise MalformedObject(problem or "metadata.name: is required")
    return metadata


def address_named(metadata: Metadata) -> Address:
    """The address that is the name of the object. Raises MalformedObject for any other name."""
    address = parse_address(metadata.name)
    if address is None:
        raise MalformedObject(f"metadata.name: {metadata.name!r} is not a Bluetooth address")
    return address


def parse_address(text: str) -> Address | None:
    """An address in any spelling; None for anything else."""
    try:
        return Address(text)
    except AddressError:
        return None
