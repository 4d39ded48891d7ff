"""The story of `./dev demo -- --objects`: each Kubernetes object on the way to a button press.

It runs in the virtual machine, and uses no kubectl plugin.
"""

from __future__ import annotations

import json
from collections.abc import Mapping
from typing import Any

from demo.printer import StepPrinter
from harness.scenario.scenario import Scenario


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
