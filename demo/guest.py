"""The part of the demo that runs in the virtual machine: runs the scenario and prints each step."""

from __future__ import annotations

import asyncio
import json
import os
import sys
import traceback
from collections.abc import AsyncIterator, Awaitable, Mapping
from contextlib import AsyncExitStack
from functools import partial
from pathlib import Path
from typing import Any

from draplugin.kube import Api

from demo import keys
from demo.printer import END_OF_STORY, StepPrinter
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


async def play(scenario: Scenario, steps: StepPrinter) -> None:
    """Run the scenario: pair, claim, press a button, sleep, reconnect, press again."""
    await _pair(scenario, steps)
    await _publish(scenario, steps)
    await _claim(scenario, steps)
    await _sleep_and_wake(scenario, steps)


async def _pair(scenario: Scenario, steps: StepPrinter) -> None:
    steps.step("The operator creates an Adapter object for the node's Bluetooth radio")
    adapter = await scenario.wait_for_adapter()
    steps.show({"kind": "Adapter", "name": scenario.adapter, "status": _short_status(adapter)})
    steps.step("A user applies a PairingRequest, and the radio listens for controllers")
    request = await scenario.request_pairing()
    steps.show({key: request[key] for key in ("apiVersion", "kind", "spec")})
    description = scenario.model.description
    steps.step(f"The user puts the {description} into pairing mode, and the request lists it")
    request = await scenario.enter_pairing_mode()
    steps.show({"status": {"seen": request["status"]["seen"]}})
    steps.step("Nothing is paired yet. The user approves that address:")
    steps.note(f"kubectl patch pairingrequest pad --type=merge -p '{_approval(scenario)}'")
    await scenario.approve()
    peripheral = await scenario.wait_until_paired()
    steps.note(f"The {description} is paired, and the operator creates a Peripheral object for it:")
    steps.show({"kind": "Peripheral", "name": scenario.name, "status": _short_status(peripheral)})
    secret = await scenario.wait_until_stored()
    sizes = {key: f"{len(value) * 3 // 4} bytes" for key, value in secret["data"].items()}
    steps.step("The operator saves the Bluetooth keys and the list of buttons and axes in a Secret")
    steps.show({"kind": "Secret", "name": secret["metadata"]["name"], "data": sizes})


async def _publish(scenario: Scenario, steps: StepPrinter) -> None:
    steps.step("The controller is now a device in the node's ResourceSlice")
    device = await scenario.wait_until_published()
    steps.show(dict(device))


async def _claim(scenario: Scenario, steps: StepPrinter) -> None:
    steps.step("An unprivileged pod claims the controller")
    steps.show(
        {
            "kind": "ResourceClaim",
            "spec": scenario.claim_manifest({"inputs": [scenario.model.input_class]})["spec"],
        }
    )
    await scenario.start_pod({"inputs": [scenario.model.input_class]})
    steps.note("The pod runs. It gets these device files and no others:")
    steps.show(scenario.cdi_spec()["devices"][0]["containerEdits"]["deviceNodes"])
    for line in scenario.output():
        steps.note(f"pod: {line}")
    steps.step(f"The user presses {scenario.model.button}, and the pod reads it")
    _print_new(await scenario.press(), steps, 2)


async def _sleep_and_wake(scenario: Scenario, steps: StepPrinter) -> None:
    steps.step("The controller turns itself off. The pod keeps running and keeps its device files")
    before = scenario.input_nodes()
    device = await scenario.sleep()
    # bluetoothd keeps the input nodes of a device that announces itself as a keyboard.
    verb = "kept" if scenario.input_nodes() else "removed"
    steps.note(f"The kernel {verb} the controller's real device files: {', '.join(before)}")
    steps.show({"attributes": {"connected": device["attributes"]["connected"]}})
    if "taints" in device:
        steps.show({"taints": device["taints"]})
    else:
        steps.note(
            "The operator also sets a taint, which this version of Kubernetes drops."
            " Kubernetes 1.36 and newer keep it."
        )
    steps.step("The controller reconnects, and the pod reads it through the same device files")
    await scenario.wake()
    steps.note(f"The controller's real device files are now: {', '.join(scenario.input_nodes())}")
    _print_new(await scenario.press(), steps, 2)


def _print_new(lines: list[str], steps: StepPrinter, count: int) -> None:
    # The kernel repeats a key that is held, with the value 2.
    for line in [line for line in lines if not line.endswith(" 2")][-count:]:
        steps.note(f"pod: {line}")


def _approval(scenario: Scenario) -> str:
    return json.dumps({"spec": {"device": scenario.address}})


def _short_status(obj: Mapping[str, Any]) -> dict[str, Any]:
    """Return the status without conditions and generation, to keep the output short."""
    hidden = ("conditions", "observedGeneration")
    return {key: value for key, value in obj["status"].items() if key not in hidden}


async def _start_controller(stack: AsyncExitStack, logs: Path, name: str) -> Controller:
    emulate, _ = CONTROLLERS[name]
    return await stack.enter_async_context(emulate(logs))


async def _read_keys() -> AsyncIterator[str]:
    while key := await asyncio.to_thread(os.read, sys.stdin.fileno(), 1):
        yield key.decode(errors="replace")


async def run(controller: str, namespace: str, begin: str, logs_on_host: str) -> int:
    """Emulate a radio and a controller, run the scenario, and return the exit status.

    After the scenario it operates the controllers with the keys on its standard input, until that ends.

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
                await play(scenario, steps)
                os.write(sys.stdout.fileno(), END_OF_STORY)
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
