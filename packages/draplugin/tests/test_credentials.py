"""The credentials of a pod and of a kubeconfig, against a server that records what it receives."""

from __future__ import annotations

import asyncio
import datetime
import ipaddress
import json
import ssl
import subprocess
import sys
from collections.abc import AsyncIterator
from dataclasses import dataclass
from pathlib import Path
from typing import Any

import pytest
from cryptography import x509
from cryptography.hazmat.primitives import hashes, serialization
from cryptography.hazmat.primitives.asymmetric import ec
from draplugin.kube import NODES, Api, NotConfigured, Unauthorized, Unavailable
from draplugin.kube import _serviceaccount as serviceaccount

from .scripted import ScriptedServer, json_reply, status

NODE = "/api/v1/nodes/n"
FOUND = json_reply({"metadata": {"name": "n"}})


@dataclass(frozen=True)
class Authority:
    """A certificate authority without key identifiers and key usage, as older MicroK8s has it."""

    key: ec.EllipticCurvePrivateKey
    certificate: x509.Certificate

    @classmethod
    def create(cls, name: str) -> Authority:
        key = ec.generate_private_key(ec.SECP256R1())
        subject = x509.Name([x509.NameAttribute(x509.NameOID.COMMON_NAME, name)])
        builder = _builder(subject, subject, key).add_extension(
            x509.BasicConstraints(ca=True, path_length=None), critical=True
        )
        return cls(key, builder.sign(key, hashes.SHA256()))

    @property
    def pem(self) -> str:
        return self.certificate.public_bytes(serialization.Encoding.PEM).decode()

    def issue(self, name: str) -> str:
        """Return a certificate for 127.0.0.1, and its key."""
        key = ec.generate_private_key(ec.SECP256R1())
        subject = x509.Name([x509.NameAttribute(x509.NameOID.COMMON_NAME, name)])
        address = x509.IPAddress(ipaddress.ip_address("127.0.0.1"))
        certificate = (
            _builder(subject, self.certificate.subject, key)
            .add_extension(x509.SubjectAlternativeName([address]), critical=False)
            .sign(self.key, hashes.SHA256())
        )
        private = key.private_bytes(
            serialization.Encoding.PEM,
            serialization.PrivateFormat.PKCS8,
            serialization.NoEncryption(),
        )
        return certificate.public_bytes(serialization.Encoding.PEM).decode() + private.decode()


def _builder(
    subject: x509.Name, issuer: x509.Name, key: ec.EllipticCurvePrivateKey
) -> x509.CertificateBuilder:
    now = datetime.datetime.now(datetime.UTC)
    return (
        x509.CertificateBuilder(subject_name=subject, issuer_name=issuer)
        .public_key(key.public_key())
        .serial_number(x509.random_serial_number())
        .not_valid_before(now - datetime.timedelta(hours=1))
        .not_valid_after(now + datetime.timedelta(hours=1))
    )


def server_context(authority: Authority, folder: Path) -> ssl.SSLContext:
    """Return the server's side of TLS; it asks clients for a certificate of this authority."""
    pair = folder / "server.pem"
    pair.write_text(authority.issue("server"))
    context = ssl.create_default_context(ssl.Purpose.CLIENT_AUTH, cadata=authority.pem)
    context.verify_flags &= ~ssl.VERIFY_X509_STRICT
    context.verify_mode = ssl.CERT_OPTIONAL
    context.load_cert_chain(pair)
    return context


@pytest.fixture(scope="module")
def authority() -> Authority:
    return Authority.create("cluster")


@pytest.fixture
async def tls_server(authority: Authority, tmp_path: Path) -> AsyncIterator[ScriptedServer]:
    async with ScriptedServer(server_context(authority, tmp_path)) as server:
        server.on("GET", NODE, FOUND)
        yield server


@dataclass(frozen=True)
class Pod:
    """The files that the kubelet mounts into a pod."""

    mount: Path

    def write(self, name: str, text: str) -> None:
        """Replace a file."""
        temporary = self.mount / f"..{name}"
        temporary.write_text(text)
        temporary.rename(self.mount / name)


