"""The values in the samples of every release: one radio, one gamepad, one claim.

The keys are made up. Add values for new formats, and never change one: the samples of earlier
releases cannot be written again.
"""

from __future__ import annotations

from bluezclient import Adapter, Address, Availability, Device, Prompt, PromptKind, State
from draplugin import ClaimRef
from uinputrelay import AbsInfo, Snapshot

NOW = 1_790_000_000.0  # 2026-09-21T14:13:20Z
CREATED = "2026-09-21T14:13:00Z"
NODE = "den"
NAMESPACE = "bluetooth-system"
NODE_REFERENCE = {"apiVersion": "v1", "kind": "Node", "name": NODE, "uid": "node-uid"}
RADIO, PAD, KEYBOARD = (Address(f"02:00:00:00:00:0{digit}") for digit in (1, 2, 3))
SECOND_RADIO = Address("02:00:00:00:00:0A")
CLAIM = ClaimRef("games", "pad", "11111111-1111-4111-8111-111111111111")
ENDING_CLAIM = ClaimRef("games", "ending", "22222222-2222-4222-8222-222222222222")
PARAMETERS = {"inputs": ["joystick"], "axes": {"ABS_X": {"fuzz": 4, "flat": 8}}}
OPTIONS = {
    "discovery": ["udev", "names", "joydev"],
    "feedback": ["rumble"],
    "lights": {"player": 2, "color": "#ff0040"},
}
GUEST = "Zoë"
INVITATION_CODE = "code-in-the-link"
SESSION_COOKIE = "value-of-the-cookie"
PASSKEY = Prompt(PromptKind.SHOW_PASSKEY, KEYBOARD, "012345")

GAMEPAD = Snapshot(
    *("Sofa Pad é", 5, 0x1209, 0x0001, 0x8100),
    types={0: (0, 1, 3), 1: (304, 305, 307, 308), 3: (0, 1)},
    absinfo={0: AbsInfo(128, 0, 255, 1, 15, 0), 1: AbsInfo(127, 0, 255, 1, 15, 0)},
)
FILES = {
    "info": b"[General]\nName=Sofa Pad\nClass=0x002508\nSupportedTechnologies=BR/EDR;\nTrusted=true\n"
    b"\n[LinkKey]\nKey=000102030405060708090A0B0C0D0E0F\nType=4\nPINLength=0\n",
    "cache": b"[General]\nName=Sofa Pad\n\n[ServiceRecords]\n0x00010000=35060900000A0001\n",
}
IDENTITY_KEY = bytes(range(16, 32))
IDENTITY_FILE = b"[General]\nIdentityResolvingKey=101112131415161718191a1b1c1d1e1f\n"
KEY_FILE = "# The first key encrypts.\nnew " + "B" * 42 + "A=\nold " + "C" * 42 + "A=\n"

_RADIO = Adapter(path="/org/bluez/hci0", address=RADIO, powered=True)
# This gamepad sets all service bits and lists all profiles, so that its device in the ResourceSlice
# carries every attribute.
_PAD = Device(
    path=f"{_RADIO.path}/pad",
    adapter=_RADIO.path,
    adapter_address=RADIO,
    address=PAD,
    name="Sofa Pad",
    alias="Sofa Pad",
    class_of_device=0xFF2508,
    appearance=0x03C4,
    icon="input-gaming",
    modalias="usb:v1209p0001d8100",
    uuids=frozenset(
        f"0000{profile:04x}-0000-1000-8000-00805f9b34fb" for profile in range(0x1100, 0x1900)
    ),
    paired=True,
    bonded=True,
    trusted=True,
    connected=True,
)
BLUEZ = State(
    availability=Availability.AVAILABLE, adapters={_RADIO.path: _RADIO}, devices={_PAD.path: _PAD}
)


def api_objects() -> dict[str, dict[str, object]]:
    """Return an object of each CRD by kind, as it is before the operator writes its status."""
    common = {"uid": "u", "generation": 1, "creationTimestamp": CREATED}
    label = {"bluetooth.liken.sh/adapter": RADIO.dashes}
    request = {"adapter": RADIO.dashes, "device": KEYBOARD.colons, "windowSeconds": 300}
    parts: dict[str, tuple[dict[str, object], object]] = {
        "Adapter": ({"name": RADIO.dashes}, {"alias": "Den"}),
        "Peripheral": (
            {"name": PAD.dashes, "labels": label},
            {"alias": "Sofa Pad", "trusted": True},
        ),
        "PairingRequest": ({"name": "keyboard", "namespace": CLAIM.namespace}, request),
    }
    return {
        kind: {
            "apiVersion": "bluetooth.liken.sh/v1alpha1",
            "kind": kind,
            "metadata": {**common, **metadata},
            "spec": spec,
        }
        for kind, (metadata, spec) in parts.items()
    }
