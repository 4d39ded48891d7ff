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
    """The environment variables, folders and disks that a pytest plugin adds to a guest."""

    # Environment variables for the pytest process in the guest.
    environment: dict[str, str] = field(default_factory=dict)
    # Path in the guest -> the folder of the host that is mounted there, read-only.
    folders: dict[str, Path] = field(default_factory=dict)
    # Disks that store folders of the guest.
    disks: tuple[Disk, ...] = ()

    def shares(self) -> tuple[Share, ...]:
        """Return the folders as shares for `harness.vm.options.Options`."""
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
