"""The format of the Secret that stores one browser's login to the web page.

The plugin creates the Secret with the key `invitation`, which contains the hash of the code in the
login link. When a browser uses the link, the page replaces that key with `session`, the hash of the
browser's cookie. The code and the cookie are random and at least 128 bits long, so a plain SHA-256
is enough.
"""

from __future__ import annotations

import base64
import hashlib
from datetime import datetime

from ..names import GROUP
from ..text import readable
from .metadata import Object

NAMESPACE = "bluetooth-web"
TYPE = f"{GROUP}/login"
INVITATION = "invitation"
SESSION = "session"
# The Secret in which the page stores the TLS certificate that it has made itself.
CERTIFICATE = "bluetooth-web-certificate"
# How long an invitation can be used, in seconds.
VALID_FOR = 600
_NAME = f"{GROUP}/name"
# The annotation with the version of the format. A Secret without it has the same format.
_MARKER = f"{GROUP}/format"
_FORMAT = "2"


def stored(value: str) -> str:
    """Return the hash of an invitation code or a cookie, base64-encoded for a Secret's `data`."""
    digest = hashlib.sha256(value.encode(errors="replace")).hexdigest()
    return base64.b64encode(digest.encode()).decode()


def invitation(name: str, code: str) -> Object:
    """Return a new Secret that lets the person `name` log in to the web page with `code`."""
    return {
        "apiVersion": "v1",
        "kind": "Secret",
        "type": TYPE,
        "metadata": {"generateName": "login-", "annotations": {_NAME: name, _MARKER: _FORMAT}},
        "data": {INVITATION: stored(code)},
    }


def owner(secret: Object) -> str:
    """Return the name of the person to whom a login Secret belongs."""
    return readable(secret["metadata"].get("annotations", {}).get(_NAME, ""))


def is_readable(secret: Object) -> bool:
    """Return whether a login Secret is in the format that this release understands.

    A later format may restrict a login in a way that this release would ignore.
    """
    return bool(secret["metadata"].get("annotations", {}).get(_MARKER, _FORMAT) == _FORMAT)


def has_expired(secret: Object, now: float) -> bool:
    """Return whether the invitation in a login Secret is too old to be used.

    Its age counts from the creation time that the API server has recorded, because the clock of the
    computer that created the invitation can be wrong. `now` is in seconds since the epoch.
    """
    created = datetime.fromisoformat(secret["metadata"]["creationTimestamp"])
    return now > created.timestamp() + VALID_FOR
