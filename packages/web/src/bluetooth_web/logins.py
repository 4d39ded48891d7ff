"""Finds the login of a browser, and turns an invitation of `kubectl bluetooth invite` into one."""

from __future__ import annotations

import hashlib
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

_NONCE_LENGTH = 32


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


def mark_of(login: Object | None) -> str:
    """Return a value for a label that stands for one login."""
    name = login["metadata"]["name"] if login else ""
    return hashlib.sha256(name.encode()).hexdigest()[:16]


async def exchange(cluster: Cluster, code: str, nonce: str = "") -> str | None:
    """Use an invitation up, and return the value of the cookie; None if it is not valid.

    The browser drops the answer to its first tap when it sends a second one. So the cookie follows
    from the code and the random `nonce` of the form, and only that form gets it again.
    Raises Refusal if the invitation has a later format.
    """
    session = secrets.token_urlsafe(32)
    if len(nonce) >= _NONCE_LENGTH:
        key, text = (it.encode(errors="replace") for it in (nonce, code))
        session = hmac.new(key, text, "sha256").hexdigest()
    known = await _read(cluster)
    if (login := find(known, INVITATION, code)) and not has_expired(login, cluster.clock()):
        try:
            # With its resourceVersion, so that only one of two simultaneous attempts succeeds.
            used = {**login, "data": {SESSION: stored(session)}}
            await cluster.shown(cluster.logins, await cluster.api.replace(SECRETS, used))
        except (Conflict, NotFound):
            known = await _read(cluster)
        else:
            return session
    login = find(known, SESSION, session)
    if login is None or has_expired(login, cluster.clock()):
        refuse_later_format(known, INVITATION, code)
        return None
    await cluster.shown(cluster.logins, login)
    return session


async def _read(cluster: Cluster) -> list[Object]:
    namespace = cluster.settings.namespace
    return await cluster.api.list(SECRETS, namespace, field_selector=f"type={TYPE}")


async def is_still_valid(cluster: Cluster, login: Object, session: str) -> bool:
    """Ask the API server itself, because the copy can be behind."""
    try:
        fresh = await cluster.api.get(
            SECRETS, login["metadata"]["name"], cluster.settings.namespace
        )
    except NotFound:
        return False
    return find([fresh], SESSION, session) is not None
