"""Create the operator's namespace, which none of the shipped manifests contains."""

from __future__ import annotations

import json

from harness.cluster.kubectl import Kubectl

NAMESPACE = "bluetooth-system"
LABELS = {"pod-security.kubernetes.io/enforce": "privileged"}
ANNOTATIONS = {
    "argocd.argoproj.io/sync-options": "Prune=false,Delete=false",
    "kustomize.toolkit.fluxcd.io/prune": "disabled",
}


def create_namespace(kubectl: Kubectl) -> None:
    """Create the namespace that docs/start/other-tools.md describes. It may exist already."""
    metadata = {"name": NAMESPACE, "labels": LABELS, "annotations": ANNOTATIONS}
    manifest = json.dumps({"apiVersion": "v1", "kind": "Namespace", "metadata": metadata})
    kubectl("apply", "--server-side", "--field-manager=admin", "--filename=-", stdin=manifest)
