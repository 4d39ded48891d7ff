"""What has to hold at every moment of a walk: no valid key is lost, and no block is lifted."""

from __future__ import annotations

from collections.abc import Iterator
from contextlib import contextmanager
from functools import partial

from bluezclient import Address

from .bluetoothd import key_in
from .fleet import Fleet, Pad, secret_key
from .node import Node


class Guard:
    """`given_up` are the keys that a user or a fault has destroyed, or may.

    `restored_blocked` are the devices that a backup has as blocked, until a user decides otherwise.
    `blocked_keys` are the keys whose devices were blocked when their Secret last had them.
    """

    def __init__(self, fleet: Fleet) -> None:
        self.fleet = fleet
        self.given_up: set[int | bytes] = set()
        self.blocked_keys: set[int] = set()
        self.restored_blocked: set[Address] = set()
        self._had_copy: set[int] = set()
        self._usable: set[Address] = set()
        self._faults: list[str] = []
        for node in fleet.nodes:
            node.bluetoothd.removing = partial(self._removing, node)
            node.bluetoothd.changed = self._look_at_blocks

    def check(self) -> None:
        assert not self._faults, self._faults[0]
        for pad in self.fleet.pads:
            if self.has_copy(pad):
                self._had_copy.add(pad.key)
            elif pad.key in self._had_copy:
                assert pad.key in self.given_up, f"the key of {pad.address} was destroyed"
            is_safe = self.has_identity(pad) or pad.identity in self.given_up
            assert is_safe, f"the identity key that {pad.address} knows was destroyed"
            if self.fleet.stored_key(pad) == pad.key:
                (self.blocked_keys.add if self._is_blocked(pad) else self.blocked_keys.discard)(
                    pad.key
                )

    def has_identity(self, pad: Pad) -> bool:
        """Whether a copy exists of the identity key that the pad knows, if it knows one."""
        roots = [node.bluetoothd.root for node in self.fleet.nodes]
        on_disk = [file.read_bytes() for root in roots for file in root.glob("*/identity")]
        return pad.identity in (b"", *on_disk, *self.fleet.stored_identities().values())

    def has_copy(self, pad: Pad) -> bool:
        stored = self.fleet.server.stored.items()
        keys = [secret_key(it) for (kind, _), it in stored if kind == "Secret"]
        for node in self.fleet.nodes if pad.radio else ():
            info = node.bluetoothd.root / pad.radio.colons / pad.address.colons / "info"
            keys += [key_in(info.read_bytes())] if info.exists() else []
        return pad.key in keys

    @contextmanager
    def losing(self) -> Iterator[None]:
        """What the block destroys is not the operator's fault."""
        self.check()
        yield
        self.given_up |= {pad.key for pad in self.fleet.pads if not self.has_copy(pad)}
        self.given_up |= {pad.identity for pad in self.fleet.pads if not self.has_identity(pad)}

    def _removing(self, node: Node, device: Address, key: int) -> None:
        """A connected device is told to delete its key too, so no copy would help."""
        for pad, peer in zip(self.fleet.pads, node.bluetoothd.peers, strict=True):
            if (pad.address, pad.key) != (device, key) or key in self.given_up:
                continue
            # A deletion that waits for a node also ends a pairing that the node makes meanwhile.
            is_unpaired = pad.was_being_unpaired and self.fleet.is_being_unpaired(pad)
            if is_unpaired or self._is_approved(pad):
                self.given_up.add(key)
            elif not peer.in_range:
                self._faults.append(f"{node.name} has removed the valid key of {device}")

    def _is_approved(self, pad: Pad) -> bool:
        """A pairing begins by removing the old bond, but only on its own radio."""
        requests = (it for (kind, _), it in self.fleet.server.stored.items() if "Request" in kind)
        return any(
            it["spec"]["device"] == pad.address.colons
            and it["spec"]["adapter"] == pad.radio.dashes
            and it.get("status", {}).get("phase") == "Open"
            for it in requests
        )

    def _look_at_blocks(self) -> None:
        usable = {pad.address for pad in self.fleet.pads if self.fleet.is_usable(pad)}
        for pad in self.fleet.pads:
            if pad.address in usable - self._usable and self._is_blocked(pad):
                self._faults.append(f"{pad.address} is blocked, and has become usable")
        self._usable = usable

    def _is_blocked(self, pad: Pad) -> bool:
        """A block counts when the node has seen it, and for the key that was stored then."""
        if self.fleet.stored_key(pad) != pad.key:
            return False
        found = self.fleet.server.stored.get(("Peripheral", pad.address.dashes), {})
        ready = self.fleet.condition("Peripheral", pad.address.dashes, "Ready")
        status = found.get("status", {})
        node = self.fleet.node_of(pad.radio)
        return pad.address in self.restored_blocked or (
            ready.get("reason") == "NotTrusted"
            and found["spec"].get("trusted") is False
            and status["observedGeneration"] == found["metadata"]["generation"]
            # While the radio is unplugged, the node that last had it has seen the block.
            and (node is None or status["node"] == node.name)
        )
