"""Decides what the page offers for a program: "Play", or a restart for one controller.

The forecast, the steps and the reasons to refuse them are the same as for the kubectl plugin. This
module adds the limits of the page's rights, and words for people who do not know Kubernetes. These
words name only controllers that the page shows, because a program can have others on other radios.
"""

from __future__ import annotations

from collections.abc import Collection, Iterable, Mapping, Sequence
from dataclasses import dataclass, replace

from kubectl_bluetooth.model.devices.participation import Role
from kubectl_bluetooth.model.forecast.forecast import Forecast, forecast
from kubectl_bluetooth.model.forecast.guests import is_undecided, would_keep_room
from kubectl_bluetooth.model.forecast.matching import wants
from kubectl_bluetooth.model.forecast.turn import (
    Turn,
    refusal,
    restart_command,
    to_play,
    to_restart,
)
from kubectl_bluetooth.model.names import is_address
from kubectl_bluetooth.model.state import what_if
from kubectl_bluetooth.model.state.cluster import ClusterState
from kubectl_bluetooth.model.state.holders import keepers_of
from kubectl_bluetooth.model.workloads import Workload

from .programs import Program, key_of
from .states import State
from .views import Controller

# What the page says for each cause of a `Refusal`.
_REFUSALS = {
    "volumes": "Closing {name} would delete its saved data.",
    "stuck": "{name} cannot be closed or started at the moment.",
    "undone": "Something else decides when {name} runs.",
    "rival": (
        "{name} waits for its controllers, and would take them first. This page is not allowed to"
        " close {name}."
    ),
}


@dataclass(frozen=True)
class Offer:
    """The steps behind a button, or the reason why the page cannot carry them out."""

    program: Program
    turn: Turn
    refusal: str = ""
    # Whether the forecast is only a guess.
    is_unsure: bool = False
    # The controllers whose problems are the reason for the refusal.
    faulty: Sequence[Controller] = ()
    # Whether the refusal says which controller the household has to pair.
    is_for_pairing: bool = False

    def needs_administrator(self, allowed: Collection[str]) -> bool:
        """Return whether the household cannot end the refusal with these allowed actions."""
        if any(controller.state == "blocked" for controller in self.faulty):
            return "block" not in allowed
        return not (self.faulty or self.is_for_pairing)

    def closes(self, shown: Mapping[str, Controller]) -> list[tuple[str, list[Controller]]]:
        """Return the name of each other program that the steps stop, and what it hands over."""

        def handed_over(workload: Workload) -> list[Controller]:
            share = self.turn.outcome.holders.get(workload, ())
            gets = self.turn.outcome.controllers if self.turn.starts else ()
            return [shown[found.name] for found in share if found in gets and found.name in shown]

        return [(workload.name, handed_over(workload)) for workload in self.turn.stopped_others]

    def left_out(self, shown: Mapping[str, Controller]) -> list[Controller]:
        """Return the controllers that suit the program, and stay with other programs."""
        names = (left.controller.name for left in self.turn.left_out)
        return [shown[name] for name in names if name in shown]

    def lost_guests(self, shown: Mapping[str, Controller]) -> list[tuple[Controller, bool]]:
        """Return each guest that a running game loses, and whether the program gets that guest."""
        known = (lost for lost in self.turn.lost_guests if lost.controller.name in shown)
        return [(shown[lost.controller.name], lost.is_taken) for lost in known]

    @property
    def restarts(self) -> bool:
        """Whether the steps end the pod of the program itself."""
        return self.turn.ends_a_program and self.program.known.replicas > 0 and self.turn.starts

    @property
    def consent(self) -> str:
        """A text that identifies what the steps end. The form sends it back with the answer."""
        own = [self.program.workload] if self.restarts else []
        return " ".join(map(key_of, sorted((*self.turn.stopped_others, *own))))

    @property
    def command(self) -> str:
        """The command with which an administrator does the same."""
        if self.turn.outcome.rivals:
            return self.program.workload.switch
        return restart_command(self.program.known)


def play_offer(
    program: Program, shown: Mapping[str, Controller], instead_of: Program | None = None
) -> Offer:
    """Return the steps that let a program play now. `shown` are the controllers of the page.

    The steps also close the program `instead_of`, if it has replaced this program.
    """
    if instead_of and instead_of.known.replicas and program.key in instead_of.status.way_back:
        found = forecast(program.objects, program.known, replacing=[instead_of.workload])
    else:
        found = program.forecast()
    turn = to_play(program.objects, found, may_patch=program.may_restart)
    if program.known.replicas and program.state is not State.RUNNING and not turn.stopped_others:
        turn = replace(turn, moves=[])  # its next pod would do no better
    if found.obstacle is not None:
        return _with_cause(Offer(program, turn), list(shown.values()))
    return _offer(program, found, turn)


def restart_offer(program: Program, controller: Controller) -> Offer | None:
    """Return the restart that lets a program use or release a controller; None if none helps."""
    if not program.can_forecast or not program.could_use(controller):
        return None
    if not (controller.is_free or program.has(controller)):
        return None
    if controller.part.needs_no_restart or may_yet_join([program], controller):
        return None
    # Even the pod of a failed program keeps a controller from being unpaired.
    is_releasing = program.state is State.FAILED and controller.state == "unpairing"
    if not (program.state is State.RUNNING or is_releasing):
        return None
    # The page says to switch a free controller on.
    found = program.forecast(controller.name if controller.is_free else "")
    if not found.is_helped_by_restart(controller.name):
        return None
    return _offer(program, found, to_restart(program.objects, found, may_patch=program.may_restart))


