"""The check of `doctor` for keys that no operator uses."""

from __future__ import annotations

from collections.abc import Iterator

from ..kubectl import Kubectl
from . import stored

_PLACES = r'--output=jsonpath={range .items[*]}{.metadata.namespace} {.metadata.name}{"\n"}{end}'


def elsewhere(kubectl: Kubectl) -> dict[str, list[str]]:
    """The devices whose keys are only in another namespace than the operator's, by namespace."""
    own = {item["metadata"]["namespace"] for item in kubectl.items(*stored.OPERATORS)}
    listed = kubectl.run("get", "secrets", "--all-namespaces", stored.OF_OUR_TYPE, _PLACES)
    bonds = [(place, name) for place, name in _pairs(listed) if stored.role(name) == "bond"]
    used = {name for place, name in bonds if place in own}
    found: dict[str, list[str]] = {}
    for place, name in bonds if own else ():
        if name not in used:
            found.setdefault(place, []).append(stored.address(name))
    return found


def _pairs(listed: str) -> Iterator[tuple[str, str]]:
    for line in listed.splitlines():
        place, _, name = line.partition(" ")
        yield place, name
