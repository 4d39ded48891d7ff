"""Requests to the Kubernetes API, with objects as plain dicts and typed errors.

Objects of resource.k8s.io always have the format of v1; they are converted if the API server only
serves an older version. The version is chosen for each kind: Kubernetes 1.34 serves claims in v1,
but DeviceTaintRules only in v1alpha3. Requests are not retried; that is up to the caller.
"""

from __future__ import annotations

import asyncio
import datetime
import hashlib
import json
import logging
import os
from collections.abc import AsyncIterator, Callable, Mapping, Sequence
from contextlib import asynccontextmanager
from functools import partial
from pathlib import Path
from typing import Any

from draplugin.api import _versions as versions
from draplugin.api._formats import cut
from draplugin.api._models import Readable, plain
from draplugin.api._versions import GROUP, Object

from ._errors import AlreadyExists, ApiError, NotConfigured, NotFound, Unavailable
from ._lists import parse_list, with_limited_depth
from ._resources import (
    DEVICECLASSES,
    EVENTS,
    RESOURCECLAIMS,
    RESOURCECLAIMTEMPLATES,
    RESOURCESLICES,
    Resource,
)
from ._serviceaccount import ServiceAccount
from ._transport import Credentials, Query, Transport

_log = logging.getLogger("draplugin")
_MERGE = "application/merge-patch+json"
_JSON_PATCH = "application/json-patch+json"
_APPLY = "application/apply-patch+yaml"
PAGE_SIZE = 500
MAX_NOTE_BYTES = 1024
# Every version of resource.k8s.io has these resources, so they need no discovery of their own.
_IN_EVERY_VERSION = frozenset(
    resource.plural
    for resource in (DEVICECLASSES, RESOURCECLAIMS, RESOURCECLAIMTEMPLATES, RESOURCESLICES)
)
# This alias is needed because `list` is the name of a method in the class Api.
Objects = list[Object]


