"""`kubectl bluetooth migrate`: replace liken's Bluetooth operator, and keep its pairings.

The command saves a backup, stops that operator ("the Go operator"), and copies its keys into this
operator's Secrets.
"""

from __future__ import annotations

import json
import os
import tempfile
import time
from collections.abc import Iterable, Iterator
from pathlib import Path

from ...cluster.kubectl import Kubectl, KubectlError, Object
from ...cluster.stored_keys import IDENTITY, NAMESPACE, RADIO, SECRET_TYPE, served_kinds
from ...model.installation import go_operator
from ...model.kinds.adapters import ADAPTERS
from ...model.kinds.peripherals import PERIPHERALS
from ...model.names import GROUP
from ...problem import OK, UNFINISHED, USAGE, Problem
from ...terminal import Terminal
from .plan import PAIRINGS, Found, Step, notes, steps, stops

NEXT = """
Now install the operator as docs/start/migrating.md says.
If programs read the status or the metrics of
the Go operator, as liken's media-operator does, add the component liken-status or the Helm value
likenStatus. For liken's audio-operator, add trusted-sound-server or trustedSoundServer."""

# liken loads only the modules that a Machine lists, and the Go operator can work without these.
_MODULES = (
    "Before you go on, add these kernel modules to spec.modules of each Machine with a radio: uhid,"
    " uinput, hid_generic, joydev, and the drivers of your gamepads, such as hid_playstation."
    " Without uhid and uinput, this operator cannot start."
)


def migrate(kubectl: Kubectl, terminal: Terminal, *, dry_run: bool, yes: bool, backup: Path) -> int:
    """Stop liken's Go operator, and copy its keys into this operator's Secrets.

    The plan is printed first, and the user has to confirm it unless `yes` is set. Before anything
    changes, the Go operator's objects are saved in a file in the folder `backup`. Returns the exit
    status.
    """
    terminal.wait()
    namespace = kubectl.namespace or NAMESPACE
    kubectl = kubectl.without_namespace()
    found = read(kubectl, namespace)
    planned = [*stops(found), *steps(found)]
    if not planned:
        terminal.say("Nothing is left to migrate." if found.secrets else "There is no Go operator.")
        return OK
    _print_plan(terminal, found, planned)
    if dry_run:
        terminal.say("Nothing was changed, because of --dry-run.")
        return OK
    if not (yes or terminal.confirm("Migrate?", "To migrate, add --yes.")):
        terminal.say("Nothing was changed.")
        return UNFINISHED
    _save(terminal, found, backup)
    _run(kubectl, terminal, stops(found))
    _wait_until_stopped(kubectl, terminal, found)
    # The Go operator may have stored another bond before it ended.
    latest = read(kubectl, namespace)
    if latest.secrets != found.secrets:
        _save(terminal, latest, backup)
    _run(kubectl, terminal, steps(latest))
    terminal.say(f"The Go operator's Secrets stay where they are, for the way back.\n{NEXT}")
    if pods := ", ".join(sorted(set(_pods(kubectl)))):
        terminal.say(
            f"After that, restart these pods. Their devices ended with the Go operator: {pods}"
        )
    return OK


def read(kubectl: Kubectl, namespace: str) -> Found:
    """Read the Go operator's objects and everything else that the plan of a migration depends on.

    `namespace` is where the new Secrets go. Raises Problem if the Go operator's Secrets are in that
    namespace, because the old and the new Secrets have the same names.
    """
    opaque = ("secrets", "--all-namespaces", "--field-selector=type=Opaque")
    labels = (RADIO, IDENTITY)
    secrets = [item for label in labels for item in kubectl.items(*opaque, f"--selector={label}")]
    if any(item["metadata"]["namespace"] == namespace for item in secrets):
        message = (
            f"The Go operator's Secrets are in {namespace}, and the new ones have the same names."
        )
        raise Problem(f"{message} Choose another namespace with --namespace.", USAGE)
    own = kubectl.items(
        "secrets", f"--namespace={namespace}", f"--field-selector=type={SECRET_TYPE}"
    )
    kinds = served_kinds(kubectl)
    adapters, peripherals, pairings = (
        kubectl.items(kind) if kind in kinds else [] for kind in (ADAPTERS, PERIPHERALS, PAIRINGS)
    )
    return Found(
        namespace,
        has_namespace=bool(kubectl.run("get", "namespace", namespace, "--ignore-not-found")),
        stored=frozenset(item["metadata"]["name"] for item in own),
        secrets=secrets,
        daemonsets=list(
            filter(go_operator.is_its_daemonset, kubectl.items(*go_operator.DAEMONSETS))
        ),
        adapters=adapters,
        peripherals=peripherals,
        pairings=pairings,
    )


