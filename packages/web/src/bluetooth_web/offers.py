"""Decides what the page offers for a program: "Play", or a restart for one controller.

The forecast and the steps are the same as for the kubectl plugin. This module adds the limits of
the page's rights, and words for people who do not know Kubernetes. These words name no controller,
because a program can have controllers on radios that the page must not show.
"""

from __future__ import annotations

from collections.abc import Iterable
from dataclasses import dataclass

from kubectl_bluetooth.model.claims.selection import DEVICE_CLASS
from kubectl_bluetooth.model.forecast.forecast import Forecast, forecast
from kubectl_bluetooth.model.forecast.placement import HOSTNAME
from kubectl_bluetooth.model.forecast.turn import Restart, Turn, stopped_by, to_play, to_restart
from kubectl_bluetooth.model.snapshot import devices_of, options, requests
from kubectl_bluetooth.model.volumes import loses_volumes

from .programs import Program, key_of
from .views import Controller


@dataclass(frozen=True)
class Offer:
    """The steps behind a button, or the reason why the page cannot carry them out."""

    program: Program
    turn: Turn
    refusal: str = ""
    # Whether the forecast is only a guess.
    is_unsure: bool = False

    @property
    def closes(self) -> list[str]:
        """The names of the other programs that the steps stop."""
        return [workload.name for workload in self.turn.stopped_others]

    @property
    def restarts(self) -> bool:
        """Whether the steps end the pod of the program itself."""
        return self.turn.ends_a_program and self.program.known.replicas > 0 and self._starts

    @property
    def consent(self) -> str:
        """A text that identifies what the steps end. The form sends it back with the answer."""
        own = [self.program.workload] if self.restarts else []
        return " ".join(map(key_of, sorted((*self.turn.stopped_others, *own))))

    @property
    def command(self) -> str:
        """The command with which an administrator does the same."""
        workload = self.program.workload
        return workload.switch if self.turn.outcome.rivals else workload.restart

    @property
    def _starts(self) -> bool:
        workload = self.program.workload
        return workload in self.turn.scaled or Restart(workload) in self.turn.moves


def play_offer(program: Program) -> Offer:
    """Return the steps that let a program play now."""
    found = forecast(program.objects, program.known)
    turn = to_play(program.objects, found, may_patch=program.may_restart)
    if found.obstacle is not None:
        return Offer(program, turn, f"{program.name} cannot get its controllers. {_cause(program)}")
    return Offer(program, turn, _refusal(program, turn), _is_unsure(program, found))


def restart_offer(program: Program, controller: Controller) -> Offer | None:
    """Return the restart that lets a program use or release a controller; None if none helps."""
    objects = program.objects
    if controller.is_free:
        objects = objects.with_connected(controller.name)  # the page says to switch it on
    elif not program.has(controller):
        return None
    found = forecast(objects, program.known)
    runs = program.known.replicas if program.known.item is not None else found.has
    if not runs or not found.is_helped_by_restart(controller.name):
        return None
    turn = to_restart(objects, found, may_patch=program.may_restart)
    return Offer(program, turn, _refusal(program, turn), _is_unsure(program, found))


def restart_offers(programs: Iterable[Program], controller: Controller) -> list[Offer]:
    """Return the restarts that help with a controller, including those that the page refuses."""
    return list(filter(None, (restart_offer(program, controller) for program in programs)))


def _cause(program: Program) -> str:
    """Return a sentence that says why a program cannot get its controllers."""
    objects = program.objects
    shared = [name for name in objects.peripherals if objects.paired(name).belongs_to_node]
    if forecast(objects.without_sharing(shared), program.known).obstacle is None:
        return "Its keyboard types on the computer itself, so no program gets it."
    unreserved = objects.with_reservations(objects.peripherals, program.workload.namespace)
    if forecast(unreserved, program.known).obstacle is None:
        return "One of them is reserved for other programs, and this page may not change that."
    return (
        "One of them is missing or has a problem, or this page is not allowed to close the program"
        " that has it."
    )


def _is_unsure(program: Program, found: Forecast) -> bool:
    """Return whether the forecast has a doubt, or depends on objects that the page cannot read."""
    pod = program.known.model_pod
    classes = {
        option["deviceClassName"]
        for template in program.known.templates[:1]
        for request in requests(devices_of(template))
        for option in options(request)
    }
    labels = set(pod["spec"].get("nodeSelector", ()))
    return bool(found.doubt or classes - {DEVICE_CLASS} or labels - {HOSTNAME})


def _refusal(program: Program, turn: Turn) -> str:
    if program.workload in turn.scaled and not program.may_play:
        return "This page is not allowed to restart it."
    for workload in stopped_by(turn.moves):
        if loses_volumes(program.objects, workload):
            return f"Closing {workload.name} would delete its saved data."
    for rival in turn.unstoppable:
        return (
            f"{rival.name} waits for its controllers, and would take them first. This page is not"
            f" allowed to close {rival.name}."
        )
    return ""
