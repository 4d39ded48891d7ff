"""Validation rules of DeviceClass, ResourceClaim and ResourceClaimTemplate.

Source: k8s.io/kubernetes/pkg/apis/resource/validation at v1.31, v1.37 and v1.38.
"""

from __future__ import annotations

import re
from collections.abc import Mapping, Sequence
from functools import partial

from draplugin.api import claim
from draplugin.api._codec import encode
from draplugin.api._deviceclass import DeviceClass, DeviceClassConfiguration
from draplugin.api._formats import key_problems, label_problems, subdomain_problems, value_problems
from draplugin.api.claim import DeviceClaimConfiguration, ResourceClaim, ResourceClaimTemplate

from . import _devices as devices
from ._capacity import check_not_negative
from ._findings import FORBIDDEN, INVALID, REQUIRED, TOO_MANY, UNSUPPORTED, Field
from ._names import (
    check_driver_name,
    check_fully_qualified_name,
    check_labels_and_annotations,
    check_metadata,
    check_qualified_name,
)

_MAX_REQUESTS = 32
_MAX_CONSTRAINTS = 32
_MAX_SUBREQUESTS = 8
_MAX_CAPACITIES = 32
_KUBERNETES_DOMAIN = re.compile(r"(?:.*\.)?kubernetes\.io/", re.S)
# Request name -> names of its subrequests.
Names = Mapping[str, frozenset[str]]


def check_device_class(field: Field, obj: DeviceClass) -> None:
    """Validate a DeviceClass."""
    check_metadata(field.at("metadata"), obj.metadata, namespaced=False)
    spec = obj.spec
    subfield = field.at("spec")
    devices.check_selectors(subfield.at("selectors"), spec.selectors)
    subfield.at("config").check_items(spec.config, devices.MAX_CONFIGS, _check_config)
    if spec.extended_resource_name is not None:
        _check_extended_resource(subfield.at("extendedResourceName"), spec.extended_resource_name)
    if spec.suitable_nodes is not None:
        # The server omits `spec` from this path.
        subfield = field.at("suitableNodes")
        devices.check_node_selector(subfield, spec.suitable_nodes, label_values=False)


def _check_config(field: Field, item: DeviceClassConfiguration | DeviceClaimConfiguration) -> None:
    devices.check_configuration(field.at("opaque"), item.opaque)


def _check_extended_resource(field: Field, name: str) -> None:
    invalid = "/" not in name or _KUBERNETES_DOMAIN.match(name) or name.startswith("requests.")
    if invalid or key_problems(f"requests.{name}"):
        field.add(INVALID, "must be a resource name such as example.com/gpu", declarative=True)


def check_resource_claim(field: Field, obj: ResourceClaim) -> None:
    """Validate a ResourceClaim; the server ignores the status of a new object."""
    check_metadata(field.at("metadata"), obj.metadata, namespaced=True)
    _check_claim_spec(field.at("spec"), obj.spec)


def check_resource_claim_template(field: Field, obj: ResourceClaimTemplate) -> None:
    """Validate a ResourceClaimTemplate."""
    check_metadata(field.at("metadata"), obj.metadata, namespaced=True)
    metadata = obj.spec.metadata
    subfield = field.at("spec", "metadata")
    check_labels_and_annotations(subfield, metadata)
    for name in encode(metadata):
        # A template can pass only labels and annotations on to the claims created from it.
        if name not in ("labels", "annotations"):
            subfield.at(name).add(FORBIDDEN, "cannot be set")
    _check_claim_spec(field.at("spec", "spec"), obj.spec.spec)


def _check_claim_spec(field: Field, spec: claim.ResourceClaimSpec) -> None:
    requested = spec.devices
    subfield = field.at("devices")
    names = {
        request.name: frozenset(sub.name for sub in request.first_available)
        for request in requested.requests
    }
    subfield.at("requests").check_items(
        requested.requests,
        _MAX_REQUESTS,
        _check_request,
        key=lambda request: request.name,
        key_field="name",
    )
    check_constraint = partial(_check_constraint, names)
    subfield.at("constraints").check_items(
        requested.constraints, _MAX_CONSTRAINTS, check_constraint
    )
    check_config = partial(_check_claim_configuration, names)
    subfield.at("config").check_items(requested.config, devices.MAX_CONFIGS, check_config)
    if spec.controller:
        check_driver_name(field.at("controller"), spec.controller)


def _check_request(field: Field, request: claim.DeviceRequest) -> None:
    field.at("name").invalid(label_problems(request.name))
    exactly = request.exactly
    if exactly is None and field.server < (1, 33):
        exactly = claim.ExactDeviceRequest()
    if exactly is None and not request.first_available:
        field.add(REQUIRED, "must have `exactly` or `firstAvailable`")
    elif exactly is not None and request.first_available:
        field.add(INVALID, "must have only one of `exactly` and `firstAvailable`")
    elif exactly is not None:
        _check_request_spec(field.at("exactly"), exactly)
    else:
        field.at("firstAvailable").check_items(
            request.first_available, _MAX_SUBREQUESTS, _check_subrequest, key=lambda sub: sub.name
        )