class Api:
    """A client for one API server.

    `manager` is the field manager, the reporting controller of events, and the user agent. Methods
    raise the exceptions of `draplugin.kube`. A request that takes more than `timeout` seconds
    raises Unavailable.
    """

    def __init__(
        self, transport: Transport, *, manager: str = "draplugin", timeout: float = 30.0
    ) -> None:
        self._transport = transport
        self.manager = manager
        self.timeout = timeout
        #: The namespace of the kubeconfig's context or of the pod.
        self.namespace = "default"
        #: A description of the cluster for messages to users.
        self.origin = "the cluster"
        self._dra_version: str | None = None
        # The versions of the other resources of resource.k8s.io, by plural.
        self._discovered: dict[str, str] = {}
        self._negotiating = asyncio.Lock()

    @classmethod
    async def connect(
        cls,
        kubeconfig: str | Path | None = None,
        *,
        manager: str = "draplugin",
        timeout: float = 30.0,
        context: str | None = None,
    ) -> Api:
        """Create a client from a kubeconfig, the pod's service account, or the user's kubeconfig.

        `context` is the name of a context in the kubeconfig, or "" for its current context. If
        `context` is given, the service account is not used. This sends no request. Raises
        NotConfigured if there are no credentials.
        """
        if not isinstance(kubeconfig, str | os.PathLike | None):
            return await cls.from_client(kubeconfig, manager=manager, timeout=timeout)
        credentials, proxy, namespace, origin = await _find_credentials(kubeconfig, context)
        api = cls(Transport(credentials, manager, proxy), manager=manager, timeout=timeout)
        api.namespace = namespace
        api.origin = origin
        return api

    @classmethod
    async def from_client(
        cls, client: object, *, manager: str = "draplugin", timeout: float = 30.0
    ) -> Api:
        """Create a client from an `ApiClient` or `Configuration` of the package `kubernetes`.

        The classes of `kubernetes.aio` work too. The server, certificates, proxy and headers of
        `client` are used, and `client` refreshes the token before each request. It stays open when
        the new client is closed. Raises NotConfigured.
        """
        from ._official_client import ClientCredentials

        credentials = ClientCredentials(client)
        proxy = (await credentials.endpoint()).proxy
        return cls(Transport(credentials, manager, proxy), manager=manager, timeout=timeout)

    def impersonating(self, user: str) -> Api:
        """Return a client that acts as another user, like `kubectl --as`.

        Both clients share their connections, so close only the original client.
        """
        return Api(self._transport.impersonating(user), manager=self.manager, timeout=self.timeout)

    @property
    def clock_offset(self) -> float:
        """By how many seconds the server's clock is ahead of this computer's, to about a second.

        It comes from the header `Date` of the last response, and is 0 before the first.
        """
        return self._transport.clock_offset

    async def __aenter__(self) -> Api:
        return self

    async def __aexit__(self, *exc: object) -> None:
        await self.close()

    async def close(self) -> None:
        """Close all connections."""
        await self._transport.close()

    async def server_version(self) -> tuple[int, int]:
        """Return the version of the API server as (major, minor)."""
        version = await self._transport.request("GET", "/version", timeout=self.timeout)
        minor = "".join(
            character for character in str(version.get("minor", "0")) if character.isdigit()
        )
        return int(version.get("major") or 0), int(minor or 0)

    async def dra_version(self, *, refresh: bool = False) -> str:
        """Return the version of resource.k8s.io for classes, claims and slices, preferably `v1`.

        It is determined once, or again with `refresh`. Raises NotFound if none is supported.
        """
        async with self._negotiating:
            if self._dra_version is None or refresh:
                self._dra_version = await self._negotiate()
            return self._dra_version

    async def get(self, resource: Resource, name: str, namespace: str | None = None) -> Object:
        """Return one object. Raises NotFound if it does not exist."""
        return await self._call("GET", resource, namespace, name)

    async def list(
        self,
        resource: Resource,
        namespace: str | None = None,
        *,
        label_selector: str | None = None,
        field_selector: str | None = None,
    ) -> Objects:
        """Return all objects without their managedFields, read in pages of 500."""
        query = selectors(label_selector, field_selector)
        return (await self.list_with_version(resource, namespace, query))[0]

    async def list_with_version(
        self,
        resource: Resource,
        namespace: str | None = None,
        query: Query = (),
        *,
        keep: Callable[[Object], Object] = lambda obj: obj,
        page_size: int | None = None,
    ) -> tuple[Objects, str]:
        """Return the objects that match the selectors in `query`, and the version for a watch.

        `keep` converts each object before the next object is parsed, which can save memory.
        `page_size` is the largest number of objects in one page, by default `PAGE_SIZE`.
        """
        items: Objects = []
        query = [("limit", str(page_size or PAGE_SIZE)), *query]
        token = ""
        while True:
            page_query = [*query, ("continue", token)] if token else query
            page = await self._call("GET", resource, namespace, query=page_query, keep=keep)
            items += page.get("items") or ()
            metadata = page.get("metadata") or {}
            token = metadata.get("continue") or ""
            if not token:
                return items, str(metadata.get("resourceVersion") or "")

    async def create(self, resource: Resource, body: Readable, *, dry_run: bool = False) -> Object:
        """Create an object and return it as stored. Raises AlreadyExists if it exists.

        With `dry_run`, the server validates the object and sets defaults but does not store it.
        """
        body = _with_kind(resource, _as_dict(body))
        query = [("dryRun", "All")] if dry_run else []
        return await self._call("POST", resource, _namespace(body), query=query, body=body)

    async def replace(
        self, resource: Resource, body: Readable, *, subresource: str | None = None
    ) -> Object:
        """Replace an object. Raises Conflict if its resourceVersion is outdated."""
        body = _with_kind(resource, _as_dict(body))
        metadata = body["metadata"]
        return await self._call(
            "PUT", resource, _namespace(body), metadata["name"], subresource, body=body
        )

    async def apply(
        self,
        resource: Resource,
        body: Readable,
        *,
        force: bool = True,
        subresource: str | None = None,
        manager: str | None = None,
    ) -> Object:
        """Create or update an object with server-side apply.

        The server removes the fields that this manager owns and `body` lacks. With `force`, this
        manager takes over conflicting fields from other managers. Without `force`, a field of
        another manager raises Conflict.
        """
        body = {"apiVersion": resource.api_version, "kind": resource.kind, **_as_dict(body)}
        query = [("fieldManager", manager or self.manager), ("force", str(force).lower())]
        return await self._call(
            "PATCH",
            resource,
            _namespace(body),
            body["metadata"]["name"],
            subresource,
            query=query,
            body=body,
            content_type=_APPLY,
        )

    async def apply_status(
        self, resource: Resource, body: Readable, *, force: bool = True, manager: str | None = None
    ) -> Object:
        """Update the status with server-side apply; `body` has `metadata` and `status`."""
        return await self.apply(resource, body, force=force, subresource="status", manager=manager)

    async def patch(
        self,
        resource: Resource,
        name: str,
        patch: Mapping[str, Any] | Sequence[Any],
        namespace: str | None = None,
        *,
        subresource: str | None = None,
    ) -> Object:
        """Patch an object with a merge patch (a mapping) or a JSON patch (a list of operations)."""
        return await self._call(
            "PATCH",
            resource,
            namespace,
            name,
            subresource,
            query=[("fieldManager", self.manager)],
            body=patch,
            content_type=_MERGE if isinstance(patch, Mapping) else _JSON_PATCH,
        )

    async def delete(
        self,
        resource: Resource,
        name: str,
        namespace: str | None = None,
        *,
        uid: str | None = None,
        resource_version: str | None = None,
    ) -> bool:
        """Delete an object and return whether it existed.

        Raises Conflict if `uid` or `resource_version` is given and does not match the object.
        """
        given = {
            key: value
            for key, value in (("uid", uid), ("resourceVersion", resource_version))
            if value
        }
        options = {"apiVersion": "v1", "kind": "DeleteOptions", "preconditions": given}
        body = options if given else None
        try:
            await self._call("DELETE", resource, namespace, name, body=body)
        except NotFound:
            return False
        return True

    async def event(
        self,
        regarding: Mapping[str, Any],
        *,
        reason: str,
        note: str,
        type: str = "Warning",  # noqa: A002 - the field's name in the API
        action: str | None = None,
        instance: str | None = None,
    ) -> bool:
        """Create an event about an object and return whether the server has accepted it.

        Repeating an event increases its count. API errors are logged and not raised.
        """
        note = cut(note, MAX_NOTE_BYTES, "…")
        instance = instance or self.manager
        seed = "\0".join([regarding.get("uid", ""), type, reason, note, self.manager, instance])
        digest = hashlib.sha256(seed.encode()).hexdigest()[:16]
        body = {
            "apiVersion": EVENTS.api_version,
            "kind": EVENTS.kind,
            "metadata": {
                "name": f"{str(regarding.get('name', 'object'))[:200]}.{digest}",
                # Events about cluster-scoped objects are in `default` (client-go tools/events).
                "namespace": regarding.get("namespace") or "default",
            },
            "eventTime": datetime.datetime.now(datetime.UTC).strftime("%Y-%m-%dT%H:%M:%S.%fZ"),
            "type": type,
            "reason": reason[:128],
            "action": (action or reason)[:128],
            "note": note,
            "regarding": dict(regarding),
            "reportingController": self.manager,
            "reportingInstance": instance[:128],
        }
        try:
            try:
                await self.create(EVENTS, body)
            except AlreadyExists:
                await self._increase_count(body)
        except ApiError as error:
            _log.warning("cannot create event %s for %s: %s", reason, regarding.get("name"), error)
            return False
        return True

    @asynccontextmanager
    async def watch(
        self, resource: Resource, namespace: str | None, query: Query, *, timeout: float
    ) -> AsyncIterator[AsyncIterator[tuple[str, Object]]]:
        """Open a watch that yields pairs of event type and object."""
        resource = await self._resolve(resource)
        path = resource.path(namespace)
        full = [("watch", "true"), *query]
        try:
            async with self._transport.lines(path, query=full, timeout=timeout) as lines:
                yield _events(resource, lines)
        except NotFound as error:
            # The next watch uses another version.
            await self._forget_unserved(resource, error)
            raise

    async def _call(
        self,
        method: str,
        resource: Resource,
        namespace: str | None = None,
        name: str | None = None,
        subresource: str | None = None,
        *,
        query: Query = (),
        body: Any = None,
        content_type: str = "application/json",
        keep: Callable[[Object], Object] | None = None,
    ) -> Object:
        async def send(version: Resource) -> Object:
            is_converted = _is_dra(version) and isinstance(body, dict)
            sent = versions.from_v1(body, version.version) if is_converted else body
            received = await self._transport.request(
                method,
                version.path(namespace, name, subresource),
                query=query,
                body=sent,
                content_type=content_type,
                timeout=self.timeout,
                parse=partial(_page, version, keep) if keep else json.loads,
            )
            return received if keep else _received(version, received)

        resolved = await self._resolve(resource)
        try:
            return await send(resolved)
        except NotFound as error:
            if not await self._forget_unserved(resource, error):
                raise
            return await send(await self._resolve(resource))

    async def _resolve(self, resource: Resource) -> Resource:
        """Return the resource in the version that the server has. Raises NotFound."""
        if not _is_dra(resource):
            return resource
        if resource.plural in _IN_EVERY_VERSION:
            return resource.with_version(await self.dra_version())
        if resource.plural not in self._discovered:
            self._discovered[resource.plural] = await self._discover(resource.plural)
        return resource.with_version(self._discovered[resource.plural])

    async def _forget_unserved(self, resource: Resource, error: NotFound) -> bool:
        """Drop the chosen version if the error says that it is not served; return whether so."""
        if not _is_dra(resource):
            return False
        if resource.plural in _IN_EVERY_VERSION:
            # The 404 for an unknown version has no reason.
            if not error.reason:
                await self.dra_version(refresh=True)
            return not error.reason
        # The 404 for an unknown resource in a known version has a reason, but names no object.
        is_unserved = not (error.body.get("details") or {}).get("name")
        if is_unserved:
            self._discovered.pop(resource.plural, None)
        return is_unserved

    async def _served_versions(self) -> Sequence[str]:
        group = await self._transport.request("GET", f"/apis/{GROUP}", timeout=self.timeout)
        return [entry["version"] for entry in group.get("versions") or ()]

    async def _negotiate(self) -> str:
        served = await self._served_versions()
        chosen = versions.newest(served)
        if chosen is None:
            raise NotFound(
                f"the API server serves {GROUP} {', '.join(served) or 'in no version'}; "
                f"one of {', '.join(versions.VERSIONS)} is required",
                status=404,
            )
        return chosen

    async def _discover(self, plural: str) -> str:
        """Return the newest supported version of resource.k8s.io that has this resource."""
        served = await self._served_versions()
        for version in (version for version in versions.VERSIONS if version in served):
            path = f"/apis/{GROUP}/{version}"
            listed = await self._transport.request("GET", path, timeout=self.timeout)
            if any(entry.get("name") == plural for entry in listed.get("resources") or ()):
                return version
        raise NotFound(f"the API server does not serve {plural}.{GROUP}", status=404)

    async def _increase_count(self, body: Object) -> None:
        metadata = body["metadata"]
        current = await self.get(EVENTS, metadata["name"], metadata["namespace"])
        count = int((current.get("series") or {}).get("count") or 1) + 1
        series = {"count": count, "lastObservedTime": body["eventTime"]}
        await self.patch(EVENTS, metadata["name"], {"series": series}, metadata["namespace"])


