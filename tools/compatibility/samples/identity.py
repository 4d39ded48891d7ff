"""Samples of a radio with privacy: its identity Secret, and the files for bluetoothd."""

from __future__ import annotations

import asyncio
from pathlib import Path
from unittest import mock

from bluetooth_operator.bonds import identity
from bluetooth_operator.bonds.encryption import NO_KEYS, Keyring
from bluetooth_operator.world import Privacy
from draplugin.kube import NotFound

from ..values import IDENTITY_KEY, NAMESPACE, RADIO, SECOND_RADIO
from .files import write_json


def write(folder: Path) -> None:
    """Write the samples to `folder`, which must already contain the key file `keys`."""
    keyrings = {"identity": NO_KEYS, "identity-encrypted": Keyring.read(folder / "keys")}
    for name, keyring in keyrings.items():
        api = mock.AsyncMock()
        api.get.side_effect = NotFound("The Secret does not exist.")
        with mock.patch.object(identity, "os", urandom=lambda _: IDENTITY_KEY):
            asyncio.run(identity.stored_identity(api, NAMESPACE, keyring, RADIO))
        write_json(folder, name, api.create.call_args.args[1])
    # Leave the identity keys out. Their files use BlueZ's format, and git cannot check out their
    # paths on Windows.
    identity.write_privacy(folder, Privacy("device", frozenset({RADIO, SECOND_RADIO})), {})
