"""Turns a forecast into the steps that let a workload play. The steps are data, and not calls.

The plugin carries them out with kubectl, and the web page with its own client.
"""

from __future__ import annotations

from collections.abc import Collection, Iterator, Sequence
from dataclasses import dataclass, replace

from ..finding import Finding
from ..kinds.autoscalers import Autoscaler
from ..programs.managers import manager_of, options_to_last
from ..programs.program import Program, allocated_to, program_of
from ..state.cluster import ClusterState, Controller
from ..state.holders import claims_of_pods, is_being_released, keepers_of
from ..workloads import Workload
from .forecast import Forecast, Outcome
from .guests import LostGuest, lost_guests, template_with_guests
from .matching import wants
from .safety import Refusal, refusal_to_scale

_AT_START = "because a pod gets its controllers when it starts"
_WAITS = "which waits for a controller"
_ON_SCREEN = "which is on the same screen"


@dataclass(frozen=True)
class Stop:
    """Scale a workload, which has `replicas` now, to zero."""

    workload: Workload
    replicas: int
    why: str

    def __str__(self) -> str:
        return f"Stop {self.workload}, {self.why}"


@dataclass(frozen=True)
class Wait:
    """Wait until the `stopped` workloads have ended, and these devices have been released."""

    stopped: Collection[Workload]
    devices: Collection[str] = ()

    def __str__(self) -> str:
        return "Wait until the controllers are free"


@dataclass(frozen=True)
class Start:
    """Scale a workload up to `replicas`. It had `earlier` replicas, if that number is higher."""

    workload: Workload
    replicas: int
    earlier: int = 0

    def __str__(self) -> str:
        if self.earlier <= self.replicas:
            return f"Start {self.workload}"
        return (
            f"Start {self.workload} with {self.replicas} of its {self.earlier} replicas, because"
            " no more can start"
        )


@dataclass(frozen=True)
class Restart:
    """Replace the pods of a workload, as `kubectl rollout restart` does."""

    workload: Workload

    def __str__(self) -> str:
        return f"Restart {self.workload}, {_AT_START}"


@dataclass(frozen=True)
class Reserve:
    """A step that hands a reserved keyboard over to another namespace, or sets it free.

    `earlier` is the namespace before the step. `namespace` is the one after it, or empty.
    """

    controller: Controller
    namespace: str
    earlier: str

    def __str__(self) -> str:
        if self.namespace:
            return (
                f"Hand {self.controller} over from the namespace {self.earlier} to {self.namespace}"
            )
        return f"End the reservation of {self.controller} for the namespace {self.earlier}"

    @property
    def reverse(self) -> Reserve:
        """The step that takes this step back."""
        return Reserve(self.controller, self.earlier, self.namespace)


Move = Stop | Wait | Start | Restart | Reserve


@dataclass(frozen=True)
class LeftOut:
    """A controller that suits a workload, but stays with other workloads."""

    controller: Controller
    # Empty if the user may not read the workload that has it.
    holders: Sequence[Workload]

    def __str__(self) -> str:
        holders = " and ".join(map(str, self.holders)) or f"the claim {self.controller.claim}"
        state = "" if self.controller.is_on else "is off and "
        return f"It plays without {self.controller}, which {state}stays with {holders}."


@dataclass(frozen=True)
class Turn:
    """The steps that give a workload its controllers."""

    workload: Workload
    moves: Sequence[Move]
    outcome: Outcome
    # The waiting workloads that would take the controllers, and that cannot be stopped.
    unstoppable: Sequence[Workload] = ()
    # The controllers that it plays without. Only `to_play` lists them.
    left_out: Sequence[LeftOut] = ()
    # The guests that other games lose, although these games keep running.
    lost_guests: Sequence[LostGuest] = ()
    # The stopped workloads that have been playing, and so are the way back.
    replaced: Sequence[Workload] = ()
    # The workloads that go on running on its screen, because they cannot be stopped.
    left_running: Sequence[Workload] = ()

    @property
    def stopped_others(self) -> list[Workload]:
        """The other workloads that the steps stop."""
        return [workload for workload in stopped_by(self.moves) if workload != self.workload]

    @property
    def scaled(self) -> list[Workload]:
        """The workloads whose number of replicas the steps change."""
        moves = (move for move in self.moves if isinstance(move, Stop | Start))
        return list(dict.fromkeys(move.workload for move in moves))

    @property
    def starts(self) -> bool:
        """Whether the steps give the workload a new pod."""
        return any(isinstance(move, Start | Restart) for move in self.moves)

    @property
    def ends_a_program(self) -> bool:
        """Whether the steps end pods, so that the user has to agree."""
        return any(isinstance(move, Stop | Restart) for move in self.moves)


def stopped_by(moves: Sequence[Move]) -> list[Workload]:
    """Return the workloads that some steps scale to zero."""
    return [move.workload for move in moves if isinstance(move, Stop)]


