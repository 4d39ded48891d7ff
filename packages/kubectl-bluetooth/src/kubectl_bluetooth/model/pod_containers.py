"""Builds the part of a patch that changes some containers of a pod."""

from __future__ import annotations

from collections.abc import Iterable

from .kinds.metadata import Object
from .kinds.pods import PodSpec

FIELDS = ("containers", "initContainers")


def in_their_lists(spec: PodSpec, changes: Iterable[Object]) -> Object:
    """Sort the patches for some containers into `containers` and `initContainers` of a pod."""
    sidecars = {container.name for container in spec.init_containers}
    lists: Object = {}
    for change in changes:
        field = "initContainers" if change["name"] in sidecars else "containers"
        lists.setdefault(field, []).append(change)
    return lists
