"""Create, keep and destroy the filtered hidraw devices, as the desired state says.

A device belongs to one user. It is destroyed when its reservation ends, and the gamepad is reset.
No device is created while a reserved number is free, as it is after all relay processes have died.
A real device that appeared during the creation could get that number (see ``_hidraw.device``).
"""

from __future__ import annotations

import json
import logging
import os
import time
from collections.abc import Callable, Mapping
from contextlib import closing, suppress
from dataclasses import asdict, dataclass, replace
from functools import partial

from .. import _checks as checks
from .. import _formats
from .._feedback.leds import folder_of, repaint
from .._handover.memory_file import memory_file
from .._handover.store import DescriptorStore
from .._hidraw import device
from .._hidraw.gamepad import Gamepad
from .._hidraw.kernellog import KernelLog
from .._hidraw.mirror import HidrawMirror
from .._hidraw.report_filter import MODELS, has_hidraw
from .._model import INPUT_MAJOR, DesiredState, HidrawState, MirrorId
from .eventloop import IMMEDIATELY, EventLoop
from .node import MirroredNode

_log = logging.getLogger("uinputrelay")

# The prefixes of the names under which the descriptors are stored. They are a part of the
# handover's format.
_DEVICE = "mirror hidraw/"
_MEMORY = "effects of hidraw/"
_GAMEPAD = "reader of hidraw/"
_FLOODED = "a program has flooded the kernel's log through its hidraw device, which was removed"


@dataclass
class _Served:
    fd: int
    memory: int
    state: HidrawState
    mirror: HidrawMirror


