"""Let each gamepad of a group feed the mirror that ``seating.py`` has chosen for it.

A mirror keeps its number, its reservation and its record. Only the gamepad that feeds it changes.
"""

from __future__ import annotations

import json
import logging
from collections.abc import Callable, Hashable, Iterator, Mapping
from dataclasses import asdict, replace
from typing import Annotated

from msgspec import Meta, Struct

from .. import _checks as checks
from .. import _formats
from .._handover.store import DescriptorStore
from .._lights import Lights
from .._mirrors.layouts import family_of
from .._mirrors.split import is_gamepad
from .._model import DesiredPeripheral, DesiredState, MirrorId
from .node import MirroredNode
from .seating import PAUSE, REST, Gamepad, Player, can_join, possible_seats, seat

_log = logging.getLogger("uinputrelay")

_KEPT = "players"
_SWITCHED_OFF = "device"  # as ``DesiredPeripheral.disconnected_by``


class _StoredPlayer(Struct):
    seat: checks.ShortText
    connection: checks.Text
    is_touched: bool = False
    disconnected_by: checks.ShortText = ""
    until: Annotated[float, Meta(gt=-(1 << 40), lt=1 << 40)] | None = None
    has_joined: bool | None = None
    granted_seat: checks.ShortText = ""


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
        # The gamepads outside the groups, so that a new group knows which of them have rested.
        self._singles: dict[str, Player] = {}
        self._seats: dict[str, tuple[str, ...]] = {}
        self._guests: set[str] = set()
        self._able_to_join: set[str] = set()
        try:
            self._players = read_players(store.take_data(_KEPT), clock())
        except (ValueError, RecursionError) as error:
            _log.warning("cannot continue with the players, so each has its own mirror: %s", error)

    def seat_of(self, address: str) -> str:
        """Return the gamepad whose mirror this one feeds, or "" if it cannot be exchanged."""
        return self._players[address].seat if address in self._players else ""

    def seats_for(self, address: str) -> tuple[str, ...]:
        """Return the gamepads whose mirrors this one can feed, from the lowest player."""
        return self._seats.get(address, ())

    def is_guest(self, address: str) -> bool:
        """Return whether a gamepad is in a group as a guest."""
        return address in self._guests

    def can_join(self, address: str) -> bool:
        """Return whether a gamepad is a guest that waits, and its next press would get a seat."""
        return address in self._able_to_join

    def is_waiting(self, address: str) -> bool:
        """Return whether a gamepad feeds the mirror of a guest, which no program reads."""
        return self.is_guest(self.seat_of(address))

    def lights(self, desired: DesiredState) -> dict[str, Lights | None]:
        """Return the lights of each peripheral's seat, or None if they are off because it waits."""
        lights = {peripheral.address: peripheral.lights for peripheral in desired.peripherals}
        return {
            address: None if self.is_waiting(address) else lights[self.seat_of(address) or address]
            for address in lights
        }

    def granted_seat_of(self, address: str) -> str:
        """Return the gamepad's ``wanted_seat`` if it has been granted, and otherwise ""."""
        player = self._players.get(address) or self._singles.get(address)
        return player.granted_seat if player else ""

    def update(self, desired: DesiredState, is_on_cable: Callable[[str], bool]) -> bool:
        """Apply the rule, and return whether the result of a query about seats has changed.

        Call this before any event of a new input node is forwarded.
        """
        gamepads = self._gamepads()
        observed = {
            item.address: _observe(gamepads[item.address], item, is_on_cable(item.address))
            for item in desired.peripherals
            if item.address in gamepads
        }
        before = self._singles | self._players
        choices = self._choices()
        now = self._clock()
        players: dict[str, Player] = {}
        self._seats = {}
        self._able_to_join = set()
        for family in _families(desired, gamepads):
            group = [observed[node.address] for node in family]
            players |= seat(group, before, now)
            for node in family:
                self._seats[node.address] = possible_seats(group, players, node.address)
                if can_join(group, players, node.address, now):
                    self._able_to_join.add(node.address)
        self._singles = {}
        for address in observed.keys() - players.keys():
            single = seat([observed[address]], before, now)[address]
            has_joined = single.has_joined and _is_claimed(gamepads[address])
            self._singles[address] = replace(single, has_joined=has_joined)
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
        self._guests = {address for address in players if observed[address].is_guest}
        for node in self._nodes.values():
            player = players[node.address] if node in seats else None
            node.await_press(bool(player and not (player.connection and player.has_joined)))
        for node in seats:
            is_waiting_guest = self.is_guest(node.address) and self.is_waiting(node.address)
            if is_waiting_guest and (observed[node.address].was_pressed or node in moving):
                node.await_next_press()
        return choices != self._choices()

    def _choices(self) -> dict[str, tuple[str, str, tuple[str, ...], bool]]:
        return {
            address: (
                player.seat,
                player.granted_seat,
                self.seats_for(address),
                self.can_join(address),
            )
            for address, player in (self._singles | self._players).items()
        }

    def _gamepads(self) -> dict[str, MirroredNode]:
        """Return the first node with the buttons and sticks of each gamepad.

        A node that can take part in an exchange is preferred.
        """
        nodes = sorted(self._nodes.values(), key=_takes_part, reverse=True)
        return {
            node.address: node
            for node in reversed(nodes)
            if node.part_of is None and not node.replaced and is_gamepad(node.snapshot)
        }


