"""Tells the user which path a program has to open, whenever `use` takes one of its paths away."""

from __future__ import annotations

from collections.abc import Iterator

from ...cluster.kubectl import Object
from ...model.claims.selection import JS0
from ...model.diagnosis.input_reader import is_privileged
from ...model.snapshot import devices_of, options, requests
from ...problem import UNFINISHED, USAGE, Problem

_BY_REQUEST = "/dev/input/by-request"


def notes(before: Object | None, after: Object, *, loses_mount: bool) -> Iterator[str]:
    """Yield the new paths, if a mount or a path of the claim template `before` goes away."""
    new = _paths(after)
    lost = [path for path in _paths(before) if path not in new] if before else []
    if not (loses_mount or lost):
        return
    start = f"It loses {' and '.join(lost)}. If" if lost else "If"
    yield f"{start} the program opens a fixed path, it now has to open {' or '.join(new)}."
    words = [word for block in _parameters(after) for word in block.get("discovery", ())]
    if "joydev" in words and JS0 not in words:
        yield "If it can open only /dev/input/js0, add --js0."


def check_js0(template: Object, container: Object) -> None:
    """Raise Problem if --js0 cannot give a container its gamepads as /dev/input/js0 and so on."""
    if not any(JS0 in block["discovery"] for block in _parameters(template)):
        raise Problem("--js0 needs a gamepad, and works with the presets game and kiosk.", USAGE)
    if is_privileged(container):
        raise Problem(
            f"Its container {container['name']} is privileged, so its /dev/input/js0 belongs to the"
            " node. Remove the privilege, or do without --js0. Nothing was changed.",
            UNFINISHED,
        )


def _paths(template: Object) -> list[str]:
    """Return the first fixed path of each request, as the operator names it."""
    paths = []
    pairs = zip(requests(devices_of(template)), _parameters(template), strict=False)
    for request, parameters in pairs:
        is_numbered = options(request)[0].get("count", 1) > 1
        folder = f"{_BY_REQUEST}/{request['name']}{'-1' if is_numbered else ''}"
        discovery = parameters.get("discovery", ())
        if JS0 in discovery:
            paths.append("/dev/input/js0")
        if "joydev" in discovery:
            paths += (f"{folder}/joystick", f"{folder}/js")
        else:
            paths.append(f"a file in {folder}")
    return list(dict.fromkeys(paths))


def _parameters(template: Object) -> list[Object]:
    blocks = devices_of(template).get("config", ())
    return [block.get("opaque", {}).get("parameters", {}) for block in blocks]
