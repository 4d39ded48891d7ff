"""One pad on three nodes, for tests that tell what happens to it. node-1 is the leader."""

from __future__ import annotations

import asyncio

from draplugin import ClaimRef
from draplugin.kube import RESOURCECLAIMS

from .bluetoothd import DEVICE
from .fleet import Fleet, until
from .pods import allocated_claim, allocated_game


class Story:
    """The pad is paired with `radio` on `home`. `other` has `other_radio`."""

    def __init__(self, fleet: Fleet) -> None:
        self.fleet, self.server, self.pad = fleet, fleet.server, fleet.pads[0]
        _, self.home, self.other = fleet.nodes
        _, self.radio, self.other_radio = fleet.radios
        self.name = self.pad.address.dashes

    def reason(self, type_: str = "Ready") -> str | None:
        return self.fleet.condition("Peripheral", self.name, type_).get("reason")

    def phase(self, request: str) -> str | None:
        return self.fleet.status("PairingRequest", request).get("phase")

    async def pair_without_saving(self) -> str:
        """Pair the pad again at home, and return just before its keys would be saved."""
        key, request = self.pad.key, self.fleet.request(self.radio, self.pad)
        self.fleet.hold_buttons(self.pad, self.home)
        assert await until(lambda: self.pad.key != key, 30)
        await asyncio.sleep(0.5)
        return request

    def claim(self) -> ClaimRef:
        ref = ClaimRef("games", "player", "uid-player")
        self.server.create(RESOURCECLAIMS, allocated_claim(ref, self.pad.address, self.home.name))
        return ref

    async def start_game(self, create_claim=None) -> None:
        """Let the pad play as player 1, and a second pad as player 2."""
        pads = self.fleet.pads[:2]
        await self.fleet.pair(self.radio, pads[1])
        for pad in pads:
            self.fleet.wake(pad)
        ref = ClaimRef(self.fleet.namespace, "game", "uid-game")
        claim = allocated_game(ref, [pad.address for pad in pads], self.home.name)
        if create_claim is None:
            self.server.create(RESOURCECLAIMS, claim)
        else:
            ref = await create_claim(claim)
        await self.home.kubelet.prepare(ref)
        assert await until(lambda: self.players("possiblePlayers") == [[1, 2], [1, 2]], 30)
        assert self.players() == [1, 2]

    def players(self, member: str = "player") -> list:
        """A member of the status of the two pads of `start_game`."""
        names = (pad.address.dashes for pad in self.fleet.pads[:2])
        return [self.fleet.status("Peripheral", name).get(member) for name in names]

    def check_pad_works(self) -> None:
        assert self.fleet.stored_key(self.pad) == self.pad.key
        assert self.fleet.is_usable(self.pad)
        assert [node for node in self.fleet.nodes if node.bluetoothd.key_files()] == [
            self.fleet.node_of(self.pad.radio)
        ]

    def check_pad_is_unpaired(self) -> None:
        assert not self.fleet.has_peripheral(self.pad)
        assert self.fleet.stored_key(self.pad) is None
        assert not self.fleet.is_usable(self.pad)
        assert not any(node.bluetoothd.key_files() for node in self.fleet.nodes)

    def sleep_as_a_remote(self) -> None:
        """A remote sleeps by letting its link time out."""
        path = self.home.bluetoothd.path_of(self.radio, self.pad.address)
        remote = {"Appearance": 0x0180, "UUIDs": ["00001812-0000-1000-8000-00805f9b34fb"]}
        self.home.bluetoothd.change(path, DEVICE, ("Class",), AddressType="random", **remote)
        self.fleet.sleep(self.pad, "Timeout")

    def adapter_reasons(self) -> list[str]:
        """The reason of Ready in each version of the radio's Adapter."""
        versions = (v for key, v in self.server.history if key == ("Adapter", self.radio.dashes))
        return [
            found["status"]["conditions"][0]["reason"] for found in versions if "status" in found
        ]
