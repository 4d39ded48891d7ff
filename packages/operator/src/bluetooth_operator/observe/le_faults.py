"""Detects the faults that a failed LE connection leaves in the kernel and in bluetoothd.

Such a fault can keep a gamepad from connecting again, however often its button is pressed. A device
that merely sleeps causes none of these faults.

After a failed connection, Linux 7.2 is in one of three states, and leaves none of them by itself:

* It has given the attempt up, and does not scan again (hci_conn.c, hci_connect_le_scan_cleanup).
* It keeps an attempt that the radio has ended, and so scans for no device (hci_event.c,
  le_conn_complete_evt).
* It has forgotten a link whose disconnection took too long, without telling bluetoothd, and does
  not wait for that device any more (hci_sync.c, hci_abort_conn_sync).

bluetoothd 5.87 adds a fourth state. If a device refuses its key and connects again before
bluetoothd has learnt of that, the new link can stay open without encryption, and carries no input.
"""

from __future__ import annotations

from collections import Counter
from collections.abc import Callable, Iterable, Mapping, Set

from bluezclient import Address, Device, Reason, State
from bluezclient.kernel import Links

from ..kinds.ledger import BondKey
from ..names import HID_OVER_GATT
from ..world import LeFaults

STALE_AFTER = 1.0  # seconds; bluetoothd learns of each disconnection a moment after the kernel
UNENCRYPTED_AFTER = 15.0  # bluetoothd encrypts a bonded device's link before anything else
STUCK_AFTER = 5.0  # a device that has just advertised answers sooner
# This is longer than any attempt that succeeds. The kernel's attempts take up to 20 s, and
# bluetoothd's take up to 40 s.
STALLED_AFTER = 45.0
# STALLED_AFTER doubles each time that a radio recovers from a stall, at most this often.
MOST_DOUBLINGS = 6
CHECK_EVERY = 1.0


class LeFaultWatch:
    """Finds dead LE connections, and attempts to connect an LE device that last too long.

    A link is stale if bluetoothd shows it although the kernel has lost it, or if it stays
    unencrypted. An attempt is stuck after a few seconds, and its radio counts as stalled if the
    attempt lasts longer than any attempt that succeeds.

    The class compares the state of bluetoothd with the kernel's connections, and remembers since
    when each fault has lasted. `read` returns the kernel's connections on the given radios.
    """

    def __init__(self, read: Callable[[Set[Address]], Mapping[Address, Links]]) -> None:
        self._read = read
        self._lost: Mapping[BondKey, float] = {}
        self._unencrypted: Mapping[BondKey, float] = {}
        self._connecting: Mapping[BondKey, float] = {}
        self._last = LeFaults()
        self._ended_stale_links: Counter[Address] = Counter()  # counted for each radio
        self._ended_stalls: Counter[Address] = Counter()  # counted for each radio
        self._refusing: set[BondKey] = set()
        self._returns: Counter[BondKey] = Counter()

    def stop(self) -> None:
        """Stop watching the kernel's connections on all radios."""
        self._read(frozenset())

    def observe(self, bluez: State, now: float, steady: float) -> LeFaults:
        """Read the kernel's connections, and return the current faults of bonded LE input devices.

        `bluez` is the state of bluetoothd, and `now` is in seconds since the epoch. Durations
        are measured with the monotonic time `steady`. Otherwise a step of the system time, as at a
        Raspberry Pi's first synchronisation, would make a normal attempt look like a stalled one.
        """
        powered = {radio.address for radio in bluez.adapters.values() if radio.powered}
        devices = [
            device
            for device in bluez.devices.values()
            if device.bonded and HID_OVER_GATT in device.uuids
        ]
        links = self._read(powered & {device.adapter_address for device in devices})
        shown = [
            (device, links[device.adapter_address])
            for device in devices
            if device.adapter_address in links
        ]
        lost = (
            device
            for device, kernel in shown
            if device.connected and device.address not in kernel.established
        )
        connecting = (device for device, kernel in shown if device.address in kernel.connecting)
        unencrypted = (device for device, kernel in shown if _is_unencrypted(device, kernel))
        self._lost = _since(lost, self._lost, steady)
        self._unencrypted = _since(unencrypted, self._unencrypted, steady)
        self._connecting = _since(connecting, self._connecting, steady)
        stale_links = _lasting(self._lost, STALE_AFTER, steady)
        stale_links |= _lasting(self._unencrypted, UNENCRYPTED_AFTER, steady)
        waits = {key: steady - since for key, since in self._connecting.items()}
        stalled_radios = frozenset(
            key[0] for key, wait in waits.items() if wait >= self._stall_timeout(key[0])
        )
        self._ended_stale_links.update(radio for radio, _ in self._last.stale_links - stale_links)
        self._ended_stalls.update(self._last.stalled_radios - stalled_radios)
        # The kernel sends no event when it forgets a link, so the links have to be polled. It
        # forgets only the link of a device that does not answer.
        is_unresolved = any(
            device.connected and not device.services_resolved for device, _ in shown
        )
        self._last = LeFaults(
            stale_links=stale_links,
            stuck_connections=frozenset(key for key, wait in waits.items() if wait >= STUCK_AFTER),
            stalled_radios=stalled_radios,
            failures={
                radio: kernel.cancelled + self._ended_stale_links[radio]
                for radio, kernel in links.items()
            },
            next_check_at=now + CHECK_EVERY if is_unresolved or self._lost or waits else None,
            returns_after_refusal=self._count_returns(bluez, devices),
        )
        return self._last

    def _count_returns(self, bluez: State, devices: Iterable[Device]) -> Mapping[BondKey, int]:
        """Update and return how often each device has connected again after refusing its key.

        After a refusal bluetoothd removes the device from the kernel and adds it again, which loses
        its connection parameters (BlueZ 5.87, src/device.c, device_remove_connection).
        """
        for device in devices:
            link = bluez.links.get(device.key)
            if link is not None and link.reason is Reason.AUTHENTICATION_FAILED:
                self._refusing.add(device.key)
            elif device.services_resolved and device.key in self._refusing:
                self._refusing.remove(device.key)
                self._returns[device.key] += 1
        return dict(self._returns)

    def _stall_timeout(self, radio: Address) -> float:
        return STALLED_AFTER * (1 << min(self._ended_stalls[radio], MOST_DOUBLINGS))


def _is_unencrypted(device: Device, links: Links) -> bool:
    """Return whether a device is connected without encryption and without resolved services."""
    is_unused = device.connected and not device.services_resolved
    return is_unused and device.address in links.established - links.encrypted


def _lasting(since: Mapping[BondKey, float], seconds: float, now: float) -> frozenset[BondKey]:
    """Return the devices whose time in `since` is at least `seconds` before `now`."""
    return frozenset(key for key, began in since.items() if began + seconds <= now)


def _since(
    devices: Iterable[Device], known: Mapping[BondKey, float], now: float
) -> Mapping[BondKey, float]:
    """Return since when each device has been in a state: its time in `known`, or else `now`."""
    return {device.key: known.get(device.key, now) for device in devices}