def restart_offers(programs: Iterable[Program], controller: Controller) -> list[Offer]:
    """Return the restarts that help with a controller, including those that the page refuses."""
    return list(filter(None, (restart_offer(program, controller) for program in programs)))


def concerned(programs: Iterable[Program], controller: Controller) -> list[Program]:
    """Return the programs whose state the page of a controller shows."""
    return [program for program in programs if program.concerns(controller)]


def may_yet_join(programs: Iterable[Program], controller: Controller) -> bool:
    """Return whether the operator has yet to say if a gamepad becomes the guest of a game."""
    if controller.part.role is Role.PENDING:
        return True
    # An operator that does not know guests never says it, so only a new gamepad waits.
    return controller.is_new and any(
        is_undecided(program.objects, program.objects.paired(controller.name))
        for program in programs
    )


def could_keep_room(offers: Iterable[Offer], controller: Controller) -> bool:
    """Return whether `use --keep-room` would have spared a gamepad one of these restarts."""
    return any(
        controller.is_free
        and offer.program.objects.paired(controller.name).is_gamepad
        and would_keep_room(offer.program.known, controller.part)
        for offer in offers
    )


def players_of(programs: Iterable[Program], controller: Controller) -> list[Program]:
    """Return the programs that get a free controller with "Play", and not with a mere restart."""

    def gets_it(program: Program) -> bool:
        found = program.forecast(controller.name)
        gets = [device.name for device in found.best.controllers]
        return found.obstacle is None and controller.name in gets

    def needs_play(program: Program) -> bool:
        if program.state is State.STARTING or program.hosts(controller):
            return False
        if not program.known.replicas:
            return True
        return not may_yet_join([program], controller) and bool(play_offer(program, {}).turn.moves)

    if not controller.is_free or controller.part.needs_no_restart:
        return []
    return [
        program
        for program in programs
        if program.may_play and program.could_use(controller)
        if needs_play(program)
        if gets_it(program) and restart_offer(program, controller) is None
    ]


def _offer(program: Program, found: Forecast, turn: Turn) -> Offer:
    objects = program.objects
    text = ""
    if program.workload in turn.scaled and not program.may_play:
        text = "This page is not allowed to restart it."
    elif refused := refusal(objects, turn):
        text = _REFUSALS[refused.cause].format(name=refused.workload.name)
    return Offer(program, turn, text, is_unsure=bool(found.doubt or objects.unreadable))


def _with_cause(offer: Offer, shown: Sequence[Controller]) -> Offer:
    """Add to an offer why its program cannot get its controllers."""
    program = offer.program
    if program.missing_names:
        sentences = " ".join(map(_not_paired, program.missing_names))
        return replace(offer, refusal=sentences, is_for_pairing=True)
    if cause := _cause_in_the_cluster(program):
        return replace(offer, refusal=cause)
    suitable = list(filter(program.could_use, shown))
    with_problem = [controller for controller in shown if controller.look == "attention"]
    faulty = list(filter(program.name_for, with_problem))
    has_none = not program.selection.named and all(found in with_problem for found in suitable)
    if has_none:
        faulty = with_problem
    if faulty:
        problems = " ".join(f"{found.label}: {found.problem}" for found in faulty)
        return replace(offer, refusal=problems, faulty=faulty)
    for controller in suitable:
        if controller.users and not _can_be_released(program, controller):
            users = " and ".join(controller.users)
            text = f"{controller.label} is used by {users}, which this page may not close."
            return replace(offer, refusal=text)
    objects = program.objects
    wanted = [device for device in objects.controllers if wants(objects, program.known, device)]
    if has_none and not wanted:
        text = "No controller that it can use is paired. Pair one."
        return replace(offer, refusal=text, is_for_pairing=True)
    return replace(offer, refusal="It cannot get its controllers.")


def _not_paired(name: str) -> str:
    remedy = "Pair it again." if is_address(name) else "Pair it, or give a controller this name."
    return f"It needs the controller “{name}”, which is not paired. {remedy}"


def _can_be_released(program: Program, controller: Controller) -> bool:
    """Return whether the page can stop all other programs that have a controller."""
    objects = program.objects
    device = objects.controller(controller.name)
    keepers = keepers_of(objects, device, program.workload) if device is not None else None
    return keepers is not None and all(map(objects.can_stop, keepers - {program.workload}))


def _cause_in_the_cluster(program: Program) -> str:
    """Return a sentence if a decision of the administrator keeps a program from starting."""
    objects = program.objects

    def would_start(changed: ClusterState) -> bool:
        return forecast(changed, program.known).obstacle is None

    shared = [name for name in objects.peripherals if objects.paired(name).belongs_to_node]
    if would_start(what_if.without_sharing(objects, shared)):
        return "Its keyboard types on the computer itself, so no program gets it."
    if would_start(
        what_if.with_reservations(objects, objects.peripherals, program.workload.namespace)
    ):
        return "Its controller is reserved for other programs, and this page may not change that."
    if would_start(replace(objects, nodes={})):
        return "It may not start on the computer that has its controllers."
    if would_start(replace(objects, taint_rules=())):
        return "The administrator keeps its controllers from programs at the moment."
    return ""
