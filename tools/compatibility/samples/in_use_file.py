"""Samples of the relay's in-use file: the message that announces it, and a CDI file with it."""

from __future__ import annotations

from dataclasses import replace
from pathlib import Path

from bluetooth_operator import names
from bluetooth_operator.act.kubelet.udev_file_mounts import deliver
from bluetooth_operator.claims.delivery import delivery
from bluetooth_operator.claims.in_use_file import in_use_mounts
from bluetooth_operator.claims.parameters import Parameters
from bluetooth_operator.claims.prepared import record
from draplugin import Prepared, cdi
from uinputrelay import _protocol as protocol

from ..values import CLAIM, NODE, PAD
from . import gamepad

OBSERVED = replace(gamepad.OBSERVED, in_use_file="/run/bluetooth.liken.sh/in-use")


def write(folder: Path) -> None:
    """Write the samples to a folder."""
    (folder / "response-in-use.json").write_bytes(protocol.observed_line(OBSERVED))
    annotations = record(PAD, Parameters(), [gamepad.MIRROR])
    device = Prepared(
        PAD.dashes, NODE, ("pad",), mounts=in_use_mounts(OBSERVED), annotations=annotations
    )
    given = delivery([gamepad.MIRROR], Parameters(), "gamepad", "")
    cdi.Store(folder / "cdi-in-use", names.CDI_KIND).write(CLAIM, [deliver(device, given, folder)])
