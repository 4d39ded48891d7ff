"""The input nodes that belong to a peripheral."""

from __future__ import annotations

from dataclasses import replace
from typing import Any

import pytest
from uinputrelay import DesiredPeripheral
from uinputrelay._inputs.addresses import HidDevice
from uinputrelay._inputs.discovery import InputNode
from uinputrelay._inputs.ownership import NamedNode, select_by_address

ADDRESS, ADAPTER = "A0:AB:51:33:B7:12", "04:4A:69:66:92:27"
OTHER = "A0:AB:51:33:B7:13"


def _node(order: int, hid: HidDevice | None, uniq: str = "") -> InputNode:
    path = f"/dev/input/event{order}"
    return InputNode(f"input{order}", path, 64 + order, "Pad", uniq, "", order, True, hid)


ADDRESSES = {
    "the kernel's HIDP writes both in lower case": (
        ADAPTER, "a0:ab:51:33:b7:12", "04:4a:69:66:92:27", True,
    ),
    "upper case": (ADAPTER, ADDRESS, ADAPTER, True),
    "a driver that appends to phys": (ADAPTER, ADDRESS, f"{ADAPTER}/input0", True),
    "another device": (ADAPTER, OTHER, ADAPTER, False),
    "another adapter": (ADAPTER, ADDRESS, "04:4A:69:66:92:28", False),
    "any adapter": (None, ADDRESS, "04:4A:69:66:92:28", True),
    "a HID device without uniq": (None, "", ADAPTER, False),
    "a longer uniq": (None, f"{ADDRESS}0", ADAPTER, False),
}  # fmt: skip


@pytest.mark.parametrize(("adapter", "uniq", "phys", "belongs"), ADDRESSES.values(), ids=ADDRESSES)
def test_the_addresses_of_the_hid_device_decide(
    adapter: str | None, uniq: str, phys: str, belongs: bool
) -> None:
    node = _node(1, HidDevice("hid/1", uniq, phys))
    selection = select_by_address(DesiredPeripheral(ADDRESS, adapter), [node], ())
    assert selection == ([node] if belongs else [], "")


def test_the_uniq_of_the_input_node_itself_does_not_count() -> None:
    nodes = [
        _node(1, None, uniq=ADDRESS),
        _node(2, HidDevice("hid/1", OTHER, ADAPTER), uniq=ADDRESS),
        _node(3, HidDevice("hid/2", "", ADAPTER), uniq=ADDRESS),
    ]
    assert select_by_address(DesiredPeripheral(ADDRESS), nodes, ()) == ([], "")


FIRST = HidDevice("hid/0005:054C:0CE6.0001", ADDRESS, ADAPTER)
SECOND = HidDevice("hid/0005:045E:02FD.0002", ADDRESS, ADAPTER)
SAME_MODEL = HidDevice("hid/0005:054C:0CE6.0003", ADDRESS, ADAPTER)
UNCONFIRMED = HidDevice("hid/0005:054C:0CE6.0004", ADDRESS, ADAPTER, confirmed=False)
RECONNECT = "Turn the device off and on again"

# The HID devices of nodes 1, 2, 3..., the attached nodes, the selected nodes, and part of the error.
SEVERAL: dict[str, tuple[list[HidDevice], set[int], list[int], str]] = {
    "all nodes of one device": ([FIRST, FIRST, FIRST], {2}, [1, 2, 3], ""),
    "the first of two devices": (
        [FIRST, SECOND, FIRST], set(), [1, 3],
        "045E:02FD.0002 is not mirrored while 0005:054C:0CE6.0001",
    ),
    "all HID services of an LE device": ([FIRST, SAME_MODEL], set(), [1, 2], ""),
    "all HID services of an LE device, in another order": ([SAME_MODEL, FIRST], {2}, [1, 2], ""),
    "the attached device stays": (
        [FIRST, SECOND, SECOND], {3}, [2, 3],
        "054C:0CE6.0001 is not mirrored while 0005:045E:02FD.0002",
    ),
    "the other device after the attached one has left": ([SECOND], {1}, [1], ""),
    "an unconfirmed device waits": ([UNCONFIRMED], set(), [], RECONNECT),
    "an unconfirmed device waits beside another": ([UNCONFIRMED, FIRST], set(), [2], RECONNECT),
}  # fmt: skip


@pytest.mark.parametrize(
    ("devices", "attached", "selected", "error"), SEVERAL.values(), ids=SEVERAL
)
def test_one_hid_device_of_an_address_is_selected(
    devices: list[HidDevice], attached: set[int], selected: list[int], error: str
) -> None:
    nodes = [_node(order, hid) for order, hid in enumerate(devices, 1)]
    attached_paths = {f"input{order}" for order in attached}
    selection = select_by_address(DesiredPeripheral(ADDRESS), nodes, attached_paths)
    assert [node.order for node in selection.nodes] == selected
    assert error in selection.error
    assert bool(error) == bool(selection.error)


# The uniq of all nodes, the number of the named node, and then for each scan the numbers of the
# nodes that exist, with the number of the node that is mirrored.
STORIES = {
    "the second twin": ("", 2, [((1, 2), 2), ((2,), 2), ((), None), ((3,), None), ((3, 4), 4)]),
    "the first twin": ("", 1, [((1, 2), 1), ((2,), None), ((), None), ((3,), 3), ((3, 4), 3)]),
    "twins with a uniq": ("A", 1, [((1, 2), 1), ((2,), None), ((3, 4), 3)]),
    "twins that return between two scans": ("", 2, [((1, 2), 2), ((3, 4), 4)]),
    "only the named twin reconnects": ("", 1, [((1, 2), 1), ((2,), None), ((2, 3), 3)]),
    "only the other twin reconnects": ("", 2, [((1, 2), 2), ((2, 3), 2), ((3,), None), ((3, 4), 4)]),
    "a twin that comes later": ("", 1, [((1,), 1), ((1, 2), 1), ((2,), None), ((2, 3), 3)]),
    "a new link before the old one ends": ("A", 1, [((1,), 1), ((1, 2), 1), ((2,), 2)]),
}  # fmt: skip


@pytest.mark.parametrize(("uniq", "number", "scans"), STORIES.values(), ids=STORIES)
def test_a_named_node_is_not_confused_with_its_twin(
    uniq: str, number: int, scans: list[tuple[tuple[int, ...], int | None]]
) -> None:
    def nodes(*numbers: int) -> list[InputNode]:
        return [_node(order, None, uniq) for order in numbers]

    named = NamedNode(_node(number, None, uniq), nodes(*scans[0][0]))
    for existing, mirrored in scans:
        assert named.follow(nodes(*existing)) == (nodes(mirrored) if mirrored else []), existing


@pytest.mark.parametrize(
    ("uniq", "changes", "is_same"),
    [
        ("", {"phys": "another socket"}, False),
        ("", {"name": "Another Pad"}, False),
        ("", {"uniq": "A"}, False),
        ("A", {"uniq": "B"}, False),
        ("A", {"phys": "another socket"}, True),
    ],
)
def test_a_named_node_returns_with_its_uniq_or_else_with_its_phys(
    uniq: str, changes: dict[str, Any], is_same: bool
) -> None:
    first = _node(1, None, uniq)
    later = replace(_node(2, None, uniq), **changes)
    assert NamedNode(first, [first]).follow([later]) == ([later] if is_same else [])
