"""YAML for every value that an API server can return, checked with PyYAML."""

from __future__ import annotations

from typing import Any

import pytest
import yaml
from hypothesis import given
from hypothesis import strategies as st
from kubectl_bluetooth.terminal.output import full_name, to_yaml

TEXTS = st.text(st.characters(exclude_categories=["Cs"]))
VALUES: st.SearchStrategy[Any] = st.recursive(
    st.none() | st.booleans() | st.integers() | TEXTS,
    lambda inner: st.lists(inner) | st.dictionaries(TEXTS, inner),
    max_leaves=20,
)


@given(VALUES)
def test_yaml_has_the_same_value(value: Any) -> None:
    assert yaml.safe_load(to_yaml(value)) == value


@pytest.mark.parametrize(
    "text", ["yes", "No", "null", "1e3", "0x1F", "A0:AB:51:33:B7:12", "~", "="]
)
def test_texts_that_look_like_other_values_are_quoted(text: str) -> None:
    assert yaml.safe_load(to_yaml({"text": text})) == {"text": text}


def test_names_have_the_group_of_their_kind() -> None:
    pod = {"apiVersion": "v1", "kind": "Pod", "metadata": {"name": "player"}}
    claim = {"apiVersion": "resource.k8s.io/v1", "kind": "ResourceClaim", "metadata": {"name": "a"}}
    assert full_name(pod) == "pod/player"
    assert full_name(claim) == "resourceclaim.resource.k8s.io/a"
