"""Gamepads for fault tests: one whose pairing hangs, and one that connects without a bond."""

from __future__ import annotations

import asyncio
import logging
from typing import Any

from bumble.hci import Address
from bumble.l2cap import ClassicChannelSpec
from bumble.pairing import PairingConfig, PairingDelegate
from bumble.sdp import SDP_PSM

from harness.bluetooth.controllers.dualsense import DualSensePeer

_SDP_SECONDS = 60.0
_OPEN_SECONDS = 20.0


class _DelayedConfirmation(PairingDelegate):  # type: ignore[misc]
    """A pairing delegate that can delay the confirmation until `SlowPadPeer.resume` is called."""

    def __init__(self, pad: SlowPadPeer) -> None:
        super().__init__()
        self._pad = pad

    async def confirm(self, auto: bool = False) -> bool:
        """Confirm the pairing; the host waits for it."""
        if self._pad.stuck == "bond":
            self._pad.emit(event="stuck")
            await self._pad.released.wait()
        return True


class SlowPadPeer(DualSensePeer):
    """The process of `harness.bluetooth.controllers.SlowPad`."""

    def make(self, source: Any, sink: Any) -> Any:
        device = super().make(source, sink)
        self.stuck = self.settings["stuck"]
        self.released = asyncio.Event()
        device.pairing_config_factory = lambda _link: PairingConfig(
            mitm=False, delegate=_DelayedConfirmation(self)
        )
        if self.stuck == "link":
            device.host.remove_all_listeners("connection_request")
            device.host.on("connection_request", lambda *_: self.emit(event="stuck"))
        if self.stuck == "services":
            device.sdp_server.on_pdu = lambda _pdu: self.emit(event="stuck")
        if self.stuck == "answer":
            device.sdp_server.on_pdu = lambda pdu: self._spawn(self._answer_later(pdu))
        return device

    async def _answer_later(self, pdu: bytes) -> None:
        if self.stuck:
            self.emit(event="stuck")
        await self.released.wait()
        self.device.sdp_server.on_pdu(pdu)

    async def resume(self) -> None:
        if self.stuck == "link":
            self.device.host.remove_all_listeners("connection_request")
            self.device.host.on("connection_request", self.device.on_connection_request)
        if self.stuck in ("services", "answer"):
            del self.device.sdp_server.on_pdu
        self.stuck = ""
        self.released.set()

    async def hang(self) -> None:
        self.stuck = "bond"
        self.released.clear()


class IntruderPeer(DualSensePeer):
    """The process of `harness.bluetooth.controllers.Intruder`."""

    async def connect(self, host: str) -> None:
        self.reconnects = 0
        link = await self._page(Address(host, Address.PUBLIC_DEVICE_ADDRESS))
        # Open a channel, because the host drops an unused connection after two seconds.
        await link.create_l2cap_channel(ClassicChannelSpec(SDP_PSM))

    async def attack(self, host: str, bonding: bool) -> dict[str, Any]:
        self.device.pairing_config_factory = lambda _link: PairingConfig(
            mitm=False, bonding=bonding, delegate=PairingDelegate()
        )
        self.reconnects = 0
        sdp_closed = self._sdp_closed()
        link = self.link or await self._page(Address(host, Address.PUBLIC_DEVICE_ADDRESS))
        try:
            await link.authenticate()
            await link.encrypt(True)
        except Exception as error:
            logging.info("not paired: %r", error)
            if self.link:
                await self.link.disconnect()
            return {"paired": False}
        # The host reads the SDP records of a newly paired device, and refuses HID before that. Soon
        # afterwards it drops an unused connection.
        await asyncio.wait_for(sdp_closed.wait(), _SDP_SECONDS)
        try:
            await asyncio.wait_for(self.hid.open(link), _OPEN_SECONDS)
        except Exception as error:
            logging.info("refused: %r", error)
        return {"paired": True}

    def _sdp_closed(self) -> asyncio.Event:
        """Return an event that is set when the host has closed its SDP channel."""
        closed = asyncio.Event()
        server = self.device.sdp_server
        original = server.on_pdu

        def on_pdu(pdu: bytes) -> None:
            server.on_pdu = original
            server.channel.sink = original
            server.channel.on("close", closed.set)
            original(pdu)

        server.on_pdu = on_pdu
        return closed
