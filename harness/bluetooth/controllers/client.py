"""Control emulated controllers from a test: send commands, receive replies and events."""

from __future__ import annotations

import asyncio
import contextlib
import itertools
import json
from collections.abc import Iterable
from pathlib import Path
from typing import Any, Self

from harness.bluetooth.controllers import forkserver
from harness.bluetooth.controllers.models import MODELS
from harness.vm.daemon import read_log

_COMMAND_SECONDS = 120.0
_numbers = itertools.count(1)


class ControllerError(Exception):
    """A controller could not execute a command. The message names its log."""


class Controller:
    """The base class of the emulated controllers, which are async context managers.

    Attributes:
    - `address`: the Bluetooth address in upper case with colons. `start` sets it.
    - `outputs`: the output reports that the host has sent during the current or the last
      connection. Each begins with its report ID.
    - `refusals`: how often the host has refused a HID channel of a BR/EDR controller.
    """

    kind: str
    address: str

    def __init__(self, logs: Path, **settings: Any) -> None:
        self._settings = settings
        self.log = logs / f"{self.kind}-{next(_numbers)}.log"
        self._writer: asyncio.StreamWriter | None = None
        self._reader: asyncio.Task[None] | None = None
        self._reply: asyncio.Future[Any] | None = None
        self._changed = asyncio.Condition()
        self._gone = False
        self.connected = False
        self.usable = False
        self.stuck = False
        self.refusals = 0
        self.outputs: list[bytes] = []

    async def __aenter__(self) -> Self:
        try:
            await self.start()
        except BaseException:
            await self.stop()
            raise
        return self

    async def __aexit__(self, *_: object) -> None:
        await self.stop()

    @property
    def advertised_address(self) -> str:
        """The address under which a host without a bond sees the controller."""
        return self.address

    # -- start and stop

    async def start(self) -> None:
        """Start the controller. It does not advertise yet."""
        reader, self._writer = await forkserver.connect()
        self._writer.write(f"{self.log}\n".encode())
        controller = {"kind": self.kind, "settings": self._settings}
        self._writer.write(json.dumps(controller).encode() + b"\n")
        self._reader = asyncio.create_task(self._read(reader))
        reply = await self._call("start")
        self.address = reply["address"]

    async def stop(self) -> None:
        """End the controller's process."""
        if self._writer:
            self._writer.close()
            with contextlib.suppress(ConnectionError):
                await self._writer.wait_closed()
        if self._reader:
            await self._reader
        self._writer = self._reader = None

    # -- commands

    async def advertise(self) -> None:
        """Be discoverable and connectable until `sleep` or `vanish`."""
        await self._call("advertise")

    async def press(self, name: str) -> None:
        """Press a button or key and hold it."""
        await self._call("press", name=name)

    async def release(self, name: str) -> None:
        """Release a button or key."""
        await self._call("release", name=name)

    async def tap(self, name: str) -> None:
        """Press and release a button or key."""
        await self.press(name)
        await self.release(name)

    async def sleep(self) -> None:
        """Power off, as after a few minutes without use: disconnect with reason 0x15."""
        await self._call("sleep")

    async def wake(self) -> None:
        """Reconnect to the host that the controller is bonded with.

        A BR/EDR controller that calls its host returns only when it is usable, even if the host
        refuses it at first. It raises ControllerError if the link ends without HID.
        """
        await self._call("wake")

    async def configure(self, **settings: Any) -> None:
        """Change how a BR/EDR controller wakes. Its constructor accepts the same settings.

        - `asks_for_services`: it reads the host's SDP records first, as Sony's gamepads do.
        - `features_pause`: the seconds for which it is silent after the link is up.
        - `rejects_early_encryption`: it switches off if the link is encrypted before the answer.
        - `pause`: the seconds for which it waits before it asks for HID.
        - `hasty`: it asks for HID before it encrypts, as some clones do (BlueZ issue 2380).
        - `insists`: it opens its own channels even if the host has opened HID, as Sony's do.
        - `hangs_up`: it switches off when the host refuses a channel, and does not stay connected.
        """
        await self._call("configure", settings=settings)

    async def forget_host(self) -> None:
        """Delete the keys, as the pairing button does. The controller has to be asleep."""
        await self._call("forget_host")

    async def vanish(self) -> None:
        """Disappear without disconnecting: the host's radio reports a link timeout (0x08)."""
        await self._call("vanish")

    async def ask_for_interval(
        self, shortest: float, longest: float, *, link_layer: bool = False
    ) -> None:
        """Ask the host for an LE connection interval between these bounds, in milliseconds.

        The request goes over L2CAP, or over the link layer if `link_layer` is true.
        """
        await self._call(
            "ask_for_interval", shortest=shortest, longest=longest, link_layer=link_layer
        )

    # -- state of the connection

    async def wait_connected(self, connected: bool = True, seconds: float = 120.0) -> None:
        """Wait until the controller is connected, or disconnected."""
        await self._wait(lambda: self.connected == connected, f"connected={connected}", seconds)

    async def wait_usable(self, usable: bool = True, seconds: float = 120.0) -> None:
        """Wait until the host accepts input reports, or with `usable=False` until it does not.

        The host accepts them once the HID channels are open (BR/EDR), or once it has subscribed to
        the reports (LE).
        """
        await self._wait(lambda: self.usable == usable, f"usable={usable}", seconds)

    async def _wait(self, done: Any, expected: str, seconds: float) -> None:
        async def changed() -> None:
            async with self._changed:
                await self._changed.wait_for(lambda: self._gone or done())

        try:
            await asyncio.wait_for(changed(), seconds)
        except TimeoutError:
            raise ControllerError(f"{self._name}: not {expected} in {seconds:.0f} s") from None
        if not done():
            raise self._ended()

    # -- the connection to the controller's process

    @property
    def _name(self) -> str:
        return f"{self.kind} {getattr(self, 'address', '')} (log: {self.log})"

    def _log_lines(self) -> list[str]:
        return read_log(self.log).splitlines()

    def _ended(self) -> ControllerError:
        tail = "\n".join(self._log_lines()[-15:])
        return ControllerError(f"{self._name} ended:\n{tail}")

    async def _call(self, command: str, **arguments: Any) -> Any:
        assert self._writer, f"{self._name} was not started"
        if self._gone:
            raise self._ended()
        self._reply = asyncio.get_running_loop().create_future()
        self._writer.write(json.dumps({"command": command, **arguments}).encode() + b"\n")
        try:
            reply = await asyncio.wait_for(self._reply, _COMMAND_SECONDS)
        except TimeoutError:
            text = f"no reply to {command} in {_COMMAND_SECONDS:.0f} s"
            raise ControllerError(f"{self._name}: {text}") from None
        if "error" in reply:
            raise ControllerError(f"{self._name}: {command}: {reply['error']}")
        return reply

    async def _read(self, reader: asyncio.StreamReader) -> None:
        with contextlib.suppress(ConnectionError):
            async for line in reader:
                message = json.loads(line)
                if "event" in message:
                    await self._handle_event(message)
                elif self._reply and not self._reply.done():
                    self._reply.set_result(message)
        self._gone = True
        if self._reply and not self._reply.done():
            self._reply.set_exception(self._ended())
        async with self._changed:
            self._changed.notify_all()

    async def _handle_event(self, message: dict[str, Any]) -> None:
        async with self._changed:
            match message["event"]:
                case "link":
                    self.connected = message["connected"]
                    if self.connected:
                        self.outputs.clear()
                case "output":
                    self.outputs.append(bytes.fromhex(message["report"]))
                case "usable":
                    self.usable = message["usable"]
                case "refused":
                    self.refusals += 1
                case "stuck":
                    self.stuck = True
            self._changed.notify_all()


