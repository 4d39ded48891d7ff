"""Determines the kind of a device from its class of device, appearance and service UUIDs.

Source: Bluetooth SIG Assigned Numbers, sections 2.6 (appearance), 2.8 (class of device) and 3.3,
3.4 (service and profile UUIDs). Device names and icons are not used.
"""

from __future__ import annotations

from collections.abc import Iterable
from dataclasses import dataclass

from bluezclient._model import Device

__all__ = [
    "INPUT_KINDS",
    "ClassOfDevice",
    "appearance",
    "class_of_device",
    "icon",
    "is_input_device",
    "kind",
    "profile_flags",
    "sleeps_when_idle",
]


@dataclass(frozen=True, slots=True)
class ClassOfDevice:
    """A decoded class of device; `major` and `minor` are None for unassigned numbers.

    `services` can contain: positioning, networking, rendering, capturing,
    objectTransfer, audio, telephony, information, leAudio, limitedDiscoverable.
    """

    value: int
    major: str | None
    minor: str | None
    services: frozenset[str]


_SERVICES = {
    13: "limitedDiscoverable",
    14: "leAudio",
    16: "positioning",
    17: "networking",
    18: "rendering",
    19: "capturing",
    20: "objectTransfer",
    21: "audio",
    22: "telephony",
    23: "information",
}

_MAJORS = {
    0x00: "miscellaneous",
    0x01: "computer",
    0x02: "phone",
    0x03: "lan-access-point",
    0x04: "audio-video",
    0x05: "peripheral",
    0x06: "imaging",
    0x07: "wearable",
    0x08: "toy",
    0x09: "health",
    0x1F: "uncategorized",
}

_MINORS: dict[int, dict[int, str]] = {
    0x01: {
        1: "desktop",
        2: "server",
        3: "laptop",
        4: "handheld",
        5: "palm",
        6: "wearable",
        7: "tablet",
    },
    0x02: {1: "cellular", 2: "cordless", 3: "smartphone", 4: "wired-modem", 5: "isdn"},
    0x04: {
        0x01: "wearable-headset",
        0x02: "hands-free",
        0x04: "microphone",
        0x05: "loudspeaker",
        0x06: "headphones",
        0x07: "portable-audio",
        0x08: "car-audio",
        0x09: "set-top-box",
        0x0A: "hifi-audio",
        0x0E: "video-monitor",
        0x0F: "video-display-loudspeaker",
        0x12: "gaming",
    },
    0x07: {1: "wristwatch", 2: "pager", 3: "jacket", 4: "helmet", 5: "glasses"},
    0x08: {1: "robot", 2: "vehicle", 3: "doll", 4: "controller", 5: "game"},
    0x09: {
        1: "blood-pressure",
        2: "thermometer",
        3: "weighing-scale",
        4: "glucose",
        5: "pulse-oximeter",
        6: "heart-rate",
        7: "health-data-display",
    },
}

# Peripheral: bits 2-5 are the kind of device, bits 6-7 say if it is a keyboard, a pointing device
# or both.
_PERIPHERAL_KINDS = {
    1: "joystick",
    2: "gamepad",
    3: "remote-control",
    4: "sensing-device",
    5: "digitizer-tablet",
    6: "card-reader",
    7: "digital-pen",
}
_PERIPHERAL_INPUT = {0b01: "keyboard", 0b10: "pointing-device", 0b11: "keyboard-pointing"}


def class_of_device(value: int) -> ClassOfDevice:
    """Decode a 24-bit class of device, such as `Device.class_of_device`; ignores higher bits.

    The meaning of `minor` depends on `major`. For a peripheral, it is the kind, such as gamepad, or
    if no kind is set, keyboard, pointing-device or keyboard-pointing.
    """
    value &= 0xFFFFFF
    major = value >> 8 & 0x1F
    return ClassOfDevice(
        value=value,
        major=_MAJORS.get(major),
        minor=_minor(major, value),
        services=frozenset(word for bit, word in _SERVICES.items() if value >> bit & 1),
    )


def _minor(major: int, value: int) -> str | None:
    minor = value >> 2 & 0x3F
    if major == 0x05:
        kind_number = minor & 0xF
        return (
            _PERIPHERAL_KINDS.get(kind_number) if kind_number else _PERIPHERAL_INPUT.get(minor >> 4)
        )
    return _MINORS.get(major, {}).get(minor)


_APPEARANCES = {
    0x0040: "phone",
    0x0080: "computer",
    0x00C0: "watch",
    0x0180: "remote-control",
    0x0280: "media-player",
    0x03C0: "hid",
    0x03C1: "keyboard",
    0x03C2: "mouse",
    0x03C3: "joystick",
    0x03C4: "gamepad",
    0x03C5: "digitizer-tablet",
    0x03C6: "card-reader",
    0x03C7: "digital-pen",
    0x03C8: "barcode-scanner",
    0x03C9: "touchpad",
    0x03CA: "presentation-remote",
    0x0A80: "gaming",
    0x0A81: "game-console",
    0x0A82: "handheld-console",
}


def appearance(value: int) -> str | None:
    """Return the word for an LE appearance, or else for its category, or None if unknown."""
    return _APPEARANCES.get(value) or _APPEARANCES.get(value & ~0x3F)


