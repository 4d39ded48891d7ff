"""A real API server accepts the objects of the manual's single pod."""

from __future__ import annotations

from pathlib import Path

import pytest

from harness.cluster.controlplane import ControlPlane
from harness.pages import block

from .test_apply import DRY_RUN

pytestmark = pytest.mark.api

README = Path(__file__).parents[2] / "docs/reference/claims.md"


def test_the_objects_in_the_readme_are_accepted(deployed: ControlPlane, tmp_path: Path) -> None:
    file = tmp_path / "readme.yaml"
    file.write_text(block(README, "Use it in a pod", "yaml"))
    created = deployed.kubectl(*DRY_RUN, "-f", str(file)).split("\n")
    kinds = ["resourceclaim.resource.k8s.io/pad", "pod/player"]
    assert [line.split()[0] for line in created if line] == kinds
