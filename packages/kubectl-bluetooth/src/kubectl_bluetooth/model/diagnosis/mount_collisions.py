"""Finds the volume mounts of a container that collide with the files that its claim provides.

The container runtime creates a claim's device files after it has made the mounts, and keeps a file
that already exists (runc, libcontainer/rootfs_linux.go). So with a read-only mount of /dev/input
the container cannot start. With a writable mount the container gets the node's files eventN and
jsN, which only root may open. With a mount of /dev, runc creates no device files.
"""

from __future__ import annotations

import posixpath
import re
from collections.abc import Iterator, Sequence
from dataclasses import dataclass, replace

from ..kinds.claims import Devices
from ..kinds.metadata import Object
from ..kinds.pods import Container, Mount, PodSpec, Volume, in_their_lists
from ..programs.program import has_discovery
from ..state.cluster import ClusterState

LOSS = (
    "Without the node's /dev/input, the program loses USB keyboards, wired gamepads and infrared"
    " receivers, and any input device that it creates itself."
)
_INPUT = "/dev/input"
_UDEV = "/run/udev"
# The paths below /dev/input that a claim can provide. A mount of /dev/input/by-id is harmless.
_DELIVERED = re.compile(f"{_INPUT}/(event[0-9]+|js[0-9]+|by-request(/.*)?)")
_ENTRIES = f"{_UDEV}/data"
# The device files through which a program creates input devices.
_CREATORS = ("/dev/uinput", "/dev/uhid", "/dev/input/uinput", "/dev/misc/uinput")
# Device plugins and DRA drivers name these devices freely, such as squat.ai/uinput.
CREATOR_NAME = re.compile("uinput|uhid", re.IGNORECASE)
_READ_ONLY_VOLUMES = {"configMap", "secret", "projected", "downwardAPI", "image"}


@dataclass(frozen=True)
class Collision:
    """A volume mount of a container that hides the device files or udev entries of its claim."""

    container: str
    mount: Mount
    volume: Volume
    # False if the mount hides only udev's database. A pod usually starts with such a mount.
    covers_device_files: bool
    # A sentence about what else the pod may need the mount for. It is empty if the mount serves
    # only to reach input devices.
    other_use: str
    # Whether the only other use is to read the input devices that the pod creates. The user can
    # then still have the mount removed, with `use --remove-mounts`.
    is_for_own_devices: bool = False

    @property
    def path(self) -> str:
        """The path of the mount in the container."""
        return self.mount.path

    def __str__(self) -> str:
        start = f"Its container {self.container} mounts {self.path}"
        if not self.covers_device_files:
            return (
                f"{start}, so the node's udev can hide the entries that the claim puts there."
                " Programs that use libinput then ignore the controllers."
            )
        if _normal(self.path) != _INPUT:
            return f"{start}, which hides device files of the claim."
        if _is_read_only(self.mount, self.volume):
            return f"{start} read-only, so it cannot start with the device files of the claim."
        return (
            f"{start}, so the device files of the claim are left behind in that volume, and the"
            " next container opens the wrong devices."
        )


def has_udev_entries(cluster: ClusterState, devices: Devices) -> bool:
    """Return whether a claim adds entries for its devices to udev's database in a container."""
    return has_discovery(cluster, devices, "udev")


def mounts_udev(spec: PodSpec, container: Container) -> bool:
    """Return whether a container of the pod with this spec sees the node's udev database."""
    return any(
        _contains(_normal(mount.path), _ENTRIES) and volume.source == "hostPath"
        for mount, volume in _mounts(spec, container)
    )


def shows_input(mount: Mount, volume: Volume) -> bool:
    """Return whether a mount shows the node's /dev/input, or something in that folder."""
    return _contains(_INPUT, _host_path(mount, volume))


def mounts_input(spec: PodSpec, container: Container) -> bool:
    """Return whether a container mounts the node's /dev/input, or something in that folder."""
    return mounts_from_node(spec, container, _INPUT)


