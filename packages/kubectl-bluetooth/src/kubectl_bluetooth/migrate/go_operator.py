"""Recognises the objects of liken's Go operator, which has the same names and kinds."""

from __future__ import annotations

from ..kubectl import Object
from ..shared.objects import GROUP

FINALIZER = f"{GROUP}/radio-present"
# In the node selector of its DaemonSet. No node has this label, so it has no pods.
STOPPED = f"{GROUP}/migrated"
DAEMONSETS = ("daemonsets", "--all-namespaces", "--field-selector=metadata.name=bluetooth-operator")


def is_its_daemonset(item: Object) -> bool:
    """Whether a DaemonSet named bluetooth-operator is that of the Go operator."""
    return bool(item["spec"]["selector"].get("matchLabels", {}).get("app") == "bluetooth-operator")


def is_stopped(daemonset: Object) -> bool:
    """Whether `migrate` has stopped it."""
    return STOPPED in daemonset["spec"]["template"]["spec"].get("nodeSelector", {})


def has_its_finalizer(adapter: Object) -> bool:
    """Whether an Adapter has not been taken over yet."""
    return FINALIZER in adapter["metadata"].get("finalizers", [])


def owners(item: Object) -> list[Object]:
    """Return the Adapters and Peripherals with whose deletion Kubernetes would delete an object."""
    references = item["metadata"].get("ownerReferences", [])
    return [owner for owner in references if owner["apiVersion"].startswith(f"{GROUP}/")]
