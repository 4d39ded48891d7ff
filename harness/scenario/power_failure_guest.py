"""The parts of `test_power_failure` that run in the virtual machine, one in each boot."""

from __future__ import annotations

import asyncio
import os
import sys
from collections.abc import AsyncIterator
from contextlib import asynccontextmanager
from pathlib import Path

from draplugin.kube import NAMESPACES, Api

from harness.bluetooth.controllers import DualSense
from harness.bluetooth.radio import FIRST_RADIO, Bluetoothd, Bus, VirtualRadios
from harness.bluetooth.virtualnode import BONDS
from harness.cluster.node.runner import Folders
from harness.scenario.scenario import DUALSENSE, Scenario
from harness.scenario.system import SystemUnderTest
from harness.vm.machines import RESULTS

NAMESPACE = "living-room"


@asynccontextmanager
async def started_node() -> AsyncIterator[Scenario]:
    """Restore the bonds, start bluetoothd and then the operator, and yield a gamepad's scenario.

    This is the order in which a real node boots.
    """
    logs = Path(RESULTS)
    kubeconfig = Folders.from_environment().credentials / "admin.kubeconfig"
    async with await Api.connect(kubeconfig, manager="tests") as api:
        system = SystemUnderTest(api, kubeconfig, "lab", logs)
        await system.register_node()
        with Bus(logs), VirtualRadios(logs):
            print(await system.restore())
            async with DualSense(logs, keys=logs / "dualsense-keys.json") as gamepad:
                with Bluetoothd(logs):
                    await system.start()
                    yield Scenario(api, system, gamepad, DUALSENSE, NAMESPACE)
                    system.stop()
                    await system.clear()  # later tests use the same cluster


async def pair() -> None:
    """Pair the gamepad, and end the guest without warning when the bond is in a Secret."""
    async with started_node() as scenario:
        await scenario.api.create(NAMESPACES, {"metadata": {"name": NAMESPACE}})
        await scenario.pair()
        await scenario.wait_until_stored()
        # Reboot at once, without unmounting the disk (Linux, admin-guide/sysrq.rst).
        os.sync()
        Path("/proc/sysrq-trigger").write_text("b")


async def reconnect() -> None:
    """Wake the gamepad after the reboot, and wait until a pod can claim it.

    A power failure can leave a new file empty, depending on the moment. To test that case every
    time, this function empties the file with the keys, so the bond must come from the Secret.
    """
    (info,) = (BONDS / FIRST_RADIO).glob("*:*/info")
    assert "[LinkKey]" in info.read_text(), "the disk has lost a file that was synced"
    info.write_text("")
    async with started_node() as scenario:
        await scenario.wake()


if __name__ == "__main__":
    asyncio.run({"pair": pair, "reconnect": reconnect}[sys.argv[1]]())