class DualSense(Controller):
    """An emulated Sony DualSense gamepad, which connects over BR/EDR.

    The kernel's driver hid-playstation creates three input nodes for it: gamepad, motion sensors
    and touchpad. Like the real device, it waits for the host to open the HID channels after the
    pairing, and opens them itself when it wakes.

    Buttons: BTN_SOUTH, BTN_EAST, BTN_NORTH, BTN_WEST, BTN_TL, BTN_TR, BTN_TL2, BTN_TR2, BTN_SELECT,
    BTN_START, BTN_MODE, BTN_THUMBL, BTN_THUMBR.

    Arguments:
    - `keys`: a file for the link keys. A later process with the same file is the same gamepad, for
      example after a reboot of the guest.
    - `waits`: with "always", the gamepad also waits for the host after each `wake`. With "", it
      opens the HID channels itself after the pairing.
    - the settings of `configure`.
    """

    kind = "dualsense"

    def __init__(self, logs: Path, keys: Path | None = None, **settings: Any) -> None:
        super().__init__(logs, keys=str(keys or ""), **settings)

    async def move(self, **axes: int) -> None:
        """Set axes to raw values, which they keep.

        ABS_X, ABS_Y, ABS_RX, ABS_RY (0 to 255, 127 at rest), ABS_Z, ABS_RZ (0 to 255, 0 at
        rest), HAT (0 north, clockwise in eighths, 8 at rest).
        """
        await self._call("move", axes=axes)

    async def update_firmware(self, version: int) -> None:
        """Change the version number that the gamepad reports, which is 0x0100 at first.

        bluetoothd reads the version when it pairs the gamepad, and the kernel's input nodes show
        it.
        """
        await self._call("update_firmware", version=version)

    async def close_hid(self) -> None:
        """Close the HID channels. The host then drops the unused connection."""
        await self._call("close_hid")


