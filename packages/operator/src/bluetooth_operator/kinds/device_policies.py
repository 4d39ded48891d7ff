"""Parses DeviceClasses and DeviceTaintRules, with which an administrator restricts devices."""

from __future__ import annotations

from collections.abc import Mapping
from dataclasses import dataclass

from draplugin import Taint
from draplugin.kube import Object
from draplugin.parameters import decode

from .. import names


@dataclass(frozen=True, slots=True)
class TaintRule:
    """A DeviceTaintRule that can concern a device of this driver on this node."""

    name: str
    taint: Taint
    # The name of the only device that the rule selects; empty if it names none.
    device: str = ""
    # Only Kubernetes 1.34 and earlier have these two.
    device_class: str = ""
    selectors: tuple[str, ...] = ()
    # Whether the rule has a deviceSelector at all.
    has_selector: bool = True


@dataclass(frozen=True, slots=True)
class DevicePolicies:
    """The last known DeviceClasses and DeviceTaintRules of the cluster."""

    # The selectors of each DeviceClass by its name; None until the classes have been listed.
    classes: Mapping[str, tuple[str, ...]] | None = None
    rules: tuple[TaintRule, ...] = ()
    # Whether both kinds have been listed once, and whether their watches also work now.
    are_listed: bool = False
    are_current: bool = False
    # The last error of a watch that does not work.
    problem: str = ""


def selectors_of(spec: Object) -> tuple[str, ...]:
    """Return the CEL expressions of a DeviceClass's spec, or of a rule's deviceSelector.

    A selector of an unknown type becomes an empty expression, which the operator cannot evaluate.
    """
    return tuple(
        selector.get("cel", {}).get("expression", "") for selector in spec.get("selectors") or ()
    )


def taint_rule(raw: Object, node: str) -> TaintRule | None:
    """Parse a DeviceTaintRule, or return None if it selects another driver or another node."""
    selector = raw["spec"].get("deviceSelector")
    given = selector or {}
    if given.get("driver", names.DRIVER) != names.DRIVER or given.get("pool", node) != node:
        return None
    return TaintRule(
        name=raw["metadata"]["name"],
        taint=decode(Taint, raw["spec"]["taint"], lenient=True),
        device=given.get("device", ""),
        device_class=given.get("deviceClassName", ""),
        selectors=selectors_of(given),
        has_selector=selector is not None,
    )
