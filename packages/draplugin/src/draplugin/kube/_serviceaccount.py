"""The credentials of a pod: the token of its service account and the cluster's authority."""

from __future__ import annotations

import os
import ssl
from collections.abc import Mapping
from pathlib import Path

from ._errors import NotConfigured
from ._transport import Endpoint

MOUNT = Path("/var/run/secrets/kubernetes.io/serviceaccount")


class ServiceAccount:
    """Reads the token and the CA certificate that the kubelet mounts into a pod.

    The kubelet replaces the token when 80 % of its lifetime have passed, and the CA certificate
    when the cluster's certificate authority is rotated. Both files are therefore read for each
    request, which takes 0.05 ms.
    """

    def __init__(self, server: str, mount: Path) -> None:
        self._server = server
        self._mount = mount
        self._authority = ""
        self._tls: ssl.SSLContext | None = None

    @classmethod
    def find(
        cls, mount: Path | None = None, environment: Mapping[str, str] | None = None
    ) -> ServiceAccount:
        """Return the service account of this pod. Raises NotConfigured outside of a pod."""
        mount = mount or MOUNT
        environment = os.environ if environment is None else environment
        host = environment.get("KUBERNETES_SERVICE_HOST")
        port = environment.get("KUBERNETES_SERVICE_PORT")
        if not host or not port:
            raise NotConfigured("KUBERNETES_SERVICE_HOST and KUBERNETES_SERVICE_PORT are not set")
        if not (mount / "token").is_file():
            raise NotConfigured(f"{mount / 'token'} does not exist")
        # An IPv6 address needs brackets.
        return cls(f"https://{f'[{host}]' if ':' in host else host}:{port}", mount)

    @property
    def namespace(self) -> str:
        """The namespace of the pod."""
        file = self._mount / "namespace"
        return file.read_text().strip() if file.is_file() else "default"

    async def endpoint(self, _: Endpoint | None = None, /) -> Endpoint:
        """Return the server with the current token and CA certificate from the mounted files."""
        authority = (self._mount / "ca.crt").read_text()
        if self._tls is None or authority != self._authority:
            self._tls = tls_context(authority)
            # Stored last, so that a certificate that fails to load is tried again next time.
            self._authority = authority
        token = (self._mount / "token").read_text().strip()
        return Endpoint(self._server, f"Bearer {token}", self._tls)


def tls_context(authority: str | None) -> ssl.SSLContext:
    """Return a TLS context that trusts the CA certificates in the PEM text `authority`.

    If `authority` is None, the context trusts the system's certificate authorities.
    """
    context = ssl.create_default_context(cadata=authority)
    # Since Python 3.13 the default refuses authorities without key identifiers or a key usage.
    # kubectl accepts them, and clusters have them: MicroK8s until June 2026 (canonical/microk8s
    # #5537) and EKS until 2020 (kubernetes-client/python #2394).
    context.verify_flags &= ~ssl.VERIFY_X509_STRICT
    return context
