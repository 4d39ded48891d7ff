"""Samples of the data that coordinates nodes: the leader's Lease, and a Secret's pairing number."""

from __future__ import annotations

from dataclasses import replace
from pathlib import Path

from bluetooth_operator.kinds.bond_secret import secret_manifest
from bluetooth_operator.kinds.lease import leader_manifest

from ..values import NAMESPACE, NODE_REFERENCE, NOW
from .files import write_json
from .gamepad import BOND


def write(folder: Path) -> None:
    """Write the samples to a folder."""
    write_json(folder, "lease-leader", leader_manifest(NODE_REFERENCE, NAMESPACE, NOW, None))
    secret = secret_manifest(replace(BOND, pairing=7), NAMESPACE)
    # The API server would set this. The reader compares it with the pairing number.
    secret["metadata"]["resourceVersion"] = "8"
    write_json(folder, "secret-numbered", secret)
