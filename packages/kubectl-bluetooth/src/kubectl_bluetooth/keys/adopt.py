"""`kubectl bluetooth adopt`: decide about a key that a node had and the cluster lacked."""

from __future__ import annotations

from ..kubectl import Kubectl, Object
from ..problem import OK, UNFINISHED, USAGE, Problem
from ..shared.objects import name_of, parse_address
from ..terminal import Terminal
from . import stored
from .stored import HELD, RADIO


def adopt(kubectl: Kubectl, terminal: Terminal, device: str, *, discard: bool, yes: bool) -> int:
    """`device` is an address, or the name of a held Secret. Returns the exit status."""
    terminal.wait()
    kubectl = kubectl.without_namespace().with_namespace(stored.operator_namespace(kubectl))
    secrets = stored.read(kubectl, set()).secrets
    held = sorted(name for name in secrets if stored.role(name) == "held")
    meant = name_of(parse_address(device) or device)
    chosen = [name for name in held if meant in (name, stored.address(name))]
    if not chosen:
        listed = ", ".join(sorted(set(map(stored.address, held)))) or "none"
        raise Problem(f"No key of {device} is held. Devices with a held key: {listed}.", USAGE)
    if len(chosen) > 1 and not discard:
        lines = (
            f"  {name}, since {secrets[name]['metadata']['creationTimestamp']}" for name in chosen
        )
        raise Problem("\n".join(["Several keys are held. Give one of these:", *lines]), USAGE)
    address = stored.address(chosen[0])
    bond, present = _as_bond(secrets[chosen[0]]), secrets.get(f"bluetooth-bond-{address}")
    is_replaced = present is not None and not stored.has_same_key(bond, present)
    question = f"Delete the held key of {address}?" if discard else f"Replace the key of {address}?"
    if (discard or is_replaced) and not (
        yes or terminal.confirm(question, f"{question} Add --yes.")
    ):
        terminal.say("Nothing was changed.")
        return UNFINISHED
    if not discard and (present is None or is_replaced):
        stored.put(kubectl, bond, present)
    for name in chosen:
        kubectl.delete("secrets", name)
    done = "is deleted" if discard else "is in use now. Press a button on the device"
    terminal.say(f"The held key of {address} {done}.")
    return OK


def _as_bond(held: Object) -> Object:
    """Encrypted data is bound to the radio and the device, and not to the name of its Secret."""
    bond = stored.portable(held)
    metadata = bond["metadata"]
    metadata["name"] = f"bluetooth-bond-{stored.address(metadata['name'])}"
    metadata["labels"][RADIO] = metadata["labels"].pop(HELD, "")
    return bond
