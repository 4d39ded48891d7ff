"""Collects the evidence on which container of a pod reads the input, for `use` and for doctor.

Each sign can mislead: lircd mounts /dev/input, and a video encoder has a GPU. So a container counts
as the reader only if all signs agree on it. Privilege is not a sign, because a VPN has it too.
Neither is kubectl's default container, which only says where `kubectl exec` opens.

The signs depend on the kind of device. A program reads its gamepads itself. But under X11 or
Wayland, the display server reads keyboards, remotes and mice, and often runs in another container.
"""

from __future__ import annotations

import re
from collections.abc import Mapping, Sequence
from typing import NamedTuple

from ..kinds.claims import Devices
from ..kinds.pods import Container, Pod, PodSpec
from ..programs.program import DEFAULT_CONTAINER, Program
from ..workloads import CONTAINER_ANNOTATION, OWN_CLAIM, Workload
from .mount_collisions import mounts_from_node, mounts_input, mounts_udev

# What charts such as app-template call the container of the program itself.
_USUAL_NAMES = ("main", "app")
# A workload is often named after such a helper too, as in "arcade-vpn".
_HELPER = re.compile(
    "vpn|tailscale|gluetun|wireguard|proxy|sidecar|audio|pipewire|vnc|stream|sync|backup"
    "|filebrowser|exporter|metrics"
)
_DISPLAY_SERVER = re.compile("xorg|x11|xserver|wayland|weston|sway|labwc|compositor|\\bcage\\b")
# Device plugins and DRA drivers name a GPU freely, such as nvidia.com/gpu or gpu.intel.com/i915.
_GPU = re.compile(r"gpu|\bdri\b|\brender\b", re.IGNORECASE)


class Signs(NamedTuple):
    """What suggests that a container reads the input, from the strongest sign to the weakest."""

    reaches_input: bool
    is_named_like_reader: bool
    has_gpu: bool


class Doubt(NamedTuple):
    """The container that has the claim of a workload, and one that is at least as likely."""

    holder: str
    likely: str
    # Whether the evidence agrees on `likely`, and the workload is named after it.
    is_certain: bool


def candidates(workload: Workload, spec: PodSpec, devices: Devices) -> dict[str, Signs]:
    """Return the signs of each running container by its name, the most likely reader first.

    `devices` is the `devices` field of the claim, which tells the kind of device.
    """
    names = [found.name for found in spec.running_containers]
    servers = [name for name in names if _DISPLAY_SERVER.search(name)]
    named = _named_like_program(workload, names)
    if servers and _has_no_gamepad(devices):
        named = servers
    mounting = _reaching_input(spec)
    if _has_only_gamepads(devices):
        mounting = [name for name in mounting if name not in servers]
    signs = {
        found.name: Signs(found.name in mounting, found.name in named, _has_gpu(spec, found))
        for found in spec.running_containers
    }
    return dict(sorted(signs.items(), key=lambda entry: _rank(*entry), reverse=True))


def agreed_reader(workload: Workload, spec: PodSpec, devices: Devices) -> str:
    """Return the container on which all evidence agrees, or an empty string if there is none.

    Any container could be a display server. So if the claim can get a keyboard, the reader also has
    to be the only container that mounts input devices.
    """
    signs = candidates(workload, spec, devices)
    agreed = _agreed(signs)
    if len(signs) == 1:
        return agreed
    if _DISPLAY_SERVER.search(agreed) and not _has_no_gamepad(devices):
        return ""
    return agreed if _has_only_gamepads(devices) or _reaching_input(spec) == [agreed] else ""


def _agreed(signs: Mapping[str, Signs]) -> str:
    """Return the only container with every sign that occurs. A GPU does not decide alone."""
    present = Signs(*map(any, zip(*signs.values(), strict=True)))
    if len(signs) > 1 and not (present.reaches_input or present.is_named_like_reader):
        return ""
    agreed = [name for name, found in signs.items() if found == present]
    return agreed[0] if len(agreed) == 1 else ""


def doubt(program: Program, pod: Pod, devices: Devices) -> Doubt | None:
    """Return why the claim of `use` may be in the wrong container of a pod, or None.

    There is no doubt about a container that the user has chosen.
    """
    holders = pod.spec.containers_with(OWN_CLAIM)
    if len(holders) != 1 or _is_chosen_by_user(program, pod, holders[0].name):
        return None
    (holder,) = holders
    signs = candidates(program.workload, pod.spec, devices)
    likely = next((name for name in signs if name != holder.name), "")
    if not likely:
        return None
    own_rank = _rank(holder.name, signs[holder.name])
    other_rank = _rank(likely, signs[likely])
    # A stored workload can have its claim in a container for no other reason than the privilege.
    if other_rank < own_rank or (other_rank == own_rank and not holder.is_privileged):
        return None
    is_agreed = _agreed(signs) == likely
    return Doubt(holder.name, likely, is_agreed and _is_part_of(likely, program.workload.name))


def _is_chosen_by_user(program: Program, pod: Pod, name: str) -> bool:
    if name == program.stated_container:
        return True
    # `use` writes the container annotation even if the user has named no container. Without `use`,
    # only the first container or kubectl's default container can get the claim by default.
    defaults = pod.spec.containers[0].name, pod.annotations.get(DEFAULT_CONTAINER)
    is_default = name in defaults and name != pod.annotations.get(CONTAINER_ANNOTATION)
    return not (program.templates or is_default)


def _has_only_gamepads(devices: Devices) -> bool:
    """Return whether each request has the preset "game", which is the only one with rumble."""
    blocks = devices.config
    return bool(blocks) and all("feedback" in block.parameters for block in blocks)


def _has_no_gamepad(devices: Devices) -> bool:
    """Return whether each request has the preset "kiosk", without the file jsN of a gamepad."""
    words = [block.discovery for block in devices.config]
    return bool(words) and all("udev" in given and "joydev" not in given for given in words)


def _rank(name: str, signs: Signs) -> tuple[bool, ...]:
    return (*signs, not _HELPER.search(name))


def _reaching_input(spec: PodSpec) -> list[str]:
    """Return the names of the containers that mount input devices.

    A privileged container has the node's device files, and needs only udev to find them.
    """
    return [
        found.name
        for found in spec.running_containers
        if mounts_input(spec, found) or (found.is_privileged and mounts_udev(spec, found))
    ]


def _has_gpu(spec: PodSpec, container: Container) -> bool:
    resources = (*container.limits, *container.claims)
    return mounts_from_node(spec, container, "/dev/dri") or any(map(_GPU.search, resources))


def _named_like_program(workload: Workload, names: Sequence[str]) -> list[str]:
    """Return the container names that the workload's name contains, and the usual names.

    Helm puts the name of the release first, so the workload `home-kodi` also matches `kodi`. The
    workload's whole name excludes all others.
    """
    if workload.name in names:
        return [workload.name]
    parts = [name for name in names if _is_part_of(name, workload.name)]
    usual = [name for name in names if name in _USUAL_NAMES]
    return [*(name for name in parts if not _HELPER.search(name)), *usual]


def _is_part_of(name: str, whole: str) -> bool:
    """Return whether a name is one word of `whole`, or several words in a row."""
    return f"-{name}-" in f"-{whole.replace('.', '-')}-"
