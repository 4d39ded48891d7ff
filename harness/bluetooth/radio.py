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
import shutil
import socket
import subprocess
from collections.abc import Mapping
from pathlib import Path
from typing import Self

from harness.bluetooth.dongle import PEER_SOCKET, Dongle
from harness.bluetooth.virtualnode import BONDS, BUS_SOCKET, WHOLE_GUEST, VirtualNode
from harness.vm.daemon import Daemon
from harness.vm.preload import WITHOUT_FREE

# The address of btvirt's first radio; the next ones count up from it (bluez, emulator/btdev.c).
FIRST_RADIO = "00:AA:01:00:00:42"
# Debian installs bluetoothd in /usr/libexec since BlueZ 5.64, and in /usr/lib before that.
_BLUETOOTHD = ("/usr/libexec/bluetooth/bluetoothd", "/usr/lib/bluetooth/bluetoothd")


def bluez_version() -> tuple[int, ...]:
    """Return the version of the guest's BlueZ, which includes btvirt, such as (5, 87)."""
    version = subprocess.check_output(["btvirt", "--version"], text=True)
    return tuple(map(int, version.split(".")))


class _Service:
    """The base class of a daemon that runs for the duration of a `with` block."""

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
            self.kill()
            raise
        return self

    def __exit__(self, *_: object) -> None:
        self.stop()


class Bus(_Service):
    """The D-Bus system bus of the guest or of a virtual node. bluetoothd exits if the bus stops."""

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
    """A btmon process, which writes the HCI traffic of all radios to the file `name`.log."""

    def __init__(self, logs: Path, name: str = "btmon") -> None:
        # btmon 5.87 aborts if the name of a process leaves no room in a line (print_packet).
        options = ("--time", "--color=never", "--columns=140")
        self.daemon = Daemon(name, ["stdbuf", "-oL", "btmon", *options], logs)

    def start(self) -> None:
        """Start btmon and wait until it listens."""
        # Give btmon a large receive buffer. The kernel drops packets for a full socket, and btmon
        # falls seconds behind when it writes to the host. A socket keeps the default size that
        # applied when it was created.
        size = Path("/proc/sys/net/core/rmem_default")
        usual = size.read_text()
        known = len(self.daemon.output())
        size.write_text(str(64 << 20))
        try:
            self.daemon.launch()
            self.daemon.wait_until(lambda: "= Note:" in self.daemon.output()[known:], "first note")
        finally:
            size.write_text(usual)


class VirtualRadios(_Service):
    """BlueZ's emulator btvirt, and `count` virtual radios that reach controllers through it.

    `dongles` lists these radios, from hci0 on. Stopping btvirt removes them and ends all emulated
    controllers. If LAB_BTMON=1 is set, btmon logs the traffic.
    """

    def __init__(self, logs: Path, count: int = 1) -> None:
        self.count = count
        self.dongles: list[Dongle] = []
        self.daemon = Daemon("btvirt", ["btvirt", "-s"], logs)
        self._monitor = Trace(logs)
        self._plugged = contextlib.ExitStack()

    def stop(self) -> None:
        """Remove the radios, and stop btmon and btvirt."""
        self._plugged.close()
        if self._monitor.daemon.running:
            self._monitor.stop()
        super().stop()

    def kill(self) -> None:
        """Remove the radios, and kill btvirt."""
        self._plugged.close()
        super().kill()

    def start(self) -> None:
        """Start btvirt, and wait until the kernel has initialised the radios."""
        if os.environ.get("LAB_BTMON") and not self._monitor.daemon.running:
            self._monitor.start()
        for old in PEER_SOCKET.parent.glob("bt-server-*"):
            old.unlink()
        self.daemon.launch({"LD_PRELOAD": WITHOUT_FREE})
        # btvirt creates its other sockets only after the socket for controllers listens.
        self.daemon.wait_until(lambda: len(_sockets()) > 1, "socket for controllers")
        self.dongles = [
            self._plugged.enter_context(Dongle(index=index)) for index in range(self.count)
        ]


def _sockets() -> list[Path]:
    return list(PEER_SOCKET.parent.glob("bt-server-*"))


class Bluetoothd(_Service):
    """The real bluetoothd, with debug output in its log.

    `config` is the content of main.conf; without it, Debian's file is used. `adapters` is the
    number of adapters that `start` waits for. `node` is the virtual node on which the daemon runs.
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
        """Start bluetoothd, and wait until its adapters are on the bus and none is powering on."""
        self.daemon.launch(self._environment)
        self.daemon.wait_until(self._has_started, "usable adapter on the bus")

    def _has_started(self) -> bool:
        objects = _managed_objects(self._environment)
        # An adapter appears while AutoEnable is still switching it on. In that PowerState
        # bluetoothd answers Busy to a client that sets Powered (bluez 5.87, src/adapter.c).
        switching = '"off-enabling"' in objects
        return objects.count('"org.bluez.Adapter1"') >= self.adapters and not switching

    def forget(self) -> None:
        """Delete all bonds. bluetoothd must not be running."""
        assert not self.daemon.running, "a running bluetoothd would write the bonds again"
        for path in self.bonds.iterdir():
            shutil.rmtree(path) if path.is_dir() else path.unlink()


def _managed_objects(environment: Mapping[str, str]) -> str:
    """Return the objects of org.bluez as dbus-send prints them, or "" if it is not on the bus."""
    service = "org.bluez"
    manager = "org.freedesktop.DBus.ObjectManager.GetManagedObjects"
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
