"""Games that take guests on one node, a random walk through them, and what has to hold."""

from __future__ import annotations

import asyncio
from dataclasses import dataclass

from bluetooth_operator import names
from bluetooth_operator.kinds.conditions import rfc3339
from bluetooth_operator.kinds.resources import DEVICETAINTRULES, PERIPHERALS
from bluezclient import Address
from draplugin import ClaimRef
from draplugin.kube import DEVICECLASSES, RESOURCECLAIMS

from .fleet import Fleet, Pad
from .pods import allocated_game
from .server import now
from .walk import PAUSES, SETTLE, Walk

CLASS = "bluetooth-input"
NAMESPACES = ("games", "games", "office")
STEPS = 24


@dataclass
class Game:
    """A pod with one gamepad. `task` has ended when its claim is prepared."""

    claim: ClaimRef
    pad: Pad
    takes_guests: bool
    task: asyncio.Task[None]
    is_ending: bool = False


class Household:
    """All pads are paired with the first node. `faults` are the violations of the rules so far."""

    def __init__(self, fleet: Fleet) -> None:
        self.fleet, self.server, self.node = fleet, fleet.server, fleet.nodes[0]
        self.games: list[Game] = []
        self.tasks: list[asyncio.Task[None]] = []
        self.faults: list[str] = []
        # The pad that the DeviceClass excludes.
        self.excluded: Pad | None = None
        # Each claim that has ever had a pad, and when the last claim of each pad ended.
        self._history: list[Game] = []
        self._released: dict[Address, float] = {}
        self._guests: set[str] = set()
        self.node.relay.applied = self._check_relay

    async def begin(self) -> None:
        self.server.create(DEVICECLASSES, {"metadata": {"name": CLASS}, "spec": {}})
        for pad in self.fleet.pads:
            await self.fleet.pair(self.fleet.radios[0], pad)
            self.fleet.wake(pad)

    def start(self, pad: Pad, namespace="games", *, takes_guests=True, keeps_room=False) -> Game:
        """Allocate a pad as the scheduler does, and let the kubelet prepare the claim."""
        name = f"game-{len(self._history)}"
        ref = ClaimRef(namespace, name, f"uid-{name}")
        claim = allocated_game(ref, [pad.address], self.node.name)
        (request,) = claim["spec"]["devices"]["requests"]
        request["exactly"] |= {
            "count": 2 if keeps_room else 1,
            "tolerations": [{"key": names.TAINT_DISCONNECTED, "operator": "Exists"}],
        }
        wishes = {names.GUESTS_ANNOTATION: takes_guests, names.KEEP_ROOM_ANNOTATION: keeps_room}
        claim["metadata"]["annotations"] = {key: "controller" for key in wishes if wishes[key]}
        self.server.create(RESOURCECLAIMS, claim)

        async def prepare() -> None:
            await self.node.kubelet.prepare(ref)
            if pad.address in self.loans():
                self.faults.append(f"a pod starts with {pad.address}, which is still lent")

        game = Game(ref, pad, takes_guests, asyncio.create_task(prepare()))
        self.games.append(game)
        self._history.append(game)
        self.tasks.append(game.task)
        return game

    def end(self, game: Game) -> asyncio.Task[None]:
        """End a running pod. Its claim stays allocated until the kubelet has unprepared it."""
        game.is_ending = True
        self._released[game.pad.address] = now()

        async def unprepare() -> None:
            await self.node.kubelet.unprepare(game.claim)
            self.server.delete(RESOURCECLAIMS, game.claim.name)
            self.games.remove(game)

        self.tasks.append(asyncio.create_task(unprepare()))
        return self.tasks[-1]

    def exclude(self, pad: Pad | None) -> None:
        """Narrow the DeviceClass, so that it selects every pad but this one."""
        self.excluded = pad
        text = f'device.attributes["{names.DRIVER}"].address != "{pad.address if pad else ""}"'
        self.server.update(
            DEVICECLASSES, CLASS, spec={"selectors": [{"cel": {"expression": text}}]}
        )

    def toggle_taint(self, pad: Pad) -> None:
        """Create or delete a DeviceTaintRule for a pad."""
        name = pad.address.dashes
        if ("DeviceTaintRule", name) in self.server.stored:
            self.server.delete(DEVICETAINTRULES, name)
        else:
            taint = {"key": "broken", "effect": "NoSchedule", "timeAdded": rfc3339(now())}
            spec = {"deviceSelector": {"device": name}, "taint": taint}
            self.server.create(DEVICETAINTRULES, {"metadata": {"name": name}, "spec": spec})

    def spec_of(self, pad: Pad) -> dict | None:
        """The spec of a pad's Peripheral, or None if it is or is being unpaired."""
        found = self.server.stored.get(("Peripheral", pad.address.dashes))
        return None if not found or self.fleet.is_being_unpaired(pad) else found.get("spec", {})

    def loans(self) -> dict[Address, Address]:
        """For each guest of the relay, the first pad of its group."""
        relay = self.node.relay
        return {
            Address(address): Address(group[0])
            for group in relay.desired.player_groups
            for address in relay.guests.intersection(group)
        }

    def lent_events(self, pad: Pad) -> int:
        """How often the operator has written an Event about a loan of this pad."""
        written = (after for (kind, _), _, after in self.server.log if kind == "Event")
        about = (it for it in written if it["regarding"]["name"] == pad.address.dashes)
        return sum(event["reason"] == "Lent" for event in about)

    def host_of(self, pad: Pad) -> Game | None:
        """The game that has to have a pad as its guest once everything has settled."""
        spec = self.spec_of(pad)
        if spec is None or not spec.get("trusted", True) or spec.get("sharedWithNode"):
            return None
        is_tainted = ("DeviceTaintRule", pad.address.dashes) in self.server.stored
        if is_tainted or pad is self.excluded or any(game.pad is pad for game in self.games):
            return None
        namespaces = {game.claim.namespace for game in self.games}
        owner = spec.get("reservedFor") or (namespaces.pop() if len(namespaces) == 1 else None)
        hosts = [it for it in self.games if it.takes_guests and it.claim.namespace == owner]
        return hosts[0] if len(hosts) == 1 else None

    def _check_relay(self) -> None:
        """Record what must never be, not even for a moment or during a fault."""
        running = {it.pad.address: it for it in self.games if it.task.done() and not it.is_ending}
        has_tenants = len({game.claim.namespace for game in running.values()}) > 1
        for guest, host in self.loans().items():
            if guest in running:
                self.faults.append(f"{guest} is lent, although a pod has it")
            namespace = running[host].claim.namespace if host in running else None
            if has_tenants and namespace and namespace not in self._owners(guest):
                self.faults.append(f"{guest} is lent to {namespace} without a reservation")
            # The status has the time of a release in whole seconds.
            if guest.colons not in self._guests and now() < self._released.get(guest, 0) + 59:
                self.faults.append(f"{guest} is lent within a minute after its claim")
        self._guests = self.node.relay.guests
        claimed = {game.pad.address.colons for game in self._history}
        for group in self.node.relay.desired.player_groups:
            if len(claimed.intersection(group) - self._guests) > 1:
                self.faults.append(f"the pads of two claims are in one group: {group}")

    def _owners(self, pad: Address) -> set[str | None]:
        """Each namespace for which a pad has ever been reserved, because a watch can be late."""
        versions = (it for key, it in self.server.history if key == ("Peripheral", pad.dashes))
        return {found.get("spec", {}).get("reservedFor") for found in versions if found}


