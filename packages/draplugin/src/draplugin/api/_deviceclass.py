"""DeviceClass: a named set of devices that claims can request.

It is cluster-scoped. A change affects only claims that are allocated afterwards.
Reference: resource.k8s.io v1alpha3 (1.31) to v1 (1.34+), k8s.io/api/resource.
"""

from __future__ import annotations

from dataclasses import dataclass, field
from typing import Any

from ._codec import REQUIRED, RawJson, required
from ._meta import ListMeta, ObjectMeta
from .nodes import NodeSelector


@dataclass(frozen=True, slots=True)
class CELDeviceSelector:
    """A CEL expression of at most 10 KiB that is true for matching devices; see draplugin.cel."""

    expression: str = required(default="")


@dataclass(frozen=True, slots=True)
class DeviceSelector:
    """A condition on a device. Exactly one field is set; so far there is only `cel`."""

    cel: CELDeviceSelector | None = None

    @property
    def expression(self) -> str:
        """The CEL expression; empty if there is none."""
        return self.cel.expression if self.cel else ""


@dataclass(frozen=True, slots=True)
class OpaqueDeviceConfiguration:
    """Parameters that only one driver interprets.

    `driver` is the name of that driver, a DNS subdomain. `parameters` is a JSON object, kept as
    text; most drivers expect an `apiVersion` and a `kind` in it. It has at most 10 KiB since 1.32.
    """

    driver: str = required(default="")
    parameters: RawJson | None = None

    def parsed(self) -> Any:
        """Return the parameters as a JSON value, or None."""
        return self.parameters.parsed() if self.parameters else None


@dataclass(frozen=True, slots=True)
class DeviceClassConfiguration:
    """Configuration for devices that are requested through the class.

    It does not affect which devices are allocated. So far, `opaque` is the only kind.
    """

    opaque: OpaqueDeviceConfiguration | None = None


@dataclass(frozen=True, slots=True)
class DeviceClassSpec:
    """Selectors and configuration of a class.

    * `selectors` (at most 32): a device belongs to the class if all of them are true.
    * `config` (at most 32): parameters for drivers.
    * `suitable_nodes` (only v1alpha3 of 1.31): the nodes on which a control-plane controller may
      allocate devices; the scheduler ignores it.
    * `extended_resource_name` (1.34 and later): a name such as `example.com/gpu`, with which pods
      can request the class as an extended resource.

    Both lists are atomic: a merge replaces the whole list.
    """

    selectors: tuple[DeviceSelector, ...] = ()
    config: tuple[DeviceClassConfiguration, ...] = ()
    suitable_nodes: NodeSelector | None = None
    extended_resource_name: str | None = None


@dataclass(frozen=True, slots=True)
class DeviceClass:
    """A class of devices. A change of `spec` increments `metadata.generation`."""

    metadata: ObjectMeta = field(default_factory=ObjectMeta)
    spec: DeviceClassSpec = field(default_factory=DeviceClassSpec, metadata=REQUIRED)
    api_version: str = "resource.k8s.io/v1"
    kind: str = "DeviceClass"


@dataclass(frozen=True, slots=True)
class DeviceClassList:
    """A list of classes with its resource version."""

    metadata: ListMeta = field(default_factory=ListMeta)
    items: tuple[DeviceClass, ...] = field(default=(), metadata=REQUIRED)
    api_version: str = "resource.k8s.io/v1"
    kind: str = "DeviceClassList"
