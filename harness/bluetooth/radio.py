"""Run the D-Bus system bus, virtual Bluetooth radios and the real bluetoothd in the guest.

Each is a context manager that writes its log to the given folder. It can be stopped, killed and
started again:

    with Bus(logs), VirtualRadios(logs), Bluetoothd(logs) as daemon:
        daemon.kill()
        daemon.start()
"""

from __future__ import annotations

import contextlib
import os
import re
import select
import shutil
import socket
import subprocess
import threading
import time
from collections.abc import Mapping
from pathlib import Path
from typing import Self

from harness.bluetooth import mgmt
from harness.bluetooth.virtualnode import BONDS, BUS_SOCKET, WHOLE_GUEST, VirtualNode
from harness.vm.daemon import POLL_SECONDS, Daemon, DaemonError
from harness.vm.preload import WITHOUT_FREE
from harness.waiting import StateTimeoutError, wait_until

PEER_SOCKET = Path("/tmp/bt-server-bredrle")
# The address of btvirt's first radio; the next ones count up from it (bluez, emulator/btdev.c).
FIRST_RADIO = "00:AA:01:00:00:00"
# libexec since BlueZ 5.64 in Debian, lib before.
_BLUETOOTHD = ("/usr/libexec/bluetooth/bluetoothd", "/usr/lib/bluetooth/bluetoothd")


def bluez_version() -> tuple[int, ...]:
    """Return the version of the guest's BlueZ, which includes btvirt, such as (5, 87)."""
    version = subprocess.check_output(["btvirt", "--version"], text=True)
    return tuple(map(int, version.split(".")))


class _Service:
    """Base class: a daemon that the context manager starts and stops."""

    daemon: Daemon

    def start(self) -> None:
        raise NotImplementedError

    def stop(self) -> None:
        """Stop the daemon. Raises DaemonError if it had ended before."""
        self.daemon.stop()

    def kill(self) -> None:
        """Kill the daemon with SIGKILL."""
        self.daemon.kill()

    def restart(self) -> None:
        """Stop the daemon and start it again."""
        self.stop()
        self.start()

    def __enter__(self) -> Self:
        try:
            self.start()
        except BaseException:
            self.daemon.kill()
            raise
        return self

    def __exit__(self, *_: object) -> None:
        self.stop()


class Bus(_Service):
    """The D-Bus system bus of the guest or of a node. bluetoothd exits when it stops."""

    def __init__(self, logs: Path, node: VirtualNode = WHOLE_GUEST) -> None:
        self._socket = node.path(BUS_SOCKET)
        options = ["--system", f"--address={node.bus_address}", "--nofork", "--nopidfile"]
        self.daemon = Daemon("dbus", ["dbus-daemon", *options], logs)

    def start(self) -> None:
        """Start the bus and wait until it accepts connections."""
        self._socket.parent.mkdir(parents=True, exist_ok=True)
        self._socket.unlink(missing_ok=True)
        self.daemon.launch()
        self.daemon.wait_until(lambda: listens(self._socket), "connection")


class Trace(_Service):
    """btmon, which writes the traffic of all radios to NAME.log."""

    def __init__(self, logs: Path, name: str = "btmon") -> None:
        self.daemon = Daemon(name, ["stdbuf", "-oL", "btmon", "--time", "--color=never"], logs)

    def start(self) -> None:
        """Start btmon and wait until it listens."""
        # The kernel drops packets for a full socket, and btmon falls seconds behind when it writes
        # to the host. It keeps the size that its socket gets at the start.
        size = Path("/proc/sys/net/core/rmem_default")
        usual, known = size.read_text(), len(self.daemon.output())
        size.write_text(str(64 << 20))
        try:
            self.daemon.launch()
            self.daemon.wait_until(lambda: "= Note:" in self.daemon.output()[known:], "first note")
        finally:
            size.write_text(usual)


class VirtualRadios(_Service):
    """BlueZ's btvirt: virtual radios for the kernel, and a socket for emulated controllers.

    count: number of radios of the kernel, from hci0 on; 0 if the test uses `Dongle`s instead.
    Stopping btvirt removes the radios and ends all emulated controllers. If LAB_BTMON=1 is set,
    btmon logs the traffic.
    """

    def __init__(self, logs: Path, count: int = 1) -> None:
        self.count = count
        # -s: the sockets for controllers; -lN: N radios for the kernel.
        kernel_radios = [f"-l{count}"] if count else []
        self.daemon = Daemon("btvirt", ["btvirt", "-s", *kernel_radios], logs)
        self._monitor = Trace(logs)

    def stop(self) -> None:
        """Remove the radios."""
        if self._monitor.daemon.running:
            self._monitor.stop()
        super().stop()

    def start(self) -> None:
        """Start btvirt and wait for its socket and until the kernel has initialised the radios."""
        if os.environ.get("LAB_BTMON") and not self._monitor.daemon.running:
            self._monitor.start()
        for attempt in range(_SETUP_ATTEMPTS):
            for old in PEER_SOCKET.parent.glob("bt-server-*"):
                old.unlink()
            self.daemon.launch({"LD_PRELOAD": WITHOUT_FREE})
            self.daemon.wait_until(PEER_SOCKET.is_socket, "socket for controllers")
            try:
                self.daemon.wait_until(self._are_initialised, "initialised radio", 15)
            except DaemonError:
                if attempt == _SETUP_ATTEMPTS - 1 or not self.daemon.running:
                    raise
                self.daemon.kill()
            else:
                return

    def _are_initialised(self) -> bool:
        return len(mgmt.radios()) >= self.count


