"""Finds the workloads of `use` whose claims have lost their tolerations.

Without device taints, Kubernetes 1.35 drops the tolerations of a template when it stores it, and
the scheduler of 1.34 leaves them out of an allocation (kubernetes #134434). Once the cluster has
taints, such a pod is deleted whenever its controller sleeps.
"""

from __future__ import annotations

from ..kinds.claims import Devices
from ..programs.program import Program, our_claims
from ..state.cluster import ClusterState
from ..workloads import OWN_CLAIM


def are_stored(devices: Devices) -> bool:
    """Return whether each request of a claim or a template has a toleration, as `use` writes it."""
    return all(option.tolerations for option in devices.options)


def are_allocated(cluster: ClusterState, program: Program) -> bool:
    """Return whether the claims that `use` has given to a workload's pods have tolerations."""
    claims = [
        claim.claim
        for pod in program.pods
        for claim in our_claims(cluster, pod)
        if claim.name == OWN_CLAIM and claim.claim is not None
    ]
    allocated = (result.has_tolerations for claim in claims for result in claim.results)
    return all(are_stored(claim.devices) for claim in claims) and all(allocated)
