"""The system under test: the relay and the operator in the lab's virtual machine.

Both run as processes and not as pods, so that a test can kill and restart them at any time. The
operator authenticates to the API server as its own service account, with a token that is bound to
the node. So it has exactly the permissions that deploy/base grants.
"""

from __future__ import annotations

import asyncio
import json
import os
import subprocess
import sys
from collections.abc import Mapping
from contextlib import suppress
from pathlib import Path
from typing import Any

from bluetooth_operator.kinds.resources import ADAPTERS, PAIRINGREQUESTS, PERIPHERALS
from draplugin.kube import LEASES, NODES, RESOURCESLICES, SECRETS, AlreadyExists, Api, NotFound

from harness.bluetooth.virtualnode import BONDS, WHOLE_GUEST, VirtualNode
from harness.cluster.client import ApiClient
from harness.cluster.kubectl import Kubectl
from harness.cluster.namespace import NAMESPACE as NAMESPACE
from harness.cluster.namespace import create_namespace
from harness.vm.daemon import Daemon

REPOSITORY = Path(__file__).parents[2]
DEPLOY = REPOSITORY / "deploy"
ACCOUNT = "bluetooth-operator"
RELAY_SOCKET = Path("/run/bluetooth.liken.sh/relay.sock")
CDI = Path("/var/run/cdi")
REGISTRY = Path("/var/lib/kubelet/plugins_registry")
TOKEN_SECONDS = 7200

# The manifests that a user applies, without the two DaemonSets, which `SystemUnderTest` replaces.
INSTALLED = (
    "crds.yaml",
    "base/rbac.yaml",
    "base/policy.yaml",
    "base/evictions.yaml",
    "samples/bluetooth-input/deviceclass.yaml",
)


def install(kubectl: Kubectl) -> None:
    """Apply the manifests of deploy/ and wait until the API server serves the new kinds."""
    create_namespace(kubectl)
    kubectl("apply", "--server-side", "-f", str(DEPLOY / INSTALLED[0]))
    files = [argument for path in INSTALLED[1:] for argument in ("-f", str(DEPLOY / path))]
    kubectl("apply", "--server-side", *files, timeout=120)
    kinds = ("adapters", "peripherals", "pairingrequests")
    crds = [f"crd/{kind}.bluetooth.liken.sh" for kind in kinds]
    kubectl("wait", "--for=condition=Established", "--timeout=60s", *crds, timeout=120)
    # The first request for a kind starts the server's cache for it. Until that cache is filled, the
    # server answers a list with a selector with 429 (k8s.io/apiserver, pkg/storage/cacher). This
    # kubectl command waits until the caches are ready.
    kubectl("get", ",".join(kinds), "--all-namespaces", "--field-selector=metadata.name=none")


