"""Store mirrors, input nodes and the desired state for the next relay, and restore them there.

To "keep" a descriptor means to put it into the ``DescriptorStore``, where it survives a restart of
the relay. Each mirror is kept with its id, its index and its snapshot. Each open input node is kept
with the id of its mirror, so that identical nodes of one device are not confused. An input node
that is grabbed stays grabbed, because grabbing it again would let other programs receive events for
some milliseconds.

A mirror with force feedback is kept with a file of its effects. A relay without support for rumble
must not use such a mirror, because it would never answer the upload of an effect. The record
therefore stores the snapshot under another JSON key, and such a relay discards the mirror as
unreadable.
"""

from __future__ import annotations

import json
import logging
import os
from collections.abc import Iterator
from dataclasses import dataclass
from functools import partial

from msgspec import Struct

from .. import _checks as checks
from .. import _formats
from .._feedback.effects import SIZE
from .._feedback.rumble import IS_INSTALLED, NOT_INSTALLED, Rumble
from .._handover.memory_file import memory_file
from .._handover.store import DescriptorStore, Kept
from .._inputs.discovery import InputNode
from .._inputs.source import Source
from .._mirrors.keyboard import continue_mirror
from .._mirrors.spec import PLACEHOLDER, MirrorSpec, mirror_spec
from .._mirrors.uinput import Mirror
from .._model import DesiredState, MirrorId
from .._snapshot import Snapshot

_log = logging.getLogger("uinputrelay")

_DESIRED = "desired state"
_MIRROR = "mirror "
_PLACEHOLDER = "placeholder "
_INPUT = "input "
_EFFECTS = "effects of "
_READER = "reader of "
_SNAPSHOT = "snapshot"
_WITH_RUMBLE = "snapshot_with_rumble"


class _MirrorRecord(Struct):
    address: checks.ShortText
    ordinal: checks.UInt16
    index: checks.UInt16


class _InputRecord(Struct):
    mirror: tuple[checks.ShortText, checks.ShortText, checks.UInt16]
    exclusive: bool


@dataclass(frozen=True)
class KeptMirror:
    """A mirror of an earlier relay. ``index`` is the last part of its phys."""

    mirror_id: MirrorId
    index: int
    snapshot: Snapshot
    mirror: Mirror
    rumble: Rumble | None = None


class KeptMirrors:
    """Stores mirrors and placeholders for a later relay, and restores an earlier relay's devices.

    The phys of each of these devices starts with ``prefix``.
    """

    def __init__(self, store: DescriptorStore, prefix: str) -> None:
        self._store = store
        self._prefix = prefix

    def keep(
        self,
        mirror: Mirror,
        mirror_id: MirrorId,
        index: int,
        snapshot: Snapshot,
        *,
        rumble: bool = False,
    ) -> Rumble | None:
        """Store a new mirror for a later relay, until the mirror is destroyed. Raises OSError.

        With ``rumble``, start and return the ``Rumble`` that answers the mirror's force feedback
        requests. Otherwise return None.
        """
        name = f"{_MIRROR}{mirror.device}"
        record = {
            "address": mirror_id.address,
            "ordinal": mirror_id.ordinal,
            "index": index,
            _WITH_RUMBLE if rumble else _SNAPSHOT: snapshot.to_mapping(),
            **_formats.MARKER,
        }
        self._keep(name, mirror, json.dumps(record).encode())
        if not rumble:
            return None
        self._keep_reader(name, mirror)
        return self._serve(name, mirror.owner)

    def keep_placeholder(self, placeholder: Mirror, label: str = "") -> None:
        """Store a placeholder for a later relay, until the placeholder is destroyed.

        ``label`` is the last part of the placeholder's phys, and defaults to its minor number.
        """
        self._keep(f"{_PLACEHOLDER}{label or placeholder.minor}", placeholder)

    def _serve(self, name: str, owner: int) -> Rumble:
        """Start and return the ``Rumble`` that answers the force feedback requests of a mirror.

        It continues with the effects that an earlier relay has stored, if there are any. Raises
        OSError, or ValueError if those effects cannot be read.
        """
        if not IS_INSTALLED:
            raise OSError(NOT_INSTALLED)
        if inherited := self._store.inherited.get(f"{_EFFECTS}{name}"):
            _check_effects(inherited)
        kept = self._store.take(f"{_EFFECTS}{name}")
        table = memory_file("effects") if kept is None else kept.fd
        self._store.keep(f"{_EFFECTS}{name}", table, json.dumps(_formats.MARKER).encode())
        return Rumble(owner, table)

    def _keep_reader(self, name: str, mirror: Mirror) -> None:
        """Store a duplicate of this relay's descriptor of the mirror's evdev node.

        The duplicate prevents a deadlock when this relay ends. Closing the last descriptor would
        wait for a pending upload of an effect (drivers/input/evdev.c, evdev_release). The upload
        waits for the next relay, which waits for the end of this relay.
        """
        self._store.forget(f"{_READER}{name}")
        self._store.keep(f"{_READER}{name}", mirror.reader)

    def _forget(self, name: str) -> None:
        for part in ("", _EFFECTS, _READER):
            self._store.forget(f"{part}{name}")

    def _keep(self, name: str, device: Mirror, record: bytes = b"") -> None:
        self._store.keep(name, device.owner, record)
        device.on_destroy = partial(self._forget, name)

    def restore(self) -> Iterator[KeptMirror]:
        """Yield each mirror of the earlier relay, and destroy the mirrors that cannot be used."""
        for name, kept in self._store.take_all(_MIRROR):
            try:
                mirror_id, index, snapshot, has_rumble = _read_mirror(kept.record)
                # Answer force feedback first: the mirror cannot be opened while an upload waits.
                rumble = self._serve(name, kept.fd) if has_rumble else None
            except (ValueError, OSError) as error:
                _log.warning("cannot continue with a mirror: %s", error)
                os.close(kept.fd)
                self._forget(name)
                continue
            phys = f"{self._prefix}/{mirror_id.address}/{index}"
            mirror = self._restore(name, kept.fd, mirror_spec(snapshot), phys)
            if mirror is not None:
                if rumble is not None:
                    self._keep_reader(name, mirror)
                yield KeptMirror(mirror_id, index, snapshot, mirror, rumble)
            elif rumble is not None:
                rumble.stop()
        # Such entries are left over if a relay without support for rumble has run in between.
        for name in (*self._store.names(_EFFECTS), *self._store.names(_READER)):
            self._store.forget(name)

    def restore_placeholders(self) -> Iterator[Mirror]:
        """Yield each placeholder of the earlier relay."""
        for name, kept in self._store.take_all(_PLACEHOLDER):
            phys = f"{self._prefix}/placeholder/{name.removeprefix(_PLACEHOLDER)}"
            placeholder = self._restore(name, kept.fd, PLACEHOLDER, phys)
            if placeholder is not None:
                yield placeholder

    def _restore(self, name: str, fd: int, spec: MirrorSpec, phys: str) -> Mirror | None:
        """Return a device of the earlier relay, or None if it is not as expected."""
        try:
            # A mirror's name in the store ends with the sysfs name of its input device, inputN.
            device = continue_mirror(spec, phys, fd, name.rpartition("/")[2])
        except OSError as error:
            _log.warning("cannot continue with %s: %s", phys, error)
            self._forget(name)
            return None
        device.on_destroy = partial(self._forget, name)
        return device


