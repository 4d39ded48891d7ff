"""Fixtures of the conformance suite."""

from __future__ import annotations

from collections.abc import AsyncIterator
from pathlib import Path

import pytest
import pytest_asyncio

from draplugin.testing._apiserver import ApiServerNotFound, find_assets
from draplugin.testing.fixtures import api_server, kubelet_root

from . import _options
from ._hardware.state import restoring_hardware
from .harness import DriverFactory, Harness, start_harness

__all__ = ["api_server", "harness", "kubeconfig", "kubelet_root", "make"]

_HOW = """The suite needs an API server. Install the two programs with setup-envtest
(https://book.kubebuilder.io/reference/envtest), and run:
    export KUBEBUILDER_ASSETS=$(setup-envtest use -p path)
Or name a cluster for tests, such as one of kind: --driver-kubeconfig ~/.kube/config"""


def pytest_ignore_collect(collection_path: Path, config: pytest.Config) -> bool | None:
    """Ignore the suite if pytest finds it only because it collects the source tree."""
    requested = hasattr(config.option, "driver")
    return None if requested or collection_path.parent != Path(__file__).parent else True


@pytest.fixture(scope="session")
def make(pytestconfig: pytest.Config) -> DriverFactory:
    """Return the factory that runs the driver under test, which the option `--driver` names."""
    return _options.read(pytestconfig)


@pytest.fixture(scope="session")
def kubeconfig(request: pytest.FixtureRequest) -> Path:
    """Return the path of a kubeconfig with administrator rights for a real API server."""
    path = request.config.getoption("--driver-kubeconfig", default=None)
    if path:
        return Path(path)
    try:
        find_assets()
    except ApiServerNotFound as error:
        pytest.exit(f"nothing was tested. {error}.\n{_HOW}", pytest.ExitCode.USAGE_ERROR)
    started: Path = request.getfixturevalue("api_server").kubeconfig
    return started


@pytest_asyncio.fixture
async def harness(
    make: DriverFactory, kubeconfig: Path, kubelet_root: Path
) -> AsyncIterator[Harness]:
    """Provide a node with a fake kubelet, on which the test starts the driver."""
    async with start_harness(kubeconfig, kubelet_root, make) as ready:
        if isinstance(make, _options.DriverUnderTest):
            ready.hardware = make.hardware
            ready.parameters = make.parameters
        async with restoring_hardware(ready):
            yield ready
