"""Creates an Adapter or a Peripheral, or adds the operator's metadata to an existing object."""

from __future__ import annotations

import base64
import json
import logging
from typing import Any

from draplugin.kube import SECRETS, Api, Invalid, NotFound, Object

from ... import names
from ...kinds.formats import format_problem
from ...kinds.metadata import version_precondition
from ...kinds.resources import ADAPTERS
from ...plan.actions import Adopt

_log = logging.getLogger(__name__)


async def adopt(api: Api, namespace: str, action: Adopt) -> None:
    """Create an Adapter or a Peripheral, or add the operator's metadata to the existing object.

    A new object gets the settings that `kubectl bluetooth restore` has left for it in a Secret in
    `namespace`, if there is such a Secret. That Secret is then deleted. Errors of the API calls are
    passed on.
    """
    metadata = {
        "name": action.name,
        "labels": dict(action.labels),
        "finalizers": [action.finalizer],
        "annotations": names.KEEP_ANNOTATIONS,
    }
    saved = await _saved(api, namespace, action) if action.over is None else None
    spec = action.restrictions.spec()
    if saved is None and not spec:
        body = {"metadata": metadata | version_precondition(action.over), "spec": {}}
        await api.apply(action.resource, body)
        return
    # The object is created without a server-side apply, because the operator's next apply would
    # remove the spec.
    kind = {"apiVersion": action.resource.api_version, "kind": action.resource.kind}
    bare: Object = {**kind, "metadata": metadata, "spec": spec}
    try:
        await api.create(action.resource, _with(saved, bare) if saved else bare)
    except (Invalid, ValueError, LookupError, TypeError) as error:
        _log.error("the restored settings of %s are not used: %r", action.target, error)
        await api.create(action.resource, bare)
        # The Secret is kept, because it may be the only copy of these settings.
        return
    if saved is not None:
        await api.delete(SECRETS, saved["metadata"]["name"], namespace)


async def _saved(api: Api, namespace: str, action: Adopt) -> Object | None:
    """Return the Secret with the backed-up settings of the object to create, or None.

    `kubectl bluetooth restore` leaves such a Secret if it runs before the operator is installed.
    """
    prefix = names.IDENTITY_PREFIX if action.resource is ADAPTERS else names.SECRET_PREFIX
    try:
        return await api.get(SECRETS, f"{prefix}{action.name}{names.SPEC_SUFFIX}", namespace)
    except NotFound:
        return None


def _with(secret: Object, bare: Object) -> Object:
    """Return the manifest `bare` with the spec, labels and annotations that `secret` has saved.

    Where both set a value, the value in `bare` is used.
    """
    marker = (secret["metadata"].get("annotations") or {}).get(names.FORMAT_ANNOTATION)
    if problem := format_problem(marker):
        raise ValueError(problem)
    saved: Any = json.loads(base64.b64decode(secret["data"]["object"]))
    own = bare["metadata"]
    marks = {part: {**saved["metadata"][part], **own[part]} for part in ("labels", "annotations")}
    return {**bare, "metadata": own | marks, "spec": {**saved["spec"], **bare["spec"]}}
