"""Match input nodes with mirrors by fingerprint.

An input node is the same as an earlier one if it belongs to the same address and programs cannot
tell the two apart: name, bus, vendor, product, version, properties, event codes and ranges of the
axes are equal. A program that has opened a mirror relies on all of these; SDL, for example, chooses
the layout of a gamepad by name and version. So a device has other nodes after a firmware update
that changes its version, with another driver, or in another mode.

A provisional name is the exception. An LE device can advertise a shortened name or none, and
bluetoothd uses that until it is restarted (BlueZ, profiles/input/hog.c, hog_device_accept).

Paths and device numbers do not identify a node. Identical nodes of one device have the same
fingerprint and are distinguished by the order in which the driver registers them. A node that stays
connected keeps its mirror while an identical one disconnects and reconnects.
"""

from __future__ import annotations

from collections import Counter
from collections.abc import Container, Iterable, Mapping, Sequence
from dataclasses import replace
from itertools import count

from inputid import codes

from .._model import DesiredNode, DesiredPeripheral, MirrorId
from .._snapshot import Snapshot
from .discovery import InputNode

_UNNAMED = "bluez-hog-device"
_STORED = (codes.EV_KEY, codes.EV_REL, codes.EV_ABS, codes.EV_MSC, codes.EV_SW, codes.EV_LED)


def mirror_ids(address: str, fingerprints: Iterable[str]) -> list[MirrorId]:
    """Return the mirror ids for the nodes of one device, given their fingerprints in order."""
    seen: Counter[str] = Counter()
    ids = []
    for fingerprint in fingerprints:
        ids.append(MirrorId(address, fingerprint, seen[fingerprint]))
        seen[fingerprint] += 1
    return ids


def nodes_by_id(peripheral: DesiredPeripheral) -> dict[MirrorId, DesiredNode]:
    """Return the nodes of a desired peripheral by the ids of their mirrors, in order."""
    fingerprints = (node.snapshot.fingerprint for node in peripheral.nodes)
    return dict(zip(mirror_ids(peripheral.address, fingerprints), peripheral.nodes, strict=True))


def with_listed_name(
    snapshot: Snapshot, peripheral: DesiredPeripheral, present: Container[str]
) -> Snapshot:
    """Return the snapshot, renamed to match a listed node that differs only in its name.

    A node is listed if the desired state contains it. The snapshot is renamed only if one of the
    two names is provisional, such as the shortened name that an LE device advertises. ``present``
    are the names of the device's existing input nodes, and none of these is given to the snapshot.
    """
    listed = {node.snapshot.fingerprint: node.snapshot.name for node in peripheral.nodes}
    if snapshot.fingerprint in listed:
        return snapshot
    renamed = (
        replace(snapshot, name=name)
        for name in listed.values()
        if name not in present
        and (_is_provisional(name, snapshot.name) or _is_provisional(snapshot.name, name))
    )
    return next((candidate for candidate in renamed if candidate.fingerprint in listed), snapshot)


def as_listed_part(snapshot: Snapshot, peripheral: DesiredPeripheral) -> Snapshot:
    """Return the reduced form of a snapshot if the desired state lists it, or else the snapshot.

    Each input node has EV_SYN, so a listed snapshot without it was converted from a program that
    stores only what a mirror declares. While events of the device are forwarded, an input node is
    matched with that reduced snapshot. The complete snapshot replaces it when the device connects
    while no events are forwarded, so that no program notices.
    """
    listed = {node.snapshot.fingerprint for node in peripheral.nodes}
    if snapshot.fingerprint in listed or all(
        node.types == frozenset() for node in peripheral.nodes
    ):
        return snapshot
    types = {type_: found for type_, found in snapshot.types.items() if found and type_ in _STORED}
    part = replace(snapshot, types=types)
    return part if part.fingerprint in listed else snapshot


def _is_provisional(short: str, full: str) -> bool:
    """Return whether ``short`` can be the provisional name of the device that is named ``full``.

    A provisional name is a shortened name, or bluetoothd's default for a device without a name. The
    kernel may append words to both names, such as "Mouse" (hid-input.c, hidinput_allocate).
    """
    if short.startswith(_UNNAMED):
        return full.endswith(short.removeprefix(_UNNAMED))
    ends = (end for end in range(1, len(short) + 1) if short[end : end + 1] in ("", " "))
    return any(full.startswith(short[:end]) and full.endswith(short[end:]) for end in ends)


def assign(
    address: str,
    input_nodes: Sequence[tuple[InputNode, Snapshot | None]],
    attached: Mapping[str, MirrorId],
) -> list[tuple[MirrorId, InputNode, Snapshot]]:
    """Return the mirror id of each input node of one device that can be assigned now.

    ``input_nodes`` are in order of registration, each with its snapshot, or None while that cannot
    be read. Such a node is left out, and so are later ones of the same name: they may be identical.
    ``attached`` maps the sysfs path of each attached input node to the id of its mirror.
    """
    present = {node.sysfs_path for node, _ in input_nodes}
    taken = {mirror_id for sysfs_path, mirror_id in attached.items() if sysfs_path in present}
    unread: set[str] = set()
    assigned = []
    for node, snapshot in input_nodes:
        if snapshot is None:
            unread.add(node.name)
        elif node.sysfs_path in attached:
            assigned.append((attached[node.sysfs_path], node, snapshot))
        elif node.name not in unread:
            mirror = _first_free(address, snapshot.fingerprint, taken)
            taken.add(mirror)
            assigned.append((mirror, node, snapshot))
    return assigned


def _first_free(address: str, fingerprint: str, taken: set[MirrorId]) -> MirrorId:
    candidates = (MirrorId(address, fingerprint, ordinal) for ordinal in count())
    return next(candidate for candidate in candidates if candidate not in taken)
