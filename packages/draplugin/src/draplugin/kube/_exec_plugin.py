"""Run the credential plugin of a kubeconfig (k8s.io/client-go plugin/pkg/client/auth/exec)."""

from __future__ import annotations

import asyncio
import json
import math
import os
import shutil
import subprocess
import sys
from dataclasses import dataclass, field
from datetime import datetime
from pathlib import Path

from ._config_files import Section, read_object
from ._errors import NotConfigured

_GROUP = "client.authentication.k8s.io"


@dataclass(frozen=True, slots=True)
class Issued:
    """The credentials of a user: a token, a client certificate with its key in PEM, or both.

    `expires` is in seconds since the epoch.
    """

    token: str = field(default="", repr=False)
    pair: bytes = field(default=b"", repr=False)
    expires: float = math.inf


async def run(plugin: Section, cluster: Section) -> Issued:
    """Run a credential plugin, and return the credentials that it prints.

    `cluster` is passed to the plugin if it sets `provideClusterInfo`. Raises NotConfigured if the
    plugin cannot be run or fails.
    """
    command = str(plugin.get("command") or "")
    version = plugin.get("apiVersion")
    if not command or version not in (f"{_GROUP}/v1", f"{_GROUP}/v1beta1"):
        raise NotConfigured(
            f"exec of the kubeconfig needs a command and the apiVersion {_GROUP}/v1"
        )
    _check_policy(command)
    is_interactive = _is_interactive(plugin)
    spec = {
        "interactive": is_interactive,
        **({"cluster": cluster} if plugin.get("provideClusterInfo") else {}),
    }
    variables = {item["name"]: item.get("value") or "" for item in plugin.get("env") or ()}
    variables["KUBERNETES_EXEC_INFO"] = json.dumps(
        {"kind": "ExecCredential", "apiVersion": version, "spec": spec}
    )
    try:
        process = await asyncio.create_subprocess_exec(
            command,
            *plugin.get("args") or (),
            env=os.environ | variables,
            stdin=None if is_interactive else subprocess.DEVNULL,
            stdout=subprocess.PIPE,
        )
    except OSError as error:
        hint = str(plugin.get("installHint") or "").strip()
        raise NotConfigured(
            f"the credential plugin {command}: {error.strerror}. {hint}".strip()
        ) from None
    output, _ = await process.communicate()
    if process.returncode:
        raise NotConfigured(f"the credential plugin {command} ended with {process.returncode}")
    try:
        return _issued(json.loads(output), version)
    except (ValueError, KeyError, TypeError, AttributeError):
        # The original error is left out, because it may quote a token.
        raise NotConfigured(f"{command} printed no ExecCredential of {version}") from None


def _issued(answer: Section, version: object) -> Issued:
    status = answer["status"]
    pair = [status.get(name) or "" for name in ("clientCertificateData", "clientKeyData")]
    if answer["apiVersion"] != version or not (all(pair) or (status["token"] and not any(pair))):
        raise ValueError
    end = status.get("expirationTimestamp")
    expires = datetime.fromisoformat(end).timestamp() if end else math.inf
    return Issued(status.get("token") or "", "\n".join(pair).strip().encode(), expires)


def _is_interactive(plugin: Section) -> bool:
    default = "IfAvailable" if plugin["apiVersion"].endswith("beta1") else ""
    mode = plugin.get("interactiveMode") or default
    has_terminal = sys.stdin is not None and sys.stdin.isatty()
    if mode not in ("Never", "IfAvailable", "Always"):
        raise NotConfigured(
            "exec of the kubeconfig needs the interactiveMode Never, IfAvailable or Always"
        )
    if mode == "Always" and not has_terminal:
        raise NotConfigured("the credential plugin needs a terminal")
    return has_terminal and mode != "Never"


def _check_policy(command: str) -> None:
    """Raise NotConfigured if kubectl's preferences (kuberc) forbid this credential plugin.

    That setting exists because a kubeconfig could run any program.
    """
    path = Path(os.environ.get("KUBERC") or Path.home() / ".kube/kuberc")
    is_off = os.environ.get("KUBERC") == "off" or os.environ.get("KUBECTL_KUBERC") == "false"
    preferences = {} if is_off or not path.is_file() else read_object(path)
    policy = preferences.get("credentialPluginPolicy") or "AllowAll"
    entries = preferences.get("credentialPluginAllowlist") or ()
    allowed = {shutil.which(entry.get("command") or entry.get("name") or "") for entry in entries}
    if policy != "AllowAll" and not (
        policy == "Allowlist" and shutil.which(command) in allowed - {None}
    ):
        raise NotConfigured(f"{path} does not allow the credential plugin {command}")
