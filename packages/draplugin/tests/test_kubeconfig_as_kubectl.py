"""With the same kubeconfig, the same server gets the same credentials as from kubectl, or none."""

import asyncio
import base64
import json
import os
import sys
from contextlib import asynccontextmanager, suppress

import pytest
from draplugin.kube import NODES, Api, ApiError, NotConfigured

from .scripted import ScriptedServer
from .test_credentials import FOUND, NODE, Authority, server_context

TOKEN = "a-secret-token"
V1 = "client.authentication.k8s.io/v1"
AUTHORITY = Authority.create("cluster")
PAIR = AUTHORITY.issue("alice")


def data(text):
    return base64.b64encode(text.encode()).decode()


def plugin(script, **more):
    arguments = {"command": "sh", "args": ["-c", script], "interactiveMode": "Never"}
    return {"exec": {"apiVersion": V1, **arguments, **more}}


def prints(version=V1, **status):
    answer = {"apiVersion": version, "kind": "ExecCredential", "status": status}
    return f"cat <<E\n{json.dumps(answer)}\nE"


def config(user=None, cluster=None, name="home", server="FIRST", **more):
    cluster = {"server": server, "certificate-authority": "ca.pem", **(cluster or {})}
    return {
        "apiVersion": "v1",
        "kind": "Config",
        "current-context": name,
        "contexts": [{"name": name, "context": {"cluster": name, "user": name}}],
        "clusters": [{"name": name, "cluster": cluster}],
        "users": [{"name": name, "user": {"token": TOKEN} if user is None else user}],
        **more,
    }


