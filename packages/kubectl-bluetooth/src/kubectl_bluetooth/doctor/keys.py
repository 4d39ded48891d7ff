"""The check of `doctor` for keys that no operator uses."""

from __future__ import annotations

from collections.abc import Iterator

from ..keys import stored
from ..kubectl import Kubectl, KubectlError
from ..shared.finding import Finding

_PLACES = r'--output=jsonpath={range .items[*]}{.metadata.namespace} {.metadata.name}{"\n"}{end}'


def left_keys(kubectl: Kubectl) -> tuple[set[str], list[Finding]]:
    """The devices whose keys were left in another namespace, and how to fetch them."""
    try:
        left = elsewhere(kubectl)
    except KubectlError as error:
        return set(), [Finding("not visible here", f"Keys in other namespaces: {error}")]
    return {device for devices in left.values() for device in devices}, [
        Finding(
            "problem",
            f"The namespace {place} has keys that the operator lacks: {', '.join(devices)}. This"
            " fetches all of them, also those of devices that you have unpaired since:",
            f"kubectl bluetooth backup -n {place} - | kubectl bluetooth restore --yes -",
        )
        for place, devices in sorted(left.items())
    ]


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
