"""Decides which keyboards `use` and `switch` hand over to another namespace, or set free.

The operator reserves a keyboard for the namespace of the claim that has it. A handover overrides
that at once with `spec.reservedFor`. Only keyboards are handed over. The reservation of any other
device is an administrator's decision, and no command changes it.
"""

from __future__ import annotations

from collections.abc import Iterator, Sequence

from ..devices.ownership import UNTIL_LAPSE
from ..kinds.claims import Devices
from ..programs.program import Program, allocated_to, programs
from ..state import what_if
from ..state.cluster import ClusterState, Controller
from .forecast import Forecast, forecast
from .matching import can_get, wants
from .turn import Reserve


def forecast_with_handover(
    cluster: ClusterState, program: Program, instead: Devices | None = None
) -> Forecast:
    """Forecast a workload that takes over the keyboards without which it could not start.

    These keyboards are reserved for other namespaces. `handovers` returns the steps for them.
    """
    namespace = program.workload.namespace
    present = forecast(cluster, program, instead)
    foreign = [
        keyboard.name
        for keyboard in _keyboards(cluster, cluster.controllers)
        if keyboard.is_kept_from(namespace) and _may_move(cluster, keyboard, namespace)
    ]
    if present.obstacle is None or not foreign:
        return present
    with_all = forecast(what_if.with_reservations(cluster, foreign, namespace), program, instead)
    needed = [found.name for found in with_all.best.controllers if found.name in foreign]
    if not needed:
        return with_all
    return forecast(what_if.with_reservations(cluster, needed, namespace), program, instead)


def handovers(
    cluster: ClusterState, namespace: str, controllers: Sequence[Controller]
) -> list[Reserve]:
    """Return the steps that take the keyboards among some controllers from other namespaces."""
    return [
        Reserve(keyboard, namespace, earlier)
        for keyboard in _keyboards(cluster, controllers)
        if (earlier := cluster.paired(keyboard.name).reserved_for) not in ("", namespace)
        if _may_move(cluster, keyboard, namespace)
    ]


def _may_move(cluster: ClusterState, keyboard: Controller, namespace: str) -> bool:
    """Return whether a namespace would get the input of a keyboard that is handed over to it.

    No command stops a claim that watches the keyboard. While a watcher of another namespace runs,
    the operator would withhold the input from every pod.
    """
    return all(claim.namespace == namespace for claim in cluster.watchers_of(keyboard))


def releases(cluster: ClusterState, program: Program, instead: Devices) -> Iterator[Reserve | str]:
    """Yield the steps that free the keyboards which a workload gives up, and notes on the others.

    `instead` is the `devices` field of the workload's next claim, and is empty for `use --undo`.
    """
    namespace = program.workload.namespace
    if not program.templates:
        return
    others = [
        other
        for other in programs(cluster)
        if other.workload.namespace == namespace and other.workload != program.workload
    ]
    for keyboard in _keyboards(cluster, cluster.controllers):
        if cluster.paired(keyboard.name).reserved_for != namespace:
            continue
        is_own = keyboard in allocated_to(cluster, program) or wants(cluster, program, keyboard)
        if not is_own or can_get(cluster, instead, keyboard):
            continue
        if user := next((other for other in others if _uses(cluster, other, keyboard)), None):
            yield f"{keyboard} stays reserved for the namespace, because {user.workload} uses it."
        elif cluster.paired(keyboard.name).reservation_lapses:
            yield f"{keyboard} stays reserved for the namespace {UNTIL_LAPSE}."
        else:
            yield Reserve(keyboard, "", namespace)


def _uses(cluster: ClusterState, program: Program, keyboard: Controller) -> bool:
    """Return whether a workload has a keyboard, or is stopped or waiting and asks for it."""
    has = allocated_to(cluster, program)
    return keyboard in has if has else wants(cluster, program, keyboard)


def _keyboards(cluster: ClusterState, controllers: Sequence[Controller]) -> list[Controller]:
    return [found for found in controllers if cluster.paired(found.name).is_keyboard]