# The icons of bluetoothd (BlueZ 5.87, src/dbus-common.c: class_to_icon, gap_appearance_to_icon), by
# major class, by major and minor class, and by appearance or its category.
_MAJOR_ICONS = {
    "computer": "computer",
    "phone": "phone",
    "lan-access-point": "network-wireless",
    "audio-video": "audio-card",
}
_MINOR_ICONS = {
    ("phone", "wired-modem"): "modem",
    ("audio-video", "wearable-headset"): "audio-headset",
    ("audio-video", "hands-free"): "audio-headset",
    ("audio-video", "headphones"): "audio-headphones",
    ("peripheral", "joystick"): "input-gaming",
    ("peripheral", "gamepad"): "input-gaming",
    ("peripheral", "keyboard"): "input-keyboard",
    ("peripheral", "pointing-device"): "input-mouse",
}
_APPEARANCE_ICONS = {
    0x0040: "phone",
    0x0080: "computer",
    0x00C0: "watch",
    0x0180: "remote-control",
    0x0280: "multimedia-player",
    0x03C1: "input-keyboard",
    0x03C2: "input-mouse",
    0x03C3: "input-gaming",
    0x03C4: "input-gaming",
    0x03C5: "input-tablet",
    0x03C8: "scanner",
}


def icon(class_word: int | None, appearance_value: int | None) -> str | None:
    """Return the name of the icon that bluetoothd assigns to a device, or None."""
    decoded = class_of_device(class_word or 0)
    by_class = _MINOR_ICONS.get((decoded.major or "", decoded.minor or ""))
    value = appearance_value or 0
    category = _APPEARANCE_ICONS.get(value & ~0x3F) if value >> 6 != 0x0F else None
    return (
        by_class
        or _MAJOR_ICONS.get(decoded.major or "")
        or _APPEARANCE_ICONS.get(value)
        or category
    )


_BASE = "-0000-1000-8000-00805f9b34fb"
_FLAGS = {
    "110b": "audioSink",
    "110a": "audioSource",
    "110c": "avrcpTarget",
    "110f": "avrcpController",
    "111e": "handsfree",
    "1108": "headset",
    "1124": "input",
    "1812": "input",
    "180f": "battery",
    "1101": "serialPort",
}


def profile_flags(uuids: Iterable[str]) -> frozenset[str]:
    """Return the profiles of service UUIDs; ignores unknown UUIDs and upper or lower case.

    Profiles: audioSink, audioSource, avrcpTarget, avrcpController, handsfree, headset, input,
    battery, serialPort. Controllers and targets of AVRCP both advertise 0x110E ("A/V Remote
    Control"), so it is ignored.
    """
    shorts = {
        uuid[4:8] for uuid in map(str.lower, uuids) if uuid.startswith("0000") and uuid[8:] == _BASE
    }
    return frozenset(_FLAGS[short] for short in shorts if short in _FLAGS)


def is_input_device(
    class_word: int | None, appearance_value: int | None, uuids: Iterable[str] = ()
) -> bool:
    """Return whether a device is a gamepad, remote control, keyboard, mouse or other HID device.

    It is enough if one of the class of device, the appearance and the service UUIDs says so.
    """
    peripheral = class_word is not None and class_of_device(class_word).major == "peripheral"
    hid = appearance_value == 0x0180 or 0x03C0 <= (appearance_value or 0) <= 0x03CA
    return peripheral or hid or "input" in profile_flags(uuids)


_HIDP = "00001124-0000-1000-8000-00805f9b34fb"
_AUDIO = frozenset(
    f"0000{short}-0000-1000-8000-00805f9b34fb" for short in ("110b", "110a", "111e", "1108")
)


def sleeps_when_idle(device: Device) -> bool:
    """Return whether the device disconnects to save power and later reconnects by itself.

    True for input devices, except for those with an audio profile. HIDP, the profile of BR/EDR
    input devices, counts only if `reconnect_mode` says that the device reconnects by itself.
    """
    if device.uuids & _AUDIO:
        return False
    reconnects = device.reconnect_mode in ("device", "any")
    uuids = device.uuids if reconnects else device.uuids - {_HIDP}
    return is_input_device(device.class_of_device, device.appearance, uuids)


# The results of `kind` for input devices.
INPUT_KINDS = frozenset(
    {"peripheral", "input", *_PERIPHERAL_KINDS.values(), *_PERIPHERAL_INPUT.values()}
    | {word for value, word in _APPEARANCES.items() if is_input_device(None, value)}
)


def kind(class_word: int | None, appearance_value: int | None, uuids: Iterable[str] = ()) -> str:
    """Return a word to display to the user, such as gamepad, keyboard or headset; "" if unknown.

    Uses the first that is known: the class of device, which is the most specific for BR/EDR, the
    appearance, or the services.
    """
    decoded = class_of_device(class_word) if class_word else None
    name = decoded and (decoded.minor or decoded.major)
    if name and name not in ("miscellaneous", "uncategorized"):
        return name
    if appearance_value and (word := appearance(appearance_value)):
        return word
    flags = profile_flags(uuids)
    return next((word for word in ("input", "audioSink", "headset") if word in flags), "")
