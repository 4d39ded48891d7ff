"""Says who may read a device: only the node, only the pods of one namespace, or any pod.

A device that types letters belongs to the node while its Peripheral has `spec.sharedWithNode`. Any
device belongs to one namespace while its Peripheral has `spec.reservedFor`, and a keyboard also
while the operator has set `status.reservation`. The operator refuses to prepare the device for
other pods. The scheduler knows nothing of that, unless the claim has the selector from
`not_reserved_for_others`. Where the cluster has mutating policies, one adds such a selector to the
claims from templates. Otherwise a pod can be allocated a reserved device, and never starts.
"""

from __future__ import annotations

import json
import re
import shlex

from ..finding import Finding
from ..kinds.metadata import Object
from ..kinds.peripherals import Peripheral
from ..names import GROUP

# The name of the field of a Peripheral, and of the attribute in a ResourceSlice.
RESERVED_FOR = "reservedFor"
# The admission policy that keeps claims from the devices of other namespaces, and its binding.
RESERVATION_POLICY = f"reservations.{GROUP}"
# When the operator's own reservation of a keyboard ends.
UNTIL_LAPSE = "until ten minutes after the pod that has it has ended"
NOT_SHARED: Object = {"sharedWithNode": False}
# The selector of `not_reserved_for_others`, or the selector that the admission policy adds.
_FOR_NAMESPACE = re.compile(
    re.escape(f'device.attributes["{GROUP}"].?{RESERVED_FOR}.orValue(')
    + r'"[-a-z0-9]*"\) (?:in \["", |== )"([-a-z0-9]+)"\]?'
)


def not_reserved_for_others(namespace: str) -> str:
    """Return the CEL selector for the devices that the pods of a namespace may read."""
    return f'device.attributes["{GROUP}"].?{RESERVED_FOR}.orValue("") in ["", "{namespace}"]'


def selected_namespace(selector: str) -> str:
    """Return the namespace for which a generated CEL selector was written, or an empty string."""
    found = _FOR_NAMESPACE.fullmatch(selector)
    return found[1] if found else ""


def reservation_command(device: str, namespace: str) -> str:
    """Return the command that reserves a Peripheral, or that frees it if `namespace` is empty."""
    return _patch_command(device, {RESERVED_FOR: namespace or None})


def kept_by_node(known: Peripheral) -> Finding:
    """Return the problem that no pod gets a device, because it types on the node."""
    text = (
        f"{known} can type letters and is shared with the node, so no pod gets it. This command"
        " gives it to pods, and it then stops working on the node's console:"
    )
    return Finding("problem", text, _patch_command(known.name, NOT_SHARED))


def about_node_keyboard(known: Peripheral) -> str:
    """Return `kept_by_node` as two lines for a terminal."""
    finding = kept_by_node(known)
    return f"{finding.text}\n    {finding.command}"


def _patch_command(device: str, spec: Object) -> str:
    patch = shlex.quote(json.dumps({"spec": spec}, separators=(",", ":")))
    return f"kubectl patch peripheral {device} --type=merge -p {patch}"
