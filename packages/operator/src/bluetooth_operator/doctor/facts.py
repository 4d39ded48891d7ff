"""Reads the facts about a node that the checks of `doctor` need.

`doctor` can run on the node or in the operator's pod, and sees different things in each place. A
fact is None if it is not visible from where `doctor` runs.
"""

from __future__ import annotations

import asyncio
import os
import re
from collections.abc import Iterable, Iterator, Mapping
from contextlib import suppress
from dataclasses import dataclass, field
from datetime import UTC, date, datetime
from pathlib import Path
from typing import Any

from bluezclient import Address, Client, State
from bluezclient.kernel import Block, KernelRadio, blocks, kernel_radios, unresponsive_radios
from bluezclient.storage import has_bluetooth_sockets
from draplugin import ClaimRef
from draplugin.driver.cdi import Store
from draplugin.kube import NODES, RESOURCECLAIMS, Api, ApiError, NotConfigured, NotFound
from uinputrelay import Client as RelayClient
from uinputrelay import Observed

from ..claims.in_use_file import lacks_in_use_file
from ..config import Config
from ..kinds.adapter import Adapter
from ..kinds.json_conversion import RawObject
from ..kinds.reasons import Reason
from ..kinds.resources import ADAPTERS
from ..names import CDI_KIND
from ..settings import files as settings
from .containerd import CdiOption, read_cdi
from .machine import Machine
from .schemas import read_missing_fields
from .switched_off import switched_off, usb_radios

DEADLINE = 5.0  # seconds, for the relay and for each call to bluetoothd or the API server
UDEV_RULE = "run/udev/rules.d/72-bluetooth.liken.sh.rules"


@dataclass(frozen=True, kw_only=True)
class NodeFiles:
    """The facts that `doctor` reads from files, such as /proc and /sys. None means not visible."""

    # Whether the processes of the node are visible, which they are not in a pod.
    on_node: bool = False
    machine: Machine = field(default_factory=Machine)
    # Whether the kernel module bluetooth is loaded.
    bluetooth: bool = False
    # The names in /sys/class/misc, which show whether kernel modules such as uhid are loaded.
    misc: frozenset[str] | None = None
    # Whether the kernel lets idle USB radios sleep.
    autosuspend: bool = False
    # The rfkill switches of the radios.
    blocks: tuple[Block, ...] | None = None
    # The process ID and the cgroup of each bluetoothd that does not run in a pod.
    daemons: tuple[tuple[int, str], ...] | None = None
    # The AppArmor profile that confines this process; empty if none does.
    profile: str = ""
    # The lines of the kernel's log in which AppArmor has denied something to a Bluetooth program.
    denials: tuple[str, ...] | None = None
    # The option enable_cdi in the configuration of containerd.
    cdi: CdiOption | None = None
    # The systemd unit that runs containerd.
    containerd: str = "containerd"
    # The version of the BlueZ package in bluetoothd's image.
    bluez_package: str = ""
    # The day on which the packages in that image were current.
    packages_date: date | None = None
    # The day on which Debian last changed the source of that BlueZ.
    bluez_date: date | None = None
    # What the build of that image has warned about, such as a missing patch.
    build_warning: str = ""
    # The upstream versions of BlueZ with which the release of that image was tested.
    tested_bluez: tuple[str, ...] = ()
    # Whether the relay's udev rule exists.
    udev_rule: bool | None = None
    # Why bluetoothd's container does not start bluetoothd; empty if it gives no reason.
    refusal: str = ""
    # Why bluetoothd is not on the node's system bus; empty if it is, and None without the component
    # host-bus.
    host_bus: str | None = None
    # The problems in the pod's copy of the ConfigMap named bluetoothd.
    settings: tuple[str, ...] | None = None
    # Why the operator is not ready; empty if it is ready.
    readiness: str | None = None
    # The folders that the operator needs to write to, but cannot.
    read_only: tuple[str, ...] = ()
    # The prepared claims whose containers have device files, but not the relay's in-use file.
    unprotected: tuple[ClaimRef, ...] = ()


@dataclass(frozen=True, kw_only=True)
class Cluster:
    """The facts that `doctor` reads from the API server."""

    # The major and the minor version of Kubernetes; None after an error.
    version: tuple[int, int] | None = None
    # The Node object of this node; None if it does not exist, or after an error.
    node: Mapping[str, Any] | None = None
    # Why the API server cannot be used; empty if it can.
    error: str = ""
    # The radios of this node whose Adapter sets `spec.unused`.
    unused: frozenset[Address] = frozenset()
    # The radios of this node that the operator is resetting or trying to switch on.
    failing: frozenset[Address] = frozenset()
    # The fields of this operator that the CRDs lack; None if the CRDs cannot be read.
    missing_fields: tuple[str, ...] | None = None
    # The names of the pods of each claim in `NodeFiles.unprotected` that can be read.
    pods: Mapping[ClaimRef, list[str]] = field(default_factory=dict)


