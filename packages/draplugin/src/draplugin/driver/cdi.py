"""Store prepared claims in CDI files.

Each claim has one file, `<vendor>-<claim uid>.json`. It contains the container edits for the
container runtime and, in annotations, what else belongs to a PreparedClaim, which the driver needs
after its restart. A reboot of the node deletes the files, because /var/run is in memory.

Files are written atomically. While a claim is unprepared, its file has a name that the container
runtime ignores. If the driver is killed meanwhile, the devices still count as prepared. Reading
never changes a file, because another thread may be writing it.

The format follows the CDI specification 0.6.0 (SPEC.md; annotations, and dots in the class, exist
since 0.6.0), and parser.go of container-device-interface for names.
"""

from __future__ import annotations

import json
import logging
import re
from collections.abc import Callable, Iterator, Sequence
from dataclasses import asdict
from pathlib import Path
from typing import Any

from draplugin.api._codec import decode

from . import _edits, _files
from ._model import ClaimRef, Prepared, PreparedClaim

__all__ = [
    "CDI_VERSION",
    "DEFAULT_DIRECTORY",
    "PLACEHOLDER_ENV",
    "UNPREPARING",
    "CdiError",
    "CorruptFile",
    "Store",
    "is_claim_uid",
    "runtime_problem",
]

#: The version of CDI in a file, unless one of its edits needs a later version.
CDI_VERSION = _edits.CDI_VERSION
#: The only edit of a device that changes nothing; a container runtime rejects a device without any.
PLACEHOLDER_ENV = _edits.PLACEHOLDER_ENV
DEFAULT_DIRECTORY = Path("/var/run/cdi")
UNPREPARING = ".unpreparing"
# The format number that is written into each file. It is increased only if an earlier release would
# misread the file. Files without a number are of format 1 or 2, which have the same content.
_FORMAT = 2
# The suffixes after `.json` that hide a file from the container runtime. Format 1 used `.releasing`
# instead of UNPREPARING, and added `.unreadable` to files that it could not parse.
_HIDDEN = (UNPREPARING, ".releasing", ".unreadable", ".releasing.unreadable")

_log = logging.getLogger("draplugin")
_kind_part = re.compile(r"[A-Za-z]([A-Za-z0-9_.-]*[A-Za-z0-9])?\Z")
_UID = r"[A-Za-z0-9]([A-Za-z0-9-]{0,61}[A-Za-z0-9])?"
_device = re.compile(r"[A-Za-z0-9]([A-Za-z0-9_.:-]*[A-Za-z0-9])?\Z")


class CdiError(Exception):
    """A CDI file is invalid or cannot be written."""


class CorruptFile(CdiError):  # noqa: N818 - describes the file
    """A CDI file of this driver exists but cannot be parsed, so its devices are unknown."""


def is_claim_uid(uid: str) -> bool:
    """Return whether the text is a claim UID that can be used in the name of a CDI file."""
    return re.fullmatch(_UID, uid) is not None


def runtime_problem(runtime: str) -> str:
    """Return why a container runtime may ignore CDI devices; empty if it does not.

    `runtime` is the node's `status.nodeInfo.containerRuntimeVersion`. containerd supports CDI since
    1.7, but it is switched off by default before 2.0 (`enable_cdi` in its docs/cri/config.md).
    """
    if runtime.startswith("docker://"):
        return (  # Mirantis/cri-dockerd, PR 522 and issue 558
            f"{runtime} is used through cri-dockerd, which ignored CDI until November 2025; if pods"
            " get no devices, update it, or install containerd 2"
        )
    match = re.match(r"containerd://(\d+)\.(\d+)", runtime)
    if match is None or int(match[1]) >= 2:
        return ""
    if (int(match[1]), int(match[2])) < (1, 7):
        return f"{runtime} does not support CDI, so pods get no devices; install containerd 2"
    return (
        f"{runtime} ignores CDI by default, and pods then get no devices; set enable_cdi = true in"
        " /etc/containerd/config.toml, or install containerd 2"
    )


_Stamp = tuple[int, int, int]


