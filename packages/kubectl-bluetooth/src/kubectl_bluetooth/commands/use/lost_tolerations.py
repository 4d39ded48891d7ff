"""Repairs the template and the pods that `model.claims.tolerations` finds without tolerations."""

from __future__ import annotations

from collections.abc import Iterator

from ...cluster.kubectl import Kubectl, Object
from ...cluster.read_cluster import TEMPLATES
from ...cluster.taints import has_taints
from ...model.claims import tolerations
from ...model.programs import Program
from ...model.snapshot import Snapshot, key_of
from ...terminal.steps import Step


def renewal(kubectl: Kubectl, now: Snapshot, wanted: Object) -> Iterator[Step]:
    """Yield the step that creates a template again, if it was stored without its tolerations."""
    stored = now.templates.get(key_of(wanted))
    metadata = wanted["metadata"]
    if stored is None or tolerations.are_stored(stored):
        return

    def renew() -> None:
        # The spec of a template is immutable.
        kubectl.run("delete", TEMPLATES, metadata["name"])
        kubectl.create(wanted)

    if has_taints(kubectl, metadata["namespace"]):
        name = metadata["name"]
        yield f"Create the ResourceClaimTemplate {name} again, with its lost tolerations", renew


def needs_restart(kubectl: Kubectl, now: Snapshot, program: Program) -> bool:
    """Return whether a pod of a workload would be deleted when its controller sleeps."""
    if tolerations.are_allocated(now, program):
        return False
    return bool(has_taints(kubectl, program.workload.namespace))
