"""Credentials go only to the server that the kubeconfig names and its authority vouches for."""

import io
import json
import sys
import time
from types import SimpleNamespace

import pytest
from draplugin.kube import NODES, Api, ApiError, NotConfigured
from draplugin.kube import _kubeconfig as kubeconfig
from draplugin.kube import _serviceaccount as serviceaccount
from draplugin.kube._kubeconfig import Kubeconfig

from .scripted import ScriptedServer, json_reply
from .test_credentials import FOUND, NODE, Authority, server_context
from .test_kubeconfig_as_kubectl import (
    AUTHORITY,
    CERTIFICATE,
    FUTURE,
    NO_FILE,
    OIDC,
    PAIR,
    TOKEN,
    V1,
    WORK,
    config,
    data,
    plugin,
    prints,
    write,
)

STRANGER = Authority.create("stranger")
SKIP = "insecure-skip-tls-verify"
KEY = PAIR.partition("PRIVATE KEY-----\n")[2][:40]


@pytest.fixture
def saved(tmp_path, monkeypatch):
    """Return a function that saves kubeconfigs, and returns their list for KUBECONFIG."""
    monkeypatch.setenv("HOME", str(tmp_path))
    for name in ("KUBERC", "KUBECTL_KUBERC", "KUBECONFIG", "https_proxy", "HTTPS_PROXY"):
        monkeypatch.delenv(name, raising=False)
    monkeypatch.setattr(sys, "stdin", None)

    def save(*configs, url="https://127.0.0.1:1"):
        return write(tmp_path / "kube", configs, {"FIRST": url, "SECOND": "https://127.0.0.1:2"})

    return save


async def is_answered(connecting):
    try:
        async with await connecting as api:
            await api.get(NODES, "n")
    except ApiError:
        return False
    return True


@pytest.mark.parametrize(
    ("signer", "cluster", "is_trusted"),
    [
        (AUTHORITY, {}, True),
        (AUTHORITY, {SKIP: False}, True),
        (AUTHORITY, NO_FILE, False),
        (AUTHORITY, {"tls-server-name": "other"}, False),
        (AUTHORITY, {"tls-server-name": "other", SKIP: False}, False),
        (STRANGER, {}, False),
        (STRANGER, {SKIP: False}, False),
        (STRANGER, {**NO_FILE, SKIP: False}, False),
        (STRANGER, {**NO_FILE, SKIP: "false"}, False),
        (STRANGER, {SKIP: True}, False),
        (STRANGER, {**NO_FILE, SKIP: True}, True),
    ],
)
async def test_a_token_reaches_only_a_trusted_server(saved, tmp_path, signer, cluster, is_trusted):
    async with ScriptedServer(server_context(signer, tmp_path)) as server:
        server.on("GET", NODE, FOUND)
        path = saved(config(cluster=cluster), url=server.url)
        assert await is_answered(Api.connect(path)) is is_trusted
        assert len(server.requests) == is_trusted


async def test_a_pod_sends_its_token_to_no_server_of_another_authority(tmp_path, monkeypatch):
    async with ScriptedServer(server_context(STRANGER, tmp_path)) as server:
        monkeypatch.setenv("KUBERNETES_SERVICE_HOST", "127.0.0.1")
        monkeypatch.setenv("KUBERNETES_SERVICE_PORT", server.url.rpartition(":")[2])
        monkeypatch.setattr(serviceaccount, "MOUNT", tmp_path)
        (tmp_path / "token").write_text(TOKEN)
        (tmp_path / "ca.crt").write_text(AUTHORITY.pem)
        assert (await is_answered(Api.connect()), server.requests) == (False, [])


async def test_a_redirection_to_another_server_does_not_take_the_token_along(saved, tmp_path):
    async with (
        ScriptedServer(server_context(AUTHORITY, tmp_path)) as first,
        ScriptedServer() as other,
    ):
        first.on("GET", NODE, json_reply({}, 307, Location=other.url + NODE))
        other.on("GET", NODE, FOUND)
        await is_answered(Api.connect(saved(config(), url=first.url)))
        assert first.requests[0].headers["Authorization"] == f"Bearer {TOKEN}"
        assert [it for it in other.requests if "Authorization" in it.headers] == []


@pytest.mark.parametrize("server", ["http://127.0.0.1:1", "127.0.0.1:1"])
async def test_without_tls_there_are_no_credentials(saved, server):
    assert (await Kubeconfig(saved(config(), url=server)).endpoint()).authorization is None


async def test_renewed_credentials_are_those_of_the_same_cluster(saved, tmp_path):
    source = Kubeconfig(saved(config(), WORK))
    first = await source.endpoint()
    assert await source.endpoint() is first
    switched = tmp_path / "kube/0"
    switched.write_text(switched.read_text().replace('context": "home"', 'context": "work"'))
    again = await source.endpoint(first)
    assert again is not first
    assert (again.server, again.authorization) == (first.server, f"Bearer {TOKEN}")


