"""Write the CDI record of a claim that takes guests and has a vacant player."""

from __future__ import annotations

from dataclasses import replace
from pathlib import Path

from bluetooth_operator import names
from bluetooth_operator.claims.entry import entry
from bluetooth_operator.claims.guests import GuestOption
from bluetooth_operator.claims.parameters import Parameters
from bluetooth_operator.claims.prepared import PreparedController
from bluezclient import Address
from draplugin import Prepared, Toleration
from draplugin.driver import cdi

from ..values import CLAIM, NODE, PAD
from .gamepad import MIRROR

VACANT = Address("02:5E:11:C0:FF:01")
VACANT_MIRROR = replace(MIRROR, path="/dev/input/event30", minor=94, device="boot/input30")
OPTION = GuestOption(
    "bluetooth-input",
    ('device.attributes["bluetooth.liken.sh"].inputKind == "gamepad"',),
    (Toleration(names.TAINT_DISCONNECTED, "Exists", effect="NoExecute", toleration_seconds=60),),
)


def write(folder: Path) -> None:
    """Write the sample to a folder."""
    parameters = Parameters(order="switchedOn")
    first = PreparedController(CLAIM, PAD, parameters, (), place=0, group="pad/count-1")
    second = replace(first, address=VACANT, place=1)
    claimed = replace(first, guest_options=(OPTION,), vacant=(second,))
    given, annotations = entry(claimed, "gamepad", [MIRROR], {VACANT: [VACANT_MIRROR]})
    prepared = Prepared(
        PAD.dashes, NODE, (first.group,), given.device_nodes, annotations=annotations
    )
    cdi.Store(folder / "cdi-guests", names.CDI_KIND).write(CLAIM, [prepared])