def refusal_of(
    cluster: ClusterState, moves: Sequence[Move], autoscalers: Sequence[Autoscaler] = ()
) -> Refusal | None:
    """Return why some steps are not safe, or would not last, or else None."""
    starts = {move.workload: move.replicas for move in moves if isinstance(move, Start)}
    stops = dict.fromkeys(stopped_by(moves), 0)
    return refusal_to_scale(cluster, stops, autoscalers) or refusal_to_scale(
        cluster, starts, autoscalers
    )


def refusal(
    cluster: ClusterState, turn: Turn, autoscalers: Sequence[Autoscaler] = ()
) -> Refusal | None:
    """Return why a turn is not safe, or would not give the workload its controllers, or None.

    `autoscalers` are the known HorizontalPodAutoscalers.
    """
    if found := refusal_of(cluster, turn.moves, autoscalers):
        return found
    for rival in turn.unstoppable:
        text = (
            f"{rival} waits for its controllers, and would take them first. Only a Deployment or a"
            " StatefulSet can be stopped for it, so end that workload yourself."
        )
        return Refusal("rival", rival, Finding("problem", text))
    return None


def to_play(
    cluster: ClusterState,
    found: Forecast,
    *,
    may_patch: bool = True,
    spared: Collection[Workload] = (),
) -> Turn:
    """Return the steps that give a workload its best controllers, whoever has them now.

    The steps also stop its neighbours and the holders of sleeping controllers, unless that would
    lead to a `refusal`, or would scale one of the `spared` workloads. Without `may_patch`, the
    workload is restarted by changing its replicas.
    """

    def turn_for(outcome: Outcome) -> Turn:
        restarts = bool(outcome.holders or found.gains or found.gains_by_guest)
        neighbours = list(filter(may_stop, found.neighbours))
        return _turn(cluster, found, outcome, neighbours, restarts=restarts, may_patch=may_patch)

    def may_stop(workload: Workload) -> bool:
        is_allowed = workload not in spared and cluster.can_stop(workload)
        return is_allowed and not refusal_to_scale(cluster, {workload: 0})

    turn = turn_for(found.best)
    fuller = turn_for(found.with_sleeping(may_stop))
    further = set(stopped_by(fuller.moves)) - set(stopped_by(turn.moves))
    if all(map(may_stop, further)) and set(fuller.unstoppable) <= set(turn.unstoppable):
        turn = fuller
    left_running = [other for other in found.neighbours if other not in turn.stopped_others]
    return replace(turn, left_out=list(_left_out(cluster, found, turn)), left_running=left_running)


def _left_out(cluster: ClusterState, found: Forecast, turn: Turn) -> Iterator[LeftOut]:
    """Yield the controllers that suit a workload, and that the steps leave with others.

    Nobody misses a controller that is switched on in another room.
    """
    own = [*found.has, *turn.outcome.controllers]
    for controller in cluster.controllers:
        if controller in own or not controller.claim or cluster.fault_of(controller):
            continue
        if controller.is_on and all(controller.node != mine.node for mine in own):
            continue
        keepers = keepers_of(cluster, controller, turn.workload)
        holders = sorted((keepers or set()) - {turn.workload, *stopped_by(turn.moves)})
        if (holders or keepers is None) and wants(cluster, found.program, controller):
            yield LeftOut(controller, holders)


def to_restart(cluster: ClusterState, found: Forecast, *, may_patch: bool = True) -> Turn:
    """Return the steps that restart a workload, and keep waiting workloads from its controllers."""
    return _turn(cluster, found, found.alone, restarts=True, may_patch=may_patch)


def to_stop_rivals(cluster: ClusterState, found: Forecast) -> Turn:
    """Return the steps that stop the waiting workloads, before something else replaces the pods."""
    workload = found.program.workload
    if not found.has:
        return Turn(workload, [], found.alone)  # its pods release nothing that a rival could take
    turn = _turn(cluster, found, found.alone, restarts=False, may_patch=True)
    unstoppable = [rival for rival in found.alone.rivals if not cluster.can_stop(rival)]
    return replace(turn, unstoppable=unstoppable)


def to_go_back(turn: Turn) -> list[Move]:
    """Return the steps that stop a workload again, and start the workloads that it has replaced."""
    stops = (move for move in turn.moves if isinstance(move, Stop))
    starts = [
        Start(stop.workload, stop.replicas) for stop in stops if stop.workload in turn.replaced
    ]
    own = next((move for move in turn.moves if isinstance(move, Start)), None)
    if not starts or own is None:
        return []
    devices = [controller.name for controller in turn.outcome.controllers]
    stop = Stop(turn.workload, own.replicas, "which has not started")
    returns = [move.reverse for move in turn.moves if isinstance(move, Reserve)]
    return [*returns, stop, Wait([turn.workload], devices), *starts]


