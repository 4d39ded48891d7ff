"""Finds the login of a browser, and exchanges an invitation for a login.

`kubectl bluetooth invite` creates a Secret with the hash of an invitation code. When a browser
presents that code, the page replaces the hash with the hash of a new session cookie.
"""

from __future__ import annotations

import hashlib
import hmac
import secrets
from collections.abc import Iterable

from draplugin.kube import SECRETS, Conflict, NotFound, Object
from kubectl_bluetooth.model.kinds.login_secret import (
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
    """Return the login Secret whose entry `key` stores the hash of `value`, or None.

    `value` is an invitation code or a session cookie. Secrets that are being deleted, or are in the
    format of a later release, are ignored.
    """
    return _matching(filter(is_readable, logins), key, value)


def refuse_later_format(logins: Iterable[Object], key: str, value: str) -> None:
    """Raise Refusal if a code or cookie belongs to a login that only a later release can read.

    `key` is the entry of the Secrets that is compared with the hash of `value`.
    """
    if _matching((login for login in logins if not is_readable(login)), key, value):
        text = "A later release has stored this login. Ask the administrator to update the page."
        raise Refusal(409, "This page needs an update", text)


def _matching(logins: Iterable[Object], key: str, value: str) -> Object | None:
    """Return the Secret whose entry `key` is the hash of `value`, unless it is being deleted."""
    if not value:
        return None
    wanted = stored(value)
    for login in logins:
        is_same = hmac.compare_digest(login.get("data", {}).get(key, ""), wanted)
        if is_same and "deletionTimestamp" not in login["metadata"]:
            return login
    return None


def label_of(login: Object | None) -> str:
    """Return the label value that marks a PairingRequest as created by this login.

    The value is a short hash of the name of the login's Secret.
    """
    name = login["metadata"]["name"] if login else ""
    return hashlib.sha256(name.encode()).hexdigest()[:16]


async def exchange(cluster: Cluster, code: str, nonce: str = "") -> str | None:
    """Redeem an invitation code, and return the new session cookie; None if the code is invalid.

    An invitation works only once. But if the user taps twice, the browser discards the response to
    the first tap. So the cookie is derived from the code and the form's random `nonce`. The same
    form then gets the same cookie again, and no other form does.

    Raises Refusal if the invitation is in the format of a later release.
    """
    session = secrets.token_urlsafe(32)
    if len(nonce) >= _NONCE_LENGTH:
        key, text = (value.encode(errors="replace") for value in (nonce, code))
        session = hmac.new(key, text, "sha256").hexdigest()
    known = await _read(cluster)
    if (login := find(known, INVITATION, code)) and not has_expired(login, cluster.clock()):
        try:
            # The write includes the resourceVersion, so only one of two simultaneous attempts
            # succeeds.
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
    """List the login Secrets from the API server, bypassing the cache."""
    namespace = cluster.settings.namespace
    return await cluster.api.list(SECRETS, namespace, field_selector=f"type={TYPE}")


async def is_still_valid(cluster: Cluster, login: Object, session: str) -> bool:
    """Return whether a login Secret still exists and matches the session cookie.

    The Secret is read from the API server, because the watch cache can lag behind a revocation.
    """
    try:
        fresh = await cluster.api.get(
            SECRETS, login["metadata"]["name"], cluster.settings.namespace
        )
    except NotFound:
        return False
    return find([fresh], SESSION, session) is not None
