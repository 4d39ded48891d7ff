"""Creates the components of the operator and connects them with each other. `run` starts them."""

from __future__ import annotations

import logging
import uuid
from dataclasses import dataclass, replace
from pathlib import Path

from bluezclient import Address, AgentRegistration, Client, State
from bluezclient.kernel import KernelLinks, RadioWatch, with_blocks
from draplugin import (
    NodeEnvironment,
    Plugin,
    Recorder,
    SlicePublisher,
)
from draplugin.driver.cdi import Store
from draplugin.kube import Api
from uinputrelay import Observed

from . import names
from .act.action_handler import ActionHandler
from .act.api.event_recorder import EventRecorder
from .act.api.node_events import NodeEvents
from .act.api.node_lease import NodeLease
from .act.bluez.le_commands import LeCommands
from .act.bluez.pairing_recorder import PairingRecorder
from .act.bluez.pairing_windows import PairingWindows
from .act.bluez.storage import BondStorage
from .act.kubelet.health_stream import HealthReports
from .act.kubelet.prepare import ControllerHandler
from .act.plan_dispatcher import PlanDispatcher
from .act.relay_connection import RelayConnection
from .act.retrying_runner import RetryingRunner
from .bonds.disk import BondFiles
from .bonds.encryption import Keyring
from .bonds.preexisting_bonds import found_bonds
from .bonds.restore_at_start import addresses_by_radio_name, plugged_in
from .config import Config
from .kinds.ledger import BondKey
from .metrics import Measurements
from .observe.allocations import Allocations
from .observe.batteries import Batteries
from .observe.datastore_restore import Restores
from .observe.le_faults import LeFaultWatch
from .observe.objects import Objects
from .observe.radio_input import frames_by_radio
from .observe.server_version import ServerVersion
from .observe.sources import Sampled, Sources
from .wakeup import ObservedStore, PluginRecorder, Wakeup
from .world import World

_log = logging.getLogger(__name__)

_READ_RADIOS_EVERY = 10.0  # seconds


@dataclass(frozen=True, slots=True)
class Clients:
    """The open clients of the API server and of bluetoothd, which the components share."""

    api: Api
    slices: SlicePublisher
    allocations: Allocations
    bluez: Client
    agent: AgentRegistration