WORK = config({"token": "work"}, name="work", server="SECOND")
NO_FILE = {"certificate-authority": None}
CERTIFICATE = {"client-certificate": "pair.pem", "client-key": "pair.pem"}
PAST, FUTURE = (
    "e30." + data(json.dumps({"exp": end})).rstrip("=") + ".x" for end in (1, 4_000_000_000)
)
OIDC = {"idp-issuer-url": "FIRST", "client-id": "c"}
USERS = {
    "token": {"token": TOKEN},
    "token file with a newline": {"tokenFile": "token"},
    "token file and token": {"tokenFile": "token", "token": "other"},
    "missing token file": {"tokenFile": "missing"},
    "missing token file and token": {"tokenFile": "missing", "token": TOKEN},
    "empty token file and token": {"tokenFile": os.devnull, "token": TOKEN},
    "token with a newline": {"token": f"{TOKEN}\nX: y"},
    "token of a wrong type": {"token": 5},
    "password": {"username": "u", "password": "p"},
    "name without a password": {"username": "u"},
    "password and token": {"username": "u", "password": "p", "token": TOKEN},
    "certificate": CERTIFICATE,
    "certificate as data": {f"{name}-data": data(PAIR) for name in CERTIFICATE},
    "certificate and token": {**CERTIFICATE, "token": TOKEN},
    "certificate twice": {**CERTIFICATE, "client-certificate-data": data(PAIR)},
    "certificate without key": {"client-certificate": "pair.pem"},
    "broken key": {**CERTIFICATE, "client-key": "token"},
    "as": {"token": TOKEN, "as": "bob"},
    "as with everything": {
        "token": TOKEN,
        "as": "bob",
        "as-uid": "7",
        "as-groups": ["a", "b"],
        "as-user-extra": {"a.io/b": ["c", "d"]},
    },
    "groups without as": {"token": TOKEN, "as-groups": ["a"]},
    "one group without a list": {"token": TOKEN, "as": "bob", "as-groups": "ab"},
    "plugin": plugin(prints(token=TOKEN)),
    "plugin with variables": plugin(prints(token="$A"), env=[{"name": "A", "value": "b"}]),
    "plugin with the cluster": plugin(
        "A=$(echo $KUBERNETES_EXEC_INFO | grep -c server); " + prints(token="$A"),
        provideClusterInfo=True,
    ),
    "plugin with the authority": plugin(
        "A=$(echo $KUBERNETES_EXEC_INFO | grep -o 'authority-data.*' | cut -d'\"' -f3); "
        + prints(token="a$A"),
        provideClusterInfo=True,
    ),
    "plugin with null for lists": plugin("", command="./plugin", args=None, env=None),
    "plugin that needs a terminal": plugin(prints(token=TOKEN), interactiveMode="Always"),
    "plugin with nanoseconds": plugin(
        prints(token=TOKEN, expirationTimestamp="2090-01-01T00:00:00.123456789+02:00")
    ),
    "plugin beside the file": plugin("", command="./plugin"),
    "plugin with a certificate": plugin(
        prints(clientCertificateData=PAIR, clientKeyData=PAIR).replace("<<E", "<<'E'")
    ),
    "plugin with a certificate and a token": plugin(
        prints(token=TOKEN, clientCertificateData=PAIR, clientKeyData=PAIR).replace("<<E", "<<'E'")
    ),
    "plugin and certificate": {**plugin(prints(token=TOKEN)), **CERTIFICATE},
    "plugin and password": {**plugin(prints(token=TOKEN)), "username": "u", "password": "p"},
    "plugin and token": {**plugin("exit 1"), "token": TOKEN},
    "plugin that fails": plugin(prints(token=TOKEN) + "\nexit 1"),
    "plugin that is missing": plugin("", command="./missing"),
    "plugin that prints text": plugin(f"echo {TOKEN}"),
    "plugin that prints no token": plugin(prints()),
    "plugin of another version": plugin(prints(V1 + "beta1", token=TOKEN)),
    "oidc": {"auth-provider": {"name": "oidc", "config": {**OIDC, "id-token": FUTURE}}},
    "expired oidc": {"auth-provider": {"name": "oidc", "config": {**OIDC, "id-token": PAST}}},
    "removed provider": {"auth-provider": {"name": "gcp"}},
}
CLUSTERS = {
    "authority as data": {**NO_FILE, "certificate-authority-data": data(AUTHORITY.pem)},
    "authority twice": {"certificate-authority-data": data(AUTHORITY.pem)},
    "no authority": NO_FILE,
    "missing authority": {"certificate-authority": "missing"},
    "insecure": {**NO_FILE, "insecure-skip-tls-verify": True},
    "insecure with an authority": {"insecure-skip-tls-verify": True},
    "another server name": {"tls-server-name": "other"},
    "final slash": {"server": "FIRST/"},
    "path": {"server": "FIRST/k8s/c1"},
    "plain": {"server": "PLAIN"},
    "no scheme": {"server": "BARE", **NO_FILE},
    "no scheme with an authority": {"server": "BARE"},
    "http proxy": {"proxy-url": "http://PROXY"},
    "socks proxy": {"proxy-url": "socks5://PROXY"},
    "unknown proxy": {"proxy-url": "ftp://PROXY"},
}
CASES = {
    **{name: [config(user)] for name, user in USERS.items()},
    **{name: [config(cluster=cluster)] for name, cluster in CLUSTERS.items()},
    "the first current context": [config(), WORK],
    "the first that is set": [config(**{"current-context": ""}), WORK],
    "the first entry of a name": [config(), config({"token": "work"}, server="SECOND")],
    "entries of other files": [{"current-context": "work"}, config(), WORK],
    "a missing file": [None, config()],
    "an empty file": ["", config()],
    "only an empty file": [""],
    "a file of comments": ["# nothing\n", config()],
    "an emptied file": ["apiVersion: v1\nkind: Config\nclusters: null\nusers: null\n", config()],
    "JSON with tabs": [json.dumps(config(), indent="\t")],
    "a second document": [f"---\n{json.dumps(config())}\n---\n{json.dumps(WORK)}\n"],
    "a token like a date": ["users: [{name: home, user: {token: 2020-01-01}}]", config()],
    "UTF-16": ["users: [{name: home, user: {token: wide}}]".encode("utf-16"), config()],
    "a broken file": [config(), f"users: [{{token: {TOKEN}"],
    "an unknown context": [config(**{"current-context": "other"})],
    "a name twice": [config(users=config()["users"] * 2)],
}


