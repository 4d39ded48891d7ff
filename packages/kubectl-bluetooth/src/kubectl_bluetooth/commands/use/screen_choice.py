"""Asks once which workloads share a screen, and records the answer in their labels."""

from __future__ import annotations

import json
from collections.abc import Iterator, Mapping
from functools import partial
from itertools import count

from ...cluster.kubectl import Kubectl, KubectlError
from ...model.forecast.forecast import Forecast
from ...model.forecast.placement import neighbours, nodes_of, possible_nodes
from ...model.programs.managers import options_to_last
from ...model.programs.program import Program, is_for_media_bus, our_claims, programs
from ...model.state import what_if
from ...model.state.cluster import ClusterState
from ...model.workloads import SCREEN, Workload
from ...problem import OK, USAGE, Problem
from ...terminal import Terminal, steps
from ...terminal.steps import Step
from . import yaml_output
from .options import Options
from .preflight import both_run


def choose(
    kubectl: Kubectl, terminal: Terminal, now: ClusterState, found: Forecast, options: Options
) -> dict[Workload, str]:
    """Return the screens that workloads are to get, from --screen or from the user's answers.

    A "no" gives only the workload of `use` a screen of its own. Two other workloads without a
    screen may well belong together, and screens of their own would separate them.
    """
    own = found.program.workload
    if options.screen:
        return {own: options.screen}
    may_ask = terminal.interactive and not (options.dry_run or options.force)
    if not may_ask or now.screen_of(own) or found.obstacle is not None:
        return {}
    by_screen: dict[str, list[Workload]] = {}
    without_screen = []
    for other in _others_on_node(now, found):
        if screen := now.screen_of(other):
            by_screen.setdefault(screen, []).append(other)
        elif _may_label(kubectl, now, other):
            without_screen.append(other)
    if not (by_screen or without_screen):
        return {}

    def shares(*others: Workload) -> bool:
        names = " and ".join(map(str, others))
        question = f"Does {own} share a screen with {names}, so that only one runs at a time?"
        return terminal.confirm(question, "")

    agreed = (screen for screen, others in by_screen.items() if shares(*others))
    screen = next(agreed, "") or _unused_name(now, own)
    return dict.fromkeys((own, *filter(shares, without_screen)), screen)


def steps_for(
    kubectl: Kubectl, now: ClusterState, screens: Mapping[Workload, str]
) -> Iterator[Step]:
    """Yield a step for each workload that is not on its screen yet."""
    for workload, screen in screens.items():
        if screen != now.screen_of(workload):
            write = partial(_label, kubectl, now, workload, screen)
            yield f"Put {workload} on the screen {screen}", write


def change_only_screen(
    kubectl: Kubectl, terminal: Terminal, now: ClusterState, program: Program, options: Options
) -> int:
    """Run `use --screen` without further options, which leaves controllers and pods alone."""
    workload = program.workload
    screen = options.screen or ""
    if options.output:
        terminal.ready()
        yaml_output.print_patch(now.workloads[workload], screen)
        return OK
    if not any(our_claims(now, program.model_pod)):
        text = (
            f"{workload} has no controllers, and --screen alone gives it none. For a gamepad, run:"
        )
        raise Problem(f"{text}\n    {workload.use} --players 1 --screen {screen}", USAGE)
    plan = list(steps_for(kubectl, now, {workload: screen}))
    steps.show(terminal, plan)
    if options.dry_run:
        terminal.say(steps.DRY_RUN)
        return OK
    steps.run(plan)
    after = what_if.with_screens(now, {workload: screen})
    others = {
        other for node in nodes_of(now, program) for other in neighbours(after, workload, node)
    }
    if others and program.replicas:
        terminal.say(both_run(workload, sorted(others)))
    return OK


def _others_on_node(now: ClusterState, found: Forecast) -> Iterator[Workload]:
    """Yield the other workloads with controllers that can run on the same node."""
    # `now` lists the controllers of only one node if the user has just chosen that node.
    possible = set(possible_nodes(now, found.program))
    nodes = possible.intersection(found.best.by_node) or possible
    for other in programs(now):
        if other.workload == found.program.workload or not now.can_stop(other.workload):
            continue
        claims = our_claims(now, other.model_pod)
        has_controllers = not all(is_for_media_bus(now, claim) for claim in claims)
        if has_controllers and nodes & nodes_of(now, other):
            yield other.workload


def _unused_name(now: ClusterState, workload: Workload) -> str:
    """Return a name for a new screen. It contains the namespace, so that tenants stay apart."""
    stem = f"{workload.namespace[:29]}.{workload.name[:29]}".rstrip(".-")
    used = set(map(now.screen_of, now.workloads))
    names = (f"{stem}-{number}" if number > 1 else stem for number in count(1))
    return next(name for name in names if name not in used)


def _may_label(kubectl: Kubectl, now: ClusterState, workload: Workload) -> bool:
    try:
        _label(kubectl, now, workload, "test", "--dry-run=server")
    except KubectlError as error:
        if error.reason != "Forbidden":
            raise
        return False
    return True


def _label(
    kubectl: Kubectl, now: ClusterState, workload: Workload, screen: str, *more: str
) -> None:
    patch = json.dumps({"metadata": {"labels": {SCREEN: screen}}})
    options = (f"--patch={patch}", *options_to_last(now.workloads[workload]), *more)
    place = kubectl.without_namespace().with_namespace(workload.namespace)
    place.run("patch", f"{workload.kind}s.apps/{workload.name}", *options)
