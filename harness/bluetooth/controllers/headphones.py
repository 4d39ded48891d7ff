"""The process of the emulated headphones: BR/EDR and A2DP, with the codec SBC."""

from __future__ import annotations

from typing import Any

from bumble.a2dp import CodecType, make_audio_sink_service_sdp_records
from bumble.avdtp import Listener, MediaCodecCapabilities, MediaType
from bumble.device import Device, DeviceConfiguration

from harness.bluetooth.controllers.peer import Peer

HEADPHONES_CLASS = 0x240418
# All sampling rates, channel modes, block lengths and so on; bitpool 2 to 53 (A2DP 1.3, 4.3.2).
SBC_CAPABILITIES = b"\xff\xff\x02\x35"
_RECORD = 0x10001


class HeadphonesPeer(Peer):
    """The process of `harness.bluetooth.controllers.Headphones`."""

    def make(self, source: Any, sink: Any) -> Any:
        configuration = DeviceConfiguration(
            name="Headphones",
            class_of_device=HEADPHONES_CLASS,
            classic_enabled=True,
            le_enabled=False,
        )
        device = Device.from_config_with_hci(configuration, source, sink)
        device.sdp_service_records = {_RECORD: make_audio_sink_service_sdp_records(_RECORD)}
        self.listener = Listener.for_device(device)
        self.listener.on(Listener.EVENT_CONNECTION, self._add_sink)
        return device

    def address(self) -> str:
        return str(self.device.public_address).split("/")[0].upper()

    async def advertise(self) -> None:
        await self.device.set_discoverable(True)
        await self.device.set_connectable(True)

    async def hide(self) -> None:
        await self.device.set_discoverable(False)
        await self.device.set_connectable(False)

    def _add_sink(self, protocol: Any) -> None:
        codec = MediaCodecCapabilities(MediaType.AUDIO, CodecType.SBC, SBC_CAPABILITIES)
        sink = protocol.add_sink(codec)
        sink.on(sink.EVENT_RTP_PACKET, lambda packet: self._hear(packet.payload))

    def _hear(self, sound: bytes) -> None:
        self.emit(event="sound", sound=sound.hex())
