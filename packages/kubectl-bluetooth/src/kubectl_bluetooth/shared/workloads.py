"""The name by which a user knows a pod: that of its Deployment, DaemonSet or Job."""

from __future__ import annotations

import re

# Generated parts of names have no vowels (k8s.io/apimachinery, pkg/util/rand). A Deployment adds
# the hash of its template, and every controller except the StatefulSet's adds five characters.
_GENERATED = re.compile("(?:-[b-df-hj-np-tv-xz24-9]{6,10})?-[b-df-hj-np-tv-xz24-9]{5}$")


def workload_of(pod: str) -> str:
    """Return games/retroarch for games/retroarch-5d9f7c8b64-x7k2p, and other names as they are."""
    return _GENERATED.sub("", pod)