def mounts_from_node(spec: PodSpec, container: Container, folder: str) -> bool:
    """Return whether a container mounts a folder of the node, or something in that folder."""
    return any(_contains(folder, _host_path(*found)) for found in _mounts(spec, container))


def reads_input_of_node(spec: PodSpec) -> bool:
    """Return whether a pod mounts the node's /dev/input in order to read real devices there.

    A streaming host reads the devices that it creates, and a device plugin only offers devices to
    other pods.
    """
    mounts = [found for container in spec.running_containers for found in _mounts(spec, container)]
    is_plugin = any(_host_path(*found).endswith("/device-plugins") for found in mounts)
    has_input = any(shows_input(*found) for found in mounts)
    return has_input and not (is_plugin or creates_devices_with(spec))


def creates_devices_with(spec: PodSpec) -> str:
    """Return the device file, resource or claim through which a pod can create input devices.

    The result is empty if the pod's spec shows none. All containers count, because a streaming host
    often creates the devices in one container and reads them in another. A privileged container
    can create devices without any such sign.
    """
    for container in (*spec.init_containers, *spec.containers):
        for mount, volume in _mounts(spec, container):
            if (source := _host_path(mount, volume)) in _CREATORS:
                return source
        for name in (*container.limits, *container.claims):
            if CREATOR_NAME.search(name):
                return name
    return ""


def collisions(
    spec: PodSpec, container: Container, claim: str, *, with_udev: bool
) -> list[Collision]:
    """Return the mounts of a container that hide the device files or udev entries of its claim.

    `spec` is the spec of the pod, and `claim` is the name of the claim in that pod. Mounts of
    udev's database count only if `with_udev` is true.
    """
    found = []
    for mount, volume in _mounts(spec, container):
        path = _normal(mount.path)
        if _contains(path, _INPUT) or _DELIVERED.fullmatch(path):
            collision = Collision(
                container.name, mount, volume, True, _other_use_of_input(mount, volume)
            )
            found.append(_with_own_devices(spec, collision))
        elif with_udev and _contains(path, _ENTRIES) and _hides_entries(mount, volume):
            other_use = _other_use_of_udev(spec, container, claim, _host_path(mount, volume))
            found.append(Collision(container.name, mount, volume, False, other_use))
    return found


def unused_volumes(spec: PodSpec, removed: Sequence[Collision]) -> list[Volume]:
    """Return the volumes of the `removed` mounts that no other mount of the pod uses."""
    gone = {(collision.container, collision.path) for collision in removed}
    mounted = {
        mount.name
        for container in (*spec.init_containers, *spec.containers)
        for mount in container.mounts
        if (container.name, mount.path) not in gone
    }
    names = {collision.mount.name for collision in removed} - mounted
    return [volume for volume in spec.volumes if volume.name in names]


def removal(spec: PodSpec, removed: Sequence[Collision]) -> Object:
    """Return the strategic merge patch that removes the given mounts from the spec of a pod.

    The patch also removes their volumes, unless another mount uses them.
    """
    changes = []
    for name in dict.fromkeys(collision.container for collision in removed):
        mounts = [
            {"mountPath": collision.path, "$patch": "delete"}
            for collision in removed
            if collision.container == name
        ]
        changes.append({"name": name, "volumeMounts": mounts})
    patch = in_their_lists(spec, changes)
    if volumes := unused_volumes(spec, removed):
        patch["volumes"] = [{"name": volume.name, "$patch": "delete"} for volume in volumes]
    return patch


def what_to_edit(found: Sequence[Collision], source: str) -> str:
    """Return a message that tells the user which volume mounts to remove by hand, and where.

    `found` lists mounts that hide the device files or udev entries of a claim. `source` is a phrase
    that names the place to edit, such as the values of a Helm release, or is empty. The message
    also says what else the pod may need the mounts for.
    """
    paths = " and ".join(collision.path for collision in found)
    uses = [collision.other_use for collision in found if collision.other_use]
    place = f" in {source}, because a change in the cluster would be undone" if source else ""
    is_needed = any(collision.is_for_own_devices for collision in found)
    verb = "If it creates no devices, remove" if is_needed else "Remove"
    remove = f"{verb} {paths} from the volumeMounts of the container {found[0].container}{place}."
    return " ".join((*dict.fromkeys(uses), remove))


