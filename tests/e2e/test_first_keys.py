"""bluetoothd holds the first keys of a device until the relay has grabbed its input nodes."""

from __future__ import annotations

import asyncio
import os
import signal
import string
import termios
import tty
from contextlib import ExitStack, asynccontextmanager, closing, contextmanager
from pathlib import Path

import evdev
import pytest
from evdev import ecodes
from uinputrelay import Client, DesiredNode, DesiredPeripheral, DesiredState

from harness.bluetooth import inputs
from harness.bluetooth.controllers import Modelled, layout
from harness.bluetooth.controllers.reports import IPEGA, KEY_A, TYPING
from harness.bluetooth.radio import FIRST_RADIO
from harness.scenario.system import RELAY_SOCKET, relay_command
from harness.scenario.waiting import until
from harness.vm.daemon import Daemon
from harness.waiting import wait_until

pytestmark = [pytest.mark.lab, pytest.mark.timeout(400)]

# A report of the kind that a driver waits for during its probe. bluetoothd must not hold it.
VENDORS = layout.Report(2, (layout.axis(layout.VENDOR, 1, 16),))
# Two models of which the tests replace the descriptor. Both announce themselves as keyboards.
MODELS = {"classic": "ipega", "le": "tv-remote"}
KEYBOARD_APPEARANCE = 0x03C1
GAMEPAD_APPEARANCE = 0x03C4
# More events than a reader of the input node has room for.
TEXT = string.ascii_uppercase

both_transports = pytest.mark.parametrize("transport", MODELS)


def reports_of(text):
    presses = (TYPING.having(2, KEY_A + ord(letter) - ord("A")) for letter in text)
    return [report for press in presses for report in (press, TYPING.at_rest())]


def events_of(text):
    return [(ecodes.ecodes[f"KEY_{letter}"], value) for letter in text for value in (1, 0)]


class Reader:
    """A reader that grabs nothing, as the console is."""

    def __init__(self, path, logs):
        self._device = evdev.InputDevice(str(path))
        self._logs = logs
        self._keys = []
        asyncio.get_running_loop().add_reader(self._device.fd, self.keys)

    def keys(self):
        try:
            while True:
                self._keys += [
                    (event.code, event.value)
                    for event in self._device.read()
                    if event.type == ecodes.EV_KEY and event.value in (0, 1)
                ]
        except BlockingIOError:
            pass
        except OSError:  # the device was removed
            asyncio.get_running_loop().remove_reader(self._device.fd)
        return self._keys

    async def expect(self, text):
        async def keys():
            return self.keys()

        await until(text, keys, events_of(text).__eq__, logs=self._logs, seconds=30)

    def close(self):
        asyncio.get_running_loop().remove_reader(self._device.fd)
        self._device.close()


class Relay:
    """The relay's process and a client of it."""

    def __init__(self, process, client, logs):
        self._process = process
        self._client = client
        self._logs = logs

    @property
    def _child(self):
        pid = self._process.pid
        return int(Path(f"/proc/{pid}/task/{pid}/children").read_text())

    @contextmanager
    def stopped(self, end=signal.SIGCONT):
        child = self._child
        os.kill(child, signal.SIGSTOP)
        try:
            yield
        finally:
            os.kill(child, end)

    async def apply(self, address, nodes=(), *, exclusive=True, connected=True, count=1):
        """Return the `count` nodes of the device as soon as they are in this state."""
        peripheral = DesiredPeripheral(address, FIRST_RADIO, nodes, exclusive=exclusive)
        desired = DesiredState((peripheral,))
        self._client.apply(desired)

        async def observed_nodes():
            observed = self._client.latest
            if observed is None or observed.desired_digest != desired.digest:
                return ()
            return observed.peripherals[0].nodes

        def is_reached(found):
            return [node.connected for node in found if node.path] == [connected] * count

        return await until("the mirrors", observed_nodes, is_reached, logs=self._logs, seconds=60)


@pytest.fixture
async def relay(logs):
    process = Daemon("relay", relay_command(), logs)
    RELAY_SOCKET.parent.mkdir(mode=0o755, parents=True, exist_ok=True)
    process.launch()
    process.wait_until(RELAY_SOCKET.is_socket, "socket of the relay", 120)
    async with Client(str(RELAY_SOCKET)) as client:
        client.apply(DesiredState())
        async for observed in client:
            if observed is not None:
                break
        yield Relay(process, client, logs)
    process.stop()


