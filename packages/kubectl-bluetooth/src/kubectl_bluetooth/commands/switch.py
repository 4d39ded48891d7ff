"""`kubectl bluetooth switch`: lets a workload play now, with the controllers that are on."""

from __future__ import annotations

import time
from collections.abc import Callable, Sequence
from dataclasses import dataclass, replace
from functools import partial

from ..cluster import read_cluster, reservations, rollout, turns
from ..cluster.kubectl import Kubectl, KubectlError
from ..cluster.outage import outlast
from ..cluster.workload_lookup import workload_and_devices
from ..model.devices.participation import vacancies
from ..model.finding import Finding
from ..model.forecast import handover
from ..model.forecast.guests import guests_of, joined
from ..model.forecast.placement import command_to_keep
from ..model.forecast.shortage import advice_without_missing
from ..model.forecast.turn import Reserve, Start, Turn, notes, refusal_of, to_go_back
from ..model.kinds.pods import Pod
from ..model.kinds.workloads import WorkloadObject
from ..model.programs.program import allocated_to, our_claims, program_of
from ..model.state.cluster import ClusterState
from ..model.text import readable
from ..model.workloads import START_TIMEOUT, Workload
from ..problem import OK, UNFINISHED, USAGE, Problem
from ..terminal import Terminal, steps

_UNCHANGED = "Nothing was changed."


@dataclass(frozen=True)
class Options:
    """The command line options of `kubectl bluetooth switch`. `timeout` is in seconds."""

    # KIND/NAME, or KIND and NAME, or the name of a Deployment.
    words: Sequence[str]
    yes: bool = False
    dry_run: bool = False
    timeout: int = START_TIMEOUT
    force: bool = False


def switch(kubectl: Kubectl, terminal: Terminal, options: Options) -> int:
    """Start a workload, after stopping those that have its screen or its controllers.

    Returns the exit status.
    """
    terminal.wait()
    item, more = workload_and_devices(kubectl, options.words[0], options.words[1:])
    if more:
        raise Problem("Name one workload. It gets the controllers that use has chosen.", USAGE)
    workload = WorkloadObject.parse(item).workload
    now = read_cluster.read(kubectl, workload.namespace).with_workload(item)
    turn = _plan(kubectl, terminal, now, workload, force=options.force)
    handovers = reservations.permitted(kubectl, terminal, _handovers(now, turn))
    # The handovers come first, so that no other namespace takes a keyboard that becomes free.
    turn = replace(turn, moves=[*handovers, *turn.moves])
    vacancy = _vacancy(now, turn)
    if turn.moves or not vacancy:
        steps.show_texts(terminal, [*map(str, turn.moves)], notes(now, turn))
    for left in turn.left_out:
        terminal.result(readable(str(left)))
    for other in turn.left_running:
        terminal.result(turns.left_running(kubectl, now, other))
    if vacancy:
        terminal.result(readable(f"{workload} has its controllers already. {vacancy.text}"))
        terminal.result(f"    {vacancy.command}")
    if options.dry_run:
        terminal.say(steps.DRY_RUN)
        return OK
    must_ask = turn.ends_a_program and not options.yes
    if must_ask and not terminal.confirm(turns.QUESTION, "Add --yes."):
        raise Problem(_UNCHANGED, UNFINISHED)
    try:
        is_new = turns.run(kubectl, terminal, now, turn.moves, options.timeout)
        if _plays(kubectl, terminal, turn, is_new, options.timeout):
            return OK
    except (KubectlError, Problem) as error:
        terminal.say(str(error))
    except KeyboardInterrupt:
        _print_way_back(terminal, turn)
        raise
    _offer_way_back(kubectl, terminal, turn, options)
    return UNFINISHED


