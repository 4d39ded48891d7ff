"""`kubectl bluetooth import`: take over the pairings of a computer's own bluetoothd."""

from __future__ import annotations

import re
from collections.abc import Sequence
from dataclasses import dataclass
from pathlib import Path

from ...cluster.kubectl import Kubectl
from ...model.names import address_of, name_of
from ...problem import OK, UNFINISHED, USAGE, Problem
from ...terminal import Terminal
from . import bluez_folder, import_plan
from .bluez_folder import CONFIG, FOLDER, Bond
from .import_keyboard_sharing import devices_to_share
from .restore_plan import Restore
from .target import Target


@dataclass(frozen=True)
class Options:
    """The command-line options of `kubectl bluetooth import`."""

    # bluetoothd's folder, or a copy of it.
    folder: Path = FOLDER
    # The main.conf that belongs to the folder.
    config: Path | None = None
    # The address of the only radio whose bonds are imported.
    adapter: str = ""
    # The addresses of the devices to import. If it is empty, all devices are offered.
    chosen: Sequence[str] = ()
    # The addresses of the devices that keep working on the node, or the word "none".
    share: Sequence[str] = ()
    dry_run: bool = False
    yes: bool = False


def import_bonds(kubectl: Kubectl, terminal: Terminal, options: Options) -> int:
    """Copy the bonds in bluetoothd's folder into the cluster. Return the exit status.

    On a terminal, the user chooses the devices and confirms the plan, unless the options already
    answer these questions.
    """
    terminal.wait()
    folder = bluez_folder.read(options.folder)
    privacy = _privacy(options)
    target = Target.read(kubectl)
    # The folder of an old computer also contains the bonds of radios that were unplugged long ago.
    present = bluez_folder.plugged_in() if options.folder == FOLDER else set()
    radios = {name_of(options.adapter)} if options.adapter else present
    bonds, skipped = import_plan.offered(folder.bonds, target.objects, radios)
    for sentence in (*folder.skipped, *skipped):
        terminal.result(sentence)
    named = {name_of(address) for address in (*options.chosen, *options.share)} - {"none"}
    if unknown := ", ".join(sorted(named - {bond.device for bond in folder.bonds})):
        raise Problem(f"{options.folder} has no key of {unknown}.", USAGE)
    if options.chosen:
        bonds = [bond for bond in bonds if bond.device in map(name_of, options.chosen)]
    if not folder.radios:
        terminal.say(
            f"Nothing was found in {options.folder}: it has no folder of a radio. Such a folder"
            f" has the radio's address as its name, and is usually in {FOLDER}."
        )
        return UNFINISHED
    if not bonds:
        terminal.say(f"Nothing was changed, because {options.folder} has nothing left to import.")
        return OK
    _list(terminal, bonds)
    asks = terminal.interactive and not (options.yes or options.dry_run)
    if asks and not options.chosen and not (bonds := _choose(terminal, bonds)):
        terminal.say("Nothing was changed.")
        return UNFINISHED
    shared = devices_to_share(terminal, bonds, options.share, asks)
    new, notes = import_plan.objects(
        bonds, shared, folder.identities, privacy, target.objects, present
    )
    plan = [*Restore(new, target.objects, target.has_crds, is_import=True).plan(), *notes]
    return target.write(terminal, plan, "Import", dry_run=options.dry_run, yes=options.yes)


def _privacy(options: Options) -> str | None:
    """Return the privacy setting in main.conf: empty if it is off, None without such a file.

    This computer's main.conf is used by default only for this computer's own folder.
    """
    config = options.config or (CONFIG if options.folder == FOLDER and CONFIG.exists() else None)
    try:
        return bluez_folder.privacy(config) if config else None
    except OSError as error:
        raise Problem(f"{config} cannot be read: {error.strerror}.", USAGE) from None


def _list(terminal: Terminal, bonds: Sequence[Bond]) -> None:
    """Print the bonds as a numbered table."""
    from ...terminal.tables import device_table

    rows = [
        (
            str(number),
            bond.alias or bond.name or "-",
            address_of(bond.device),
            ", ".join(filter(None, (bond.kind, "blocked" if bond.is_blocked else ""))) or "-",
        )
        for number, bond in enumerate(bonds, 1)
    ]
    terminal.result(device_table(terminal.width, ("", "NAME", "ADDRESS", "KIND"), rows))


def _choose(terminal: Terminal, bonds: Sequence[Bond]) -> list[Bond]:
    """Ask the user for the numbers of the bonds to import, and return these bonds."""
    by_number = {str(number): bond for number, bond in enumerate(bonds, 1)}
    while True:
        answer = terminal.ask("Import which? Type numbers or none, or Enter for all:").lower()
        words = set(re.findall(r"[^\s,]+", answer))
        if answer in ("", "all"):
            return list(bonds)
        if answer in ("n", "no", "none") or words <= by_number.keys():
            return [bond for number, bond in by_number.items() if number in words]
        terminal.say(f"The numbers are 1 to {len(bonds)}.")
