"""Tests of draplugin.api: reading, conversion and validation."""

from __future__ import annotations

import gc
import json
from typing import Any

import pytest
from draplugin.api import (
    ConversionError,
    Converted,
    DecodeError,
    convert,
    read,
    write,
)
from draplugin.api._codec import RawJson
from draplugin.api._deviceclass import CELDeviceSelector, DeviceSelector
from draplugin.api._files import read_documents
from draplugin.api.nodes import NodeSelectorRequirement, NodeSelectorTerm
from draplugin.validation import validate

from .rows import ROWS, SPECS, Row, object_with_spec

CLASS = """
apiVersion: resource.k8s.io/v1alpha3
kind: DeviceClass
metadata:
  name: gpu.example.com
spec:
  selectors:
    - cel:
        expression: device.driver == "gpu.example.com"
  config:
    - opaque:
        driver: gpu.example.com
        parameters: {zeta: 1, alpha: [on, 2020-01-01, 1e3]}
  suitableNodes:
    nodeSelectorTerms:
      - matchExpressions: [{key: zone, operator: In, values: [a, b]}]
        matchFields: [{key: metadata.name, operator: In, values: [node-1]}]
"""


def document(text: str) -> dict[str, Any]:
    (found,) = read_documents(text)
    return found.object


def test_all_fields_of_v1alpha3_device_class_are_read() -> None:
    read_class = read(document(CLASS))
    assert read_class.metadata.name == "gpu.example.com"
    expression = 'device.driver == "gpu.example.com"'
    assert read_class.spec.selectors == (DeviceSelector(CELDeviceSelector(expression)),)
    opaque = read_class.spec.config[0].opaque
    assert opaque is not None
    assert opaque.driver == "gpu.example.com"
    assert opaque.parameters == RawJson('{"zeta":1,"alpha":[true,"2020-01-01",1000]}')
    assert read_class.spec.suitable_nodes is not None
    (term,) = read_class.spec.suitable_nodes.node_selector_terms
    assert term == NodeSelectorTerm(
        (NodeSelectorRequirement("zone", "In", ("a", "b")),),
        (NodeSelectorRequirement("metadata.name", "In", ("node-1",)),),
    )


@pytest.mark.parametrize(
    ("requirement", "labels", "expected"),
    [
        (("x", "In", ("a", "b")), {"x": "b"}, True),
        (("x", "In", ("a", "b")), {"x": "c"}, False),
        (("x", "In", ("a", "b")), {}, False),
        (("x", "NotIn", ("a",)), {"x": "b"}, True),
        (("x", "NotIn", ("a",)), {"x": "a"}, False),
        (("x", "NotIn", ("a",)), {}, True),
        (("x", "Exists", ()), {"x": ""}, True),
        (("x", "Exists", ()), {"y": "x"}, False),
        (("x", "DoesNotExist", ()), {}, True),
        (("x", "DoesNotExist", ()), {"x": "1"}, False),
        (("x", "Gt", ("4",)), {"x": "5"}, True),
        (("x", "Gt", ("4",)), {"x": "4"}, False),
        (("x", "Gt", ("4",)), {"x": "many"}, False),
        (("x", "Gt", ("many",)), {"x": "5"}, False),
        (("x", "Lt", ("4",)), {"x": "-3"}, True),
        (("x", "Lt", ("4",)), {}, False),
        (("x", "Is", ("4",)), {"x": "4"}, False),
    ],
)
def test_operator_determines_whether_labels_match(
    requirement: tuple[str, str, tuple[str, ...]], labels: dict[str, str], expected: bool
) -> None:
    assert NodeSelectorRequirement(*requirement).matches(labels) is expected


def test_term_without_requirements_matches_no_node() -> None:
    assert not NodeSelectorTerm().matches("node", {"a": "b"})


def test_one_term_with_all_its_requirements_must_match() -> None:
    selector = read(document(CLASS)).spec.suitable_nodes
    assert selector is not None
    assert selector.matches("node-1", {"zone": "a"})
    assert not selector.matches("node-2", {"zone": "a"})
    assert not selector.matches("node-1", {"zone": "c"})


def test_conversion_to_newer_version_reports_lost_fields() -> None:
    old = document(CLASS)
    converted = convert(old, "v1")
    assert converted.lost == ("spec.suitableNodes",)
    assert "suitableNodes" not in converted.object["spec"]
    assert "suitableNodes" in old["spec"]
    with pytest.raises(ConversionError, match=r"v1 does not have the fields spec\.suitableNodes"):
        convert(old, "v1", strict=True)


