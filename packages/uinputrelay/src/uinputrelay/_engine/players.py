"""Let each gamepad of a group feed the mirror that ``seating.py`` has chosen for it.

A mirror keeps its number, its reservation and its record. Only the gamepad that feeds it changes.
"""

from __future__ import annotations

import json
import logging
from collections.abc import Callable, Hashable, Iterator, Mapping
from dataclasses import asdict

from .. import _checks as checks
from .. import _formats
from .._handover.store import DescriptorStore
from .._mirrors.layouts import family_of
from .._mirrors.split import is_gamepad
from .._model import MAX_ADDRESS, MAX_TEXT, DesiredState, MirrorId
from .node import MirroredNode
from .seating import Gamepad, Player, seat

_log = logging.getLogger("uinputrelay")

_KEPT = "players"


class Players:
    """Remembers the players of all groups, also for a later relay, and exchanges their mirrors.

    ``nodes`` is the engine's own mapping, not a copy. All relays need the same ``clock``.
    """

    def __init__(
        self,
        nodes: Mapping[MirrorId, MirroredNode],
        store: DescriptorStore,
        clock: Callable[[], float],
    ) -> None:
        self._nodes = nodes
        self._store = store
        self._clock = clock
        self._players: dict[str, Player] = {}
        self._seats: dict[str, tuple[str, ...]] = {}
        try:
            self._players = read_players(store.take_data(_KEPT))
        except (ValueError, RecursionError) as error:
            _log.warning("cannot continue with the players, so each has its own mirror: %s", error)

    def seat_of(self, address: str) -> str:
        """Return the gamepad whose mirror this one feeds, or "" if it cannot be exchanged."""
        return self._players[address].seat if address in self._players else ""

    def seats_for(self, address: str) -> tuple[str, ...]:
        """Return the gamepads whose mirrors this one can feed, from the lowest player."""
        return self._seats.get(address, ())

    def update(self, desired: DesiredState) -> None:
        """Apply the rule. Call this before any event of a new input node is forwarded."""
        gamepads = self._gamepads()
        causes = {item.address: item.disconnected_by for item in desired.peripherals}
        now = self._clock()
        players: dict[str, Player] = {}
        self._seats = {}
        for group in _families(desired, gamepads):
            addresses = tuple(node.address for node in group)
            self._seats |= dict.fromkeys(addresses, addresses)
            observed = [_observe(node, causes.get(node.address, "")) for node in group]
            players |= seat(observed, self._players, now)
        seats = {gamepads[address]: gamepads[player.seat] for address, player in players.items()}
        moving = [node for node in self._nodes.values() if node.seat is not seats.get(node, node)]
        # All gamepads leave first, so that none releases the buttons of its successor. If the relay
        # is killed at any point, the next relay finds one gamepad for each mirror.
        for node in moving:
            node.leave_seat()
        if players != self._players:
            self._players = players
            self._store.keep_data(_KEPT, write_players(players))
        for node in moving:
            node.take_seat(seats.get(node, node))
        for node in self._nodes.values():
            player = players[node.address] if node in seats else None
            node.await_touch(bool(player and player.connection and not player.is_touched))

    def _gamepads(self) -> dict[str, MirroredNode]:
        """Return the node with the buttons and sticks of each gamepad that can take part.

        Only a reserved mirror takes part. The relay replaces it when its reservation ends, so no
        later program gets a mirror that another gamepad has fed.
        """
        return {
            node.address: node
            for node in reversed(list(self._nodes.values()))
            if node.mirror is not None and node.reserved and node.target.is_read
            if node.part_of is None and not node.replaced and is_gamepad(node.snapshot)
        }


def _families(
    desired: DesiredState, gamepads: Mapping[str, MirroredNode]
) -> Iterator[list[MirroredNode]]:
    """Split each group into gamepads that can feed each other's mirrors, and omit single ones."""
    for group in desired.player_groups:
        families: dict[Hashable, list[MirroredNode]] = {}
        for node in (gamepads[address] for address in group if address in gamepads):
            families.setdefault(family_of(node.snapshot), []).append(node)
        yield from (family for family in families.values() if len(family) > 1)


def _observe(node: MirroredNode, disconnected_by: str) -> Gamepad:
    connection = node.input_node.sysfs_path if node.input_node else ""
    return Gamepad(node.address, connection, node.was_touched, disconnected_by)


def write_players(players: Mapping[str, Player]) -> bytes:
    """Return the JSON in which the players are stored for a later relay."""
    members = {address: asdict(player) for address, player in players.items()}
    return json.dumps({"players": members, **_formats.MARKER}).encode()


def read_players(data: bytes) -> dict[str, Player]:
    """Parse the result of ``write_players``; no data means no players. Raises ValueError."""
    stored = _formats.members(json.loads(data or b"{}"), "players")
    members = checks.members(stored.get("players", {}), "players")
    players = {address: _read_player(value) for address, value in members.items()}
    if sorted(player.seat for player in players.values()) != sorted(players):
        raise ValueError("players: each mirror needs exactly one gamepad")
    return players


def _read_player(value: object) -> Player:
    members = checks.members(value, "player")
    until = members.get("until")
    if until is not None and not (isinstance(until, int | float) and abs(until) < 1 << 40):
        raise ValueError("player.until: expected a time")
    return Player(
        seat=checks.text(members.get("seat"), "player.seat", MAX_ADDRESS),
        connection=checks.text(members.get("connection"), "player.connection", MAX_TEXT),
        is_touched=checks.boolean(members.get("is_touched"), "player.is_touched"),
        disconnected_by=checks.text(members.get("disconnected_by"), "player.disconnected_by", 64),
        until=until,
    )
