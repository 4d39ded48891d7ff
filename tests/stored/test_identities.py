"""The identity key and the privacy setting that a release has stored open whole."""

from __future__ import annotations

from dataclasses import replace
from unittest import mock

import pytest
from bluetooth_operator.act.bluez.storage import BondStorage
from bluetooth_operator.bonds.encryption import NO_KEYS, Keyring
from bluetooth_operator.bonds.identity import read_privacy, stored_identity
from bluetooth_operator.plan.actions import SetPowered, SetPrivacy
from bluetooth_operator.plan.plan import plan
from bluetooth_operator.plan.radios.not_ready_reasons import radio_problem
from bluetooth_operator.world import Privacy
from draplugin.kube import SECRETS

from tools.compatibility import samples
from tools.compatibility.values import IDENTITY_FILE, NAMESPACE, RADIO, SECOND_RADIO

from .conftest import for_each


@pytest.mark.parametrize("name", ["identity", "identity-encrypted", "identity-migrated"])
@for_each("privacy")
async def test_an_identity_secret_is_found_has_its_key_and_is_not_written(stored, name) -> None:
    keyring = Keyring.read(stored.folder / "keys") if "encrypted" in name else NO_KEYS
    api, secret = mock.AsyncMock(), stored.json(name)
    api.get.return_value = secret
    assert await stored_identity(api, NAMESPACE, keyring, RADIO) == IDENTITY_FILE
    assert api.mock_calls == [mock.call.get(SECRETS, secret["metadata"]["name"], NAMESPACE)]


async def test_an_identity_secret_of_a_later_format_is_refused_and_not_written(
    newest,
) -> None:
    api, secret = mock.AsyncMock(), newest.json("identity")
    secret["metadata"]["annotations"]["bluetooth.liken.sh/format"] = "3"
    api.get.return_value = secret
    with pytest.raises(ValueError, match="later release"):
        await stored_identity(api, NAMESPACE, Keyring.read(newest.folder / "keys"), RADIO)
    assert [call[0] for call in api.mock_calls] == ["get"]


@for_each("privacy")
def test_the_file_privacy_has_its_mode_and_its_radios(stored) -> None:
    assert read_privacy(stored.folder) == Privacy("device", frozenset({RADIO, SECOND_RADIO}))


@for_each("privacy")
def test_bluetoothd_is_started_with_the_mode_of_the_file_privacy(stored) -> None:
    (stored.folder / "loading").touch()  # the operator was killed before it wrote main.conf
    BondStorage(stored.folder, mock.Mock())
    assert "\nPrivacy=device\n" in (stored.folder / "settings/main.conf").read_text()


def test_the_newest_file_privacy_has_its_marker(newest) -> None:
    assert (newest.folder / "privacy.format").read_text() == "2\n"


def test_privacy_of_a_later_format_is_reported_and_stays_and_the_radio_stays_off(
    newest,
) -> None:
    (newest.folder / "privacy.format").write_text("3\n")
    world = replace(samples.world(), privacy=read_privacy(newest.folder))
    off = {path: replace(radio, powered=False) for path, radio in world.bluez.adapters.items()}
    world = replace(world, bluez=replace(world.bluez, adapters=off))
    assert not any(isinstance(action, SetPrivacy | SetPowered) for action in plan(world).actions)
    reason, message = radio_problem(world, RADIO)
    assert reason == "BondsNotLoaded"
    assert "privacy cannot be read: it has the format '3', which only a later release" in message
