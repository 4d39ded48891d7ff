"""Before bluetoothd starts, the stored bonds are written to disk."""

from __future__ import annotations

import asyncio
from pathlib import Path
from typing import Any
from unittest.mock import AsyncMock

import pytest
from bluetooth_operator.__main__ import main
from bluetooth_operator.bonds import restore_at_start
from bluetooth_operator.bonds.preexisting_bonds import found_bonds
from bluetooth_operator.config import Config
from bluezclient import Address
from bluezclient.kernel import KernelRadio
from draplugin.kube import Api, Invalid, Unavailable

from .simulation.server import matches

RADIO, PAD = Address("04:4A:69:66:92:27"), Address("A0:AB:51:33:B7:12")
INFO = b"[General]\nName=Pad\n\n[LinkKey]\nKey=" + b"1" * 32 + b"\nType=4\nPINLength=0\n"


class SecretsApi:
    """An API server that has these Secrets and answers by label."""

    def __init__(self, *secrets: Any) -> None:
        self._secrets = secrets

    async def __aenter__(self) -> SecretsApi:
        return self

    async def __aexit__(self, *_: object) -> None:
        """Nothing is open."""

    async def list(self, kind: Any, namespace: str = "", **selectors: str) -> list[Any]:
        if kind.kind == "Adapter":
            is_here = selectors == {"field_selector": "status.node=node-1"}
            return [{"metadata": {"name": RADIO.dashes}}] if is_here else []
        assert namespace == "bluetooth-system"
        query = {"labelSelector": selectors["label_selector"]}
        return [secret for secret in self._secrets if matches(secret, query)]


@pytest.fixture
def run(monkeypatch: pytest.MonkeyPatch, tmp_path: Path) -> Any:
    """Run the command with these Secrets; returns the storage."""

    def run(*secrets: Any) -> Path:
        async def connect(*_: object, **__: object) -> SecretsApi:
            return SecretsApi(*secrets)

        monkeypatch.setattr(Api, "connect", connect)
        assert main(["restore", "--node", "node-1", "--bluetooth", str(tmp_path)]) == 0
        return tmp_path

    return run


def secret(build: Any, radio: Address = RADIO, info: bytes = INFO) -> Any:
    made = build.secret(info=info)
    made["metadata"]["labels"] = {"bluetooth.liken.sh/adapter": radio.dashes}
    return made


def test_a_stored_bond_is_written_byte_for_byte(build: Any, run: Any) -> None:
    root = run(secret(build))
    assert (root / RADIO.colons / PAD.colons / "info").read_bytes() == INFO


def test_each_radio_has_its_bonds_also_if_it_is_not_plugged_in(build: Any, run: Any) -> None:
    other = secret(build, PAD)
    other["metadata"]["name"] = "bluetooth-bond-11-22-33-44-55-66"
    root = run(secret(build), other)
    assert {str(path.parent.relative_to(root)) for path in root.rglob("info")} == {
        f"{RADIO.colons}/{PAD.colons}",
        f"{PAD.colons}/11:22:33:44:55:66",
    }


def test_a_malformed_secret_does_not_affect_other_bonds(
    build: Any, run: Any, caplog: pytest.LogCaptureFixture
) -> None:
    malformed = secret(build)
    malformed["metadata"]["name"] = "bluetooth-bond-pad"
    other = secret(build, info=b"[General]\nName\n x")
    other["metadata"]["name"] = "bluetooth-bond-11-22-33-44-55-66"
    root = run(malformed, other, secret(build))
    assert [path.name for path in (root / RADIO.colons).iterdir()] == [PAD.colons]
    assert "a bond is not restored: Secret bluetooth-bond-pad" in caplog.text
    assert "the bond of 11:22:33:44:55:66 is not restored" in caplog.text


def test_the_log_names_each_bond(build: Any, run: Any, caplog: pytest.LogCaptureFixture) -> None:
    caplog.set_level("INFO")
    run(secret(build))
    assert "reading the bonds from the Secrets in namespace bluetooth-system" in caplog.text
    assert f"the bond of {PAD} is restored" in caplog.text
    run(secret(build))
    assert f"the bond of {PAD} stays as it is on disk" in caplog.text


class AbsentApi(SecretsApi):
    """An API server that cannot be reached for some seconds."""

    def __init__(self, seconds: float, *secrets: Any) -> None:
        super().__init__(*secrets)
        self._until = asyncio.get_running_loop().time() + seconds

    async def list(self, kind: Any, namespace: str = "", **selectors: str) -> list[Any]:
        if asyncio.get_running_loop().time() < self._until:
            raise Unavailable("connection refused")
        return await super().list(kind, namespace, **selectors)


