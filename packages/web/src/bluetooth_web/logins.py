"""Invitations and logins. Each is a Secret with a hash, which `kubectl bluetooth invite` creates.

The key `invitation` has the hash of the code in the link. Using it replaces it with `session`, the
hash of the cookie. Both are random and have at least 128 bits, so a plain SHA-256 is enough.
"""

from __future__ import annotations

import base64
import hashlib
import hmac
import secrets
from collections.abc import Iterable
from datetime import datetime

from draplugin.kube import SECRETS, Conflict, NotFound, Object

from .cluster import LOGIN, Cluster

VALID_FOR = 600  # seconds


def _stored(value: str) -> str:
    digest = hashlib.sha256(value.encode(errors="replace")).hexdigest()
    return base64.b64encode(digest.encode()).decode()


def find(logins: Iterable[Object], key: str, value: str) -> Object | None:
    """Return the Secret that has the hash of this value, unless it is being deleted."""
    wanted = _stored(value)
    for login in logins if value else ():
        is_same = hmac.compare_digest(login.get("data", {}).get(key, ""), wanted)
        if is_same and "deletionTimestamp" not in login["metadata"]:
            return login
    return None


async def exchange(cluster: Cluster, code: str) -> str | None:
    """Use an invitation up, and return the value of the cookie; None if it is not valid."""
    api, namespace = cluster.api, cluster.settings.namespace
    login = find(
        await api.list(SECRETS, namespace, field_selector=f"type={LOGIN}"), "invitation", code
    )
    if login is None:
        return None
    # The API server's time, because the clock of the inviting laptop can be wrong.
    created = datetime.fromisoformat(login["metadata"]["creationTimestamp"]).timestamp()
    if cluster.clock() > created + VALID_FOR:
        return None
    session = secrets.token_urlsafe(32)
    try:
        # With its resourceVersion, so that only one of two simultaneous attempts succeeds.
        written = await api.replace(SECRETS, {**login, "data": {"session": _stored(session)}})
    except (Conflict, NotFound):
        return None
    await cluster.shown(cluster.logins, written)
    return session


async def is_still_valid(cluster: Cluster, login: Object, session: str) -> bool:
    """Ask the API server itself, because the copy can be behind."""
    try:
        fresh = await cluster.api.get(
            SECRETS, login["metadata"]["name"], cluster.settings.namespace
        )
    except NotFound:
        return False
    return find([fresh], "session", session) is not None
