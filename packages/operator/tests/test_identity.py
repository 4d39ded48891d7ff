"""The identity key of a radio is made once, never replaced, and readable only by whom it is for."""

import base64
import os
import stat
from contextlib import nullcontext
from unittest.mock import AsyncMock, Mock

import pytest
from bluetooth_operator import names
from bluetooth_operator.act.api.calls import ApiCalls
from bluetooth_operator.bonds import restore_at_start
from bluetooth_operator.bonds.encryption import NO_KEYS, Keyring
from bluetooth_operator.bonds.identity import read_privacy, stored_identity, write_privacy
from bluetooth_operator.config import Config
from bluetooth_operator.plan.actions import LoadBonds
from bluetooth_operator.world import Privacy
from bluezclient import Address
from draplugin.kube import SECRETS, Api

from .conftest import RADIO
from .simulation.network import Connection, Network
from .simulation.server import Server
from .wiring import action_handler

NAME = f"{names.IDENTITY_PREFIX}{RADIO.dashes}"
KEYS = {name: os.urandom(32) for name in ("old", "new")}
pytestmark = pytest.mark.looptime


@pytest.fixture
def server():
    return Server()


@pytest.fixture
def identity(server):
    async def read(keyring=NO_KEYS, radio=RADIO):
        return await stored_identity(Api(Connection(Network(server))), "system", keyring, radio)

    return read


def secret(server):
    return server.stored["Secret", NAME]


async def test_each_radio_has_a_key_of_its_own_which_stays(identity, server):
    first = await identity()
    before = secret(server)
    assert await identity() == first != await identity(radio=Address("11:22:33:44:55:66"))
    assert secret(server) == before


@pytest.mark.parametrize(("first", "then"), [("", "new"), ("old", "new"), ("old", "")])
async def test_the_same_key_is_stored_again_when_the_encryption_changes(
    identity, server, first, then
):
    content = await identity(Keyring(first, KEYS))
    for current in (first, then):
        assert await identity(Keyring(current, KEYS)) == content
        stored = secret(server)
        assert stored["metadata"]["labels"].get(names.KEY_LABEL) == (current or None)
        assert stored["data"].keys() == ({"identity", "data-key"} if current else {"identity"})
        assert (content in base64.b64decode(stored["data"]["identity"])) == (not current)


@pytest.mark.parametrize(
    ("change", "problem"),
    [
        ({"data": {"identity": base64.b64encode(b"[General]\n").decode()}}, "has no key"),
        ({"data": None}, "has no key"),
        ({"metadata": {"annotations": {names.FORMAT_ANNOTATION: "99"}}}, "format"),
        ({"metadata": {"labels": {names.KEY_LABEL: "lost"}}}, "which this node lacks"),
    ],
)
async def test_a_secret_that_cannot_be_read_is_not_replaced(identity, server, change, problem):
    await identity()
    await Api(Connection(Network(server))).patch(SECRETS, NAME, change, "system")
    before = secret(server)
    with pytest.raises(ValueError, match=problem):
        await identity(Keyring("new", KEYS))
    assert secret(server) == before


def test_only_root_can_read_the_key_on_disk(tmp_path):
    privacy = Privacy("device", frozenset({RADIO}))
    umask = os.umask(0)
    try:
        for content in (b"first", b"second"):
            write_privacy(tmp_path, privacy, {RADIO: content})
    finally:
        os.umask(umask)
    file = tmp_path / RADIO.colons / "identity"
    assert [stat.S_IMODE(it.stat().st_mode) for it in (file.parent, file)] == [0o700, 0o600]
    assert (file.read_bytes(), read_privacy(tmp_path)) == (b"second", privacy)


def test_a_setting_of_a_later_format_is_not_read(tmp_path):
    write_privacy(tmp_path, Privacy("device"), {})
    (tmp_path / "privacy.format").write_text("99\n")
    assert "cannot be read" in read_privacy(tmp_path).problem


async def load_in_new_pod(api, build, folder, monkeypatch):
    (folder / "keys").write_text(f"new {base64.b64encode(KEYS['new']).decode()}\n")
    monkeypatch.setattr(Api, "connect", AsyncMock(return_value=nullcontext(api)))
    monkeypatch.setattr(
        restore_at_start, "_secrets_of_node", AsyncMock(return_value=[build.secret()])
    )
    paths = {"bluetooth": folder, "bond_keys": folder / "keys"}
    await restore_at_start.restore_in_pod(Config(node="node-1", namespace="system", **paths))


async def load_while_running(api, build, _folder, monkeypatch):
    monkeypatch.setattr(ApiCalls, "check", AsyncMock())
    handler = action_handler(
        api, Mock(), Mock(), AsyncMock(), Mock(), "system", keyring=Keyring("new", KEYS)
    )
    await handler.execute(LoadBonds((build.stored(),)))


@pytest.mark.parametrize("load", [load_in_new_pod, load_while_running])
async def test_an_imported_key_is_encrypted_with_the_bonds_even_while_privacy_is_off(
    identity, server, build, tmp_path, monkeypatch, load
):
    await identity()
    await load(Api(Connection(Network(server))), build, tmp_path, monkeypatch)
    assert secret(server)["metadata"]["labels"][names.KEY_LABEL] == "new"
