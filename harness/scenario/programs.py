"""Steps for pods that run the programs of `harness/containers/programs`, with rumble and lights."""

from __future__ import annotations

import asyncio
import re
from collections.abc import Mapping, Sequence
from typing import Any

from draplugin.kube import PODS, RESOURCECLAIMS

from harness.bluetooth.controllers.outputs import shown_by
from harness.scenario.scenario import Scenario
from harness.scenario.waiting import until

# Kodi and Chromium take minutes to start in an emulated machine.
_SECONDS = 600.0
# How long a tap holds the button, so that a program that polls sees it.
_TAP_SECONDS = 1.0
STRONG = (100, 0)
WEAK = (0, 100)
STILL = (0, 0)


async def start_program(
    scenario: Scenario,
    image: str,
    program: str | list[str],
    parameters: Mapping[str, Any] | None = None,
    more_claims: Sequence[str] = (),
    environment: Mapping[str, str] | None = None,
    *,
    large_shm: bool = False,
) -> None:
    """Claim the controller, and start an unprivileged pod with a command or a script of /start."""
    pod = scenario.pod_manifest()
    spec = pod["spec"]
    (container,) = spec["containers"]
    command = ["sh", f"/start/{program}"] if isinstance(program, str) else program
    variables = {"HOME": "/tmp", **(environment or {})}
    container |= {
        "image": image,
        # The pod stays when the program has ended, so that its log is complete.
        "command": ["sh", "-c", '"$@" 2>&1; exec sleep infinity', "sh", *command],
        "env": [{"name": name, "value": value} for name, value in variables.items()],
        "volumeMounts": [{"name": "tmp", "mountPath": "/tmp"}],
    }
    spec["volumes"] = [{"name": "tmp", "emptyDir": {}}]
    if large_shm:
        spec["volumes"].append({"name": "shm", "emptyDir": {"medium": "Memory"}})
        container["volumeMounts"].append({"name": "shm", "mountPath": "/dev/shm"})
    for name in more_claims:
        spec["resourceClaims"].append({"name": name, "resourceClaimName": name})
        container["resources"]["claims"].append({"name": name})
    await scenario.api.create(RESOURCECLAIMS, scenario.claim_manifest(parameters))
    await scenario.api.create(PODS, pod)
    await scenario.wait_until_started("player")


async def wait_for_line(scenario: Scenario, pattern: str, *, while_tapping: bool = False) -> None:
    """Wait until the pod has printed a line that matches the regular expression `pattern`.

    Programs do not say when they begin to read a device, so `while_tapping` taps the controller's
    button repeatedly during the wait.
    """

    async def read_output() -> list[str]:
        if while_tapping:
            for change in (scenario.controller.press, scenario.controller.release):
                await change(scenario.model.button)
                await asyncio.sleep(_TAP_SECONDS)
        return scenario.output()

    def has_line(lines: list[str]) -> bool:
        return any(re.search(pattern, line) for line in lines)

    try:
        await until(repr(pattern), read_output, has_line, logs=scenario.logs, seconds=_SECONDS)
    finally:
        print(*scenario.output(), sep="\n")


def event_nodes(scenario: Scenario) -> set[str]:
    """Return the names of the event nodes of the only prepared claim."""
    (device,) = scenario.cdi_spec()["devices"]
    paths = (node["path"] for node in device["containerEdits"]["deviceNodes"])
    return {path.removeprefix("/dev/input/") for path in paths if "/event" in path}


async def wait_until_shown(scenario: Scenario, **expected: object) -> None:
    """Wait until the gamepad's motors and lights are in the `expected` state.

    The keywords are fields of `harness.bluetooth.controllers.outputs.Shown`.
    """

    async def read_shown() -> dict[str, object]:
        return {name: getattr(shown_by(scenario.controller.outputs), name) for name in expected}

    await until(f"the gamepad shows {expected}", read_shown, expected.__eq__, logs=scenario.logs)


async def feel_rumble(scenario: Scenario) -> None:
    """Press the button twice, and check that first the strong and then the weak motor runs.

    The game `sdl.py` in the pod drives one motor while the button is down.
    """
    for motors in (STRONG, WEAK):
        await scenario.controller.press(scenario.model.button)
        await wait_until_shown(scenario, motors=motors)
        await scenario.controller.release(scenario.model.button)
        await wait_until_shown(scenario, motors=STILL)
