"""`kubectl bluetooth player`: give a gamepad another player number, in the running game.

It exchanges numbers with the gamepad that has the requested number.
"""

from __future__ import annotations

from collections.abc import Sequence
from contextlib import suppress

from ..cluster import read_cluster
from ..cluster.kubectl import Kubectl, KubectlError
from ..cluster.lookup import find
from ..model.devices.participation import in_game_of
from ..model.diagnosis.player_refusal import fixed_player, obstacle
from ..model.kinds.peripherals import PERIPHERALS, PLAYER, Peripheral
from ..problem import OK, UNFINISHED, Problem
from ..terminal import Terminal
from ..terminal.operator_timeout import OperatorTimeout

TICK = 1.0  # seconds
# The operator reads the age of a request from the last change by its field manager. A manager of
# its own keeps a later `kubectl annotate` from making an old request look new.
_MANAGER = "--field-manager=kubectl-bluetooth-player"


def set_player(kubectl: Kubectl, terminal: Terminal, device: str, number: int) -> int:
    """Ask the operator to change a gamepad's player, and wait until it has. Return the exit status.

    `device` is an address or a name. Raises Problem if the gamepad does not get the number.
    """
    terminal.wait()
    name = find(kubectl, device).name
    before = _peripherals(kubectl)
    known = _named(before, name)
    _refuse(kubectl, known, number, before)
    # The operator is asked even if the status shows the number, because that may be outdated.
    current = _ask(kubectl, terminal, known, number)
    after = _peripherals(kubectl)
    if current.player != number or number not in current.possible_players:
        _refuse(kubectl, current, number, after)
        raise Problem(
            f"{known} has not become player {number}. Try again. The Events say why:\n"
            f"    kubectl describe {PERIPHERALS} {name}",
            UNFINISHED,
        )
    terminal.say(f"{known} is player {number}.")
    earlier = {other.name: other.player for other in before}
    for other in in_game_of(current, after):
        if other.name != name and other.player != earlier.get(other.name):
            terminal.say(f"{other} is player {other.player}.")
    played = {other.name for other in in_game_of(known, before)}
    for other in after:
        if other.name in played and not other.player:
            terminal.say(f"{other} has no player now.")
    return OK


def _peripherals(kubectl: Kubectl) -> list[Peripheral]:
    return Peripheral.parse_all(kubectl.items(PERIPHERALS))


def _named(peripherals: Sequence[Peripheral], name: str) -> Peripheral:
    for known in peripherals:
        if known.name == name:
            return known
    raise Problem("The device was unpaired meanwhile.", UNFINISHED)


def _refuse(
    kubectl: Kubectl, known: Peripheral, number: int, peripherals: Sequence[Peripheral]
) -> None:
    """Raise Problem, with the reason and with what works, if a device cannot take a number."""
    found = obstacle(known, number, peripherals)
    if found is None and known.possible_players and number not in known.possible_players:
        cluster = read_cluster.read_if_used(kubectl)
        found = fixed_player(cluster, known, number, in_game_of(known, peripherals))
    if found is not None:
        command = f"\n    {found.command}" if found.command else ""
        raise Problem(f"{found.text}{command}", UNFINISHED)


def _ask(kubectl: Kubectl, terminal: Terminal, known: Peripheral, number: int) -> Peripheral:
    """Write the request, and return the Peripheral as it is when the operator has answered.

    The request is withdrawn if the wait fails or the user interrupts it.
    """
    withdrawal = ("annotate", _MANAGER, PERIPHERALS, known.name, f"{PLAYER}-")
    if known.has_player_request:
        kubectl.run(*withdrawal)  # writing the same value again would not renew its time
    try:
        request = f"{PLAYER}={number}"
        kubectl.run("annotate", "--overwrite", _MANAGER, PERIPHERALS, known.name, request)
        return _wait(kubectl, terminal, known)
    except (Problem, KubectlError, KeyboardInterrupt):
        with suppress(KubectlError):
            kubectl.run(*withdrawal)
        raise


def _wait(kubectl: Kubectl, terminal: Terminal, known: Peripheral) -> Peripheral:
    """Wait until the operator has removed the request, and return the Peripheral."""
    operator_timeout = OperatorTimeout(terminal, "The request is withdrawn. ")
    for event in kubectl.watch(PERIPHERALS, known.name, tick=TICK):
        if event is not None and event.type == "DELETED":
            raise Problem(f"{known} was unpaired meanwhile.", UNFINISHED)
        current = Peripheral.parse(event.object) if event is not None and event.object else None
        if current is not None and not current.has_player_request:
            return current
        operator_timeout.check(False)
    raise Problem(f"The watch of {known} has ended before the operator answered.", UNFINISHED)
