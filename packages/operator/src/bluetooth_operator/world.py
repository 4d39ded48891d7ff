"""Everything that the operator knows at one instant, as one frozen value from which plans are made.

Every source can be unavailable and says so: `bluez.available`, `relay` None, `cluster` None.
"""

from __future__ import annotations

from collections.abc import Callable, Mapping, Sequence
from dataclasses import dataclass, field
from functools import wraps
from typing import Any, TypeVar, cast

from bluezclient import Adapter, Address, Battery, Prompt, SeenDevice, State
from draplugin import Taint
from uinputrelay import NodeState, Observed, PeripheralState

from .claims.prepared import PreparedController
from .kinds.adapter import NO_PRIVACY
from .kinds.adapter import Adapter as AdapterObject
from .kinds.bond_secret import StoredBond
from .kinds.ledger import BondKey, Ledger
from .kinds.pairing_request import PairingRequest
from .kinds.peripheral import Peripheral
from .kinds.reasons import Reason
from .kinds.resource_claim import AllocatedClaim
from .settings.lines import Settings


@dataclass(frozen=True, slots=True)
class PairingFailure:
    """Why a pairing ended without a bond; `message` is the error without a full stop.

    `bond_removed` says whether the device's earlier bond was already removed from bluetoothd.
    """

    reason: Reason
    message: str
    bond_removed: bool = False


@dataclass(frozen=True, slots=True, kw_only=True)
class WindowState:
    """The observed state of one pairing window.

    `approved` is the address in `spec.device`, set while its pairing runs. `bonding` is the address
    of the device that is being paired, and `paired` its address after a successful pairing. These
    two differ from `approved` if the device advertises a private address. `problem` says why the
    radio does not search for devices now.
    """

    seen: tuple[SeenDevice, ...] = ()
    approved: Address | None = None
    bonding: Address | None = None
    prompt: Prompt | None = None
    paired: Address | None = None
    failure: PairingFailure | None = None
    problem: str = ""


@dataclass(frozen=True, slots=True)
class Cluster:
    """The Kubernetes objects that this operator watches; the requests oldest first.

    `radios` are those whose objects are included, None for all. The Secret or the Peripheral of an
    `unread` device may exist although it is not included yet. `is_whole`: all objects of other
    nodes are included, except their Secrets. `is_stale`: the objects are being listed again.
    `unmigrated` are the radios of the Go operator. Their objects are not included.
    `held` are the Secrets with keys in doubt.
    """

    adapters: Mapping[Address, AdapterObject] = field(default_factory=dict)
    peripherals: Mapping[Address, Peripheral] = field(default_factory=dict)
    requests: tuple[PairingRequest, ...] = ()
    bonds: Mapping[Address, StoredBond] = field(default_factory=dict)
    radios: frozenset[Address] | None = None
    unread: frozenset[Address] = frozenset()
    is_whole: bool = True
    is_stale: bool = False
    unmigrated: frozenset[Address] = frozenset()
    held: tuple[StoredBond, ...] = ()
    # The Secrets with identity keys by their radio, and the radios for which they were looked up.
    identities: Mapping[Address, StoredBond] = field(default_factory=dict)
    read_identities: frozenset[Address] = frozenset()


@dataclass(frozen=True, slots=True)
class DatastoreRestore:
    """When the API server was found at an earlier state, and the bonds that this has let in."""

    at: float
    revived: frozenset[BondKey] = frozenset()
    # The values of `spec.privacy` that the restore has undone, by their radio.
    lost_privacy: Mapping[Address, str] = field(default_factory=dict)


@dataclass(frozen=True, slots=True)
class Uninstall:
    """Whether the operator's kinds or its namespace are being deleted, as last read.

    `checked` are the UIDs of the deleted objects that were known before this was read.
    """

    checked: frozenset[str] = frozenset()
    active: bool = False


@dataclass(frozen=True, slots=True)
class MissingInputNode:
    """Since when a device has had no input node, and how many connections before had none."""

    since: float
    earlier: int = 0


@dataclass(frozen=True, slots=True)
class SwitchedOff:
    """When the operator disconnected a device, and after how long without use; 0 for a request."""

    at: float
    idle_seconds: int = 0


