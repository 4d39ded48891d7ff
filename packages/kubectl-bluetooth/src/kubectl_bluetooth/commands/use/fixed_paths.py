"""Tells the user which path a program has to open, whenever `use` takes one of its paths away."""

from __future__ import annotations

from collections.abc import Iterator

from ...model.claims.selection import JS0
from ...model.kinds.claims import Template
from ...model.kinds.pods import Container
from ...problem import UNFINISHED, USAGE, Problem

_BY_REQUEST = "/dev/input/by-request"


def notes(before: Template | None, after: Template, *, loses_mount: bool) -> Iterator[str]:
    """Yield the new paths, if a mount or a path of the claim template `before` goes away."""
    new = _paths(after)
    lost = [path for path in _paths(before) if path not in new] if before is not None else []
    if not (loses_mount or lost):
        return
    start = f"It loses {' and '.join(lost)}. If" if lost else "If"
    yield f"{start} the program opens a fixed path, it now has to open {' or '.join(new)}."
    words = [word for block in after.devices.config for word in block.discovery]
    if "joydev" in words and JS0 not in words:
        yield "If it can open only /dev/input/js0, add --js0."


def check_js0(template: Template, container: Container) -> None:
    """Raise Problem if --js0 cannot give a container its gamepads as /dev/input/js0 and so on."""
    if not any(JS0 in block.discovery for block in template.devices.config):
        raise Problem("--js0 needs a gamepad, and works with the presets game and kiosk.", USAGE)
    if container.is_privileged:
        raise Problem(
            f"Its container {container.name} is privileged, so its /dev/input/js0 belongs to the"
            " node. Remove the privilege, or do without --js0. Nothing was changed.",
            UNFINISHED,
        )


def _paths(template: Template) -> list[str]:
    """Return the first fixed path of each request, as the operator names it."""
    paths = []
    for request, block in zip(template.devices.requests, template.devices.config, strict=False):
        is_numbered = request.options[0].count != 1
        folder = f"{_BY_REQUEST}/{request.name}{'-1' if is_numbered else ''}"
        if JS0 in block.discovery:
            paths.append("/dev/input/js0")
        if "joydev" in block.discovery:
            paths += (f"{folder}/joystick", f"{folder}/js")
        else:
            paths.append(f"a file in {folder}")
    return list(dict.fromkeys(paths))
