"""Finds the workload and the controllers that the arguments of `use` name."""

from __future__ import annotations

import shlex
from collections.abc import Sequence
from dataclasses import replace

from ..model.claims import single_claim
from ..model.claims.selection import Selection
from ..model.kinds.peripherals import Peripheral
from ..model.kinds.slices import MAX_NAME
from ..problem import USAGE, Problem
from . import lookup
from .kubectl import Kubectl, KubectlError, Object
from .lists import WITH_MANAGERS
from .lookup import address_in, find

_KINDS = {
    **dict.fromkeys(("deployment", "deployments", "deploy"), "deployment"),
    **dict.fromkeys(("statefulset", "statefulsets", "sts"), "statefulset"),
}
_OTHER_KINDS = ("daemonset", "daemonsets", "ds", "job", "jobs", "cronjob", "pod", "pods", "po")


def workload_and_devices(
    kubectl: Kubectl, first: str, others: Sequence[str]
) -> tuple[Object, Sequence[str]]:
    """Fetch the workload that the arguments of `use` name, and return it with the other arguments.

    The other arguments name controllers. As in kubectl, the workload is KIND/NAME, or KIND and NAME
    as two words. NAME alone means a Deployment. Raises Problem if there is no such workload.
    """
    is_kind = _kind(first) in (*_KINDS, *_OTHER_KINDS) and "/" not in first
    # A Deployment can itself be called "deploy" or "job".
    if is_kind and others and not _exists(kubectl, first):
        return _workload(kubectl, f"{first}/{others[0]}"), others[1:]
    return _workload(kubectl, first), others


def _kind(word: str) -> str:
    return word.lower().removesuffix(".apps").removesuffix(".v1")


def _exists(kubectl: Kubectl, name: str) -> bool:
    """Return whether the namespace contains a Deployment with this name."""
    return bool(kubectl.items("deployments.apps", f"--field-selector=metadata.name={name}"))


def _workload(kubectl: Kubectl, text: str) -> Object:
    """Fetch the Deployment or StatefulSet that is named as KIND/NAME or NAME, or raise Problem."""
    kind, _, name = text.rpartition("/")
    known = _KINDS.get(_kind(kind) or "deployment")
    if not known or not name or name.startswith("-"):
        namespace = f" -n {shlex.quote(kubectl.namespace)}" if kubectl.namespace else ""
        raise Problem(
            f'"{text}" is not a Deployment or a StatefulSet. For a Job, a DaemonSet or a single'
            " pod, this prints a claim for a gamepad, or with --preset kiosk for a remote:\n"
            f"    kubectl bluetooth claim --preset game --template{namespace}",
            USAGE,
        )
    try:
        return kubectl.get(f"{known}s.apps", name, WITH_MANAGERS)
    except KubectlError as error:
        if error.reason != "NotFound":
            raise
        names = [item["metadata"]["name"] for item in kubectl.items(f"{known}s.apps")]
        raise Problem(
            f"This namespace has no {known} {name}. It has: {', '.join(names) or 'none'}. For"
            " another one, add -n."
        ) from None


def named_controllers(kubectl: Kubectl, selection: Selection) -> tuple[Selection, list[Peripheral]]:
    """Look up the paired controllers that the user has given by name or by address.

    Returns the selection with the exact alias or address of each, and their Peripherals. Raises
    Problem if a device is unknown or is not an input device, or if the controllers are on different
    nodes.
    """
    found = {}
    for text in selection.named:
        known = find(kubectl, text)
        if lookup.is_speaker(kubectl, known):
            raise Problem(f"{known.label} is an audio device. See deploy/samples/speaker.", USAGE)
        if not known.has_input:
            raise Problem(f"{known.label}: {single_claim.NO_INPUT}", USAGE)
        found[known.name] = known, _exact_name(known, text)
    if len({known.node for known, _ in found.values()} - {""}) > 1:
        listed = ", ".join(f"{known.label} on {known.node}" for known, _ in found.values())
        raise Problem(
            f"A pod gets the controllers of one node, but these are on several: {listed}.", USAGE
        )
    named = tuple(text for _, text in found.values())
    return replace(selection, named=named), [known for known, _ in found.values()]


def _exact_name(known: Peripheral, typed: str) -> str:
    """Return the alias or the address by which a claim is to select a controller.

    The alias is used if the user has given the controller by name and the alias fits into an
    attribute. A new controller with the same alias can then replace a broken controller.
    """
    is_by_name = address_in(typed) != known.address
    fits = 0 < len(known.alias.encode()) <= MAX_NAME
    return known.alias if is_by_name and fits else known.address
