"""The claims that have devices of this node, and the taints that its slices have.

The kubelet never asks for a claim whose pod is evicted at once, so only a watch shows those. The
API server cannot select claims by their node; of all others only the name is kept.
"""

from __future__ import annotations

from collections.abc import Callable, Iterable

from draplugin import Taint
from draplugin.kube import RESOURCECLAIMS, Api, Change, Object, Reflector

from ..kinds.resource_claim import AllocatedClaim, allocated_claim

_IDENTITY = ("name", "namespace", "uid", "resourceVersion")


class Allocations:
    """Calls `changed` when `claims` has changed. `watch` has to be started."""

    def __init__(self, api: Api, node: str, changed: Callable[[], None]) -> None:
        self._node = node
        self._changed = changed
        self._claims: dict[str, AllocatedClaim] = {}
        self.watch = Reflector(api, RESOURCECLAIMS, keep=self._keep)
        self.watch.subscribe(self._follow)
        self.watch.subscribe_to_lists(changed)

    def claims(self) -> tuple[AllocatedClaim, ...] | None:
        """None until they are listed. With the permissions of 0.2.0 they never are."""
        return tuple(self._claims.values()) if self.watch.synced else None

    def _keep(self, raw: Object) -> Object:
        metadata = {name: raw["metadata"][name] for name in _IDENTITY}
        return {"metadata": metadata, "own": allocated_claim(raw, self._node)}

    def _follow(self, change: Change) -> None:
        before = self._claims.pop(change.key, None)
        own = None if change.kind == "deleted" else change.object["own"]
        if own is not None:
            self._claims[change.key] = own
        if own != before:
            self._changed()


class TaintSupport:
    """Whether the API server keeps taints. Only a slice that has one shows it."""

    def __init__(self) -> None:
        self._is_kept = True

    def observe(self, *, has_dropped: bool, has_some: bool) -> bool:
        """Return the last answer that a slice has given."""
        self._is_kept = not has_dropped and (has_some or self._is_kept)
        return self._is_kept


def published_taints(slices: Iterable[Object]) -> dict[str, tuple[Taint, ...]]:
    """The taints of each device, with the times that the API server has given them."""
    return {
        device["name"]: tuple(_taint(it) for it in device["taints"])
        for found in slices
        for device in found["spec"].get("devices") or ()
        if device.get("taints")
    }


def _taint(raw: Object) -> Taint:
    return Taint(raw["key"], raw["effect"], raw.get("value", ""), raw.get("timeAdded"))