async def _find_credentials(
    kubeconfig: str | Path | None, context: str | None
) -> tuple[Credentials, str | None, str, str]:
    """Find credentials in a kubeconfig or in the pod's service account.

    Returns the credentials, the URL of their proxy, their default namespace, and a description of
    the cluster for messages.
    """
    problem = ""
    if kubeconfig is None and context is None:
        try:
            account = ServiceAccount.find()
            return account, None, account.namespace, "the cluster of this pod"
        except NotConfigured as error:
            problem = f"not in a pod ({error}), and "
    from ._kubeconfig import Kubeconfig

    credentials = Kubeconfig(kubeconfig, context)
    try:
        endpoint = await credentials.endpoint()
    except NotConfigured as error:
        raise NotConfigured(f"{problem}{error}") from error
    assert credentials.context is not None
    origin = f"context {credentials.context.name}, {endpoint.server.rpartition('@')[2]}"
    return credentials, endpoint.proxy, credentials.context.namespace, origin


def selectors(label_selector: str | None, field_selector: str | None) -> list[tuple[str, str]]:
    """Return the selectors as query parameters."""
    pairs = (("labelSelector", label_selector), ("fieldSelector", field_selector))
    return [(name, value) for name, value in pairs if value]


def reference(obj: Readable) -> dict[str, str]:
    """Return a reference to an object for `Api.event`."""
    obj = _as_dict(obj)
    fields = {**obj, **obj["metadata"]}
    names = ("apiVersion", "kind", "namespace", "name", "uid")
    return {name: str(fields[name]) for name in names if fields.get(name)}


