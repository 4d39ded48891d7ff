"""Errors and warnings of `lint`."""

from __future__ import annotations

from typing import Any

import pytest
from draplugin.api import ResourceSlice, read
from draplugin.explain._cluster import ClusterState
from draplugin.explain._lint import Context, lint

from .test_explain import ATTRIBUTES, CLASS, claim, device, selector, slice_of


def warnings_of(obj: dict[str, Any], **options: Any) -> list[tuple[str, str]]:
    """Lint an object that is accepted; return reason and field of each warning."""
    report = lint(obj, Context(cluster=ClusterState(**options)))
    assert report.accepted, report.errors
    return [(cause.reason, cause.field) for cause in report.warnings]


def in_class(*expressions: str) -> dict[str, Any]:
    selectors = [{"cel": {"expression": expression}} for expression in expressions]
    return {**CLASS, "spec": {"selectors": selectors}}


DRIVER_CHECK = 'device.driver == "gpu.example.com"'
GUARDED = [
    f"has({ATTRIBUTES}.x) && {ATTRIBUTES}.x == 1",
    f"{ATTRIBUTES}.x == 1 && has({ATTRIBUTES}.x)",
    f"!has({ATTRIBUTES}.x) || {ATTRIBUTES}.x == 1",
    f"has({ATTRIBUTES}.x) ? {ATTRIBUTES}.x == 1 : false",
    f"!has({ATTRIBUTES}.x) ? false : {ATTRIBUTES}.x == 1",
    f"'x' in {ATTRIBUTES} && {ATTRIBUTES}.x == 1",
    f"{ATTRIBUTES}.?x.orValue(1) == 1",
    f"cel.bind(d, {ATTRIBUTES}, has(d.x) && d.x == 1)",
    f"has({ATTRIBUTES}.x) && (true || {ATTRIBUTES}.x == 1)",
    f'has({ATTRIBUTES}.x) && {ATTRIBUTES}["x"] == 1',
]
UNGUARDED = [
    f"{ATTRIBUTES}.x == 1",
    f"has({ATTRIBUTES}.y) && {ATTRIBUTES}.x == 1",
    f"has({ATTRIBUTES}.x) || {ATTRIBUTES}.x == 1",
    f"!has({ATTRIBUTES}.x) && {ATTRIBUTES}.x == 1",
    f"cel.bind(d, {ATTRIBUTES}, d.x == 1)",
    f"has({ATTRIBUTES}.x) ? true : {ATTRIBUTES}.x == 1",
]


@pytest.mark.parametrize("expression", GUARDED)
def test_guarded_read_gives_no_warning(expression: str) -> None:
    assert warnings_of(in_class(DRIVER_CHECK, expression)) == []


@pytest.mark.parametrize("expression", UNGUARDED)
def test_unguarded_read_gives_warning(expression: str) -> None:
    where = "spec.selectors[1].cel.expression"
    assert warnings_of(in_class(DRIVER_CHECK, expression)) == [("UnguardedRead", where)]


def test_class_without_driver_check_gives_warning() -> None:
    assert warnings_of(in_class("true")) == [("NoDriverCheck", "spec.selectors")]


def _slices(*objects: dict[str, Any]) -> list[ResourceSlice]:
    return [read(obj) for obj in objects]


def test_selector_without_matching_device_gives_warning() -> None:
    slices = _slices(slice_of("n1", device("a")))
    where = "spec.selectors[1].cel.expression"
    model = f"has({ATTRIBUTES}.model) && {ATTRIBUTES}.model == 'b'"
    assert warnings_of(in_class(DRIVER_CHECK, model), slices=slices) == [("NoMatch", where)]


def test_request_selectors_are_evaluated_only_on_devices_of_class() -> None:
    foreign = slice_of("n2", device("x"))
    foreign["spec"]["driver"] = "other.example.com"
    foreign["spec"]["devices"][0]["attributes"] = {}
    slices = _slices(slice_of("n1", device("a")), foreign)
    obj = claim(**selector(f"{ATTRIBUTES}.model == 'a'"))
    where = "spec.devices.requests[0].exactly.selectors[0].cel.expression"
    classes = {"gpu": read(CLASS)}
    assert warnings_of(obj, slices=slices, classes=classes) == [("UnguardedRead", where)]
    assert warnings_of(obj, slices=slices) == [
        ("UnguardedRead", where),
        ("EvaluationFailed", where),
    ]


def test_errors_have_path_and_reason_of_server() -> None:
    report = lint(claim(count=-1))
    assert not report.accepted
    assert [(c.field, c.reason) for c in report.errors] == [
        ("spec.devices.requests[0].exactly.count", "FieldValueInvalid")
    ]


def test_rules_depend_on_server_version() -> None:
    report = lint(claim(), Context((1, 33)))
    assert [(c.field, c.reason) for c in report.errors] == [("apiVersion", "NotServed")]
    old = {**in_class(DRIVER_CHECK), "apiVersion": "resource.k8s.io/v1alpha3"}
    assert lint(old, Context((1, 31))).accepted


ANY_EFFECT = {"key": "k", "operator": "Exists"}


@pytest.mark.parametrize(
    ("tolerations", "warned"),
    [
        ([ANY_EFFECT], True),
        ([{**ANY_EFFECT, "effect": "NoExecute"}], False),
        ([{**ANY_EFFECT, "effect": "NoSchedule"}], False),
        ([ANY_EFFECT, {**ANY_EFFECT, "effect": "NoExecute"}], False),
        ([ANY_EFFECT, {"operator": "Exists", "effect": "NoExecute"}], False),
        ([ANY_EFFECT, {"key": "other", "operator": "Exists", "effect": "NoExecute"}], True),
    ],
)
def test_toleration_without_effect_gives_warning(
    tolerations: list[dict[str, Any]], warned: bool
) -> None:
    where = "spec.devices.requests[0].exactly.tolerations[0]"
    assert warnings_of(claim(tolerations=tolerations)) == (
        [("MissingEffect", where)] if warned else []
    )
