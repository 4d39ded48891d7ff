"""The pytest hook with which other plugins pass variables and folders to the guest."""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import dataclass, field
from pathlib import Path

import pytest

from harness.vm.disk import Disk
from harness.vm.options import Share


@dataclass(frozen=True)
class GuestPreparation:
    """Variables and folders for a guest.

    environment: environment variables of the pytest in the guest.
    folders: path in the guest -> folder of the host, which is mounted read-only.
    disks: disks with folders of the guest.
    """

    environment: dict[str, str] = field(default_factory=dict)
    folders: dict[str, Path] = field(default_factory=dict)
    disks: tuple[Disk, ...] = ()

    def shares(self) -> tuple[Share, ...]:
        """Return the folders as shares for `vm.Options`."""
        return tuple(Share(path, guest_path) for guest_path, path in self.folders.items())


@pytest.hookspec
def pytest_lab_prepare(
    config: pytest.Config, items: Sequence[pytest.Item], tree: Path, results: str
) -> GuestPreparation | None:
    """Prepare for a guest that will run these tests. Called on the host before the guest boots.

    tree: the guest's root file system as a folder of the host.
    results: path in the guest of the folder that the host keeps.
    An implementation that starts a service stops it with `config.add_cleanup`, which runs after
    the guest has powered off.
    """
