"""The reservation in a key, and the record of a restore, open in every later release."""

from __future__ import annotations

import base64
import json

from bluetooth_operator.kinds.bond_secret import parse_secret
from bluetooth_operator.kinds.restrictions import Restrictions
from kubectl_bluetooth.cluster import stored_keys
from kubectl_bluetooth.commands.keys import backup_files
from kubectl_bluetooth.commands.keys.settings_merge import merged

from tools.compatibility.values import PAD

from .conftest import for_each

pytestmark = for_each("secret-restricted.json")


def test_the_operator_and_the_plugin_read_the_sharing_and_the_reservation(stored) -> None:
    secret = stored.json("secret-restricted")
    assert parse_secret(secret).restrictions == Restrictions(is_shared=True, reserved_for="work")
    assert stored_keys.restrictions(None, secret) == {"sharedWithNode": True, "reservedFor": "work"}


def test_a_newer_backup_applies_to_a_restored_peripheral(stored) -> None:
    restored = json.loads(base64.b64decode(stored.json("secret-spec")["data"]["object"]))
    found, _ = backup_files.read([str(stored.folder / "backup-keys.json")])
    newer = found.peripherals[PAD.dashes] | {"spec": {"alias": "Red"}}
    assert merged(newer, restored)["spec"] == {"alias": "Red", "trusted": False}
