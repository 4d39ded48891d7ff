"""A real API server accepts the objects of the manual's single pod."""

from __future__ import annotations

import re
from pathlib import Path

import pytest

from harness.cluster.controlplane import ControlPlane

from .test_apply import DRY_RUN

pytestmark = pytest.mark.api

README = Path(__file__).parents[2] / "docs/how-to/single-pod.md"


def test_the_objects_in_the_readme_are_accepted(deployed: ControlPlane, tmp_path: Path) -> None:
    text = README.read_text()
    blocks = re.findall(r"^```yaml\n(.*?)^```", text, re.MULTILINE | re.DOTALL)
    file = tmp_path / "readme.yaml"
    file.write_text("---\n".join(blocks))
    created = deployed.kubectl(*DRY_RUN, "-f", str(file)).split("\n")
    kinds = ["resourceclaim.resource.k8s.io/pad", "pod/player"]
    assert [line.split()[0] for line in created if line] == kinds
