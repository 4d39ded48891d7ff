"""Finds the URL at which a phone reaches the web page, and its certificate's fingerprint."""

from __future__ import annotations

import base64
import hashlib
import ssl
from contextlib import suppress

from ..model.kinds.login_secret import CERTIFICATE, NAMESPACE
from .kubectl import Kubectl, KubectlError, Object


def found(kubectl: Kubectl, *arguments: str) -> Object:
    """Run `kubectl get`, and return the object; empty if it is missing or access is forbidden."""
    try:
        return kubectl.get(*arguments)
    except KubectlError as error:
        if error.reason not in ("NotFound", "Forbidden"):
            raise
        return {}


def address(kubectl: Kubectl, settings: Object) -> str:
    """Return the URL at which a phone reaches the web page, or an empty string if it is unknown.

    `settings` is the data of the page's ConfigMap. Its entry `URL` wins. Otherwise, if `EXPOSE` is
    set, the URL consists of the IP address of the page's node and the node port of its Service.
    """
    if settings.get("URL") or not settings.get("EXPOSE"):
        return str(settings.get("URL", ""))
    ports = found(kubectl, "service", NAMESPACE).get("spec", {}).get("ports", [{}])
    pods = found(kubectl, "pods", f"--selector=app.kubernetes.io/name={NAMESPACE}").get("items", ())
    host = next(filter(None, (pod["status"].get("hostIP") for pod in pods)), "")
    if not (host and "nodePort" in ports[0]):
        return ""
    return f"{settings['EXPOSE']}://{f'[{host}]' if ':' in host else host}:{ports[0]['nodePort']}"


def fingerprint(kubectl: Kubectl) -> str:
    """Return the SHA-256 fingerprint of the web page's self-signed certificate.

    It is formatted as browsers show it. The result is empty if the certificate cannot be read.
    """
    with suppress(KeyError, ValueError):
        text = base64.b64decode(found(kubectl, "secret", CERTIFICATE)["data"]["tls.crt"]).decode()
        return hashlib.sha256(ssl.PEM_cert_to_DER_cert(text)).digest().hex(" ").upper()
    return ""
