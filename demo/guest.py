"""The part of the demo that runs in the virtual machine: the emulated radio and controllers."""

from __future__ import annotations

import asyncio
import os
import sys
import traceback
from collections.abc import AsyncIterator, Awaitable, Callable, Mapping
from contextlib import AsyncExitStack
from functools import partial
from pathlib import Path

from draplugin.kube import PODS, Api

from demo import keys, objects
from demo.cues import DONE, Cue
from demo.printer import StepPrinter
from harness.bluetooth.controllers import Controller, DualSense, Remote, forkserver
from harness.bluetooth.radio import VirtualRadios
from harness.cluster.node.runner import NAME, Folders
from harness.scenario.installation import Installation
from harness.scenario.scenario import DUALSENSE, REMOTE, ControllerModel, Scenario
from harness.waiting import StateTimeoutError

CONTROLLERS: Mapping[str, tuple[type[DualSense | Remote], ControllerModel]] = {
    "dualsense": (DualSense, DUALSENSE),
    "remote": (Remote, REMOTE),
}


async def _follow_cues(scenario: Scenario, steps: StepPrinter) -> None:
    """Take each step that the host asks for, until it ends the story."""
    actions: Mapping[Cue, Callable[[], Awaitable[object]]] = {
        Cue.WAIT_FOR_RADIO: scenario.wait_for_adapter,
        Cue.ENTER_PAIRING_MODE: scenario.controller.advertise,
        Cue.WAIT_FOR_DEVICE: scenario.wait_until_published,
        Cue.WAIT_FOR_GAME: partial(_wait_for_game, scenario),
        Cue.PRESS: scenario.press,
        Cue.SLEEP: scenario.sleep,
        Cue.WAKE: scenario.wake,
        Cue.SHOW_OBJECTS: partial(objects.play, scenario, steps),
    }
    async for key in _read_keys():
        cue = Cue(key.encode())
        if cue is Cue.END_STORY:
            return
        await actions[cue]()
        os.write(sys.stdout.fileno(), DONE)


async def _wait_for_game(scenario: Scenario) -> None:
    """Wait until the pod that `kubectl bluetooth use` has started reads the controller."""
    pods = await scenario.api.list(PODS, scenario.namespace)
    (pod,) = (pod for pod in pods if pod["spec"].get("resourceClaims"))
    await scenario.follow_pod(pod["metadata"]["name"])


async def _start_controller(stack: AsyncExitStack, logs: Path, name: str) -> Controller:
    emulate, _ = CONTROLLERS[name]
    return await stack.enter_async_context(emulate(logs))


async def _read_keys() -> AsyncIterator[str]:
    while key := await asyncio.to_thread(os.read, sys.stdin.fileno(), 1):
        yield key.decode(errors="replace")


async def run(controller: str, namespace: str, begin: str, logs_on_host: str) -> int:
    """Emulate a radio and a controller, follow the host's cues, and return the exit status.

    After the story it operates the controllers with the keys on its standard input, until that ends.

    `begin` is the start of the demo, see `StepPrinter`. `logs_on_host` is the path on the host under
    which the logs of this machine appear.
    """
    steps = StepPrinter(float(begin))
    logs = Path(os.environ["LAB_RESULTS"])
    emulate, model = CONTROLLERS[controller]
    kubeconfig = Folders.from_environment().credentials / "admin.kubeconfig"
    forkserver.start()  # needs seconds to load its modules
    with VirtualRadios(logs):
        async with (
            await Api.connect(kubeconfig, manager="demo") as api,
            AsyncExitStack() as stack,
        ):
            emulated = await stack.enter_async_context(emulate(logs))
            product = Installation(api, NAME, logs)
            scenario = Scenario(api, product, emulated, model, namespace)
            try:
                await _follow_cues(scenario, steps)
                start = partial(_start_controller, stack, logs)
                await keys.Controls(controller, emulated, start).follow(_read_keys())
            except StateTimeoutError as error:
                print(f"\nFAILED\n{error}".replace(str(logs), logs_on_host))
                return 1
            finally:
                product.save_logs()
    return 0


async def _exit_at_an_error(work: Awaitable[int]) -> int:
    """Return the result of `work`. If it raises, print the traceback and exit at once."""
    try:
        return await work
    except Exception:
        traceback.print_exc()
        # asyncio.run and the interpreter would wait for all threads, even for one that reads a key.
        os._exit(1)


if __name__ == "__main__":
    sys.exit(asyncio.run(_exit_at_an_error(run(*sys.argv[1:]))))
