"""`kubectl bluetooth adopt`: decide about a key that a node had and the cluster lacked."""

from __future__ import annotations

import json

from ..kubectl import Kubectl, Object
from ..problem import OK, UNFINISHED, USAGE, Problem
from ..shared.objects import PERIPHERALS, name_of, parse_address
from ..terminal import Terminal
from . import stored
from .stored import BLOCKED, HELD, IDENTITY, RADIO


def adopt(kubectl: Kubectl, terminal: Terminal, device: str, *, discard: bool, yes: bool) -> int:
    """`device` is an address, or the name of a held Secret. Returns the exit status."""
    terminal.wait()
    kubectl = kubectl.without_namespace().with_namespace(stored.operator_namespace(kubectl))
    cluster = stored.read(kubectl, stored.served_kinds(kubectl) & {PERIPHERALS})
    secrets = cluster.secrets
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
    bond = _as_used(secrets[chosen[0]])
    present = secrets.get(bond["metadata"]["name"])
    is_identity = stored.role(bond["metadata"]["name"]) == "identity"
    key = f"identity key of radio {address}" if is_identity else f"key of {address}"
    is_replaced = present is not None and not stored.has_same_key(bond, present)
    question = f"Delete the held {key}?" if discard else f"Replace the {key}?"
    if (discard or is_replaced) and not (
        yes or terminal.confirm(question, f"{question} Add --yes.")
    ):
        terminal.say("Nothing was changed.")
        return UNFINISHED
    if discard:
        done = "is deleted."
    elif not is_identity and _keep_block(kubectl, bond, present, cluster.peripherals.get(address)):
        bond = stored.annotated(bond, {BLOCKED: "true"})
        done = (
            "is adopted, and the device stays blocked. To use it, run: kubectl bluetooth unblock"
            f" {address}"
        )
    elif is_identity:
        done = "is adopted. The operator restarts bluetoothd to use it, when nobody plays."
    else:
        done = "is in use now. Press a button on the device."
    if not discard and (present is None or is_replaced):
        stored.put(kubectl, bond, present)
    for name in chosen:
        kubectl.delete("secrets", name)
    terminal.say(f"The held {key} {done}")
    return OK


def _keep_block(
    kubectl: Kubectl, bond: Object, present: Object | None, peripheral: Object | None
) -> bool:
    """Block the device if its held key or the cluster says so, and return whether it is blocked.

    A Peripheral overrules the mark of a Secret, and a restore can have lifted its block.
    """
    was_blocked = stored.is_blocked(None, bond)
    is_blocked = stored.is_blocked(peripheral, present)
    if was_blocked and not is_blocked and peripheral is not None:
        name = peripheral["metadata"]["name"]
        patch = json.dumps({"spec": {"trusted": False}})
        kubectl.run("patch", PERIPHERALS, name, "--type=merge", f"--patch={patch}")
    elif (
        was_blocked
        and not is_blocked
        and present is not None
        and stored.has_same_key(bond, present)
    ):
        kubectl.run(
            "annotate", "secret", present["metadata"]["name"], f"{BLOCKED}=true", "--overwrite"
        )
    return was_blocked or is_blocked


def _as_used(held: Object) -> Object:
    """Return the ordinary Secret for a held key, which is a bond or the identity key of a radio.

    Encrypted data is bound to the radio and the device, and not to the name of its Secret.
    """
    secret = stored.portable(held)
    metadata = secret["metadata"]
    metadata["name"] = metadata["name"].partition("-held-")[0]
    label = IDENTITY if stored.role(metadata["name"]) == "identity" else RADIO
    metadata["labels"][label] = metadata["labels"].pop(HELD, "")
    return secret
