"""Recognises an operator that is too old for this plugin.

The plugin works with the operator of its own release and of the previous one. The tag of the
operator's image begins with its release, as in 0.6.0-1a2b3c4d5e. Any other tag says nothing.
"""

from __future__ import annotations

import re
from collections.abc import Iterable, Iterator

from .. import __version__
from .kinds.pods import Pod

_IMAGE = re.compile(r"(?:.*/)?bluetooth-operator:(\d{1,9})\.(\d{1,9})\.\d+(?:[-@].*)?")


def too_old(pods: Iterable[Pod], plugin: str = __version__) -> str:
    """Return a sentence if one of the pods is an operator from before the previous release.

    `plugin` is the version of the plugin. The result is empty if no pod shows such an operator.
    """
    oldest = min(_releases(pods), default=None)
    if oldest is None or oldest >= _previous(plugin):
        return ""
    return (
        f"The operator's image has a tag of release {oldest[0]}.{oldest[1]}, which is too old for"
        f" this plugin ({plugin}), so update the operator."
    )


def _releases(pods: Iterable[Pod]) -> Iterator[tuple[int, int]]:
    """Yield the major and minor number in the image tag of each operator among the pods."""
    for pod in pods:
        for container in pod.spec.containers:
            found = _IMAGE.fullmatch(container.image)
            if found and container.name == "operator":
                yield int(found[1]), int(found[2])


def _previous(version: str) -> tuple[int, int]:
    """Return the oldest release that can be the one before `version`."""
    major, minor = map(int, version.split(".")[:2])
    return (major, minor - 1) if minor else (major - 1, 0)
