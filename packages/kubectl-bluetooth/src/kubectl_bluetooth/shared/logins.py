"""The Secret of one browser's login, which the plugin creates and the page uses.

Its key `invitation` has the hash of the code in the link. The page replaces it with `session`, the
hash of the cookie. Both are random and have at least 128 bits, so a plain SHA-256 is enough.
"""

from __future__ import annotations

import base64
import hashlib
from datetime import datetime

from .objects import GROUP, Object
from .text import readable

NAMESPACE = "bluetooth-web"
TYPE = f"{GROUP}/login"
INVITATION = "invitation"
SESSION = "session"
CERTIFICATE = "bluetooth-web-certificate"  # the Secret in which the page keeps its own
VALID_FOR = 600  # seconds
_NAME = f"{GROUP}/name"
# A Secret without the marker is from 0.2.0, and has the same format.
_MARKER = f"{GROUP}/format"
_FORMAT = "2"


def stored(value: str) -> str:
    """Return a code or a cookie as the Secret's data has it."""
    digest = hashlib.sha256(value.encode(errors="replace")).hexdigest()
    return base64.b64encode(digest.encode()).decode()


def invitation(name: str, code: str) -> Object:
    """Return the Secret that invites this person."""
    return {
        "apiVersion": "v1",
        "kind": "Secret",
        "type": TYPE,
        "metadata": {"generateName": "login-", "annotations": {_NAME: name, _MARKER: _FORMAT}},
        "data": {INVITATION: stored(code)},
    }


def owner(secret: Object) -> str:
    """Return the name of the person who was invited."""
    return readable(secret["metadata"].get("annotations", {}).get(_NAME, ""))


def is_readable(secret: Object) -> bool:
    """A later format may restrict a login in a way that this release would ignore."""
    return bool(secret["metadata"].get("annotations", {}).get(_MARKER, _FORMAT) == _FORMAT)


def has_expired(secret: Object, now: float) -> bool:
    """By the API server's time, because the clock of the inviting laptop can be wrong."""
    created = datetime.fromisoformat(secret["metadata"]["creationTimestamp"])
    return now > created.timestamp() + VALID_FOR
