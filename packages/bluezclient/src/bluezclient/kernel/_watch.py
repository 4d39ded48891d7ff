"""Watches the kernel's radios for faults that bluetoothd does not show."""

from __future__ import annotations

import asyncio
import logging
import socket
from collections import Counter
from collections.abc import Callable, Mapping
from contextlib import suppress
from dataclasses import dataclass, field

from bluezclient import _hci
from bluezclient._address import Address
from bluezclient._model import State
from bluezclient.kernel import _links, _radios
from bluezclient.kernel._liveness import ANSWER_WITHIN, Liveness, Signs, next_liveness
from bluezclient.kernel._probe import Probe
from bluezclient.kernel._radios import CountedRadio, KernelRadio

_log = logging.getLogger("bluezclient")

CHECK_EVERY = ANSWER_WITHIN
_SHOWN_WITHIN = 5.0  # seconds in which bluetoothd shows a radio that the kernel has set up


@dataclass(frozen=True, slots=True, kw_only=True)
class RadioFaults:
    """The faults and limits of radios that the kernel shows and bluetoothd does not.

    `RadioWatch` finds them.

    * `unresponsive`: the radios that have stopped answering commands.
    * `to_reset`: the unresponsive radios whose reset is due. This package does not reset them.
    * `hangs`: how often each radio has stopped answering since the watch started.
    * `without_le`: the radios that support only Bluetooth Classic.
    * `not_set_up`: the radios that the kernel could not initialise.
    """

    unresponsive: frozenset[Address] = frozenset()
    to_reset: frozenset[Address] = frozenset()
    hangs: Mapping[Address, int] = field(default_factory=dict)
    without_le: frozenset[Address] = frozenset()
    not_set_up: tuple[KernelRadio, ...] = ()


class RadioWatch:
    """Finds the radios that have stopped answering, lack LE, or could not be initialised.

    It sends a harmless command to a radio that has given no sign of life for a while. `bluez`
    returns the current state of bluetoothd; only the radios that it shows and that `probe_only` has
    named are probed. `changed` is called when the result of `faults` has changed.

    `delivered` returns for each radio a number that rises whenever your program receives data from
    one of its devices. A radio is neither probed nor reported while that number rises.
    """

    def __init__(
        self,
        bluez: Callable[[], State],
        changed: Callable[[], None],
        delivered: Callable[[], Mapping[Address, int]] = dict,
    ) -> None:
        self._delivered = delivered
        self._last_delivered: Mapping[Address, int] = {}
        # The indexes of the radios that looked as if their set-up had failed, and since when.
        self._failed_since: dict[int, float] = {}
        self._bluez = bluez
        self._changed = changed
        self._socket: socket.socket | None = None
        self._allowed: frozenset[Address] = frozenset()
        self._states: dict[int, Liveness] = {}
        self._probes: dict[int, Probe] = {}
        self._hangs: Counter[Address] = Counter()
        self._faults = RadioFaults()

    def probe_only(self, radios: frozenset[Address]) -> None:
        """Set the radios that may be probed. No radio is probed before the first call."""
        self._allowed = radios

    def faults(self) -> RadioFaults:
        """Return which radios have stopped answering, lack LE, or could not be initialised.

        If a radio is unresponsive, the radios are checked again first, so that no reset is decided
        from an outdated observation.
        """
        if self._faults.unresponsive:
            self._look()
        return self._faults

    async def run(self) -> None:
        """Check the radios every `CHECK_EVERY` seconds until cancelled."""
        try:
            while True:
                before = self._faults
                self._look()
                if self._faults != before:
                    self._changed()
                await asyncio.sleep(CHECK_EVERY)
        finally:
            self._close()

    def _look(self) -> None:
        """Read the kernel's radios, send the test commands that are due, and update the faults."""
        radios = self._read()
        bluez = self._bluez()
        known = {
            (radio.path.rpartition("/")[2], radio.address) for radio in bluez.adapters.values()
        }
        shown = [radio for radio in radios if (radio.name, radio.address) in known]
        used = [radio for radio in shown if radio.address in self._allowed]
        delivering = self._delivering_radios()
        now = asyncio.get_running_loop().time()
        self._states = {
            radio.index: self._update_liveness(radio, bluez, now, radio.address in delivering)
            for radio in used
        }
        for index in self._probes.keys() - self._states.keys():
            self._probes.pop(index).close()
        states = {state.radio.address or Address.ZERO: state for state in self._states.values()}
        unresponsive = frozenset(key for key, state in states.items() if state.is_unresponsive)
        self._hangs.update(unresponsive - self._faults.unresponsive)
        self._faults = RadioFaults(
            unresponsive=unresponsive,
            to_reset=frozenset(key for key, state in states.items() if state.needs_reset),
            hangs=dict(self._hangs),
            without_le=frozenset(
                radio.address for radio in shown if radio.address and _lacks_le(radio)
            ),
            not_set_up=self._not_set_up(radios, bluez, now),
        )

    def _delivering_radios(self) -> set[Address]:
        """Return the radios whose devices have delivered data since the previous call."""
        before = self._last_delivered
        self._last_delivered = counts = dict(self._delivered())
        return {radio for radio, count in counts.items() if count > before.get(radio, count)}

    def _not_set_up(
        self, radios: list[CountedRadio], bluez: State, now: float
    ) -> tuple[KernelRadio, ...]:
        """Return the radios whose set-up has failed, except those that may have only just come."""
        failed = [radio for radio in radios if radio.has_failed_set_up(bluez)]
        self._failed_since = {
            radio.index: self._failed_since.get(radio.index, now) for radio in failed
        }
        return tuple(
            radio.without_counters()
            for radio in failed
            if not radio.has_answered or now >= self._failed_since[radio.index] + _SHOWN_WITHIN
        )

    def _read(self) -> list[CountedRadio]:
        try:
            # The socket stays open, because each new socket adds a line to a user's btmon trace.
            self._socket = self._socket or _hci.open_socket()
            return _radios.read_radios(self._socket)
        except OSError as error:
            _radios.warn_of_blindness(error)
            return []

    def _update_liveness(
        self, radio: CountedRadio, bluez: State, now: float, has_delivered: bool
    ) -> Liveness:
        """Return the new record of whether a radio answers, and send it a test command if due."""
        fresh = Liveness(radio=radio, silent_since=now, radio_then=radio)
        before = self._states.get(radio.index, fresh)
        devices = bluez.devices_of(radio.address or Address.ZERO)
        probe = self._probes.get(radio.index)
        try:
            signs = Signs(
                is_answered=probe is not None and probe.is_answered(),
                has_delivered=has_delivered,
                has_devices=any(device.connected for device in devices),
                is_connecting=bool(
                    self._socket and _links.is_connecting(self._socket, radio.index)
                ),
            )
            state = next_liveness(before, radio, now, signs)
            if state.probed_at not in (None, before.probed_at):
                self._probes[radio.index] = probe = probe or Probe(radio.index)
                probe.send()
        except OSError as error:
            # A probe that was not sent proves nothing about the radio.
            _log.debug("radio %s cannot be probed: %s", radio.name, error)
            state = fresh
        if state.probed_at is None:
            # While the socket is open, the kernel copies each packet of the radio for it.
            with suppress(KeyError):
                self._probes.pop(radio.index).close()
        return state

    def _close(self) -> None:
        while self._probes:
            self._probes.popitem()[1].close()
        if self._socket is not None:
            self._socket.close()
        self._socket = None
        self._states = {}
        self._faults = RadioFaults()


def _lacks_le(radio: CountedRadio) -> bool:
    return radio.has_answered and not radio.supports_le
