"""The ResourceClaimTemplate for what a user has asked of `kubectl bluetooth use`."""

from __future__ import annotations

import json
import re
from collections.abc import Iterator, Sequence
from dataclasses import dataclass

from ..devices.claims import API_VERSION, DEVICE_CLASS, TOLERATES_SLEEP, request_name
from ..kubectl import Object
from ..shared.diagnosis.cluster import MAX_NAME, Cluster, Workload, digest
from ..shared.diagnosis.wants import ATTRIBUTES, GAMEPAD, REMOTE
from ..shared.objects import GROUP, Peripheral
from ..shared.workloads import LABEL

PRESETS: dict[str, Object] = {
    "game": {
        # Some gamepads send buttons as keys, on a second input node. Such a node would get the
        # wake press that is meant for remotes.
        "inputs": ["joystick", "key", "keyboard"],
        "wakePress": False,
        "discovery": ["udev", "names", "joydev"],
        "feedback": ["rumble"],
    },
    "kiosk": {"discovery": ["udev", "names"]},
    "reader": {"discovery": ["names"]},
}
_LIGHTS = 4  # the most that a gamepad shows


@dataclass(frozen=True)
class Requirements:
    """`named` are controllers, each with whether the user gave its name and not its address.

    With `by_pairing`, several gamepads are numbered by their first pairing.
    """

    named: Sequence[tuple[Peripheral, bool]] = ()
    players: int = 0
    preset: str = ""
    device_class: str = DEVICE_CLASS
    host_users: bool = True
    wake_press: bool = True
    by_pairing: bool = False


def knows_order_paired(cluster: Cluster) -> bool:
    """Return whether every operator accepts `order: paired`, which came together with inputKind."""
    known = [
        "inputKind" in controller.attributes
        for controller in cluster.controllers
        if controller.attributes.keys() & {"joystick", "key", "inputKind"}
    ]
    return bool(known) and all(known)


def devices_for(requirements: Requirements) -> Object:
    """Return the member `devices` of the claim."""
    parts = list(_parts(requirements))
    switches = {"hostUsers": requirements.host_users, "wakePress": requirements.wake_press}
    more = {name: False for name, is_on in switches.items() if not is_on}
    config = [
        {"requests": [request["name"]], "opaque": {"driver": GROUP, "parameters": given | more}}
        for request, given in parts
    ]
    return {"requests": [request for request, _ in parts], "config": config}


def template(workload: Workload, requirements: Requirements) -> Object:
    """Return the template. It cannot be changed, so its name has a hash of its content."""
    spec = {"spec": {"devices": devices_for(requirements)}}
    name = _prefix(workload) + digest([workload.kind, workload.name, spec])
    metadata = {"name": name, "namespace": workload.namespace, "labels": {LABEL: workload.label}}
    kind = {"apiVersion": API_VERSION, "kind": "ResourceClaimTemplate"}
    return {**kind, "metadata": metadata, "spec": spec}


def is_made_for(workload: Workload, name: str) -> bool:
    """Whether `template` gives such names."""
    return re.fullmatch(f"{re.escape(_prefix(workload))}[0-9a-f]{{8}}", name) is not None


def _prefix(workload: Workload) -> str:
    return f"{workload.name[:200].rstrip('.-')}-"


def _parts(requirements: Requirements) -> Iterator[tuple[Object, Object]]:
    """Yield each request with its parameters."""
    player = 0
    taken = {"pad", *(f"pad-{n}" for n in range(1, 9))} if requirements.players else set()
    for known, by_name in requirements.named:
        name = request_name(known)
        name = f"controller-{known.name}" if name in taken else name
        taken.add(name)
        is_player = known.is_gamepad and requirements.preset in ("", "game")
        preset = "game" if is_player else "reader" if requirements.preset == "reader" else "kiosk"
        parameters = _parameters(preset, player)
        if "keyboard" in known.inputs and not known.input_kind:
            # With an operator of 0.3.0 it can be a keyboard with axes, which needs all its events.
            parameters.pop("inputs", None)
        yield _one(requirements, name, _selector(known, by_name)), parameters
        player += is_player
    if not requirements.named and requirements.preset == "kiosk":
        yield _one(requirements, "remote", REMOTE), PRESETS["kiosk"]
    if requirements.players or not (
        requirements.named or requirements.preset in ("kiosk", "reader")
    ):
        preset = "reader" if requirements.preset == "reader" else "game"
        order = "paired" if requirements.by_pairing and requirements.players > 1 else "connected"
        yield _gamepads(requirements), _parameters(preset, player) | {"order": order}
    elif not requirements.named and requirements.preset == "reader":
        yield _one(requirements, "controller"), PRESETS["reader"]


def _parameters(preset: str, earlier_players: int) -> Object:
    numbered = {"lights": {"player": earlier_players % _LIGHTS + 1}, "order": "connected"}
    return PRESETS[preset] | (numbered if preset == "game" else {})


def _selector(known: Peripheral, by_name: bool) -> str:
    """By a name that the user has given, a new controller can take the place of a broken one."""
    if by_name and known.alias and len(known.alias.encode()) <= MAX_NAME:
        name = json.dumps(known.alias, ensure_ascii=False)
        return f"has({ATTRIBUTES}.name) && {ATTRIBUTES}.name == {name}"
    return f'{ATTRIBUTES}.address == "{known.address}"'


def _option(requirements: Requirements, *expressions: str) -> Object:
    selectors = {"selectors": [{"cel": {"expression": text}} for text in expressions]}
    option = {"deviceClassName": requirements.device_class, **(selectors if expressions else {})}
    return {**option, "tolerations": [TOLERATES_SLEEP]}


def _one(requirements: Requirements, name: str, *expressions: str) -> Object:
    return {"name": name, "exactly": _option(requirements, *expressions)}


def _gamepads(requirements: Requirements) -> Object:
    """The scheduler prefers the node that has an earlier alternative, since Kubernetes 1.35."""
    if requirements.players <= 1:
        connected = {
            "name": "connected",
            **_option(requirements, GAMEPAD, f"{ATTRIBUTES}.connected"),
        }
        return {
            "name": "pad",
            "firstAvailable": [connected, {"name": "any", **_option(requirements, GAMEPAD)}],
        }
    counts = range(requirements.players, 0, -1)
    alternatives = [
        {"name": f"count-{n}", "count": n, **_option(requirements, GAMEPAD)} for n in counts
    ]
    return {"name": "pad", "firstAvailable": alternatives}
