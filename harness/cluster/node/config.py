"""Configuration of containerd, CNI and kubelet for a node in the lab's guest."""

from __future__ import annotations

import json
from collections.abc import Mapping
from pathlib import Path

from harness.cluster.components import KUBERNETES_SERVICE
from harness.cluster.node.images import PAUSE

ADDRESS = "10.0.2.15"
PODS = "10.245.0.0/24"
CNI_PLUGINS = "/usr/lib/cni"
# The default folders of CDI. /var/run is a link to /run.
CDI_FOLDERS = ("/var/run/cdi", "/etc/cdi")
CONTAINERD_SOCKET = "/run/containerd/containerd.sock"
# The parent of the cgroup kubepods. The pods' CPU weight is set on this parent, because the kubelet
# resets the weight of kubepods at each start.
PODS_CGROUP = "pods"


def containerd() -> str:
    """Return config.toml in version 2, which both containerd 1.7 and containerd 2 read.

    `harness.cluster.node.store` fills containerd's data folder.
    """
    folders = ", ".join(f'"{folder}"' for folder in CDI_FOLDERS)
    return f"""\
version = 2
[grpc]
  address = "{CONTAINERD_SOCKET}"
[plugins."io.containerd.grpc.v1.cri"]
  sandbox_image = "{PAUSE}"
  enable_cdi = true
  cdi_spec_dirs = [{folders}]
  [plugins."io.containerd.grpc.v1.cri".cni]
    bin_dir = "{CNI_PLUGINS}"
"""


def cni() -> str:
    """Return a CNI configuration with one bridge, without masquerading and its packet filter."""
    routes = [{"dst": f"{KUBERNETES_SERVICE}/32"}]
    ipam = {"type": "host-local", "ranges": [[{"subnet": PODS}]], "routes": routes}
    bridge = {"type": "bridge", "bridge": "cni0", "isGateway": True, "ipMasq": False, "ipam": ipam}
    return json.dumps({"cniVersion": "1.0.0", "name": "pods", "plugins": [bridge]})


def kubelet(folder: Path, feature_gates: Mapping[str, bool]) -> str:
    """Return a KubeletConfiguration (v1beta1) as JSON.

    Eviction and the accounting of local storage are off, because the guest's disk is in memory. The
    kubelet's iptables rules are off, because only Services need them and they take seconds in an
    emulated machine.
    """
    return json.dumps(
        {
            "apiVersion": "kubelet.config.k8s.io/v1beta1",
            "kind": "KubeletConfiguration",
            "authentication": {
                "anonymous": {"enabled": False},
                "webhook": {"enabled": True},
                "x509": {"clientCAFile": f"{folder}/ca.crt"},
            },
            "authorization": {"mode": "Webhook"},
            "tlsCertFile": f"{folder}/kubelet.crt",
            "tlsPrivateKeyFile": f"{folder}/kubelet.key",
            "containerRuntimeEndpoint": f"unix://{CONTAINERD_SOCKET}",
            "cgroupDriver": "cgroupfs",
            "cgroupRoot": f"/{PODS_CGROUP}",
            "clusterDNS": ["10.96.0.10"],
            "clusterDomain": "cluster.local",
            "failSwapOn": False,
            "evictionHard": {},
            "enforceNodeAllocatable": [],
            "imageGCHighThresholdPercent": 100,
            "localStorageCapacityIsolation": False,
            "makeIPTablesUtilChains": False,
            "featureGates": dict(feature_gates),
        }
    )
