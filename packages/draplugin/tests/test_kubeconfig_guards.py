"""Credentials go only to the server that the kubeconfig names and its authority vouches for."""

import asyncio
import json
import os
import sys
import tempfile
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
    PAST,
    TOKEN,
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
    for name in list(os.environ):
        if name == "KUBECONFIG" or name.lower().endswith("_proxy"):
            monkeypatch.delenv(name)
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
        ({"auth-provider": {"name": "oidc", "config": {**OIDC, "id-token": FUTURE}}}, 4.1e9),
    ],
    ids=["token file", "plugin", "id-token"],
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
        {"auth-provider": {"name": "azure", "config": {**OIDC, "id-token": FUTURE}}},
        {"auth-provider": {"name": "oidc", "config": {**OIDC, "id-token": TOKEN}}},
        {"auth-provider": {"name": "oidc", "config": {"refresh-token": TOKEN}}},
        plugin(prints(token="a"), env=[{"value": TOKEN}]),
        plugin(prints(token=TOKEN) + "\nexit 1"),
        plugin(f"echo {TOKEN}"),
        plugin(prints(token=TOKEN, clientKeyData="half")),
        plugin(prints(token=TOKEN, expirationTimestamp=TOKEN)),
    ],
)
async def test_unusable_credentials_are_refused_without_quoting_them(saved, user, caplog, capfd):
    with pytest.raises(NotConfigured) as refused:
        await Kubeconfig(saved(config(user))).endpoint()
    error = refused.value
    assert TOKEN not in str([error, caplog.text, capfd.readouterr()])
    assert KEY not in str(error)
    assert error.__cause__ is None
    assert error.__context__ is None or error.__suppress_context__


async def test_no_secret_is_in_a_repr(saved):
    source = Kubeconfig(saved(config({**CERTIFICATE, "token": TOKEN})))
    assert TOKEN not in repr([await source.endpoint(), source.context])


async def test_a_plugin_that_fails_is_an_error_and_its_advice_is_shown(saved, capfd):
    with pytest.raises(NotConfigured, match="the credential plugin sh has failed"):
        await Api.connect(saved(config(plugin("echo please log in >&2; exit 1"))))
    assert "please log in" in capfd.readouterr().err


async def test_the_advice_of_a_plugin_that_succeeds_is_shown_too(saved, capfd):
    await Kubeconfig(saved(config(plugin(f"echo open this >&2; {prints(token=TOKEN)}")))).endpoint()
    assert capfd.readouterr() == ("", "open this\n")


async def test_an_expired_credential_is_not_replaced_by_none(saved, tmp_path):
    once = f"mkdir {tmp_path}/ran || exit 1\n"
    script = once + prints(token=TOKEN, expirationTimestamp="2001-01-01T00:00:00Z")
    source = Kubeconfig(saved(config(plugin(script))))
    await source.endpoint()
    with pytest.raises(NotConfigured, match="has failed"):
        await source.endpoint()


async def test_simultaneous_requests_run_a_plugin_once(saved, tmp_path):
    source = Kubeconfig(saved(config(plugin(f"echo >>{tmp_path}/runs; {prints(token=TOKEN)}"))))
    await asyncio.gather(source.endpoint(), source.endpoint())
    assert (tmp_path / "runs").read_text() == "\n"


@pytest.mark.parametrize(
    ("content", "message"),
    [
        (config(users=[]), "it has no user 'home'"),
        (config(cluster={"certificate-authority": os.devnull}), "certificate-authority is empty"),
        (config({"tokenFile": "missing"}), "missing: No such file"),
        ("", "it has no current-context"),
        (f"users:\n- user: {{token: {TOKEN}", "0:2: this is not a valid YAML object"),
        (b"a: \xff", "0:1: this is not a valid YAML object in UTF-8"),
        (f"token: *{TOKEN}", "0:1: this is not a valid YAML object"),
        ("- 1", "0:1: this is not a valid YAML object"),
        ("users: [1]", "0: users is not a list of objects"),
    ],
)
async def test_an_error_names_its_cause(saved, content, message):
    with pytest.raises(NotConfigured, match=message) as refused:
        await Api.connect(saved(content))
    assert TOKEN not in str(refused.value)


async def test_a_key_is_found_beside_the_file_of_its_user(saved, tmp_path):
    (tmp_path / "pair.pem").write_text(AUTHORITY.issue("bob"))
    (tmp_path / "users").write_text(json.dumps({"users": config(CERTIFICATE)["users"]}))
    async with ScriptedServer(server_context(AUTHORITY, tmp_path)) as server:
        server.on("GET", NODE, FOUND)
        path = saved(config(users=[]), url=server.url)
        assert await is_answered(Api.connect(f"{path}{os.pathsep}{tmp_path}/users"))
    assert server.client_names == ["bob"]


async def test_no_key_stays_in_a_temporary_file(saved, tmp_path, monkeypatch):
    (tmp_path / "temporary").mkdir()
    monkeypatch.setattr(tempfile, "tempdir", str(tmp_path / "temporary"))
    user = {"token": TOKEN, **{f"{name}-data": data(PAIR) for name in CERTIFICATE}}
    async with await Api.connect(saved(config(user))):
        assert list((tmp_path / "temporary").iterdir()) == []


@pytest.mark.parametrize(
    ("server", "cluster", "exceptions", "proxy"),
    [
        ("https://k8s.example.com", {}, "", "http://proxy:3128"),
        ("https://k8s.example.com", {}, "other, Example.com", None),
        ("https://k8s.example.com", {}, "*.example.com", None),
        ("https://k8s.example.com", {}, "other,*", None),
        ("https://k8s.example.com", {}, "example.com:443", None),
        ("https://k8s.example.com", {}, "example.com:6443,ample.com,", "http://proxy:3128"),
        ("https://example.com", {}, ".example.com", "http://proxy:3128"),
        ("https://10.0.0.7:6443", {}, "10.0.0.0/8", None),
        ("https://127.0.0.2", {}, "", None),
        ("https://localhost:6443", {}, "", None),
        ("http://k8s.example.com", {}, "", None),
        ("https://localhost", {"proxy-url": "socks5://own:1"}, "*", "socks5://own:1"),
    ],
)
async def test_the_exceptions_apply_only_to_the_proxy_of_the_environment(
    saved, monkeypatch, server, cluster, exceptions, proxy
):
    monkeypatch.setenv("https_proxy", "proxy:3128")
    monkeypatch.setenv("ALL_PROXY", "socks5://all:1")
    monkeypatch.setenv("NO_PROXY", exceptions)
    assert (await Kubeconfig(saved(config(cluster=cluster), url=server)).endpoint()).proxy == proxy


@pytest.mark.parametrize("stored", [{"id-token": PAST}, {}], ids=["expired", "missing"])
async def test_a_refresh_token_is_left_to_kubectl(saved, tmp_path, stored):
    settings = {**OIDC, **stored, "refresh-token": TOKEN}
    settings["idp-certificate-authority-data"] = data(AUTHORITY.pem)
    async with ScriptedServer(server_context(AUTHORITY, tmp_path)) as issuer:
        user = {"auth-provider": {"name": "oidc", "config": settings}}
        with pytest.raises(NotConfigured, match="any other kubectl command"):
            await Kubeconfig(saved(config(user), url=issuer.url)).endpoint()
        assert issuer.requests == []
