"""The Secret with the identity key of a radio."""

import pytest
from bluetooth_operator.bonds.encryption import NO_KEYS, Keyring
from bluetooth_operator.bonds.identity import read_privacy, stored_identity, write_privacy
from bluetooth_operator.world import Privacy
from draplugin.kube import SECRETS

from .conftest import RADIO

pytestmark = pytest.mark.api

NAME = f"bluetooth-identity-{RADIO.dashes}"
KEYS = {"a": b"a" * 32, "b": b"b" * 32}


async def test_the_key_stays_while_its_encryption_begins_changes_and_ends(system):
    api, namespace = system.api, system.config.namespace
    first = await stored_identity(api, namespace, NO_KEYS, RADIO)
    for current in ("a", "b", ""):
        assert await stored_identity(api, namespace, Keyring(current, KEYS), RADIO) == first
        secret = await api.get(SECRETS, NAME, namespace)
        assert secret["metadata"]["labels"].get("bluetooth.liken.sh/key", "") == current
        assert ("data-key" in secret["data"]) == bool(current)

    privacy = Privacy("device", frozenset({RADIO}))
    write_privacy(system.config.bluetooth, privacy, {RADIO: first})
    assert read_privacy(system.config.bluetooth) == privacy
    assert (system.config.bluetooth / RADIO.colons / "identity").stat().st_mode & 0o777 == 0o600


async def test_a_key_that_cannot_be_read_is_not_replaced(system):
    api, namespace = system.api, system.config.namespace
    await stored_identity(api, namespace, Keyring("a", KEYS), RADIO)
    before = await api.get(SECRETS, NAME, namespace)
    with pytest.raises(ValueError, match=f"{NAME} cannot be read: .* key a, which this node lacks"):
        await stored_identity(api, namespace, NO_KEYS, RADIO)
    assert await api.get(SECRETS, NAME, namespace) == before