class SlowPad(DualSense):
    """A DualSense whose pairing hangs at one step until `resume` is called.

    `stuck` names the step. With "link" the gamepad does not answer the connection request, with
    "bond" it does not confirm the pairing, and with "services" it does not answer SDP requests.
    With "answer" it answers the first SDP request only after `resume`.
    """

    kind = "slowpad"

    def __init__(self, logs: Path, stuck: str) -> None:
        super().__init__(logs, stuck=stuck)

    async def wait_stuck(self, seconds: float = 120.0) -> None:
        """Wait until the pairing has reached the step at which this gamepad hangs."""
        await self._wait(lambda: self.stuck, "stuck", seconds)

    async def resume(self) -> None:
        """Stop hanging, and respond to the host normally from here on."""
        await self._call("resume")
        self.stuck = False

    async def hang(self) -> None:
        """Do not confirm the next pairing until `resume`."""
        await self._call("hang")


class Intruder(DualSense):
    """A gamepad that starts a pairing itself, without approval."""

    kind = "intruder"

    async def connect(self, host: str) -> None:
        """Connect without pairing, and keep the connection open."""
        await self._call("connect", host=host)

    async def attack(self, host: str, *, bonding: bool = False) -> bool:
        """Connect, pair, and try to open the HID channels. Return whether the host paired.

        With `bonding`, the gamepad asks the host to store the key. Check the kernel's input nodes
        to see whether the gamepad's reports had an effect: bluetoothd also accepts the channels of
        a device that it rejects, and then drops the data.
        """
        reply = await self._call("attack", host=host, bonding=bonding)
        return bool(reply["paired"])


class Headphones(Controller):
    """Emulated A2DP headphones. They accept connections, but never connect by themselves."""

    kind = "headphones"

    def __init__(self, logs: Path) -> None:
        super().__init__(logs)
        self._sounds: list[bytes] = []

    async def wait_sound(self, sound: bytes = b"", seconds: float = 120.0) -> None:
        """Wait until the headphones have received a packet that contains these bytes."""
        await self._wait(
            lambda: any(sound in packet for packet in self._sounds), f"playing {sound!r}", seconds
        )

    async def _handle_event(self, message: dict[str, Any]) -> None:
        if message["event"] == "sound":
            self._sounds.append(bytes.fromhex(message["sound"]))
        await super()._handle_event(message)


