"""The check of `doctor` for pairing keys that are stored outside the operator's namespace.

The operator reads the Secrets with the keys only from its own namespace.
"""

from __future__ import annotations

from collections.abc import Iterator, Sequence

from ...cluster import stored_keys
from ...cluster.kubectl import Kubectl, KubectlError, Object
from ...cluster.lists import Lists
from ...cluster.read_cluster import DAEMONSET
from ...model.finding import Finding
from ...model.kinds.metadata import Metadata
from ...model.names import GROUP

_PLACES = r'--output=jsonpath={range .items[*]}{.metadata.namespace} {.metadata.name}{"\n"}{end}'


def find_keys_elsewhere(kubectl: Kubectl, found: Lists) -> tuple[set[str], list[Finding]]:
    """Find the devices whose keys are stored only in another namespace than the operator's.

    Returns the names of their Peripherals, and one finding for each such namespace, with a command
    that copies the keys to the operator.
    """
    try:
        left = elsewhere(kubectl, found.items(DAEMONSET))
    except KubectlError as error:
        return set(), [Finding("not visible here", f"Keys in other namespaces: {error}")]
    return {device for devices in left.values() for device in devices}, [
        Finding(
            "problem",
            f"The namespace {place} has keys that the operator lacks: {', '.join(devices)}. This"
            " fetches all of them, including the keys of devices that you have unpaired since:",
            f"kubectl bluetooth backup -n {place} - | kubectl bluetooth restore --yes -",
        )
        for place, devices in sorted(left.items())
    ]


def elsewhere(kubectl: Kubectl, daemonsets: Sequence[Object]) -> dict[str, list[str]]:
    """Return the devices whose pairing keys are stored only outside the operator's namespace.

    The result maps each namespace with such Secrets to the names of the devices' Peripherals. It is
    empty if the operator is not installed.
    """
    own = {
        metadata.namespace
        for metadata in map(Metadata.parse, daemonsets)
        if metadata.name == "bluetooth-operator"
        if metadata.labels.get("app.kubernetes.io/part-of") == GROUP
    }
    listed = kubectl.run("get", "secrets.v1.", "--all-namespaces", stored_keys.OF_OUR_TYPE, _PLACES)
    bonds = [(place, name) for place, name in _pairs(listed) if stored_keys.role(name) == "bond"]
    used = {name for place, name in bonds if place in own}
    found: dict[str, list[str]] = {}
    for place, name in bonds:
        if own and name not in used:
            found.setdefault(place, []).append(stored_keys.address(name))
    return found


def _pairs(listed: str) -> Iterator[tuple[str, str]]:
    """Yield the namespace and the name from each line of kubectl's output."""
    for line in listed.splitlines():
        place, _, name = line.partition(" ")
        yield place, name