# The kernel waits two seconds for the first answer of a new radio (HCI_CMD_TIMEOUT) and then never
# tries again. An emulated machine on a busy host may need longer.
_SETUP_ATTEMPTS = 6


# Packet type -> size of the header, position and width of the length field in it (Core, Vol 4
# Part A 2: command, ACL data, synchronous data, event, isochronous data).
_HEADERS = {1: (3, 2, 1), 2: (4, 2, 2), 3: (3, 2, 1), 4: (2, 1, 1), 5: (4, 2, 2)}
_VENDOR, _CREATE_PRIMARY = 0xFF, 0x00
_PLUG_SECONDS = 15


class Dongle:
    """A virtual radio that can be unplugged and plugged in again, like a USB dongle.

    The kernel may give it another index each time, but its address stays the same, while a radio
    that btvirt makes for the kernel gets its address from its index. This class creates the radio
    through /dev/vhci and forwards its packets to one of btvirt's sockets for controllers, which
    stays connected while the radio is unplugged.

    The radio does not resolve private addresses, so that the kernel does it: btvirt resolves them,
    but then cannot connect to them (0x3e, Connection Failed to be Established; bluez 5.87,
    emulator/btdev.c).

    Use it as a context manager. The radio is plugged in at the start. address: the address that the
    kernel reads, instead of that of btvirt; such a radio cannot connect to a controller. index: see
    `plug`.
    """

    def __init__(self, address: str = "", index: int | None = None) -> None:
        self._index = index
        self._address = bytes.fromhex(address.replace(":", ""))[::-1]
        self._btvirt = socket.socket(socket.AF_UNIX)
        self._vhci: int | None = None
        self._lock = threading.Lock()
        self._ended = False
        self._pending = b""
        self._forwarder = threading.Thread(target=self._run, daemon=True)

    def __enter__(self) -> Self:
        self._btvirt.connect(str(PEER_SOCKET))
        self._forwarder.start()
        self.plug(self._index)
        return self

    def __exit__(self, *_: object) -> None:
        self.unplug()
        self._ended = True
        self._forwarder.join()
        self._btvirt.close()

    def plug(self, wanted: int | None = None) -> int:
        """Plug the radio in, wait until the kernel has initialised it, and return its index.

        wanted: 0 for hci0; the kernel frees the index of an unplugged radio some time later.
        """
        end = time.monotonic() + _SETUP_ATTEMPTS * _PLUG_SECONDS
        while time.monotonic() < end:
            index = self._create()
            if wanted in (None, index) and self._is_initialised(index):
                return index
            self.unplug()
            time.sleep(POLL_SECONDS)
        raise DaemonError("the kernel does not initialise the dongle")

    def _is_initialised(self, index: int) -> bool:
        """Wait until the kernel has initialised the radio; return whether it has."""
        try:
            return wait_until(
                lambda: index in mgmt.radios(), seconds=_PLUG_SECONDS, interval=POLL_SECONDS
            )
        except StateTimeoutError:
            return False

    def unplug(self) -> None:
        """Unplug the radio, which ends its connections."""
        with self._lock:
            if self._vhci is not None:
                os.close(self._vhci)
                self._vhci = None

    def _create(self) -> int:
        vhci = os.open("/dev/vhci", os.O_RDWR | os.O_NONBLOCK)
        os.write(vhci, bytes([_VENDOR, _CREATE_PRIMARY]))
        select.select([vhci], [], [], _PLUG_SECONDS)
        response = os.read(vhci, 260)
        assert response[0] == _VENDOR, response
        with self._lock:
            self._vhci = vhci
        return int.from_bytes(response[2:4], "little")

    def _run(self) -> None:
        """Thread: forward packets in both directions; drop those for an unplugged radio."""
        while not self._ended:
            with self._lock:
                vhci = self._vhci
            watched = [self._btvirt.fileno(), *([] if vhci is None else [vhci])]
            try:
                ready, _, _ = select.select(watched, [], [], 0.1)
            except OSError:  # EBADF: `unplug` has just closed the descriptor
                continue
            with self._lock, contextlib.suppress(OSError):
                if self._btvirt.fileno() in ready:
                    self._receive(self._btvirt.recv(65536))
                if vhci is not None and vhci == self._vhci and vhci in ready:
                    self._btvirt.sendall(os.read(vhci, 65536))

    def _receive(self, data: bytes) -> None:
        self._pending += data
        while packet := first_packet(self._pending):
            self._pending = self._pending[len(packet) :]
            if self._vhci is not None:
                os.write(self._vhci, with_address(without_privacy(packet), self._address))


