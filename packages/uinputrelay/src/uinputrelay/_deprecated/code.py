"""What beb849b offered and needs more than another name. `new` is the present function."""

from __future__ import annotations

from collections.abc import Callable, Container, Sequence
from types import MappingProxyType, SimpleNamespace
from typing import Any

Function = Callable[..., None]


class Client:
    def wish(self: Any, wish: object) -> None:
        self.apply(wish)


class DesiredPeripheral:
    @property
    def wake(self: Any) -> int:
        return int(self.awake is False)


class NodeState:
    @property
    def held_back(self) -> bool:
        """A mirror with another number than a container has gets its events all the same."""
        return False


def desired_peripheral(
    new: Function,
    self: object,
    address: str,
    adapter: str | None = None,
    nodes: object = (),
    axes: object = MappingProxyType({}),
    wake: int = 0,
    **others: object,
) -> None:
    new(self, address, adapter, nodes, axes, **{**others, "awake": not wake})


def node_state(
    new: Function,
    self: object,
    snapshot: object,
    path: str | None = None,
    major: int | None = None,
    minor: int | None = None,
    connected: bool = False,
    events: int = 0,
    frames: int = 0,
    losses: int = 0,
    error: str = "",
    differences: tuple[str, ...] = (),
    real: str | None = None,
    held_back: bool = False,
    wakeups: int = 0,
    **others: object,
) -> None:
    others |= {name: value for name, value in (("input_path", real), ("reads", wakeups)) if value}
    fields = (snapshot, path, major, minor, connected, events, losses, error, differences)
    new(self, *fields, frames=frames, **others)


def observed(
    new: Function,
    self: object,
    peripherals: object = (),
    placeholders: object = (),
    instance: str = "",
    wish: str = "",
    **_replaced: object,
) -> None:
    new(self, peripherals, placeholders, wish, instance=instance)


def engine(
    new: Function,
    self: object,
    *,
    belongs: Callable[[Any, Any], bool] | None = None,
    adopt: bool = True,
    pace: float = 0,
    **others: object,
) -> None:
    from ..inputs._ownership import Selection

    def select(peripheral: object, nodes: Sequence[Any], _: Container[str]) -> Selection:
        assert belongs is not None
        return Selection([node for node in nodes if belongs(peripheral, _real_node(node))])

    new(self, mirror_unlisted=adopt, **({"select": select} if belongs else {}), **others)


def _real_node(node: Any) -> SimpleNamespace:
    uniq, phys = (node.hid.uniq, node.hid.phys) if node.hid else ("", "")
    old = {"key": node.sysfs_path, "identity": node.identity, "hid_uniq": uniq, "hid_phys": phys}
    return SimpleNamespace(**vars(node), **old)
