"""Give one test after another an empty cluster, without starting a control plane for each.

A start costs about ten seconds of processor time. Deleting what a test has created is much cheaper.
The objects of a new cluster, such as the namespace default, stay as the test has left them. A test
that changes one of them, or restarts a component, has to start a control plane of its own.
"""

from __future__ import annotations

import json
from collections.abc import Callable, Iterator
from contextlib import contextmanager, suppress
from typing import NamedTuple

from harness.cluster.client import Object
from harness.cluster.controlplane import ControlPlane
from harness.cluster.kubectl import Kubectl, KubectlError
from harness.waiting import wait_until

_SECONDS = 120.0
# The components keep creating events, objects in their own namespace, and two in every namespace.
_EVENTS = ("events", "events.events.k8s.io")
_OWN_NAMESPACE = "kube-system"
_IN_EVERY_NAMESPACE = (("ServiceAccount", "default"), ("ConfigMap", "kube-root-ca.crt"))


class _Name(NamedTuple):
    kind: str
    namespace: str
    name: str


class ReusedControlPlane:
    """A control plane that is emptied between its users. `start` is called for the first one."""

    def __init__(self, start: Callable[[], ControlPlane]) -> None:
        self._start = start
        self._running: ControlPlane | None = None
        self._kinds: list[str] = []
        self._original: set[_Name] = set()
        self._is_lent = False

    @contextmanager
    def lend(self) -> Iterator[ControlPlane]:
        """Yield the control plane, with only the objects of a new cluster."""
        assert not self._is_lent, "another fixture is still using the empty cluster"
        # Emptying it now, and not after its use, saves that work after the last user.
        if self._running is None:
            self._running = self._start()
            self._kinds = _kinds(self._running.kubectl)
            self._original = set(_objects(self._running.kubectl, self._kinds))
        else:
            self._empty(self._running.kubectl)
        self._is_lent = True
        try:
            yield self._running
        finally:
            self._is_lent = False

    def stop(self) -> None:
        """Stop the control plane if it was started."""
        if self._running is not None:
            self._running.stop()

    def _empty(self, kubectl: Kubectl) -> None:
        # The objects of a CRD disappear with it, but only if they have no finalizers. And a policy
        # refuses to delete the operator's namespace while a Peripheral exists.
        for crd in kubectl.get("customresourcedefinitions")["items"]:
            _delete(kubectl, _objects(kubectl, [crd["metadata"]["name"]]))

        def delete_the_rest() -> list[_Name]:
            found = _objects(kubectl, self._kinds)
            left = {name: item for name, item in found.items() if name not in self._original}
            _delete(kubectl, left)
            return list(left)

        expected = "no objects of earlier tests"
        wait_until(delete_the_rest, expected, accept=[].__eq__, seconds=_SECONDS, interval=1)
        # The API server removes a deleted CRD from its discovery a moment later.
        wait_until(lambda: _kinds(kubectl), "no kinds of CRDs", accept=self._kinds.__eq__)


def _kinds(kubectl: Kubectl) -> list[str]:
    names = kubectl("api-resources", "--verbs=list,delete", "--output=name").split()
    return sorted(name for name in names if name not in _EVENTS)


def _objects(kubectl: Kubectl, kinds: list[str]) -> dict[_Name, Object]:
    objects = {}
    for item in kubectl.get(",".join(kinds), "--all-namespaces")["items"]:
        metadata = item["metadata"]
        name = _Name(item["kind"], metadata.get("namespace", ""), metadata["name"])
        if name.namespace != _OWN_NAMESPACE and (name.kind, name.name) not in _IN_EVERY_NAMESPACE:
            objects[name] = item
    return objects


def _remove_finalizers(kubectl: Kubectl, objects: dict[_Name, Object]) -> None:
    """Remove the finalizers of objects, because no operator runs that would do it."""
    # The API server needs the finalizer of a CRD to delete the CRD's objects from the datastore.
    items = [
        item
        for name, item in objects.items()
        if item["metadata"].get("finalizers") and name.kind != "CustomResourceDefinition"
    ]
    patch = '--patch={"metadata": {"finalizers": null}}'
    # A controller can delete an object meanwhile. If one remains, `_empty` fails with its name.
    with suppress(KubectlError):
        if items:
            kubectl("patch", "--filename=-", "--type=merge", patch, stdin=_as_list(items))


def _delete(kubectl: Kubectl, objects: dict[_Name, Object]) -> None:
    items = [item for item in objects.values() if "deletionTimestamp" not in item["metadata"]]
    options = ("--ignore-not-found", "--wait=false", "--force")
    if items:
        kubectl("delete", "--filename=-", *options, stdin=_as_list(items))
    _remove_finalizers(kubectl, objects)


def _as_list(items: list[Object]) -> str:
    return json.dumps({"apiVersion": "v1", "kind": "List", "items": items})
