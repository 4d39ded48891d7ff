"""Describe how a driver spells its values, so that `draplugin lint` can correct selectors.

A driver's package names its `Spelling` in an entry point of the group `draplugin.spelling`. The
entry point has the name of the driver.
"""

from __future__ import annotations

from collections.abc import Callable, Mapping
from dataclasses import dataclass, field

__all__ = ["Spelling", "Value"]

Value = str | int | bool


@dataclass(frozen=True, slots=True)
class Spelling:
    """A driver's description of how it spells the values and taints that it publishes.

    `attributes` maps the name of an attribute to a function. That function takes a value and
    returns it as a device would publish it, or None if it cannot tell. `taints` are the keys of the
    driver's taints. `claim_annotation` is the annotation, if the driver has one, with which a pod
    names a ResourceClaimTemplate. `remedies` maps the key of each taint that no claim should
    tolerate to advice for the user.
    """

    attributes: Mapping[str, Callable[[Value], Value | None]] = field(default_factory=dict)
    taints: tuple[str, ...] = ()
    claim_annotation: str = ""
    remedies: Mapping[str, str] = field(default_factory=dict)
