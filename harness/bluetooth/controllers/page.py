"""Generate docs/reference/controllers.md from the emulated models: `nox -s reference`."""

from __future__ import annotations

from pathlib import Path

from harness.bluetooth.controllers.models import MODELS, Model

PAGE = Path(__file__).parents[3] / "docs/reference/controllers.md"
_TEXT = """\
<!-- Generated from harness/bluetooth/controllers/models.py: ./dev nox -s reference -->

# Controllers

**All of these were emulated. No real controller or radio has been tested.** Each emulation has the ids and the controls of its model,
and talks to the real bluetoothd and the real driver of the kernel over a virtual radio. How a model pairs and sleeps, and the advice
below, come from drivers, manuals and reports of owners.

A test pairs each model and claims it, and compares every button and axis in the pod with the kernel's own device. Then the model sleeps
and wakes, outlasts a restart of the operator, is paired again, and is unpaired. The tests use Linux 7.2; the keyboard and the Xbox
Series X|S also run on Linux 5.10.

| model | Bluetooth | driver | devices in the pod | what you have to know |
|---|---|---|---|---|
{rows}

Other devices that use the HID profile should work like these.

## What does not work

* **Trigger motors and speakers.** [Rumble and player lights](../how-to/programs.md) work if the claim asks for them, and so do the [adaptive triggers](../how-to/whole-controller.md) of a DualSense.
* **Steam Controller.** Over Bluetooth it is a keyboard and a mouse. Its gamepad mode needs `hidraw`, which pods get only for a DualSense or DualShock 4.
* **DualShock 3.** It pairs only by cable.
* **Xbox controllers without Bluetooth**, which use Microsoft's own radio.
"""


def page() -> str:
    """Return the Markdown text of docs/reference/controllers.md."""
    return _TEXT.format(rows="\n".join(map(_row, MODELS.values())))


def _row(model: Model) -> str:
    cells = (
        model.title.replace("|", r"\|"),
        "LE" if model.is_le else "classic",
        f"`hid-{model.driver.removeprefix('hid-')}`",
        str(model.mirrors or model.input_nodes),
        model.advice,
    )
    return f"| {' | '.join(cells)} |"


if __name__ == "__main__":
    PAGE.write_text(page())