def _plan(
    kubectl: Kubectl, terminal: Terminal, now: ClusterState, workload: Workload, *, force: bool
) -> Turn:
    """Return the steps that let a workload play, or raise an error if they would not help it."""
    program = program_of(now, workload)
    if not any(our_claims(now, program.model_pod)):
        raise Problem(f"{workload} has no claim for controllers. Add one:\n    {workload.use}")
    found = handover.forecast_with_handover(now, program)
    if found.obstacle is not None:
        command = found.obstacle.command and f"    {found.obstacle.command}"
        lines = (readable(found.obstacle.text), command, *advice_without_missing(now, program))
        raise Problem("\n".join(filter(None, (*lines, _UNCHANGED))), UNFINISHED)
    if found.doubt:
        terminal.say(found.doubt)
    turn = turns.to_play(kubectl, now, found)
    if refused := turns.refusal(kubectl, now, turn):
        if refused.is_final:
            raise Problem(f"{refused}\n{_UNCHANGED}", UNFINISHED)
        if not force:
            raise Problem(f"{refused}\n{_UNCHANGED} To switch anyway, add --force.", UNFINISHED)
    turns.try_rights(kubectl, now, turn)
    return turn


def _vacancy(now: ClusterState, turn: Turn) -> Finding | None:
    """Return what helps if the workload keeps its pod, and its player 1 is off."""
    if turn.starts:
        return None
    program = program_of(now, turn.workload)
    has = [*allocated_to(now, program), *guests_of(now, program)]
    found = vacancies([now.paired(controller.name) for controller in has])
    return next((vacancy.finding for vacancy in found), None)


def _handovers(now: ClusterState, turn: Turn) -> list[Reserve]:
    """Return the steps that take a workload's next keyboards from other namespaces."""
    program = program_of(now, turn.workload)
    kept = [] if turn.starts else allocated_to(now, program)
    return handover.handovers(now, turn.workload.namespace, kept or turn.outcome.controllers)


def _plays(
    kubectl: Kubectl, terminal: Terminal, turn: Turn, is_new: Callable[[Pod], bool], timeout: int
) -> bool:
    """Wait until a workload runs, and return whether it has the promised controllers."""
    workload = turn.workload
    if not timeout:
        terminal.say(f"The next pod of {workload} gets the controllers.")
        return True
    if not rollout.follow(kubectl, terminal, workload, is_new, timeout):
        return False
    # With several nodes, the scheduler can have chosen a node whose controllers are all off.
    now = _read_again(kubectl, terminal, workload, timeout)
    promised = {controller.name for controller in turn.outcome.controllers}
    missed = [found for found in now.controllers if found.name in promised and found.is_on]
    program = program_of(now, workload)
    has = [*allocated_to(now, program), *joined(now, program)]
    if missed and not any(controller.is_on for controller in has):
        terminal.say(readable(f"It did not get {missed[0]}, and has no controller that is on."))
        if all(controller.node != missed[0].node for controller in has):
            terminal.say(f"This command moves it to node {missed[0].node}, and keeps it there:")
            terminal.say(f"    {command_to_keep(now, workload, missed[0].node)}")
        return False
    return True


def _read_again(
    kubectl: Kubectl, terminal: Terminal, workload: Workload, timeout: int
) -> ClusterState:
    """Read the cluster after the steps, even if the API server is away for up to `timeout`."""
    read = partial(read_cluster.read, kubectl, workload.namespace)
    return outlast(terminal, time.monotonic() + timeout, read, is_read=True)


def _offer_way_back(kubectl: Kubectl, terminal: Terminal, turn: Turn, options: Options) -> None:
    """Offer to stop a workload that has not started, and to start the earlier workloads again."""
    moves = to_go_back(turn)
    earlier = [move.workload for move in moves if isinstance(move, Start)]
    question = f"Go back to {' and '.join(map(str, earlier))}?"
    may_ask = earlier and terminal.interactive and not options.yes
    if not (may_ask and terminal.confirm(question, "")):
        _print_way_back(terminal, turn)
        return
    try:
        now = _read_again(kubectl, terminal, turn.workload, options.timeout)
    except KubectlError:
        _print_way_back(terminal, turn)
        raise
    if (refused := refusal_of(now, moves)) and refused.is_final:
        terminal.say(str(refused))
        _print_way_back(terminal, turn)
        return
    is_new = turns.run(kubectl, terminal, now, moves, options.timeout)
    for workload in earlier:
        if options.timeout:
            rollout.follow(kubectl, terminal, workload, is_new, options.timeout)


def _print_way_back(terminal: Terminal, turn: Turn) -> None:
    if turn.replaced:
        terminal.say("To go back, run:")
    for other in turn.replaced:
        terminal.say(f"    {other.switch}")
