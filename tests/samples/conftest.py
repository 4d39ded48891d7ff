"""Give the guest the root file systems of the samples' images."""

from __future__ import annotations

from collections.abc import Sequence
from pathlib import Path

import pytest

from harness.containers import sample_images
from harness.containers.sample import ROOTS
from harness.vm.hooks import GuestPreparation

# The samples that have an image.
SAMPLES = ("game", "kiosk", "speaker", "two-players")


def pytest_lab_prepare(items: Sequence[pytest.Item]) -> GuestPreparation | None:
    """Host: build the images if a test of this folder will run."""
    if not any(Path(__file__).parent in item.path.parents for item in items):
        return None
    folders = {str(ROOTS / sample): sample_images.build(sample) for sample in SAMPLES}
    return GuestPreparation(folders=folders)
