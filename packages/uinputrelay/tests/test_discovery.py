"""The list of input nodes."""

from __future__ import annotations

from collections.abc import Iterator
from pathlib import Path

import pytest
from uinputrelay._inputs.discovery import Discovery, InputNode
from uinputrelay._mirrors.numbers import used_minors


class Inputs:
    """A folder that stands in for /sys/class/input, and the results of udev queries."""

    def __init__(self, folder: Path) -> None:
        self.folder = folder
        self.nodes: dict[str, InputNode | None] = {}
        self.queried: list[str] = []

    def plug(self, name: str, order: int, *, phys: str = "", settled: bool = True) -> None:
        """Add a node with an ``inputN`` of its own."""
        self.unplug(name)
        (self.folder / name).symlink_to(f"../../devices/virtual/input/input{order}/{name}")
        node = InputNode(f"input{order}", f"/dev/input/{name}", 64, "Pad", "", phys, order, settled)
        self.nodes[name] = node

    def unplug(self, name: str) -> None:
        """Remove a node, if it exists."""
        (self.folder / name).unlink(missing_ok=True)

    def query(self, name: str) -> InputNode | None:
        """Stand in for a udev query."""
        self.queried.append(name)
        return self.nodes[name]


@pytest.fixture
def inputs(tmp_path: Path) -> Inputs:
    return Inputs(tmp_path)


@pytest.fixture
def discovery(inputs: Inputs, monkeypatch: pytest.MonkeyPatch) -> Iterator[Discovery]:
    new_discovery = Discovery("relay/", inputs.folder)
    monkeypatch.setattr(new_discovery, "_query", inputs.query)
    yield new_discovery
    new_discovery.close()


def test_input_nodes_are_listed_in_order_of_registration_without_mirrors_and_joysticks(
    discovery: Discovery, inputs: Inputs
) -> None:
    inputs.plug("event7", 3)
    inputs.plug("event2", 11)
    inputs.plug("event3", 12, phys="relay/AA/0")
    inputs.plug("js0", 4)
    assert [node.path for node in discovery.scan()] == ["/dev/input/event7", "/dev/input/event2"]
    assert "js0" not in inputs.queried


def test_udev_is_queried_once_for_each_node(discovery: Discovery, inputs: Inputs) -> None:
    """No event is forwarded during a scan."""
    inputs.plug("event2", 11)
    inputs.plug("event3", 12, phys="relay/AA/0")
    first = discovery.scan()
    inputs.plug("event4", 13)
    assert [node.order for node in discovery.scan()] == [11, 13]
    assert discovery.scan()[:1] == first
    assert sorted(inputs.queried) == ["event2", "event3", "event4"]


def test_udev_is_queried_again_until_its_rules_have_run(
    discovery: Discovery, inputs: Inputs
) -> None:
    inputs.plug("event2", 11, settled=False)
    assert [node.settled for node in discovery.scan()] == [False]
    inputs.plug("event2", 11)
    assert [node.settled for node in discovery.scan()] == [True]


def test_a_node_that_reuses_a_name_is_queried_again(discovery: Discovery, inputs: Inputs) -> None:
    inputs.plug("event2", 11)
    before = discovery.scan()
    inputs.plug("event2", 12)
    after = discovery.scan()
    assert ([node.order for node in before], [node.order for node in after]) == ([11], [12])
    inputs.unplug("event2")
    assert discovery.scan() == []


def test_a_node_that_udev_does_not_know_yet_is_queried_again(
    discovery: Discovery, inputs: Inputs
) -> None:
    inputs.plug("event2", 11)
    node, inputs.nodes["event2"] = inputs.nodes["event2"], None
    assert discovery.scan() == []
    inputs.nodes["event2"] = node
    assert discovery.scan() == [node]


def test_without_sys_class_input_there_is_no_node(tmp_path: Path) -> None:
    discovery = Discovery("relay/", tmp_path / "input")
    assert discovery.scan() == []
    discovery.close()


def test_used_minors_include_all_nodes_of_the_input_major(tmp_path: Path) -> None:
    for name in ("13:0", "13:64", "13:256", "10:223", "113:65", "1:13"):
        (tmp_path / name).touch()
    assert used_minors(tmp_path) == {0, 64, 256}
