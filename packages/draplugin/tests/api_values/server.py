"""A client for real API servers, mainly to validate objects without creating them."""

from __future__ import annotations

import base64
import http.client
import json
import re
import ssl
import tempfile
from dataclasses import dataclass
from pathlib import Path
from typing import Any, Self
from urllib.parse import urlsplit

_PLURALS = {
    "DeviceClass": "deviceclasses",
    "ResourceClaim": "namespaces/default/resourceclaims",
    "ResourceClaimTemplate": "namespaces/default/resourceclaimtemplates",
    "ResourceSlice": "resourceslices",
}
_UNKNOWN = re.compile(r'unknown field "([^"]+)"')
# Each request gets a new connection. The server closes one that is idle for 90 seconds, and
# http.client would then fail (k8s.io/apiserver, pkg/server/secure_serving.go).
_HEADERS = {"Connection": "close"}


@dataclass(frozen=True)
class CreateResult:
    """The verdict of a server: the causes, as field and reason, and the object it returned."""

    accepted: bool
    causes: frozenset[tuple[str, str]]
    object: dict[str, Any]


class ApiClient:
    """A connection to an API server with the permissions of its administrator."""

    def __init__(self, kubeconfig: Path) -> None:
        config = json.loads(kubeconfig.read_text())
        cluster, user = config["clusters"][0]["cluster"], config["users"][0]["user"]
        authority = base64.b64decode(cluster["certificate-authority-data"]).decode()
        context = ssl.create_default_context(cadata=authority)
        with tempfile.TemporaryDirectory() as folder:
            pair = Path(folder) / "pair.pem"
            pair.touch(0o600)
            certificate = base64.b64decode(user["client-certificate-data"])
            pair.write_bytes(certificate + base64.b64decode(user["client-key-data"]))
            context.load_cert_chain(pair)
        address = urlsplit(cluster["server"])
        self._connection = http.client.HTTPSConnection(address.netloc, context=context, timeout=30)

    def __enter__(self) -> Self:
        return self

    def __exit__(self, *_: object) -> None:
        self._connection.close()

    def create(self, obj: dict[str, Any], text: str | None = None) -> CreateResult:
        """Create an object as a dry run; `text` is the JSON to send instead of `obj`."""
        path = f"/apis/{obj['apiVersion']}/{_PLURALS[obj['kind']]}"
        status, body = self.call(
            "POST", f"{path}?dryRun=All&fieldValidation=Strict", text or json.dumps(obj)
        )
        if status == http.client.CREATED:
            return CreateResult(True, frozenset(), body)
        return CreateResult(False, _causes(body), body)

    def call(
        self,
        method: str,
        path: str,
        body: str | None = None,
        content_type: str = "application/json",
    ) -> tuple[int, dict[str, Any]]:
        """Send a request; return the status and the JSON object of the response."""
        content = None if body is None else body.encode()
        self._connection.request(method, path, content, _HEADERS | {"Content-Type": content_type})
        response = self._connection.getresponse()
        response_body: dict[str, Any] = json.loads(response.read() or "{}")
        return response.status, response_body

    def changes(self, path: str, since: str) -> list[dict[str, Any]]:
        """Return the watch events of a collection after a resourceVersion."""
        query = f"watch=1&resourceVersion={since}&timeoutSeconds=1"
        self._connection.request("GET", f"{path}?{query}", headers=_HEADERS)
        return [json.loads(line) for line in self._connection.getresponse().read().splitlines()]


def _causes(status: dict[str, Any]) -> frozenset[tuple[str, str]]:
    unknown = _UNKNOWN.findall(str(status.get("message", "")))
    if unknown:
        return frozenset((path, "UnknownField") for path in unknown)
    causes = status.get("details", {}).get("causes") or []
    if not causes and status.get("code") == http.client.BAD_REQUEST:
        return frozenset({("", "WrongType")})
    return frozenset((cause.get("field", ""), cause.get("reason", "")) for cause in causes)
