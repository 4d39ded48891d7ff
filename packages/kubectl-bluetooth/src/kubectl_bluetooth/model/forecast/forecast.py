"""Answers which controllers a workload would get if it started now, and what is in its way.

Every command and the web page ask `forecast`. For example, Kodi has the only gamepad that is on,
and a game asks for up to two gamepads. Alone, the game gets only a gamepad that is off. At best it
gets both, and for that Kodi has to stop: Kodi is a "holder". A third workload that waits for the
same gamepad has to stop too, because it would take the gamepad first: it is a "rival".

A controller that is off but has no fault is "asleep". Nothing depends on its holder, so `best`
leaves it running. `with_sleeping` adds such holders, for a user who wants to play now.

The cluster cannot tell one television from two rooms, so the user can name the screen of a
workload. Workloads with the same screen and node are "neighbours", and only one of them is to run.
If either of two workloads has a screen, `best` stops one of them only if the other cannot start
otherwise. `with_sleeping` then adds the neighbours.

`allocation` imitates the scheduler. `placement` and `quota` know what else keeps a pod from
starting, and `shortage` words the lack of controllers.
"""

from __future__ import annotations

from collections.abc import Callable, Collection, Iterator, Mapping, Sequence
from dataclasses import dataclass, field, replace
from functools import partial

from ..claims.selector_mismatch import reserved
from ..devices.ownership import kept_by_node
from ..finding import Finding
from ..kinds.claims import Devices
from ..programs.program import Program, allocated_to, our_claims, programs
from ..state.cluster import ClusterState, Controller, once_per_state
from ..state.holders import has_waiting_claim, keepers_of
from ..workloads import Workload
from . import placement
from .allocation import Allocation, TooManyChoicesError
from .demand import Demand, taken
from .gains import Gain, improvements, losses, playable
from .matching import can_get
from .quota import Budget, is_queued
from .safety import loses_volumes, refusal_to_scale
from .shortage import find_unmatched_request, shortage, too_many_replicas


@dataclass(frozen=True)
class Outcome:
    """What the new pods of a workload get, after certain other workloads have stopped."""

    # The controllers of all its pods, if the scheduler chooses the best node.
    controllers: Sequence[Controller] = ()
    # The number of its pods that can start.
    replicas: int = 0
    # What its first pod gets on each node that the scheduler can choose, the best node first.
    by_node: Mapping[str, Sequence[Controller]] = field(default_factory=dict)
    # The running workloads that have to stop, each with its share of `controllers`. The share of a
    # neighbour can be empty.
    holders: Mapping[Workload, Sequence[Controller]] = field(default_factory=dict)
    # The workloads that wait for one of `controllers`, and would take it first.
    rivals: Sequence[Workload] = ()


@dataclass(frozen=True)
class Forecast:
    """What would happen if the pods of a workload ended, and started again now."""

    program: Program
    # The controllers that it has now.
    has: Sequence[Controller]
    # The outcome if no running workload stops.
    alone: Outcome = Outcome()
    # The best outcome, with the fewest holders that lead to it.
    best: Outcome = Outcome()
    # Why it cannot play even if other workloads stop.
    obstacle: Finding | None = None
    # Why a restart helps even if no holder stops, the most urgent reason first.
    gains: Sequence[Gain] = ()
    # A sentence that says why the outcomes are only a guess. Usually empty.
    doubt: str = ""
    # The search that has found the outcomes. None if they are not to be trusted.
    search: _Search | None = field(default=None, repr=False, compare=False)
    # Whether a restart would let more people play, but only with a guest of another game.
    gains_by_guest: bool = False
    # The workloads that are to end when it plays, whichever controllers they have.
    neighbours: Sequence[Workload] = ()

    def with_sleeping(self, may_stop: Callable[[Workload], bool]) -> Outcome:
        """Return `best`, extended by the controllers of neighbours, and by sleeping controllers.

        Only workloads that pass `may_stop` count. The holder of a sleeping controller also has to
        be on the same node and in the same namespace. A running workload keeps its pod, unless
        these stops give it more controllers.
        """
        if self.search is None:
            return self.best
        is_restarted = bool(self.best.holders or self.gains or self.gains_by_guest)
        keeps_pod = self.program.replicas > 0 and not is_restarted
        return self.search.with_sleeping(self.best, may_stop, only_if_better=keeps_pod)

    @property
    def needs_holders(self) -> bool:
        """Whether some of its pods do not start unless the holders stop."""
        return bool(self.best.holders) and self.alone.replicas < self.best.replicas

    @property
    def lacks_controller_that_is_on(self) -> bool:
        """Whether it gets a controller that is on only if the holders stop."""
        is_on_alone = any(controller.is_on for controller in self.alone.controllers)
        held = (controller for share in self.best.holders.values() for controller in share)
        return not is_on_alone and any(controller.is_on for controller in held)

    def is_helped_by_restart(self, device: str) -> bool:
        """Return whether a restart would let the workload use this device, or release it."""
        concerned = [controller for gain in self.gains for controller in gain.controllers]
        if not self.has:
            concerned += self.alone.controllers
        return any(controller.name == device for controller in concerned)


