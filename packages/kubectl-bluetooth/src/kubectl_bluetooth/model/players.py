"""Answers questions about player numbers from the status of Peripherals, for plugin and page."""

from __future__ import annotations

import shlex
from collections.abc import Iterable, Iterator, Sequence
from typing import NamedTuple

from .finding import Finding
from .kinds.peripherals import Peripheral
from .participation import part_of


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
