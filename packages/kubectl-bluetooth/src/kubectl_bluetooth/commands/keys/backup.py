"""`kubectl bluetooth backup`: save the keys, and the settings of radios and devices, in a file."""

from __future__ import annotations

import json
import os
import shlex
import shutil
import stat
import tempfile
import time
from pathlib import Path

from ...cluster import stored_keys
from ...cluster.kubectl import Kubectl, Object
from ...cluster.stored_keys import BLOCKED, FIRST_PAIRED, KEY, Objects
from ...problem import OK, UNFINISHED, USAGE, Problem
from ...terminal import Terminal
from . import backup_files
from .key_comparison import has_same_key
from .namespace import operator_namespace
from .settings_merge import SAVED_AT, with_origin

_STDOUT = 1  # the file descriptor


def backup(kubectl: Kubectl, terminal: Terminal, file: str, force: bool) -> int:
    """Save the cluster's keys, Adapters and Peripherals as JSON. Return the exit status.

    `file` is a path, or "-" for stdout. If it is empty or a folder, the backup gets a new name with
    the current time. An existing file is replaced only with `force`, and no key in it is lost.

    Without `file`, a redirection of stdout to a file raises Problem. The backup is saved first,
    because the shell may just have emptied the previous one.
    """
    is_redirected = not file and _is_stdout_an_empty_file()
    path = Path(file)
    if path.is_dir():
        path /= time.strftime("bluetooth-backup-%Y%m%d-%H%M%S.json")
    if file != "-" and path.exists() and not (force and path.is_file()):
        raise Problem(f"{path} exists. Choose another name, or replace a file with --force.", USAGE)
    terminal.wait()
    namespace = operator_namespace(kubectl)
    kubectl = kubectl.without_namespace()
    items = contents(
        stored_keys.read(kubectl.with_namespace(namespace), stored_keys.served_kinds(kubectl))
    )
    secrets = [item for item in items if item["kind"] == "Secret"]
    if not secrets:
        message = f"The namespace {namespace} has no keys, so nothing was saved."
        raise Problem(f"{message} If they are in another one, add --namespace.", UNFINISHED)
    if file != "-" and path.is_file() and path.stat().st_size:
        lost = _rescue(terminal, path, items)
        items += lost
        secrets += lost
    text = json.dumps({"apiVersion": "v1", "kind": "List", "items": items}, indent=1) + "\n"
    if file == "-":
        terminal.ready()
        _print(text)
    else:
        _write(path, text)
    count = sum(stored_keys.role(item["metadata"]["name"]) == "bond" for item in secrets)
    place = "" if file == "-" else f" in {path}"
    devices = "device" if count == 1 else "devices"
    terminal.say(f"Saved the keys of {count} {devices}{place}.")
    names = {stored_keys.marks(item, "labels").get(KEY, "") for item in secrets}
    if "" in names:
        terminal.say("Anyone with this backup can imitate the devices, so keep it private.")
    if file != "-" and any((folder / ".git").exists() for folder in path.resolve().parents):
        terminal.say(f"{path} is inside a git repository. Move it, so that you do not commit it.")
    if needed := ", ".join(sorted(names - {""})):
        terminal.say(
            "Also save /etc/bluetooth.liken.sh/keys of a node. The backup cannot be read without"
            f" these keys from that file: {needed}."
        )
    if is_redirected:
        raise Problem(
            f'The file after ">" does not contain the backup, which is in {path}. To choose the'
            " name, run: kubectl bluetooth backup FILE",
            USAGE,
        )
    return OK


def _is_stdout_an_empty_file() -> bool:
    """Return whether stdout is an empty regular file, as after `> pads.json` in a shell."""
    try:
        status = os.fstat(_STDOUT)
    except OSError:
        return False
    return stat.S_ISREG(status.st_mode) and not status.st_size


def _print(text: str) -> None:
    """Write a backup to stdout. Raises Problem, for example if the disk is full."""
    try:
        with open(_STDOUT, "wb", closefd=False) as stream:
            stream.write(text.encode())
    except OSError as error:
        raise Problem(f"The backup cannot be written to stdout: {error.strerror}.") from None