class KeptInputs:
    """Opens input nodes, and stores their descriptors for a later relay until they are closed."""

    def __init__(self, store: DescriptorStore) -> None:
        self._store = store
        self._records: dict[str, tuple[MirrorId, bool]] = {}
        for name in store.names(_INPUT):
            try:
                self._records[name] = _read_input(store.inherited[name].record)
            except ValueError as error:
                _log.warning("cannot continue with %s, which is opened again: %s", name, error)
                store.forget(name)

    def open(self, node: InputNode, mirror_id: MirrorId, snapshot: Snapshot) -> Source:
        """Open an input node, or reuse the earlier relay's descriptor with its queued events.

        Raises OSError or WrongDeviceError.
        """
        name = f"{_INPUT}{node.sysfs_path}"
        kept = self._store.take(name)
        source = Source(node.path, node.identity, snapshot, kept)
        if kept is not None and source.is_continued:
            source.is_exclusive = self._records[name][1]

        def keep() -> None:
            record = {"mirror": mirror_id, "exclusive": source.is_exclusive, **_formats.MARKER}
            self._store.keep(name, source.fd, json.dumps(record).encode())

        keep()
        source.on_exclusive = keep
        source.on_close = partial(self._store.forget, name)
        return source

    def attached(self) -> dict[str, MirrorId]:
        """Map the sysfs path of each input node of the earlier relay to the id of its mirror.

        Input nodes that this relay has already reused with ``open`` are left out.
        """
        names = self._store.names(_INPUT)
        return {name.removeprefix(_INPUT): self._records[name][0] for name in names}

    def close_others(self) -> None:
        """Close the input nodes of the earlier relay that this relay has not reused."""
        for name in self._store.names(_INPUT):
            self._store.forget(name)


def keep_desired(store: DescriptorStore, desired: DesiredState) -> None:
    """Store the desired state for a later relay, which applies it until a client sends another."""
    store.keep_data(_DESIRED, desired.to_json())


def restore_desired(store: DescriptorStore) -> DesiredState | None:
    """Return the desired state of the earlier relay, or None without one."""
    data = store.take_data(_DESIRED)
    try:
        return DesiredState.from_mapping(json.loads(data)) if data else None
    except ValueError as error:
        _log.warning("cannot continue with the desired state: %s", error)
        return None


def _read_mirror(record: bytes) -> tuple[MirrorId, int, Snapshot, bool]:
    """Parse the stored record of a mirror. Raises ValueError.

    Return the mirror's id, its index, its snapshot, and whether it has force feedback.
    """
    members = _formats.members(json.loads(record), "mirror")
    snapshot = Snapshot.from_mapping(members.get(_WITH_RUMBLE, members.get(_SNAPSHOT)))
    stored = checks.convert(members, _MirrorRecord, "mirror")
    mirror_id = MirrorId(stored.address, snapshot.fingerprint, stored.ordinal)
    return mirror_id, stored.index, snapshot, _WITH_RUMBLE in members


def _check_effects(kept: Kept) -> None:
    """Raise ValueError if a file of effects has a later format or is incomplete.

    The format marker is in the descriptor's record. An empty record has no marker, and is valid.
    The file is empty until a program uses force feedback.
    """
    _formats.members(json.loads(kept.record or b"{}"), "effects")
    if 0 < (size := os.fstat(kept.fd).st_size) < SIZE:
        raise ValueError(f"effects: expected {SIZE} bytes, got {size}")


def _read_input(record: bytes) -> tuple[MirrorId, bool]:
    """Parse the stored record of an input node. Raises ValueError.

    Return the id of the node's mirror, and whether the node is grabbed.
    """
    stored = checks.convert(_formats.members(json.loads(record), "input"), _InputRecord, "input")
    return MirrorId(*stored.mirror), stored.exclusive
