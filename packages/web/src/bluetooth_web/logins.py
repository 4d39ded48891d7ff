"""Finds the login of a browser, and turns an invitation of `kubectl bluetooth invite` into one."""

from __future__ import annotations

import hmac
import secrets
from collections.abc import Iterable

from draplugin.kube import SECRETS, Conflict, NotFound, Object
from kubectl_bluetooth.shared.logins import (
    INVITATION,
    SESSION,
    TYPE,
    has_expired,
    is_readable,
    stored,
)

from .cluster import Cluster
from .pages import Refusal


def find(logins: Iterable[Object], key: str, value: str) -> Object | None:
    """Return the Secret with the hash of this value, unless it is being deleted or unreadable."""
    return _matching(filter(is_readable, logins), key, value)


def refuse_later_format(logins: Iterable[Object], key: str, value: str) -> None:
    """Raise Refusal if this value belongs to a Secret that only a later release reads."""
    if _matching((login for login in logins if not is_readable(login)), key, value):
        text = "A later release has stored this login. Ask the administrator to update the page."
        raise Refusal(409, "This page needs an update", text)


def _matching(logins: Iterable[Object], key: str, value: str) -> Object | None:
    wanted = stored(value)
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
    known = await api.list(SECRETS, namespace, field_selector=f"type={TYPE}")
    login = find(known, INVITATION, code)
    if login is None:
        refuse_later_format(known, INVITATION, code)
        return None
    if has_expired(login, cluster.clock()):
        return None
    session = secrets.token_urlsafe(32)
    try:
        # With its resourceVersion, so that only one of two simultaneous attempts succeeds.
        written = await api.replace(SECRETS, {**login, "data": {SESSION: stored(session)}})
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
    return find([fresh], SESSION, session) is not None