def contents(cluster: Objects) -> list[Object]:
    """Return the Adapters, Peripherals and Secrets for a backup, without cluster-specific data.

    A device that is being unpaired is left out, and so is a Secret that is being deleted.
    """
    kept = {
        name: peripheral
        for name, peripheral in cluster.peripherals.items()
        if not _is_deleted(peripheral)
    }
    unpaired = cluster.peripherals.keys() - kept.keys()
    secrets = [
        _marked(secret, kept.get(stored_keys.address(name)))
        for name, secret in cluster.secrets.items()
        if stored_keys.role(name)
        and stored_keys.address(name) not in unpaired
        and not _is_deleted(secret)
    ]
    now = {SAVED_AT: time.strftime("%Y-%m-%dT%H:%M:%SZ", time.gmtime())}
    settings = (
        stored_keys.annotated(with_origin(item), now)
        for item in (*cluster.adapters.values(), *kept.values())
    )
    return [*map(stored_keys.portable, (*settings, *secrets))]


def _rescue(terminal: Terminal, path: Path, items: list[Object]) -> list[Object]:
    """Preserve the keys that only the file at `path` has, before `items` replace that file.

    Returns the Secrets to add to the new backup: the keys that the cluster has lost although their
    devices are still paired. If the file has any other key that `items` lack, or may have one
    because it is unreadable, it is copied to a new name.
    """
    try:
        earlier, _ = backup_files.read([str(path)])
    except Problem:
        terminal.say(f"{path} could not be read as a backup, so it is kept as {_copy(path)}.")
        return []
    new = {(item["kind"], item["metadata"]["name"]): item for item in items}
    lost = []
    dropped = set()
    for name, secret in sorted(earlier.secrets.items()):
        role = stored_keys.role(name)
        address = stored_keys.address(name)
        present = new.get(("Secret", name))
        peripheral = new.get(("Peripheral", address))
        if present and (present["data"] == secret["data"] or has_same_key(secret, present)):
            continue
        if role == "bond" and peripheral and not present:
            lost.append(_marked(secret, peripheral))
            terminal.say(
                f"The cluster has lost the key of {address}, so the backup keeps its earlier copy."
                f" To get it back, run: kubectl bluetooth restore {shlex.quote(str(path))}"
            )
        elif role != "spec":
            dropped.add(address)
    if dropped:
        terminal.say(
            f"The earlier backup has keys of {', '.join(sorted(dropped))} that the new one lacks,"
            f" so it is kept as {_copy(path)}. Delete that file if you do not need them."
        )
    return lost


def _copy(path: Path) -> str:
    """Copy a file to a new, private file beside it, and return that path. Raises Problem."""
    try:
        saved_at = time.localtime(path.stat().st_mtime)
        prefix = time.strftime("bluetooth-backup-%Y%m%d-%H%M%S-", saved_at)
        with path.open("rb") as source:
            descriptor, name = tempfile.mkstemp(".json", prefix, path.resolve().parent)
            with os.fdopen(descriptor, "wb") as copy:
                shutil.copyfileobj(source, copy)
                copy.flush()
                os.fsync(descriptor)
    except OSError as error:
        message = f"{path} may contain the last copy of a key, and cannot be copied"
        raise Problem(f"{message}: {error.strerror}. Choose another name.") from None
    return name


def _marked(secret: Object, peripheral: Object | None) -> Object:
    """Return the Secret of a bond with the annotations that a restore needs from its Peripheral.

    They say whether the device is blocked, which the operator may not have copied to the Secret
    yet, and when it was first paired, which not every Secret records. Other
    Secrets, and a bond without a Peripheral, are returned unchanged.
    """
    if stored_keys.role(secret["metadata"]["name"]) != "bond" or peripheral is None:
        return secret
    annotations = {BLOCKED: str(stored_keys.is_blocked(peripheral, secret)).lower()}
    created_at = peripheral["metadata"].get("creationTimestamp")
    is_paired_here = created_at and peripheral.get("status", {}).get("pairedAt")
    if is_paired_here and FIRST_PAIRED not in stored_keys.marks(secret, "annotations"):
        annotations[FIRST_PAIRED] = created_at
    return stored_keys.annotated(secret, annotations)


def _is_deleted(item: Object) -> bool:
    return "deletionTimestamp" in item["metadata"]


def _write(path: Path, text: str) -> None:
    """Write a file atomically, so that only the user can read it. Raises Problem.

    mkstemp gives the file the mode 0600. An earlier backup at the same path stays intact until the
    rename.
    """
    temporary = ""
    try:
        descriptor, temporary = tempfile.mkstemp(prefix=f".{path.name}.", dir=path.resolve().parent)
        with os.fdopen(descriptor, "w", encoding="utf-8") as file:
            file.write(text)
            file.flush()
            os.fsync(descriptor)
        Path(temporary).replace(path.resolve())
    except OSError as error:
        raise Problem(f"{path} cannot be written: {error.strerror}.") from None
    finally:
        if temporary:
            Path(temporary).unlink(missing_ok=True)
