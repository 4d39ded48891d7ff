"""Everything that the operator knows at one instant, as one frozen value from which plans are made.

Every source can be unavailable and says so: `bluez.available`, `relay` None, `cluster` None.
"""

from __future__ import annotations

from collections.abc import Mapping
from dataclasses import dataclass, field

from bluezclient import Adapter, Address, Prompt, SeenDevice, State
from uinputrelay import NodeState, Observed, PeripheralState

from .claims.prepared import PreparedController
from .kinds.adapter import Adapter as AdapterObject
from .kinds.bond_secret import StoredBond
from .kinds.pairing_request import PairingRequest
from .kinds.peripheral import Peripheral
from .kinds.reasons import Reason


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
    """The Kubernetes objects, once each kind has been listed; the requests oldest first."""

    adapters: Mapping[Address, AdapterObject] = field(default_factory=dict)
    peripherals: Mapping[Address, Peripheral] = field(default_factory=dict)
    requests: tuple[PairingRequest, ...] = ()
    bonds: Mapping[Address, StoredBond] = field(default_factory=dict)


@dataclass(frozen=True, slots=True)
class Uninstall:
    """Whether the operator's kinds or its namespace are being deleted, as last read.

    `checked` are the UIDs of the deleted objects that were known before this was read.
    """

    checked: frozenset[str] = frozenset()
    active: bool = False


BondKey = tuple[Address, Address]  # of the radio and of the device


@dataclass(frozen=True, slots=True, kw_only=True)
class World:
    """One instant. `now` is in seconds since the epoch.

    `bond_files` are the complete bonds on this node's disk, `windows` the pairing windows by the
    UID of their request. `claimed_buses` are the radios whose media buses are in a prepared claim.
    `corrupt_files` are the CDI files that cannot be parsed, so that their devices are unknown.
    `operators` are the nodes with a running operator, and the radios of each; None until they are
    known. `taints_kept`: the API server keeps device taints.
    `batteries`: the charge of connected devices, in percent, that only the kernel knows.
    `refusal`: why the container of bluetoothd did not start it, in one sentence with its remedy.
    `bond_key`: the name of the key that encrypts the bond Secrets, empty if none does.
    """

    now: float
    node: str
    namespace: str
    bluez: State = field(default_factory=State)
    relay: Observed | None = None
    cluster: Cluster | None = None
    bond_files: Mapping[BondKey, Mapping[str, bytes]] = field(default_factory=dict, repr=False)
    prepared: tuple[PreparedController, ...] = ()
    claimed_buses: frozenset[Address] = frozenset()
    corrupt_files: tuple[str, ...] = ()
    windows: Mapping[str, WindowState] = field(default_factory=dict)
    operators: Mapping[str, frozenset[Address]] | None = None
    taints_kept: bool = True
    batteries: Mapping[Address, int] = field(default_factory=dict)
    uninstall: Uninstall = Uninstall()
    refusal: str = ""
    bond_key: str = ""

    @property
    def objects(self) -> Cluster:
        """The Kubernetes objects; empty before they have been listed."""
        return self.cluster or Cluster()

    @property
    def bluetoothd_problem(self) -> str:
        """Why bluetoothd is unavailable, and what a user can do."""
        if self.refusal:
            return f"Node {self.node}: {self.refusal}"
        detail = self.bluez.detail or "it does not answer"
        return (
            f"The operator cannot reach bluetoothd on node {self.node}: {detail}. If this lasts,"
            " read the log of the container bluetoothd."
        )

    @property
    def is_leader(self) -> bool:
        """Whether this operator acts for radios that no operator serves."""
        return bool(self.operators) and self.node == min(self.operators or ())

    def radios(self) -> Mapping[Address, Adapter]:
        """The radios that bluetoothd shows now and that this operator serves."""
        in_use = self.radios_in_use()
        return {
            radio.address: radio
            for radio in self.bluez.adapters.values()
            if radio.address not in in_use
        }

    def radios_in_use(self) -> frozenset[Address]:
        """Radios of this node whose addresses belong to radios of other nodes.

        Some cheap radios all have the same address. The first one is served, until it is unplugged
        or its operator is gone.
        """
        radios = {radio.address for radio in self.bluez.adapters.values()}
        return frozenset(
            address
            for address, adapter in self.objects.adapters.items()
            if address in radios
            and adapter.status.node not in ("", self.node)
            and not adapter.status.removed
            and not self.is_gone(adapter.status.node)
        )

    def is_gone(self, node: str) -> bool:
        """Whether the operator of a node has stopped, or the whole node."""
        return self.operators is not None and node not in self.operators

    def abandoned_adapters(self) -> frozenset[Address]:
        """The radios whose operators are gone, if this operator is the leader."""
        return frozenset(
            address
            for address, adapter in self.objects.adapters.items()
            if self.is_leader and self.is_gone(adapter.status.node) and address not in self.radios()
        )

    def owned_adapters(self) -> frozenset[Address]:
        """The radios that this operator serves: those of this node, plugged in or unplugged."""
        last_seen_here = {
            address
            for address, adapter in self.objects.adapters.items()
            if adapter.status.node == self.node
        }
        return frozenset(last_seen_here | set(self.radios()))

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