def _with_kind(resource: Resource, body: Object) -> Object:
    """Add the kind to an object of resource.k8s.io, because its conversion depends on the kind."""
    return {"kind": resource.kind, **body} if _is_dra(resource) else body


def _as_dict(body: Readable) -> Object:
    if isinstance(body, Mapping):
        return dict(body)
    obj = plain(body)
    return versions.to_v1(obj, obj.get("apiVersion", "v1").rpartition("/")[2])


def _is_dra(resource: Resource) -> bool:
    return resource.group == GROUP


def _page(resource: Resource, keep: Callable[[Object], Object], data: bytes) -> Object:
    """Parse one page of a list, and reduce each item with `keep` before the next is parsed."""
    # The items of a list have no kind and apiVersion.
    kind = {"apiVersion": resource.api_version, "kind": resource.kind}
    return parse_list(data, lambda item: keep(_received(resource, {**kind, **item})))


def _received(resource: Resource, obj: Object) -> Object:
    """Remove the managedFields, and convert objects of resource.k8s.io to v1."""
    metadata = obj.get("metadata")
    if isinstance(metadata, dict) and not _keeps_managed_fields(resource, metadata):
        metadata.pop("managedFields", None)
    return versions.to_v1(obj, resource.version) if _is_dra(resource) else obj


def _keeps_managed_fields(resource: Resource, metadata: Mapping[str, Any]) -> bool:
    annotations = metadata.get("annotations")
    return isinstance(annotations, dict) and resource.managed_fields_with in annotations


def _namespace(body: Mapping[str, Any]) -> str | None:
    namespace = body["metadata"].get("namespace")
    return str(namespace) if namespace else None


async def _events(
    resource: Resource, lines: AsyncIterator[bytes]
) -> AsyncIterator[tuple[str, Object]]:
    async for line in lines:
        try:
            event = json.loads(with_limited_depth(line))
            kind = event["type"]
            obj = event["object"]
        except (ValueError, KeyError, TypeError) as error:
            raise Unavailable(f"watch of {resource.plural}: invalid line: {error!r}") from error
        if kind in ("ADDED", "MODIFIED", "DELETED"):
            obj = _received(resource, obj)
        yield kind, obj
