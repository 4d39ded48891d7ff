"""Where a phone reaches the page, and how it recognises the page's own certificate."""

from __future__ import annotations

import base64
import hashlib
import ssl
from contextlib import suppress

from ..kubectl import Kubectl, KubectlError, Object
from ..shared.logins import CERTIFICATE, NAMESPACE


def found(kubectl: Kubectl, *arguments: str) -> Object:
    """Return an object, or an empty one if it is missing or the user may not read it."""
    try:
        return kubectl.get(*arguments)
    except KubectlError as error:
        if error.reason not in ("NotFound", "Forbidden"):
            raise
        return {}


def address(kubectl: Kubectl, settings: Object) -> str:
    """Return the URL of the settings, or that of the port on the page's node, or nothing."""
    if settings.get("URL") or not settings.get("EXPOSE"):
        return str(settings.get("URL", ""))
    ports = found(kubectl, "service", NAMESPACE).get("spec", {}).get("ports", [{}])
    pods = found(kubectl, "pods", f"--selector=app.kubernetes.io/name={NAMESPACE}").get("items", ())
    host = next(filter(None, (pod["status"].get("hostIP") for pod in pods)), "")
    if not (host and "nodePort" in ports[0]):
        return ""
    return f"{settings['EXPOSE']}://{f'[{host}]' if ':' in host else host}:{ports[0]['nodePort']}"


def fingerprint(kubectl: Kubectl) -> str:
    """Return the SHA-256 of the page's own certificate as browsers show it, or nothing."""
    with suppress(KeyError, ValueError):
        text = base64.b64decode(found(kubectl, "secret", CERTIFICATE)["data"]["tls.crt"]).decode()
        return hashlib.sha256(ssl.PEM_cert_to_DER_cert(text)).digest().hex(" ").upper()
    return ""
