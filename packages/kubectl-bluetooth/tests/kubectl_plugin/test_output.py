"""YAML for every value that an API server can return, checked with PyYAML."""

from __future__ import annotations

import subprocess
import sys
from typing import Any

import pytest
import yaml
from hypothesis import example, given
from hypothesis import strategies as st
from kubectl_bluetooth.terminal.output import full_name, to_yaml

TEXTS = st.text(st.characters(exclude_categories=["Cs"]))
VALUES: st.SearchStrategy[Any] = st.recursive(
    st.none() | st.booleans() | st.integers() | TEXTS,
    lambda inner: st.lists(inner) | st.dictionaries(TEXTS, inner),
    max_leaves=20,
)


@given(VALUES)
@example("\u202e\x1b\xa0🎮")
def test_yaml_has_the_same_value(value: Any) -> None:
    text = to_yaml({"value": value})
    assert yaml.safe_load(text) == {"value": value}
    assert text.replace("\n", "").isprintable()


@pytest.mark.parametrize(
    "text", ["y", "yes", "No", "null", "1e3", "0x1F", "11:22:33:44:55:00", "~", "="]
)
def test_texts_that_look_like_other_values_are_quoted(text: str) -> None:
    assert to_yaml({"text": text}) == f'text: "{text}"'


def test_a_value_that_occurs_twice_is_written_twice() -> None:
    shared = ["Küche"]
    assert to_yaml({"b": shared, "a": shared}) == 'b:\n- "Küche"\na:\n- "Küche"'


def test_no_module_of_the_plugin_imports_pyyaml_before_it_is_needed() -> None:
    program = """
import importlib, pkgutil, sys, kubectl_bluetooth
for module in pkgutil.walk_packages(kubectl_bluetooth.__path__, "kubectl_bluetooth."):
    if not module.name.endswith(".probe"):  # a program for a pod
        importlib.import_module(module.name)
print("yaml" in sys.modules)
"""
    assert subprocess.check_output([sys.executable, "-c", program], text=True) == "False\n"


def test_names_have_the_group_of_their_kind() -> None:
    pod = {"apiVersion": "v1", "kind": "Pod", "metadata": {"name": "player"}}
    claim = {"apiVersion": "resource.k8s.io/v1", "kind": "ResourceClaim", "metadata": {"name": "a"}}
    assert full_name(pod) == "pod/player"
    assert full_name(claim) == "resourceclaim.resource.k8s.io/a"
