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

from .cluster import GROUP, LOGIN, Cluster
from .pages import Refusal

VALID_FOR = 600  # seconds
# The plugin writes the marker, except that of 0.2.0.
_MARKER, _FORMAT = f"{GROUP}/format", "2"


def _stored(value: str) -> str:
    digest = hashlib.sha256(value.encode(errors="replace")).hexdigest()
    return base64.b64encode(digest.encode()).decode()


def find(logins: Iterable[Object], key: str, value: str) -> Object | None:
    """Return the Secret with the hash of this value, unless it is being deleted or unreadable."""
    return _matching(filter(_is_readable, logins), key, value)


def refuse_later_format(logins: Iterable[Object], key: str, value: str) -> None:
    """Raise Refusal if this value belongs to a Secret that only a later release reads."""
    if _matching((login for login in logins if not _is_readable(login)), key, value):
        text = "A later release has stored this login. Ask the administrator to update the page."
        raise Refusal(409, "This page needs an update", text)


def _is_readable(login: Object) -> bool:
    """A later format may restrict a login in a way that this release would ignore."""
    return login["metadata"].get("annotations", {}).get(_MARKER) in (None, _FORMAT)


def _matching(logins: Iterable[Object], key: str, value: str) -> Object | None:
    wanted = _stored(value)
    for login in logins if value else ():
        is_same = hmac.compare_digest(login.get("data", {}).get(key, ""), wanted)
        if is_same and "deletionTimestamp" not in login["metadata"]:
            return login
    return None


async def exchange(cluster: Cluster, code: str) -> str | None:
    """Use an invitation up, and return the value of the cookie; None if it is not valid.

    Raises Refusal if the invitation has a later format.
    """
    api, namespace = cluster.api, cluster.settings.namespace
    known = await api.list(SECRETS, namespace, field_selector=f"type={LOGIN}")
    login = find(known, "invitation", code)
    if login is None:
        refuse_later_format(known, "invitation", code)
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
