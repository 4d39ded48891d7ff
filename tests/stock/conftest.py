"""The states of the stock node. A fixture does nothing if the node already has its state."""

from __future__ import annotations

import os
from collections.abc import Iterator
from pathlib import Path

import pytest

from harness.stock import keyboard, machine, readme, source
from harness.stock.node import KEPT, StockNode
from harness.vm import results


@pytest.fixture(scope="session")
def stock(request: pytest.FixtureRequest) -> Iterator[StockNode]:
    """The node, whose own bluetoothd has the keys of the keyboard."""
    if kept := os.environ.get(KEPT):
        yield with_keyboard(StockNode(Path(kept)))
        return
    logs = results.folder(request.config.getoption("lab_results"))
    with_release = any("in_release" in test.fixturenames for test in request.session.items)
    with machine.boot(logs, with_release=with_release) as node:
        yield with_keyboard(node)


@pytest.fixture
def in_release() -> str:
    """The command that enters a clone of the newest release."""
    return f"cd ~/{source.RELEASE}"


def with_keyboard(node: StockNode) -> StockNode:
    """Pair the keyboard unless the node has its keys."""
    if node.keyboard("address") not in node.type("sudo find /var/lib/bluetooth -name info"):
        keyboard.pair(node)
    return node


@pytest.fixture
def installed(stock: StockNode) -> StockNode:
    """The node after `./install`."""
    if not stock.containers("bluetooth-system"):
        readme.install(stock)
    return stock


@pytest.fixture
def playing(installed: StockNode) -> StockNode:
    """The node with a paired gamepad, and the README's pod."""
    if not installed.kubectl.get("peripherals")["items"]:
        readme.pair(installed)
    if "player" not in installed.containers("default"):
        readme.start_player(installed)
    return installed
