"""The result of reading a kubeconfig: one context with its server and credentials."""

from __future__ import annotations

from dataclasses import dataclass

from ._transport import Endpoint


@dataclass(frozen=True, slots=True)
class Context:
    """One context of a kubeconfig. Its credentials end at `expires`, in seconds since the epoch."""

    name: str
    namespace: str
    endpoint: Endpoint
    expires: float
