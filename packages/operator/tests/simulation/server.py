"""A model of the API server. tests/api/test_preconditions.py compares it with the real one."""

from __future__ import annotations

import asyncio
import itertools
import json
import re
from collections.abc import Callable, Mapping
from typing import Any

from bluetooth_operator.kinds.conditions import rfc3339
from draplugin.kube import AlreadyExists, Conflict, Invalid, NotFound, Resource

EPOCH = 1_800_000_000.0
KINDS = {
    kind.lower() + "s": kind
    for kind in (
        *("Adapter", "Peripheral", "PairingRequest", "Secret", "Lease", "Node", "Namespace"),
        *("ResourceSlice", "ResourceClaim", "Event", "CustomResourceDefinition"),
        "DeviceTaintRule",
    )
} | {"deviceclasses": "DeviceClass"}
# These are not part of `objects` and `history`, which tests compare.
BACKGROUND = ("Lease", "ResourceSlice", "Event")

Key = tuple[str, str]  # kind and name


def now() -> float:
    """Seconds since the epoch, by the event loop's clock."""
    return EPOCH + asyncio.get_running_loop().time()


class Server:
    """`log` has each change as its key, the object before and the object after.

    `history` has each version of the objects, and None for a deletion. While `available` is false,
    each connection is refused. `watchers` are called after each change.
    """

    available = True
    minor_version = "37"
    has_taint_rules = True

    def __init__(self) -> None:
        self.stored: dict[Key, Any] = {}
        self.log: list[tuple[Key, Any, Any]] = [(("", ""), None, None)] * 2
        self.watchers: list[Callable[[], None]] = []
        self._uids = itertools.count(2)

    def snapshot(self) -> tuple[dict[Key, Any], list[Any]]:
        """A copy of the datastore."""
        return dict(self.stored), list(self.log)

    def go_back(self, snapshot: tuple[dict[Key, Any], list[Any]], bump: int = 0) -> None:
        """Restore the datastore, as etcdutl does with --bump-revision. No watch may be open."""
        self.stored, self.log[:] = dict(snapshot[0]), snapshot[1] + snapshot[1][:1] * bump

    @property
    def objects(self) -> dict[Key, Any]:
        return {key: found for key, found in self.stored.items() if key[0] not in BACKGROUND}

    @property
    def history(self) -> list[tuple[Key, Any]]:
        return [(key, found) for key, _, found in self.log[2:] if key[0] not in BACKGROUND]

    def create(self, resource: Resource, body: Mapping[str, Any]) -> None:
        """Create an object as a user."""
        self.post(resource.kind, body)

    def update(self, resource: Resource, name: str, **fields: Any) -> None:
        """Replace top-level fields of an object as a user."""
        self._store((resource.kind, name), {**self.get(resource.kind, name), **fields})

    def delete(self, resource: Resource, name: str) -> None:
        """Delete an object as a user."""
        self.remove(resource.kind, name, {})

    def get(self, kind: str, name: str) -> Any:
        if kind in ("Node", "Namespace", "CustomResourceDefinition"):
            return {"apiVersion": "v1", "kind": kind, "metadata": {"name": name, "uid": name}}
        if (kind, name) not in self.stored:
            raise NotFound(f"{kind} {name} not found", status=404, reason="NotFound")
        return self.stored[kind, name]

    def post(self, kind: str, body: Mapping[str, Any]) -> Any:
        key = kind, body["metadata"]["name"]
        if key in self.stored:
            raise AlreadyExists(f"{key} exists")
        facts = {"uid": f"uid-{next(self._uids)}", "creationTimestamp": rfc3339(now())}
        return self._store(key, {**body, "metadata": {**facts, **body["metadata"]}})

    def put(self, kind: str, name: str, body: Mapping[str, Any]) -> Any:
        before = self._checked(kind, name, body["metadata"])
        metadata = {**before["metadata"], **body["metadata"]}
        return self._store((kind, name), {**body, "metadata": metadata})

    def apply(self, kind: str, name: str, body: Mapping[str, Any], status: bool) -> Any:
        if (kind, name) not in self.stored and not status:
            if body["metadata"].get("uid"):
                raise Conflict(f"uid mismatch: {kind} {name} does not exist")
            return self.post(kind, body)
        before = self._checked(kind, name, body["metadata"])
        if status and kind == "ResourceClaim":  # the rest belongs to the scheduler
            return self._store(
                (kind, name), {**before, "status": before["status"] | body["status"]}
            )
        if status:
            return self._store((kind, name), {**before, "status": body["status"]})
        old, new = before["metadata"], body["metadata"]
        if "deletionTimestamp" in old and set(new.get("finalizers", ())) - {*old["finalizers"]}:
            raise Invalid("no new finalizers can be added if the object is being deleted")
        # The operator owns all of a Secret and of a Lease, and nothing in the spec of its kinds.
        spec = {"spec": body.get("spec") or before["spec"]} if "spec" in before else {}
        return self._store((kind, name), {**before, **body, **spec, "metadata": {**old, **new}})

    def merge(self, kind: str, name: str, patch: Mapping[str, Any]) -> Any:
        before = self._checked(kind, name, patch.get("metadata", {}))
        return self._store((kind, name), _merged(before, patch))

    def remove(self, kind: str, name: str, preconditions: Mapping[str, str]) -> Any:
        before = self._checked(kind, name, preconditions)
        marked = {"deletionTimestamp": rfc3339(now()), **before["metadata"]}
        return self._store((kind, name), {**before, "metadata": marked})

    def _checked(self, kind: str, name: str, expected: Mapping[str, Any]) -> Any:
        found = self.get(kind, name)
        for field in ("uid", "resourceVersion"):
            if expected.get(field) not in (None, "", found["metadata"][field]):
                raise Conflict(f"{kind} {name} has another {field}", status=409)
        return found

    def _store(self, key: Key, value: Any) -> Any:
        before, value = self.stored.get(key), json.loads(json.dumps(value))
        for device in value["spec"].get("devices", ()) if key[0] == "ResourceSlice" else ():
            for taint in device.get("taints", ()):
                taint.setdefault("timeAdded", rfc3339(now()))
        if value == before:
            return before
        metadata, old = value["metadata"], before or {"metadata": {"generation": 0}}
        is_new = before is None or value.get("spec") != before.get("spec")
        metadata["generation"] = old["metadata"]["generation"] + is_new
        metadata["resourceVersion"] = str(len(self.log) + 1)
        is_gone = "deletionTimestamp" in metadata and not metadata.get("finalizers")
        if is_gone:
            del self.stored[key]
        else:
            self.stored[key] = value
        self.log.append((key, before, None if is_gone else value))
        for watcher in tuple(self.watchers):
            watcher()
        return value


def matches(found: Any, query: Mapping[str, str]) -> bool:
    """Whether an object exists and matches the selectors of a request."""
    if found is None:
        return False
    for term in filter(None, query.get("fieldSelector", "").split(",")):
        path, _, expected = term.partition("=")
        section, member = path.split(".")
        if found.get(section, {}).get(member, "") != expected:
            return False
    if "labelSelector" not in query:
        return True
    name, *values = re.split(r"=| in \(|,", query["labelSelector"].rstrip(")"))
    value = found["metadata"].get("labels", {}).get(name)
    return value in values if values else value is not None


def _merged(before: Any, patch: Any) -> Any:
    if not isinstance(patch, dict):
        return patch
    merged = {**(before or {}), **{k: _merged((before or {}).get(k), v) for k, v in patch.items()}}
    return {name: value for name, value in merged.items() if value is not None}