def forecast(
    cluster: ClusterState,
    program: Program,
    instead: Devices | None = None,
    replacing: Collection[Workload] = (),
) -> Forecast:
    """Forecast the next start of a workload.

    `instead` is the `devices` field of a claim that is to replace the claim which `use` has added.
    `replacing` are running workloads that count as neighbours, whatever their screens are.
    """
    has = allocated_to(cluster, program)
    demand = Demand.of(cluster, program, instead)
    search = _Search(cluster, program, demand, Budget(cluster, program, instead), replacing)
    next_pod = program.next_pod
    bypass = placement.bypass(cluster, program, next_pod.spec) if next_pod is not None else None
    gains = list(losses(cluster, has))
    try:
        alone = search.outcome(may_stop_others=False)
        best = search.outcome(may_stop_others=True)
        if alone.replicas and not demand.unmodelled:
            gains += improvements(cluster, program, demand, search.free(()))
    except TooManyChoicesError:
        doubt = _doubt("too many requests")
        near = search.neighbours(Outcome())
        return Forecast(program, has, obstacle=bypass, gains=gains, doubt=doubt, neighbours=near)
    by_guest = any(gain.takes_guest for gain in gains)
    gains = [gain for gain in gains if not gain.takes_guest]
    found = Forecast(program, has, alone, best, bypass, gains, neighbours=search.neighbours(best))
    if demand.unmodelled:
        return replace(found, doubt=_doubt(demand.unmodelled))
    obstacle = bypass or next(search.obstacles(best), None)
    doubt = "" if obstacle else _doubt_about_policy(cluster, program, instead)
    trusted = None if obstacle else search
    return replace(found, obstacle=obstacle, doubt=doubt, search=trusted, gains_by_guest=by_guest)


def _doubt_about_policy(cluster: ClusterState, program: Program, instead: Devices | None) -> str:
    """Return a doubt if the workload needs the policy for reservations, which cannot be read."""
    namespace = program.workload.namespace
    matters = any(controller.is_kept_from(namespace) for controller in cluster.controllers)
    if not matters or cluster.has_reservation_policy is not None:
        return ""
    if forecast(replace(cluster, has_reservation_policy=False), program, instead).obstacle is None:
        return ""
    return (
        "On a cluster without mutating admission policies, it would be allocated a controller that"
        " is reserved for another namespace, and would not start."
    )


def _doubt(part: str) -> str:
    return f"It is not known which controllers it will get, because its claim has {part}."


def refusals(
    cluster: ClusterState, workload: Workload, controllers: Sequence[Controller]
) -> Iterator[Finding]:
    """Yield a problem for each controller that the operator refuses to prepare for a workload."""
    for controller in controllers:
        known = cluster.paired(controller.name)
        if known.belongs_to_node:
            yield kept_by_node(known)
        elif controller.is_kept_from(workload.namespace):
            found = reserved(cluster, controller)
            text = f"The scheduler chooses a controller that its pod may not read. {found.text}"
            yield replace(found, text=text)


