"""A minimal client of the API server for the test tools, with only the standard library.

Tests use kubectl or a client library. This client is for calls that are shorter than the start of
kubectl.
"""

from __future__ import annotations

import base64
import json
import ssl
import tempfile
import urllib.error
import urllib.request
from collections.abc import Mapping
from http import HTTPStatus
from pathlib import Path
from typing import Any


class Api:
    """Reads, creates and deletes objects, with the credentials of a kubeconfig of this package."""

    def __init__(self, kubeconfig: Path) -> None:
        config = json.loads(kubeconfig.read_text())
        self.server: str = config["clusters"][0]["cluster"]["server"]
        self._context = tls_context(config)

    def get(self, path: str, timeout: float = 10.0) -> dict[str, Any] | None:
        """Return the object at the path, or None if it does not exist. Raises `OSError`."""
        return self._call(urllib.request.Request(self.server + path), timeout)

    def create(self, path: str, item: Mapping[str, Any], timeout: float = 10.0) -> dict[str, Any]:
        """Create an object in the collection at the path, and return it as the server stored it."""
        body = json.dumps(item).encode()
        kind = {"Content-Type": "application/json"}
        request = urllib.request.Request(self.server + path, body, kind, method="POST")
        created = self._call(request, timeout)
        if created is None:
            raise OSError(f"the server does not serve {path}")
        return created

    def delete(self, path: str, timeout: float = 10.0) -> None:
        """Delete the object at the path if it exists."""
        self._call(urllib.request.Request(self.server + path, method="DELETE"), timeout)

    def _call(self, request: urllib.request.Request, timeout: float) -> dict[str, Any] | None:
        try:
            with urllib.request.urlopen(
                request, context=self._context, timeout=timeout
            ) as response:
                item: dict[str, Any] = json.load(response)
                return item
        except urllib.error.HTTPError as error:
            with error:
                if error.code == HTTPStatus.NOT_FOUND:
                    return None
                message = _message(error.read())
            raise OSError(f"{request.full_url}: {error.code} {message}") from error


def tls_context(config: Mapping[str, Any], client_certificate: bool = True) -> ssl.SSLContext:
    """Return the TLS settings of a parsed kubeconfig, with or without its client certificate."""
    cluster, user = config["clusters"][0]["cluster"], config["users"][0]["user"]
    authority = base64.b64decode(cluster["certificate-authority-data"]).decode()
    context = ssl.create_default_context(cadata=authority)
    # The default since Python 3.13. Set it, so that all versions refuse the same certificates.
    context.verify_flags |= ssl.VERIFY_X509_STRICT
    if client_certificate:
        # OpenSSL reads a key pair only from files. NamedTemporaryFile restricts access to the owner.
        with tempfile.NamedTemporaryFile() as pair:
            for name in ("client-certificate-data", "client-key-data"):
                pair.write(base64.b64decode(user[name]))
            pair.flush()
            context.load_cert_chain(pair.name)
    return context


def _message(body: bytes) -> str:
    """Return the message of a Status object, or the whole body if it is something else."""
    try:
        message: str = json.loads(body)["message"]
    except (ValueError, KeyError, TypeError):
        return body.decode(errors="replace")
    return message
