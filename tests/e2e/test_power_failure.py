"""A bond survives a power failure of its node, and the gamepad reconnects without a new pairing."""

from __future__ import annotations

from pathlib import Path

import pytest

from harness.cluster.controlplane import ControlPlane
from harness.cluster.kubectl import Kubectl
from harness.cluster.plugin import prepare_guest
from harness.scenario.system import install
from harness.vm import machines, root
from harness.vm.disk import Disk

pytestmark = [pytest.mark.vm, pytest.mark.timeout(1800)]


def test_a_gamepad_reconnects_after_a_power_failure(
    control_plane: ControlPlane, kubectl: Kubectl, tmp_path: Path
) -> None:
    install(kubectl)
    prepared = prepare_guest(control_plane, root.build().tree, machines.RESULTS)
    disk, results = Disk(tmp_path / "disk.img"), tmp_path / "results"

    def run(step: str) -> None:
        with machines.boot(shares=prepared.shares(), disks=(disk,), results=results) as machine:
            command = ["python", "-u", "-m", "harness.scenario.power_failure_guest", step]
            machine.run(command, env=prepared.environment, timeout=800).check()

    with pytest.raises(machines.GuestDiedError, match="the guest exited"):
        run("pair")
    run("reconnect")