def _mounts(spec: PodSpec, container: Container) -> Iterator[tuple[Mount, Volume]]:
    """Yield each volume mount of a container together with its volume from the pod's spec."""
    volumes = {volume.name: volume for volume in spec.volumes}
    for mount in container.mounts:
        yield mount, volumes.get(mount.name) or Volume.parse({"name": mount.name})


def _normal(path: str) -> str:
    """Normalise a path, and replace /var/run with /run, to which it links in nearly every image."""
    return re.sub("^/var/run(?=/|$)", "/run", posixpath.normpath(f"/{path.lstrip('/')}"))


def _contains(folder: str, path: str) -> bool:
    """Return whether `path` is `folder` itself or lies below it."""
    return f"{path}/".startswith(f"{folder.rstrip('/')}/")


def _host_path(mount: Mount, volume: Volume) -> str:
    """Return the path on the node that a hostPath mount shows; empty for other volumes."""
    return _normal(f"{volume.host_path}/{mount.sub_path}") if volume.host_path else ""


def _is_read_only(mount: Mount, volume: Volume) -> bool:
    return mount.is_read_only or volume.source in _READ_ONLY_VOLUMES


def _hides_entries(mount: Mount, volume: Volume) -> bool:
    """Return whether a mount over udev's database would hide the claim's udev entries.

    A hostPath or a read-only mount does. A writable emptyDir does not, because the container
    runtime can mount the claim's entries in it.
    """
    return volume.source == "hostPath" or _is_read_only(mount, volume)


def _other_use_of_input(mount: Mount, volume: Volume) -> str:
    """Return a sentence about what else a pod may need a mount that covers /dev/input for.

    The result is empty if the mount shows only the node's /dev/input or a path below it.
    """
    source = _host_path(mount, volume)
    if _contains(_INPUT, source):
        return ""
    if source:
        return (
            f"The program may need other files of the node's {source}. Mount only those, such as"
            " /dev/dri for a GPU and /dev/snd for sound."
        )
    return f"The volume {volume.name} is not the node's {_INPUT}, so it may have another use."


def _with_own_devices(spec: PodSpec, collision: Collision) -> Collision:
    """Add to a mount of /dev/input that the pod needs it for the input devices that it creates."""
    creator = creates_devices_with(spec)
    if not creator or collision.other_use or _normal(collision.path) != _INPUT:
        return collision
    other_use = (
        f"The pod can create input devices with {creator}, as a game-streaming host such as"
        " Sunshine does, and needs this mount to read them. Such a container cannot have a claim."
        " It gets a paired controller whose Peripheral has spec.sharedWithNode."
    )
    return replace(collision, other_use=other_use, is_for_own_devices=True)


def _other_use_of_udev(spec: PodSpec, container: Container, claim: str, source: str) -> str:
    """Return a sentence about what else a container may need its mount of udev's database for.

    Programs also find GPUs, sound cards and serial ports through that database. So the sentence
    names the container's other device mounts, extended resources and claims. `source` is the
    mounted path on the node. The result is empty if the mount seems to serve only input devices.
    """
    sources = [_host_path(mount, volume) for mount, volume in _mounts(spec, container)]
    devices = [path for path in sources if _contains("/dev", path) and not path.endswith("/shm")]
    others = [
        *(path for path in devices if not _contains(_INPUT, path)),
        *(name for name in container.limits if "/" in name),
    ]
    others += (f"the devices of {name}" for name in container.claims if name != claim)
    if not _contains(_UDEV, source):
        return f"The mount contains more than the node's {_UDEV}, so it may have another use."
    return f"The program may need udev to find {', '.join(others)}." if others else ""