@dataclass(frozen=True, slots=True)
class Privacy:
    """A value of `Adapter.spec.privacy`, and the radios that need their identity keys for it.

    `problem` says why the stored setting cannot be read. It is then not replaced.
    """

    mode: str = NO_PRIVACY
    radios: frozenset[Address] = frozenset()
    problem: str = ""


@dataclass(frozen=True, slots=True, kw_only=True)
class LeFaults:
    """What failed LE connections have left behind: see `observe.le_faults`.

    `stale_links`: devices that are connected only for bluetoothd, or whose link is never encrypted.
    `stuck_connections`: devices that the kernel has been connecting for too long.
    `stalled_radios`: the radios on which that does not end.
    `failures`: for each radio a number that rises when the kernel may have stopped scanning.
    `next_check_at`: when any of this may change without an event.
    """

    stale_links: frozenset[BondKey] = frozenset()
    stuck_connections: frozenset[BondKey] = frozenset()
    stalled_radios: frozenset[Address] = frozenset()
    failures: Mapping[Address, int] = field(default_factory=dict)
    next_check_at: float | None = None
    # How often each device has connected again after it had refused its key.
    returns_after_refusal: Mapping[BondKey, int] = field(default_factory=dict)


@dataclass(frozen=True, slots=True, kw_only=True)
class RadioFaults:
    """The faults and limits of radios that only the kernel shows: see `observe.radio_faults`."""

    # The radios that have stopped answering, and those of them whose reset is due.
    unresponsive: frozenset[Address] = frozenset()
    to_reset: frozenset[Address] = frozenset()
    # How often each radio has stopped answering since the operator started.
    hangs: Mapping[Address, int] = field(default_factory=dict)
    # The radios that support only Bluetooth Classic.
    without_le: frozenset[Address] = frozenset()
    # The names of the radios that the kernel could not initialise, such as hci1.
    not_set_up: tuple[str, ...] = ()


@dataclass(frozen=True, slots=True)
class BondLoads:
    """How often in a row bluetoothd was restarted to load one bond, and when that last happened."""

    count: int
    last_at: float


_Function = TypeVar("_Function", bound=Callable[..., object])


def derived(function: _Function) -> _Function:
    """Compute a function of a World only once for each World."""

    @wraps(function)
    def once(world: World) -> object:
        if function not in world._derived:
            world._derived[function] = function(world)
        return world._derived[function]

    return cast("_Function", once)