@pytest.fixture
def pod(
    authority: Authority,
    tls_server: ScriptedServer,
    tmp_path: Path,
    monkeypatch: pytest.MonkeyPatch,
) -> Pod:
    host, _, port = tls_server.url.removeprefix("https://").partition(":")
    monkeypatch.setenv("KUBERNETES_SERVICE_HOST", host)
    monkeypatch.setenv("KUBERNETES_SERVICE_PORT", port)
    monkeypatch.setattr(serviceaccount, "MOUNT", tmp_path / "serviceaccount")
    pod = Pod(tmp_path / "serviceaccount")
    pod.mount.mkdir()
    pod.write("token", "first\n")
    pod.write("ca.crt", authority.pem)
    return pod


def tokens(server: ScriptedServer) -> list[str | None]:
    """Return the Authorization header of each request."""
    return [request.headers.get("Authorization") for request in server.requests]


async def test_a_pod_uses_the_token_and_the_authority_of_its_service_account(
    pod: Pod, tls_server: ScriptedServer
) -> None:
    async with await Api.connect(manager="me") as api:
        await api.get(NODES, "n")
    assert tokens(tls_server) == ["Bearer first"]
    assert tls_server.requests[0].headers["User-Agent"] == "me"


async def test_the_next_request_uses_a_replaced_token(pod: Pod, tls_server: ScriptedServer) -> None:
    async with await Api.connect() as api:
        await api.get(NODES, "n")
        pod.write("token", "second")
        await api.get(NODES, "n")
    assert tokens(tls_server) == ["Bearer first", "Bearer second"]


async def test_a_request_is_repeated_if_the_token_was_replaced_while_it_was_sent(
    pod: Pod, tls_server: ScriptedServer
) -> None:
    async def replace_and_refuse(request: Any) -> Any:
        pod.write("token", "second")
        return await status(401, "Unauthorized")(request)

    tls_server.on("GET", NODE, replace_and_refuse, FOUND)
    async with await Api.connect() as api:
        assert (await api.get(NODES, "n"))["metadata"] == {"name": "n"}
    assert tokens(tls_server) == ["Bearer first", "Bearer second"]


async def test_only_the_impersonating_client_names_the_user_and_it_renews_the_token_too(
    pod: Pod, tls_server: ScriptedServer
) -> None:
    async def replace_and_refuse(request: Any) -> Any:
        pod.write("token", "second")
        return await status(401, "Unauthorized")(request)

    tls_server.on("GET", NODE, replace_and_refuse, FOUND)
    async with await Api.connect() as api:
        await api.impersonating("ann").get(NODES, "n")
        await api.get(NODES, "n")
    users = [request.headers.get("Impersonate-User") for request in tls_server.requests]
    assert (users, tokens(tls_server)[1]) == (["ann", "ann", None], "Bearer second")


async def test_a_refused_token_that_was_not_replaced_raises_unauthorized(
    pod: Pod, tls_server: ScriptedServer
) -> None:
    tls_server.on("GET", NODE, status(401, "Unauthorized"))
    async with await Api.connect() as api:
        with pytest.raises(Unauthorized):
            await api.get(NODES, "n")
    assert tokens(tls_server) == ["Bearer first"]


async def test_the_next_connection_uses_a_replaced_authority(
    pod: Pod, authority: Authority, tls_server: ScriptedServer
) -> None:
    async with await Api.connect() as api:
        pod.write("ca.crt", Authority.create("another").pem)
        with pytest.raises(Unavailable, match="certificate verify failed"):
            await api.get(NODES, "n")
        pod.write("ca.crt", authority.pem)
        await api.get(NODES, "n")


async def test_a_missing_token_file_raises_unavailable(pod: Pod) -> None:
    async with await Api.connect() as api:
        (pod.mount / "token").unlink()
        with pytest.raises(Unavailable, match="token"):
            await api.get(NODES, "n")


async def test_an_authority_without_key_identifiers_is_accepted(
    pod: Pod, monkeypatch: pytest.MonkeyPatch
) -> None:
    """Python 3.13 and later refuse it by default, but kubectl does not."""
    create = ssl.create_default_context

    def create_like_python_3_13(*args: Any, **kwargs: Any) -> ssl.SSLContext:
        context = create(*args, **kwargs)
        context.verify_flags |= ssl.VERIFY_X509_STRICT
        return context

    monkeypatch.setattr(ssl, "create_default_context", create_like_python_3_13)
    async with await Api.connect() as api:
        await api.get(NODES, "n")


# -- kubeconfig