def first_packet(stream: bytes) -> bytes:
    """Return the first complete HCI packet of a stream (H4), or b"" if it is incomplete."""
    if not stream:
        return b""
    header, position, width = _HEADERS[stream[0]]
    if len(stream) < 1 + header:
        return b""
    length = int.from_bytes(stream[1 + position : 1 + position + width], "little")
    size = 1 + header + (length & 0x3FFF if stream[0] == 5 else length)
    return stream[:size] if len(stream) >= size else b""


# The start of the reply to LE Read Local Supported Features, from packet type to status (Core, Vol 4
# Part E 7.8.3), and the bit of LL Privacy in the first byte after it (Vol 6 Part B 4.6).
_FEATURES, _LL_PRIVACY = re.compile(rb"\x04\x0e\x0c.\x03\x20\x00", re.DOTALL), 1 << 6


def without_privacy(packet: bytes) -> bytes:
    """Remove the feature LL Privacy from a reply with the radio's features; keep other packets."""
    header = _FEATURES.match(packet)
    if header is None:
        return packet
    end = header.end()
    return packet[:end] + bytes([packet[end] & ~_LL_PRIVACY]) + packet[end + 1 :]


# The start of the reply to Read BD_ADDR (Core, Vol 4 Part E 7.4.6). The address follows.
_ADDRESS = re.compile(rb"\x04\x0e\x0a.\x09\x10\x00", re.DOTALL)


def with_address(packet: bytes, address: bytes) -> bytes:
    """Replace the address in a reply with the radio's address; keep other packets."""
    header = _ADDRESS.match(packet)
    return packet[: header.end()] + address if header and address else packet


class Bluetoothd(_Service):
    """The real bluetoothd, with debug output in its log.

    config: content of main.conf, by default that of Debian.
    adapters: number of adapters to wait for. node: the node that it runs on.
    """

    def __init__(
        self,
        logs: Path,
        config: str | None = None,
        adapters: int = 1,
        node: VirtualNode = WHOLE_GUEST,
    ) -> None:
        program = next(path for path in _BLUETOOTHD if os.access(path, os.X_OK))
        argv = [program, "-n", "-d"]
        if config is not None:
            path = logs / "main.conf"
            path.write_text(config)
            argv += ["-f", str(path)]
        self.adapters = adapters
        self.bonds = node.path(BONDS)
        self.bonds.mkdir(mode=0o700, parents=True, exist_ok=True)
        self.node = node
        self._environment = node.environment()
        self.daemon = Daemon("bluetoothd", argv, logs)

    def start(self) -> None:
        """Start bluetoothd and wait until its adapters are on the bus and none is being switched on."""
        self.daemon.launch(self._environment)
        self.daemon.wait_until(self._has_started, "usable adapter on the bus")

    def _has_started(self) -> bool:
        objects = _managed_objects(self._environment)
        # An adapter appears while AutoEnable is still switching it on. In that PowerState bluetoothd
        # answers Busy to a client that sets Powered (bluez 5.87, src/adapter.c).
        switching = '"off-enabling"' in objects
        return objects.count('"org.bluez.Adapter1"') >= self.adapters and not switching

    def forget(self) -> None:
        """Delete all bonds. bluetoothd must not be running."""
        assert not self.daemon.running, "a running bluetoothd would write the bonds again"
        for path in self.bonds.iterdir():
            shutil.rmtree(path) if path.is_dir() else path.unlink()


def _managed_objects(environment: Mapping[str, str]) -> str:
    """Return the objects of org.bluez as dbus-send prints them, or "" if it is not on the bus."""
    service, manager = "org.bluez", "org.freedesktop.DBus.ObjectManager.GetManagedObjects"
    # Ask for the owner first, because a call to org.bluez would activate another bluetoothd.
    owner = ["org.freedesktop.DBus", "/", "org.freedesktop.DBus.NameHasOwner"]
    if "true" not in _dbus_send(environment, *owner, f"string:{service}"):
        return ""
    return _dbus_send(environment, service, "/", manager)


def _dbus_send(
    environment: Mapping[str, str], destination: str, path: str, method: str, *arguments: str
) -> str:
    command = ["dbus-send", "--system", "--print-reply", f"--dest={destination}", path, method]
    return subprocess.run(
        [*command, *arguments],
        env={**os.environ, **environment},
        capture_output=True,
        text=True,
        timeout=60,
        check=False,
    ).stdout


def listens(path: Path) -> bool:
    with socket.socket(socket.AF_UNIX) as probe:
        try:
            probe.connect(str(path))
        except OSError:
            return False
    return True
