"""Long selectors get the verdict of Kubernetes, which test_oracle.py verifies."""

import pytest
from draplugin.cel import compile_stored
from draplugin.cel._ast import children
from draplugin.explain._lint import lint

from .chains import CHAINS, joined
from .rows import DEVICE
from .verdicts import Verdict, own_verdict

REASONS = {
    "too costly": "FieldValueForbidden",
    **dict.fromkeys(("11 KiB", "96 KiB"), "FieldValueTooLong"),
}


def device_class(expression):
    head = {"apiVersion": "resource.k8s.io/v1", "kind": "DeviceClass", "metadata": {"name": "x"}}
    return {**head, "spec": {"selectors": [{"cel": {"expression": expression}}]}}


def as_parameter(row):
    # The longest selectors take seconds. Of those, "1,700 times and" runs before each commit.
    is_costly = len(row[1]) > 7000 and row[0] != "1,700 times and"
    return pytest.param(row, id=row[0], marks=[pytest.mark.ci] if is_costly else [])


@pytest.mark.parametrize("row", [as_parameter(row) for row in CHAINS])
def test_a_long_selector_gets_the_verdict_of_kubernetes(row):
    name, expression, stored, created = row
    assert own_verdict(expression, DEVICE) == Verdict(stored, created)
    reason = REASONS.get(name, "FieldValueInvalid")
    errors = lint(device_class(expression)).errors
    assert [error.reason for error in errors] == ([] if created else [reason])


def test_a_chain_of_logical_operators_is_a_balanced_tree():
    level = [compile_stored(joined("||", "true", 1024)).root]
    for _ in range(10):
        level = [child for node in level for child in children(node)]
    assert [node.offset for node in level] == [6 * index for index in range(1024)]