@dataclass(frozen=True)
class KubeconfigFile:
    """A kubeconfig for the server, whose user a test sets."""

    path: Path
    server: str
    authority: Path

    def with_user(self, **user: Any) -> Path:
        cluster = {"server": self.server, "certificate-authority": str(self.authority)}
        config = {
            "apiVersion": "v1",
            "kind": "Config",
            "clusters": [{"name": "c", "cluster": cluster}],
            "users": [{"name": "u", "user": user}],
            "contexts": [{"name": "x", "context": {"cluster": "c", "user": "u"}}],
            "current-context": "x",
        }
        self.path.write_text(json.dumps(config))
        return self.path


@pytest.fixture
def kubeconfig(authority: Authority, tls_server: ScriptedServer, tmp_path: Path) -> KubeconfigFile:
    path = tmp_path / "authority.pem"
    path.write_text(authority.pem)
    return KubeconfigFile(tmp_path / "kubeconfig", tls_server.url, path)


async def test_a_kubeconfig_has_a_server_and_a_token(
    kubeconfig: KubeconfigFile, tls_server: ScriptedServer
) -> None:
    async with await Api.connect(kubeconfig.with_user(token="secret")) as api:
        await api.get(NODES, "n")
    assert tokens(tls_server) == ["Bearer secret"]


async def test_a_refused_token_is_read_again_from_its_file(
    kubeconfig: KubeconfigFile, tls_server: ScriptedServer, tmp_path: Path
) -> None:
    token = tmp_path / "token"
    token.write_text("first")
    async with await Api.connect(kubeconfig.with_user(tokenFile=str(token))) as api:
        token.write_text("second")
        tls_server.on("GET", NODE, status(401, "Unauthorized"), FOUND)
        await api.get(NODES, "n")
    assert tokens(tls_server) == ["Bearer first", "Bearer second"]


async def test_an_exec_plugin_is_run_again_when_the_server_refuses_its_token(
    kubeconfig: KubeconfigFile, tls_server: ScriptedServer, tmp_path: Path
) -> None:
    """The plugin returns another token each time."""
    version = "client.authentication.k8s.io/v1"
    program = tmp_path / "plugin"
    program.write_text(
        f"""#!/bin/sh
        echo >> {tmp_path}/runs
        echo '{{"apiVersion": "{version}", "kind": "ExecCredential",'
        echo '  "status": {{"token": "run-'$(wc -l < {tmp_path}/runs)'"}}}}'
        """
    )
    program.chmod(0o700)
    plugin = {"apiVersion": version, "command": str(program), "interactiveMode": "Never"}
    async with await Api.connect(kubeconfig.with_user(exec=plugin)) as api:
        await api.get(NODES, "n")
        tls_server.on("GET", NODE, status(401, "Unauthorized"), FOUND)
        await api.get(NODES, "n")
    assert tokens(tls_server) == ["Bearer run-1", "Bearer run-1", "Bearer run-2"]


async def test_a_kubeconfig_can_have_a_client_certificate(
    kubeconfig: KubeconfigFile, authority: Authority, tls_server: ScriptedServer, tmp_path: Path
) -> None:
    pair = tmp_path / "client.pem"
    pair.write_text(authority.issue("admin"))
    user = {"client-certificate": str(pair), "client-key": str(pair)}
    async with await Api.connect(kubeconfig.with_user(**user)) as api:
        await api.get(NODES, "n")
    assert tls_server.client_names == ["admin"]


async def test_without_a_pod_and_a_kubeconfig_connect_says_what_is_missing(
    monkeypatch: pytest.MonkeyPatch, tmp_path: Path
) -> None:
    monkeypatch.delenv("KUBERNETES_SERVICE_HOST", raising=False)
    with pytest.raises(NotConfigured, match=r"KUBERNETES_SERVICE_HOST.*not set.*kube-config"):
        await Api.connect()
    with pytest.raises(NotConfigured, match="missing: No such file"):
        await Api.connect(tmp_path / "missing")


async def test_a_pod_does_not_import_the_package_kubernetes(
    pod: Pod, tls_server: ScriptedServer
) -> None:
    code = """if True:
        import asyncio, pathlib, sys
        from draplugin.kube import NODES, Api, _serviceaccount

        async def main():
            async with await Api.connect() as api:
                await api.get(NODES, "n")

        _serviceaccount.MOUNT = pathlib.Path(sys.argv[1])
        asyncio.run(main())
        sys.exit("kubernetes" in sys.modules)
    """
    await asyncio.to_thread(subprocess.run, [sys.executable, "-c", code, pod.mount], check=True)
    assert tokens(tls_server) == ["Bearer first"]