@dataclass(frozen=True, kw_only=True)
class Facts:
    """Everything that the checks of `doctor` know about a node. None means not visible."""

    node: str
    namespace: str = Config.namespace
    files: NodeFiles = field(default_factory=NodeFiles)
    # Whether this process can open Bluetooth sockets.
    sockets: bool = True
    # The radios that the kernel lists.
    radios: tuple[KernelRadio, ...] | None = None
    # The state of each radio, by its index.
    radio_states: Mapping[int, KernelRadio] = field(default_factory=dict)
    # The indexes of the radios that do not answer commands.
    unresponsive: frozenset[int] = frozenset()
    bluez: State | None = None
    relay: Observed | None = None
    cluster: Cluster | None = None
    today: date = field(default_factory=lambda: datetime.now(UTC).date())


async def read_facts(config: Config, root: Path = Path("/")) -> Facts:
    """Read all facts for the checks from files, the kernel, bluetoothd, the relay and Kubernetes.

    Tests pass another folder as `root`, below which the files are read.
    """
    files = read_files(config, root)
    cluster = await _cluster(config, files.unprotected)
    return Facts(
        node=config.node,
        namespace=config.namespace,
        files=files,
        sockets=has_bluetooth_sockets(),
        radios=_radios(),
        radio_states=kernel_radios(),
        unresponsive=await unresponsive_radios((cluster or Cluster()).unused),
        # On a node, the default bus is the node's own. The bus of the operator's bluetoothd is
        # reachable only in the operator's pod.
        bluez=None if files.on_node and config.bus is None else await _bluez(config.bus),
        relay=await _relay(config.relay),
        cluster=cluster,
    )


def _radios() -> tuple[KernelRadio, ...] | None:
    try:
        return tuple(kernel_radios(strict=True).values())
    except OSError:
        return None


async def _bluez(bus: str | None) -> State:
    async with Client.open(
        bus, call_deadline=DEADLINE, keep_connectable=False, kernel_reasons=False
    ) as client:
        return client.state


async def _relay(path: Path) -> Observed | None:
    """Connect to the relay's socket, and return the state of the input devices that it forwards.

    The result is None if the relay does not answer in time. This sends no desired state, so the
    running operator remains the relay's client.
    """
    async with RelayClient(str(path)) as client:
        with suppress(TimeoutError):
            async with asyncio.timeout(DEADLINE):
                async for observed in client:
                    if observed is not None:
                        return observed
    return None


async def _cluster(config: Config, claims: Iterable[ClaimRef] = ()) -> Cluster | None:
    try:
        async with await Api.connect(config.kubeconfig, timeout=DEADLINE) as api:
            version = await api.server_version()
            try:
                node = await api.get(NODES, config.node)
            except NotFound:
                return Cluster(version=version)
            adapters = await _adapters(api, config.node)
            return Cluster(
                version=version,
                node=node,
                unused=frozenset(adapter.address for adapter in adapters if adapter.spec.unused),
                failing=frozenset(adapter.address for adapter in adapters if _is_failing(adapter)),
                missing_fields=await read_missing_fields(api),
                pods=await _pods(api, claims),
            )
    except NotConfigured:
        return None
    except ApiError as error:
        return Cluster(error=" ".join(str(error).split()))


async def _pods(api: Api, claims: Iterable[ClaimRef]) -> dict[ClaimRef, list[str]]:
    """Return the names of the pods of each claim. A claim that cannot be read is left out."""
    pods = {}
    for ref in claims:
        with suppress(ApiError):
            claim = await api.get(RESOURCECLAIMS, ref.name, ref.namespace)
            pods[ref] = [user["name"] for user in claim.get("status", {}).get("reservedFor", ())]
    return pods


async def _adapters(api: Api, node: str) -> list[Adapter]:
    """Return the Adapters of a node; empty if they cannot be read."""
    try:
        listed = await api.list(ADAPTERS, field_selector=f"status.node={node}")
    except ApiError:  # doctor also runs before the CRDs are installed
        return []
    return [Adapter.parse(RawObject(raw)) for raw in listed]


def _is_failing(adapter: Adapter) -> bool:
    reasons = (Reason.ADAPTER_NOT_RESPONDING, Reason.ADAPTER_POWERED_OFF)
    return any(condition.reason in reasons for condition in adapter.status.conditions)


def read_files(config: Config, root: Path) -> NodeFiles:
    """Read the facts for `doctor` that come from files, with `root` as the root folder."""
    on_node = _text(root / "proc/2/comm") == "kthreadd"
    has_udev = (root / "run/udev/control").exists()
    cdi, containerd = read_cdi(lambda path: _text(root / path))
    image = _text(_below(root, config.refused).with_name("image")) or ""
    built, _, tested = image.partition("\n")
    package, day, source_day = _image(built)
    warning = _text(_below(root, config.refused).with_name("image-warning")) or ""
    return NodeFiles(
        on_node=on_node,
        machine=_machine(root, on_node=on_node),
        bluetooth=(root / "sys/module/bluetooth").exists(),
        misc=_names(root / "sys/class/misc"),
        autosuspend=_text(root / "sys/module/btusb/parameters/enable_autosuspend") == "Y",
        blocks=_blocks(root / "sys/class/rfkill"),
        daemons=tuple(_daemons(root / "proc")) if on_node else None,
        profile=_confining_profile(_text(root / "proc/self/attr/apparmor/current") or ""),
        denials=_denials(root / "dev/kmsg"),
        cdi=cdi,
        containerd=containerd,
        bluez_package=package,
        packages_date=day,
        bluez_date=source_day,
        build_warning=warning,
        tested_bluez=tuple(tested.split()),
        udev_rule=(root / UDEV_RULE).exists() if has_udev else None,
        refusal=_text(_below(root, config.refused)) or "",
        host_bus=_host_bus(_below(root, config.refused).parent),
        settings=_settings(_below(root, config.bluetooth)),
        readiness=_readiness(_below(root, config.health)),
        read_only=() if on_node else tuple(_read_only(config, root)),
        unprotected=_unprotected(_below(root, config.cdi)),
    )


