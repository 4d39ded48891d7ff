"""Chooses the container of a workload that gets the controllers."""

from __future__ import annotations

from ...cluster.kubectl import Object
from ...model.diagnosis.input_reader import guess_reader
from ...model.pod_containers import containers_of
from ...model.programs import DEFAULT_CONTAINER
from ...model.snapshot import annotations_of
from ...model.workloads import CONTAINER_ANNOTATION, OWN_CLAIM, Workload
from ...problem import USAGE, Problem


def container_of(item: Object, wanted: str, stated_before: str = "") -> Object:
    """Choose the container of a workload that gets the claim for controllers, and return it.

    The first of these that exists is chosen: the container `wanted`, the container that the pods'
    annotation names or that already uses the claim, the container `stated_before` from an earlier
    `use --container`, kubectl's default container, and the container that probably reads the input.
    Raises Problem if `wanted` is given and does not exist.
    """
    pod = item["spec"]["template"]
    containers = {container["name"]: container for container in containers_of(item)}
    if wanted and wanted not in containers:
        names = ", ".join(containers)
        raise Problem(f"There is no container {wanted}. These exist: {names}.", USAGE)
    annotations = annotations_of(pod)
    preferred = (
        wanted,
        annotations.get(CONTAINER_ANNOTATION),
        *(name for name, container in containers.items() if OWN_CLAIM in claim_names(container)),
        stated_before,
        annotations.get(DEFAULT_CONTAINER),
        guess_reader(Workload.of(item), pod["spec"]),
    )
    return dict(next(containers[name] for name in preferred if name in containers))


def claims_of_container(container: Object) -> list[Object]:
    """Return the entries in `resources.claims` of a container."""
    return list(container.get("resources", {}).get("claims", ()))


def claim_names(container: Object) -> list[str]:
    """Return the names of the claims that a container lists in `resources.claims`."""
    return [claim["name"] for claim in claims_of_container(container)]
