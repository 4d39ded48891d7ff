"""The keyboard that is paired with the node's own bluetoothd."""

from __future__ import annotations

from harness.bluetooth import inputs
from harness.stock.devices import Device
from harness.stock.node import StockNode


def pair(node: StockNode) -> None:
    """Pair and trust the keyboard with bluetoothctl."""
    pair_with_node(node, node.keyboard, "le")


def pair_with_node(node: StockNode, device: Device, transport: str) -> None:
    """The same for any device. It is trusted first, because a gamepad connects at once."""
    address = device("address")
    _wait_for_property(node, "", "Adapter1 Powered")
    device("advertise")
    with node.terminal("bluetoothctl --agent NoInputNoOutput") as terminal:
        terminal.expect("Agent registered")
        for command, answer in (
            (f"scan {transport}", f"Device {address}"),
            (f"trust {address}", "trust succeeded"),
            (f"pair {address}", "Pairing successful"),
        ):
            terminal.press(f"{command}\n")
            terminal.expect(answer)
        terminal.press("quit\n")
        terminal.finish()


def wake(node: StockNode) -> None:
    """Let the keyboard connect to the node's bluetoothd."""
    node.keyboard("wake")
    node.keyboard("wait_usable")
    path = f"/dev_{node.keyboard('address').replace(':', '_')}"
    _wait_for_property(node, path, "Device1 ServicesResolved")
    node.wait("the keyboard has an input node", lambda: _input_nodes(node))


def type_a_key(node: StockNode) -> None:
    """Tap a key once. The keyboard's input node has to report the press and the release."""
    (device,) = _input_nodes(node)
    with node.terminal(f"sudo evtest {device.path}", seconds=120) as terminal:
        terminal.expect("interrupt to exit")
        node.keyboard("tap", "KEY_A")
        terminal.expect(r"\(KEY_A\), value 1 .*\(KEY_A\), value 0")


def _input_nodes(node: StockNode) -> list[inputs.Node]:
    address = node.keyboard("address")
    devices = inputs.nodes(node.type("cat /proc/bus/input/devices"))
    return [device for device in devices if inputs.is_of(device, address)]


def _wait_for_property(node: StockNode, path: str, name: str) -> None:
    # The call would start a stopped service, which is the job of `./install undo`.
    call = f"call org.bluez /org/bluez/hci0{path} org.freedesktop.DBus.Properties Get"
    command = f"busctl --auto-start=no {call} ss org.bluez.{name}"
    node.wait(f"{name} is true", lambda: node.run(command) == (0, "v b true"), 120)
