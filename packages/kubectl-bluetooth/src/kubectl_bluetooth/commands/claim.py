"""`kubectl bluetooth claim`: prints a claim with the parameters that `use` would give it.

This is for Jobs, DaemonSets and single pods, which `use` cannot change.
"""

from __future__ import annotations

from dataclasses import dataclass, field, replace

from ..cluster import lookup
from ..cluster.claim_output import print_yaml
from ..cluster.kubectl import Kubectl, Object
from ..cluster.workload_lookup import named_controllers
from ..model.claims import hidraw_parameters, printed_claim, single_claim, speakers
from ..model.claims.selection import Selection
from ..model.claims.template import devices_for
from ..model.devices.ownership import about_node_keyboard
from ..problem import OK, USAGE, Problem
from ..terminal import Terminal
from ..terminal.output import write


@dataclass(frozen=True)
class Options:
    """The command line options of `kubectl bluetooth claim`."""

    selection: Selection
    # The claim parameters that extend or replace those of the selection.
    parameters: Object = field(default_factory=dict)
    name: str = ""
    template: bool = False
    output: str = ""


def print_claim(kubectl: Kubectl, terminal: Terminal, options: Options) -> int:
    """Print a ResourceClaim or a ResourceClaimTemplate, and return the exit status."""
    selection = options.selection
    if not (selection.named or selection.preset or selection.players):
        raise Problem("Name a device, or add --preset or --players for any that fits.", USAGE)
    if hidraw_parameters.asks_for_hidraw(options.parameters):
        terminal.say("\n".join(hidraw_parameters.WARNINGS))
        selection = replace(selection, hidraw=True)
    terminal.wait()
    if selection.preset or selection.players:
        selection, controllers = named_controllers(kubectl, selection)
        devices = devices_for(selection, controllers)
        name = devices["requests"][0]["name"]
    else:
        devices, name = _for_device(kubectl, terminal, selection)
    devices = printed_claim.with_parameters(devices, options.parameters)
    name = options.name or name
    manifest = single_claim.with_devices(devices, name, options.template, kubectl.namespace)
    if options.output in ("", "yaml"):
        print_yaml(kubectl, terminal, manifest)
    else:
        terminal.ready()
        write(manifest, options.output)
    return OK


def _for_device(kubectl: Kubectl, terminal: Terminal, selection: Selection) -> tuple[Object, str]:
    """Return the `devices` field and the default name of the claim for the one named device."""
    found = lookup.find(kubectl, selection.named[0])
    if is_speaker := lookup.is_speaker(kubectl, found):
        terminal.say(speakers.ADVICE)
    elif not found.has_input:
        terminal.say(single_claim.NO_INPUT)
    elif found.belongs_to_node:
        terminal.say(about_node_keyboard(found))
    devices = printed_claim.for_device(found, selection, is_speaker=is_speaker)
    return devices, single_claim.request_name(found)