@pytest.fixture
async def read(logs):
    with ExitStack() as readers:
        yield lambda path: readers.enter_context(closing(Reader(path, logs)))


@pytest.fixture
def paired(logs, bluetoothctl):
    @asynccontextmanager
    async def pair(transport, reports=(TYPING, VENDORS), appearance=KEYBOARD_APPEARANCE):
        settings = {
            "descriptor": layout.descriptor(reports).hex(),
            "at_rest": [report.at_rest().hex() for report in reports],
            "appearance": appearance,
        }
        async with Modelled(logs, MODELS[transport], **settings) as device:
            await device.advertise()
            await bluetoothctl.pair(device.advertised_address)
            await device.wait_usable(seconds=60)
            yield device

    return pair


async def input_node(device):
    """Return the path of the device's input node for keys, once its last driver is bound."""
    await asyncio.to_thread(wait_until, lambda: inputs.of(device.address), "an input node")
    settle = await asyncio.create_subprocess_exec("udevadm", "settle")
    await settle.wait()
    path = inputs.of(device.address)[0].path
    await asyncio.to_thread(inputs.wait_for_driver, path)
    return path


@contextmanager
def nonblocking(path):
    with path.open("rb", buffering=0) as file:
        os.set_blocking(file.fileno(), False)
        yield file


async def send(device, reports, logs):
    """Send reports, and return when bluetoothd has handled them all.

    The vendor's report shows that: it follows them on the link, and arrives on the hidraw node.
    """
    name = (await input_node(device)).name
    (hidraw,) = Path("/sys/class/input", name, "device/device/hidraw").iterdir()
    with nonblocking(Path("/dev", hidraw.name)) as raw:

        async def round_trip(number):
            async def received():
                await device.send(VENDORS.having(0, number))
                return list(iter(lambda: raw.read(64), None))

            def has_arrived(found):
                return VENDORS.having(0, number) in found

            await until("the vendor's report", received, has_arrived, logs=logs, seconds=10)

        await round_trip(1)  # bluetoothd has subscribed to the reports of an LE device
        # In parts, because the kernel drops what does not fit into bluetoothd's socket.
        for start in range(0, len(reports), 100):
            await device.send(*reports[start : start + 100])
            await round_trip(2 + start)


async def mirror_of_sleeping(relay, device, *, exclusive=True, count=1):
    """Let the relay forward all events of a device that sleeps, and return the mirror for keys."""
    awake = await relay.apply(device.address, count=count)
    nodes = tuple(DesiredNode(node.snapshot, None) for node in awake)
    await device.sleep()
    asleep = await relay.apply(
        device.address, nodes, exclusive=exclusive, connected=False, count=count
    )
    return next(node.path for node in asleep if node.snapshot.can_type)


async def wake(device):
    await device.wake()
    await device.wait_usable(seconds=60)


@both_transports
@pytest.mark.parametrize("end", [signal.SIGCONT, signal.SIGKILL], ids=["slow", "killed"])
async def test_keys_that_are_typed_before_the_grab_reach_only_the_mirror(
    relay, paired, read, logs, transport, end
):
    async with paired(transport) as keyboard:
        mirror = read(await mirror_of_sleeping(relay, keyboard))
        with relay.stopped(end):
            await wake(keyboard)
            host = read(await input_node(keyboard))
            await send(keyboard, reports_of(TEXT), logs)
        await keyboard.send(*reports_of("END"))
        await mirror.expect(TEXT + "END")
        assert host.keys() == []


@both_transports
async def test_keys_that_are_sent_with_the_connection_reach_the_mirror(
    relay, paired, read, transport
):
    async with paired(transport) as keyboard:
        mirror = read(await mirror_of_sleeping(relay, keyboard))
        if transport == "le":
            await keyboard.wake_and_send(reports_of(TEXT))
        else:
            await wake(keyboard)
            await keyboard.send(*reports_of(TEXT))
        await mirror.expect(TEXT)


@both_transports
async def test_a_new_keyboard_does_not_type_on_the_node_before_the_relay_knows_it(
    relay, paired, read, logs, transport
):
    async with paired(transport) as keyboard:
        host = read(await input_node(keyboard))
        await send(keyboard, reports_of(TEXT), logs)
        (node,) = await relay.apply(keyboard.address)
        mirror = read(node.path)
        await relay.apply(keyboard.address, (DesiredNode(node.snapshot, None),))
        await keyboard.send(*reports_of("A"))

        async def last_keys():
            return mirror.keys()[-2:]

        await until("the last key", last_keys, events_of("A").__eq__, logs=logs, seconds=30)
        assert host.keys() == []


