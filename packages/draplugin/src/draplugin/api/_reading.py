"""Convert between plain dicts in any API version and the classes of this package."""

from __future__ import annotations

from dataclasses import replace
from typing import Any, TypeVar

from . import _versions as versions
from . import claim
from ._codec import DecodeError, DecodeProblem, decode, encode
from ._deviceclass import DeviceClass, DeviceClassList
from ._models import Readable, plain
from ._versions import Converted
from .claim import RequestSpec, ResourceClaim, ResourceClaimTemplate
from .slice import ResourceSlice, ResourceSliceList

Options = TypeVar("Options", bound=RequestSpec)
_CLAIM_LISTS = (claim.ResourceClaimList, claim.ResourceClaimTemplateList)
_CLASSES = (
    *(DeviceClass, DeviceClassList, ResourceClaim, ResourceClaimTemplate),
    *(*_CLAIM_LISTS, ResourceSlice, ResourceSliceList),
)
#: The classes by kind.
KINDS: dict[str, type[Any]] = {cls.__name__: cls for cls in _CLASSES}


def read(obj: Readable) -> Any:
    """Read an object in any of the four API versions and apply the defaults of the API server.

    It can be a dict or a model of the package `kubernetes`.
    Raises `DecodeError` for unknown fields and wrong types, ValueError for another group or kind.
    """
    value, problems = read_lenient(obj)
    if problems:
        raise DecodeError(problems)
    return value


def read_lenient(obj: Readable) -> tuple[Any, list[DecodeProblem]]:
    """Read an object like `read`, but return the problems instead of raising `DecodeError`.

    An object that an API server sent can have unknown fields, if the server is newer than this
    package.
    """
    obj = dict(plain(obj))
    version = versions.version_of(obj)
    kind = KINDS.get(str(obj.get("kind", "")))
    if kind is None:
        raise ValueError(f"kind {obj.get('kind')!r} is not one of {', '.join(KINDS)}")
    canonical = versions.to_v1(obj, version)
    value, problems = decode(kind, canonical)
    # Report fields that exist in other API versions, but not in the object's version.
    misplaced = [
        DecodeProblem(path, "unknown field", unknown=True)
        for path in versions.convert(obj, version).lost
        if version == "v1alpha3" or not path.startswith("status.")
    ]
    return _with_defaults(value, version), [*misplaced, *problems]


def write(value: Any, version: str = "v1", *, strict: bool = False) -> Converted:
    """Convert a typed value to a plain dict in `version`, omitting fields that the version lacks.

    With `strict`, such fields raise `ConversionError`.
    """
    return versions.convert(encode(value), version, strict=strict)


def to_model(value: Any, version: str = "v1") -> Any:
    """Convert a class, claim, template, slice or list of them to its model in `kubernetes.client`.

    Raises ValueError if that package lacks the API version or if the object lacks a required field,
    and `ConversionError` for fields that the version lacks.
    """
    from kubernetes import client

    obj = write(value, version, strict=True).object
    name = f"{version.capitalize()}{obj['kind']}"
    model = getattr(client, f"Resource{name}", None) or getattr(client, name, None)
    if model is None:
        raise ValueError(f"the package kubernetes has no {obj['kind']} in {version}")
    return model.from_dict(obj)


def _with_defaults(value: Any, version: str) -> Any:
    """Apply the defaults of the API server to the requests of a claim or template.

    These are one device (ExactCount) and the operator Equal (pkg/apis/resource/v1/defaults.go).
    """
    if isinstance(value, _CLAIM_LISTS):
        items: Any = tuple(_with_defaults(item, version) for item in value.items)
        return replace(value, items=items)
    if isinstance(value, ResourceClaimTemplate):
        return replace(value, spec=_with_defaults(value.spec, version))
    if isinstance(value, (ResourceClaim, claim.ResourceClaimTemplateSpec)):
        devices = value.spec.devices
        requests = tuple(_request(request, version) for request in devices.requests)
        devices = replace(devices, requests=requests)
        return replace(value, spec=replace(value.spec, devices=devices))
    return value


def _request(request: claim.DeviceRequest, version: str) -> claim.DeviceRequest:
    exactly = request.exactly
    if version == "v1beta1" and exactly is not None and not exactly.device_class_name:
        # A request without a class could have `firstAvailable` instead, so it gets no defaults.
        return request
    exactly = None if exactly is None else _options(exactly)
    return replace(
        request, exactly=exactly, first_available=(*map(_options, request.first_available),)
    )


def _options(request: Options) -> Options:
    mode = request.allocation_mode or "ExactCount"
    count = request.count or int(mode == "ExactCount")
    tolerations = tuple(
        replace(toleration, operator=toleration.operator or "Equal")
        for toleration in request.tolerations
    )
    return replace(request, allocation_mode=mode, count=count, tolerations=tolerations)