@pytest.mark.looptime
@pytest.mark.asyncio
async def test_bluetoothd_waits_until_the_api_server_has_returned_the_bonds(
    build: Any, monkeypatch: pytest.MonkeyPatch, tmp_path: Path
) -> None:
    """Without them no controller would work. Meanwhile the pod is alive, but not ready."""
    api = AbsentApi(3600.0, secret(build))
    monkeypatch.setattr(Api, "connect", AsyncMock(return_value=api))
    config = Config(node="node-1", bluetooth=tmp_path / "bonds", health=tmp_path / "health")
    config.bluetooth.mkdir()
    config.health.mkdir()
    restoring = asyncio.create_task(restore_at_start.restore_in_pod(config))
    await asyncio.sleep(3599)
    assert list(config.bluetooth.iterdir()) == []
    assert (config.health / "alive").exists()
    assert (config.health / "problem").read_text() == (
        "The bonds cannot be read, and bluetoothd needs them to start: connection refused\n"
    )
    await restoring
    assert (config.bluetooth / RADIO.colons / PAD.colons / "info").exists()
    assert (config.bluetooth / "restored").exists()


@pytest.mark.parametrize(
    ("node", "plugged_in", "expected"),
    [("node-1", [], {RADIO}), ("node-2", [], set()), ("node-1", [PAD], {RADIO, PAD})],
    ids=["last seen here", "none", "and one that is new here"],
)
def test_a_pod_gets_the_bonds_of_its_own_radios_only(
    build: Any, monkeypatch: pytest.MonkeyPatch, tmp_path: Path, node, plugged_in, expected
) -> None:
    api = SecretsApi(secret(build), secret(build, PAD))
    monkeypatch.setattr(Api, "connect", AsyncMock(return_value=api))
    radios = {i: KernelRadio(index=i, address=address) for i, address in enumerate(plugged_in)}
    monkeypatch.setattr(restore_at_start, "kernel_radios", lambda strict: radios)
    asyncio.run(restore_at_start.restore_in_pod(Config(node=node, bluetooth=tmp_path)))
    assert {Address(path.parents[1].name) for path in tmp_path.rglob("info")} == expected


@pytest.mark.looptime
@pytest.mark.asyncio
async def test_with_the_crds_of_an_earlier_release_the_pod_says_what_to_apply(
    monkeypatch: pytest.MonkeyPatch, tmp_path: Path
) -> None:
    api = SecretsApi()
    api.list = AsyncMock(side_effect=[Invalid("field label not supported: status.node"), []])
    monkeypatch.setattr(Api, "connect", AsyncMock(return_value=api))
    await restore_at_start.restore_in_pod(
        Config(node="node-1", bluetooth=tmp_path, health=tmp_path)
    )
    assert "apply deploy/crds.yaml" in (tmp_path / "problem").read_text()


def test_while_bluetoothd_runs_nothing_is_restored(
    build: Any, monkeypatch: pytest.MonkeyPatch, tmp_path: Path
) -> None:
    """It would not read the files, and may have removed them because the device was unpaired."""
    monkeypatch.setattr(Api, "connect", AsyncMock(return_value=SecretsApi(secret(build))))
    (tmp_path / "restored").touch()
    asyncio.run(restore_at_start.restore_in_pod(Config(node="node-1", bluetooth=tmp_path)))
    assert [path.name for path in tmp_path.iterdir()] == ["restored"]


@pytest.mark.parametrize("module", [True, False])
def test_a_pod_without_the_network_of_the_host_is_told_so(
    run: Any,
    monkeypatch: pytest.MonkeyPatch,
    tmp_path: Path,
    caplog: pytest.LogCaptureFixture,
    module: bool,
) -> None:
    """On a host without Bluetooth, it would not help."""
    monkeypatch.setattr(restore_at_start, "has_bluetooth_sockets", lambda: False)
    monkeypatch.setattr(
        restore_at_start, "KERNEL_MODULE", tmp_path if module else tmp_path / "missing"
    )
    run()
    assert ("set hostNetwork: true" in caplog.text) == module


def test_the_option_node_is_required(
    monkeypatch: pytest.MonkeyPatch, capsys: pytest.CaptureFixture[str]
) -> None:
    monkeypatch.delenv("NODE_NAME", raising=False)
    with pytest.raises(SystemExit):
        main(["restore"])
    assert "--node is required" in capsys.readouterr().err


@pytest.mark.parametrize("write", [restore_at_start.restore_in_pod, restore_at_start.restore_all])
def test_a_restored_bond_does_not_count_as_one_of_the_computer(build, monkeypatch, tmp_path, write):
    """Otherwise a device that was unpaired could pair again without being blocked."""
    monkeypatch.setattr(Api, "connect", AsyncMock(return_value=SecretsApi(secret(build))))
    asyncio.run(write(Config(node="node-1", bluetooth=tmp_path)))
    assert (tmp_path / RADIO.colons / PAD.colons / "info").exists()
    assert found_bonds(tmp_path) == set()
