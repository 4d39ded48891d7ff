"""Keep one installation of the product for all test modules of a guest.

Installing and uninstalling costs more than most modules do. So a module gets the installation of
the previous one, if that has left it clean. For example, a module that has patched a DaemonSet or
killed a container leaves a change, and the next module gets a new installation.
"""

from __future__ import annotations

import json
from pathlib import Path

from harness.cluster.node.runner import Node
from harness.scenario import installation
from harness.scenario.system import CDI, NAMESPACE

_OWN_KINDS = ("peripherals", "pairingrequests", "adapters")
# The tests create these kinds outside of their own namespaces, and they affect every pod.
_CLUSTER_KINDS = (
    "deviceclasses",
    "devicetaintrules",
    "mutatingadmissionpolicies",
    "mutatingadmissionpolicybindings",
    "validatingadmissionpolicies",
    "validatingadmissionpolicybindings",
)
_PRODUCT_KINDS = ("daemonsets", "configmaps", "secrets", "pods")
# Kubernetes creates this ConfigMap in each namespace, a moment after the namespace.
_AUTHORITY = "kube-root-ca.crt"
# The operator's pod keeps a copy of the settings with which it has started, even if their ConfigMap
# is deleted.
_SETTINGS = "pods/*/volumes/kubernetes.io~empty-dir/bonds/settings/user/*"
_KUBELET = Path("/var/lib/kubelet")


class SharedInstallation:
    """The product on the lab's node, as deploy/README.md installs it."""

    def __init__(self, node: Node) -> None:
        self._node = node
        served = node.kubectl("api-resources", "--output=name").split()
        names = {name.partition(".")[0] for name in served}
        self._cluster_kinds = [kind for kind in _CLUSTER_KINDS if kind in names]
        # The state right after the installation, or None if this object has installed nothing.
        self._clean: set[str] | None = None

    def apply(self) -> None:
        """Apply the manifests unless they are installed. The pods may not be ready yet."""
        if self._clean is None:
            installation.apply(self._node)
            self._clean = self._state()

    def keep_if_clean(self) -> None:
        """Remove whatever is installed, unless it is the shared installation without any change.

        Call this after the radio has been unplugged. The operator then lets its Adapter be deleted,
        so that the next module's radio is a new one.
        """
        if self._clean is not None:
            changes = self._clean ^ self._state()
            if not changes:
                self._node.kubectl("delete", "adapters", "--all", timeout=120)
                return
            print(f"The installation is removed, because it has changed: {sorted(changes)}")
        self.remove()

    def remove(self) -> None:
        """Delete the product with all pairings, even if its operator does not work."""
        self._clean = None
        kubectl = self._node.kubectl
        kubectl("delete", ",".join(self._cluster_kinds), "--all")
        options = ("--ignore-not-found", "--wait=false")
        kubectl("delete", "daemonsets", "--all", "-n", NAMESPACE, *options)
        # With its own grace period, the relay would wait for each pod that a failed test has left.
        kubectl("delete", "pods", "--all", "-n", NAMESPACE, "--grace-period=30", timeout=150)
        for kind in ("secrets", *self._own_kinds()):
            self._remove_finalizers(kind)
        for manifests in (installation.PRODUCT, installation.CRDS):
            kubectl("delete", "-f", str(manifests), "--ignore-not-found", timeout=180)
        kubectl("delete", "namespace", NAMESPACE, "--ignore-not-found", timeout=180)

    def _own_kinds(self) -> list[str]:
        installed = self._node.kubectl("get", "crds", "--output=name")
        return [kind for kind in _OWN_KINDS if f"/{kind}.bluetooth.liken.sh" in installed]

    def _remove_finalizers(self, kind: str) -> None:
        items = self._node.kubectl.get(kind, "--all-namespaces")["items"]
        held = [item for item in items if item["metadata"].get("finalizers")]
        if held:
            listed = json.dumps({"apiVersion": "v1", "kind": "List", "items": held})
            patch = '--patch={"metadata": {"finalizers": null}}'
            self._node.kubectl("patch", "--filename=-", "--type=merge", patch, stdin=listed)

    def _state(self) -> set[str]:
        """Return a line for each thing that a module can leave behind or change."""
        # The kind Peripheral is missing if a module has deleted everything.
        own = [kind for kind in self._own_kinds() if kind == "peripherals"]
        kinds = ",".join([*_PRODUCT_KINDS, *self._cluster_kinds, "nodes", *own])
        lines = {str(path) for path in (*CDI.glob("bluetooth.*-*"), *_KUBELET.glob(_SETTINGS))}
        for item in self._node.kubectl.get(kinds, "-n", NAMESPACE)["items"]:
            metadata = item["metadata"]
            name = f"{item['kind']} {metadata['name']}"
            if item["kind"] == "Pod":
                # A new pod is as good as the first one. But the kubelet waits longer before each
                # further restart of a container.
                statuses = installation.container_statuses(item)
                if any(status["restartCount"] for status in statuses):
                    lines.add(f"{name} has restarted a container")
            elif metadata["name"] != _AUTHORITY:
                lines.add(f"{name} {metadata['uid']} {metadata.get('generation', '')}")
        return lines
