"""Find, merge and check kubeconfig files as kubectl does (k8s.io/client-go tools/clientcmd)."""

from __future__ import annotations

import os
from collections.abc import Mapping, Sequence
from dataclasses import dataclass, field
from pathlib import Path
from typing import Any

from draplugin.api import _files as files
from draplugin.api._text import read_text

from ._errors import NotConfigured

Section = Mapping[str, Any]
_PATHS = ("certificate-authority", "client-certificate", "client-key", "tokenFile")
_TEXTS = (
    *(*_PATHS, "certificate-authority-data", "client-certificate-data", "client-key-data"),
    *("server", "tls-server-name", "proxy-url", "token", "username", "password", "as", "as-uid"),
    *("cluster", "user", "namespace"),
)
_TYPES: dict[str, type] = {
    **dict.fromkeys(_TEXTS, str),
    **dict.fromkeys(("exec", "auth-provider", "as-user-extra"), dict),
    "insecure-skip-tls-verify": bool,
    "as-groups": list,
}


@dataclass(frozen=True, slots=True)
class Context:
    """One context of a kubeconfig, with the settings of its cluster and its user.

    Empty settings are left out, and paths are absolute.
    """

    name: str
    namespace: str
    cluster: Section
    user: Section = field(repr=False)


def paths(given: str | Path | None) -> list[Path]:
    """Return the kubeconfig files to read.

    `given` is one path, or a list of paths in the format of KUBECONFIG. With None, the files are
    found as kubectl finds them: in KUBECONFIG, or else at ~/.kube/config.
    """
    text = os.environ.get("KUBECONFIG", "") if given is None else str(given)
    if given is not None and (Path(text).exists() or os.pathsep not in text):
        return [Path(text)]
    listed = [Path(name) for name in dict.fromkeys(text.split(os.pathsep)) if name]
    return [path for path in (listed if text else [Path.home() / ".kube/config"]) if path.exists()]


def read_context(found: Sequence[Path], name: str | None) -> Context:
    """Read the kubeconfig files `found`, and return the context `name` or the current context.

    If several files define a context, cluster or user of the same name, the first file wins.
    """
    if not found:
        raise NotConfigured("there is no kube-config: set KUBECONFIG, or create ~/.kube/config")
    configs = [(path, read_object(path)) for path in found]
    name = name or next(
        (str(config["current-context"]) for _, config in configs if config.get("current-context")),
        "",
    )
    if not name:
        raise NotConfigured("the kubeconfig has no current-context")
    contexts, clusters, users = (
        {
            key: entry
            for path, config in reversed(configs)
            for key, entry in _entries(path, config, kind).items()
        }
        for kind in ("context", "cluster", "user")
    )
    context = _named(contexts, "context", name)
    cluster = _named(clusters, "cluster", context.get("cluster", ""))
    user = _named(users, "user", context["user"]) if "user" in context else {}
    return Context(name, context.get("namespace", "default"), cluster, user)


def read_object(path: Path) -> Section:
    """Return the first object of a file, which may be empty."""
    try:
        with path.open("rb") as file:
            document = next(files.read_documents(read_text(file)), files.Document("", 0))
    except (OSError, ValueError) as error:
        reason = getattr(error, "strerror", None) or error
        raise NotConfigured(
            f"the kubeconfig cannot be used: kube-config {path}: {reason}"
        ) from None
    if document.problem:
        raise NotConfigured(
            f"the kubeconfig cannot be used: {path}:{document.line}: {document.problem}"
        )
    return document.object


def _named(entries: Mapping[str, Section], kind: str, name: str) -> Section:
    if name not in entries:
        known = ", ".join(sorted(entries)) or "none"
        raise NotConfigured(f"the kubeconfig has no {kind} {name!r}; it has: {known}")
    return entries[name]


def _entries(path: Path, config: Section, kind: str) -> dict[str, Section]:
    def broken(problem: str) -> NotConfigured:
        return NotConfigured(f"the kubeconfig cannot be used: {path}: {problem}")

    listed = config.get(f"{kind}s") or []
    entries = {}
    if not isinstance(listed, list) or not all(isinstance(item, dict) for item in listed):
        raise broken(f"{kind}s must be a list of objects")
    for item in listed:
        name = item.get("name") or ""
        members = item.get(kind) or {}
        if not isinstance(name, str) or not isinstance(members, dict):
            raise broken(f"each of the {kind}s needs a text as its name, and an object {kind}")
        if name in entries:
            raise broken(f"two {kind}s have the name {name!r}")
        members = {key: value for key, value in members.items() if value not in (None, "")}
        for key, value in members.items():
            if not isinstance(value, _TYPES.get(key, object)):
                raise broken(f"{key} of {kind} {name!r} has the wrong type")
        entries[name] = _absolute(members, path.absolute().parent)
    return entries


def _absolute(members: Section, folder: Path) -> Section:
    """Return a kubeconfig entry with its relative paths resolved against `folder`.

    The command of a credential plugin counts as a path only if it contains a slash.
    """
    result = {**members, **{key: str(folder / members[key]) for key in _PATHS if key in members}}
    command = str(members.get("exec", {}).get("command", ""))
    if os.sep in command:
        result["exec"] = {**members["exec"], "command": str(folder / command)}
    return result
