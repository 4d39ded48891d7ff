"""The command lines of the control plane's components."""

from __future__ import annotations

import json
from collections.abc import Mapping, Sequence
from dataclasses import dataclass, field
from pathlib import Path

from harness.cluster import audit

LOOPBACK = "127.0.0.1"
# The host's loopback address, as a guest on QEMU's user network reaches it.
HOST_FROM_GUEST = "10.0.2.2"
SERVICES = "10.96.0.0/16"
# The first address of this range always belongs to the Service `kubernetes`.
KUBERNETES_SERVICE = "10.96.0.1"

# The names and addresses in the API server's certificate.
SERVER_NAMES = (
    LOOPBACK,
    HOST_FROM_GUEST,
    KUBERNETES_SERVICE,
    "localhost",
    "kubernetes",
    "kubernetes.default",
    "kubernetes.default.svc",
)


@dataclass(frozen=True)
class Options:
    """Options of a control plane.

    `feature_gates` are set on every component, `runtime_config` and `api_server_flags` only on
    kube-apiserver.
    """

    feature_gates: Mapping[str, bool] = field(default_factory=dict)
    runtime_config: Mapping[str, bool] = field(default_factory=dict)
    api_server_flags: Sequence[str] = ()


@dataclass(frozen=True)
class Ports:
    """The ports of the components on the loopback address."""

    api_server: int
    controller_manager: int
    scheduler: int


def _switches(name: str, values: Mapping[str, bool]) -> list[str]:
    pairs = [f"{key}={str(value).lower()}" for key, value in values.items()]
    return [f"--{name}={','.join(pairs)}"] if pairs else []


def etcd(run: Path) -> list[str]:
    """Return the arguments of etcd, which has to start in `run`. It does not sync its data to disk.

    It listens on unix sockets, which other users cannot reach.
    """
    # Not imported at the top, because the unit tests of other packages run without draplugin.
    from draplugin import _etcd

    return _etcd.arguments(run)


def api_server(run: Path, ports: Ports, options: Options) -> list[str]:
    """Return the arguments of kube-apiserver, which listens on the host's loopback address.

    It addresses kubelets by node name through the tunnel, because all guests have the same address.
    """
    from draplugin import _etcd

    return [
        f"--etcd-servers={_etcd.url(run)}",
        f"--bind-address={LOOPBACK}",
        f"--secure-port={ports.api_server}",
        f"--advertise-address={HOST_FROM_GUEST}",
        *_serving(run),
        f"--client-ca-file={run}/pki/ca.crt",
        "--authorization-mode=Node,RBAC",
        "--enable-admission-plugins=NodeRestriction",
        "--allow-privileged=true",
        "--service-account-issuer=https://kubernetes.default.svc",
        f"--service-account-key-file={run}/pki/accounts.key",
        f"--service-account-signing-key-file={run}/pki/accounts.key",
        f"--service-cluster-ip-range={SERVICES}",
        "--kubelet-preferred-address-types=Hostname",
        f"--kubelet-certificate-authority={run}/pki/ca.crt",
        f"--kubelet-client-certificate={run}/pki/kubelet-client.crt",
        f"--kubelet-client-key={run}/pki/kubelet-client.key",
        f"--egress-selector-config-file={run}/egress.json",
        f"--audit-policy-file={run}/audit.json",
        f"--audit-log-path={run}/audit/{audit.FILE}",
        *_switches("feature-gates", options.feature_gates),
        *_switches("runtime-config", options.runtime_config),
        *options.api_server_flags,
    ]


def egress(run: Path) -> str:
    """Return the EgressSelectorConfiguration with which the API server uses the tunnel.

    It applies to all connections from the API server into the cluster, such as to a kubelet.
    """
    transport = {"uds": {"udsName": f"{run}/egress.sock"}}
    connection = {"proxyProtocol": "HTTPConnect", "transport": transport}
    return json.dumps(
        {
            "apiVersion": "apiserver.k8s.io/v1beta1",
            "kind": "EgressSelectorConfiguration",
            "egressSelections": [{"name": "cluster", "connection": connection}],
        }
    )


def controller_manager(run: Path, ports: Ports, options: Options) -> list[str]:
    """Return the arguments of kube-controller-manager."""
    return [
        *_client(run, "controller-manager", ports.controller_manager),
        "--use-service-account-credentials=true",
        f"--service-account-private-key-file={run}/pki/accounts.key",
        f"--root-ca-file={run}/pki/ca.crt",
        f"--cluster-signing-cert-file={run}/pki/ca.crt",
        f"--cluster-signing-key-file={run}/pki/ca.key",
        *_switches("feature-gates", options.feature_gates),
    ]


def scheduler(run: Path, ports: Ports, options: Options) -> list[str]:
    """Return the arguments of kube-scheduler."""
    return [
        *_client(run, "scheduler", ports.scheduler),
        *_switches("feature-gates", options.feature_gates),
    ]


def _serving(run: Path) -> list[str]:
    return [f"--tls-cert-file={run}/pki/server.crt", f"--tls-private-key-file={run}/pki/server.key"]


def _client(run: Path, name: str, port: int) -> list[str]:
    return [
        f"--kubeconfig={run}/{name}.kubeconfig",
        "--leader-elect=false",
        f"--bind-address={LOOPBACK}",
        f"--secure-port={port}",
        *_serving(run),
    ]
