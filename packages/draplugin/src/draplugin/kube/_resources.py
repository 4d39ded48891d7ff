"""The resources of the Kubernetes API that this package and its users need."""

from __future__ import annotations

from collections.abc import Mapping
from dataclasses import dataclass, field, replace
from typing import Any
from urllib.parse import quote

from draplugin.api._versions import GROUP


@dataclass(frozen=True, slots=True)
class Resource:
    """A resource of the API; the core group is an empty string.

    To save memory, the client removes `metadata.managedFields` from each object that it receives,
    unless the object has the annotation that `managed_fields_with` names.
    """

    group: str
    version: str
    plural: str
    kind: str
    namespaced: bool = True
    managed_fields_with: str = field(default="", kw_only=True, compare=False)

    @property
    def api_version(self) -> str:
        """The `apiVersion` of the resource's objects."""
        return f"{self.group}/{self.version}" if self.group else self.version

    def with_version(self, version: str) -> Resource:
        """Return the resource with another API version."""
        return self if version == self.version else replace(self, version=version)

    def path(
        self, namespace: str | None = None, name: str | None = None, subresource: str | None = None
    ) -> str:
        """Return the URL path of one object, or of the collection if `name` is None.

        Names are quoted. Raises ValueError if the namespace of a namespaced object is missing.
        """
        if name is not None and self.namespaced and not namespace:
            raise ValueError(f"{self.plural} are namespaced: a namespace is needed for {name!r}")
        parts = ["apis", self.group, self.version] if self.group else ["api", self.version]
        if namespace and self.namespaced:
            parts += ["namespaces", namespace]
        parts.append(self.plural)
        parts += [part for part in (name, subresource) if part is not None]
        if not all(parts) or any(part in (".", "..") for part in parts):
            raise ValueError(f"invalid name {name!r} in namespace {namespace!r}")
        return "/" + "/".join(quote(part, safe="") for part in parts)


NODES = Resource("", "v1", "nodes", "Node", namespaced=False)
NAMESPACES = Resource("", "v1", "namespaces", "Namespace", namespaced=False)
PODS = Resource("", "v1", "pods", "Pod")
SECRETS = Resource("", "v1", "secrets", "Secret")
CONFIGMAPS = Resource("", "v1", "configmaps", "ConfigMap")
EVENTS = Resource("events.k8s.io", "v1", "events", "Event")
LEASES = Resource("coordination.k8s.io", "v1", "leases", "Lease")
CRDS = Resource(
    "apiextensions.k8s.io",
    "v1",
    "customresourcedefinitions",
    "CustomResourceDefinition",
    namespaced=False,
)
RESOURCECLAIMS = Resource(GROUP, "v1", "resourceclaims", "ResourceClaim")
RESOURCECLAIMTEMPLATES = Resource(GROUP, "v1", "resourceclaimtemplates", "ResourceClaimTemplate")
RESOURCESLICES = Resource(GROUP, "v1", "resourceslices", "ResourceSlice", namespaced=False)
DEVICECLASSES = Resource(GROUP, "v1", "deviceclasses", "DeviceClass", namespaced=False)


def key_of(obj: Mapping[str, Any]) -> str:
    """Return `namespace/name`, or `name` for a cluster-scoped object."""
    metadata = obj["metadata"]
    namespace = metadata.get("namespace")
    return f"{namespace}/{metadata['name']}" if namespace else str(metadata["name"])


def uid_of(obj: Mapping[str, Any]) -> str:
    """Return the object's UID, or an empty string if it has none yet."""
    return str(obj.get("metadata", {}).get("uid", ""))


def resource_version_of(obj: Mapping[str, Any]) -> str:
    """Return the object's resourceVersion, or an empty string if it has none yet."""
    return str(obj.get("metadata", {}).get("resourceVersion", ""))
