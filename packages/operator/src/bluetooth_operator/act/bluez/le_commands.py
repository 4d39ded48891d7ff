"""Configures LE devices in the kernel, through the helper le-commands in bluetoothd's container.

The operator has no Linux capabilities, so it sends each management command to the helper's socket,
and the helper passes it to the kernel. BlueZ's doc/mgmt-protocol.rst defines the commands, and
`plan.usage.le_kernel_entries` explains why they are needed. The helper also closes a radio
that has stopped answering.
"""

from __future__ import annotations

import asyncio
import logging
import platform
import re
import socket
import struct
from pathlib import Path

from bluezclient import Address
from draplugin.kube import Backoff

from ...plan.usage.le_kernel_entries import LeDevice

_log = logging.getLogger(__name__)

SOCKET = "le-commands"
RETRY_AFTER = 5.0  # seconds
LONGEST_WAIT = 60.0  # seconds
NEEDS_POD = "that needs the bluetoothd of the operator's pod"
_DISCONNECT = 0x14
_ADD_DEVICE = 0x33
_REMOVE_DEVICE = 0x34
_LOAD_PARAMETERS = 0x35
_GET_FLAGS = 0x4F
_SET_FLAGS = 0x50
_TAKE_DOWN = 0xFF01
_DEVICE_PRIVACY = 1 << 1
_ADDRESS_RESOLUTION = 1 << 2
# The actions of the command Add Device, which say when the kernel connects an advertising device.
_NEVER = b"\0"
_IF_DIRECTED = b"\1"
_ALWAYS = b"\2"
_STATUS = 8  # the offset of the status byte in a reply
# The number of addresses that fills the accept list of a radio. Broadcom's radios hold this many.
_LONGEST_ACCEPT_LIST = 128


def _always_uses_accept_list() -> bool:
    """Return whether the running kernel is Linux 6.14 or later.

    Such a kernel makes even a radio without LL Privacy, which cannot resolve private addresses,
    filter advertisements by its accept list.
    """
    release = tuple(int(number) for number in re.findall(r"\d+", platform.release())[:2])
    return release >= (6, 14)


def _urgency(device: LeDevice) -> tuple[bool, bool, Address]:
    """Return a sort key that puts the device first whose commands are the most urgent.

    A stuck connection attempt comes first, because it delays all other commands. Blocked and paused
    devices follow, because they can connect while they wait.
    """
    return not device.is_stuck, not (device.is_blocked or device.is_paused), device.address


