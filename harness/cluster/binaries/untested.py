"""Say what a plain `pytest` leaves untested if it had to take the packaged Kubernetes."""

from __future__ import annotations

from harness.cluster.binaries import build, packaged

_TEXT = f"""\
These tests used Kubernetes {packaged.RELEASE}, because the newest release could not be downloaded.
That leaves untested:
  - device taints, and so the eviction of a pod whose controller is disconnected or unpaired
  - the tests that were skipped above with the reason "needs a newer Kubernetes"
  - any other difference in the newest API server, scheduler and kubelet
To compile the newest release, which all later runs then use: ./dev nox -s kubernetes
"""


def text() -> str:
    """Return a text on what the older Kubernetes leaves untested, or "" if the newest was used."""
    return "" if build.has_newest() else _TEXT
