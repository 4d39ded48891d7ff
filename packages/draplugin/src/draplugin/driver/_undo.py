"""Record what a driver has to undo, before it changes its hardware.

A claim's CDI file cannot hold this record. It is written only after `prepare` has returned, and a
reboot deletes it. Example: `prepare` turns a white lamp red, and the node loses power. The kubelet
prepares the claim again, and the driver would take red for the lamp's original colour.

Each claim with entries has one file, `<claim uid>.undo.json`, in the driver's directory below the
kubelet's `plugins`, which is on the node's disk. The file also names the claim's devices. They
count as in use until the claim is unprepared, because another claim would otherwise record the
changed state as the original one.
"""

from __future__ import annotations

import json
import logging
import threading
from dataclasses import asdict, dataclass
from pathlib import Path
from typing import Any

from draplugin.api.nodes import NodeSelectorTerm

from . import _files, cdi
from ._environment import NodeEnvironment
from ._model import Claim, ClaimRef, Prepared, PreparedClaim, Refused
from ._sockets import check_driver_name

_log = logging.getLogger("draplugin")
_SUFFIX = ".undo.json"
# The number is increased only if an earlier release would misread the file.
_FORMAT = 2
_SEVERAL_NODES = (
    "UndoLog is not safe for claim %s, because other nodes can reach its devices: this node may"
    " undo the change while a pod on another node needs it. Let the driver's publisher change the"
    " devices, as the example printer-driver does"
)
# Entries are added by reading and writing the whole file, and a driver can add several at once.
_writing = threading.Lock()


class _UnreadableError(Exception):
    """The file of a claim is damaged, or a later release has written it."""


@dataclass(frozen=True, slots=True)
class _Record:
    claim: PreparedClaim
    entries: dict[str, Any]


class UndoLog:
    """A record on the node's disk of what a driver has to undo for each claim.

    In `prepare`, call `record()` before each change of the hardware. In `unprepare`, undo all
    `entries()`. The driver can be killed between recording and acting, so undoing a change that
    was never made must be harmless. The entries survive a kill of the driver and a reboot.

    The driver's `Plugin` deletes a claim's entries after `unprepare`. If the first `prepare` of a
    claim fails after it has recorded an entry, the plugin calls `unprepare` at once.

    Use it only for devices that no other node can reach. This node cannot know whether a pod on
    another node is using a device on the network, so it would undo the change under that pod.
    """

    def __init__(self, environment: NodeEnvironment, driver: str) -> None:
        self._directory = environment.plugins_dir / check_driver_name(driver)

    async def record(self, claim: Claim, key: str, value: Any) -> None:
        """Store `value` under `key` for this claim, and wait until it is on the disk.

        If the claim already has an entry with this key, that entry is kept. So a repeated `prepare`
        does not replace the original state with the one that it has set itself. `value` is anything
        that `json.dumps` accepts, and `entries()` returns it as `json.loads` does.

        Raises Refused if the claim's earlier entries cannot be read, and OSError.
        """
        if not isinstance(key, str):
            raise TypeError(f"the key of an entry must be str, not {type(key).__name__}")
        # This copy is made before the first await, while the driver cannot change the value.
        copy = json.loads(json.dumps(value))
        await _files.in_thread(self._add, claim, key, copy)

    def entries(self, ref: ClaimRef) -> dict[str, Any]:
        """Return the claim's entries by key, with the latest one first.

        The result is empty if the claim has no entries. It is also empty if their file is damaged,
        because an error would keep the claim's pod in the state Terminating. That file is then kept
        under a name that ends in `.unreadable`, and an error is logged.
        """
        try:
            record = _read(self._path(ref.uid))
        except _UnreadableError as error:
            _log.error("cannot undo the changes of claim %s: %s", ref, error)
            return {}
        return dict(reversed(record.entries.items())) if record else {}

    def _add(self, claim: Claim, key: str, value: Any) -> None:
        path = self._path(claim.uid)
        with _writing:
            try:
                record = _read(path)
            except _UnreadableError as error:
                raise _refusal(error) from error
            entries = record.entries if record else {}
            if not entries and _is_for_several_nodes(claim):
                _log.warning(_SEVERAL_NODES, claim.ref)
            if key not in entries:
                self._directory.mkdir(mode=0o750, parents=True, exist_ok=True)
                _files.write_atomically(path, _encode(claim, {**entries, key: value}))

    def _path(self, uid: str) -> Path:
        if not cdi.is_claim_uid(uid):
            raise ValueError(f"claim UID {uid!r} is not usable as a file name")
        return self._directory / f"{uid}{_SUFFIX}"


