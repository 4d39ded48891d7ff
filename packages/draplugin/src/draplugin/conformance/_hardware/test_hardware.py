"""Rules for drivers that change their hardware: it returns to its state from before the claim.

These tests need the option `--driver-hardware`, and are skipped without it.
"""

from __future__ import annotations

import contextlib
from collections.abc import Awaitable, Callable, Iterator
from functools import partial

import pytest

from draplugin.driver._model import ClaimRef
from draplugin.testing import PrepareFailed

from ..harness import Harness, eventually
from .kill import FileHistory
from .state import hardware_state

pytestmark = [pytest.mark.asyncio, pytest.mark.timeout(180)]
_Device = tuple[str, str]
# About this number of devices is tested. They are spread over all devices, because a driver can
# treat several kinds of devices differently.
_SAMPLE = 4


async def test_unprepare_restores_the_hardware(harness: Harness) -> None:
    async def prepare_twice(driver: str, claim: ClaimRef) -> None:
        async with harness.running():
            await harness.kubelet.prepare(driver, claim)
        # A restarted kubelet prepares the claims of running pods again.
        await _prepare_and_unprepare(harness, driver, claim)

    await _check(harness, prepare_twice, "a repeated prepare")


async def test_a_refused_claim_leaves_the_hardware_unchanged(harness: Harness) -> None:
    driver, devices = await _devices_that_change(harness)
    async with harness.running():
        before = hardware_state(harness)
        published = await harness.devices()

        async def refuse(claim: ClaimRef, why: str) -> None:
            # A driver can also accept the claim, for example if it has no parameters.
            with contextlib.suppress(PrepareFailed):
                await harness.kubelet.prepare(driver, claim)
            await harness.kubelet.unprepare(driver, claim)
            assert hardware_state(harness) == before, (
                f"the hardware stays changed after a claim {why}"
            )

        for device in devices:
            claim = await harness.create_claim(driver, devices=[device, (device[0], "missing")])
            await refuse(claim, f"for {device[1]} and a device that does not exist")
            if others := [other for other in published if other != device]:
                parameters = [harness.parameters, {"unknownToEveryDriver": True}]
                pair = [device, others[0]]
                claim = await harness.create_claim(driver, devices=pair, parameters=parameters)
                await refuse(claim, f"for {device[1]} and a device with a wrong parameter")
            with _without_cdi_directory(harness):
                claim = await harness.create_claim(driver, device)
                await refuse(claim, f"for {device[1]} whose CDI file cannot be written")


async def test_the_hardware_is_restored_after_a_kill_during_prepare(harness: Harness) -> None:
    async def kill(driver: str, claim: ClaimRef, *, pod_remains: bool) -> None:
        history = FileHistory(harness.kubelet.root, partial(hardware_state, harness))
        async with harness.running():
            with history.recording():
                await harness.kubelet.prepare(driver, claim)
            prepared = hardware_state(harness)
            if history.is_empty:
                await harness.kubelet.unprepare(driver, claim)
                pytest.skip("a kill can be imitated only if the driver runs in pytest's process")
        history.go_back_to(prepared)
        await _continue(harness, driver, claim, pod_remains=pod_remains)

    await _check(harness, partial(kill, pod_remains=True), "a kill and another prepare")
    await _check(harness, partial(kill, pod_remains=False), "a kill")


async def test_the_hardware_is_restored_after_a_reboot(harness: Harness) -> None:
    async def reboot(driver: str, claim: ClaimRef, *, pod_remains: bool) -> None:
        async with harness.running():
            await harness.kubelet.prepare(driver, claim)
        harness.reboot()
        await _continue(harness, driver, claim, pod_remains=pod_remains)

    await _check(harness, partial(reboot, pod_remains=True), "a reboot and another prepare")
    await _check(harness, partial(reboot, pod_remains=False), "a reboot")


async def _check(
    harness: Harness, life: Callable[[str, ClaimRef], Awaitable[None]], what: str
) -> None:
    """Run the `life` of a claim for some devices, and require that it restores the hardware."""
    driver, devices = await _devices_that_change(harness)
    for device in devices:
        before = hardware_state(harness)
        await life(driver, await harness.create_claim(driver, device))
        assert hardware_state(harness) == before, (
            f"after {what}, unprepare has not restored the hardware of {device[1]}; "
            "record each change with draplugin.UndoLog before you make it"
        )


async def _devices_that_change(harness: Harness) -> tuple[str, list[_Device]]:
    """Return the driver's name, and some devices for which `prepare` changes the hardware."""
    if harness.hardware is None:
        pytest.skip("needs the option --driver-hardware")
    changing = []
    async with harness.running() as driver:
        devices = await eventually(harness.devices, "the driver published no device")
        for device in devices[:: max(1, len(devices) // _SAMPLE)]:
            before = hardware_state(harness)
            claim = await harness.create_claim(driver, device)
            await harness.kubelet.prepare(driver, claim)
            if hardware_state(harness) != before:
                changing.append(device)
            await harness.kubelet.unprepare(driver, claim)
            assert hardware_state(harness) == before, f"unprepare has not restored {device[1]}"
    if not changing:
        pytest.skip(
            "prepare has not changed what --driver-hardware reports. Either the driver needs "
            "--driver-parameters, or a failed test has left the hardware in the prepared state"
        )
    return driver, changing


async def _continue(harness: Harness, driver: str, claim: ClaimRef, *, pod_remains: bool) -> None:
    """Start the driver again and unprepare the claim. If its pod remains, prepare it first."""
    if pod_remains:
        await _prepare_and_unprepare(harness, driver, claim)
        return
    async with harness.running():
        await harness.kubelet.unprepare(driver, claim)


async def _prepare_and_unprepare(harness: Harness, driver: str, claim: ClaimRef) -> None:
    async with harness.running():
        # The plugin is called directly, because the kubelet sends no claim that it has prepared.
        plugin = await harness.kubelet.registered(driver)
        results = await plugin.client.prepare(plugin.service, [claim], 10.0)
        assert not results[claim.uid].error, results[claim.uid].error
        await harness.kubelet.unprepare(driver, claim)


@contextlib.contextmanager
def _without_cdi_directory(harness: Harness) -> Iterator[None]:
    """Replace the CDI directory with a dangling link, in which even root cannot create a file."""
    directory = harness.environment.cdi_dir
    moved = directory.with_name(f"{directory.name}.moved")
    directory.mkdir(exist_ok=True)
    directory.rename(moved)
    directory.symlink_to(directory.with_name("missing") / "cdi")
    try:
        yield
    finally:
        directory.unlink()
        moved.rename(directory)
