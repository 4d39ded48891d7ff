"""A fake bluetoothd for tests, with simulated devices and faults.

`FakeBluez` runs on a `LoopbackBroker`, an in-process message bus that works with a fake clock, or
on a private dbus-daemon (`private_bus`), which uses real sockets and messages. When `bluezclient`
is installed, pytest has the fixtures of `bluezclient.testing._plugin`: `broker`, `fake_bluez` and
`private_bus_address`.
"""

from bluezclient.testing._fakebluez import FakeBluez, Peer
from bluezclient.testing._fakeobjects import Call
from bluezclient.testing._loopback import LoopbackBroker
from bluezclient.testing._privatebus import private_bus

__all__ = ["Call", "FakeBluez", "LoopbackBroker", "Peer", "private_bus"]
