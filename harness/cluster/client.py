"""A small client that sends requests to paths of the Kubernetes API, under any identity.

It uses the package `kubernetes`. That is faster than kubectl, which would have to start for each of
several hundred requests.
"""

from __future__ import annotations

import json
from collections.abc import Callable, Mapping
from dataclasses import dataclass
from pathlib import Path
from typing import Any

from harness.waiting import wait_until

Object = dict[str, Any]

# The queries that kubectl sends for --validate=strict, without and with --dry-run=server.
STRICT = "?fieldValidation=Strict"
DRY_RUN = f"{STRICT}&dryRun=All"
# Seconds.
_REQUEST_TIMEOUT = 30
# The API server reads policies through a watch and compiles them once a second (1.37,
# policy/generic).
_POLICY_TIMEOUT = 60


@dataclass(frozen=True)
class Response:
    """A response of the API server."""

    status: int
    body: dict[str, Any]

    @property
    def error(self) -> str | None:
        """The error message of the server, or None if the request succeeded."""
        return None if self.status < 300 else str(self.body.get("message", self.body))


class ApiClient:
    """A Kubernetes API client that uses the client certificate of a kubeconfig, or a token."""

    def __init__(self, kubeconfig: Path, token: str | None = None) -> None:
        # Import here and not at the top, because the import takes seconds in a guest, where few
        # tests need it.
        from kubernetes import client, config

        self._kubeconfig = kubeconfig
        self._settings = client.Configuration(retries=0, proxy="")
        config.load_kube_config(str(kubeconfig), client_configuration=self._settings)  # type: ignore[no-untyped-call]
        self.server: str = self._settings.host
        self._headers = {"Content-Type": "application/json"}
        if token is not None:
            self._settings.cert_file = self._settings.key_file = None
            self._headers["Authorization"] = f"Bearer {token}"
        # This client keeps its connection open, because a TLS handshake costs more than a request.
        self._api = client.ApiClient(self._settings)

    def as_account(self, namespace: str, name: str, pod: Object | None = None) -> ApiClient:
        """Return a client with a new token of a service account, bound to `pod` if given."""
        spec: Object = {"audiences": [], "expirationSeconds": 600}
        if pod is not None:
            identity = {key: pod["metadata"][key] for key in ("name", "uid")}
            spec["boundObjectRef"] = {"apiVersion": "v1", "kind": "Pod", **identity}
        request = {"apiVersion": "authentication.k8s.io/v1", "kind": "TokenRequest", "spec": spec}
        path = f"/api/v1/namespaces/{namespace}/serviceaccounts/{name}/token"
        response = self.call("POST", path, request)
        assert response.error is None, response.error
        return ApiClient(self._kubeconfig, str(response.body["status"]["token"]))

    def call(
        self,
        method: str,
        path: str,
        body: Mapping[str, Any] | None = None,
        headers: Mapping[str, str] | None = None,
    ) -> Response:
        """Send one request and return the response."""
        url = self.server + path
        headers = self._headers | dict(headers or {})
        response = self._api.call_api(method, url, headers, body, _request_timeout=_REQUEST_TIMEOUT)
        return Response(response.status, json.loads(response.read()))  # type: ignore[no-untyped-call]

    def get(self, path: str) -> Object | None:
        """Return the object at the path, or None if it does not exist. Raises `OSError`."""
        response = self.call("GET", path)
        if response.error and response.status != 404:
            raise OSError(f"{path}: {response.status} {response.error}")
        return None if response.error else response.body

    def post_until(
        self,
        accept: Callable[[str | None], bool],
        path: str,
        body: Mapping[str, Any],
        headers: Mapping[str, str] | None = None,
    ) -> None:
        """Repeat a POST until `accept` returns true for its error, which is None after a success.

        This is for policies, which take effect with a delay. Raises
        AssertionError with the last error after a minute.
        """
        wait_until(
            lambda: self.call("POST", path, body, headers).error,
            f"another answer to POST {path}",
            accept=accept,
            seconds=_POLICY_TIMEOUT,
        )

    def create(self, path: str, body: Mapping[str, Any]) -> dict[str, Any]:
        """Create an object and return it. Raises AssertionError with the message of the server."""
        response = self.call("POST", path + STRICT, body)
        assert response.error is None, response.error
        return response.body

    def patch(self, path: str, patch: Mapping[str, Any]) -> Response:
        """Change the object at the path with a merge patch."""
        content_type = {"Content-Type": "application/merge-patch+json"}
        return self.call("PATCH", path, patch, content_type)

    def delete(self, path: str) -> None:
        """Delete the object at the path without a grace period, if it exists."""
        options = {"apiVersion": "v1", "kind": "DeleteOptions", "gracePeriodSeconds": 0}
        response = self.call("DELETE", path, options)
        assert response.status in (200, 202, 404), response.error


def check_error(error: str | None, expected: str | None) -> None:
    """Assert that `error` contains the text `expected`, or that both are None."""
    if expected is None:
        assert error is None
    else:
        assert error is not None
        assert expected in error