@dataclass(frozen=True, slots=True, kw_only=True)
class World:
    """Everything that the operator has observed at one instant. Plans read nothing else.

    To add a fact, add a field here and fill it in `components.Components.observe`.
    """

    # The time of this observation, in seconds since the epoch.
    now: float
    # The name of the node on which this operator runs.
    node: str
    # The operator's namespace, which contains the Secrets with keys and the Leases.
    namespace: str

    # -- bluetoothd

    # The radios and devices that bluetoothd shows on D-Bus.
    bluez: State = field(default_factory=State)
    # Why bluetoothd's container did not start the daemon, as one sentence with the remedy.
    bluetoothd_start_error: str = ""
    # Whether bluetoothd is being restarted so that it loads bonds.
    is_loading: bool = False
    # The privacy setting with which bluetoothd was started.
    privacy: Privacy = Privacy()
    # The settings from the user's ConfigMap with which bluetoothd was started.
    settings: Settings = field(default_factory=Settings)
    # The state of each pairing window, by the UID of its PairingRequest.
    windows: Mapping[str, WindowState] = field(default_factory=dict)
    # When and why the operator last disconnected each device; see `plan.controllers.switching_off`.
    switched_off: Mapping[Address, SwitchedOff] = field(default_factory=dict)

    # -- the kernel

    # The addresses of the radios that the kernel lists. They are read only while bluetoothd is
    # unavailable, and are None otherwise.
    kernel_radio_addresses: frozenset[Address] | None = None
    # The address of each radio, by the kernel's name for it, such as hci0.
    kernel_radios: Mapping[str, Address] = field(default_factory=dict)
    # The faults and limits of radios that bluetoothd does not show.
    radio_faults: RadioFaults = field(default_factory=RadioFaults)
    # The faults that failed LE connections have left behind.
    le_faults: LeFaults = field(default_factory=LeFaults)
    # The charge of the connected devices whose battery the kernel reports and bluetoothd does not.
    batteries: Mapping[Address, Battery] = field(default_factory=dict)

    # -- the keys on this node

    # The files of each complete bond in bluetoothd's storage directory, by file name.
    bond_files: Mapping[BondKey, Mapping[str, bytes]] = field(default_factory=dict, repr=False)
    # The files that exist of all other bonds, such as a bond that bluetoothd is still writing.
    changing_files: Mapping[BondKey, Mapping[str, bytes]] = field(default_factory=dict, repr=False)
    # The file with each identity key that the operator has written on this node, by its radio.
    identities: Mapping[Address, bytes] = field(default_factory=dict, repr=False)
    # This node's record of where its keys came from.
    ledger: Ledger = field(default_factory=Ledger)
    # The receipts that this node's Lease lists; see `kinds.ledger.receipt`.
    receipts: frozenset[str] = frozenset()
    # The bonds that were in the storage directory before the operator first started.
    found_bonds: frozenset[BondKey] = frozenset()
    # The bonds that this process has loaded into bluetoothd; see `plan.storage.removed_bonds`.
    loads: Mapping[BondKey, BondLoads] = field(default_factory=dict)
    # Why the storage directory cannot be written; empty if it can.
    storage_problem: str = ""
    # The name of the key that encrypts the Secrets with bonds; empty without encryption.
    bond_key: str = ""

    # -- the API server

    # The watched Kubernetes objects; None until they have been listed once.
    cluster: Cluster | None = None
    # Whether the last renewal of this node's Lease has reached the API server.
    api_reachable: bool = True
    # The radios of each node with a running operator; None unless this operator is the leader.
    operators: Mapping[str, frozenset[Address]] | None = None
    # The last restore of the datastore from a snapshot; None unless one was noticed recently.
    restore: DatastoreRestore | None = None
    # Whether the operator is being uninstalled.
    uninstall: Uninstall = Uninstall()
    # Whether the API server stores device taints. It drops them if their feature gate is off.
    taints_kept: bool = True
    # The taints in this node's slices as the API server has stored them, by device name.
    published_taints: Mapping[str, Sequence[Taint]] = field(default_factory=dict)
    # The claims to which devices of this node are allocated; None while they are not known.
    allocated: tuple[AllocatedClaim, ...] | None = None

    # -- the kubelet and the relay

    # The controllers in the claims that are prepared on this node.
    prepared: tuple[PreparedController, ...] = ()
    # The radios whose media bus is in a prepared claim.
    claimed_buses: frozenset[Address] = frozenset()
    # The names of the devices that the kubelet has asked for, and that could not be prepared.
    requested_devices: frozenset[str] = frozenset()
    # The controllers of the claims with rumble that are being prepared.
    awaiting_rumble: frozenset[Address] = frozenset()
    # The paths of the CDI files that cannot be parsed, so that their devices are unknown.
    corrupt_files: tuple[str, ...] = ()
    # The paths of the CDI files that liken's Go operator has written, by device name.
    foreign_files: Mapping[str, str] = field(default_factory=dict)
    # The state that the relay has last reported; None while the relay is unavailable.
    relay: Observed | None = None
    # The connected input devices for which the kernel has created no input node.
    missing_nodes: Mapping[Address, MissingInputNode] = field(default_factory=dict)

    # -- the operator itself

    # The error of each action that keeps failing, by the target of the action.
    failures: Mapping[str, str] = field(default_factory=dict)
    # The results of the functions with the decorator `derived`.
    _derived: dict[object, Any] = field(default_factory=dict, init=False, repr=False, compare=False)

    @property
    def objects(self) -> Cluster:
        """The Kubernetes objects; empty before they have been listed."""
        return self.cluster or Cluster()

    @property
    def bluetoothd_problem(self) -> str:
        """Why bluetoothd is unavailable, and what a user can do."""
        if self.bluetoothd_start_error:
            return f"Node {self.node}: {self.bluetoothd_start_error}"
        detail = self.bluez.detail or "it does not answer"
        return (
            f"The operator cannot reach bluetoothd on node {self.node}: {detail}. If this lasts,"
            " read the log of the container bluetoothd."
        )

    @property
    def is_stale(self) -> bool:
        """Whether the objects may be outdated by more than a moment."""
        return not self.api_reachable or self.objects.is_stale

    @property
    def is_leader(self) -> bool:
        """Whether this operator acts for radios that no operator serves."""
        return self.operators is not None and self.objects.is_whole

    @derived
    def radios(self) -> Mapping[Address, Adapter]:
        """The radios that bluetoothd shows now and that this operator serves."""
        unserved = self.radios_in_use() | self.unread_radios()
        return {
            radio.address: radio
            for radio in self.bluez.adapters.values()
            if radio.address not in unserved
        }

    def unread_radios(self) -> frozenset[Address]:
        """The radios whose objects are not listed: they have just appeared, or are unmigrated."""
        present = frozenset(radio.address for radio in self.bluez.adapters.values())
        return present - (present if self.objects.radios is None else self.objects.radios)

    def radios_in_use(self) -> frozenset[Address]:
        """Radios of this node whose addresses belong to radios of other nodes.

        Some cheap radios all have the same address. The first one is served, until it is unplugged
        or its operator is gone.
        """
        adapters = (self.objects.adapters.get(r.address) for r in self.bluez.adapters.values())
        return frozenset(
            adapter.address
            for adapter in adapters
            if adapter and adapter.status.node != self.node and not adapter.status.is_free
        )

    @derived
    def last_nodes(self) -> Mapping[Address, str]:
        """The node where each radio was last seen. Without an Adapter, its Peripherals say it."""
        peripherals = self.objects.peripherals.values()
        return {
            **{known.adapter: known.status.node for known in peripherals if known.adapter},
            **{address: known.status.node for address, known in self.objects.adapters.items()},
        }

    @derived
    def owned_adapters(self) -> frozenset[Address]:
        """The radios that this operator serves: those of this node, plugged in or unplugged."""
        watched = self.last_nodes() if self.objects.radios is None else self.objects.radios
        last_seen_here = (radio for radio in watched if self.last_nodes().get(radio) == self.node)
        return frozenset((*last_seen_here, *self.radios()))

    @derived
    def abandoned_adapters(self) -> Mapping[Address, str]:
        """The radios whose operators are gone, with their nodes, if this operator is the leader."""
        return {
            radio: node
            for radio, node in (self.last_nodes().items() if self.is_leader else ())
            if node not in (self.operators or ())
            and radio not in self.owned_adapters()
            and (node or not self.nodes_with(radio))
        }

    def nodes_with(self, radio: Address) -> Sequence[str]:
        """The nodes that have a radio with this address; only the leader knows them."""
        return self._nodes_by_radio().get(radio, ())

    @derived
    def _nodes_by_radio(self) -> Mapping[Address, Sequence[str]]:
        nodes: dict[Address, list[str]] = {}
        for node, radios in (self.operators or {}).items():
            for radio in radios:
                nodes.setdefault(radio, []).append(node)
        return nodes

    def files_of(self, key: BondKey) -> Mapping[str, bytes]:
        """The files of a bond, complete or not."""
        return self.changing_files.get(key) or self.bond_files.get(key, {})

    def window_of(self, request: PairingRequest) -> WindowState:
        """The pairing window of a request as it is; an empty one while it is not open."""
        return self.windows.get(request.metadata.uid, WindowState())

    def mirrors(self, address: Address) -> tuple[NodeState, ...]:
        """The mirrors of a device that deliver its events.

        Those that the relay could not create are left out, and so are those of input nodes that the
        device no longer has.
        """
        nodes = self.relay_state(address).nodes
        return tuple(node for node in nodes if node.path is not None and not node.replaced)

    def relay_state(self, address: Address) -> PeripheralState:
        """The relay's report on a device; one without nodes if there is no report."""
        reported = self.relay.peripherals if self.relay else ()
        unknown = PeripheralState(address.colons)
        return next((known for known in reported if known.address == address.colons), unknown)

    def claims_on(self, address: Address) -> tuple[PreparedController, ...]:
        """The prepared claims on a device."""
        return tuple(claimed for claimed in self.prepared if claimed.address == address)