class LeCommands:
    """Sends the desired state of LE devices to the kernel, through the helper le-commands.

    `root` is bluetoothd's storage directory, which contains the helper's socket. With the host's
    own bluetoothd there is no such socket, and the devices need no commands.
    """

    def __init__(self, root: Path) -> None:
        self._path = root / SOCKET
        self._desired: frozenset[LeDevice] = frozenset()
        self._applied: frozenset[LeDevice] = frozenset()
        self._task: asyncio.Task[None] | None = None

    def set_desired(self, devices: frozenset[LeDevice]) -> None:
        """Set the desired state of all LE devices, and send each new or changed one to the kernel.

        The commands run in the background, and are retried with back-off.
        """
        self._desired = devices if devices and self._path.exists() else frozenset()
        self._applied &= self._desired
        if self._desired - self._applied and (self._task is None or self._task.done()):
            self._task = asyncio.create_task(self._run(), name="the LE devices")

    async def wait_for_blocks(self) -> None:
        """Wait until the pending commands for LE devices are sent, if any device is blocked.

        After that a radio can be switched on without connecting a blocked device. The wait is
        limited, so that a helper that does not answer cannot keep the other devices from
        connecting.
        """
        if self._task is not None and any(device.is_blocked for device in self._desired):
            await asyncio.wait([self._task], timeout=RETRY_AFTER)

    async def take_down(self, radio: str) -> None:
        """Close a radio such as hci0, which ends its connections. Raises OSError."""
        if not self._path.exists():
            raise OSError(NEEDS_POD)
        reply = await self._send(radio, _TAKE_DOWN)
        if reply[_STATUS]:
            raise OSError(f"the kernel refuses to close {radio}")

    async def stop(self) -> None:
        """Cancel the background task that sends commands, and wait until it has ended."""
        if self._task is not None:
            self._task.cancel()
            await asyncio.gather(self._task, return_exceptions=True)

    async def _run(self) -> None:
        """Send the commands for each pending device, the most urgent device first.

        All commands for one device are sent before the next device begins. After an error they are
        repeated from the start.
        """
        backoff = Backoff(RETRY_AFTER, LONGEST_WAIT)
        while due := self._desired - self._applied:
            device = min(due, key=_urgency)
            self._applied |= {device}
            try:
                await self._apply(device)
            except OSError as error:
                self._applied -= {device}
                message = (
                    "cannot send the settings of LE device %s to the kernel; retrying in %.0f s: %s"
                )
                keys = {"peripheral": str(device.address)}
                wait = backoff.next()
                _log.warning(message, device.address, wait, error, extra=keys)
                await asyncio.sleep(wait)

    async def _apply(self, device: LeDevice) -> None:
        """Send the commands that bring the kernel's entry for one device to its desired state."""
        if device.is_stuck:
            await self._command(device, _DISCONNECT)
        if device.is_blocked:
            await self._command(device, _REMOVE_DEVICE)
            return
        # If the kernel refuses this command, bluetoothd has not added the device, and so does not
        # want it to connect.
        if reply := await self._command(device, _GET_FLAGS):
            supported, present = struct.unpack_from("<7xII", reply)
            wanted = _ADDRESS_RESOLUTION * device.resolved | _DEVICE_PRIVACY * device.device_privacy
            flags = present | wanted & supported
            if device.is_paused and device.is_le_only:
                await self._pause(device)
                present = 0
            if flags != present:
                await self._command(device, _SET_FLAGS, struct.pack("<I", flags))
            # Only a change of the action puts the device back on the kernel's list (mgmt.c,
            # hci_conn_params_set). Each of these commands also renews the radio's lists and its
            # scan.
            if device.is_le_only and not device.is_paused:
                for action in (_IF_DIRECTED, _ALWAYS):
                    await self._command(device, _ADD_DEVICE, action)
            is_filtered = _always_uses_accept_list() and not supported & _ADDRESS_RESOLUTION
            if device.needs_unfiltered_scan and is_filtered:
                await self._fill_accept_list(device.radio)
        if device.timing is not None:
            # Since Linux 6.11 this also changes a connection that exists.
            values = struct.pack("<4H", *device.timing)
            await self._command(device, _LOAD_PARAMETERS, values, count=b"\1\0")

    async def _fill_accept_list(self, radio: str) -> None:
        """Make the kernel scan for all devices, so that it can resolve private addresses itself.

        A radio without LL Privacy drops each advertisement from a private address, because its
        accept list contains only the identity address of that device. Since Linux 6.14 the kernel
        stops using that list only when it is full (net/bluetooth/hci_sync.c,
        hci_le_add_accept_list_sync). bluetoothd removes the added addresses when it starts.
        """
        for number in range(_LONGEST_ACCEPT_LIST):
            unused = LeDevice(radio, Address(f"FE:ED:00:00:00:{number:02X}"), is_random=True)
            await self._command(unused, _ADD_DEVICE, _NEVER)

    async def _pause(self, device: LeDevice) -> None:
        """Keep the kernel from connecting a device, by removing it and adding it with `_NEVER`.

        This clears the device's flags. The removal is necessary because the kernel keeps
        explicit_connect from the pairing, and would connect the device in spite of `_NEVER`
        (hci_event.c, le_conn_complete_evt).

        Both commands are sent at once, because a device that was only removed would never connect
        again.
        """
        removing = self._command(device, _REMOVE_DEVICE)
        await asyncio.gather(removing, self._command(device, _ADD_DEVICE, _NEVER))

    async def _command(
        self, device: LeDevice, code: int, values: bytes = b"", count: bytes = b""
    ) -> bytes:
        """Send one management command about a device, and return the parameters of the reply.

        The result is empty if the kernel refuses the command. `count` is sent before the device's
        address, and `values` after it. Raises OSError.
        """
        address = bytes.fromhex(device.address.colons.replace(":", ""))[::-1]
        body = count + address + bytes([2 if device.is_random else 1]) + values
        reply = await self._send(device.radio, code, body)
        return b"" if reply[_STATUS] else reply[_STATUS + 1 :]

    async def _send(self, radio: str, code: int, body: bytes = b"") -> bytes:
        """Send a command for a radio to the helper, and return the whole reply. Raises OSError."""
        header = struct.pack("<3H", code, int(radio.removeprefix("hci")), len(body))
        loop = asyncio.get_running_loop()
        with socket.socket(socket.AF_UNIX, socket.SOCK_SEQPACKET) as connection:
            connection.setblocking(False)
            await loop.sock_connect(connection, str(self._path))
            await loop.sock_sendall(connection, header + body)
            reply = await loop.sock_recv(connection, 64)
        if len(reply) <= _STATUS:
            raise OSError(f"no reply to the command {code:#x}")
        return reply
