"""Held keys, receipts, waiting settings and the file of `backup` open in every later release."""

from __future__ import annotations

from dataclasses import replace
from unittest import mock

import pytest
from bluetooth_operator import names
from bluetooth_operator.act.api.object_creation import adopt
from bluetooth_operator.bonds.encryption import Keyring
from bluetooth_operator.bonds.preexisting_bonds import found_bonds
from bluetooth_operator.kinds.bond_secret import parse_secret
from bluetooth_operator.kinds.lease import parse_lease
from bluetooth_operator.kinds.ledger import digests, receipt
from bluetooth_operator.kinds.resources import PERIPHERALS
from bluetooth_operator.kinds.restrictions import Restrictions
from bluetooth_operator.plan.actions import Adopt
from kubectl_bluetooth.commands.keys import backup_files
from kubectl_bluetooth.commands.keys.adopt import _as_used

from tools.compatibility.samples import BOND
from tools.compatibility.values import FILES, NAMESPACE, PAD, RADIO

from .conftest import for_each

pytestmark = for_each("secret-held.json")

# With another hash, an updated node would doubt every key whose Secret was deleted.
RECEIPT, OF_HELD = "b2c18aa4c1c0", "4df5160d0c8e"


def test_a_lease_has_the_receipts_that_this_release_computes(stored) -> None:
    computed = [receipt((RADIO, PAD), digests(FILES), is_held=it) for it in (False, True)]
    assert computed == [RECEIPT, OF_HELD]
    assert parse_lease(stored.json("lease-receipts")).receipts == {RECEIPT, OF_HELD}


@pytest.mark.parametrize(("name", "key"), [("secret-held", ""), ("secret-held-encrypted", "new")])
def test_a_held_key_opens_and_can_be_adopted(stored, name, key) -> None:
    keyring, held = Keyring.read(stored.folder / "keys"), stored.json(name)
    assert names.ADAPTER_LABEL not in held["metadata"]["labels"]
    assert keyring.parse(held) == replace(BOND, key=key, held=OF_HELD)
    assert keyring.parse(_as_used(held)) == replace(BOND, key=key)


async def test_waiting_settings_become_the_spec(stored) -> None:
    api = mock.AsyncMock()
    api.get.return_value = stored.json("secret-spec")
    await adopt(api, NAMESPACE, Adopt(PERIPHERALS, PAD.dashes, names.PERIPHERAL_FINALIZER, {}))
    assert api.get.call_args.args[1] == stored.json("secret-spec")["metadata"]["name"]
    assert api.create.call_args.args[1]["spec"] == {"alias": "Sofa Pad", "trusted": False}


def test_a_backup_has_the_keys_the_settings_and_the_block(stored) -> None:
    found, left_out = backup_files.read([str(stored.folder / "backup-keys.json")])
    assert left_out == []
    assert found.adapters[RADIO.dashes]["spec"] == {"alias": "Den"}
    assert found.peripherals[PAD.dashes]["spec"] == {"alias": "Sofa Pad", "trusted": False}
    bonds = [parse_secret(secret) for secret in found.secrets.values()]
    assert bonds == [
        replace(BOND, restrictions=Restrictions(is_blocked=True)),
        replace(BOND, held=OF_HELD),
    ]


def test_the_bonds_that_an_earlier_operator_has_found_are_still_left_alone(stored) -> None:
    assert found_bonds(stored.folder) == {(RADIO, PAD)}
