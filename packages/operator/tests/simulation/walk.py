"""A random walk through what users and faults do to a fleet, and what has to hold after each."""

from __future__ import annotations

import asyncio
import itertools
import json
import math
import random
from collections import defaultdict
from dataclasses import dataclass
from typing import Any

from bluetooth_operator import names
from bluetooth_operator.kinds.resources import ADAPTERS, PAIRINGREQUESTS, PERIPHERALS
from bluezclient import Address
from draplugin import ClaimRef
from draplugin.kube import RESOURCECLAIMS, SECRETS, Conflict, Unavailable

from .bluetoothd import DEVICE
from .fleet import Fleet, Pad, secret_key, secret_of, until
from .guard import Guard
from .node import Node
from .pods import allocated_claim
from .server import Server, now

STEPS = 16
PAUSES = (0, 0.1, 1, 2, 3, 5, 10, 20, 90)  # seconds after a step
STRANGER = Address("BA:D0:00:00:00:01")
# A silent watch is noticed after 330 s. A request that it has hidden is then open for a minute.
SETTLE, QUIET = 520, 70


@dataclass
class Pod:
    """`paths` are the nodes that its container has; None before it has started."""

    claim: ClaimRef
    node: Node
    pad: Pad
    task: asyncio.Task[None] | None = None
    paths: list[str] | None = None


