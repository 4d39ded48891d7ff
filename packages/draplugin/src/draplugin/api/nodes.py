"""Select nodes by label or by name.

Rules: k8s.io/api/core/v1 NodeSelector; k8s.io/component-helpers/scheduling/corev1/nodeaffinity.
"""

from __future__ import annotations

import re
from collections.abc import Mapping
from dataclasses import dataclass, field

from ._codec import REQUIRED, required

__all__ = ["NodeSelector", "NodeSelectorRequirement", "NodeSelectorTerm"]

_INTEGER = re.compile(r"[+-]?[0-9]+\Z", re.ASCII)


@dataclass(frozen=True, slots=True)
class NodeSelectorRequirement:
    """A condition on a label, with the operator In, NotIn, Exists, DoesNotExist, Gt or Lt.

    A node without the label matches `NotIn`. `Exists` and `DoesNotExist` take no values, and `Gt`
    and `Lt` take one integer. In `matchFields`, the only allowed key is `metadata.name`, with `In`
    or `NotIn` and one value.
    """

    key: str = required(default="")
    operator: str = required(default="")
    values: tuple[str, ...] = ()

    def matches(self, labels: Mapping[str, str]) -> bool:
        """Return whether the labels meet the requirement; false for an unknown operator."""
        value = labels.get(self.key)
        if self.operator == "In":
            return value is not None and value in self.values
        if self.operator == "NotIn":
            return value is None or value not in self.values
        if self.operator == "Exists":
            return value is not None
        if self.operator == "DoesNotExist":
            return value is None
        return self._compares(value)

    def _compares(self, value: str | None) -> bool:
        if self.operator not in ("Gt", "Lt") or len(self.values) != 1 or value is None:
            return False
        if not (_INTEGER.match(value) and _INTEGER.match(self.values[0])):
            return False
        number = int(value)
        limit = int(self.values[0])
        return number > limit if self.operator == "Gt" else number < limit


@dataclass(frozen=True, slots=True)
class NodeSelectorTerm:
    """Requirements that must all be met; a term without requirements matches no node.

    Both lists are atomic: a merge replaces the whole list.
    """

    match_expressions: tuple[NodeSelectorRequirement, ...] = ()
    match_fields: tuple[NodeSelectorRequirement, ...] = ()

    def matches(self, name: str, labels: Mapping[str, str]) -> bool:
        """Return whether a node with this name and these labels meets all requirements."""
        if not self.match_expressions and not self.match_fields:
            return False
        return all(requirement.matches(labels) for requirement in self.match_expressions) and all(
            requirement.matches({"metadata.name": name}) for requirement in self.match_fields
        )


@dataclass(frozen=True, slots=True)
class NodeSelector:
    """Terms of which at least one must match. The list is atomic: a merge replaces it."""

    node_selector_terms: tuple[NodeSelectorTerm, ...] = field(default=(), metadata=REQUIRED)

    def matches(self, name: str, labels: Mapping[str, str]) -> bool:
        """Return whether a node with this name and these labels is selected."""
        return any(term.matches(name, labels) for term in self.node_selector_terms)
