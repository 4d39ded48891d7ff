"""Recognises the objects of liken's Go operator, which uses the same names and kinds as ours."""

from __future__ import annotations

from ..kinds.metadata import Object
from ..names import GROUP

FINALIZER = f"{GROUP}/radio-present"
# `migrate` adds this label to the node selector of the Go operator's DaemonSet. No node carries the
# label, so the DaemonSet runs no pods.
STOPPED = f"{GROUP}/migrated"
DAEMONSETS = ("daemonsets", "--all-namespaces", "--field-selector=metadata.name=bluetooth-operator")


def is_its_daemonset(item: Object) -> bool:
    """Return whether a DaemonSet named bluetooth-operator belongs to liken's Go operator."""
    return bool(item["spec"]["selector"].get("matchLabels", {}).get("app") == "bluetooth-operator")


def is_stopped(daemonset: Object) -> bool:
    """Return whether `migrate` has stopped this DaemonSet of liken's Go operator."""
    return STOPPED in daemonset["spec"]["template"]["spec"].get("nodeSelector", {})


def has_its_finalizer(adapter: Object) -> bool:
    """Return whether an Adapter still carries the finalizer of liken's Go operator.

    `kubectl bluetooth migrate` removes that finalizer last, so such a radio is not migrated yet.
    """
    return FINALIZER in adapter["metadata"].get("finalizers", [])


def owners(item: Object) -> list[Object]:
    """Return the owner references of an object that point to Adapters or Peripherals.

    Kubernetes would delete the object when such an owner is deleted. Every kind of the operator's
    API group counts.
    """
    references = item["metadata"].get("ownerReferences", [])
    return [owner for owner in references if owner["apiVersion"].startswith(f"{GROUP}/")]
