"""The input nodes that belong to a peripheral."""

from __future__ import annotations

import pytest
from uinputrelay import DesiredPeripheral
from uinputrelay._inputs.addresses import HidDevice
from uinputrelay._inputs.discovery import InputNode
from uinputrelay._inputs.ownership import select_by_address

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
