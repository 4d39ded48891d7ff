"""The D-Bus calls that a pod with a claim on a media bus may and may not make, for dbus-send.

A refused call gets the error AccessDenied and does not reach bluetoothd.
"""

from __future__ import annotations

from collections.abc import Sequence

BLUEZ = "org.bluez"
BUS = "org.freedesktop.DBus"
ADAPTER = "/org/bluez/hci0"
DEVICE = "/org/bluez/hci0/dev_A0_AB_51_33_B7_12"
TRANSPORT = f"{DEVICE}/fd0"
ENDPOINT = f"{DEVICE}/sep1"
_PROPERTIES = "org.freedesktop.DBus.Properties"
_SOUND = "string:0000110b-0000-1000-8000-00805f9b34fb"

# Destination, object, method, arguments.
Call = tuple[str, str, str, Sequence[str]]

ALLOWED: tuple[Call, ...] = (
    (BLUEZ, "/", "org.freedesktop.DBus.ObjectManager.GetManagedObjects", ()),
    (BLUEZ, DEVICE, "org.freedesktop.DBus.Introspectable.Introspect", ()),
    (BLUEZ, DEVICE, f"{_PROPERTIES}.Get", ("string:org.bluez.Device1", "string:Connected")),
    (BLUEZ, DEVICE, f"{_PROPERTIES}.GetAll", ("string:org.bluez.Device1",)),
    (BLUEZ, ADAPTER, "org.bluez.Media1.RegisterApplication", ("objpath:/",)),
    (BLUEZ, ADAPTER, "org.bluez.Media1.RegisterEndpoint", ("objpath:/endpoint",)),
    (BLUEZ, ADAPTER, "org.bluez.Media1.RegisterPlayer", ("objpath:/player",)),
    (BLUEZ, ENDPOINT, "org.bluez.MediaEndpoint1.SetConfiguration", ("objpath:/endpoint",)),
    (BLUEZ, TRANSPORT, "org.bluez.MediaTransport1.Acquire", ()),
    (BLUEZ, TRANSPORT, "org.bluez.MediaTransport1.Release", ()),
    (BLUEZ, DEVICE, "org.bluez.Device1.Connect", ()),
    (BLUEZ, DEVICE, "org.bluez.Device1.ConnectProfile", (_SOUND,)),
)  # fmt: skip

REFUSED: tuple[Call, ...] = (
    (BLUEZ, DEVICE, "org.bluez.Device1.Pair", ()),
    (BLUEZ, DEVICE, "org.bluez.Device1.CancelPairing", ()),
    (BLUEZ, DEVICE, "org.bluez.Device1.Disconnect", ()),
    (BLUEZ, DEVICE, "org.bluez.Device1.DisconnectProfile", (_SOUND,)),
    (BLUEZ, ADAPTER, "org.bluez.Adapter1.RemoveDevice", (f"objpath:{DEVICE}",)),
    (BLUEZ, ADAPTER, "org.bluez.Adapter1.StartDiscovery", ()),
    (BLUEZ, ADAPTER, "org.bluez.Adapter1.ConnectDevice", ()),
    (BLUEZ, DEVICE, f"{_PROPERTIES}.Set", ("string:org.bluez.Device1", "string:Trusted", "variant:boolean:true")),
    (BLUEZ, ADAPTER, f"{_PROPERTIES}.Set", ("string:org.bluez.Adapter1", "string:Powered", "variant:boolean:false")),
    (BLUEZ, TRANSPORT, f"{_PROPERTIES}.Set", ("string:org.bluez.MediaTransport1", "string:Volume", "variant:uint16:127")),
    (BLUEZ, "/org/bluez", "org.bluez.AgentManager1.RegisterAgent", ("objpath:/agent", "string:NoInputNoOutput")),
    (BLUEZ, "/org/bluez", "org.bluez.AgentManager1.RequestDefaultAgent", ("objpath:/agent",)),
    (BLUEZ, "/org/bluez", "org.bluez.ProfileManager1.RegisterProfile", ("objpath:/profile",)),
    (BLUEZ, ADAPTER, "org.bluez.GattManager1.RegisterApplication", ("objpath:/",)),
    (BLUEZ, ADAPTER, "org.bluez.LEAdvertisingManager1.RegisterAdvertisement", ("objpath:/",)),
    (BLUEZ, ADAPTER, "org.bluez.AdminPolicySet1.SetServiceAllowList", ("array:string:",)),
    (BUS, "/org/freedesktop/DBus", f"{BUS}.RequestName", ("string:org.bluez", "uint32:7")),
    (BUS, "/org/freedesktop/DBus", f"{BUS}.Monitoring.BecomeMonitor", ("array:string:", "uint32:0")),
    (BUS, "/org/freedesktop/DBus", f"{BUS}.UpdateActivationEnvironment", ("dict:string:string:A,B",)),
)  # fmt: skip


def name(call: Call) -> str:
    """Return the name of a call for test reports."""
    _destination, _path, method, arguments = call
    interface, _, member = method.rpartition(".")
    what = arguments[1].removeprefix("string:") if member == "Set" else ""
    return " ".join(filter(None, (f"{interface.rpartition('.')[2]}.{member}", what)))
