"""Finds the workloads of `use` whose claims have lost their tolerations.

Without device taints, Kubernetes 1.35 drops the tolerations of a template when it stores it, and
the scheduler of 1.34 leaves them out of an allocation (kubernetes #134434). Once the cluster has
taints, such a pod is deleted whenever its controller sleeps.
"""

from __future__ import annotations

from ..objects import Object
from ..programs import Program, our_claims
from ..snapshot import Snapshot, devices_of, options, requests, results
from ..workloads import OWN_CLAIM


def are_stored(template: Object) -> bool:
    """Return whether each request of a template has a toleration, as `use` writes it."""
    wanted = requests(devices_of(template))
    return all(option.get("tolerations") for request in wanted for option in options(request))


def are_allocated(cluster: Snapshot, program: Program) -> bool:
    """Return whether the claims that `use` has given to a workload's pods have tolerations."""
    claims = [
        claim.claim
        for pod in program.pods
        for claim in our_claims(cluster, pod)
        if claim.name == OWN_CLAIM and claim.claim is not None
    ]
    allocated = (result for claim in claims for result in results(claim))
    return all(map(are_stored, claims)) and all(result.get("tolerations") for result in allocated)
