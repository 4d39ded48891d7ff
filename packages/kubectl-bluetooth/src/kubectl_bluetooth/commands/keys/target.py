"""Reads the cluster into which `restore` or `import` writes keys, and carries out their plan."""

from __future__ import annotations

import json
from collections.abc import Sequence
from dataclasses import dataclass
from typing import Self

from ...cluster import stored_keys
from ...cluster.kubectl import Kubectl, KubectlError
from ...cluster.stored_keys import Objects
from ...model.kinds.adapters import ADAPTERS
from ...model.kinds.peripherals import PERIPHERALS
from ...problem import OK, UNFINISHED, Problem
from ...terminal import Terminal
from .namespace import operator_namespace
from .restore_plan import Write, update
from .settings_merge import merged

_KINDS = {"Adapter": ADAPTERS, "Peripheral": PERIPHERALS, "Secret": "secrets"}


@dataclass(frozen=True)
class Target:
    """The cluster into which keys are restored or imported, as it was before the first write."""

    # Runs kubectl in the operator's namespace.
    kubectl: Kubectl
    # The Adapters, Peripherals and Secrets that exist in the cluster.
    objects: Objects
    # Whether the CRDs of Adapter and Peripheral are installed.
    has_crds: bool

    @classmethod
    def read(cls, kubectl: Kubectl) -> Self:
        """Find the operator's namespace, and read the cluster's Adapters, Peripherals and keys."""
        everywhere = kubectl.without_namespace()
        there = everywhere.with_namespace(operator_namespace(kubectl))
        kinds = stored_keys.served_kinds(everywhere)
        return cls(there, stored_keys.read(there, kinds), {ADAPTERS, PERIPHERALS} <= kinds)

    def write(
        self,
        terminal: Terminal,
        plan: Sequence[Write | str],
        verb: str,
        *,
        dry_run: bool,
        yes: bool,
    ) -> int:
        """Print a plan, ask the user to confirm it, and run its steps. Return the exit status.

        The strings in `plan` are notes, which are only printed. `verb` names the action in the
        messages, such as "Restore". `yes` skips the question, and `dry_run` only prints the plan.
        The operator's namespace is created first if it is missing.
        """
        namespace = self.kubectl.namespace
        steps = [*self._namespace(), *(entry for entry in plan if isinstance(entry, Write))]
        for number, step in enumerate(steps, 1):
            terminal.result(f"{number:2}. {step.text}.")
        for note in (entry for entry in plan if isinstance(entry, str)):
            terminal.result(note, "bold")
        if not steps or dry_run:
            why = "because of --dry-run" if steps else f"because nothing is left to {verb.lower()}"
            terminal.say(f"Nothing was changed in {namespace}, {why}.")
            return OK
        question = f"{verb} into {namespace}?", f"To {verb.lower()}, add --yes."
        if not (yes or terminal.confirm(*question)):
            terminal.say("Nothing was changed.")
            return UNFINISHED
        for step in steps:
            try:
                _run(self.kubectl, terminal, step)
            except KubectlError as error:
                raise Problem(f"{step.text}: {error}\nNo key is lost. {_remedy(error)}") from None
        then = "Press a button on each device"
        if not self.has_crds:
            then = "The devices connect once the operator runs in that namespace"
        terminal.say(f"{verb.removesuffix('e')}ed into {namespace}. {then}.")
        return OK

    def _namespace(self) -> list[Write]:
        """Return the step that creates the operator's namespace, or no step if it exists."""
        name = self.kubectl.namespace
        body = {"apiVersion": "v1", "kind": "Namespace", "metadata": {"name": name}}
        everywhere = self.kubectl.without_namespace()
        exists = everywhere.run("get", "namespace", name, "--ignore-not-found")
        return [] if exists else [Write(f"Create the namespace {name}", "create", body)]


def _remedy(error: KubectlError) -> str:
    # kubectl names no reason if the server refuses a single object as invalid.
    if error.reason in ("Invalid", "BadRequest") or " is invalid" in str(error):
        return (
            "The cluster refuses that object. Correct it in your file, and run the command again."
        )
    return "Run the command again."


def _run(kubectl: Kubectl, terminal: Terminal, step: Write) -> None:
    """Create, patch, replace or delete the object of one step of a restore or an import.

    If an Adapter or a Peripheral to create exists already, it is updated instead. Raises
    KubectlError.
    """
    body = step.body
    kind = _KINDS.get(body["kind"], "")
    name = body["metadata"]["name"]
    match step.verb:
        case "create":
            try:
                kubectl.create(body)
            except KubectlError as error:
                if error.reason != "AlreadyExists" or kind not in (ADAPTERS, PERIPHERALS):
                    raise
                # The operator has created the object since the plan was made.
                present = kubectl.get(kind, name)
                for entry in update(body, present, body | {"spec": merged(body, present)["spec"]}):
                    if isinstance(entry, Write):
                        _run(kubectl, terminal, entry)
                    else:
                        terminal.result(entry, "bold")
        case "patch":
            kubectl.run("patch", kind, name, "--type=merge", f"--patch={json.dumps(body)}")
        case "replace":
            stored_keys.put(kubectl, body, step.over)
        case "delete":
            kubectl.delete(kind, name)
