"""`kubectl bluetooth claim DEVICE`: print a ResourceClaim or its template for one paired device."""

from __future__ import annotations

from collections.abc import Mapping

from ...cluster import lookup
from ...cluster.claim_output import print_yaml
from ...cluster.kubectl import Kubectl
from ...model.claims import speakers
from ...model.claims.single_claim import DEVICE_CLASS, NO_INPUT, claim, first_request
from ...model.ownership import about_node_keyboard
from ...problem import OK
from ...terminal import Terminal
from ...terminal.output import write


def print_claim(
    kubectl: Kubectl,
    terminal: Terminal,
    device: str,
    name: str,
    template: bool,
    output: str,
    more: Mapping[str, object] | None = None,
    class_name: str = DEVICE_CLASS,
) -> int:
    """Print a ResourceClaim or a ResourceClaimTemplate for a paired device.

    `device` is an address or a name, and `name` is the name of the claim. `output` is the format,
    by default YAML. `more` contains further parameters of the claim, and `class_name` names its
    DeviceClass. Returns the exit status.
    """
    terminal.wait()
    found = lookup.find(kubectl, device)
    if is_speaker := lookup.is_speaker(kubectl, found):
        terminal.say(speakers.ADVICE)
    elif not found.has_input:
        terminal.say(NO_INPUT)
    elif found.belongs_to_node:
        terminal.say(about_node_keyboard(found))
    manifest = claim(found, name, template, kubectl.namespace, more, is_speaker)
    if class_name != DEVICE_CLASS:
        first_request(manifest)["exactly"]["deviceClassName"] = class_name
    if output and output != "yaml":
        terminal.ready()
        write(manifest, output)
        return OK
    print_yaml(kubectl, terminal, manifest)
    return OK
