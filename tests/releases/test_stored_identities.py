"""The identity key and the privacy setting that a release has stored open whole."""

from __future__ import annotations

from unittest import mock

import pytest
from bluetooth_operator.bonds.encryption import NO_KEYS, Keyring
from bluetooth_operator.bonds.identity import read_privacy, stored_identity
from bluetooth_operator.world import Privacy
from draplugin.kube import SECRETS

from tools.compatibility.values import IDENTITY_FILE, NAMESPACE, RADIO, SECOND_RADIO


@pytest.mark.parametrize("name", ["identity", "identity-encrypted", "identity-migrated"])
async def test_an_identity_secret_is_found_has_its_key_and_is_not_written(stored, name) -> None:
    keyring = Keyring.read(stored.folder / "keys") if "encrypted" in name else NO_KEYS
    api, secret = mock.AsyncMock(), stored.json(name)
    api.get.return_value = secret
    assert await stored_identity(api, NAMESPACE, keyring, RADIO) == IDENTITY_FILE
    assert api.mock_calls == [mock.call.get(SECRETS, secret["metadata"]["name"], NAMESPACE)]


async def test_an_identity_secret_of_a_later_format_is_refused_and_not_written(
    written_today,
) -> None:
    api, secret = mock.AsyncMock(), written_today.json("identity")
    secret["metadata"]["annotations"]["bluetooth.liken.sh/format"] = "3"
    api.get.return_value = secret
    with pytest.raises(ValueError, match="later release"):
        await stored_identity(api, NAMESPACE, Keyring.read(written_today.folder / "keys"), RADIO)
    assert [call[0] for call in api.mock_calls] == ["get"]


def test_the_file_privacy_has_its_mode_and_its_radios(stored) -> None:
    assert read_privacy(stored.folder) == Privacy("device", frozenset({RADIO, SECOND_RADIO}))
