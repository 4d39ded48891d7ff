"""Repairs the template and the pods that `model.claims.tolerations` finds without tolerations."""

from __future__ import annotations

from collections.abc import Iterator

from ...cluster.kubectl import Kubectl
from ...cluster.read_cluster import TEMPLATES
from ...cluster.taints import has_taints
from ...model.claims import tolerations
from ...model.kinds.claims import Template
from ...model.programs.program import Program
from ...model.state.cluster import ClusterState
from ...terminal.steps import Step


def renewal(kubectl: Kubectl, now: ClusterState, wanted: Template) -> Iterator[Step]:
    """Yield the step that creates a template again, if it was stored without its tolerations."""
    stored = now.templates.get(wanted.key)
    if stored is None or tolerations.are_stored(stored.devices):
        return

    def renew() -> None:
        # The spec of a template is immutable.
        kubectl.run("delete", TEMPLATES, wanted.name)
        kubectl.create(wanted.raw)

    if has_taints(kubectl, wanted.namespace):
        name = wanted.name
        yield f"Create the ResourceClaimTemplate {name} again, with its lost tolerations", renew


def needs_restart(kubectl: Kubectl, now: ClusterState, program: Program) -> bool:
    """Return whether a pod of a workload would be deleted when its controller sleeps."""
    if tolerations.are_allocated(now, program):
        return False
    return bool(has_taints(kubectl, program.workload.namespace))
