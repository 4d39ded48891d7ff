"""Find the user's kubeconfig, and keep its credentials until they have to be renewed."""

from __future__ import annotations

import asyncio
import os
import time
from pathlib import Path

from ._context import Context
from ._errors import NotConfigured
from ._transport import Endpoint


class Kubeconfig:
    """Provides the server and the credentials of one context of a kubeconfig.

    If `path` is None, the files that kubectl would use are read. The attribute `context` is the
    context that was read last. The kubeconfig is read again, and its credential plugin is run
    again, when the credentials expire or the server refuses them.
    """

    def __init__(self, path: str | Path | None, context: str | None = None) -> None:
        self._path = path
        self._name = context
        self._reading = asyncio.Lock()
        self.context: Context | None = None

    async def endpoint(self, refused: Endpoint | None = None, /) -> Endpoint:
        """Return the server and the credentials, renewed if they have expired or are `refused`."""
        async with self._reading:
            context = self.context
            if context is None or context.endpoint is refused or time.time() >= context.expires:
                context = await asyncio.to_thread(_read, paths(self._path), self._name)
                self.context = context
                # Keep using this context, even if the user switches to another cluster.
                self._name = context.name
            return context.endpoint


def paths(given: str | Path | None) -> list[Path]:
    """Return the kubeconfig files to read.

    `given` is one path, or a list of paths in the format of KUBECONFIG. With None, the files are
    found as kubectl finds them: in KUBECONFIG, or else at ~/.kube/config.
    """
    text = os.environ.get("KUBECONFIG", "") if given is None else str(given)
    if given is not None and (Path(text).exists() or os.pathsep not in text):
        return [Path(text)]
    listed = [Path(name) for name in dict.fromkeys(text.split(os.pathsep)) if name]
    return [path for path in (listed if text else [Path.home() / ".kube/config"]) if path.exists()]


def _read(files: list[Path], name: str | None) -> Context:
    if not files:
        raise NotConfigured("there is no kube-config: set KUBECONFIG, or create ~/.kube/config")
    # A pod never needs this module, or the YAML parser that it imports.
    from ._kubeconfig_loader import load

    return load(files, name)
