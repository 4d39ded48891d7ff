"""Test the conformance suite: a correct driver passes, and each broken driver fails one check."""

from __future__ import annotations

import asyncio
import inspect
import os
import subprocess
import sys
import tempfile
from pathlib import Path
from typing import TYPE_CHECKING

import pytest
from draplugin import Api
from draplugin.conformance import test_conformance as suite
from draplugin.conformance.harness import DriverFactory, start_harness

from .broken import BROKEN, driver

if TYPE_CHECKING:
    from harness.cluster.controlplane import ControlPlane

pytestmark = pytest.mark.api
# All tests share one event loop, because grpc keeps references to a loop after it is closed.
one_loop = pytest.mark.asyncio(loop_scope="module")
MAX_CONCURRENT = 7
# The timeout of a test in the suite.
CHECK_SECONDS = 60
EXAMPLE = Path(__file__).parents[2] / "examples" / "fortune-driver"
CHECKS = {
    name: check
    for name, check in inspect.getmembers(suite, inspect.iscoroutinefunction)
    if name.startswith("test_")
}


async def failing(make: DriverFactory, kubeconfig: Path) -> dict[str, str]:
    """Return the checks that a driver fails, with the error; several run at once, on separate nodes."""
    slots = asyncio.Semaphore(MAX_CONCURRENT)

    async def run(name: str, admin: Api) -> str:
        with tempfile.TemporaryDirectory(prefix="k") as root:
            async with slots, start_harness(kubeconfig, Path(root), make, admin) as harness:
                try:
                    async with asyncio.timeout(CHECK_SECONDS):
                        await CHECKS[name](harness)
                except (Exception, pytest.fail.Exception) as error:
                    return f"{type(error).__name__}: {error}"
                return ""

    async with await Api.connect(kubeconfig, manager="conformance") as admin:
        errors = await asyncio.gather(*(run(name, admin) for name in CHECKS))
    return {name: error for name, error in zip(CHECKS, errors, strict=True) if error}


@one_loop
async def test_a_correct_driver_passes_all_checks(api: Path) -> None:
    assert await failing(driver(), api) == {}


def test_each_check_has_a_broken_driver() -> None:
    assert sorted(BROKEN) == sorted(CHECKS)


@one_loop
@pytest.mark.parametrize("check", sorted(BROKEN))
async def test_a_broken_driver_fails_only_its_check(api: Path, check: str) -> None:
    async with BROKEN[check]() as make:
        failures = await failing(make, api)
    assert list(failures) == [check], failures


def test_the_example_driver_passes_the_conformance_suite(
    control_plane: ControlPlane, tmp_path: Path
) -> None:
    command = [sys.executable, "-m", "pytest", "--pyargs", "draplugin.conformance", "-q"]
    command += [
        "--driver",
        "fortune_driver:make",
        "-p",
        "no:cacheprovider",
        "--rootdir",
        str(EXAMPLE),
    ]
    environment = {**os.environ, "KUBEBUILDER_ASSETS": str(control_plane.binaries)}
    environment.pop("PYTEST_ADDOPTS", None)
    result = subprocess.run(
        command, cwd=EXAMPLE, env=environment, capture_output=True, text=True, check=False
    )
    assert result.returncode == 0, result.stdout + result.stderr
    assert f"{len(CHECKS)} passed, 4 skipped" in result.stdout