def _takes_part(node: MirroredNode) -> bool:
    return _is_claimed(node) or _is_lent(node)


def _is_claimed(node: MirroredNode) -> bool:
    """Return whether the mirror of a node may be a player, which needs a reservation.

    The relay replaces the mirror when its reservation ends, so no later program gets a mirror that
    another gamepad has fed.
    """
    is_usable = node.mirror is not None and node.target.is_read
    return is_usable and node.reserved and not node.target.guest


def _is_lent(node: MirroredNode) -> bool:
    """Return whether a node may play as a guest.

    A reserved mirror belongs to another program, which must not get the events of this group.
    """
    is_usable = node.mirror is not None and node.target.is_read
    return is_usable and node.target.guest and not node.reserved and not node.snapshot.can_type


def _families(
    desired: DesiredState, gamepads: Mapping[str, MirroredNode]
) -> Iterator[list[MirroredNode]]:
    """Split each group into gamepads that can feed each other's mirrors.

    Single gamepads are omitted, and so are guests that can feed no mirror of a claimed gamepad.
    """
    for group in desired.player_groups:
        families: dict[Hashable, list[MirroredNode]] = {}
        nodes = (gamepads[address] for address in group if address in gamepads)
        for node in filter(_takes_part, nodes):
            families.setdefault(family_of(node.snapshot), []).append(node)
        for family in families.values():
            if len(family) > 1 and any(map(_is_claimed, family)):
                yield family


def _observe(node: MirroredNode, peripheral: DesiredPeripheral, is_on_cable: bool) -> Gamepad:
    return Gamepad(
        node.address,
        connection=node.input_node.sysfs_path if node.input_node else "",
        was_pressed=node.take_press(),
        was_switched_off=peripheral.disconnected_by == _SWITCHED_OFF,
        is_on_cable=is_on_cable,
        wanted_seat=peripheral.wanted_seat,
        is_guest=node.target.guest,
    )


def write_players(players: Mapping[str, Player]) -> bytes:
    """Return the JSON in which the players are stored for a later relay."""
    members = {address: _player_members(player) for address, player in players.items()}
    return json.dumps({"players": members, **_formats.MARKER}).encode()


def _player_members(player: Player) -> dict[str, object]:
    # The relay of 0.7.0 requires this member, although it does not use it.
    is_touched = player.has_joined and bool(player.connection)
    return asdict(player) | {"is_touched": is_touched}


def read_players(data: bytes, now: float) -> dict[str, Player]:
    """Parse the result of ``write_players``; no data means no players. Raises ValueError."""
    stored = _formats.members(json.loads(data or b"{}"), "players")
    members = checks.convert(stored.get("players", {}), dict[str, _StoredPlayer], "players")
    players = {address: _player(value, now) for address, value in members.items()}
    if sorted(player.seat for player in players.values()) != sorted(players):
        raise ValueError("players: each mirror needs exactly one gamepad")
    return players


def _player(stored: _StoredPlayer, now: float) -> Player:
    until = stored.until or 0.0
    has_joined = stored.has_joined
    if has_joined is None:
        # The relay of 0.6.0 has stored the end of a short hold, and not the time of the last press.
        was_lost = bool(until) and not stored.connection and stored.disconnected_by != _SWITCHED_OFF
        has_joined = stored.is_touched or was_lost
        until = now + PAUSE if stored.is_touched else until + REST
    return Player(stored.seat, stored.connection, has_joined, until, stored.granted_seat)
