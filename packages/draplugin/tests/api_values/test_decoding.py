"""What the API server cannot decode; test_fields_oracle.py compares every field with a server."""

import pytest
from draplugin.api import read, write
from draplugin.explain._lint import Context, lint
from draplugin.validation import validate

from .fields import ITEM, KEY, QUANTITIES, TIMES, nested, with_field

DEVICE = ("spec", "devices", ITEM)
REQUEST = ("spec", "devices", "requests", ITEM)
RESULT = ("status", "allocation", "devices", "results", ITEM)
TIME_FIELDS = [
    ("DeviceClass", ("metadata", "creationTimestamp")),
    ("DeviceClass", ("metadata", "deletionTimestamp")),
    ("DeviceClass", ("metadata", "managedFields", ITEM, "time")),
    ("ResourceClaim", ("status", "allocation", "allocationTimestamp")),
    ("ResourceClaim", ("status", "devices", ITEM, "conditions", ITEM, "lastTransitionTime")),
    ("ResourceSlice", (*DEVICE, "taints", ITEM, "timeAdded")),
]
QUANTITY_FIELDS = [
    ("ResourceClaim", (*REQUEST, "exactly", "capacity", "requests", KEY)),
    ("ResourceClaim", (*RESULT, "consumedCapacity", KEY)),
    ("ResourceSlice", (*DEVICE, "capacity", KEY, "requestPolicy", "validValues", ITEM)),
    ("ResourceSlice", (*DEVICE, "nodeAllocatableResources", KEY, "overhead", "perPod")),
]


def decoding_errors(obj, server=(1, 37)):
    causes = validate(obj, server).causes
    return [cause for cause in causes if cause.reason in ("UnknownField", "WrongType")]


@pytest.mark.parametrize(
    ("kind", "path", "values"),
    [*((*it, TIMES) for it in TIME_FIELDS), *((*it, QUANTITIES) for it in QUANTITY_FIELDS)],
)
def test_a_malformed_time_or_quantity_is_refused(kind, path, values):
    assert {it: not decoding_errors(with_field("v1", kind, path, it)) for it in values} == values


@pytest.mark.parametrize(("kind", "path"), TIME_FIELDS)
def test_typed_objects_keep_any_text_as_a_time(kind, path):
    assert "yesterday" in str(write(read(with_field("v1", kind, path, "yesterday"))).object)


@pytest.mark.parametrize(
    ("version", "minor", "kind", "path", "hint"),
    [
        ("v1beta1", 37, "ResourceSlice", (*DEVICE, "attributes"), ""),
        ("v1beta1", 37, "ResourceSlice", (*DEVICE, "basic", "name"), ""),
        ("v1beta1", 37, "ResourceSlice", (*DEVICE, "basic", "attributes"), None),
        ("v1beta1", 37, "ResourceClaim", (*REQUEST, "exactly"), ""),
        ("v1alpha3", 31, "ResourceSlice", (*DEVICE, "capacity"), ""),
        ("v1", 37, "ResourceClaim", ("spec", "controller"), "removed in Kubernetes 1.32"),
        ("v1", 37, "ResourceClaim", ("status", "deallocationRequested"), "1.32"),
        ("v1", 37, "ResourceClaim", ("status", "allocation", "controller"), "1.32"),
        ("v1alpha3", 31, "DeviceClass", ("spec", "suitableNodes"), None),
        ("v1alpha3", 32, "DeviceClass", ("spec", "suitableNodes"), "1.32"),
        ("v1alpha3", 32, "ResourceClaim", (*REQUEST, "tolerations"), "since Kubernetes 1.33"),
        ("v1alpha3", 33, "ResourceClaim", (*REQUEST, "tolerations"), None),
        ("v1beta2", 33, "ResourceClaim", (*REQUEST, "exactly", "capacity"), "1.34"),
        ("v1beta2", 34, "ResourceClaim", (*REQUEST, "exactly", "capacity"), None),
        ("v1", 35, "ResourceSlice", (*DEVICE, "attributes", KEY, "ints"), "1.36"),
        ("v1", 36, "ResourceSlice", (*DEVICE, "nodeAllocatableResourceMappings"), None),
        ("v1", 37, "ResourceSlice", (*DEVICE, "nodeAllocatableResourceMappings"), "1.37"),
        ("v1", 36, "ResourceSlice", (*DEVICE, "nodeAllocatableResources"), "1.37"),
    ],
)
def test_a_field_is_known_only_in_its_versions_and_releases(version, minor, kind, path, hint):
    errors = decoding_errors(with_field(version, kind, path, None), (1, minor))
    expected = [] if hint is None else [("UnknownField", True, True)]
    assert [
        (it.reason, it.field.endswith(path[-1]), it.message.endswith(hint)) for it in errors
    ] == expected