def _turn(
    cluster: ClusterState,
    found: Forecast,
    outcome: Outcome,
    neighbours: Sequence[Workload] = (),
    *,
    restarts: bool,
    may_patch: bool,
) -> Turn:
    program = found.program
    workload = program.workload
    restarts = restarts and program.replicas > 0
    # The waiting workloads stop first, because they would take a controller that becomes free.
    idle = [other for other in neighbours if not allocated_to(cluster, program_of(cluster, other))]
    stopped = dict.fromkeys(idle, _ON_SCREEN)
    stopped |= {rival: _WAITS for rival in outcome.rivals if cluster.can_stop(rival)}
    if restarts and (outcome.holders or not (may_patch and _is_released_by_restart(program))):
        stopped[workload] = _AT_START if found.has else _WAITS
    others = dict.fromkeys((*outcome.holders, *neighbours))
    for other in others:
        share = ", ".join(map(_with_state, outcome.holders.get(other, ())))
        stopped[other] = f"which has {share}" if share else _ON_SCREEN
    moves: list[Move] = [
        Stop(other, cluster.workloads[other].replicas, why) for other, why in stopped.items()
    ]
    starts = workload in stopped or not program.replicas
    wait = Wait(list(stopped), [controller.name for controller in outcome.controllers])
    if starts and not program.replicas:
        wait = replace(wait, stopped=[*stopped, workload])  # its last pod may still be ending
    if stopped or ((starts or restarts) and any(still_busy(cluster, wait))):
        moves.append(wait)
    if starts:
        wanted = program.replicas_when_started
        possible = outcome.replicas if outcome.replicas and not found.doubt else wanted
        moves.append(Start(workload, program.replicas or possible, wanted))
    elif restarts:
        moves.append(Restart(workload))
    releases = bool(outcome.holders) or (restarts and bool(found.has))
    unstoppable = [rival for rival in outcome.rivals if releases and rival not in stopped]
    gets = outcome.controllers if starts or restarts else ()
    lost = lost_guests(cluster, workload, gets, template_with_guests(cluster, program), stopped)
    replaced = [other for other in others if other not in idle]
    return Turn(workload, moves, outcome, unstoppable, lost_guests=list(lost), replaced=replaced)


def _with_state(controller: Controller) -> str:
    return str(controller) if controller.is_on else f"the sleeping {controller}"


def _is_released_by_restart(program: Program) -> bool:
    """Return whether `kubectl rollout restart` frees the controllers before the next pod starts.

    A claim without a template keeps its devices for as long as any pod uses it.
    """
    return program.can_restart and not any(entry.claim for entry in program.model_pod.spec.claims)


def still_busy(cluster: ClusterState, wait: Wait) -> Iterator[str]:
    """Yield the reasons, without a full stop, why a `Wait` is not over.

    Kubernetes releases a claim shortly after its pod has ended. A pod that is scheduled in between
    would get only the controllers that are free already.
    """
    for key, pod in cluster.pods.items():
        if pod.workload in wait.stopped and not pod.has_ended:
            yield f"The pod {key} has not ended"
    for controller in cluster.controllers:
        if controller.name in wait.devices and is_being_released(cluster, controller):
            yield f"{controller} is not free"
    # The page cannot read pods. It knows them as the owners and the users of claims.
    for workload in wait.stopped if cluster.is_partial else ():
        if claims_of_pods(cluster, workload):
            yield f"A pod of {workload} has not ended"


def revived(cluster: ClusterState, wait: Wait) -> list[Workload]:
    """Return the stopped workloads that something has started again, so that a wait is in vain."""
    return [
        workload
        for workload in wait.stopped
        if workload in cluster.workloads and cluster.workloads[workload].replicas
    ]


def notes(cluster: ClusterState, turn: Turn) -> Iterator[str]:
    """Yield what the user should know before the steps, such as a tool that undoes them."""
    yield from map(str, turn.lost_guests)
    nodes = list(turn.outcome.by_node)
    if len(nodes) > 1 and turn.starts:
        yield (
            f"The scheduler can start it on any of these nodes: {', '.join(nodes)}. A nodeSelector"
            " keeps it on one node."
        )
    yield from notes_on_tools(cluster, turn.scaled)


def notes_on_tools(cluster: ClusterState, scaled: Sequence[Workload]) -> Iterator[str]:
    """Yield a note for each tool that can undo a change to the replicas of some workloads."""
    by_tool: dict[str, list[str]] = {}
    for workload in scaled:
        if manager := manager_of(cluster.workloads[workload]):
            by_tool.setdefault(manager.name, []).append(str(workload))
    for tool, names in by_tool.items():
        yield (
            f"Leave replicas out of the rendered manifest of {' and '.join(names)}. Otherwise"
            f" {tool} undoes the switch. If a chart has a default, set its value to null. Removing"
            " the field can start a stopped workload once."
        )


def restart_command(program: Program) -> str:
    """Return the command line that restarts a workload, in a way that its GitOps tool accepts."""
    options = options_to_last(program.item) if program.item is not None else []
    return " ".join((program.workload.restart, *options))


def advice(cluster: ClusterState, found: Forecast, *, is_for_sleep: bool = False) -> str:
    """Return the command that restarts a workload without losing a controller; empty if none does.

    `is_for_sleep` says that the user cannot play with the controllers that are on.
    """
    workload = found.program.workload
    restart = restart_command(found.program)
    if not cluster.can_stop(workload):
        return restart
    turn = to_restart(cluster, found)
    is_plain = turn.moves == [Restart(workload)] and not turn.unstoppable
    return restart if is_plain and not is_for_sleep else workload.switch
