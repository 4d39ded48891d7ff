"""Generate docs/reference/controllers.md from the emulated models: `nox -s reference`."""

from __future__ import annotations

from pathlib import Path

from harness.bluetooth.controllers.models import MODELS, Model

PAGE = Path(__file__).parents[3] / "docs/reference/controllers.md"
_TEXT = """\
<!-- Generated from harness/bluetooth/controllers/models.py: ./dev nox -s reference -->

# Controllers

This page lists the controller models that the tests emulate, how to pair each of them, and what
does not work. The advice in the table comes from drivers, manuals and reports of owners.

The column "Bluetooth" says whether a model uses classic Bluetooth or Bluetooth Low Energy (LE). The
driver is the kernel module that the node uses for the model.

| model | Bluetooth | driver | device files in the pod | how to pair it, and what to know |
|---|---|---|---|---|
{rows}

Other devices that use Bluetooth's standard profile for input devices (HID) should work like these.

## What does not work

* **The motors in a gamepad's triggers, and its speaker.**
  [Rumble and player lights](../how-to/programs.md) do work if the claim asks for them, and so do
  the [adaptive triggers](../how-to/whole-controller.md) of a DualSense.
* **The Steam Controller as a gamepad.** Over Bluetooth it is a keyboard and a mouse. Its gamepad
  mode needs a `hidraw` device, which pods get only for a DualSense or DualShock 4.
* **The DualShock 3**, because it can only be paired by cable.
* **Xbox controllers without Bluetooth**, which use Microsoft's own wireless protocol.

## How the models are tested

Each emulated controller has the vendor and product IDs, the buttons and the axes of its model. It
talks to the real bluetoothd and the real kernel driver over a virtual radio. The way in which it
pairs and sleeps comes from the same sources as the advice above.

A test pairs each model and gives it to a pod. It checks that every button and axis sends the same
events through the pod's device file as through the controller's real device file. Then it lets the
controller sleep and wake, restarts the operator, pairs the controller again, and unpairs it. The
tests use Linux 7.2. The keyboard and the Xbox Series X|S are also tested on Linux 5.10.

The virtual radio cannot lose packets, share its time with scans or Wi-Fi, or recognise its own
private address. Nor can it switch roles or enter the power-saving sniff mode, as real Xbox and
Switch controllers do just after they connect.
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
