"""Samples of a claim with discovery, rumble and lights: its CDI file, messages and handover."""

from __future__ import annotations

import os
import socket
from collections.abc import Iterator
from contextlib import chdir
from dataclasses import replace
from pathlib import Path
from tempfile import TemporaryFile
from types import SimpleNamespace
from typing import Any
from unittest import mock

from bluetooth_operator import names
from bluetooth_operator.act.kubelet.udev_file_mounts import deliver
from bluetooth_operator.claims.delivery import delivery
from bluetooth_operator.claims.parameters import Parameters
from bluetooth_operator.claims.prepared import (
    discovery_record,
    place_record,
    prepared_controllers,
    record,
)
from bluetooth_operator.plan.claims.relay_state import desired_state
from bluetooth_operator.plan.controllers.descriptions import input_kind_of
from draplugin import Prepared, cdi
from draplugin.parameters import decode
from uinputrelay import PeripheralState
from uinputrelay import _protocol as protocol
from uinputrelay._engine.kept import KeptMirrors
from uinputrelay._feedback.effects import Effect, Effects
from uinputrelay._feedback.rumble import Rumble
from uinputrelay._handover.store import DescriptorStore
from uinputrelay._model import MirrorId

from ..values import CLAIM, NODE, OPTIONS, PAD, PARAMETERS
from . import gamepad
from .files import write_json

MIRROR = replace(gamepad.MIRROR, frames=4, rumble=True, can_rumble=True, joystick=2)
OBSERVED = replace(gamepad.OBSERVED, peripherals=(PeripheralState(PAD.colons, (MIRROR,)),))
# The effects use the first and the last slot. No two values are equal, so that a test notices a
# reader that confuses them.
EFFECTS = Effects(
    {
        0: Effect(strong=40_000, weak=2000, delay=250, length=500),
        15: Effect(attack_length=10, attack_level=20, fade_length=30, fade_level=40),
    },
    gain=0x8000,
)


def write(folder: Path) -> None:
    """Write the samples to a folder."""
    store = cdi.Store(folder / "cdi-options", names.CDI_KIND)
    with chdir(folder):  # so that the mounts do not name a folder of this machine
        device = _prepared(Path(store.directory.name))
    store.write(CLAIM, [device])
    cdi.Store(folder / "cdi-places", names.CDI_KIND).write(CLAIM, [_with_a_place(folder)])
    prepared = tuple(prepared_controllers(store.claims()))
    desired = desired_state(replace(gamepad.world(), relay=OBSERVED, prepared=prepared))
    (pad,) = desired.peripherals
    # The operator sets this member only for keyboards.
    desired = replace(desired, peripherals=(replace(pad, last_disconnection="12.5"),))
    (folder / "request-options.json").write_bytes(protocol.desired_line(desired))
    (folder / "response-options.json").write_bytes(protocol.observed_line(OBSERVED))
    write_json(folder, "handover-rumble", dict(_handover()))


def _prepared(cdi_folder: Path) -> Prepared:
    parameters = decode(Parameters, {**PARAMETERS, **OPTIONS})
    given = delivery([MIRROR], parameters, input_kind_of(gamepad.world(), PAD), "pad")
    annotations = record(PAD, parameters, [MIRROR]) | discovery_record(given, [MIRROR], "pad")
    return deliver(Prepared(PAD.dashes, NODE, ("pad",), annotations=annotations), given, cdi_folder)


def _with_a_place(folder: Path) -> Prepared:
    """Return a prepared device that takes the first place of a request for several gamepads.

    It is the only gamepad of that request, and its pod uses a user namespace.
    """
    asked = {"discovery": ["names", "joydev"], "order": "connected", "hostUsers": False}
    parameters = decode(Parameters, asked)
    kind = input_kind_of(gamepad.world(), PAD)
    given = delivery([MIRROR], parameters, kind, "pad", "pad-1")
    annotations = record(PAD, parameters, [MIRROR]) | discovery_record(given, [MIRROR], "pad")
    annotations |= place_record(0, "pad-1")
    return deliver(Prepared(PAD.dashes, NODE, ("pad",), annotations=annotations), given, folder)


def _handover() -> Iterator[tuple[str, dict[str, str]]]:
    """Yield each handover packet for a mirror with rumble, with its descriptor's content in hex."""
    mirror_id = MirrorId(PAD.colons, MIRROR.snapshot.fingerprint)
    parent, child = socket.socketpair(socket.AF_UNIX, socket.SOCK_SEQPACKET)
    with parent, child, TemporaryFile() as file:
        mirror: Any = SimpleNamespace(
            device=MIRROR.device, owner=file.fileno(), reader=file.fileno()
        )
        mirrors = KeptMirrors(DescriptorStore(child), "relay")
        with mock.patch.object(Rumble, "_run"):  # the thread needs a uinput device
            rumble = mirrors.keep(mirror, mirror_id, 1, MIRROR.snapshot, rumble=True)
        assert rumble is not None
        rumble._effects = EFFECTS
        rumble._save()
        rumble.stop()
        child.close()
        while (received := socket.recv_fds(parent, 1 << 16, 1))[0]:
            packet = received[0].decode()
            # A packet without a descriptor only removes an earlier descriptor.
            for fd in received[1]:
                yield packet.split()[0], {"packet": packet, "hex": os.pread(fd, 1 << 16, 0).hex()}
                os.close(fd)