class GuestWalk(Walk):
    """Each method with a name in `WEIGHTS` is a step. The faults are those of `Walk`."""

    async def run(self) -> None:
        self.home = home = Household(self.fleet)
        await home.begin()
        home.start(self.fleet.pads[0])
        try:
            for name in self.rng.choices(list(WEIGHTS), list(WEIGHTS.values()), k=STEPS):
                pad = self.rng.choice(self.fleet.pads)
                print(f"{now() % 1e5:7.1f} {name} {pad.address}")
                await getattr(self, name)(home.node, self.fleet.radios[0], pad)
                await asyncio.sleep(self.rng.choice(PAUSES))
                assert not home.faults, home.faults[0]
            await self.settle()
        finally:
            for task in (*self.tasks, *home.tasks):
                task.cancel()

    async def start_game(self, _, __, pad: Pad) -> None:
        spec = self.home.spec_of(pad)
        if spec is None or not spec.get("trusted", True) or self._game_of(pad):
            return
        namespace = spec.get("reservedFor") or self.rng.choice(NAMESPACES)
        takes_guests = self.rng.random() < 0.7
        keeps_room = takes_guests and self.rng.random() < 0.4
        game = self.home.start(pad, namespace, takes_guests=takes_guests, keeps_room=keeps_room)
        print(f"        {game.claim} guests={takes_guests} room={keeps_room}")

    async def end_game(self, _, __, pad: Pad) -> None:
        game = self._game_of(pad)
        if game and game.task.done() and not game.is_ending:
            self.home.end(game)

    async def reserve(self, _, __, pad: Pad) -> None:
        self._change(pad, reservedFor=self.rng.choice(("", *NAMESPACES)))

    async def block(self, _, __, pad: Pad) -> None:
        self._change(pad, trusted=self.rng.random() < 0.5)

    async def share(self, _, __, pad: Pad) -> None:
        self._change(pad, sharedWithNode=self.rng.random() < 0.5)

    async def unpair_free(self, node, radio, pad: Pad) -> None:
        if self.home.spec_of(pad) is not None and not self._game_of(pad):
            await self.unpair(node, radio, pad)

    async def narrow_class(self, _, __, pad: Pad) -> None:
        self.home.exclude(self.rng.choice((pad, None)))

    async def taint(self, _, __, pad: Pad) -> None:
        self.home.toggle_taint(pad)

    async def settle(self, *_: object) -> None:
        """End all faults. Then exactly the permitted pads are lent, and their status says so."""
        self._repair()
        await asyncio.sleep(SETTLE)
        home = self.home
        assert not home.faults, home.faults[0]
        assert all(game.task.done() for game in home.games), "a pod does not start"
        hosts = {pad.address: home.host_of(pad) for pad in self.fleet.pads}
        print("        loans:", home.loans())
        assert home.loans() == {pad: host.pad.address for pad, host in hosts.items() if host}
        for pad in self.fleet.pads:
            assert not self.fleet.is_being_unpaired(pad), "an unpairing waits for a game"
            shown = self.fleet.status("Peripheral", pad.address.dashes).get("guest", {})
            host = hosts[pad.address]
            assert shown.get("claim") == (host and str(host.claim))

    def _game_of(self, pad: Pad) -> Game | None:
        return next((game for game in self.home.games if game.pad is pad), None)

    def _change(self, pad: Pad, **fields: object) -> None:
        """Change the spec of a pad that no game has."""
        spec = self.home.spec_of(pad)
        if spec is not None and not self._game_of(pad):
            self.server.update(PERIPHERALS, pad.address.dashes, spec=spec | fields)


WEIGHTS = {
    "start_game": 6,
    "end_game": 6,
    "reserve": 3,
    "block": 1,
    "share": 1,
    "unpair_free": 0.3,
    "narrow_class": 1,
    "taint": 1,
    "connect": 1,
    "sleep": 1,
    "settle": 3,
    "kill": 2,
    "replace_pod": 1,
    "replace_relay": 1,
    "go_offline": 1,
    "delay_watches": 1,
    "disturb_watch": 2,
    "api_errors": 1,
}