def _unprotected(cdi: Path) -> tuple[ClaimRef, ...]:
    claims = Store(cdi, CDI_KIND).claims()
    try:
        return tuple(claim.ref for claim in claims if lacks_in_use_file(claim))
    except OSError:
        return ()


def _machine(root: Path, *, on_node: bool) -> Machine:
    names = (_text(root / "sys/class/dmi/id" / name) for name in ("sys_vendor", "product_name"))
    return Machine(
        release=_text(root / "proc/sys/kernel/osrelease") or "",
        version=_text(root / "proc/version") or "",
        product=" ".join(filter(None, names)),
        switched_off=tuple(switched_off(root, on_node=on_node)),
        usb_radios=tuple(device.name for device in usb_radios(root)),
    )


def _confining_profile(label: str) -> str:
    """Return the name in a label such as "docker-default (enforce)", if that profile denies things.

    Debian 13 and Ubuntu 24.04 give runc and crun a profile in the mode `unconfined`, which their
    containers inherit. A profile in the mode `complain` only logs.
    """
    name, _, mode = label.rpartition(" ")
    return "" if mode in ("unconfined", "(unconfined)", "(complain)") else name or mode


def _host_bus(folder: Path) -> str | None:
    """Return why bluetoothd is not on the node's system D-Bus, or an empty string if it is.

    The result is None if the optional component host-bus, which connects bluetoothd to that bus, is
    not installed. The script start-bus in the image of bluetoothd writes the files in `folder`.
    """
    return "" if (folder / "shared").exists() else _text(folder / "private")


def _below(root: Path, path: Path) -> Path:
    return root / path.relative_to(path.anchor)


def _text(path: Path) -> str | None:
    try:
        return path.read_text(errors="replace").strip().strip("\0")
    except OSError:
        return None


def _names(folder: Path) -> frozenset[str] | None:
    try:
        return frozenset(path.name for path in folder.iterdir())
    except OSError:
        return None


def _blocks(switches: Path) -> tuple[Block, ...] | None:
    return tuple(blocks(switches)) if switches.exists() else None


def _daemons(proc: Path) -> Iterator[tuple[int, str]]:
    """Yield the process ID and the cgroup of each bluetoothd that is not in a Kubernetes pod."""
    for path in sorted(proc.glob("[0-9]*/comm")):
        cgroup = _text(path.with_name("cgroup")) or ""
        if _text(path) == "bluetoothd" and "kubepods" not in cgroup:
            yield int(path.parent.name), cgroup


def _denials(path: Path) -> tuple[str, ...] | None:
    """Return AppArmor's denials about Bluetooth from the kernel's log; None if it is unreadable.

    Each read of /dev/kmsg returns one line, and the read after the last line fails.
    """
    lines: list[str] = []
    try:
        log = os.open(path, os.O_RDONLY | os.O_NONBLOCK)
    except OSError:
        return None
    try:
        while data := os.read(log, 8192):
            lines += data.decode(errors="replace").splitlines()
    except OSError:
        pass
    finally:
        os.close(log)
    return tuple(
        line.partition(";")[2] or line
        for line in lines
        if 'apparmor="DENIED"' in line and re.search("blue|uinput|uhid", line)
    )


def _image(text: str) -> tuple[str, date | None, date | None]:
    """Parse the version of BlueZ, the date of the image's packages, and the date of BlueZ's source.

    `text` is the first line that deploy/images/bluetooth-bluetoothd/bluez/build writes.
    """
    version, _, days = text.partition(" ")
    packages_day, _, source_day = days.partition(" ")
    return version, _date(packages_day), _date(source_day)


def _date(text: str) -> date | None:
    try:
        return date.fromisoformat(text)
    except ValueError:
        return None


def _settings(storage: Path) -> tuple[str, ...] | None:
    with suppress(OSError):
        if (storage / settings.FOLDER).exists():
            return settings.read(storage).problems
    return None


def _readiness(health: Path) -> str | None:
    return "" if (health / "ready").exists() else _text(health / "problem")


def _read_only(config: Config, root: Path) -> Iterator[str]:
    folders = (config.cdi, config.bluetooth, config.kubelet / "plugins_registry")
    for folder in folders:
        path = _below(root, folder)
        if path.exists() and not os.access(path, os.W_OK):
            yield str(folder)