def test_conversion_to_older_version_reports_lost_fields() -> None:
    claim = {
        "apiVersion": "resource.k8s.io/v1",
        "kind": "ResourceClaim",
        "metadata": {"name": "x"},
        "spec": {
            "devices": {
                "requests": [
                    {
                        "name": "a",
                        "exactly": {
                            "deviceClassName": "c",
                            "tolerations": [{"operator": "Exists"}],
                        },
                    },
                    {"name": "b", "firstAvailable": [{"name": "s", "deviceClassName": "c"}]},
                ],
                "constraints": [{"distinctAttribute": "x/y"}],
            }
        },
    }
    assert convert(claim, "v1beta1").lost == ()
    assert convert(claim, "v1alpha3") == Converted(
        {
            "apiVersion": "resource.k8s.io/v1alpha3",
            "kind": "ResourceClaim",
            "metadata": {"name": "x"},
            "spec": {
                "devices": {
                    "requests": [{"name": "a", "deviceClassName": "c"}, {"name": "b"}],
                    "constraints": [{}],
                }
            },
        },
        (
            "spec.devices.requests[1].firstAvailable",
            "spec.devices.requests[0].exactly.tolerations",
            "spec.devices.constraints[0].distinctAttribute",
        ),
    )


_SLICE = {
    "apiVersion": "resource.k8s.io/v1",
    "kind": "ResourceSlice",
    "metadata": {"name": "s"},
    "spec": {
        "driver": "d.example",
        "nodeName": "n",
        "pool": {"name": "n", "generation": 1, "resourceSliceCount": 1},
        "devices": [
            {"name": "a", "attributes": {"x": {"int": 1}}, "capacity": {"m": {"value": "1Gi"}}}
        ],
    },
}


@pytest.mark.parametrize("version", ["v1", "v1beta2", "v1beta1", "v1alpha3"])
def test_slice_survives_round_trip_through_every_version(version: str) -> None:
    converted = convert(_SLICE, version)
    assert converted.lost == ()
    assert convert(converted.object, "v1") == Converted(_SLICE)


def test_a_list_of_classes_is_read_and_converted() -> None:
    obj = document(CLASS)
    items = {**obj, "kind": "DeviceClassList", "metadata": {"resourceVersion": "7"}}
    del items["spec"]
    items["items"] = [{"metadata": obj["metadata"], "spec": obj["spec"]}]
    value = read(items)
    assert value.metadata.resource_version == "7"
    assert value.items[0].spec == read(obj).spec
    assert write(value, "v1").lost == ("items[0].spec.suitableNodes",)
    assert read(write(value, "v1alpha3").object) == value


def test_unknown_fields_and_wrong_types_are_reported() -> None:
    obj = document(
        CLASS.replace("selectors:", "selector: 1\n  selectors:").replace(
            "name: gpu", "labels: 5\n  name: gpu"
        )
    )
    with pytest.raises(DecodeError) as caught:
        read(obj)
    problems = {(problem.path, problem.unknown) for problem in caught.value.problems}
    assert problems == {("spec.selector", True), ("metadata.labels", False)}


def test_defaults_are_those_of_the_server() -> None:
    claim = read(
        document(
            """
            apiVersion: resource.k8s.io/v1beta1
            kind: ResourceClaim
            metadata: {name: x}
            spec: {devices: {requests: [{name: a, deviceClassName: c, tolerations: [{key: k}]}]}}
            """
        )
    )
    exactly = claim.spec.devices.requests[0].exactly
    assert exactly is not None
    assert (exactly.allocation_mode, exactly.count) == ("ExactCount", 1)
    assert exactly.tolerations[0].operator == "Equal"


@pytest.mark.parametrize(
    ("text", "message"),
    [
        ("- 1", "expected an object, found a list"),
        ("a: [", "node content"),
        ('{"a": ', "node content"),
        ("{" * 3000, "nested more than 100 levels"),
        (
            "k0: &k0 1\n" + "".join(f"k{i + 1}: &k{i + 1} [*k{i}, *k{i}]\n" for i in range(40)),
            "aliases stand for more",
        ),
        ("a: &a [*a]", "no complete anchor"),
        (f"a: &a {'x' * 100_000}\nb: [{'*a,' * 1000}]", "aliases stand for more"),
        ("a: " + "[" * 101 + "]" * 101, "nested more than 100 levels"),
        ("a: &a " + "[" * 60 + "]" * 60 + "\nb: " + "[" * 60 + "*a" + "]" * 60, "nested more"),
        ("é:\n\tb: 1", "cannot start any token: '\\t'"),
        ("```yaml\na: 1\n```", "cannot start any token: '`'"),
        ("a: .inf", "JSON has no number .inf"),
        ("a: !!int b", "not of the type !!int"),
        ("a: !!bool b", "not of the type !!bool"),
        ("a: !!timestamp b", "not of the type !!timestamp"),
        ("a: \0", "control character"),
        ("a: 1\n\ufeffb: 1", "byte order mark inside the file"),
        ("a: 1\n...\nb: 1", "document"),
    ],
    ids=lambda text: ascii(text[:30]),
)
def test_invalid_files_are_reported(text: str, message: str) -> None:
    (found,) = read_documents(text)
    assert message in found.problem
    assert gc.isenabled()


