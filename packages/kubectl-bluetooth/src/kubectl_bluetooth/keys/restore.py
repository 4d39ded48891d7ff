"""`kubectl bluetooth restore`: show what a backup adds to the cluster, and write that."""

from __future__ import annotations

import json
from collections.abc import Sequence

from ..kubectl import Kubectl, KubectlError
from ..problem import OK, UNFINISHED, USAGE, Problem
from ..shared.objects import ADAPTERS, PERIPHERALS, name_of
from ..terminal import Terminal
from . import backup_files, stored
from .restore_plan import Restore, Step

_KINDS = {"Adapter": ADAPTERS, "Peripheral": PERIPHERALS, "Secret": "secrets"}


def restore(
    kubectl: Kubectl,
    terminal: Terminal,
    files: Sequence[str],
    *,
    replace: Sequence[str],
    dry_run: bool,
    yes: bool,
) -> int:
    """`replace` are the addresses whose keys may be replaced. Returns the exit status."""
    terminal.wait()
    backup, others = backup_files.read(kubectl.without_namespace(), files)
    replaced = {name_of(address) for address in replace}
    if unknown := ", ".join(sorted(replaced - set(map(stored.address, backup.secrets)))):
        raise Problem(f"The backup has no key of {unknown}.", USAGE)
    namespace = stored.operator_namespace(kubectl)
    everywhere = kubectl.without_namespace()
    kubectl, kinds = everywhere.with_namespace(namespace), stored.served_kinds(everywhere)
    work = Restore(backup, stored.read(kubectl, kinds), {ADAPTERS, PERIPHERALS} <= kinds, replaced)
    plan = [*_namespace(everywhere, namespace), *work.plan()]
    steps = [it for it in plan if isinstance(it, Step)]
    for number, step in enumerate(steps, 1):
        terminal.result(f"{number:2}. {step.text}.")
    for note in (*(it for it in plan if isinstance(it, str)), *_notes(work, others)):
        terminal.result(note, "bold")
    if not steps or dry_run:
        why = "because of --dry-run" if steps else "because nothing is left to restore"
        terminal.say(f"Nothing was changed in {namespace}, {why}.")
        return OK
    if not (yes or terminal.confirm(f"Restore into {namespace}?", "To restore, add --yes.")):
        terminal.say("Nothing was changed.")
        return UNFINISHED
    for step in steps:
        try:
            _run(kubectl, step)
        except KubectlError as error:
            raise Problem(f"{step.text}: {error}\nNo key is lost. Run the command again.") from None
    then = "Press a button on each device" if work.has_kinds else "Now install the operator there"
    terminal.say(f"Restored into {namespace}. {then}.")
    return OK


def _namespace(kubectl: Kubectl, name: str) -> list[Step]:
    body = {"apiVersion": "v1", "kind": "Namespace", "metadata": {"name": name}}
    exists = kubectl.run("get", "namespace", name, "--ignore-not-found")
    return [] if exists else [Step(f"Create the namespace {name}", "create", body)]


def _notes(work: Restore, others: Sequence[str]) -> list[str]:
    notes = [f"Left out, because it is no part of a pairing: {other}." for other in others]
    secrets = work.backup.secrets
    names = {stored.marks(secret, "labels").get(stored.KEY, "") for secret in secrets.values()}
    if needed := ", ".join(sorted(names - {""})):
        notes.append(
            f"The nodes need these keys in their key file: {needed}. See docs/encryption.md."
        )
    if any(stored.role(n) == "identity" and stored.address(n) in work.replaced for n in secrets):
        notes.append("A replaced identity key is used after a restart of the operator's pod.")
    return notes


def _run(kubectl: Kubectl, step: Step) -> None:
    body = step.body
    kind, name = _KINDS.get(body["kind"], ""), body["metadata"]["name"]
    match step.verb:
        case "create":
            try:
                kubectl.create(body)
            except KubectlError as error:
                if error.reason != "AlreadyExists" or kind not in (ADAPTERS, PERIPHERALS):
                    raise
                # The operator has just created it. No restore unblocks a device.
                spec = {k: v for k, v in body["spec"].items() if (k, v) != ("trusted", True)}
                kubectl.patch(kind, name, spec)
        case "patch":
            kubectl.run("patch", kind, name, "--type=merge", f"--patch={json.dumps(body)}")
        case "replace":
            stored.put(kubectl, body, step.over)
        case "delete":
            kubectl.delete(kind, name)