class _Search:
    """Tries the nodes on which a workload can run, and the workloads that could stop for it."""

    def __init__(
        self,
        cluster: ClusterState,
        program: Program,
        demand: Demand,
        budget: Budget,
        replacing: Collection[Workload],
    ) -> None:
        self._replacing = replacing
        self._budget = budget
        self._cluster = cluster
        self._program = program
        self._demand = demand
        self._own_nodes = {controller.node for controller in allocated_to(cluster, program)}
        # For each controller that can be had, the other workloads that have to stop first.
        self._users = {
            controller.name: users
            for controller in cluster.controllers
            if (users := self._users_of(controller)) is not None
        }

    def free(self, stopped: Collection[Workload]) -> list[str]:
        """Name the controllers that are free once these workloads and the own pods have ended."""
        return [name for name, users in self._users.items() if users.issubset(stopped)]

    def outcome(self, *, may_stop_others: bool) -> Outcome:
        """Return the outcome on the best node, for which as few workloads as possible stop."""
        choices = {
            node: self._fewest_holders(node) if may_stop_others else []
            for node in self._demand.nodes
        }
        nodes = sorted(choices, key=lambda node: self._rank(node, choices[node]), reverse=True)
        return self._outcome_on(nodes, choices[nodes[0]]) if nodes else Outcome()

    def neighbours(self, best: Outcome) -> list[Workload]:
        """Return the neighbours on the node of `best`, or else on each node that is possible."""
        nodes = list(best.by_node)[:1] or placement.nodes_of(self._cluster, self._program)
        return sorted({other for node in nodes for other in self._neighbours(node)})

    def with_sleeping(
        self, best: Outcome, may_stop: Callable[[Workload], bool], *, only_if_better: bool
    ) -> Outcome:
        """Return `best` with the neighbours, and with each holder that adds a good controller."""
        if not best.by_node:
            return best
        node = next(iter(best.by_node))
        certain = list(dict.fromkeys((*best.holders, *filter(may_stop, self._neighbours(node)))))
        near = {
            user
            for controller in self._cluster.controllers
            if controller.node == node
            for user in self._users.get(controller.name, ())
            if user.namespace == self._program.workload.namespace and may_stop(user)
            if not self._is_decided_by_screen(user)
        }
        optional = sorted(near - set(certain))
        try:
            stopped = _fewest([*certain, *optional], optional, partial(self._worth, node))
            if only_if_better and self._worth(node, stopped) <= self._worth(node, best.holders):
                return best
            return self._outcome_on(list(best.by_node), stopped)
        except TooManyChoicesError:
            return best

    def _outcome_on(self, nodes: Sequence[str], stopped: Sequence[Workload]) -> Outcome:
        """Return the outcome on the first of some nodes, after these workloads have stopped."""
        if not (pods := self._pods(nodes[0], stopped)):
            return Outcome()
        controllers = taken(*pods)
        # A holder without a share stops because it is a neighbour, or because it uses the quota.
        neighbours = self._neighbours(nodes[0])
        holders = {
            holder: [found for found in controllers if holder in self._users[found.name]]
            or ([] if holder in neighbours else self._suitable_of(holder, nodes[0]))
            for holder in stopped
        }
        by_node = {
            node: taken(served[0]) for node in nodes if (served := self._pods(node, stopped))
        }
        rivals = [
            rival for rival in self._rivals(controllers, self.free(stopped)) if rival not in stopped
        ]
        rivals += self._quota_rivals(len(pods), [*stopped, *rivals])
        return Outcome(controllers, len(pods), by_node, holders, rivals)

    def obstacles(self, best: Outcome) -> Iterator[Finding]:
        """Yield why the workload cannot play even in the best case, the surest reason first."""
        cluster = self._cluster
        program = self._program
        if best.replicas:
            yield from refusals(cluster, program.workload, best.controllers)
            faults = [cluster.fault_of(controller) for controller in best.controllers]
            if all(faults):
                yield from filter(None, faults)
            if best.replicas < program.replicas:
                yield from self._over_quota(program.replicas)
                yield too_many_replicas(cluster, program.workload, program.replicas, best.replicas)
            return
        claims = self._demand.claims
        for devices in claims:
            if unmatched := find_unmatched_request(cluster, program.workload.namespace, devices):
                yield unmatched
        suitable = [
            controller
            for controller in cluster.controllers
            if any(can_get(cluster, devices, controller) for devices in claims)
        ]
        nodes = sorted({controller.node for controller in suitable})
        pod = program.model_pod
        yield from filter(None, [placement.obstacle_on_all(cluster, program, pod, nodes)])
        yield from self._over_quota(1)
        ending = {controller.claim for controller in suitable if controller.name in self._users}
        for devices in claims:
            yield from filter(None, [shortage(cluster, program.workload, devices, ending)])
        if claims:
            text = (
                "No node on which it can run has all the controllers that it asks for at once. Ask"
                " for fewer controllers, or pair more."
            )
            yield Finding("problem", text, "kubectl bluetooth list -o wide")

    def _pods(self, node: str, stopped: Collection[Workload]) -> list[Allocation]:
        """Return what each pod gets that has controllers, and for which the quotas have room."""
        pods = self._demand.pods(node, self.free(stopped), self._program.replicas_when_started)
        while pods and self._excess(node, stopped, pods):
            pods.pop()
        return pods

    def _excess(
        self, node: str, stopped: Collection[Workload], pods: Sequence[Allocation]
    ) -> Finding | None:
        """Return why a quota refuses some pods, although their holders and their rivals stop.

        Only a neighbour, or a workload with a suitable controller on the node, stops for a quota.
        """
        if not self._budget:
            return None
        neighbours = self._neighbours(node)
        holders = [
            other for other in stopped if other in neighbours or self._suitable_of(other, node)
        ]
        if not self._budget.excess(len(pods), holders):
            return None
        rivals = filter(self._cluster.can_stop, self._rivals(taken(*pods), self.free(stopped)))
        return self._budget.excess(len(pods), [*holders, *rivals])

    def _over_quota(self, replicas: int) -> Iterator[Finding]:
        """Yield a problem for each node on which only a quota keeps so many pods from starting."""
        if not self._budget:
            return
        for node in self._demand.nodes:
            everybody = self._stoppable(node)
            pods = self._demand.pods(node, self.free(everybody), replicas)
            if len(pods) == replicas and (excess := self._excess(node, everybody, pods)):
                yield excess

    def _quota_rivals(self, replicas: int, stopped: Collection[Workload]) -> list[Workload]:
        """Return the programs that wait for a quota, and would take its room first."""
        if not self._budget:
            return []
        cluster = self._cluster
        own = self._program.workload
        queued = [
            program
            for program in programs(cluster)
            if program.workload.namespace == own.namespace
            and program.workload not in (own, *stopped)
            and is_queued(cluster, program)
            and any(our_claims(cluster, program.model_pod))
        ]
        is_short = self._budget.excess(replicas, stopped, queued)
        return [program.workload for program in queued] if is_short else []

    def _suitable_of(self, holder: Workload, node: str) -> list[Controller]:
        """Return the controllers of another workload on a node that the claims could get."""
        return [
            controller
            for controller in self._cluster.controllers
            if controller.node == node
            and holder in self._users.get(controller.name, ())
            and any(can_get(self._cluster, devices, controller) for devices in self._demand.claims)
        ]

    def _worth(self, node: str, stopped: Collection[Workload]) -> tuple[int, int, int]:
        """Count the pods that start, their controllers that are on, and those without a fault."""
        pods = self._pods(node, stopped)
        controllers = taken(*pods)
        healthy = [found for found in controllers if not self._cluster.fault_of(found)]
        return len(pods), len(playable(self._cluster, controllers)), len(healthy)

    def _rank(self, node: str, stopped: Collection[Workload]) -> tuple[int, ...]:
        """Return a key that is highest for the best node.

        A program that can be played in its room stays there, even if another room has more. With a
        screen, it stays there even if its controllers are off.
        """
        pods, on, healthy = self._worth(node, stopped)
        neighbours = self._neighbours(node)
        spares_other_screens = not any(map(self._is_decided_by_screen, {*stopped} - {*neighbours}))
        is_own = node in self._own_nodes
        has_screen = bool(self._cluster.screen_of(self._program.workload))
        is_at_screen = has_screen and (is_own if self._own_nodes else bool(neighbours))
        by_screen = spares_other_screens, is_at_screen
        return pods, healthy > 0, *by_screen, on > 0, is_own, on, healthy, -len(stopped)

    def _fewest_holders(self, node: str) -> list[Workload]:
        """Return the workloads that have to stop for the best result on a node, and no others.

        A further controller that is off does not count here.
        """
        cluster = self._cluster

        def starts(stopped: Collection[Workload]) -> tuple[int, bool]:
            pods, _, healthy = self._worth(node, stopped)
            return pods, healthy > 0

        def worth(stopped: Collection[Workload]) -> tuple[int, int, bool]:
            pods, on, healthy = self._worth(node, stopped)
            return pods, on, healthy > 0

        stopped = self._stoppable(node)
        # A workload that would lose its volumes cannot be stopped, so it is spared first.
        order = sorted(stopped, key=lambda user: not loses_volumes(cluster, user))
        neighbours = [
            other
            for other in self._neighbours(node)
            if other in stopped and not refusal_to_scale(cluster, {other: 0})
        ]
        others = [user for user in order if user not in neighbours]
        elsewhere = list(filter(self._is_decided_by_screen, others))
        stopped = _fewest(stopped, elsewhere, starts)
        stopped = _fewest(stopped, [user for user in others if user not in elsewhere], worth)
        # The user may lack the right to stop a tenant who has chosen the same name for a screen.
        neighbours.sort(key=lambda other: other.namespace == self._program.workload.namespace)
        return _fewest(stopped, neighbours, starts)

    def _neighbours(self, node: str) -> list[Workload]:
        on_screen = placement.neighbours(self._cluster, self._program.workload, node)
        return sorted({*on_screen, *self._replacing})

    def _is_decided_by_screen(self, other: Workload) -> bool:
        """Return whether the user has said if another workload takes turns with this workload."""
        return any(map(self._cluster.screen_of, (other, self._program.workload)))

    def _stoppable(self, node: str) -> list[Workload]:
        """Return all other workloads whose stop could help the workload to start on a node."""
        users = {user for users in self._users.values() for user in users}
        return sorted(users.union(filter(self._cluster.can_stop, self._neighbours(node))))

    def _users_of(self, controller: Controller) -> set[Workload] | None:
        """Return the other workloads that keep a controller, or None if one cannot be stopped."""
        cluster = self._cluster
        own = self._program.workload
        if not controller.claim or controller.claim in self._demand.standing_claims:
            return set()
        users = keepers_of(cluster, controller, own)
        if controller.is_kept_from(own.namespace) and users not in (set(), {own}):
            return None  # stopping its users would not help
        if users is None or not all(map(cluster.can_stop, users - {own})):
            return None
        return users - {own}

    def _rivals(self, mine: Sequence[Controller], free: Sequence[str]) -> Iterator[Workload]:
        """Yield the workloads whose waiting pods could start with one of the controllers `mine`."""
        cluster = self._cluster
        for program in _waiting(cluster):
            if program.workload == self._program.workload:
                continue
            demand = Demand.of(cluster, program)
            if set(demand.standing_claims) & set(self._demand.standing_claims):
                continue  # both workloads use the same controllers at once
            for node in {controller.node for controller in mine} & set(demand.nodes):
                wanted = (
                    controller
                    for request in demand.requests
                    for option in request.alternatives
                    for controller in option.candidates
                    if not option.only_watches and controller.name not in option.tainted
                )
                if any(controller in mine for controller in wanted) and demand.pods(node, free, 1):
                    yield program.workload
                    break


