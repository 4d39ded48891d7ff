"""Shortens the findings of `doctor` to what a person has to read."""

from __future__ import annotations

from collections import Counter
from collections.abc import Sequence
from dataclasses import replace

from ...model.finding import Finding, Unchecked
from ...model.kinds.peripherals import Peripheral


def summary(
    findings: Sequence[Finding], always: Sequence[Finding], peripherals: Sequence[Peripheral]
) -> tuple[list[Finding], str]:
    """Return the findings to show on a terminal, and a sentence that counts the others.

    The problems and warnings are shown, and the findings in `always`, which are about devices and
    programs. The problems come last, where the user looks first.
    """
    shown = [
        finding
        for finding in findings
        if finding.status in ("problem", "warning")
        or (finding in always and finding.status == "ok")
    ]
    hidden = Counter(finding.status for finding in findings if finding not in shown)
    named = [_with_name(finding, peripherals) for finding in shown]
    # The finding of a workload can repeat the problem of its controller.
    once = [
        finding
        for finding in named
        if not any(other.text.endswith(f" {finding.text}") for other in named)
    ]
    order = ("ok", "warning", "problem")
    text = f"{hidden['ok']} other checks have passed"
    if unknown := hidden["not visible here"]:
        text += f", and {unknown} could not be made from here"
    if topics := [finding.topic for finding in findings if isinstance(finding, Unchecked)]:
        text += f". These could not run: {', '.join(topics)}"
    return sorted(
        once, key=lambda finding: order.index(finding.status)
    ), f"{text}. --all shows them."


def _with_name(finding: Finding, peripherals: Sequence[Peripheral]) -> Finding:
    """Return a finding about a Peripheral with the name of the device instead of the object's."""
    for known in peripherals:
        if finding.text.startswith(prefix := f"peripheral {known.name}"):
            return replace(finding, text=f"{known}{finding.text.removeprefix(prefix)}")
    return finding