def _check_subrequest(field: Field, request: claim.DeviceSubRequest) -> None:
    field.at("name").invalid(label_problems(request.name))
    _check_request_spec(field, request)


def _check_request_spec(field: Field, request: claim.RequestSpec) -> None:
    is_subrequest = isinstance(request, claim.DeviceSubRequest)
    name = request.device_class_name
    class_name = field.at("deviceClassName")
    if name:
        class_name.invalid(subdomain_problems(name), declarative=is_subrequest)
    else:
        class_name.add(REQUIRED, "must name a DeviceClass", declarative=is_subrequest)
    devices.check_selectors(field.at("selectors"), request.selectors)
    _check_allocation_mode(field, request.allocation_mode, request.count)
    for index, toleration in enumerate(request.tolerations):
        _check_toleration(field.at("tolerations", index), toleration)
    if request.capacity is not None and field.server >= (1, 38):
        _check_capacity_requests(field.at("capacity", "requests"), request.capacity.requests)


def _check_capacity_requests(field: Field, requests: Mapping[str, str]) -> None:
    for name in requests:
        check_qualified_name(field, name)
    if len(requests) > _MAX_CAPACITIES:
        field.add(TOO_MANY, f"must have at most {_MAX_CAPACITIES} items", declarative=True)
        return
    for name, text in requests.items():
        check_not_negative(field.at(f"[{name}]"), text)


def _check_allocation_mode(field: Field, mode: str, count: int) -> None:
    if mode == "All" and count != 0:
        field.at("count").add(INVALID, "must not be set for allocationMode All")
    elif mode == "ExactCount" and count <= 0:
        field.at("count").add(INVALID, "must be greater than zero")
    elif mode not in ("All", "ExactCount"):
        text = "must be ExactCount or All"
        field.at("allocationMode").add(UNSUPPORTED, text, declarative=bool(mode))


def _check_toleration(field: Field, toleration: claim.DeviceToleration) -> None:
    if toleration.key:
        field.at("key").invalid(key_problems(toleration.key), declarative=True)
    if toleration.operator == "Exists":
        if toleration.value:
            field.at("value").add(INVALID, "must be empty for operator Exists")
    elif toleration.operator == "Equal":
        field.at("value").invalid(value_problems(toleration.value))
    else:
        field.at("operator").add(UNSUPPORTED, "must be Equal or Exists", declarative=True)
    if toleration.effect:
        devices.check_effect(field.at("effect"), toleration.effect)


def _check_references(field: Field, requests: Sequence[str], names: Names) -> None:
    check = partial(_check_reference, names)
    field.at("requests").check_items(requests, _MAX_REQUESTS, check, key=lambda name: name)


def _check_reference(names: Names, field: Field, name: str) -> None:
    parts = name.split("/")
    if len(parts) > 2 and field.server >= (1, 33):
        field.add(INVALID, "must be the name of a request, or request/subrequest")
        return
    for part in parts if field.server >= (1, 33) else [name]:
        field.invalid(label_problems(part))
    known = parts[0] in names and (len(parts) == 1 or parts[1] in names[parts[0]])
    if not known or (len(parts) > 1 and field.server < (1, 33)):
        request_names = ", ".join(sorted(names)) or "it has none"
        field.add(INVALID, f"must be the name of a request of this claim ({request_names})")


def _check_constraint(names: Names, field: Field, constraint: claim.DeviceConstraint) -> None:
    _check_references(field, constraint.requests, names)
    if constraint.match_attribute is not None:
        check_fully_qualified_name(field.at("matchAttribute"), constraint.match_attribute)
    elif constraint.distinct_attribute is not None:
        check_fully_qualified_name(field.at("distinctAttribute"), constraint.distinct_attribute)
    elif field.server >= (1, 36):
        field.add(REQUIRED, "must have matchAttribute or distinctAttribute")
    else:
        field.at("matchAttribute").add(REQUIRED, "must be set")


def _check_claim_configuration(names: Names, field: Field, item: DeviceClaimConfiguration) -> None:
    _check_references(field, item.requests, names)
    _check_config(field, item)


def check_admin_access(field: Field, obj: ResourceClaim | ResourceClaimTemplate) -> None:
    """Add an error if a request of the claim or template asks for admin access.

    Call this for namespaces without the label `resource.kubernetes.io/admin-access: "true"`.
    """
    spec = obj.spec.spec if isinstance(obj, ResourceClaimTemplate) else obj.spec
    for index, request in enumerate(spec.devices.requests):
        if request.exactly is not None and request.exactly.admin_access:
            # The server reports this path for every API version and also for templates.
            subfield = field.at("spec", "devices", "requests", index, "adminAccess")
            subfield.add(
                FORBIDDEN, "the namespace needs the label resource.kubernetes.io/admin-access"
            )
            return
