"""What `kubectl bluetooth migrate` of a release has saved and copied still has every key."""

from __future__ import annotations

import base64

from bluetooth_operator.kinds.adapter import Adapter
from bluetooth_operator.kinds.bond_secret import StoredBond, parse_secret
from bluetooth_operator.kinds.peripheral import Peripheral
from kubectl_bluetooth.commands.migrate.go_secrets import copies

from tools.compatibility.values import FILES, IDENTITY_FILE, PAD, RADIO

from .conftest import for_each

pytestmark = for_each("backup.json")


def test_a_backup_is_a_list_without_the_metadata_that_would_prevent_a_restore(stored) -> None:
    backup = stored.json("backup")
    assert (backup["apiVersion"], backup["kind"]) == ("v1", "List")
    for item in backup["items"]:
        assert item["metadata"].keys().isdisjoint({"uid", "resourceVersion", "ownerReferences"})


def test_the_objects_of_a_backup_can_be_migrated_again(stored) -> None:
    *secrets, adapter, peripheral = stored.json("backup")["items"]
    bond, identity = copies(secrets)
    assert parse_secret(bond.secret) == StoredBond(RADIO, PAD, FILES)
    assert base64.b64decode(identity.secret["data"]["identity"]) == IDENTITY_FILE
    assert Adapter.parse(adapter).spec.alias == "Den"
    assert Peripheral.parse(peripheral).spec.alias == "Sofa Pad"


def test_a_migrated_secret_has_its_keys(stored) -> None:
    bond = parse_secret(stored.json("secret-migrated"))
    assert (bond, bond.refusal) == (StoredBond(RADIO, PAD, FILES), "")
