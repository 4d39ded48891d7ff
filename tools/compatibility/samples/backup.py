"""Samples of `kubectl bluetooth migrate`: its backup, and its copies of liken's Secrets."""

from __future__ import annotations

import base64
from pathlib import Path
from typing import Any
from unittest import mock

from kubectl_bluetooth.commands.migrate import command as migrate
from kubectl_bluetooth.commands.migrate import go_secrets
from kubectl_bluetooth.commands.migrate.plan import Found

from ..values import FILES, IDENTITY_FILE, NAMESPACE, PAD, RADIO, api_objects
from .files import write_json


def write(folder: Path) -> None:
    """Write the samples to a folder."""
    bond = {f"{PAD.dashes}.{name}": content for name, content in FILES.items()}
    secrets = [
        _go_secret(f"bluetooth-bond-{PAD.dashes}", "adapter", bond),
        _go_secret(f"bluetooth-identity-{RADIO.dashes}", "identity", {"identity": IDENTITY_FILE}),
    ]
    adapter = api_objects()["Adapter"]
    peripheral = api_objects()["Peripheral"]
    found = Found(NAMESPACE, secrets=secrets, adapters=[adapter], peripherals=[peripheral])
    migrate._save(mock.Mock(), found, folder)
    (saved,) = folder.glob("bluetooth-backup-*")
    saved.rename(folder / "backup.json").chmod(0o644)
    for copy in go_secrets.copies(secrets):
        write_json(folder, "secret-migrated" if copy.device else "identity-migrated", copy.secret)


def _go_secret(name: str, label: str, files: dict[str, bytes]) -> dict[str, Any]:
    metadata = {
        "name": name,
        "namespace": "liken-system",
        "labels": {f"bluetooth.liken.sh/{label}": RADIO.dashes},
        "resourceVersion": "8",
        "ownerReferences": [{"kind": "Adapter", "name": RADIO.dashes, "uid": "u"}],
    }
    data = {key: base64.b64encode(content).decode() for key, content in files.items()}
    return {
        "apiVersion": "v1",
        "kind": "Secret",
        "type": "Opaque",
        "metadata": metadata,
        "data": data,
    }