def _is_for_several_nodes(claim: Claim) -> bool:
    """Return whether the allocation of a claim lets other nodes use its devices too."""
    allocation = claim.resource_claim.status.allocation if claim.resource_claim else None
    if allocation is None:
        return False
    if allocation.node_selector is None:
        return True
    return not all(map(_names_one_node, allocation.node_selector.node_selector_terms))


def _names_one_node(term: NodeSelectorTerm) -> bool:
    return any(
        requirement.key in ("metadata.name", "kubernetes.io/hostname")
        and (requirement.operator, len(requirement.values)) == ("In", 1)
        for requirement in (*term.match_fields, *term.match_expressions)
    )


def claims_in_use(store: cdi.Store, log: UndoLog | None, *, strict: bool) -> list[PreparedClaim]:
    """Return each claim that has a CDI file or entries in the log, with its devices.

    A claim whose entries cannot be read is left out. With `strict`, Refused is raised instead,
    because any device may be the one that this claim has changed.
    """
    recorded = _recorded_claims(log, strict=strict) if log is not None else []
    return list({claim.ref: claim for claim in (*recorded, *store.prepared())}.values())


def _recorded_claims(log: UndoLog, *, strict: bool) -> list[PreparedClaim]:
    claims = []
    for path in sorted(log._directory.glob(f"*{_SUFFIX}")):
        try:
            record = _read(path)
        except _UnreadableError as error:
            if strict:
                raise _refusal(error) from error
            continue
        if record:
            claims.append(record.claim)
    return claims


def delete_entries(log: UndoLog, uid: str) -> None:
    """Delete the entries of a claim that was unprepared. An unreadable file is only renamed."""
    path = log._path(uid)
    _files.temporary_path(path).unlink(missing_ok=True)
    try:
        if _read(path) is None:
            return
        path.unlink()
    except _UnreadableError:
        path.replace(path.with_name(f"{path.name}.unreadable"))
    # If the file returned after a power failure, its entries would be undone a second time, and
    # perhaps under the next claim of the device.
    _files.sync_directory(path.parent)


def _refusal(error: _UnreadableError) -> Refused:
    message = f"{error}; reset that claim's devices by hand, and remove the file"
    return Refused(message, "CorruptFile")


def _encode(claim: Claim, entries: dict[str, Any]) -> bytes:
    devices = [
        {
            "pool": allocation.pool,
            "device": allocation.device,
            "shareID": allocation.share_id,
            "adminAccess": bool(allocation.admin_access),
        }
        for allocation in claim.allocations
    ]
    body = {"format": _FORMAT, "claim": asdict(claim.ref), "devices": devices, "entries": entries}
    return json.dumps(body, indent=1).encode() + b"\n"


def _read(path: Path) -> _Record | None:
    """Return the content of a claim's file, or None if there is no such file."""
    try:
        body = json.loads(path.read_bytes())
        if body["format"] > _FORMAT:
            raise ValueError("a later release of the driver has written it")
        names = body["claim"]
        ref = ClaimRef(str(names["namespace"]), str(names["name"]), str(names["uid"]))
        devices = tuple(
            Prepared(
                device["device"],
                device["pool"],
                share_id=device["shareID"],
                admin_access=device["adminAccess"],
            )
            for device in body["devices"]
        )
        return _Record(PreparedClaim(ref, devices), {**body["entries"]})
    except (FileNotFoundError, NotADirectoryError):
        return None
    except (ValueError, KeyError, TypeError, RecursionError) as error:
        raise _UnreadableError(f"{path} cannot be read: {error!r}") from error
