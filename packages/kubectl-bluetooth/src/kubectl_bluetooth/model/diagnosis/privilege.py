"""Explains what can break in a privileged container that has a claim for controllers.

A privileged container gets a copy of each device file that the node has when the container starts.
SDL prefers a gamepad's real hidraw device to the files of the claim. That device disappears when
the gamepad sleeps, and the container never gets its successor. The variable SDL_JOYSTICK_HIDAPI=0
makes SDL ignore all hidraw devices, so `kubectl bluetooth use` sets it in such a container. It also
hides the claim's own hidraw device, so it must not stay once that device is wanted.
"""

from __future__ import annotations

from collections.abc import Iterator

from ..finding import Finding
from ..forecast.matching import can_get
from ..kinds.claims import Devices
from ..kinds.metadata import Object
from ..kinds.pods import Container, PodSpec, in_their_lists
from ..programs.managers import source_of
from ..programs.program import Program, has_discovery
from ..programs.variables import SDL
from ..state.cluster import ClusterState
from .checks import use_again
from .input_reader import doubt
from .mount_collisions import mounts_udev

HIDAPI = SDL.name


def needs_variable(cluster: ClusterState, devices: Devices, container: Container) -> bool:
    """Return whether SDL in a container would prefer the real gamepads to the files of its claim.

    `devices` is the `devices` field of the claim. With `discovery: [hidraw]` the result is false,
    because the variable would hide the claim's hidraw device too.
    """
    if not container.is_privileged or has_discovery(cluster, devices, "hidraw"):
        return False
    gamepads = (found for found in cluster.controllers if "joystick" in found.attributes)
    return has_discovery(cluster, devices, "joydev") or any(
        can_get(cluster, devices, gamepad) for gamepad in gamepads
    )


def warnings(
    cluster: ClusterState, program: Program, spec: PodSpec, container: Container, devices: Devices
) -> Iterator[Finding]:
    """Yield warnings about the privilege of a container with a claim, and about SDL's variable.

    `spec` is the spec of the container's pod, and `devices` is the `devices` field of the claim.
    """
    # A sidecar such as a VPN needs its privilege. `checks` says that its claim should move.
    found = doubt(program, program.model_pod, devices)
    if found is not None and found.holder == container.name:
        return
    yield from _about_sdl(cluster, program, container, devices)
    if not container.is_privileged:
        return
    if mounts_udev(spec, container):
        text = (
            f"Its container {container.name} is privileged and sees the node's udev. So"
            " RetroArch and other programs that ask udev also list the real gamepads, which deliver"
            " no input, and can make one of them player 1. Remove the mount of /run/udev, or in"
            ' RetroArch set input_joypad_driver = "sdl2".'
        )
        yield Finding("warning", text)
    yield _about_access(program, container)


def _about_sdl(
    cluster: ClusterState, program: Program, container: Container, devices: Devices
) -> Iterator[Finding]:
    """Yield a warning if SDL opens the wrong devices, or if its variable is no longer needed."""
    name = container.name
    has_hidraw = has_discovery(cluster, devices, "hidraw")
    is_ours = SDL.container_in(program.item) == name
    if SDL.is_set_in(container) and has_hidraw:
        text = (
            f"Its container {name} sets {HIDAPI}=0, so a game with SDL ignores the hidraw device,"
            " and gets no gyro, touchpad or adaptive triggers. Remove that variable"
        )
        yield _with_patch(program, text, {"name": name, "env": [SDL.removal]})
    elif is_ours and not container.is_privileged:
        text = f"Its container {name} is no longer privileged, so it does not need {HIDAPI}=0."
        yield Finding("warning", f"{text} This removes the variable:", use_again(program))
    elif has_hidraw and container.is_privileged:
        text = (
            f"Its container {name} is privileged, so a game with SDL opens both the real gamepad"
            " and the hidraw device of the claim. Each press then arrives twice, as two players,"
            " until you remove the privilege."
        )
        yield Finding("warning", text)
    elif SDL.name not in container.env and needs_variable(cluster, devices, container):
        text = (
            f"Its container {name} is privileged, so a game with SDL opens the real gamepad instead"
            " of the files of the claim, and loses the gamepad at its first sleep. To prevent that,"
            f" set {HIDAPI}=0"
        )
        if container.env_config_maps:
            yield Finding("warning", f"{text}, unless its ConfigMap sets that variable already.")
        elif program.templates:
            yield Finding("warning", f"{text} with this command:", use_again(program))
        else:
            yield _with_patch(program, text, {"name": name, "env": [SDL.entry]})


def _about_access(program: Program, container: Container) -> Finding:
    """Return the warning that a container is privileged, with the command that ends the privilege.

    The command also removes the variable that `use` has set because of the privilege.
    """
    text = (
        f"Its container {container.name} is privileged, so it can still read every device of the"
        " node. Unless it needs that for something else, such as a GPU, remove privileged: true"
    )
    change: Object = {"name": container.name, "securityContext": {"privileged": None}}
    if SDL.container_in(program.item) != container.name:
        return _with_patch(program, text, change)
    change["env"] = [SDL.removal]
    return _with_patch(program, text, change, metadata={"annotations": {SDL.annotation: None}})


def _with_patch(program: Program, advice: str, change: Object, **more: Object) -> Finding:
    """Return a warning that says where to follow an advice, and has a command if one can do it.

    `advice` lacks its full stop. `change` is the patch for one container, and `more` are further
    members of the patch for the workload.
    """
    source = source_of(program.item) if program.item is not None else ""
    lists = in_their_lists(program.model_pod.spec, [change])
    command = program.workload.patch_command({"spec": lists}, **more)
    if source or not command:
        return Finding("warning", f"{advice} in {source or 'its manifest'}.")
    return Finding("warning", f"{advice} in your manifest, and with this command:", command)
