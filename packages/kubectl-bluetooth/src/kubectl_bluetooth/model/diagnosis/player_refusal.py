"""Explains why a gamepad cannot take a player number, and what works instead.

Whether it can is the relay's decision, in `status.possiblePlayers`. The claim is read only to
name the cause.
"""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import replace

from ..claims.selection import RESET, SWITCHED_ON, Selection
from ..claims.selection_change import FIXED_PLAYER, combined
from ..devices.participation import in_game_of, part_of
from ..finding import Finding
from ..kinds.claims import Claim
from ..kinds.peripherals import Peripheral
from ..programs.program import allocated_to, programs
from ..state.cluster import ClusterState

_DOCTOR = "kubectl bluetooth doctor"


def obstacle(known: Peripheral, number: int, peripherals: Sequence[Peripheral]) -> Finding | None:
    """Return why a device cannot take a number now, as far as the Peripherals show that."""
    if known.input_kind not in ("", "gamepad"):
        return Finding("problem", f"{known} is not a gamepad. Name a gamepad.")
    part = part_of(known)
    if not part.claims:
        first = f"No program has {known}, so it is not a player."
        sentences = (first, part.sentence(), "This says how a program gets it:")
        return Finding("problem", " ".join(filter(None, sentences)), _DOCTOR)
    if known.advice:
        return Finding("problem", f"{known} cannot change its player now. {known.advice}", _DOCTOR)
    users = ", ".join(part.programs)
    if part.is_guest and not known.possible_players:
        return Finding("problem", f"{known} cannot choose a player now. {part.sentence()}")
    if not (known.player or known.possible_players):
        text = f"{users} has {known}, but its claim does not number the players. This one does:"
        return Finding("problem", text, "kubectl bluetooth use deployment/NAME --players 4")
    game = [known, *in_game_of(known, peripherals)]
    # A vacant player has no Peripheral, so only the possible players of the others show it.
    numbers = {found for other in game for found in (other.player, *other.possible_players)}
    if number not in numbers:
        text = f"{users} has no player {number}. {known} can be player {_choices(known)}."
        return Finding("problem", text)
    if number in known.possible_players and known.connected.status != "True":
        return Finding("problem", f"{known} is off. Switch it on, and run the command again.")
    return None


def fixed_player(
    cluster: ClusterState, known: Peripheral, number: int, game: Sequence[Peripheral]
) -> Finding:
    """Return why a gamepad cannot take a number that its game has, and how a restart achieves it.

    `game` are the numbered devices of its claim, from player 1. `cluster` may be empty.
    """
    holder = next((other for other in game if other.player == number), None)
    if holder is None or not known.player or not (known.claims and holder.claims):
        # The claim names no cause for a guest or a vacant player.
        taken = f", which is {holder}" if holder else ""
        text = f"{known} cannot become player {number}{taken}."
        return Finding("problem", f"{text} It can only be player {_choices(known)} now.")
    claim = next((cluster.claims[key] for key in known.claims if key in cluster.claims), None)
    cause = f", because {_cause(claim, known, holder)}" if claim else ""
    text = (
        f"{known} cannot change places with {holder}{cause}. Until the game restarts, it can only"
        f" be player {_choices(known)}."
    )
    for program in programs(cluster):
        has_it = any(found.name == known.name for found in allocated_to(cluster, program))
        if not (has_it and program.templates):
            continue
        selection = Selection.of(program.templates[0])
        if selection.hidraw:
            command = replace(selection, hidraw=False).command(program.workload, RESET)
            return Finding("problem", f"{text} This restarts the game without hidraw:", command)
        exchanged = {known.name: holder, holder.name: known}
        order = Selection(tuple(exchanged.get(other.name, other).argument for other in game))
        named = combined(cluster, program, order, replace(selection, players=0, fixed_order=False))
        if named is not None and not selection.is_reader:
            text += (
                f" {FIXED_PLAYER} This restarts the game with only these gamepads, in the order"
                " that you want:"
            )
            return Finding("problem", text, named.command(program.workload))
    return Finding(
        "problem", f"{text} To choose the order, give each gamepad a request of its own."
    )


def _choices(known: Peripheral) -> str:
    return " or ".join(map(str, known.possible_players))


def _cause(claim: Claim, known: Peripheral, holder: Peripheral) -> str:
    """Return why two gamepads of a claim are not exchanged, as the end of a sentence."""
    # The allocation also contains the parameters of the DeviceClass.
    blocks = claim.allocated_config or claim.devices.config
    requests = {result.device: result.request for result in claim.results}
    if any("hidraw" in block.discovery for block in blocks):
        return "the claim asks for hidraw, with which the game orders the players itself"
    changing = [block for block in blocks if block.order == SWITCHED_ON]
    if not changing or requests.get(known.name) != requests.get(holder.name):
        return "the claim has a fixed order"
    if len({*known.claims, *holder.claims}) > 1:
        return "a second claim watches one of them"
    sensors = {"accelerometer", "touchpad"} & {*known.inputs, *holder.inputs}
    inputs = [block.inputs for block in blocks if block.inputs is not None]
    if sensors and (not inputs or any(sensors.intersection(listed) for listed in inputs)):
        return "the claim also gets the motion sensors or the touchpad of one of them"
    return "their models have different buttons"