class Components:
    """Creates and connects the parts of the operator that observe the node and act on it.

    The constructor starts none of them; `run.run` does that.
    """

    def __init__(
        self,
        config: Config,
        keyring: Keyring,
        clients: Clients,
        measurements: Measurements,
        wakeup: Wakeup,
    ) -> None:
        self._config = config
        self._keyring = keyring
        self._clients = clients
        self._wakeup = wakeup
        api = clients.api
        bluez = clients.bluez

        self.objects = Objects(api, config.node, config.namespace, wakeup, keyring)
        self.server_version = ServerVersion(api, wakeup)
        self._restores = Restores()
        self.node_lease = NodeLease(
            api,
            config.namespace,
            config.node,
            lambda: _radios(bluez.state),
            wakeup,
            self._relist,
            self._restores.renewed,
        )

        self._claims = ObservedStore(config, wakeup)
        self._health = HealthReports(config.node)
        warn = EventRecorder(api).warn
        self._kubelet = ControllerHandler(self.observe, wakeup, config.cdi, warn, self._health)
        recorder = PluginRecorder(measurements.recorder, wakeup)
        self.plugin = _plugin(config, api, self._claims, recorder, self._kubelet)

        self._storage = BondStorage(config.bluetooth, bluez)
        self._le_commands = LeCommands(config.bluetooth)
        self._action_handler = self._create_action_handler()
        self.dispatcher = self._create_dispatcher(measurements)

        self.batteries = Batteries(lambda: bluez.state, wakeup, relay=self._relay)
        self.radios = RadioWatch(
            lambda: bluez.state, wakeup, lambda: frames_by_radio(bluez.state, self._relay())
        )
        self._kernel_radios = Sampled(addresses_by_radio_name, _READ_RADIOS_EVERY)
        self._found_bonds = _found(config, bluez.state)
        self.sources = self._create_sources()

    def _relay(self) -> Observed | None:
        return self.dispatcher.relay.observed

    def _handle_relay_change(self) -> None:
        self.batteries.follow()
        self._wakeup()

    def observe(self) -> World:
        """Return a `World`: the current state of bluetoothd, the kernel, the relay and Kubernetes.

        The reconcile loop makes its decisions from this value. The first call starts the watches.
        """
        world = self.sources.observe()
        self.radios.probe_only(world.used_radios())
        version = self.server_version
        return replace(
            world,
            # What a claim tolerates depends on the version, and a wrong taint would stay.
            allocated=self._clients.allocations.claims() if version.has_answered else None,
            kubernetes=version.value,
            refused_devices=self._kubelet.refused_devices(),
            awaiting_rumble=self._kubelet.awaiting_rumble(),
            awaiting_hidraw=self._kubelet.awaiting_hidraw(),
            awaiting_watcher=self._kubelet.awaiting_watcher(),
            awaiting_order=self._kubelet.awaiting_order(),
            batteries=self.batteries.charge,
            bond_key=self._keyring.current,
            failures=self.dispatcher.runner.failures(),
            found_bonds=self._found_bonds,
            api_reachable=self.node_lease.api_reachable,
            is_lease_renewed=self.node_lease.is_renewed,
            is_loading=self._storage.is_loading,
            kernel_radios=self._kernel_radios(),
            loads=self._storage.loads,
            privacy=self._storage.privacy,
            radio_faults=self.radios.faults(),
            receipts=self.node_lease.receipts,
            bluetoothd_start_error=_text(self._config.refused),
            settings=self._storage.settings,
            switched_off=self._action_handler.switch_offs.last,
        )

    def _relist(self) -> None:
        """List all watched objects again, because the cached copies may be outdated."""
        self.objects.relist()
        self._clients.slices.relist()
        self._clients.allocations.watch.relist()

    def _create_action_handler(self) -> ActionHandler:
        return ActionHandler(
            self._clients.api,
            self._clients.bluez,
            self.plugin.update_claim,
            self._storage,
            self.node_lease.leadership,
            self._config.namespace,
            self._keyring,
            self._config.cdi,
            self._le_commands,
        )

    def _create_dispatcher(self, measurements: Measurements) -> PlanDispatcher:
        clients = self._clients
        execute = measurements.executing(self._action_handler.execute)
        recorder = PairingRecorder(clients.api, self._storage.ledger, self.observe, self._relist)
        return PlanDispatcher(
            runner=RetryingRunner(execute, self._wakeup, self._relist),
            windows=PairingWindows(clients.bluez, clients.agent, recorder, self._wakeup),
            relay=RelayConnection(str(self._config.relay), self._handle_relay_change),
            slices=clients.slices,
            storage=self._storage,
            events=NodeEvents(clients.api, self._config.node),
            le_commands=self._le_commands,
            set_receipts=self.node_lease.set_receipts,
            set_health=self._health.set_desired,
        )

    def _create_sources(self) -> Sources:
        bluez = self._clients.bluez
        slices = self._clients.slices
        return Sources(
            node=self._config.node,
            namespace=self._config.namespace,
            bluez=lambda: with_blocks(bluez.state),
            relay=self._relay,
            windows=self.dispatcher.windows.states,
            operators=lambda: self.node_lease.leadership.operators,
            dropped_fields=lambda: frozenset(slices.publication.dropped_fields),
            uninstall=lambda: self._action_handler.uninstall,
            ledger=lambda: self._storage.ledger.value,
            objects=self.objects,
            bonds=BondFiles(self._config.bluetooth, lambda: bluez.state, self._wakeup),
            claims=self._claims,
            identities=lambda: self._storage.identities,
            le_faults=LeFaultWatch(KernelLinks(self._wakeup).read),
            kernel_radio_addresses=plugged_in,
            restores=self._restores,
            slices=lambda: slices.slices.values(),
        )


def _found(config: Config, state: State) -> frozenset[BondKey]:
    """Return the bonds that existed before the operator first started, and log their devices.

    Each bond is a pair of a radio's address and a device's address. `state` is the state of
    bluetoothd.
    """
    found = found_bonds(
        config.bluetooth, (device.key for device in state.devices.values() if device.bonded)
    )
    if listed := ", ".join(str(device) for _, device in sorted(found)):
        message = "bonds from before the operator are left alone, unless the cluster has them: %s"
        _log.warning(message, listed)
    return found


def _radios(state: State) -> list[Address]:
    return [radio.address for radio in state.adapters.values()]


def _text(path: Path) -> str:
    """Return the stripped text of a file, or an empty string if the file does not exist."""
    try:
        return path.read_text().strip()
    except FileNotFoundError:
        return ""


def _plugin(
    config: Config, api: Api, store: Store, recorder: Recorder, handler: ControllerHandler
) -> Plugin:
    # Each process gives its sockets a new name, because the kubelet waits up to two minutes before
    # it retries a socket that did not answer (pkg/kubelet/pluginmanager/reconciler, Kubernetes
    # 1.37).
    unique = str(uuid.uuid4())
    folders = {"plugins": config.plugins, "registry": config.registry}
    environment = NodeEnvironment(api, config.node, config.kubelet, config.cdi, unique, **folders)
    return Plugin(environment, names.DRIVER, handler, store, recorder=recorder)
