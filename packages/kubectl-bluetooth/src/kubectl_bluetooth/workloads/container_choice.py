"""Chooses the container of a workload that gets the controllers."""

from __future__ import annotations

from ..kubectl import Object
from ..problem import USAGE, Problem
from ..shared.diagnosis.cluster import CONTAINER_ANNOTATION, Workload, annotations_of
from ..shared.diagnosis.programs import DEFAULT_CONTAINER, container_named_after
from ..shared.workloads import OWN_CLAIM


def container_of(item: Object, wanted: str, stated_before: str = "") -> Object:
    """Choose the container of a workload that gets the claim for controllers, and return it.

    The first of these that exists is chosen: the container `wanted`, the container that the pods'
    annotation names or that already uses the claim, the container `stated_before` from an earlier
    `use --container`, kubectl's default container, the container that is named after the workload,
    and the first container. Raises Problem if `wanted` is given and does not exist.
    """
    pod = item["spec"]["template"]
    names = [container["name"] for container in pod["spec"]["containers"]]
    if wanted and wanted not in names:
        raise Problem(f"There is no container {wanted}. These exist: {', '.join(names)}.", USAGE)
    annotations = annotations_of(pod)
    preferred = (
        wanted,
        annotations.get(CONTAINER_ANNOTATION),
        *(
            container["name"]
            for container in pod["spec"]["containers"]
            if OWN_CLAIM in claim_names(container)
        ),
        stated_before,
        annotations.get(DEFAULT_CONTAINER),
        container_named_after(Workload.of(item), names),
    )
    chosen = next((name for name in preferred if name in names), names[0])
    return dict(pod["spec"]["containers"][names.index(chosen)])


def claims_of_container(container: Object) -> list[Object]:
    """Return the entries in `resources.claims` of a container."""
    return list(container.get("resources", {}).get("claims", ()))


def claim_names(container: Object) -> list[str]:
    """Return the names of the claims that a container lists in `resources.claims`."""
    return [claim["name"] for claim in claims_of_container(container)]
