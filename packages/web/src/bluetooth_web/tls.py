"""Serves the page over TLS with a self-signed certificate.

This is for a home network that has neither a host name nor a certificate for the page.
"""

from __future__ import annotations

import asyncio
import base64
import socket
import ssl
import tempfile
from collections.abc import AsyncIterator, Callable
from contextlib import asynccontextmanager, suppress
from datetime import UTC, datetime, timedelta
from pathlib import Path

from cryptography import x509
from cryptography.hazmat.primitives import hashes, serialization
from cryptography.hazmat.primitives.asymmetric import ec
from cryptography.x509.oid import ExtendedKeyUsageOID
from draplugin.kube import SECRETS, Api, Conflict
from kubectl_bluetooth.model.kinds.login_secret import CERTIFICATE

_VALID_FOR = timedelta(days=820)  # Apple's systems refuse more than 825 (support.apple.com/103769)
_RENEW_BEFORE = timedelta(days=30)
_HANDSHAKE = b"\x16"  # the first byte of TLS (RFC 8446, 5.1), and of no HTTP request
_HANDSHAKE_TIMEOUT = 10.0  # seconds


async def own_certificate(api: Api, namespace: str, now: float) -> ssl.SSLContext:
    """Return a TLS server context with the page's self-signed certificate.

    The certificate is stored in a Secret and reused, so that a browser warns only once. A new
    certificate is created and stored if the Secret contains no usable one, or if it expires within
    30 days. The Secret itself must exist. Raises ApiError.
    """
    secret = await api.get(SECRETS, CERTIFICATE, namespace)
    today = datetime.fromtimestamp(now, UTC)
    stored = secret.get("data", {})
    with suppress(KeyError, ValueError, ssl.SSLError):
        certificate, key = (base64.b64decode(stored[name]) for name in ("tls.crt", "tls.key"))
        if today + _RENEW_BEFORE < x509.load_pem_x509_certificate(certificate).not_valid_after_utc:
            return _context(certificate, key)
    made = _self_signed(today)
    data = {
        name: base64.b64encode(pem).decode()
        for name, pem in zip(("tls.crt", "tls.key"), made, strict=True)
    }
    try:
        await api.replace(SECRETS, {**secret, "data": data})
    except Conflict:  # another pod of the page was faster
        return await own_certificate(api, namespace, now)
    return _context(*made)


def _self_signed(today: datetime) -> tuple[bytes, bytes]:
    """Create a self-signed certificate, and return it and its private key in PEM format."""
    key = ec.generate_private_key(ec.SECP256R1())
    name = x509.Name([x509.NameAttribute(x509.NameOID.COMMON_NAME, "bluetooth-web")])
    serial = x509.random_serial_number()
    start = today - timedelta(days=1)
    certificate = (
        x509.CertificateBuilder(name, name, key.public_key(), serial, start, today + _VALID_FOR)
        .add_extension(x509.SubjectAlternativeName([x509.DNSName("bluetooth-web")]), False)
        .add_extension(x509.ExtendedKeyUsage([ExtendedKeyUsageOID.SERVER_AUTH]), False)
        .add_extension(x509.BasicConstraints(ca=False, path_length=None), True)
        .sign(key, hashes.SHA256())
    )
    pem = serialization.Encoding.PEM
    plain = serialization.NoEncryption()
    private = key.private_bytes(pem, serialization.PrivateFormat.PKCS8, plain)
    return certificate.public_bytes(pem), private


def _context(certificate: bytes, key: bytes) -> ssl.SSLContext:
    """Return a TLS server context for a certificate and a private key in PEM format.

    Python loads a key only from a file, and the page's pod can write only to /dev/shm. So both go
    through a temporary file there.
    """
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
    memory = Path("/dev/shm")  # noqa: S108 - the file has a random name and the mode 600
    with tempfile.NamedTemporaryFile(dir=memory if memory.is_dir() else None) as file:
        file.write(certificate + b"\n" + key)
        file.flush()
        context.load_cert_chain(file.name)
    return context


@asynccontextmanager
async def listen(
    host: str, port: int, protocol: Callable[[], asyncio.Protocol], context: ssl.SSLContext
) -> AsyncIterator[int]:
    """Accept both TLS and plain HTTP on one port within the context, and yield the port number.

    Plain HTTP is accepted so that the page can redirect an http:// URL to https://.
    """
    is_dual = not host and socket.has_dualstack_ipv6()
    family = socket.AF_INET6 if is_dual or ":" in host else socket.AF_INET
    with socket.create_server((host, port), family=family, dualstack_ipv6=is_dual) as server:
        server.setblocking(False)
        accepting = asyncio.create_task(_accept(server, protocol, context))
        try:
            yield server.getsockname()[1]
        finally:
            accepting.cancel()
            await asyncio.gather(accepting, return_exceptions=True)


async def _accept(
    server: socket.socket, protocol: Callable[[], asyncio.Protocol], context: ssl.SSLContext
) -> None:
    """Accept connections forever, and start a task that sets up each of them."""
    async with asyncio.TaskGroup() as group:
        while True:
            try:
                client, _ = await asyncio.get_running_loop().sock_accept(server)
            except OSError:  # no descriptor is free, or the client has left
                await asyncio.sleep(0.1)
            else:
                group.create_task(_hand_over(client, protocol, context))


async def _hand_over(
    client: socket.socket, protocol: Callable[[], asyncio.Protocol], context: ssl.SSLContext
) -> None:
    """Pass a new connection to the HTTP server, with TLS if its first byte begins a handshake."""
    loop = asyncio.get_running_loop()
    is_readable = asyncio.Event()
    # Errors are not logged, because a browser that distrusts the certificate aborts the handshake.
    with client, suppress(OSError):
        async with asyncio.timeout(_HANDSHAKE_TIMEOUT):
            loop.add_reader(client, is_readable.set)
            try:
                await is_readable.wait()
            finally:
                loop.remove_reader(client)
            tls = context if client.recv(1, socket.MSG_PEEK) == _HANDSHAKE else None
            await loop.connect_accepted_socket(protocol, client.dup(), ssl=tls)