@pytest.mark.parametrize(
    ("user", "later"),
    [
        ({"tokenFile": "token"}, time.time() + 3600),
        (plugin(prints(token="a", expirationTimestamp="2090-01-01T00:00:00Z")), 3.9e9),
    ],
    ids=["token file", "plugin"],
)
async def test_credentials_are_not_used_after_their_end(saved, monkeypatch, user, later):
    source = Kubeconfig(saved(config(user)))
    first = await source.endpoint()
    assert await source.endpoint() is first
    monkeypatch.setattr(kubeconfig, "time", SimpleNamespace(time=lambda: later))
    assert await source.endpoint() is not first


@pytest.mark.parametrize(
    "user",
    [
        {"token": f"{TOKEN}\r"},
        {"token": [TOKEN]},
        {"token": TOKEN, "as": "bob\nX: y"},
        {"token": TOKEN, "as-uid": "7"},
        {"tokenFile": "/dev/null"},
        {"client-certificate": "pair.pem", "client-key-data": f"{KEY}!"},
        {
            "client-certificate": "ca.pem",
            "client-key-data": data(PAIR[PAIR.index("-----BEGIN PRI") :]),
        },
        {"auth-provider": {"name": "gcp", "config": {**OIDC, "id-token": FUTURE}}},
        plugin(prints(token=TOKEN, clientKeyData="half")),
        plugin(prints(token=TOKEN, expirationTimestamp=TOKEN)),
        plugin(prints("v2", token=TOKEN), apiVersion="v2"),
    ],
)
async def test_unusable_credentials_are_refused_without_quoting_them(saved, user):
    with pytest.raises(NotConfigured) as refused:
        await Kubeconfig(saved(config(user))).endpoint()
    error = refused.value
    assert TOKEN not in str(error)
    assert KEY not in str(error)
    assert error.__cause__ is None
    assert error.__context__ is None or error.__suppress_context__


async def test_no_secret_is_in_a_repr(saved):
    source = Kubeconfig(saved(config({**CERTIFICATE, "token": TOKEN})))
    assert TOKEN not in repr([await source.endpoint(), source.context])


def allowing(*entries):
    return {"credentialPluginPolicy": "Allowlist", "credentialPluginAllowlist": list(entries)}


DENY = {"credentialPluginPolicy": "DenyAll"}


@pytest.mark.parametrize(
    ("preferences", "variables", "is_run"),
    [
        ({}, {}, True),
        (DENY, {}, False),
        (DENY, {"KUBERC": "off"}, True),
        (DENY, {"KUBECTL_KUBERC": "false"}, True),
        (DENY, {"KUBERC": "/nonexistent"}, True),
        ({"credentialPluginPolicy": "OfALaterRelease"}, {}, False),
        (allowing({"command": "sh"}) | DENY, {}, False),
        (allowing({"command": "sh"}), {}, True),
        (allowing({"name": "sh"}), {}, True),
        (allowing({"command": "env"}, {"command": "missing"}, {}), {}, False),
    ],
)
async def test_kuberc_decides_whether_a_plugin_is_run(
    saved, tmp_path, monkeypatch, preferences, variables, is_run
):
    (tmp_path / ".kube").mkdir()
    (tmp_path / ".kube/kuberc").write_text(json.dumps({"kind": "Preference"} | preferences))
    for name, value in variables.items():
        monkeypatch.setenv(name, value)
    source = Kubeconfig(saved(config(plugin(f"touch {tmp_path}/ran; {prints(token=TOKEN)}"))))
    if is_run:
        await source.endpoint()
    else:
        with pytest.raises(NotConfigured, match="does not allow"):
            await source.endpoint()
    assert (tmp_path / "ran").exists() is is_run


class Terminal(io.StringIO):
    def isatty(self):
        return True


@pytest.mark.parametrize(
    ("settings", "stdin", "spec"),
    [
        ({}, Terminal(), {"interactive": False}),
        ({"interactiveMode": "IfAvailable"}, io.StringIO(), {"interactive": False}),
        ({"interactiveMode": "IfAvailable"}, Terminal(), {"interactive": True}),
        ({"interactiveMode": "Always"}, Terminal(), {"interactive": True}),
        (
            {"provideClusterInfo": True},
            None,
            {
                "interactive": False,
                "cluster": {
                    "server": "https://127.0.0.1:1",
                    "certificate-authority-data": data(AUTHORITY.pem),
                    "config": None,
                },
            },
        ),
    ],
)
async def test_a_plugin_gets_the_terminal_and_the_cluster_only_if_it_may(
    saved, tmp_path, monkeypatch, settings, stdin, spec
):
    monkeypatch.setattr(sys, "stdin", stdin)
    script = f'echo "$KUBERNETES_EXEC_INFO" >{tmp_path}/info; {prints(token=TOKEN)}'
    await Kubeconfig(saved(config(plugin(script, **settings)))).endpoint()
    info = json.loads((tmp_path / "info").read_text())
    assert (info["apiVersion"], info["spec"]) == (V1, spec)