class HidrawDevices:
    """The filtered hidraw devices of an engine, by the address of their gamepad.

    ``nodes`` is the engine's own mapping, not a copy. ``call_soon`` runs a function in the engine's
    thread. The devices of an earlier relay are taken from ``store``.
    """

    def __init__(
        self,
        prefix: str,
        nodes: Mapping[MirrorId, MirroredNode],
        store: DescriptorStore,
        loop: EventLoop,
        call_soon: Callable[[Callable[[], None]], None],
    ) -> None:
        self._prefix = prefix
        self._nodes = nodes
        self._store = store
        self._loop = loop
        self._call_soon = call_soon
        self._kernel_log = KernelLog(store, time.monotonic)
        self._served: dict[str, _Served] = {}
        # The gamepads on which a program may have left effects.
        self._used: set[str] = set()
        # Each reserved number without a device, as an address and a minor.
        self._lost: set[tuple[str, int]] = set()
        # A descriptor of each device that was removed for a flood. As long as it is open, the
        # kernel gives the number to no other device (drivers/hid/hidraw.c, drop_ref).
        self._withdrawn: dict[tuple[str, int], int] = {}
        self._errors: dict[str, str] = {}
        for name, kept in store.take_all(_DEVICE):
            self._continue(name.removeprefix(_DEVICE), kept.fd, kept.record)

    def state(self, address: str) -> HidrawState | None:
        """Return the state of a gamepad's device, or None if it neither exists nor has failed."""
        if address in self._served:
            return self._served[address].state
        return HidrawState(error=self._errors[address]) if address in self._errors else None

    def update(self, desired: DesiredState) -> bool:
        """Make the devices match the desired state. Return False if that has to be tried again."""
        gamepads = self._gamepads()
        wanted = {item.address for item in desired.peripherals if item.hidraw} & gamepads.keys()
        reserved = {
            (number.address, number.minor)
            for number in desired.reserved
            if number.major != INPUT_MAJOR
        }
        for address, served in list(self._served.items()):
            is_reserved = (address, served.state.minor) in reserved
            if not is_reserved and (served.state.reserved or address not in wanted):
                self._destroy(address)
            else:
                served.state = replace(served.state, reserved=is_reserved)
        for number in self._withdrawn.keys() - reserved:
            os.close(self._withdrawn.pop(number))
        lost = reserved - {(address, item.state.minor) for address, item in self._served.items()}
        # An earlier relay may have left effects on the gamepad of a lost device.
        self._used |= {address for address, _ in lost - self._lost}
        self._lost = lost
        for address in self._used - self._served.keys():
            self._reset(gamepads.get(address))
        self._errors = {address: _FLOODED for address, _ in self._withdrawn}
        for address in sorted(wanted - self._served.keys() - self._errors.keys()):
            if error := self._create(address, gamepads[address], lost - self._withdrawn.keys()):
                self._errors[address] = error
        self._used = set(self._served)
        for address, served in self._served.items():
            node = gamepads.get(address)
            # A device that is only reserved keeps its number, but gets no reports.
            hid = node.input_node.hid if node and node.input_node and address in wanted else None
            served.mirror.follow(hid, node.snapshot.features if node else {})
        return bool(lost) or not self._errors

    def close(self) -> None:
        """Close all devices. They continue to exist if the relay's parent process has them."""
        for served in self._served.values():
            served.mirror.stop()
            os.close(served.fd)
            os.close(served.memory)
        self._served.clear()
        for fd in self._withdrawn.values():
            os.close(fd)
        if self._kernel_log.fd is not None:
            os.close(self._kernel_log.fd)

    def _gamepads(self) -> dict[str, MirroredNode]:
        """Return the main node of each gamepad that can have a device; a connected one is best."""
        nodes = sorted(self._nodes.values(), key=lambda node: node.input_node is not None)
        return {node.address: node for node in nodes if has_hidraw(node.snapshot)}

    def _create(self, address: str, node: MirroredNode, lost: set[tuple[str, int]]) -> str:
        """Create and serve the device of a gamepad. Return why that has failed, or ""."""
        if lost:
            owner, minor = min(lost)
            return f"/dev/hidraw{minor} of {owner} is lost, and its container has to end first"
        if self._kernel_log.fd is None:
            return "the relay cannot read /dev/kmsg, so it could not notice a flood of the log"
        try:
            fd, state = device.create(self._prefix, address, node.snapshot)
        except OSError as error:
            return f"cannot create the hidraw device: {error}"
        record = {**asdict(state), "product": node.snapshot.product, **_formats.MARKER}
        self._store.keep(f"{_DEVICE}{address}", fd, json.dumps(record).encode())
        self._serve(address, fd, state, node.snapshot.product)
        _log.info("%s: %s is its filtered hidraw device", address, state.path)
        return ""

    def _continue(self, address: str, fd: int, record: bytes) -> None:
        try:
            members = _formats.members(json.loads(record), "hidraw")
            state = checks.convert(members, HidrawState, "hidraw")
            product = checks.integer(members.get("product"), "hidraw.product", *checks.UINT16)
            if memory := self._store.inherited.get(f"{_MEMORY}{address}"):
                _formats.members(json.loads(memory.record), "effects")
            self._serve(address, fd, state, product)
            self._used.add(address)
        except (ValueError, KeyError) as error:
            _log.warning("%s: cannot continue with the hidraw device: %s", address, error)
            self._forget(address)
            device.destroy(fd)
            os.close(fd)

    def _serve(self, address: str, fd: int, state: HidrawState, product: int) -> None:
        model = MODELS[product]
        kept = self._store.take(f"{_MEMORY}{address}")
        memory = memory_file("hidraw") if kept is None else kept.fd
        self._store.keep(f"{_MEMORY}{address}", memory, json.dumps(_formats.MARKER).encode())

        def on_features(features: Mapping[int, bytes]) -> None:
            self._call_soon(partial(self._keep_features, address, features))

        def on_gamepad(gamepad: int | None) -> None:
            # Closing the last descriptor waits for the requests of programs. A killed relay would
            # wait for requests that only the next relay can answer, and so delay that relay.
            if gamepad is None:
                self._store.forget(f"{_GAMEPAD}{address}")
            else:
                self._store.keep(f"{_GAMEPAD}{address}", gamepad)

        if not self._served and self._kernel_log.fd is not None:
            os.lseek(self._kernel_log.fd, 0, os.SEEK_END)
            self._loop.watch(self._kernel_log.fd, self._check_log)
        mirror = HidrawMirror(
            fd, memory, model, address, on_features=on_features, on_gamepad=on_gamepad
        )
        self._served[address] = _Served(fd, memory, state, mirror)

    def _keep_features(self, address: str, features: Mapping[int, bytes]) -> None:
        """Add the feature reports to the gamepad's snapshot, which the client stores."""
        if node := self._gamepads().get(address):
            node.snapshot = replace(node.snapshot, features={**node.snapshot.features, **features})
            self._loop.schedule(IMMEDIATELY)

    def _check_log(self) -> None:
        addresses = {served.state.device: address for address, served in self._served.items()}
        if flooding := self._kernel_log.flooding(addresses):
            address = addresses[flooding]
            state = self._served[address].state
            with suppress(OSError):
                self._withdrawn[address, state.minor] = os.open(state.path, os.O_RDONLY)
            self._destroy(address)
            _log.warning("%s: %s", address, _FLOODED)
            self._errors[address] = _FLOODED
            self._loop.schedule(IMMEDIATELY)

    def _destroy(self, address: str) -> None:
        served = self._served.pop(address)
        served.mirror.stop(before=partial(device.destroy, served.fd))
        os.close(served.fd)
        os.close(served.memory)
        self._forget(address)
        if not self._served and self._kernel_log.fd is not None:
            self._loop.unwatch(self._kernel_log.fd)

    def _forget(self, address: str) -> None:
        for prefix in (_DEVICE, _MEMORY):
            self._store.forget(f"{prefix}{address}")

    def _reset(self, node: MirroredNode | None) -> None:
        """Remove what a program has set on a gamepad. A sleeping gamepad has forgotten it."""
        if node is None or node.input_node is None or node.input_node.hid is None:
            return
        model = MODELS[node.snapshot.product]
        with suppress(OSError), closing(Gamepad(model, node.input_node.hid)) as gamepad:
            gamepad.set_effects(model.off)
            repaint(folder_of(node.input_node))