@asynccontextmanager
async def proxy(port, used):
    """Forwards to one port on loopback, after the handshake of HTTP or SOCKS 5."""

    async def copy(reader, writer):
        with suppress(OSError):
            while part := await reader.read(65536):
                writer.write(part)
        writer.close()

    async def serve(reader, writer):
        is_socks = (await reader.read(4096))[0] == 5
        used.append("socks" if is_socks else "http")
        if is_socks:
            writer.write(b"\5\0")
            await reader.read(4096)
        writer.write(b"\5\0\0\1" + bytes(6) if is_socks else b"HTTP/1.1 200 OK\r\n\r\n")
        answers, requests = await asyncio.open_connection("127.0.0.1", port)
        await asyncio.gather(copy(reader, requests), copy(answers, writer))

    async with await asyncio.start_server(serve, "127.0.0.1", 0) as server:
        yield f"127.0.0.1:{server.sockets[0].getsockname()[1]}"


def write(folder, configs, addresses):
    folder.mkdir()
    script = f"#!/bin/sh\n{prints(token='beside')}"
    others = {"ca.pem": AUTHORITY.pem, "pair.pem": PAIR, "token": "file\n", "plugin": script}
    for name, text in others.items():
        (folder / name).write_text(text)
    (folder / "plugin").chmod(0o700)
    for number, content in enumerate(configs):
        if isinstance(content, bytes):
            (folder / str(number)).write_bytes(content)
            continue
        text = content if isinstance(content, str) else json.dumps(content)
        for name, address in addresses.items():
            text = text.replace(f'"{name}', f'"{address}').replace(f"//{name}", f"//{address}")
        if content is not None:
            (folder / str(number)).write_text(text)
    return os.pathsep.join(str(folder / str(number)) for number in range(len(configs)))


def take(servers, used):
    """Return what has arrived, and forget it."""
    seen = set(used)
    for name, server in servers.items():
        for request in server.requests:
            headers = ((key.lower(), value) for key, value in request.headers.items())
            identity = (pair for pair in headers if pair[0].startswith(("auth", "impersonate")))
            seen.add((name, request.path, *sorted(identity), *set(server.client_names)))
        server.requests.clear()
        server.client_names.clear()
    used.clear()
    return seen


@pytest.mark.parametrize("case", CASES)
async def test_the_server_gets_what_kubectl_sends(case, real_kubectl, tmp_path, monkeypatch):
    tls, used = server_context(AUTHORITY, tmp_path), []
    async with (
        ScriptedServer(tls) as first,
        ScriptedServer(tls) as second,
        ScriptedServer() as plain,
        proxy(first.url.rpartition(":")[2], used) as between,
    ):
        servers = {"FIRST": first, "SECOND": second, "PLAIN": plain}
        for server in servers.values():
            server.on("GET", NODE, FOUND)
        addresses = {name: server.url for name, server in servers.items()}
        addresses |= {"PROXY": between, "BARE": plain.url.removeprefix("http://")}
        monkeypatch.setenv("KUBECONFIG", write(tmp_path / "kube", CASES[case], addresses))
        monkeypatch.setenv("HOME", str(tmp_path))
        monkeypatch.delenv("KUBERNETES_SERVICE_HOST", raising=False)
        monkeypatch.setattr(sys, "stdin", None)
        process = await asyncio.create_subprocess_exec(
            real_kubectl, "get", f"--raw={NODE}", stdin=asyncio.subprocess.DEVNULL
        )
        await process.wait()
        expected, message = take(servers, used), ""
        try:
            async with await Api.connect() as api:
                await api.get(NODES, "n")
        except (NotConfigured, ApiError) as error:
            message = str(error)
        assert take(servers, used) == expected, message
    assert bool(message) == bool(process.returncode)
    assert TOKEN not in message


async def test_a_context_has_its_namespace_and_is_named(tmp_path, monkeypatch):
    work = {
        **WORK,
        "contexts": [{"name": "work", "context": {"cluster": "work", "namespace": "w"}}],
    }
    addresses = {"FIRST": "https://localhost:1", "SECOND": "https://localhost:2"}
    monkeypatch.setenv("KUBECONFIG", write(tmp_path / "kube", [config(), work], addresses))
    for context, namespace, port in (("home", "default", 1), ("work", "w", 2)):
        async with await Api.connect(context=context) as api:
            assert api.namespace == namespace
            assert context in api.origin
            assert f"localhost:{port}" in api.origin