class Walk:
    """Each method with a name in `WEIGHTS` is a step."""

    def __init__(self, fleet: Fleet, seed: int) -> None:
        self.fleet, self.server, self.rng = fleet, fleet.server, random.Random(seed)
        self.pods: list[Pod] = []
        self.tasks: list[asyncio.Task[None]] = []
        self.revoked: dict[Address, int] = {}  # the keys up to this one
        self.key_at_request: dict[str, dict[Address, int]] = {}
        self.guard = Guard(fleet)
        self.snapshots: list[tuple[Any, dict[Address, int]]] = []
        self.backups: list[list[tuple[Any, Any]]] = []
        self.revived: set[str] = set()  # a backup has brought a part of these back
        self._new_radios = itertools.count()
        self.by_user: list[Any] = []  # the versions of Secrets that a user has written

    async def run(self) -> None:
        fleet, rng = self.fleet, self.rng
        for pad in fleet.pads[:2]:
            await fleet.pair(rng.choice(fleet.radios), pad)
            await self.save()
        try:
            for name in rng.choices(list(WEIGHTS), list(WEIGHTS.values()), k=STEPS):
                node, radio = rng.choice(fleet.nodes), rng.choice(fleet.radios)
                pad = rng.choices(fleet.pads, (5, 2, 1))[0]
                if rng.random() < 0.5:  # faults matter most where the controller is
                    node = fleet.node_of(pad.radio) or node
                print(f"{now() % 1e5:7.1f} {name} {node.name} {radio} {pad.address}")
                await getattr(self, name)(node, radio, pad)
                await asyncio.sleep(rng.choice(PAUSES))
                self.guard.check()
            await self._check_deletions_with_the_faults()
            await self._heal()
            self.guard.check()
            self._check_history()
            self._check_keys()
            self._check_pods()
            await self._check_the_end()
            await self._check_that_all_can_be_unpaired()
        finally:
            for task in self.tasks:
                task.cancel()

    # -- what users do

    async def pair(self, node: Node, radio: Address, pad: Pad) -> None:
        await self.request(node, radio, pad, approved=True)
        self.fleet.hold_buttons(pad, self.fleet.node_of(radio))

    async def interrupted_pairing(self, node: Node, radio: Address, pad: Pad) -> None:
        key = pad.key
        await self.pair(node, radio, pad)
        await until(lambda: pad.key != key, 10)
        await asyncio.sleep(self.rng.uniform(0, 4))
        fault = self.rng.choice([self.kill, self.replace_pod, self.go_offline, self.move_radio])
        print("        then", fault.__name__)
        await fault(self.fleet.node_of(radio) or node, radio, pad)

    async def request(self, _: Node, radio: Address, pad: Pad, approved: bool = False) -> None:
        name = self.fleet.request(radio, pad if approved else None)
        self.key_at_request[name] = {pad.address: pad.key for pad in self.fleet.pads}

    async def approve(self, _: Node, __: Address, pad: Pad) -> None:
        for name, request in self._unfinished()[-1:]:
            spec = {**request["spec"], "device": request["spec"]["device"] or pad.address.colons}
            self.server.update(PAIRINGREQUESTS, name, spec=spec)

    async def hold_buttons(self, node: Node, _: Address, pad: Pad) -> None:
        self.fleet.hold_buttons(pad, node)

    async def cancel(self, *_: object) -> None:
        for name, _ in self._unfinished()[-1:]:
            self.server.delete(PAIRINGREQUESTS, name)

    async def unpair(self, _: Node, __: Address, pad: Pad) -> None:
        if self.fleet.has_peripheral(pad):
            self.revoked[pad.address] = pad.key
            self.guard.given_up.add(pad.key)
            self.guard.restored_blocked.discard(pad.address)
            self.server.delete(PERIPHERALS, pad.address.dashes)
            for pod in [pod for pod in self.pods if pod.pad is pad]:
                self._end(pod)

    async def distrust(self, _: Node, __: Address, pad: Pad) -> None:
        if found := self.server.stored.get(("Peripheral", pad.address.dashes)):
            self.guard.restored_blocked.discard(pad.address)
            self.guard.blocked_keys.discard(pad.key)
            spec = {"trusted": not found["spec"].get("trusted", True)}
            self.server.update(PERIPHERALS, pad.address.dashes, spec=spec)

    async def set_privacy(self, _: Node, radio: Address, __: Pad, mode: str = "") -> None:
        if ("Adapter", radio.dashes) in self.server.stored:
            chosen = mode or self.rng.choice(("device", "device", "network", "off", ""))
            self.server.update(ADAPTERS, radio.dashes, spec={"privacy": chosen} if chosen else {})

    async def delete_identity(self, *_: object) -> None:
        ordinary = [name for name in self.fleet.stored_identities() if "-held-" not in name]
        with self.guard.losing():
            for name in ordinary:
                self.server.delete(SECRETS, name)

    async def privacy_after_snapshot(self, node: Node, radio: Address, pad: Pad) -> None:
        """Switch privacy on and pair. Restore the state before that, and switch it on again."""
        await self.save()
        await self.set_privacy(node, radio, pad, "device")
        await asyncio.sleep(10)
        await self._pair_and_wait(node, radio, pad)
        await self._restore_last_snapshot()
        await asyncio.sleep(self.rng.choice(PAUSES))
        await self.set_privacy(node, radio, pad, "device")

    async def block_after_snapshot(self, node: Node, radio: Address, pad: Pad) -> None:
        """Pair and block, and restore the state before that."""
        await self.save()
        await self._pair_and_wait(node, radio, pad)
        await self.distrust(node, radio, pad)
        await asyncio.sleep(10)
        await self._restore_last_snapshot()

    async def pairing_after_snapshot(self, node: Node, radio: Address, pad: Pad) -> None:
        """Restore a state with an unpairing that waits, after the pad was paired again."""
        await self.unpair(node, radio, pad)
        await self.save()
        await asyncio.sleep(20)
        await self._pair_and_wait(node, pad.radio or radio, pad)
        await self._restore_last_snapshot()

    async def _pair_and_wait(self, node: Node, radio: Address, pad: Pad) -> None:
        await self.pair(node, radio, pad)
        await asyncio.sleep(20)

    async def _restore_last_snapshot(self) -> None:
        self.guard.check()
        snapshot, self.revoked = self.snapshots[-1]
        await self._go_back(snapshot)

    async def delete_adapter(self, _: Node, radio: Address, __: Pad) -> None:
        if ("Adapter", radio.dashes) in self.server.stored:
            self.server.delete(ADAPTERS, radio.dashes)

    async def connect(self, _: Node, __: Address, pad: Pad) -> None:
        self.fleet.wake(pad)

    async def sleep(self, _: Node, __: Address, pad: Pad) -> None:
        self.fleet.sleep(pad)

    async def claim(self, node: Node, _: Address, pad: Pad) -> None:
        taints = self.fleet.taints(node, pad.address.dashes)
        if taints is None or taints - {"disconnected"} or any(p.pad is pad for p in self.pods):
            return
        name = f"claim-{len(self.tasks)}"
        pod = Pod(ClaimRef("games", name, f"uid-{name}"), node, pad)
        self.server.create(RESOURCECLAIMS, allocated_claim(pod.claim, pad.address, node.name))

        async def start() -> None:
            await node.kubelet.prepare(pod.claim, retry_after=15)
            file = node.folder / "cdi" / f"{names.DRIVER}-{pod.claim.uid}.json"
            (device,) = json.loads(file.read_text())["devices"]
            pod.paths = [each["path"] for each in device["containerEdits"]["deviceNodes"]]

        pod.task = asyncio.create_task(start())
        self.pods.append(pod)
        self.tasks.append(pod.task)

    async def release(self, *_: object) -> None:
        for pod in self.pods[:1]:
            self._end(pod)

    def _end(self, pod: Pod) -> None:
        self.pods.remove(pod)
        pod.task.cancel()
        self.tasks.append(asyncio.create_task(pod.node.kubelet.unprepare(pod.claim, 15)))

    async def unplug(self, _: Node, radio: Address, __: Pad) -> None:
        self.fleet.move(radio, None)

    async def move_radio(self, _: Node, radio: Address, __: Pad) -> None:
        self.fleet.move(radio, self.rng.choice(self.fleet.nodes))

    async def replace_radio(self, node: Node, radio: Address, pad: Pad) -> None:
        """Throw the pad's radio away, pair the pad with a new one, and delete the old Adapter."""
        fleet = self.fleet
        old = pad.radio if pad.radio in fleet.radios else radio
        node = fleet.node_of(old) or node
        new = Address(f"04:00:00:00:01:{next(self._new_radios):02X}")
        await self.save()
        fleet.radios[fleet.radios.index(old)] = new
        fleet.move(old, None)
        fleet.move(new, node)
        await asyncio.sleep(5)
        await self._pair_and_wait(node, new, pad)
        await self.delete_adapter(node, old, pad)

    async def restore_old_key(self, node: Node, radio: Address, pad: Pad) -> None:
        """Replace a radio, and then the pad's key with that of any backup, as with --replace."""
        await self.replace_radio(node, radio, pad)
        backup = self.rng.choice(self.backups)
        name = secret_of(pad)
        saved = [body for _, body in backup if body["metadata"]["name"] == name]
        is_replaceable = self.fleet.stored_key(pad) and not self.fleet.is_being_unpaired(pad)
        if saved and is_replaceable and secret_key(saved[0]) != self.fleet.stored_key(pad):
            self.revoked[pad.address] = pad.key
            self.guard.given_up.add(pad.key)
            self.guard.restored_blocked.discard(pad.address)
            self.revived.add(pad.address.dashes)
            self.fleet.replace_secret(saved[0])
            self.by_user.append(self.server.stored["Secret", name])
            await self._create(self.rng.choice(([], backup)))

    async def block_radio(self, _: Node, radio: Address, pad: Pad) -> None:
        """Block the pad's radio with rfkill until the end of the walk, or release it."""
        radio = pad.radio or radio
        if node := self.fleet.node_of(radio):
            is_blocked = radio in node.bluetoothd.blocked
            (node.bluetoothd.unblock if is_blocked else node.bluetoothd.block)(radio)

    async def stranger(self, node: Node, *_: object) -> None:
        """An old kernel accepts a pairing without asking."""
        bluetoothd = node.bluetoothd
        for radio in list(bluetoothd.radios)[:1] if bluetoothd.is_running else ():
            if bluetoothd.path_of(radio, STRANGER) not in bluetoothd.objects:
                path = bluetoothd.add_device(bluetoothd.path_of(radio), STRANGER, Trusted=False)
                bluetoothd.write_bond(path, 1)

    async def save(self, *_: object) -> None:
        self.snapshots.append((self.server.snapshot(), dict(self.revoked)))
        self.backups.append(self.fleet.backup())

    async def restore_datastore(self, *_: object) -> None:
        """Any snapshot, also one from a history that an earlier restore has left."""
        snapshot, self.revoked = self.rng.choice(self.snapshots)
        await self._go_back(snapshot)

    async def _go_back(self, snapshot: Any) -> None:
        self.revoked = dict(self.revoked)
        self.guard.restored_blocked.clear()
        for pod in list(self.pods):
            self._end(pod)
        await self.fleet.restore_datastore(
            snapshot, self.rng.choice((0, 0, 500)), self.guard.losing
        )

    async def restore_backup(self, *_: object) -> None:
        """In any order, beside the operators. An object that exists stays as it is."""
        await self._create(self.rng.choice(self.backups))

    async def _create(self, backup: list[tuple[Any, Any]]) -> None:
        for resource, body in self.rng.sample(backup, len(backup)):
            key = resource.kind, body["metadata"]["name"]
            if key not in self.server.stored:
                self.server.create(resource, body)
                self.by_user.append(self.server.stored[key])
                self.revived.add(key[1].removeprefix("bluetooth-bond-"))
            await asyncio.sleep(self.rng.choice((0, 0, 0.1, 5)))

    async def new_cluster(self, node: Node, radio: Address, pad: Pad) -> None:
        """Block a pad, save, install again, and restore."""
        self._repair()
        name = pad.address.dashes
        if self.fleet.has_peripheral(pad):
            self.server.update(PERIPHERALS, name, spec={"trusted": False})
        await asyncio.sleep(90)
        backup = self.fleet.backup()
        found = self.server.stored.get(("Peripheral", name), {"metadata": {"generation": -1}})
        is_seen = (
            found.get("status", {}).get("observedGeneration") == found["metadata"]["generation"]
        )
        is_blocked = is_seen and self.fleet.stored_key(pad) == pad.key
        for each in self.fleet.nodes:
            with self.guard.losing():
                await each.delete_pod()
        self.snapshots, self.revoked = [(Server().snapshot(), {})], {}
        await self._go_back(self.snapshots[0][0])
        self._repair()
        await asyncio.sleep(self.rng.choice((0, 10)))
        if is_blocked and "deletionTimestamp" not in found["metadata"]:
            self.guard.restored_blocked.add(pad.address)
        revived = set(self.revived)
        await self._create(backup)
        self.revived = revived

    # -- faults

    async def kill(self, node: Node, *_: object) -> None:
        await node.kill()
        self._later(node.start)

    async def kill_bluetoothd(self, node: Node, *_: object) -> None:
        await node.stop_bluetoothd()
        self._later(node.start)

    async def replace_pod(self, node: Node, *_: object) -> None:
        with self.guard.losing():
            await node.delete_pod()
        self._later(node.start)

    async def break_bluetoothd(self, node: Node, *_: object) -> None:
        """It does not start again during the walk, and its operator runs on."""
        node.bluetoothd.is_broken = True
        await node.stop_bluetoothd()

    async def delay_watches(self, node: Node, *_: object) -> None:
        lags = defaultdict(lambda: self.rng.choice((0, 0.05, 0.12, 0.15, 1, 5)))
        node.network.lag = lambda query: lags[
            query.get("labelSelector"), query.get("fieldSelector")
        ]

    async def replace_relay(self, node: Node, *_: object) -> None:
        node.relay.restart()

    async def go_offline(self, node: Node, *_: object) -> None:
        node.network.go_offline()
        self._later(lambda: setattr(node.network, "is_online", True))

    async def disturb_watch(self, node: Node, *_: object) -> None:
        if watches := node.network.watches:
            seconds = self.rng.choice((0, 5, 100, math.inf))
            for watch in self.rng.sample(watches, min(len(watches), self.rng.randint(1, 3))):
                print("        watch of", watch.kind, seconds)
                watch.stall(seconds, error=self.rng.choice((0, 410, 500)))

    async def api_errors(self, node: Node, *_: object) -> None:
        errors = (Conflict("409"), Unavailable("429", retry_after=3), Unavailable("500"))
        node.network.errors += self.rng.choices(errors, k=self.rng.randint(1, 8))

    async def fill_disk(self, node: Node, *_: object) -> None:
        if (node.bluetoothd.root / "restored").exists():
            node.bluetoothd.is_disk_full = True
            self._later(lambda: setattr(node.bluetoothd, "is_disk_full", False))

    async def step_clock(self, node: Node, *_: object) -> None:
        node.clock_error = self.rng.choice((-3600, -100, 100, 3600))

    def _later(self, repair) -> None:
        async def wait(seconds: float) -> None:
            await asyncio.sleep(seconds)
            repair()

        self.tasks.append(asyncio.create_task(wait(self.rng.choice((1, 5, 40, 120, 200)))))

    # -- what has to hold

    def _repair(self) -> None:
        for pad in self.fleet.pads:
            self.fleet.hold_buttons(pad, None)
        for node in self.fleet.nodes:
            node.network.is_online = True
            node.bluetoothd.is_disk_full = node.bluetoothd.is_broken = False
            node.network.errors.clear()
            node.start()

    def _decide_about_held_keys(self) -> None:
        pads = self.fleet.pads
        wanted = {pad.key: pad for pad in pads if pad.key > self.revoked.get(pad.address, 0)}
        for name, key in self.fleet.held().items():
            if "identity" in name:
                self._decide_about_identity(name)
            elif key in wanted and self._would_strand(wanted[key]):
                # `adopt` refuses, and advises discarding the key.
                self.revoked[wanted[key].address] = key
                self.guard.given_up.add(key)
                self.server.delete(SECRETS, name)
            elif key in wanted and self.fleet.stored_key(wanted[key]) != key:
                if key in self.guard.blocked_keys:
                    self.guard.restored_blocked.add(wanted[key].address)
                self.fleet.adopt(name)
                self.by_user.append(self.server.stored["Secret", secret_of(wanted[key])])
            else:
                self.server.delete(SECRETS, name)

    def _would_strand(self, pad: Pad) -> bool:
        """Whether a node has the radio of the stored key, and none has that of the pad's key."""
        secret = self.server.stored.get(("Secret", secret_of(pad)))
        if secret is None or self.fleet.node_of(pad.radio):
            return False
        return bool(self.fleet.node_of(Address(secret["metadata"]["labels"][names.ADAPTER_LABEL])))

    def _decide_about_identity(self, name: str) -> None:
        """Either decision gives one of the two keys up."""
        keys = self.fleet.stored_identities()
        if self.rng.random() < 0.5:
            self.guard.given_up.add(keys.get(name.partition("-held-")[0], b""))
            self.fleet.adopt(name)
        else:
            self.guard.given_up.add(keys[name])
            self.server.delete(SECRETS, name)

    async def _heal(self) -> None:
        self._repair()
        await asyncio.sleep(SETTLE)
        self.guard.check()
        await self._evict()
        # A radio that is still blocked must not delay a deletion.
        assert not (deleted := self._unexplained_deletions()), deleted
        for node in self.fleet.nodes:
            for radio in list(node.bluetoothd.blocked):
                node.bluetoothd.unblock(radio)
                await asyncio.sleep(SETTLE)
        if self.fleet.held():
            # `adopt` refuses while an unpairing runs, and an unpairing waits for these pods.
            await self._evict()
            self._decide_about_held_keys()
            await asyncio.sleep(SETTLE)
            assert not self.fleet.held(), "a key is held again"
        await self._evict()

    async def _evict(self) -> None:
        for pod in list(self.pods):
            if "node-moved" in (self.fleet.taints(pod.node, pod.pad.address.dashes) or ()):
                self._end(pod)  # as the eviction controller does
        await asyncio.sleep(20)

    def _unfinished(self) -> list[tuple[str, dict]]:
        return [
            (name, found)
            for (kind, name), found in self.server.stored.items()
            if kind == "PairingRequest"
            and found.get("status", {}).get("phase", "Open") in ("Pending", "Open")
        ]

    def _unexplained_deletions(self) -> dict[str, str]:
        """The message of each deleted Peripheral that does not name what it waits for."""
        messages = {
            pad.address.dashes: self.fleet.condition("Peripheral", pad.address.dashes, "Ready").get(
                "message", ""
            )
            for pad in self.fleet.pads
            if self.fleet.is_being_unpaired(pad)
        }
        causes = ("claims have to end", "needs bluetoothd", "keeps failing", "as a held key")
        return {
            name: text for name, text in messages.items() if not any(it in text for it in causes)
        }

    async def _check_deletions_with_the_faults(self) -> None:
        """While a bluetoothd is broken, each deletion ends or names what it waits for."""
        if any(node.bluetoothd.is_broken for node in self.fleet.nodes):
            for node in self.fleet.nodes:
                node.network.errors.clear()
            await asyncio.sleep(SETTLE)
            assert not (deleted := self._unexplained_deletions()), deleted

    async def _check_that_all_can_be_unpaired(self) -> None:
        """Whatever has happened, a deletion ends, even if rfkill then blocks the radio."""
        for node in self.fleet.nodes:
            for radio in node.bluetoothd.radios:
                if self.rng.random() < 0.3:
                    node.bluetoothd.block(radio)
        for pad in self.fleet.pads:
            await self.unpair(self.fleet.nodes[0], self.fleet.radios[0], pad)
        await until(lambda: not any(map(self.fleet.has_peripheral, self.fleet.pads)), 120)
        assert [pad.address for pad in self.fleet.pads if self.fleet.has_peripheral(pad)] == []

    def _check_history(self) -> None:
        newest: dict[str, int] = {}
        for (kind, name), before, after in self.server.log:
            if name.startswith(names.IDENTITY_PREFIX):
                continue
            if kind == "Secret" and after in self.by_user:
                newest[name] = secret_key(after)
            elif kind == "Secret" and "-held-" not in name:
                key = secret_key(after)
                assert key is None or key >= newest.get(name, 0), (
                    "an older key replaced a newer one"
                )
                is_revived = name.removeprefix("bluetooth-bond-") in self.revived
                assert before or is_revived or key != newest.get(name), (
                    "an unpaired key is stored again"
                )
                newest[name] = key or newest[name]
            elif after and after.get("status", {}).get("phase") == "Paired":
                device = Address(after["status"]["peripheral"])
                old = self.key_at_request.get(name, {}).get(device, 0)
                key = newest.get(f"bluetooth-bond-{device.dashes}", 0)
                assert key > old or self._had_an_older(name), f"{name} is Paired without a pairing"

    def _had_an_older(self, name: str) -> bool:
        """Whether the request has shared the pairing of one that was open before it."""
        return "was paired for PairingRequest" in self.fleet.status("PairingRequest", name).get(
            "message", "was paired for PairingRequest"
        )

    def _check_keys(self) -> None:
        fleet = self.fleet
        for pad in fleet.pads:
            log = self.server.log
            was_stored = any(k[1] == secret_of(pad) and secret_key(v) == pad.key for k, _, v in log)
            peripheral = self.server.stored.get(("Peripheral", pad.address.dashes))
            assert not (peripheral and "deletionTimestamp" in peripheral["metadata"]), "it hangs"
            identities = (b"", *self.guard.given_up, *fleet.stored_identities().values())
            assert pad.identity in identities, f"the identity key for {pad.address} is not saved"
            self._check_ready(pad)
            if pad.key <= self.revoked.get(pad.address, 0):
                if pad.address.dashes in self.revived:
                    continue
                assert not fleet.is_usable(pad), f"{pad.address} is unpaired and usable"
                assert fleet.stored_key(pad) != pad.key, f"{pad.address} is unpaired and stored"
            elif was_stored and not self._was_deleted_since(pad):
                assert fleet.stored_key(pad) == pad.key, f"the key of {pad.address} is lost"
                works = bool(fleet.node_of(pad.radio)) and peripheral["spec"].get("trusted", True)
                assert fleet.is_usable(pad) == works, f"{pad.address} is usable: {not works}"
            assert peripheral or not fleet.is_usable(pad), f"{pad.address} is usable and unknown"
        for node in fleet.nodes:
            self._check_disk(node)

    def _check_ready(self, pad: Pad) -> None:
        secret = self.server.stored.get(("Secret", secret_of(pad)))
        if self.fleet.condition("Peripheral", pad.address.dashes, "Ready").get("status") == "True":
            radio = Address(secret["metadata"]["labels"][names.ADAPTER_LABEL])
            assert self.fleet.node_of(radio), f"{pad.address} is Ready, but no node has its radio"

    def _was_deleted_since(self, pad: Pad) -> bool:
        """A deletion that waited for a node also ends a pairing that was made meanwhile."""
        is_excused = pad.was_being_unpaired or pad.key in self.guard.given_up
        return is_excused and pad.address in self.revoked and not self.fleet.has_peripheral(pad)

    def _check_disk(self, node: Node) -> None:
        for interfaces in node.bluetoothd.objects.values():
            device = interfaces.get(DEVICE, {})
            if device.get("Address") == STRANGER.colons:
                assert device["Blocked"], "a stranger is not blocked"
        for info in node.bluetoothd.root.glob("*/A0:*/info"):
            radio, device = Address(info.parents[1].name), Address(info.parent.name)
            where = f"{node.name} has the key of {device} for {radio}"
            assert self.fleet.node_of(radio) in (None, node), f"{where}, which has moved"
            assert self.fleet.status("Peripheral", device.dashes), f"{where}, which is unpaired"

    def _check_pods(self) -> None:
        for pod in self.pods:
            taints = self.fleet.taints(pod.node, pod.pad.address.dashes)
            assert taints is not None, f"nothing can evict the pod of {pod.claim}"
            if pod.paths is not None:
                assert pod.paths == pod.node.relay.paths(pod.pad.address), "a pod has other nodes"

    async def _check_the_end(self) -> None:
        for name, request in self._unfinished():
            # One that has never opened waits for its radio.
            is_waiting = request["status"]["phase"] == "Pending"
            assert is_waiting, f"{name} does not end: {request['status']['message']}"
            assert not self.fleet.node_of(Address(request["spec"]["adapter"])), f"{name} waits"
        before = len(self.server.log)
        await asyncio.sleep(QUIET)
        written = {
            key for key, _, _ in self.server.log[before:] if key[0] not in ("Lease", "Event")
        }
        assert not written, "the writes do not stop"


WEIGHTS = {
    "pair": 4,
    "interrupted_pairing": 3,
    "request": 1,
    "approve": 1,
    "hold_buttons": 1,
    "cancel": 1,
    "unpair": 3,
    "distrust": 1,
    "delete_adapter": 1,
    "set_privacy": 2,
    "delete_identity": 1,
    "privacy_after_snapshot": 1,
    "block_after_snapshot": 1,
    "pairing_after_snapshot": 1,
    "connect": 2,
    "sleep": 1,
    "claim": 2,
    "release": 1,
    "unplug": 1,
    "move_radio": 3,
    "replace_radio": 1,
    "restore_old_key": 1,
    "block_radio": 2,
    "stranger": 1,
    "save": 1,
    "restore_datastore": 2,
    "restore_backup": 1,
    "new_cluster": 1,
    "break_bluetoothd": 1,
    "delay_watches": 3,
    "kill": 2,
    "kill_bluetoothd": 1,
    "replace_pod": 2,
    "replace_relay": 1,
    "go_offline": 4,
    "disturb_watch": 4,
    "api_errors": 2,
    "fill_disk": 1,
    "step_clock": 1,
}
