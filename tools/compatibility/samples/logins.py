"""Samples of the page's Secrets: an invitation of the plugin, and the login that it becomes."""

from __future__ import annotations

import asyncio
import io
from contextlib import redirect_stdout
from pathlib import Path
from typing import Any
from unittest import mock

from bluetooth_web.invitation_exchange import exchange
from kubectl_bluetooth.commands.logins import invite

from ..values import CREATED, GUEST, INVITATION_CODE, NOW, SESSION_COOKIE
from .files import write_json


def write(folder: Path) -> None:
    """Write the samples to a folder."""
    invitation = _invitation()
    write_json(folder, "invitation", invitation)
    cluster = cluster_with(invitation)
    with mock.patch("secrets.token_urlsafe", return_value=SESSION_COOKIE):
        asyncio.run(exchange(cluster, INVITATION_CODE))
    write_json(folder, "login", cluster.api.replace.call_args.args[1])


def cluster_with(secret: dict[str, Any]) -> mock.AsyncMock:
    """Return a mock of the page's cluster, which lists `secret` if the selector names its type."""
    cluster = mock.AsyncMock(clock=lambda: NOW)
    cluster.settings.url = ""
    cluster.settings.has_own_tls = False
    selector = f"type={secret['type']}"
    cluster.api.list.side_effect = lambda *_, field_selector: (
        [secret] if field_selector == selector else []
    )
    return cluster


def _invitation() -> dict[str, Any]:
    """Return the Secret of `kubectl bluetooth invite` as the API server stores it."""
    kubectl = mock.Mock()
    code = mock.patch("secrets.token_urlsafe", return_value=INVITATION_CODE)
    with code, redirect_stdout(io.StringIO()):
        invite(kubectl, mock.Mock(), GUEST, "https://pads.example", link_only=True)
    secret: dict[str, Any] = kubectl.create.call_args.args[0]
    metadata = secret["metadata"]
    metadata |= {"name": f"{metadata['generateName']}x7k2p", "creationTimestamp": CREATED}
    return secret
