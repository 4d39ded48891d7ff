"""Finds the pods that have controllers on a node whose relay has left, or waits to leave.

This needs only claims and pods, because an uninstallation may have deleted the operator's kinds.
"""

from __future__ import annotations

from collections import defaultdict
from collections.abc import Iterable, Iterator, Mapping, Sequence

from ...model.finding import Finding
from ...model.kinds.claims import Claim
from ...model.kinds.pods import Pod

# The end of the name of a media bus, which needs no relay.
_MEDIA_SUFFIX = "-media"


def stranded_pods(claims: Iterable[Claim], relays: Sequence[Pod]) -> dict[str, set[str]]:
    """Return the pods with controllers, as namespace/name, of each node without a relay that stays.

    `relays` are the running pods of the relay, including those that are being deleted.
    """
    served = {relay.spec.node_name for relay in relays if relay.is_live}
    pods: dict[str, set[str]] = defaultdict(set)
    for claim in claims:
        nodes = {found.node for found in claim.results if not found.device.endswith(_MEDIA_SUFFIX)}
        for node in nodes - served:
            for user in claim.reserved_for:
                pods[node].add(f"{claim.namespace}/{user.name}")
    return dict(pods)


def findings(stranded: Mapping[str, set[str]], relays: Sequence[Pod]) -> Iterator[Finding]:
    """Yield a problem for each node in the result of `stranded_pods`."""
    waiting = {relay.spec.node_name: relay for relay in relays}
    for node, pods in sorted(stranded.items()):
        if node in waiting:
            text = (
                f"The relay {waiting[node].key} stays Terminating while pods on node {node} have"
                " controllers. Do not delete it with --force, or they can read the node's next"
                " keyboard."
            )
        else:
            text = (
                f"No relay runs on node {node}, so its pods with controllers get no input, and can"
                " read the node's next keyboard."
            )
        advice = "Bring the relay back to that node, or end these pods"
        yield Finding("problem", f"{text} {advice}: {', '.join(sorted(pods))}.")