def test_merge_keys_are_applied() -> None:
    merged = document("a: &a {first: 1, last: 1}\nb: {<<: *a, last: 2}")
    assert merged["b"] == {"first": 1, "last": 2}


def test_documents_and_items_of_lists_are_read() -> None:
    text = "kind: A\n---\n---\nkind: List\nitems: [{kind: B}, {kind: C}]\n"
    assert [found.object["kind"] for found in read_documents(text)] == ["A", "B", "C"]


def test_yaml_is_parsed_as_kubectl_does() -> None:
    obj = document("{a: yes, b: n, c: 2020-01-01, d: '1', e: 1e2, 1: x, f: 0.5}")
    assert obj == {
        "a": True,
        "b": False,
        "c": "2020-01-01",
        "d": "1",
        "e": 100.0,
        "1": "x",
        "f": 0.5,
    }


@pytest.mark.parametrize(
    ("change", "server", "causes"),
    [
        ({}, (1, 31), []),
        ({"config": [{}]}, (1, 31), [("spec.config[0].opaque", "FieldValueRequired")]),
        (
            {"suitableNodes": {"nodeSelectorTerms": []}},
            (1, 31),
            [("suitableNodes.nodeSelectorTerms", "FieldValueRequired")],
        ),
        (
            {
                "suitableNodes": {
                    "nodeSelectorTerms": [
                        {"matchExpressions": [{"key": "a b", "operator": "Gt", "values": ["x"]}]}
                    ]
                }
            },
            (1, 31),
            [("suitableNodes.nodeSelectorTerms[0].matchExpressions[0].key", "FieldValueInvalid")],
        ),
        (
            {"selectors": [{"cel": {"expression": "device.foo"}}]},
            (1, 31),
            [("spec.selectors[0].cel.expression", "FieldValueInvalid")],
        ),
    ],
)
def test_invalid_class_is_refused_with_paths_of_server(
    change: dict[str, Any], server: tuple[int, int], causes: list[tuple[str, str]]
) -> None:
    obj = document(CLASS)
    obj["spec"] |= change
    assert [(cause.field, cause.reason) for cause in validate(obj, server).causes] == causes


@pytest.mark.parametrize(("kind", "spec", "accepted"), SPECS)
def test_numbers_null_and_quantities_are_accepted_like_by_the_server(
    kind: str, spec: str, accepted: bool
) -> None:
    verdict = validate(json.loads(object_with_spec(kind, spec)), admin_namespace=False)
    assert verdict.accepted is accepted, verdict.causes


@pytest.mark.parametrize("row", ROWS)
def test_recorded_objects_get_verdict_of_their_server(row: Row) -> None:
    causes = validate(row.object(), row.server).causes
    assert tuple((cause.field, cause.reason) for cause in causes) == row.causes


@pytest.mark.parametrize(
    ("obj", "server", "message"),
    [
        ({"apiVersion": "v1", "kind": "Pod"}, (1, 37), "not one of resource.k8s.io/v1"),
        ({"apiVersion": "resource.k8s.io/v1", "kind": "Pod"}, (1, 37), "not one of DeviceClass"),
        (
            {"apiVersion": "resource.k8s.io/v1alpha3", "kind": "DeviceClass"},
            (1, 37),
            "does not serve resource.k8s.io/v1alpha3, only v1beta1, v1beta2, v1",
        ),
    ],
)
def test_unknown_kinds_and_versions_raise_value_error(
    obj: dict[str, Any], server: tuple[int, int], message: str
) -> None:
    with pytest.raises(ValueError, match=message):
        validate(obj, server)


def test_admin_access_needs_labelled_namespace() -> None:
    claim = {
        "apiVersion": "resource.k8s.io/v1",
        "kind": "ResourceClaim",
        "metadata": {"name": "x"},
        "spec": {
            "devices": {
                "requests": [
                    {"name": "a", "exactly": {"deviceClassName": "c", "adminAccess": True}}
                ]
            }
        },
    }
    assert validate(claim).accepted
    (cause,) = validate(claim, admin_namespace=False).causes
    assert (cause.field, cause.reason) == (
        "spec.devices.requests[0].adminAccess",
        "FieldValueForbidden",
    )
