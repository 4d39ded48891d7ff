"""Answers how a paired device takes part in a running program, for the plugin and the web page.

A claim gives a program its controllers when its pod starts. A gamepad that no claim has can also
be lent to a running game, and is then a "guest" of that game. For example, the only gamepad of a
game has an empty battery, and a spare gamepad takes its player at the first press.

The operator decides about loans, and reports them in the Peripheral. Nothing else is read here, so
the answer is the same for each user who may read Peripherals.
"""

from __future__ import annotations

import re
import shlex
from collections.abc import Iterable, Iterator, Sequence
from dataclasses import dataclass, replace
from enum import Enum, auto
from typing import NamedTuple

from ..finding import Finding
from ..kinds.peripherals import Peripheral
from ..workloads import workload_of


class Role(Enum):
    """The ways in which a device can take part in a running program, or not."""

    CLAIMED = auto()  # a claim has it
    REPLACED = auto()  # a claim has it, but it has no player until its next press
    PLAYING = auto()  # it is a guest with a player
    READY = auto()  # it is a guest, and its next press takes a player
    WAITING = auto()  # it is a guest, and each player that it could take is taken
    PENDING = auto()  # the operator has not decided yet whether it becomes a guest
    REFUSED = auto()  # a game on its node takes guests, but not this gamepad
    FREE = auto()  # no claim has it, and no game on its node could take it as a guest


_GUESTS = {"Playing": Role.PLAYING, "Ready": Role.READY, "Waiting": Role.WAITING}
# The operator ends a refusal with such a sentence if a command helps.
_WITH_COMMAND = re.compile(r"(.*\.) (To [^.]*, run:) (kubectl .*)")


@dataclass(frozen=True)
class Part:
    """How one device takes part in a running program."""

    role: Role = Role.FREE
    # The workloads that have it, or whose guest it is, in the form of `Peripheral.users`.
    programs: tuple[str, ...] = ()
    # The claims through which it takes part, each as namespace/name.
    claims: tuple[str, ...] = ()
    player: int | None = None
    # The operator's sentence on why a gamepad cannot join, or on what the decision waits for.
    message: str = ""
    # Whether a press of a button gives it a player. That is false while it has a fault.
    joins_by_press: bool = False
    # The operator's advice for a gamepad that cannot join, if a command helps.
    remedy: Finding | None = None

    @property
    def is_guest(self) -> bool:
        """Whether the gamepad is lent to a game, with or without a player."""
        return self.role in _GUESTS.values()

    @property
    def needs_no_restart(self) -> bool:
        """Whether the gamepad plays as a guest, can join at once, or may be about to."""
        return self.role in (Role.PLAYING, Role.READY, Role.PENDING)

    @property
    def remark(self) -> str:
        """A few words for a table, such as "guest, player 2"; empty if there is nothing to add."""
        words = (
            "guest" if self.is_guest else "",
            f"player {self.player}" if self.player else "",
            "waits" if self.role is Role.WAITING else "",
            "press a button" if self.joins_by_press else "",
        )
        return ", ".join(filter(None, words))

    def lines(self) -> list[str]:
        """Return `sentence` and `remedy` as lines for a terminal."""
        remedy = (self.remedy.text, f"    {self.remedy.command}") if self.remedy else ()
        return list(filter(None, (self.sentence(), *remedy)))

    def sentence(self, names: Sequence[str] = ()) -> str:
        """Return what a user should know about a guest, or about a gamepad that lacks a player.

        `names` replaces the names in `programs`. The result is empty for any other device.
        """
        game = ", ".join(names or self.programs)
        match self.role:
            case Role.PLAYING:
                number = f"player {self.player}" if self.player else "a player"
                return f"It is {number} in {game}, as a guest."
            case Role.READY if self.joins_by_press:
                return f"Press a button on it to join {game} as a guest."
            case Role.READY:
                return f"It can join {game} as a guest when it works again."
            case Role.WAITING:
                return (
                    f"It waits as a guest in {game}, because all players are taken. It can take"
                    " the place of a gamepad that is switched off."
                )
            case Role.REPLACED if self.joins_by_press:
                return (
                    f"It has no player in {game} now. Press a button on it to play. If no player is"
                    " free, it takes the place of a guest."
                )
            case Role.PENDING:
                return f"It is not known yet whether it joins the running game. {self.message}"
            case _:
                return self.message


def part_of(known: Peripheral) -> Part:
    """Return how a device takes part in a running program, according to its Peripheral."""
    if known.claims:
        # A claim that does not number its controllers reports no possible players either.
        if known.player or not known.possible_players:
            return Part(Role.CLAIMED, known.users, known.claims, known.player)
        is_on = known.connected.status == "True" and not known.advice
        return Part(Role.REPLACED, known.users, known.claims, joins_by_press=is_on)
    if known.guest.status == "True" and known.guest_claim:
        # A later operator may have further reasons.
        role = _GUESTS.get(known.guest.reason, Role.PLAYING if known.player else Role.WAITING)
        workloads = tuple(dict.fromkeys(map(workload_of, known.guest_pods)))
        return Part(
            role,
            workloads or (f"claim {known.guest_claim}",),
            (known.guest_claim,),
            known.player,
            joins_by_press=role is Role.READY and not known.advice,
        )
    if not known.guest.status:
        return Part(Role.FREE)
    role = Role.REFUSED if known.guest.status == "False" else Role.PENDING
    if found := _WITH_COMMAND.fullmatch(known.guest.message):
        return Part(role, message=found[1], remedy=Finding("warning", found[2], found[3]))
    return Part(role, message=known.guest.message)


def hindrance(known: Peripheral) -> Finding | None:
    """Return a warning if a gamepad is on, but waits for a player or for a command of the user."""
    part = part_of(known)
    if known.connected.status != "True":
        return None
    if part.remedy is not None:
        return replace(part.remedy, text=f"{known}: {part.message} {part.remedy.text}")
    return Finding("warning", f"{known}: {part.sentence()}") if part.role is Role.WAITING else None


class Vacancy(NamedTuple):
    """A game whose player 1 is off, while a gamepad that is on could take that number at once."""

    first: Peripheral
    # The gamepads that are on and can become player 1, from the lowest player.
    candidates: Sequence[Peripheral]

    @property
    def finding(self) -> Finding:
        """The warning for the user, with the command that helps."""
        candidate = self.candidates[0]
        game = ", ".join(part_of(self.first).programs)
        text = (
            f"Player 1 of {game} is {self.first}, which is off. To make"
            f" {candidate} player 1, switch it off and on and press a button, or run:"
        )
        command = f"kubectl bluetooth player {shlex.quote(candidate.argument)} 1"
        return Finding("warning", text, command)


def in_game_of(known: Peripheral, peripherals: Iterable[Peripheral]) -> list[Peripheral]:
    """Return the numbered devices and guests in the claims of `known`, from player 1."""
    claims = set(part_of(known).claims)
    sharing = (other for other in peripherals if claims.intersection(part_of(other).claims))
    return sorted((other for other in sharing if other.player), key=lambda other: other.player or 0)


def vacancies(peripherals: Sequence[Peripheral]) -> Iterator[Vacancy]:
    """Yield each game whose player 1 is off, and can be replaced without a restart."""
    for first in peripherals:
        if first.player != 1 or first.connected.status != "False":
            continue
        candidates = [
            other
            for other in in_game_of(first, peripherals)
            if other.player in first.possible_players and 1 in other.choices_of_player
        ]
        if candidates:
            yield Vacancy(first, candidates)
