"""`kubectl bluetooth list` and `watch`: the paired devices, and the pods that use them."""

from __future__ import annotations

import sys
import time
from collections.abc import Iterable, Iterator, Mapping, Sequence
from dataclasses import dataclass
from typing import TYPE_CHECKING, NamedTuple

from ..kubectl import Event, Kubectl, KubectlError
from ..problem import OK
from ..shared.objects import (
    PERIPHERALS,
    Peripheral,
    words,
)
from ..terminal import Terminal
from ..terminal.output import write

if TYPE_CHECKING:
    from rich.console import Console, ConsoleOptions, RenderResult

QUIET = 0.3  # seconds without a change after which `watch` shows the last ones
Users = Mapping[str, str]  # a claim as namespace/name -> the pods that use it


class Row(NamedTuple):
    """What the table shows of a paired device."""

    name: str
    address: str
    state: str
    battery: str
    used_by: str


def list_peripherals(kubectl: Kubectl, terminal: Terminal, output: str) -> int:
    """Print the paired devices. Returns the exit status."""
    terminal.wait()
    found = kubectl.get(PERIPHERALS)
    peripherals = [Peripheral.parse(item) for item in found["items"]]
    if output and output != "wide":
        terminal.ready()
        write(found, output)
    elif peripherals:
        places = {it.address: (it.node, it.radio) for it in peripherals} if output else None
        terminal.result(PeripheralTable(rows(peripherals, users(kubectl, peripherals)), places))
        for line in problems(peripherals):
            terminal.say(f"\n{line}")
    else:
        terminal.say('No device is paired. To pair one, run "kubectl bluetooth pair".')
    return OK


def watch_peripherals(kubectl: Kubectl, terminal: Terminal, output: str) -> int:
    """Show the paired devices until Ctrl-C: as a changing table, or as a line for each change."""
    terminal.wait()
    if output:
        _print_objects(kubectl, terminal, output)
    elif terminal.interactive and sys.stdout.isatty():
        with terminal.live():
            terminal.show("No device is paired.")
            for current in snapshots(kubectl):
                terminal.show(PeripheralTable(current))
    else:
        printed: Sequence[Row] = ()
        for current in snapshots(kubectl):
            terminal.ready()
            for row in current:
                if row not in printed:
                    print(time.strftime("%H:%M:%S"), *row, sep="  ", flush=True)
            printed = current
    return OK


def _print_objects(kubectl: Kubectl, terminal: Terminal, output: str) -> None:
    for event in kubectl.watch(PERIPHERALS, tick=QUIET):
        if event is not None and event.object:
            terminal.ready()
            write(event.object, output)
            sys.stdout.flush()


def snapshots(kubectl: Kubectl) -> Iterator[Sequence[Row]]:
    """Yield the rows of the table after each change, or after several that belong together."""
    known: dict[str, Peripheral] = {}
    changed = False
    for event in kubectl.watch(PERIPHERALS, tick=QUIET):
        if event is not None:
            known = after(known, event)
            changed = event.type != "RESTARTED"  # the devices follow
        elif changed:
            changed = False
            yield rows(known.values(), users(kubectl, known.values()))


def after(known: Mapping[str, Peripheral], event: Event) -> dict[str, Peripheral]:
    """Return the paired devices by name after a change."""
    if event.type == "RESTARTED":
        return {}
    changed = Peripheral.parse(event.object)
    others = {name: peripheral for name, peripheral in known.items() if name != changed.name}
    return others if event.type == "DELETED" else {**others, changed.name: changed}


def rows(peripherals: Iterable[Peripheral], pods: Users) -> list[Row]:
    """Return the rows of the table, sorted by the name of the device."""
    return sorted(
        Row(
            peripheral.label,
            peripheral.address,
            state(peripheral),
            "-" if peripheral.battery is None else f"{peripheral.battery} %",
            ", ".join(pods.get(claim, f"claim {claim}") for claim in peripheral.claims) or "-",
        )
        for peripheral in peripherals
    )


def state(peripheral: Peripheral) -> str:
    """Return the reason why no pod can claim the device, or else the state of its connection."""
    is_ready = peripheral.ready.status == "True"
    shown = peripheral.connected if is_ready else peripheral.ready
    return words(shown.reason) or "unknown"


def problems(peripherals: Iterable[Peripheral]) -> Iterator[str]:
    """Yield the message of each device that no pod can claim."""
    for peripheral in peripherals:
        if peripheral.ready.status != "True" and peripheral.ready.message:
            yield f"{peripheral.label} ({peripheral.address}): {peripheral.ready.message}"


@dataclass(frozen=True)
class PeripheralTable:
    """The table for `list` and `watch`."""

    rows: Sequence[Row]
    places: Mapping[str, tuple[str, str]] | None = None  # node and radio by address, for -o wide

    def __rich_console__(self, _: Console, options: ConsoleOptions) -> RenderResult:
        """Draw the table for this width."""
        from ..terminal.tables import device_table

        titles = ("NAME", "ADDRESS", "STATE", "BATTERY", "USED BY")
        if self.places is None:
            yield device_table(options.max_width, titles, self.rows)
            return
        wide = [(*row, *self.places[row.address]) for row in self.rows]
        yield device_table(options.max_width, (*titles, "NODE", "RADIO"), wide)


def users(kubectl: Kubectl, peripherals: Iterable[Peripheral]) -> Users:
    """Return the pods of each claim, or nothing if the user may not list claims."""
    if not any(peripheral.claims for peripheral in peripherals):
        return {}
    try:
        claims = kubectl.items("resourceclaims.resource.k8s.io", "--all-namespaces")
    except KubectlError:
        return {}
    found: dict[str, str] = {}
    for claim in claims:
        namespace, name = claim["metadata"]["namespace"], claim["metadata"]["name"]
        consumers = claim.get("status", {}).get("reservedFor", [])
        if pods := ", ".join(f"{namespace}/{consumer['name']}" for consumer in consumers):
            found[f"{namespace}/{name}"] = pods
    return found
