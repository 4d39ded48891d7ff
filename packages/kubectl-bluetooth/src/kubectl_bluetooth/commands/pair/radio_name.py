"""Offers to rename the radio before a controller of the Nintendo Switch is paired with it."""

from __future__ import annotations

import json
import shlex
import time

from ...cluster.kubectl import Kubectl, KubectlError
from ...model import nintendo
from ...model.objects import ADAPTERS, Adapter
from ...terminal import Terminal

_TICK = 0.2  # seconds
_RENAMED_WITHIN = 15.0  # seconds


def offer(kubectl: Kubectl, terminal: Terminal, radio: str, device_name: str) -> None:
    """Rename the radio if the device needs that and the user agrees, or say who can rename it.

    Call this within `terminal.live()`. The pairing can go on whatever the result is. If the radio
    then still lacks the name, the operator says so in the last message of the PairingRequest.
    """
    if device_name not in nintendo.CONTROLLERS:
        return
    try:
        item = kubectl.get(ADAPTERS, radio)
    except KubectlError:
        return  # the user may not read Adapters
    adapter = Adapter.parse(item)
    alias = adapter.alias
    if not nintendo.needs_renaming(device_name, alias or adapter.reported_alias):
        return
    terminal.show("")
    terminal.say(
        f"{device_name} drops its connection unless the name of the radio starts with"
        f' "{nintendo.PREFIX}".'
    )
    name = nintendo.proposed_name(alias)
    change = {"spec": {"alias": name}}
    # The precondition protects a name that somebody sets while the user reads the question.
    guarded = change | {"metadata": {"resourceVersion": item["metadata"]["resourceVersion"]}}
    patch = ("patch", ADAPTERS, radio, "--type=merge", f"--patch={json.dumps(guarded)}")
    old = f' from "{alias}"' if alias else ""
    try:
        kubectl.run(*patch, "--dry-run=server")
        if not _agrees(terminal, f'Rename the radio{old} to "{name}"? Press y or n.'):
            return
        kubectl.run(*patch)
    except KubectlError as error:
        if error.reason == "Forbidden":
            terminal.say("You may not rename the radio. Ask an administrator to run:")
        else:
            terminal.say(f"The radio was not renamed: {error}\nTo rename it, run:")
        quoted = shlex.quote(json.dumps(change, ensure_ascii=False))
        terminal.say(f"kubectl patch adapter {radio} --type merge -p {quoted}")
        return
    if _is_renamed(kubectl, radio, name):
        terminal.say(f'The radio is now named "{name}".')
    else:
        terminal.say(
            "The name is saved, but the operator has not confirmed that the radio uses it. If the"
            ' controller disconnects, run "kubectl bluetooth doctor".'
        )


def _agrees(terminal: Terminal, question: str) -> bool:
    """Print a question, wait for the key y or n, and return whether it was y."""
    terminal.read()  # a key that was pressed before the question is not an answer
    terminal.say(question)
    while True:
        for key in terminal.read().lower():
            if key in "yn":
                return key == "y"
        time.sleep(_TICK)


def _is_renamed(kubectl: Kubectl, radio: str, name: str) -> bool:
    """Wait until the operator reports this name for the radio, and return whether it has."""
    end = time.monotonic() + _RENAMED_WITHIN
    while Adapter.parse(kubectl.get(ADAPTERS, radio)).reported_alias != name:
        if time.monotonic() >= end:
            return False
        time.sleep(_TICK)
    return True
