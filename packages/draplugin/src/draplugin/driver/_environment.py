"""The settings of the node on which a driver runs, in a pod or in a test."""

from __future__ import annotations

import asyncio
import os
import signal
from collections.abc import AsyncIterator, Mapping
from contextlib import asynccontextmanager
from dataclasses import dataclass, field
from pathlib import Path

from draplugin.kube import Api

from . import cdi

KUBELET_ROOT = Path("/var/lib/kubelet")


@dataclass(frozen=True, slots=True)
class NodeEnvironment:
    """The API client of a driver, and the name and the directories of the node that it runs on.

    `kubelet_root` is the kubelet's option `--root-dir`. Its directories `plugins` and
    `plugins_registry` must have the same paths in the driver's container as on the host. With
    `pod_uid`, the names of the plugin's sockets contain the UID, so that two instances can run
    during a rolling update (kubelet 1.33 or later, DaemonSet with `maxSurge: 1`). `plugins` and
    `registry` replace the two directories, if they are not in `kubelet_root`.
    """

    api: Api
    node: str
    kubelet_root: Path = KUBELET_ROOT
    cdi_dir: Path = cdi.DEFAULT_DIRECTORY
    pod_uid: str | None = None
    plugins: Path | None = field(default=None, kw_only=True)
    registry: Path | None = field(default=None, kw_only=True)

    @property
    def plugins_dir(self) -> Path:
        """The directory in which each driver has a directory for its DRA socket."""
        return self.plugins or self.kubelet_root / "plugins"

    @property
    def registry_dir(self) -> Path:
        """The directory in which the kubelet looks for registration sockets."""
        return self.registry or self.kubelet_root / "plugins_registry"

    @classmethod
    @asynccontextmanager
    async def from_environment(
        cls, environment: Mapping[str, str] | None = None
    ) -> AsyncIterator[NodeEnvironment]:
        """Connect to the API server and read the node's settings from environment variables.

        A DaemonSet sets NODE_NAME (required) and POD_UID through the downward API. KUBECONFIG,
        KUBELET_ROOT and CDI_DIR replace the defaults. Raises KeyError if NODE_NAME is not set.
        """
        # An empty variable counts as not set.
        given = os.environ if environment is None else environment
        environment = {name: value for name, value in given.items() if value}
        if not environment.get("NODE_NAME"):
            raise KeyError("NODE_NAME is not set; in a pod, use a fieldRef to spec.nodeName")
        async with await Api.connect(environment.get("KUBECONFIG")) as api:
            yield cls(
                api,
                environment["NODE_NAME"],
                kubelet_root=Path(environment.get("KUBELET_ROOT", KUBELET_ROOT)),
                cdi_dir=Path(environment.get("CDI_DIR", cdi.DEFAULT_DIRECTORY)),
                pod_uid=environment.get("POD_UID"),
            )


async def wait_for_termination() -> None:
    """Wait until the process receives SIGTERM or SIGINT."""
    stop = asyncio.Event()
    loop = asyncio.get_running_loop()
    for number in (signal.SIGTERM, signal.SIGINT):
        loop.add_signal_handler(number, stop.set)
    try:
        await stop.wait()
    finally:
        for number in (signal.SIGTERM, signal.SIGINT):
            loop.remove_signal_handler(number)