class Store:
    """The CDI files of one driver in one directory.

    `kind` is `<vendor>/<class>`, for example `pads.example.com/controller`. Device IDs have the
    form `<vendor>/<class>=<claim uid>-<device>`, followed by `-<share id>` for a share of a device.
    All methods do blocking file I/O of a few hundred microseconds.

    Any thread can read at any time. The methods that change a claim's file may only run in the
    claim's queue in the Plugin; a driver calls `Plugin.update_claim()` instead.
    """

    def __init__(self, directory: Path | str, kind: str) -> None:
        vendor, slash, cls = kind.partition("/")
        if not slash or not _kind_part.match(vendor) or not _kind_part.match(cls):
            raise ValueError(f"CDI kind {kind!r} is not <vendor>/<class>")
        self.directory = Path(directory)
        self.kind = kind
        self.vendor = vendor
        self._parsed: dict[Path, tuple[_Stamp, PreparedClaim]] = {}
        self._skipped: set[Path] = set()

    def path(self, uid: str) -> Path:
        """Return the path of the claim's CDI file.

        Raises ValueError if the UID cannot be used in a file name.
        """
        if not is_claim_uid(uid):
            raise ValueError(f"claim UID {uid!r} is not usable as a file name")
        return self.directory / f"{self.vendor}-{uid}.json"

    def ids(self, uid: str, device: Prepared) -> tuple[str, ...]:
        """Return the CDI device IDs for the kubelet: one, or none if the device has no edits."""
        return (f"{self.kind}={_cdi_name(uid, device)}",) if device.has_edits else ()

    def write(self, claim: ClaimRef, devices: Sequence[Prepared]) -> PreparedClaim:
        """Write or replace the claim's file, and return the prepared claim.

        Raises CdiError if the container runtime would reject a device, and OSError.
        """
        prepared = PreparedClaim(claim, tuple(devices))
        target = self.path(claim.uid)
        body = json.dumps(self.spec(prepared), indent=1, sort_keys=True).encode() + b"\n"
        try:
            for device in prepared.devices:
                _edits.check(device)
            # A file that cannot be read again would block all other claims of the node.
            for entry in json.loads(body)["devices"]:
                self._prepared(entry)
        except ValueError as error:
            raise CdiError(f"claim {claim}: {error}") from error
        self.directory.mkdir(mode=0o755, parents=True, exist_ok=True)
        _files.write_atomically(target, body)
        self._parsed.pop(target, None)
        for stale in _leftovers(target):
            stale.unlink(missing_ok=True)
        return prepared

    def read(self, uid: str) -> PreparedClaim | None:
        """Return the prepared claim with this UID from its CDI file.

        Returns None if the claim is unknown or being unprepared. Raises CorruptFile if the file
        cannot be parsed.
        """
        path = self.path(uid)
        try:
            return self._parse(path)
        except FileNotFoundError:
            return None

    def devices(self, uid: str) -> tuple[Prepared, ...]:
        """Return what was prepared for a claim, even while it is being unprepared.

        The result is empty if the claim is unknown or its file is corrupt.
        """
        return next((claim.devices for claim in self.prepared() if claim.ref.uid == uid), ())

    def claims(self) -> Iterator[PreparedClaim]:
        """Yield all prepared claims, sorted by UID, except claims that are being unprepared.

        Files that cannot be parsed are logged and left out; see `corrupt_files()`.
        """
        yield from (claim for _, claim in self._scan("") if claim is not None)

    def prepared(self) -> Iterator[PreparedClaim]:
        """Yield every claim whose devices are in use, even if it is being unprepared."""
        yield from self.claims()
        for _, claim in self._scan(*_HIDDEN):
            if claim is not None and not self.path(claim.ref.uid).exists():
                yield claim

    def corrupt_files(self) -> dict[str, Path]:
        """Return the paths of files that exist but cannot be parsed, by claim UID.

        They stay in place until their claim is unprepared. Container runtimes ignore them
        (containerd, WithCDIDevices: a failed refresh does not affect other files).
        """
        files = self._scan("", *_HIDDEN)
        prefix = len(self.vendor) + 1
        return {
            path.name[prefix:].partition(".json")[0]: path for path, claim in files if claim is None
        }

    def foreign_devices(self, uid: str) -> frozenset[str]:
        """Return the device names in a claim's file that another driver of this name has written.

        Such a file is among `corrupt_files()`, because this class cannot parse it. Drivers in Go
        name each entry `<uid>-<device>`, as dra-example-driver does. The result is empty for any
        other file.
        """
        path = self.path(uid)
        try:
            body = json.loads((path if path.exists() else _unpreparing(path)).read_bytes())
            entries = [entry["name"].partition(f"{uid}-") for entry in body["devices"]]
        except (OSError, ValueError, KeyError, TypeError, AttributeError, RecursionError):
            return frozenset()
        if "annotations" in body or any(before or not name for before, _, name in entries):
            return frozenset()
        return frozenset(name for _, _, name in entries)

    def rewrite(self, uid: str, change: Callable[[Prepared], Prepared]) -> bool:
        """Replace each device of the claim with `change(device)`; return whether any has changed.

        Returns False if the claim is unknown or being unprepared; see `Plugin.update_claim()`.
        """
        claim = self.read(uid)
        if claim is None:
            return False
        devices = tuple(change(device) for device in claim.devices)
        if devices == claim.devices:
            return False
        self.write(claim.ref, devices)
        return True

    def begin_unprepare(self, uid: str) -> None:
        """Hide the claim's file from the container runtime; its devices remain in use."""
        path = self.path(uid)
        try:
            path.replace(_unpreparing(path))
        except FileNotFoundError:
            return
        _files.sync_directory(self.directory)

    def finish_unprepare(self, uid: str) -> None:
        """Delete the claim's file; do nothing if the claim is unknown."""
        path = self.path(uid)
        for stale in (path, *_leftovers(path)):
            stale.unlink(missing_ok=True)
            self._parsed.pop(stale, None)

    def spec(self, claim: PreparedClaim) -> dict[str, Any]:
        """Return the content of the claim's CDI file."""
        if not claim.devices:
            raise CdiError(f"claim {claim.ref}: no device was prepared")
        names = [_cdi_name(claim.ref.uid, device) for device in claim.devices]
        if len(set(names)) != len(names):
            raise CdiError(f"claim {claim.ref}: a device is listed twice: {sorted(names)}")
        return {
            "cdiVersion": _edits.required_version(claim.devices),
            "kind": self.kind,
            "annotations": {
                f"{self.vendor}/format": str(_FORMAT),
                # The claim's namespace, name and UID.
                **{f"{self.vendor}/claim-{key}": value for key, value in asdict(claim.ref).items()},
            },
            "devices": [self._device(claim.ref.uid, device) for device in claim.devices],
        }

    def _device(self, uid: str, device: Prepared) -> dict[str, Any]:
        name = _cdi_name(uid, device)
        if not _device.match(name):
            raise CdiError(f"device name {device.device!r} is not a valid CDI device name")
        identity: dict[str, Any] = {
            "device": device.device,
            "pool": device.pool,
            "requests": device.requests,
            **({} if device.share_id is None else {"shareID": device.share_id}),
            **({"adminAccess": True} if device.admin_access else {}),
        }
        return {
            "name": name,
            "annotations": {
                f"{self.vendor}/device": json.dumps(identity, sort_keys=True),
                f"{self.vendor}/state": json.dumps(dict(device.annotations), sort_keys=True),
            },
            "containerEdits": _edits.to_json(device),
        }

    def _parse(self, path: Path) -> PreparedClaim:
        # Each prepare call reads the files of all claims on the node, so unchanged ones are cached.
        status = path.stat()
        stamp = (status.st_ino, status.st_mtime_ns, status.st_size)
        cached = self._parsed.get(path)
        if cached is None or cached[0] != stamp:
            cached = self._parsed[path] = (stamp, self._decode(path))
        return cached[1]

    def _decode(self, path: Path) -> PreparedClaim:
        try:
            body = json.loads(path.read_bytes())
            if int(body["annotations"].get(f"{self.vendor}/format", _FORMAT)) > _FORMAT:
                raise ValueError("a later release of the driver has written this file")
            names = ("claim-namespace", "claim-name", "claim-uid")
            ref = ClaimRef(*(str(body["annotations"][f"{self.vendor}/{name}"]) for name in names))
            return PreparedClaim(ref, tuple(self._prepared(entry) for entry in body["devices"]))
        except (ValueError, KeyError, TypeError, AttributeError, RecursionError) as error:
            raise CorruptFile(f"{path}: {error!r}") from error

    def _prepared(self, entry: dict[str, Any]) -> Prepared:
        annotations = entry["annotations"]
        fields = {
            **json.loads(annotations[f"{self.vendor}/device"]),
            "annotations": json.loads(annotations[f"{self.vendor}/state"]),
            **_edits.from_json(entry["containerEdits"]),
        }
        device, problems = decode(Prepared, fields)
        # A newer version of the driver can have written more fields.
        if wrong := [problem for problem in problems if not problem.unknown]:
            raise ValueError(f"{wrong[0].path} {wrong[0].message}")
        return device

    def _files(self, suffixes: Sequence[str]) -> list[Path]:
        try:
            paths = sorted(self.directory.iterdir())
        except FileNotFoundError:
            return []
        ends = "|".join(map(re.escape, suffixes))
        name_format = re.compile(rf"{re.escape(self.vendor)}-{_UID}\.json({ends})")
        return [path for path in paths if name_format.fullmatch(path.name)]

    def _scan(self, *suffixes: str) -> Iterator[tuple[Path, PreparedClaim | None]]:
        """Yield the path and the claim of each file whose name has one of `suffixes` after `.json`.

        The claim is None if the file is corrupt. A file that cannot be read because of an OSError
        is left out, because that does not make it corrupt.
        """
        for path in self._files(suffixes):
            try:
                claim = self._parse(path)
            except FileNotFoundError:
                continue
            except (CorruptFile, OSError) as error:
                if path not in self._skipped:
                    _log.error("cannot read a CDI file, skipping its claim: %s", error)
                self._skipped.add(path)
                if isinstance(error, CorruptFile):
                    yield path, None
            else:
                self._skipped.discard(path)
                yield path, claim


def _leftovers(path: Path) -> tuple[Path, ...]:
    return *(path.with_name(path.name + suffix) for suffix in _HIDDEN), _files.temporary_path(path)


def _cdi_name(uid: str, device: Prepared) -> str:
    # A claim can have several shares of one device; each of them is a separate CDI device.
    share = f"-{device.share_id}" if device.share_id is not None else ""
    return f"{uid}-{device.device}{share}"


def _unpreparing(path: Path) -> Path:
    return path.with_name(path.name + UNPREPARING)