def _fewest(
    stopped: Sequence[Workload],
    optional: Sequence[Workload],
    worth: Callable[[Collection[Workload]], tuple[int, ...]],
) -> list[Workload]:
    """Return `stopped` without the `optional` workloads whose stop adds nothing to its `worth`.

    Earlier workloads are spared first. Most can be spared, so they are tried in groups.
    """
    most = worth(stopped)
    groups = [optional] if optional else []
    while groups:
        spared = groups.pop()
        others = [workload for workload in stopped if workload not in spared]
        if worth(others) >= most:
            stopped = others
        elif half := len(spared) // 2:
            groups += (spared[half:], spared[:half])
    return list(stopped)


@once_per_state
def _waiting(cluster: ClusterState) -> list[Program]:
    return [program for program in programs(cluster) if _is_waiting(cluster, program)]


def _is_waiting(cluster: ClusterState, program: Program) -> bool:
    """Return whether a workload has a pod, or is about to have one, that waits for controllers."""
    if program.item is not None and program.workload.use and not program.replicas:
        return False
    claims = [claim for pod in program.pods for claim in our_claims(cluster, pod)]
    if claims:
        return not all(claim.is_allocated for claim in claims)
    if has_waiting_claim(cluster, program.workload):
        return True
    # Its pod may not exist yet, as in the middle of an update.
    has_claim = any(our_claims(cluster, program.model_pod))
    return bool(program.replicas) and has_claim and not allocated_to(cluster, program)
