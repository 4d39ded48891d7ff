"""Recognises the tool that manages a workload, and can therefore undo a change in the cluster.

Whether a tool really undoes a change depends on its manifest and its settings, which the cluster
does not show. So this module only names the tool, and predicts nothing.
"""

from __future__ import annotations

import json
from typing import Literal, NamedTuple

from .objects import Object
from .snapshot import annotations_of

_HELM_RELEASE = "meta.helm.sh/release-name"
# The prefixes of the labels and annotations with which Argo CD, Flux, and Fleet or the manifests
# folder of k3s mark their objects.
_GITOPS_MARKS = (
    "argocd.argoproj.io/",
    "kustomize.toolkit.fluxcd.io/",
    "helm.toolkit.fluxcd.io/",
    "objectset.rio.cattle.io/",
)
# The field managers of these tools. Argo CD can also track its objects with a common label.
_GITOPS_MANAGERS = ("argocd-", "kustomize-controller", "helm-controller", "fleetagent")


class Manager(NamedTuple):
    """A tool that applies the manifest of a workload."""

    # "other" is an unknown program that has used server-side apply, perhaps only once.
    kind: Literal["helm", "gitops", "other"]
    # The words for the tool in a sentence.
    name: str


def manager_of(item: Object) -> Manager | None:
    """Return the tool that manages a workload, or None if a person applies it with kubectl."""
    marks = {**item["metadata"].get("labels", {}), **annotations_of(item)}
    writers = [
        entry
        for entry in item["metadata"].get("managedFields", ())
        if "f:containers" in json.dumps(entry.get("fieldsV1"))
    ]
    is_written_by_gitops = any(
        entry.get("manager", "").startswith(_GITOPS_MANAGERS) for entry in writers
    )
    if is_written_by_gitops or any(key.startswith(_GITOPS_MARKS) for key in marks):
        return Manager("gitops", "your GitOps tool")
    if is_of_helm(item):
        return Manager("helm", "helm upgrade")
    for entry in writers:
        name = entry.get("manager", "")
        if entry.get("operation") == "Apply" and not name.startswith("kubectl"):
            return Manager("other", f'the tool "{name}"')
    return None


def is_of_helm(item: Object) -> bool:
    """Return whether a workload belongs to a Helm release, whoever upgrades that release."""
    return _HELM_RELEASE in annotations_of(item)


def owner_of(item: Object) -> str:
    """Name the object that controls a workload, such as "the Game doom"; empty if there is none."""
    for owner in item["metadata"].get("ownerReferences", ()):
        if owner.get("controller"):
            return f"the {owner['kind']} {owner['name']}"
    return ""


def source_of(item: Object) -> str:
    """Describe where the user must edit a workload because a tool would undo a direct patch.

    The result is a phrase for a message. It names the Helm release, the GitOps manifest or the
    owner of the workload. It is empty for an unknown tool, which may never apply the object again.
    """
    if is_of_helm(item):
        return f"the values or the chart of the Helm release {annotations_of(item)[_HELM_RELEASE]}"
    manager = manager_of(item)
    if manager is not None and manager.kind == "gitops":
        return "the manifest that your GitOps tool applies"
    owner = owner_of(item)
    return f"{owner}, which owns it" if owner else ""