class SystemUnderTest:
    """The relay and the operator as two processes that write their logs to the folder `logs`.

    `api` is a client with admin rights, and `kubeconfig` the file that it was made from. `node` is
    the name of the Kubernetes node; `virtual_node` is set if there are several in the guest.
    """

    def __init__(
        self,
        api: Api,
        kubeconfig: Path,
        node: str,
        logs: Path,
        virtual_node: VirtualNode = WHOLE_GUEST,
    ) -> None:
        self.node = node
        self.logs = logs
        self.virtual_node = virtual_node
        self._api = api
        self._admin_kubeconfig = kubeconfig
        self._kubeconfig = logs / "operator.kubeconfig"
        self.relay = Daemon("relay", relay_command(virtual_node), logs)
        self.operator = Daemon("operator", self._operator_command("run"), logs)

    async def start(self) -> None:
        """Start the relay and the operator with the arguments that their pods use."""
        await self._log_in()
        self.start_relay()
        self.start_operator()

    async def _log_in(self) -> None:
        """Write the kubeconfig of the operator's service account, with a new token."""
        credentials = await self._credentials()
        self._kubeconfig.touch(0o600)
        self._kubeconfig.write_text(json.dumps(credentials))

    async def restore(self) -> str:
        """Restore the bonds as the operator's pod does before bluetoothd starts; return the log."""
        await self._log_in()
        done = await asyncio.to_thread(
            subprocess.run,
            self._operator_command("restore"),
            env={**os.environ, **self.virtual_node.environment()},
            stderr=subprocess.PIPE,
            text=True,
            timeout=300,
            check=True,
        )
        return str(done.stderr)

    def start_relay(self) -> None:
        """Start the relay and wait for its socket."""
        socket = self.virtual_node.path(RELAY_SOCKET)
        socket.parent.mkdir(mode=0o755, parents=True, exist_ok=True)
        self.relay.launch()
        self.relay.wait_until(socket.is_socket, "socket of the relay", 300)

    def start_operator(self) -> None:
        """Start the operator and wait until it has registered as a kubelet plugin."""
        sockets = self.virtual_node.path(REGISTRY)
        sockets.mkdir(parents=True, exist_ok=True)
        self.operator.launch(self.virtual_node.environment())
        self.operator.wait_until(
            lambda: any(sockets.glob("bluetooth.liken.sh*-reg.sock")), "registration socket", 300
        )

    def stop(self) -> None:
        """Stop the operator and the relay if they run. The mirrors disappear with the relay."""
        for daemon in (self.operator, self.relay):
            if daemon.running:
                daemon.stop()

    async def register_node(self) -> None:
        """Create the Node object, for a test without a kubelet."""
        with suppress(AlreadyExists):
            await self._api.create(NODES, {"metadata": {"name": self.node}})

    async def clear(self) -> None:
        """Delete all objects, Secrets and CDI files of earlier tests, even with finalizers."""
        for resource in (PERIPHERALS, ADAPTERS, PAIRINGREQUESTS, RESOURCESLICES):
            for item in await self._api.list(resource):
                name = item["metadata"]["name"]
                namespace = item["metadata"].get("namespace")
                patch = {"metadata": {"finalizers": None}}
                with suppress(NotFound):
                    await self._api.patch(resource, name, patch, namespace)
                await self._api.delete(resource, name, namespace)
        for resource in (SECRETS, LEASES):
            for item in await self._api.list(resource, NAMESPACE):
                await self._api.delete(resource, item["metadata"]["name"], NAMESPACE)
        for path in self.virtual_node.path(CDI).glob("bluetooth.liken.sh-*"):
            path.unlink()

    async def _credentials(self) -> Mapping[str, Any]:
        """Return a kubeconfig of the operator's service account, with a token for this node."""
        token = await account_token(self._api, self._admin_kubeconfig, self.node)
        config = json.loads(self._admin_kubeconfig.read_text())
        config["users"] = [{"name": "operator", "user": {"token": token}}]
        for context in config["contexts"]:
            context["context"]["user"] = "operator"
        return dict(config)

    def _operator_command(self, command: str) -> list[str]:
        path = self.virtual_node.path
        options = [
            *("--node", self.node, "--namespace", NAMESPACE),
            *("--kubeconfig", str(self._kubeconfig), "--bluetooth", str(path(BONDS))),
        ]
        if command == "run":
            options += [
                *("--relay", str(path(RELAY_SOCKET)), "--cdi", str(path(CDI))),
                *("--kubelet", str(path(REGISTRY.parent))),
            ]
        return [sys.executable, "-m", "bluetooth_operator", command, *options]


async def account_token(api: Api, admin_kubeconfig: Path, node: str) -> str:
    """Return a new token of the operator's service account that is bound to a node."""
    bound = {"kind": "Node", "apiVersion": "v1", "name": node}
    uid = (await api.get(NODES, node))["metadata"]["uid"]
    spec = {
        "audiences": [],
        "expirationSeconds": TOKEN_SECONDS,
        "boundObjectRef": {**bound, "uid": uid},
    }
    body = {"apiVersion": "authentication.k8s.io/v1", "kind": "TokenRequest", "spec": spec}
    path = f"/api/v1/namespaces/{NAMESPACE}/serviceaccounts/{ACCOUNT}/token"
    response = await asyncio.to_thread(ApiClient(admin_kubeconfig).create, path, body)
    return str(response["status"]["token"])


def relay_command(virtual_node: VirtualNode = WHOLE_GUEST) -> list[str]:
    """Return the command line of the relay, with the arguments that its pod uses."""
    return [
        *(sys.executable, "-m", "uinputrelay", "serve"),
        *("--socket", str(virtual_node.path(RELAY_SOCKET)), "--phys-prefix", "bluetooth.liken.sh"),
    ]