@pytest.fixture
def console():
    """The active virtual terminal, which delivers each character at once."""
    with nonblocking(Path("/dev/tty0")) as terminal:
        before = termios.tcgetattr(terminal)
        tty.setraw(terminal)
        yield terminal
        termios.tcsetattr(terminal, termios.TCSAFLUSH, before)


@pytest.mark.qemu("the virtual console")
@both_transports
async def test_the_console_gets_no_key_while_the_relay_is_slow(
    relay, paired, read, console, logs, transport
):
    async with paired(transport) as keyboard:
        mirror = read(await mirror_of_sleeping(relay, keyboard))
        with relay.stopped():
            await wake(keyboard)
            await send(keyboard, reports_of(TEXT), logs)
        await mirror.expect(TEXT)
    assert console.read() is None


async def test_the_first_keys_reach_the_node_and_the_mirror_without_a_grab(
    relay, paired, read, logs
):
    async with paired("classic") as keyboard:
        mirror = read(await mirror_of_sleeping(relay, keyboard, exclusive=False))
        with relay.stopped():
            await wake(keyboard)
            host = read(await input_node(keyboard))
            await send(keyboard, reports_of(TEXT), logs)
        await host.expect(TEXT)
        await mirror.expect(TEXT)


@pytest.mark.parametrize(
    "appearance", [KEYBOARD_APPEARANCE, GAMEPAD_APPEARANCE], ids=["keyboard", "gamepad"]
)
async def test_of_a_keyboard_with_a_gamepad_only_the_keys_are_held(
    relay, paired, read, logs, appearance
):
    gamepad = IPEGA[0]
    async with paired("le", (TYPING, VENDORS, gamepad), appearance) as device:
        mirror = read(await mirror_of_sleeping(relay, device, count=2))
        with relay.stopped():
            await wake(device)
            await input_node(device)
            readers = [read(node.path) for node in inputs.of(device.address)]
            await send(device, [*reports_of(TEXT), gamepad.having(0, 1), gamepad.at_rest()], logs)
        await mirror.expect(TEXT)
        on_the_host = sorted(reader.keys() for reader in readers)
        assert on_the_host == [[], [(ecodes.BTN_SOUTH, 1), (ecodes.BTN_SOUTH, 0)]]


async def test_without_a_relay_nothing_is_held(paired, read, logs):
    async with paired("classic") as keyboard:
        host = read(await input_node(keyboard))
        await send(keyboard, reports_of("A"), logs)
        assert host.keys() == events_of("A")


async def test_if_the_relay_hangs_the_held_keys_are_discarded_and_the_keyboard_works(
    relay, bluetoothd, paired, read, logs
):
    def has_given_up():
        return "Its first keys were discarded" in bluetoothd.daemon.output()

    with relay.stopped():
        async with paired("classic") as keyboard:
            host = read(await input_node(keyboard))
            await send(keyboard, reports_of("AB")[:-1], logs)
            await asyncio.to_thread(bluetoothd.daemon.wait_until, has_given_up, "the time limit")
            await send(keyboard, reports_of("C"), logs)
            assert host.keys() == events_of("C")


async def test_only_the_newest_1024_reports_are_held(relay, paired, read, logs):
    text = TEXT * 20
    async with paired("classic") as keyboard:
        mirror = read(await mirror_of_sleeping(relay, keyboard))
        with relay.stopped():
            await wake(keyboard)
            await send(keyboard, reports_of(text), logs)
        await mirror.expect(text[-512:])


@pytest.fixture
def persisting_nodes():
    """bluetoothd keeps the input nodes of a sleeping keyboard, as it does in the operator's pod."""
    path = Path("/etc/bluetooth/input.conf")
    before = path.read_text()
    path.write_text("[General]\nUserspaceHID=persist\n")
    yield
    path.write_text(before)


@both_transports
async def test_a_key_that_is_down_when_a_held_keyboard_disconnects_is_never_pressed(
    persisting_nodes, relay, bluetoothctl, paired, read, logs, transport
):
    async with paired(transport) as keyboard:
        host = read(await input_node(keyboard))
        await send(keyboard, reports_of("A")[:1], logs)
        await keyboard.sleep()
        await bluetoothctl.until(keyboard.address, lambda it: not it["Connected"], "the end")
        await relay.apply(keyboard.address, exclusive=False)
        await wake(keyboard)
        await send(keyboard, reports_of("B"), logs)
        await host.expect("B")
