"""Decide which gamepad of a group is which player. ``seat`` is the rule, as a pure function.

Each gamepad of a group has a mirror, and a program knows each mirror as one player. A gamepad's
*seat* is the gamepad whose mirror it feeds. Gamepads only ever exchange their seats, so each mirror
has exactly one gamepad.

* A gamepad that is switched on takes the first seat that no other gamepad keeps.
* A gamepad that somebody has touched keeps its seat while it is connected, and for HOLD afterwards.
  If it returns in that time it stays in its seat, unless it had closed the connection itself.
* If the only gamepad that keeps a seat is off, it gives way at once. Its battery may be empty.
* If the node has ended the connection, as in an update, the gamepad keeps its seat for NODE_HOLD.
* A gamepad that nobody touches within HOLD after it has connected counts as off, because it may be
  charging or lying on a shelf. Its first touch then counts as switching it on.
"""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from dataclasses import dataclass, replace
from typing import NamedTuple

from ..model import BY_DEVICE, BY_NODE

HOLD = 30.0  # s
NODE_HOLD = 180.0  # s


class Gamepad(NamedTuple):
    """What is observed about a gamepad.

    ``connection`` is any text that changes with each connection, and is empty while it is off.
    ``is_touched`` means that a person has used it in this connection. ``DesiredPeripheral``
    explains ``disconnected_by``.
    """

    address: str
    connection: str = ""
    is_touched: bool = False
    disconnected_by: str = ""


@dataclass(frozen=True)
class Player:
    """What is remembered about a gamepad: its seat, and the fields of ``Gamepad``.

    ``until`` is the time until which it keeps its seat without being used, or None.
    """

    seat: str
    connection: str = ""
    is_touched: bool = False
    disconnected_by: str = ""
    until: float | None = None

    @property
    def end_of_hold(self) -> float | None:
        """``until``, prolonged if the node has ended the connection."""
        if self.until is not None and self.disconnected_by == BY_NODE:
            return self.until + NODE_HOLD - HOLD
        return self.until

    def keeps_seat(self, now: float) -> bool:
        """Return whether no other gamepad may take this seat."""
        end = self.end_of_hold
        return self.is_touched or (end is not None and now < end)


def seat(group: Sequence[Gamepad], before: Mapping[str, Player], now: float) -> dict[str, Player]:
    """Return the player of each gamepad of a group, by its address. ``now`` is in seconds.

    ``group`` is in the order of the mirrors, from player 1. ``before`` is the previous result.
    """
    seats = [gamepad.address for gamepad in group]
    players = _known_players(group, before, now)
    arriving = []
    for gamepad in group:
        player = _after_disconnection(players[gamepad.address], gamepad, now)
        if _is_switched_on(player, gamepad, now):
            arriving.append(gamepad)
        else:
            player = _while_connected(player, gamepad, now)
        players[gamepad.address] = player
    for gamepad in sorted(arriving, key=lambda pad: seats.index(players[pad.address].seat)):
        players = _with_first_free_seat(players, gamepad.address, seats, now)
        players[gamepad.address] = _while_connected(players[gamepad.address], gamepad, now)
    return players


def _known_players(
    group: Sequence[Gamepad], before: Mapping[str, Player], now: float
) -> dict[str, Player]:
    """Return the players of ``before`` that are still in the group, and add the new members.

    A gamepad that leaves the group takes its mirror along, and passes its seat on to the gamepad
    that fed that mirror. A new member has its own seat.
    """
    members = {gamepad.address for gamepad in group}
    players = {}
    for gamepad in group:
        player = before.get(gamepad.address)
        if player is None:
            player = _while_connected(Player(gamepad.address), gamepad, now)
        while player.seat not in members:
            player = replace(player, seat=before[player.seat].seat)
        players[gamepad.address] = player
    return players


def _after_disconnection(player: Player, gamepad: Gamepad, now: float) -> Player:
    """Record that the remembered connection has ended, if it has, and who has ended it."""
    if player.connection not in ("", gamepad.connection):
        player = Player(player.seat, until=now + HOLD if player.is_touched else player.until)
    # The client learns of a new connection before the relay does, and then names nobody.
    if not player.connection and gamepad.disconnected_by:
        player = replace(player, disconnected_by=gamepad.disconnected_by)
    return player


def _is_switched_on(player: Player, gamepad: Gamepad, now: float) -> bool:
    """Return whether a gamepad has just connected or was just touched, and may change its seat."""
    if gamepad.connection and not player.connection:
        return player.disconnected_by == BY_DEVICE or not player.keeps_seat(now)
    return bool(gamepad.connection) and gamepad.is_touched and not player.keeps_seat(now)


def _while_connected(player: Player, gamepad: Gamepad, now: float) -> Player:
    """Record a new connection and the first touch. A gamepad that is off stays as it is."""
    if not gamepad.connection:
        return player
    if not player.connection:
        until = max(now + HOLD, player.end_of_hold or now)
        player = Player(player.seat, gamepad.connection, until=until)
    return replace(player, is_touched=player.is_touched or gamepad.is_touched)


def _with_first_free_seat(
    players: Mapping[str, Player], address: str, seats: Sequence[str], now: float
) -> dict[str, Player]:
    """Let the gamepad ``address`` exchange its seat with the first gamepad that keeps none."""
    keeping = [other for other, player in players.items() if player.keeps_seat(now)]
    if len(keeping) == 1 and not players[keeping[0]].connection:
        keeping = []
    free = (other for other in players if other == address or other not in keeping)
    other = min(free, key=lambda candidate: seats.index(players[candidate].seat))
    own = players[address]
    return {
        **players,
        other: replace(players[other], seat=own.seat, until=None),
        address: replace(own, seat=players[other].seat),
    }
