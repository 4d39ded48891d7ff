"""The cluster that gets keys: reads what it has, and shows and writes the steps of a plan."""

from __future__ import annotations

import json
from collections.abc import Sequence
from dataclasses import dataclass
from typing import Self

from ..kubectl import Kubectl, KubectlError
from ..problem import OK, UNFINISHED, Problem
from ..shared.objects import ADAPTERS, PERIPHERALS
from ..terminal import Terminal
from . import stored
from .restore_plan import Step
from .stored import Objects

_KINDS = {"Adapter": ADAPTERS, "Peripheral": PERIPHERALS, "Secret": "secrets"}


@dataclass(frozen=True)
class Target:
    """`kubectl` has the operator's namespace. `has_kinds`: the CRDs exist."""

    kubectl: Kubectl
    objects: Objects
    has_kinds: bool

    @classmethod
    def read(cls, kubectl: Kubectl) -> Self:
        """Find the namespace, and read the objects."""
        everywhere = kubectl.without_namespace()
        there = everywhere.with_namespace(stored.operator_namespace(kubectl))
        kinds = stored.served_kinds(everywhere)
        return cls(there, stored.read(there, kinds), {ADAPTERS, PERIPHERALS} <= kinds)

    def write(
        self,
        terminal: Terminal,
        plan: Sequence[Step | str],
        verb: str,
        *,
        dry_run: bool,
        yes: bool,
    ) -> int:
        """Print the plan, ask with a `verb` such as Restore, and write. Returns the exit status."""
        namespace = self.kubectl.namespace
        steps = [*self._namespace(), *(it for it in plan if isinstance(it, Step))]
        for number, step in enumerate(steps, 1):
            terminal.result(f"{number:2}. {step.text}.")
        for note in (it for it in plan if isinstance(it, str)):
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
                _run(self.kubectl, step)
            except KubectlError as error:
                message = f"{step.text}: {error}\nNo key is lost. Run the command again."
                raise Problem(message) from None
        then = "Press a button on each device"
        if not self.has_kinds:
            then = "The devices connect once the operator runs in that namespace"
        terminal.say(f"{verb.removesuffix('e')}ed into {namespace}. {then}.")
        return OK

    def _namespace(self) -> list[Step]:
        name = self.kubectl.namespace
        body = {"apiVersion": "v1", "kind": "Namespace", "metadata": {"name": name}}
        everywhere = self.kubectl.without_namespace()
        exists = everywhere.run("get", "namespace", name, "--ignore-not-found")
        return [] if exists else [Step(f"Create the namespace {name}", "create", body)]


def _run(kubectl: Kubectl, step: Step) -> None:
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
                # The operator has just created it. No restore unblocks a device.
                spec = {k: v for k, v in body["spec"].items() if (k, v) != ("trusted", True)}
                kubectl.patch(kind, name, spec)
        case "patch":
            kubectl.run("patch", kind, name, "--type=merge", f"--patch={json.dumps(body)}")
        case "replace":
            stored.put(kubectl, body, step.over)
        case "delete":
            kubectl.delete(kind, name)
