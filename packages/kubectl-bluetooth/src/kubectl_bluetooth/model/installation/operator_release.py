"""Recognises an operator that is too old for this plugin.

The version of the plugin says nothing about the operator, because each package has its own. The tag
of the operator's image begins with the operator's release, as in 0.7.0-1a2b3c4d5e. Any other tag
says nothing.
"""

from __future__ import annotations

import re
from collections.abc import Iterable, Iterator

from ..kinds.pods import Pod

# The major and minor number of the oldest operator that this plugin supports.
OLDEST_OPERATOR = (0, 7)
_IMAGE = re.compile(r"(?:.*/)?bluetooth-operator:(\d{1,9})\.(\d{1,9})\.\d+(?:[-@].*)?")


def too_old(pods: Iterable[Pod]) -> str:
    """Return a sentence if one of the pods is an operator that this plugin does not support.

    The result is empty if no pod shows such an operator.
    """
    oldest = min(_releases(pods), default=None)
    if oldest is None or oldest >= OLDEST_OPERATOR:
        return ""
    major, minor = OLDEST_OPERATOR
    return (
        f"The operator's image has a tag of release {oldest[0]}.{oldest[1]}, but this plugin needs"
        f" {major}.{minor} or newer. Update the operator."
    )


def _releases(pods: Iterable[Pod]) -> Iterator[tuple[int, int]]:
    """Yield the major and minor number in the image tag of each operator among the pods."""
    for pod in pods:
        for container in pod.spec.containers:
            found = _IMAGE.fullmatch(container.image)
            if found and container.name == "operator":
                yield int(found[1]), int(found[2])