def _print_plan(terminal: Terminal, found: Found, planned: list[Step]) -> None:
    texts = ["Save the Go operator's objects and keys in a file", *(step.text for step in planned)]
    for number, text in enumerate(texts, 1):
        terminal.result(f"{number:2}. {text}.")
    for note in notes(found):
        terminal.result(note, "bold")
    if any(stops(found)):
        terminal.say(_MODULES, "bold")


def _save(terminal: Terminal, found: Found, folder: Path) -> None:
    """Save the Go operator's objects and keys in a new file that only the user can read."""
    items = [
        *found.secrets,
        *found.daemonsets,
        *found.adapters,
        *found.peripherals,
        *found.pairings,
    ]
    prefix = time.strftime("bluetooth-backup-%Y%m%d-%H%M%S-")
    try:
        descriptor, path = tempfile.mkstemp(".json", prefix, folder)
        with os.fdopen(descriptor, "w", encoding="utf-8") as file:
            restorable = [_restorable(item) for item in items]
            json.dump({"apiVersion": "v1", "kind": "List", "items": restorable}, file, indent=1)
            file.flush()
            os.fsync(descriptor)
    except OSError as error:
        reason = f"The backup cannot be written to {folder}: {error.strerror}."
        raise Problem(f"{reason} Choose another folder with --backup.") from None
    terminal.say(f"Saved {path}. It has the keys, so keep it private.")


def _restorable(item: Object) -> Object:
    """Return an object for the backup, without its owner references and other server metadata.

    An owner can have a different UID by the time of a restore. Kubernetes would then delete a
    restored Secret that still refers to the old UID.
    """
    kept = ("name", "namespace", "labels", "annotations", "creationTimestamp")
    return {
        **item,
        "metadata": {key: item["metadata"][key] for key in kept if key in item["metadata"]},
    }


def _run(kubectl: Kubectl, terminal: Terminal, planned: Iterable[Step]) -> None:
    """Run the kubectl command of each step of a migration, and print a line after each.

    Raises Problem at the first failure.
    """
    for step in planned:
        try:
            kubectl.run(*step.arguments, stdin=step.stdin)
        except KubectlError as error:
            raise Problem(f"{step.text}: {error}\nNo key is lost. Run the command again.") from None
        terminal.say(f"Done: {step.text}.")


def _wait_until_stopped(kubectl: Kubectl, terminal: Terminal, found: Found) -> None:
    for item in found.daemonsets:
        namespace = item["metadata"]["namespace"]
        pods = ("pods", f"--namespace={namespace}", "--selector=app=bluetooth-operator")
        if kubectl.items(*pods):
            terminal.say(f"Waiting until the Go operator's pods in {namespace} have ended.")
            kubectl.run("wait", "--for=delete", *pods, "--timeout=5m")


def _pods(kubectl: Kubectl) -> Iterator[str]:
    """Yield namespace/name of each pod that uses a claim with a device of this driver."""
    for claim in kubectl.items("resourceclaims.resource.k8s.io", "--all-namespaces"):
        status = claim.get("status", {})
        results = status.get("allocation", {}).get("devices", {}).get("results", [])
        if any(result["driver"] == GROUP for result in results):
            namespace = claim["metadata"]["namespace"]
            yield from (f"{namespace}/{pod['name']}" for pod in status.get("reservedFor", []))