class Remote(Controller):
    """An emulated media remote with a battery, which connects over LE (HID over GATT).

    The kernel creates one input node for its keyboard and its consumer control
    (hidinput_match_application in drivers/hid/hid-input.c).

    Keys: KEY_A to KEY_Z, KEY_0 to KEY_9, KEY_ENTER, KEY_ESC, KEY_UP, KEY_DOWN, KEY_LEFT, KEY_RIGHT,
    KEY_PLAYPAUSE, KEY_VOLUMEUP, KEY_VOLUMEDOWN, KEY_MUTE, KEY_HOMEPAGE, KEY_BACK.

    `address` has to be a random static address. With `cursor`, the remote can also move a cursor,
    through the same input node.
    """

    kind = "remote"

    def __init__(
        self,
        logs: Path,
        address: str = "F0:F1:F2:F3:F4:F5",
        name: str = "Remote",
        battery: int = 55,
        cursor: bool = False,
    ) -> None:
        super().__init__(logs, address=address, name=name, battery=battery, cursor=cursor)

    async def hide(self) -> None:
        """Stop advertising."""
        await self._call("hide")

    async def lose_keys(self) -> None:
        """Forget the host, as after a reset, and wake. The remote must not be connected.

        It then refuses the key of the host, and advertises until it is paired again or sleeps.
        """
        await self._call("lose_keys")

    async def hold_key(self) -> None:
        """Wake up, and return as soon as the host asks for the encryption key.

        The remote does not answer that request until `refuse_key` is called.
        """
        await self._call("hold_key")

    async def refuse_key(self) -> None:
        """Answer the request that `hold_key` has left open by saying that the key is missing.

        The remote advertises as soon as the host has disconnected, and uses the key again in the
        next connection.
        """
        await self._call("refuse_key")

    async def set_battery(self, percentage: int) -> None:
        """Set the battery level, and notify the host if it is connected."""
        await self._call("set_battery", percentage=percentage)

    async def wait_battery_read(self) -> None:
        """Wait until the host has read the battery level since the last `set_battery`."""
        await self._call("wait_battery_read")

    async def wait_advertisement(self) -> None:
        """Wait for the next advertisement, as a host does before it connects.

        A real radio keeps trying to connect. btvirt looks for the device once, and never completes
        the attempt if it does not advertise then (bluez, emulator/btdev.c,
        cmd_ext_create_conn_complete).
        """
        await self._call("wait_advertisement")

    async def move(self, x: int, y: int) -> None:
        """Move the cursor by this distance, from -127 to 127 on each axis."""
        await self._call("move", x=x, y=y)


class Crowd(Controller):
    """A crowd of `count` LE devices in range, which share one radio and advertise one by one.

    After `advertise`, they keep advertising until the crowd is stopped. `address` is the address of
    the first device, and each further address is one higher. The devices accept no pairing.
    """

    kind = "crowd"

    def __init__(self, logs: Path, count: int) -> None:
        super().__init__(logs, count=count)


class Keyboard(Remote):
    """An emulated LE keyboard, with the same keys and commands as `Remote`.

    Arguments:
    - `private`: advertise with a resolvable private address. The attribute `address` is then that
      private address, and `identity` is the identity address.
    - `passkey`: to pair, the six digits that the host shows have to be typed on the keyboard.
    - `display`: to pair, the keyboard shows six digits, which have to match the host's digits.
    - `steady`: never restart the advertising. This needs a btvirt that repeats advertisements.
    """

    kind = "keyboard"

    def __init__(
        self,
        logs: Path,
        *,
        private: bool = False,
        passkey: bool = False,
        display: bool = False,
        identity: str = "F0:F1:F2:F3:F4:F5",
        steady: bool = False,
    ) -> None:
        super().__init__(logs, address=identity, name="Keyboard")
        self.identity = identity
        self._settings.update(private=private, passkey=passkey, display=display, steady=steady)

    async def reset(self) -> None:
        """Forget the host, and advertise with a new identity key and a new private `address`."""
        self.address = (await self._call("reset"))["address"]

    async def type(self, passkey: str) -> None:
        """Type the passkey that the host shows, and Enter; with a display, compare it."""
        await self._call("type", passkey=passkey)


