"""Exceptions for failed requests to the API server.

They are chosen by the reason in the Status object (k8s.io/apimachinery meta/v1 StatusReason), or by
the HTTP status code, because the responses of proxies contain no Status.
"""

from __future__ import annotations

import json
from collections.abc import Mapping
from typing import Any


class ApiError(Exception):
    """A request failed. `status` is the HTTP status code, or 0 if there was no response."""

    def __init__(
        self,
        message: str,
        *,
        status: int = 0,
        reason: str = "",
        body: Mapping[str, Any] | None = None,
        retry_after: float | None = None,
    ) -> None:
        super().__init__(message)
        self.status = status
        self.reason = reason
        self.body = dict(body or {})
        self.retry_after = retry_after


class NotFound(ApiError):  # noqa: N818
    """404: the object or the resource does not exist."""


class Conflict(ApiError):  # noqa: N818
    """409: the object has changed since it was read, or another manager owns a field."""


class AlreadyExists(Conflict):
    """409: an object with this name already exists."""


class Forbidden(ApiError):  # noqa: N818
    """403: RBAC or admission control denies the request."""


class Unauthorized(ApiError):  # noqa: N818
    """401: the token or certificate is invalid."""


class Invalid(ApiError):  # noqa: N818
    """400, 413, 415 or 422: the request is invalid, so retrying it cannot succeed."""


class Gone(ApiError):  # noqa: N818
    """410: the resource version is too old; read a new list."""


class Unavailable(ApiError):  # noqa: N818
    """429, 5xx or no connection: the server is temporarily unavailable; retry later."""


class NotConfigured(ApiError):  # noqa: N818
    """No request was sent, because there are no credentials for an API server."""


_BY_REASON: dict[str, type[ApiError]] = {
    "AlreadyExists": AlreadyExists,
    "Expired": Gone,
    "Gone": Gone,
}
_BY_CODE: dict[int, type[ApiError]] = {
    **dict.fromkeys((400, 413, 415, 422), Invalid),
    401: Unauthorized,
    403: Forbidden,
    404: NotFound,
    409: Conflict,
    410: Gone,
    429: Unavailable,
}


def error_from(status: int, body: bytes, retry_after: str | None = None) -> ApiError:
    """Return the exception for an HTTP response with a status code other than 2xx."""
    try:
        document = json.loads(body)
    except ValueError:
        document = None
    if not isinstance(document, dict):
        document = {"message": body[:200].decode("utf-8", "replace").strip()}
    error = error_from_status(document, status)
    # Retry-After can also be a date; the caller's normal back-off is used then.
    if retry_after and retry_after.isdecimal():
        error.retry_after = float(retry_after)
    return error


def error_from_status(document: Mapping[str, Any], status: int = 0) -> ApiError:
    """Return the exception for a Status object, for example from an ERROR event of a watch."""
    code = int(document.get("code") or status)
    reason = str(document.get("reason") or "")
    kind = _BY_REASON.get(reason) or _BY_CODE.get(code)
    if kind is None:
        kind = Unavailable if code >= 500 or code == 0 else ApiError
    message = str(document.get("message") or f"HTTP {code} {reason}".strip())
    return kind(message, status=code, reason=reason, body=document)