@pytest.mark.parametrize(("capacity", "refused"), [("1Gi", 0), ("1GB", 1), ({"value": "1"}, 1)])
def test_a_capacity_of_v1alpha3_is_only_a_quantity(capacity, refused):
    obj = with_field("v1alpha3", "ResourceSlice", (*DEVICE, "basic", "capacity", "m"), capacity)
    paths = [error.field for error in decoding_errors(obj, (1, 31))]
    assert paths == ["spec.devices[0].basic.capacity[m]"] * refused


def named(version, kind, spec):
    return {**with_field(version, kind, ("spec",), spec), "metadata": {"name": "x"}}


def alternatives(**others):
    request = {"name": "r", "firstAvailable": [{"name": "s", "deviceClassName": "c"}], **others}
    return named("v1beta1", "ResourceClaim", {"devices": {"requests": [request]}})


SLICE = {"driver": "d", "nodeName": "n", "pool": {"name": "p", "resourceSliceCount": 1}}
BOTH = {("spec.devices.requests[0]", "FieldValueInvalid")}
#: An object of v1beta1, its errors, and the first release that reports them by default.
EMPTY_VALUES = [
    (alternatives(count=0, deviceClassName="", selectors=None), set(), (1, 34)),
    (alternatives(selectors=[]), BOTH, (1, 34)),
    (alternatives(adminAccess=False), BOTH, (1, 34)),
    (named("v1beta1", "ResourceSlice", {**SLICE, "allNodes": False}), set(), (1, 34)),
    (
        named("v1beta1", "ResourceSlice", {**SLICE, "perDeviceNodeSelection": False}),
        {("spec.perDeviceNodeSelection", "FieldValueInvalid")},
        (1, 36),
    ),
]


@pytest.mark.parametrize("server", [(1, 34), (1, 37)])
@pytest.mark.parametrize(("obj", "causes", "since"), EMPTY_VALUES)
def test_some_empty_values_of_v1beta1_count_as_set(obj, causes, since, server):
    found = {(cause.field, cause.reason) for cause in validate(obj, server).causes}
    assert found == (causes if server >= since else set())


def test_lint_shows_a_device_of_v1_in_the_form_of_v1beta1():
    devices = [{"name": "a", "attributes": {"x": {"int": 1}}}]
    (error,) = lint(named("v1beta1", "ResourceSlice", {**SLICE, "devices": devices})).errors
    assert (error.field, error.reason) == ("spec.devices[0]", "OtherVersion")
    assert "basic:" in error.message


def test_lint_suggests_no_other_form_for_a_field_of_a_later_release():
    obj = named("v1beta2", "DeviceClass", {"extendedResourceName": "example.com/a"})
    (error,) = lint(obj, Context((1, 33))).errors
    assert error.message == "unknown field; it exists since Kubernetes 1.34"


@pytest.mark.parametrize(
    ("path", "field"),
    [
        (("metadata", "creationTimestamp"), "metadata.creationTimestamp"),
        (("metadata", "labels", "creationTimestamp"), None),
        (
            ("spec", "containers", ITEM, "resources", "limits", "memory"),
            "spec.containers[0].resources.limits[memory]",
        ),
        (("spec", "volumes", ITEM, "emptyDir", "sizeLimit"), "spec.volumes[0].emptyDir.sizeLimit"),
    ],
)
def test_lint_refuses_a_malformed_time_or_quantity_in_a_pod(path, field):
    pod = {"apiVersion": "v1", "kind": "Pod", "spec": {}, **nested(path, "1GB")}
    pod["spec"]["resourceClaims"] = [{"name": "a", "resourceClaimName": "a"}]
    assert [error.field for error in lint(pod).errors] == ([field] if field else [])