class Sensor(Remote):
    """An emulated LE thermometer.

    Its characteristic FFF1 contains b"21.5". FFF2 contains b"private", and reading it needs a bond.
    """

    kind = "sensor"

    def __init__(self, logs: Path) -> None:
        super().__init__(logs, address="F0:F1:F2:F3:F6:01", name="Thermometer")
        # Never restart the advertising; see `steady` in `Keyboard`. bleak 3.1 does not try again
        # after a connection attempt that never completes.
        self._settings["steady"] = True


class OldKeyboard(Controller):
    """A BR/EDR keyboard without Secure Simple Pairing, which needs a PIN that is typed on it.

    Keys: KEY_A to KEY_Z, KEY_0 to KEY_9, KEY_ENTER, KEY_ESC and the arrow keys.
    """

    kind = "oldkeyboard"

    async def type(self, pin: str) -> None:
        """Type the PIN that the host shows, and Enter."""
        await self._call("type", passkey=pin)


class Modelled(Controller):
    """An emulated controller that behaves like the entry `name` of `MODELS`.

    `press` accepts only the model's `button`. `address` is the identity address.

    Settings:
    - `waits="always"`: as for `DualSense`.
    - `short_name`: a shortened name that an LE device advertises in place of its name.
    - `appearance`: replaces the appearance of an LE device.
    - `descriptor`: replaces the report descriptor, in hex.
    - `at_rest`: the input reports of an LE device with such a descriptor, each in hex.
    - `directed`: an LE device advertises only to its host when it wakes, and only for 1.28 seconds.
    - `asks`: a model with `pairs_without_question` asks for the comparison of a number after all.
    - `stream_seconds`: the time between the reports of a gamepad that repeats its state.
    """

    def __init__(self, logs: Path, name: str, **settings: Any) -> None:
        self.model = MODELS[name]
        self.kind = "le-model" if self.model.is_le else "classic-model"
        identity = f"F0:F1:F2:F3:F5:{list(MODELS).index(name):02X}"
        super().__init__(logs, model=name, address=identity, **settings)

    @property
    def advertised_address(self) -> str:
        return self._advertised

    async def start(self) -> None:
        await super().start()
        self._advertised = self.address
        if self.model.address == "private":
            self.address = self._settings["address"]

    async def send(self, *reports: bytes) -> None:
        """Send these input reports. Each begins with its report ID and lacks the checksum."""
        await self._call("send", reports=[report.hex() for report in reports])

    async def press(self, name: str) -> None:
        button, index, value = self.model.button
        assert name == button
        await self.send(self.model.reports[0].having(index, value))

    async def release(self, name: str) -> None:
        assert name == self.model.button[0]
        await self.send(self.model.reports[0].at_rest())

    async def wake_and_send(self, reports: Iterable[bytes]) -> None:
        """Reconnect over LE, and send these reports as soon as the link is encrypted."""
        await self._call("wake_and_send", reports=[report.hex() for report in reports])

    async def wait_silent(self) -> None:
        """Wait until a connection or the timeout has ended the advertising of a `directed` wake."""
        await self._call("wait_silent")

    async def ignore_driver(self) -> None:
        """Stop answering output reports until the next disconnection, so that the driver fails.

        Only BR/EDR models support this.
        """
        await self._call("ignore_driver")
