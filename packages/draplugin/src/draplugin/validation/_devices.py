"""Validation rules for selectors, configuration and node selectors."""

from __future__ import annotations

from collections.abc import Sequence

from draplugin import cel
from draplugin.api._codec import RawJson
from draplugin.api._deviceclass import DeviceSelector, OpaqueDeviceConfiguration
from draplugin.api._formats import TAINT_EFFECTS, key_problems, subdomain_problems, value_problems
from draplugin.api.nodes import NodeSelector, NodeSelectorRequirement

from ._findings import FORBIDDEN, INVALID, REQUIRED, TOO_LONG, UNSUPPORTED, Field
from ._names import check_driver_name

MAX_SELECTORS = 32
MAX_CONFIGS = 32
_MAX_PARAMETERS_BYTES = 10 * 1024


def check_selectors(field: Field, items: Sequence[DeviceSelector]) -> None:
    """Validate the selectors of a class or request."""
    field.check_items(items, MAX_SELECTORS, _check_selector)


def _check_selector(field: Field, selector: DeviceSelector) -> None:
    if selector.cel is None:
        field.at("cel").add(REQUIRED, "must be set")
    else:
        _check_expression(field.at("cel", "expression"), selector.cel.expression)


def _check_expression(field: Field, expression: str) -> None:
    if field.server >= (1, 32) and len(expression.encode()) > cel.LENGTH_LIMIT:
        field.add(TOO_LONG, f"must be at most {cel.LENGTH_LIMIT} bytes")
        return
    try:
        cel.compile_new(expression, field.server)
    except cel.CompileError as error:
        if error.issues[0].message.startswith("too complex"):
            field.add(FORBIDDEN, str(error).removeprefix("-1:0: "))
        else:
            field.add(INVALID, str(error))


def check_configuration(field: Field, opaque: OpaqueDeviceConfiguration | None) -> None:
    """Validate the opaque configuration of a class or claim: its driver name and parameters."""
    if opaque is None:
        field.add(REQUIRED, "must be set")
        return
    check_driver_name(field.at("driver"), opaque.driver, declarative=True)
    _check_parameters(field.at("parameters"), opaque.parameters)


def _check_parameters(field: Field, parameters: RawJson | None) -> None:
    if parameters is None:
        field.add(REQUIRED, "must be a JSON object")
    elif field.server >= (1, 32) and len(parameters.text.encode()) > _MAX_PARAMETERS_BYTES:
        field.add(TOO_LONG, f"must be at most {_MAX_PARAMETERS_BYTES} bytes, including whitespace")
    elif parameters.parsed() is None:
        field.add(REQUIRED, "must be a JSON object, not null")
    elif not isinstance(parameters.parsed(), dict):
        field.add(INVALID, "must be a JSON object")


def check_node_selector(field: Field, selector: NodeSelector, *, label_values: bool) -> None:
    """Validate a node selector; `label_values` requires that its values are valid label values."""
    terms = field.at("nodeSelectorTerms")
    if not selector.node_selector_terms:
        terms.add(REQUIRED, "must have at least one term")
    for number, term in enumerate(selector.node_selector_terms):
        for index, requirement in enumerate(term.match_expressions):
            subfield = terms.at(number, "matchExpressions", index)
            _check_label_requirement(subfield, requirement, label_values)
        for index, requirement in enumerate(term.match_fields):
            _check_field_requirement(terms.at(number, "matchFields", index), requirement)


def _check_label_requirement(
    field: Field, requirement: NodeSelectorRequirement, label_values: bool
) -> None:
    count = len(requirement.values)
    operator = requirement.operator
    values = field.at("values")
    if operator in ("In", "NotIn"):
        if not count:
            values.add(REQUIRED, f"must have at least one value for {operator}")
    elif operator in ("Exists", "DoesNotExist"):
        if count:
            values.add(FORBIDDEN, f"must be empty for {operator}")
    elif operator not in ("Gt", "Lt"):
        text = "must be In, NotIn, Exists, DoesNotExist, Gt or Lt"
        field.at("operator").add(INVALID, text)
    elif count != 1:
        values.add(REQUIRED, f"must have one value for {operator}")
    field.at("key").invalid(key_problems(requirement.key))
    if label_values:
        for index, value in enumerate(requirement.values):
            values.at(index).invalid(value_problems(value))


def _check_field_requirement(field: Field, requirement: NodeSelectorRequirement) -> None:
    if requirement.operator not in ("In", "NotIn"):
        field.at("operator").add(INVALID, "must be In or NotIn")
    elif len(requirement.values) != 1:
        field.at("values").add(REQUIRED, "must have one value")
    if requirement.key != "metadata.name":
        field.at("key").add(INVALID, "must be metadata.name")
        return
    for index, value in enumerate(requirement.values):
        field.at("values", index).invalid(subdomain_problems(value))


def check_effect(field: Field, effect: str) -> None:
    """Validate the effect of a taint or toleration."""
    if effect not in TAINT_EFFECTS:
        text = f"must be one of {', '.join(TAINT_EFFECTS)}"
        field.add(UNSUPPORTED, text, declarative=True)
