"""The metadata that every object of Kubernetes has."""

from __future__ import annotations

from collections.abc import Mapping
from typing import Any, NamedTuple

Object = dict[str, Any]  # an object of the API server


def at(item: Object, *path: str) -> Any:
    """Return the value at a path of fields, or an empty dict if a field is missing or null."""
    for name in path:
        item = item.get(name) or {}
    return item


class Owner(NamedTuple):
    """One entry of `ownerReferences`."""

    kind: str
    name: str
    is_controller: bool


class Metadata(NamedTuple):
    """The `metadata` of an object or of a pod template."""

    name: str
    namespace: str
    uid: str
    labels: Mapping[str, str]
    annotations: Mapping[str, str]
    owners: tuple[Owner, ...]
    # The creationTimestamp.
    created: str
    generation: int
    # Whether the object has a deletionTimestamp.
    is_deleted: bool

    @classmethod
    def parse(cls, item: Object) -> Metadata:
        """Parse the metadata of an object."""
        metadata = at(item, "metadata")
        return cls(
            name=metadata.get("name", ""),
            namespace=metadata.get("namespace", ""),
            uid=metadata.get("uid", ""),
            labels=at(metadata, "labels"),
            annotations=at(metadata, "annotations"),
            owners=tuple(
                Owner(owner.get("kind", ""), owner["name"], bool(owner.get("controller")))
                for owner in at(metadata, "ownerReferences")
            ),
            created=metadata.get("creationTimestamp") or "",
            generation=metadata.get("generation", 0),
            is_deleted="deletionTimestamp" in metadata,
        )

    @property
    def controller(self) -> Owner | None:
        """The owner that manages the object, such as the ReplicaSet of a pod."""
        return next((owner for owner in self.owners if owner.is_controller), None)


class Resource:
    """The base class of the objects that have metadata."""

    metadata: Metadata

    @property
    def name(self) -> str:
        """The name of the object."""
        return self.metadata.name

    @property
    def namespace(self) -> str:
        """The namespace of the object; empty for a kind without namespaces."""
        return self.metadata.namespace

    @property
    def key(self) -> str:
        """The object's namespace/name, or the name of an object without a namespace."""
        return f"{self.namespace}/{self.name}" if self.namespace else self.name

    @property
    def labels(self) -> Mapping[str, str]:
        """The labels of the object."""
        return self.metadata.labels

    @property
    def annotations(self) -> Mapping[str, str]:
        """The annotations of the object."""
        return self.metadata.annotations
