"""Several nodes, the radios and controllers in their rooms, and what a user does with them."""

from __future__ import annotations

import asyncio
import base64
from collections.abc import Callable
from contextlib import AbstractContextManager, nullcontext, suppress
from dataclasses import dataclass
from functools import partial
from pathlib import Path
from typing import Any

from bluetooth_operator import names
from bluetooth_operator.kinds.resources import ADAPTERS, PAIRINGREQUESTS, PERIPHERALS
from bluezclient import Address
from bluezclient.testing import Peer
from draplugin.kube import SECRETS, AlreadyExists

from ..shared import waiting
from .bluetoothd import ADAPTER, DEVICE, key_in
from .node import Node
from .server import Server


@dataclass
class Pad:
    """A controller. It has only the key of its last pairing, which was with `radio`."""

    address: Address
    radio: Address | None = None
    key: int = 0
    # The identity key by which it knows that radio, if privacy was on during the pairing.
    identity: bytes = b""
    # Its Peripheral was being deleted when it got its key.
    was_being_unpaired: bool = False


class Fleet:
    """Node n starts with radio n. The first node becomes the leader."""

    def __init__(self, server: Server, nodes: list[Node], namespace: str = "games") -> None:
        self.server, self.nodes, self.namespace = server, nodes, namespace
        self.radios = [Address(f"04:00:00:00:00:{n + 1:02X}") for n in range(len(nodes))]
        addresses = [Address(f"A0:00:00:00:00:{n:02X}") for n in (0x10, 0x20, 0x30)]
        self.pads = [Pad(address) for address in addresses]
        self._requests = 0
        for node, radio in zip(nodes, self.radios, strict=True):
            node.bluetoothd.plug_in(radio)
            node.bluetoothd.paired = self._paired

    @classmethod
    async def start(cls, folder: Path, size: int) -> Fleet:
        server = Server()
        fleet = cls(
            server, [await Node.create(f"node-{n + 1}", server, folder) for n in range(size)]
        )
        await fleet.begin()
        return fleet

    async def begin(self) -> None:
        for node, radio in zip(self.nodes, self.radios, strict=True):
            node.bluetoothd.peers = [Peer(pad.address, in_range=False) for pad in self.pads]
            node.start()
            assert await until(partial(self.status, "Adapter", radio.dashes), 60)

    async def stop(self) -> None:
        for node in self.nodes:
            await node.kill()
            await node.stop_bluetoothd()

    def node_of(self, radio: Address | None) -> Node | None:
        return next((node for node in self.nodes if radio in node.bluetoothd.radios), None)

    def move(self, radio: Address, target: Node | None) -> None:
        """Unplug a radio, and plug it into a node unless that is None."""
        if node := self.node_of(radio):
            node.bluetoothd.unplug(node.bluetoothd.path_of(radio))
        if target is not None:
            target.bluetoothd.plug_in(radio)

    def request(self, radio: Address, pad: Pad | None, seconds: int = 60) -> str:
        """Create a PairingRequest, and return its name."""
        self._requests += 1
        metadata = {"name": f"request-{self._requests}", "namespace": self.namespace}
        device = pad.address.colons if pad else ""
        spec = {"adapter": radio.dashes, "device": device, "windowSeconds": seconds}
        self.server.create(PAIRINGREQUESTS, {"metadata": metadata, "spec": spec})
        return metadata["name"]

    def hold_buttons(self, pad: Pad, near: Node | None) -> None:
        """Put a controller into pairing mode in the room of one node, or of none."""
        self.sleep(pad)
        for node in self.nodes:
            node.bluetoothd.peers[self.pads.index(pad)].in_range = node is near

    async def pair(self, radio: Address, pad: Pad) -> str:
        """Pair a controller, and wait until that is complete."""
        name = self.request(radio, pad)
        self.hold_buttons(pad, self.node_of(radio))
        assert await until(lambda: self.status("PairingRequest", name).get("phase") == "Paired", 60)
        await asyncio.sleep(3)
        return name

    def _paired(self, radio: Address, device: Address, key: int) -> None:
        for pad in self.pads:
            if pad.address == device:
                pad.radio, pad.key = radio, key
                pad.identity = self.identity_in_use(radio)
                pad.was_being_unpaired = self.is_being_unpaired(pad)
                for node in self.nodes:
                    node.bluetoothd.peers[self.pads.index(pad)].in_range = False
                self.node_of(radio).relay.learn(device)

    def privacy_of(self, node: Node) -> str:
        """The mode that the bluetoothd of a node has."""
        file = node.bluetoothd.root / "privacy"
        return file.read_text().split()[0] if file.exists() else "off"

    def identity_in_use(self, radio: Address) -> bytes:
        """The identity key from which a radio makes its addresses; empty without privacy."""
        node = self.node_of(radio)
        file = node.bluetoothd.root / radio.colons / "identity"
        return file.read_bytes() if self.privacy_of(node) != "off" and file.exists() else b""

    def stored_identities(self) -> dict[str, bytes]:
        """The identity key in each Secret that has one, held or not."""
        return {
            name: base64.b64decode(found["data"]["identity"])
            for (kind, name), found in self.server.stored.items()
            if kind == "Secret" and "identity" in found["data"]
        }

    def is_being_unpaired(self, pad: Pad) -> bool:
        found = self.server.stored.get(("Peripheral", pad.address.dashes), {"metadata": {}})
        return "deletionTimestamp" in found["metadata"]

    def is_usable(self, pad: Pad) -> bool:
        """Whether its radio would accept a connection of the controller."""
        node = self.node_of(pad.radio)
        if node is None or not node.bluetoothd.is_running:
            return False
        bluetoothd, path = node.bluetoothd, node.bluetoothd.path_of(pad.radio, pad.address)
        radio = bluetoothd.objects.get(bluetoothd.path_of(pad.radio), {}).get(ADAPTER, {})
        return (
            radio.get("Powered", False)
            and bluetoothd.keys.get(path) == pad.key
            and not bluetoothd.objects[path][DEVICE]["Blocked"]
        )

    def wake(self, pad: Pad) -> None:
        if self.is_usable(pad):
            node = self.node_of(pad.radio)
            node.bluetoothd.connect_device(node.bluetoothd.path_of(pad.radio, pad.address))
            node.relay.learn(pad.address)

    def sleep(self, pad: Pad, cause: str = "Remote") -> None:
        if node := self.node_of(pad.radio):
            path = node.bluetoothd.path_of(pad.radio, pad.address)
            if node.bluetoothd.objects.get(path, {}).get(DEVICE, {}).get("Connected"):
                node.bluetoothd.disconnect_device(path, cause)

    async def restore_datastore(
        self,
        snapshot: Any,
        bump: int = 0,
        during: Callable[[], AbstractContextManager] = nullcontext,
    ) -> None:
        """Stop the API server for 20 s, and start it with an earlier state. The pods run on."""
        self.server.available = False
        for node in self.nodes:
            for watch in node.network.watches:
                watch.woken.set()
        await asyncio.sleep(20)
        with during():
            self.server.go_back(snapshot, bump)
        self.server.available = True

    def backup(self) -> list[tuple[Any, Any]]:
        """The objects as Velero saves them, each with its resource."""
        kinds = {resource.kind: resource for resource in (SECRETS, ADAPTERS, PERIPHERALS)}
        return [
            (kinds[kind], _portable(found))
            for (kind, _), found in self.server.stored.items()
            if kind in kinds and "deletionTimestamp" not in found["metadata"]
        ]

    def create_if_missing(self, resource: Any, body: Any) -> None:
        with suppress(AlreadyExists):
            self.server.create(resource, body)

    def held(self) -> dict[str, int]:
        """The key in each Secret that holds one in doubt."""
        secrets = (
            (name, it) for (kind, name), it in self.server.stored.items() if kind == "Secret"
        )
        return {name: secret_key(secret) for name, secret in secrets if "-held-" in name}

    def adopt(self, name: str) -> None:
        """Do what `kubectl bluetooth adopt` does."""
        bond = _portable(self.server.stored["Secret", name])
        metadata = bond["metadata"]
        labels = metadata["labels"] = dict(metadata["labels"])
        label = names.IDENTITY_LABEL if "identity" in name else names.ADAPTER_LABEL
        labels[label] = labels.pop(f"{names.GROUP}/held")
        metadata["name"] = name.partition("-held-")[0]
        blocked = metadata["annotations"].get(names.BLOCKED_ANNOTATION, "false")
        device = metadata["name"].removeprefix("bluetooth-bond-")
        if blocked == "true" and ("Peripheral", device) in self.server.stored:
            self.server.update(PERIPHERALS, device, spec={"trusted": False})
        if present := self.server.stored.get(("Secret", metadata["name"])):
            metadata["annotations"] = {
                names.PAIRING_ANNOTATION: str(len(self.server.log)),
                names.BLOCKED_ANNOTATION: blocked,
            }
            self.server.put("Secret", present["metadata"]["name"], bond)
        else:
            self.server.create(SECRETS, bond)
        self.server.delete(SECRETS, name)

    def replace_secret(self, saved: Any) -> None:
        """Do what `kubectl bluetooth restore --replace` does with the Secret of a backup."""
        metadata = saved["metadata"]
        annotations = metadata["annotations"] | {
            names.PAIRING_ANNOTATION: str(len(self.server.log))
        }
        body = saved | {"metadata": metadata | {"annotations": annotations}}
        self.server.put("Secret", metadata["name"], body)

    def status(self, kind: str, name: str) -> dict[str, Any]:
        return self.server.stored.get((kind, name), {}).get("status", {})

    def condition(self, kind: str, name: str, type_: str) -> dict[str, str]:
        conditions = self.status(kind, name).get("conditions", ())
        return next((known for known in conditions if known["type"] == type_), {})

    def stored_key(self, pad: Pad) -> int | None:
        return secret_key(self.server.stored.get(("Secret", secret_of(pad))))

    def has_peripheral(self, pad: Pad) -> bool:
        return ("Peripheral", pad.address.dashes) in self.server.stored

    def taints(self, node: Node, device: str) -> set[str] | None:
        """The taints of a device in the slice of a node; None if it is not listed."""
        found = self.server.stored.get(("ResourceSlice", f"{node.name}-{names.DRIVER}"), {})
        for listed in found.get("spec", {}).get("devices", ()):
            if listed["name"] == device:
                return {taint["key"].partition("/")[2] for taint in listed.get("taints", ())}
        return None


def _portable(found: Any) -> Any:
    kept = ("name", "labels", "annotations", "finalizers")
    metadata = {name: found["metadata"][name] for name in kept if name in found["metadata"]}
    return {name: part for name, part in found.items() if name != "status"} | {"metadata": metadata}


def secret_of(pad: Pad) -> str:
    return f"bluetooth-bond-{pad.address.dashes}"


def secret_key(secret: Any) -> int | None:
    """The key of a bond. A Secret with an identity key has none."""
    info = secret["data"].get("info") if secret else None
    return key_in(base64.b64decode(info)) if info else None


async def until(condition: Callable[[], Any], seconds: float) -> bool:
    """Wait until the condition holds, at most for some seconds; returns whether it does."""
    with suppress(waiting.StateTimeoutError):
        await waiting.until(condition, seconds=seconds, interval=0.1)
    return bool(condition())
