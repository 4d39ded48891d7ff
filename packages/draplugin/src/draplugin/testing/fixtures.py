"""pytest fixtures for a driver's tests: `pytest_plugins = ["draplugin.testing.fixtures"]`."""

from __future__ import annotations

import tempfile
from collections.abc import AsyncIterator, Iterator
from pathlib import Path

import pytest
import pytest_asyncio

from ._apiserver import ApiServerNotFound, LocalApiServer, find_assets
from ._kubelet import FakeKubelet

__all__ = ["api_server", "fake_kubelet", "kubelet_root"]


@pytest.fixture(scope="session")
def api_server() -> Iterator[LocalApiServer]:
    """Provide a real kube-apiserver, or skip the test if its programs are not installed."""
    try:
        assets = find_assets()
    except ApiServerNotFound as reason:
        pytest.skip(str(reason))
    with LocalApiServer(assets) as server:
        yield server


@pytest.fixture
def kubelet_root() -> Iterator[Path]:
    """Provide a temporary directory with a short path.

    The paths of pytest's own temporary directories are too long for unix sockets.
    """
    with tempfile.TemporaryDirectory(prefix="k") as directory:
        yield Path(directory)


@pytest_asyncio.fixture
async def fake_kubelet(kubelet_root: Path) -> AsyncIterator[FakeKubelet]:
    """Provide a running FakeKubelet."""
    async with FakeKubelet(kubelet_root) as running:
        yield running
