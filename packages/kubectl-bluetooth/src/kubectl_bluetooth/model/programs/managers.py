"""Recognises the tool that manages a workload, and can therefore undo a change in the cluster.

Whether a tool really undoes a change depends on its manifest and its settings, which the cluster
does not show. So this module only names the tool, and predicts nothing.
"""

from __future__ import annotations

from typing import Literal, NamedTuple

from ..kinds.metadata import Resource
from ..kinds.workloads import WorkloadObject

_HELM_RELEASE = "meta.helm.sh/release-name"
_FLUX_MARK = "kustomize.toolkit.fluxcd.io/"
_FLUX_MANAGER = "kustomize-controller"
# The prefixes of the labels and annotations with which Argo CD, Flux, and Fleet or the manifests
# folder of k3s mark their objects.
_GITOPS_MARKS = (
    "argocd.argoproj.io/",
    _FLUX_MARK,
    "helm.toolkit.fluxcd.io/",
    "objectset.rio.cattle.io/",
)
# The field managers of these tools. Argo CD can also track its objects with a common label.
_GITOPS_MANAGERS = ("argocd-", _FLUX_MANAGER, "helm-controller", "fleetagent")


class Manager(NamedTuple):
    """A tool that applies the manifest of a workload."""

    # "other" is an unknown program that has used server-side apply, perhaps only once.
    kind: Literal["helm", "gitops", "other"]
    # The words for the tool in a sentence.
    name: str


def manager_of(item: WorkloadObject) -> Manager | None:
    """Return the tool that manages a workload, or None if a person applies it with kubectl."""
    marks = {**item.labels, **item.annotations}
    writers = [manager for manager in item.managers if manager.owns_containers]
    is_written_by_gitops = any(writer.name.startswith(_GITOPS_MANAGERS) for writer in writers)
    if is_written_by_gitops or any(key.startswith(_GITOPS_MARKS) for key in marks):
        return Manager("gitops", "your GitOps tool")
    if is_of_helm(item):
        return Manager("helm", "helm upgrade")
    for writer in writers:
        if writer.operation == "Apply" and not writer.name.startswith("kubectl"):
            return Manager("other", f'the tool "{writer.name}"')
    return None


def is_of_helm(item: WorkloadObject) -> bool:
    """Return whether a workload belongs to a Helm release, whoever upgrades that release."""
    return _HELM_RELEASE in item.annotations


def owner_of(item: Resource) -> str:
    """Name the object that controls a workload, such as "the Game doom"; empty if there is none."""
    owner = item.metadata.controller
    return f"the {owner.kind} {owner.name}" if owner is not None else ""


def options_to_last(item: WorkloadObject) -> list[str]:
    """Return the options of kubectl with which Flux leaves a change to a workload alone.

    Flux removes the fields of every manager whose name begins with "kubectl". Removing the mark of
    a restart replaces the pod a second time (https://github.com/fluxcd/flux2/issues/2526).
    """
    is_marked = any(key.startswith(_FLUX_MARK) for key in item.labels)
    is_applied = any(manager.name == _FLUX_MANAGER for manager in item.managers)
    return ["--field-manager=flux-client-side-apply"] if is_marked or is_applied else []


def source_of(item: WorkloadObject) -> str:
    """Describe where the user must edit a workload because a tool would undo a direct patch.

    The result is a phrase for a message. It names the Helm release, the GitOps manifest or the
    owner of the workload. It is empty for an unknown tool, which may never apply the object again.
    """
    if is_of_helm(item):
        return f"the values or the chart of the Helm release {item.annotations[_HELM_RELEASE]}"
    manager = manager_of(item)
    if manager is not None and manager.kind == "gitops":
        return "the manifest that your GitOps tool applies"
    owner = owner_of(item)
    return f"{owner}, which owns it" if owner else ""
