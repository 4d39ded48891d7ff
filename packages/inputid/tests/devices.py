"""Capabilities of real devices and the classes that udev gives them.

Codes are hexadecimal, as in linux/input-event-codes.h; ``a-b`` is an inclusive range. A device has
the event type of each of its codes, and the additional ones in ``types`` (14 is EV_REP). ``x`` and
``y`` are minimum, maximum and resolution. Sources are published outputs of evtest, evemu and
/proc/bus/input/devices: whot/evemu-devices, the device list of SDL's testevdev, and the bug reports
that the names of devices mention.
"""

from __future__ import annotations

from dataclasses import dataclass

from inputid import Capabilities
from inputid import _bitmap as bitmap

BITMAPS = ("key", "rel", "abs", "msc", "sw", "led", "snd")


def bits(codes: str) -> int:
    """Return the bitmap of codes that are written as ``"130-131 133"``."""
    value = 0
    for word in codes.split():
        first, _, last = word.partition("-")
        for code in range(int(first, 16), int(last or first, 16) + 1):
            value |= 1 << code
    return value


@dataclass(frozen=True)
class RealDevice:
    """One input node of a device.

    ``classes`` are those of systemd 253 and later, in udev's order; ``classes_252`` those of
    systemd 252, if they differ.
    """

    name: str
    id: str
    classes: str
    key: str = ""
    rel: str = ""
    abs: str = ""
    msc: str = ""
    sw: str = ""
    led: str = ""
    snd: str = ""
    props: str = ""
    types: str = ""
    x: tuple[int, int, int] | None = None
    y: tuple[int, int, int] | None = None
    size: tuple[int, int] | None = None
    classes_252: str | None = None

    def capabilities(self) -> Capabilities:
        fields = {name: bits(getattr(self, name)) for name in BITMAPS}
        types = sum(1 << bitmap.TYPES[name] for name in BITMAPS if fields[name])
        bustype, vendor, product, version = (int(word, 16) for word in self.id.split(":"))
        return Capabilities(
            **fields,
            ev=1 | types | bits(self.types),
            props=bits(self.props),
            bustype=bustype,
            vendor=vendor,
            product=product,
            version=version,
            x=self.x,
            y=self.y,
        )

    def expected(self, systemd: int) -> tuple[str, ...]:
        """Return the classes that this release of systemd gives the device."""
        old = self.classes_252 if systemd < 253 else None
        return tuple((self.classes if old is None else old).split())


_KEYS = "1-53 56-58 60-64 66-6f 77 7d-7f"
_XBOX = "130-131 133-134 136-137 13a-13e"
_CONSUMER = (
    "161-162 166 16a 16e 172 174 176 178-17d 17f-180 182-183 185 188-189 18c-193 195 197-19a 19c"
    " 1a0-1b1 1b7 1ba 240-246 250-251"
)
_LOW_CONSUMER = (
    "8e 90 96 98 9b-9c 9e-9f a1 a3-a9 ab-ae b1-b2 b5 ce-d2 d4 d8-d9 db e0-e1 e4 ea-eb f0-f1 f4"
)

GAMEPADS = (
    RealDevice(
        "Xbox 360 gamepad, wired", "0003:045e:028e:0114", "joystick", key=_XBOX, abs="0-5 10-11"
    ),
    RealDevice(
        "Xbox Elite 2, by Bluetooth",
        "0005:045e:0b22:0517",
        "joystick key",
        key="a7 f0 130-13e",
        abs="0-2 5 9-a 10-11",
    ),
    RealDevice(
        "Xbox One S by xpadneo, with paddles",
        "0005:045e:028e:1130",
        "joystick",
        key=f"{_XBOX} 2e4-2e7",
        abs="0-5 10-11 28",
        types="4",
    ),
    RealDevice(
        "Xbox Series gamepad, by Bluetooth",
        "0005:045e:0b13:0515",
        "joystick key",
        key="a7 130-13e",
        abs="0-2 5 9-a 10-11",
    ),
    RealDevice(
        "DualSense gamepad",
        "0003:054c:0ce6:8111",
        "joystick",
        key="130-131 133-134 136-13e",
        abs="0-5 10-11",
    ),
    RealDevice(
        "DualShock 4 gamepad",
        "0003:054c:09cc:8111",
        "joystick",
        key="130-131 133-134 136-13e",
        abs="0-5 10-11",
        types="4",
    ),
    RealDevice(
        "DualShock 3 gamepad",
        "0003:054c:0268:8111",
        "joystick",
        key="130-131 133-134 136-13e 220-223",
        abs="0-5",
        types="4",
    ),
    RealDevice(
        "PlayStation 3 gamepad with an old kernel, which reports nearly every axis",
        "0003:054c:0268:0111",
        "joystick",
        key="120-12f 2d0-2d2",
        abs="0-2 5 28-3e",
        msc="4",
        x=(0, 255, 0),
        y=(0, 255, 0),
    ),
    RealDevice(
        "Switch Pro Controller, by Bluetooth",
        "0005:057e:2009:0001",
        "joystick",
        key="120-12f 2c0-2c1",
        abs="0-1 3-4 10-11",
    ),
    RealDevice(
        "NES Joy-Con",
        "0005:057e:2007:0001",
        "joystick",
        key="130-13f",
        abs="0-1 3-4 10-11",
    ),
    RealDevice(
        "8BitDo SNES30",
        "0005:2dc8:2840:0100",
        "joystick",
        key="130-13f",
        abs="0-2 5 9-a 10-11",
        types="4",
    ),
    RealDevice(
        "Stadia Controller, with volume keys and one well-known key",
        "0003:18d1:9400:0100",
        "joystick key",
        key=f"72-73 a4 {_XBOX} 2c0-2c3",
        abs="0-2 5 9-a 10-11",
    ),
    RealDevice(
        "Xiaomi gamepad, by Bluetooth (xboxdrv issue 143)",
        "0005:2717:3144:0129",
        "joystick key",
        key="67 69-6a 6c 9e ac 130-13e",
        abs="0-5",
        x=(0, 255, 0),
        y=(0, 255, 0),
    ),
    RealDevice(
        "Steam Deck's gamepad",
        "0003:28de:1205:0111",
        "joystick",
        key="121-122 126 130-131 133-134 136-13e 220-223 2c0-2c3",
        abs="0-1 3-4 10-15",
    ),
    RealDevice(
        "Steam Controller",
        "0003:28de:1142:0000",
        "joystick",
        key="121-122 130-131 133-134 136-13e 150-151 220-223",
        abs="0-1 3-4 10-11 14-15",
    ),
    RealDevice(
        "SNES-style gamepad that reports a single stick",
        "0003:0079:0011:0110",
        "joystick",
        key="120-129",
        abs="0-1",
    ),
    RealDevice(
        "Wiimote's buttons, by hid-wiimote",
        "0005:057e:0306:0600",
        "joystick key",
        key="67 69-6a 6c 101-102 130-131 13c 197 19c",
    ),
    RealDevice(
        "Wiimote's Classic Controller",
        "0005:057e:0306:0600",
        "joystick key",
        key="67 69-6a 6c 130-131 133-134 136-139 13c 197 19c",
        abs="12-17",
    ),
    RealDevice("Wii Balance Board", "0005:057e:0306:8600", "joystick", key="130", abs="10-13"),
)

STICKS = (
    RealDevice(
        "Logitech Extreme 3D",
        "0003:046d:c215:0110",
        "joystick",
        key="120-12b",
        abs="0-1 5-6 10-11",
    ),
    RealDevice(
        "Saitek X52 Pro",
        "0003:06a3:0762:0111",
        "joystick",
        key="120-12f 2c0-2d6",
        abs="0-6 10-11 28-29",
    ),
    RealDevice(
        "Thrustmaster T.Flight Hotas X",
        "0003:044f:b108:0100",
        "joystick",
        key="120-12b",
        abs="0-2 5-6 10-11",
    ),
    RealDevice(
        "Logitech G27 wheel",
        "0003:046d:c29b:0111",
        "joystick",
        key="120-12f 2c0-2c6",
        abs="0-2 5 10-11",
    ),
    RealDevice(
        "Heusinkveld Sim Pedals Ultimate, without buttons",
        "0003:30b7:1003:0000",
        "joystick",
        abs="3-5",
    ),
    RealDevice(
        "ODDOR handbrake, with two buttons and a throttle",
        "0003:1021:1888:0001",
        "joystick",
        key="120-121",
        abs="6",
        types="4",
    ),
    RealDevice(
        "VRS DirectForce Pro Pedals, an accelerometer to udev: three axes, no keys",
        "0003:0483:a3be:0111",
        "accelerometer",
        abs="0-2",
    ),
    RealDevice(
        "Fanatec ClubSport handbrake, with a single axis", "0003:0eb7:1a93:0111", "", abs="0"
    ),
)

SENSORS = (
    RealDevice(
        "DualShock 4 motion sensors",
        "0003:054c:09cc:8111",
        "accelerometer",
        abs="0-5",
        msc="5",
        props="6",
        x=(-32768, 32767, 8192),
        y=(-32768, 32767, 8192),
        size=(7, 7),
    ),
    RealDevice(
        "DualShock 3 motion sensors", "0003:054c:0268:8111", "accelerometer", abs="0-2", props="6"
    ),
    RealDevice(
        "Wiimote's accelerometer, on RX to RZ and without the property",
        "0005:057e:0306:0600",
        "joystick",
        abs="3-5",
    ),
    RealDevice("Wiimote's infrared camera", "0005:057e:0306:0600", "joystick", abs="10-17"),
)

KEYBOARDS = (
    RealDevice(
        "AT keyboard of a Thinkpad",
        "0011:0001:0001:ab54",
        "key keyboard",
        key="1-53 55-64 66-77 79-80 8c 8e-8f 9b-9f a3-a6 ac-ad b7-b9 d9 e2",
        msc="4",
        led="0-2",
        types="14",
    ),
    RealDevice(
        "Razer BlackWidow 2013",
        "0003:1532:011b:0111",
        "key keyboard",
        key=f"1-53 55-64 66-6f 71-75 77 79-8c {_LOW_CONSUMER} b0-b5 b7-c2 8f 100 {_CONSUMER}",
        rel="6",
        abs="20 28-3e",
        msc="4",
        types="14",
    ),
    RealDevice(
        "Microsoft Nano Transceiver, a keyboard that also reports joystick buttons",
        "0003:045e:0745:0111",
        "key keyboard",
        key="1-53 55-64 66-6f 71-75 77 79-8c 8e-90 94 96 98 9b-9c 9e-9f a1 a3-a9 ab-ae b0-c2 100"
        " 13a-13b 161-162",
        rel="6",
        abs="0-8 10-12 20 28-3f",
        msc="4",
        types="14",
        x=(0, 255, 0),
        y=(0, 255, 0),
    ),
    RealDevice(
        "Microsoft Surface Type Cover, whose mouse has a size",
        "0003:045e:07dc:0111",
        "mouse key keyboard",
        key=f"1-53 56-59 5c-64 66-6f 71-75 77 79-8c {_LOW_CONSUMER} b0-c2 100-104 110-114 14a"
        f" {_CONSUMER} 260-265",
        rel="0-1 6-8",
        abs="0-1 20 28-3e",
        msc="4",
        led="0-2",
        types="14",
        x=(0, 1022, 12),
        y=(0, 487, 12),
        size=(85, 40),
    ),
    RealDevice(
        "Yubikey II, which reports the keys of a keyboard",
        "0003:1050:0010:0111",
        "key keyboard",
        key=_KEYS,
        msc="4",
        led="0-4",
        types="14",
    ),
    RealDevice(
        "Logitech K400 Plus, keyboard and touchpad in one node",
        "0003:046d:404d:0111",
        "mouse key keyboard",
        key=f"1-53 55-64 66-6f 71-75 77 79-8c {_LOW_CONSUMER} b0-c2 df e7-e9 100 110-11f"
        f" {_CONSUMER}",
        rel="0-1 6-8",
        abs="20",
        msc="4",
        led="0-4",
        types="14",
    ),
    RealDevice(
        "Hangsheng R75 QMK, system control, with axes but no buttons (systemd PR 43513)",
        "0003:342d:e483:0111",
        "joystick key",
        key="74 8a-8b 8e-8f 94 ae e3 f8 161 164 198 1b6 24e-24f",
        abs="10-11 28",
        msc="4",
    ),
)

REMOTES = (
    RealDevice(
        "Fire TV remote, by Bluetooth LE (ble_monitor issue 1299)",
        "0005:0171:0421:0037",
        "key keyboard",
        key="1-3f 40-53 55-64 66-6f 71-75 77 79-89 8b-8c 8e 90 96 98 9b-9c 9e-9f a1 a3-a9 ab-ae"
        " b1-b2 161-162 166 16a 16e 172 174 176",
        rel="6 c",
        abs="20",
        msc="4",
        types="14",
    ),
    RealDevice(
        "Fire TV remote, second node, without codes",
        "0005:0171:0421:0037",
        "",
        types="14",
    ),
    RealDevice(
        "Wiimote by cwiid, with keys and one mouse button",
        "0005:0001:0001:0003",
        "mouse key",
        key="1d 21 39 67 69-6a 6c 71-73 110",
    ),
    RealDevice(
        "Sony Wireless Stereo Headset",
        "0003:12ba:0034:0111",
        "key",
        key="72-73 a3-a5",
        abs="28-3e",
        msc="4",
    ),
    RealDevice(
        "Plantronics Savi headset, with the 16th mouse button and joystick buttons",
        "0003:047f:ac01:0111",
        "mouse key",
        key="72-73 100-13a",
        abs="28-3f",
        msc="4",
        led="7",
    ),
    RealDevice(
        "Plantronics .Audio 648, with numbered buttons only",
        "0003:047f:c013:0100",
        "",
        key="100-104",
        msc="4",
    ),
)

RECEIVERS = (
    RealDevice(
        "ITE8708 infrared receiver",
        "0019:1283:0000:0000",
        "key",
        key="1c 67 69-6a 6c 6f 71-73 77 80 8e a1 a4 a7-a8 ae cf-d0 d2 d4 e0-e2 160 164 166 16d-16e"
        " 170-172 174-175 179 181-183 185 188-189 18e-193 197 19c 1a9 200-20b",
        msc="4",
        types="14",
    ),
    RealDevice(
        "ITE8708 since Linux 4.20, where rc-core adds relative axes to each receiver",
        "0019:1283:0000:0000",
        "pointingstick key",
        key="1c 67 69-6a 6c 6f 71-73 77 80 8e a1 a4 a7-a8 ae cf-d0 d2 d4 e0-e2 160 164 166 16d-16e"
        " 170-172 174-175 179 181-183 185 188-189 18e-193 197 19c 1a9 200-20b",
        rel="0-1",
        msc="4",
        props="5",
        types="14",
    ),
    RealDevice(
        "Logitech Unifying receiver",
        "0003:046d:c52b:0111",
        "mouse key keyboard",
        key=f"1-53 55-64 66-6f 71-75 77 79-8c {_LOW_CONSUMER} b0-c2 df e7-e9 100 110-11f 161-162",
        rel="0-1 6-8",
        abs="20",
        msc="4",
        led="0-4",
        types="14",
    ),
)

MICE = (
    RealDevice("PS/2 mouse", "0011:0002:0001:0000", "mouse", key="110-112", rel="0-1"),
    RealDevice(
        "Magic Mouse",
        "0005:05ac:030d:0306",
        "mouse",
        key="110-112",
        rel="0-1 6 8",
        abs="2f-31 34-36 39",
        msc="4",
    ),
    RealDevice(
        "Logitech M570 trackball, with all sixteen buttons",
        "0003:046d:1028:0111",
        "mouse",
        key="110-11f",
        rel="0-1 6 8",
        msc="4",
    ),
    RealDevice(
        "Saitek Cyborg R.A.T.5",
        "0003:06a3:0cc3:0111",
        "mouse",
        key="110-11c",
        rel="0-1 8",
        msc="4",
    ),
    RealDevice(
        "QEMU USB Tablet, an absolute mouse",
        "0003:0627:0001:0001",
        "mouse",
        key="110-112",
        rel="8",
        abs="0-1",
        msc="4",
        x=(0, 32767, 0),
        y=(0, 32767, 0),
    ),
    RealDevice(
        "CHICONY keyboard, second node",
        "0003:04f2:0112:0110",
        "mouse",
        key="110-112",
        rel="0-1 8",
        msc="4",
    ),
    RealDevice(
        "TPPS/2 Elan TrackPoint",
        "0011:0002:000a:0000",
        "pointingstick mouse",
        key="110-112",
        rel="0-1",
        props="0 5",
    ),
    RealDevice(
        "DELL08AF:00 06CB:76AF Mouse, on i2c",
        "0018:06cb:76af:0100",
        "pointingstick mouse",
        key="110-111",
        rel="0-1",
        msc="4",
    ),
    RealDevice(
        "August PCR500 air mouse, a mouse with five buttons to hid-generic (1d57:ad03)",
        "0003:1d57:ad03:0101",
        "mouse",
        key="110-114",
        rel="0-1 6 8",
        msc="4",
    ),
)

TABLETS = (
    RealDevice(
        "Genius EasyPen i405X",
        "0003:0458:5010:0111",
        "tablet",
        key="140 14a-14c",
        abs="0-1 18",
        msc="4",
        x=(0, 14080, 0),
        y=(0, 10240, 0),
    ),
    RealDevice(
        "UC-Logic WP5540U pen",
        "0003:5543:0004:0100",
        "tablet",
        key="14a-14c",
        abs="0-1 18",
        msc="4",
        x=(0, 32767, 235),
        y=(0, 32767, 323),
        size=(139, 101),
    ),
    RealDevice(
        "Wacom Cintiq 13HD touch, pen",
        "0003:056a:0333:0110",
        "tablet",
        key="140-144 14a-14c",
        abs="0-2 8 18-1b 28",
        msc="0",
        props="1",
        x=(400, 59152, 200),
        y=(400, 33448, 200),
        size=(293, 165),
    ),
    RealDevice(
        "Wacom Intuos4 6x9, tablet pad",
        "0003:056a:00b9:0100",
        "tablet tablet_pad",
        key="100-108 14b",
        abs="0-1 8 28",
        x=(0, 1, 0),
        y=(0, 1, 0),
    ),
    RealDevice(
        "Wacom Cintiq 24HD touch, tablet pad, with keys",
        "0003:056a:00f8:0110",
        "tablet tablet_pad key",
        key="94-95 ca 100-109 130-135 14b",
        abs="0-1 6 8 28",
    ),
    RealDevice(
        "Wacom Cintiq 21UX2 with an old kernel, pen and tablet pad in one node",
        "0003:056a:00cc:0110",
        "tablet",
        key="100-109 126-127 130-135 140-144 14a-14c",
        abs="0-4 8 18-1b 28",
        msc="0",
        props="1",
    ),
    RealDevice(
        "XP-PEN Artist 22R Pro, tablet pad, with mouse buttons and wheels (systemd PR 25866)",
        "0003:28bd:091b:0100",
        "tablet tablet_pad",
        key="100-113",
        rel="6 8",
        classes_252="mouse",
    ),
    RealDevice(
        "eGalax screen that reports a pen",
        "0003:0eef:0001:0210",
        "tablet",
        key="110-111 140 14a",
        abs="0-3",
        msc="4",
        x=(42, 1981, 0),
        y=(42, 1981, 0),
    ),
)

TOUCH = (
    RealDevice(
        "Elantech touchpad",
        "0011:0002:000e:0000",
        "touchpad",
        key="110 145 14a 14d-14f",
        abs="0-1 18 1c 2f-30 35-36 39-3a",
        props="0 2",
        x=(0, 3097, 31),
        y=(0, 2119, 32),
        size=(99, 66),
    ),
    RealDevice(
        "Synaptics RMI4 touchpad of a Thinkpad",
        "001d:06cb:0000:0000",
        "touchpad",
        key="110 145 148 14a 14d-14f",
        abs="0-1 18 2f-31 34-37 39-3a",
        props="0 2",
    ),
    RealDevice(
        "DELL08AF:00 touchpad, on i2c",
        "0018:06cb:76af:0100",
        "touchpad",
        key="110 145 148 14a 14d-14f",
        abs="0-1 2f 35-37 39",
        props="0 2",
    ),
    RealDevice(
        "bcm5974 touchpad of a MacBook",
        "0003:05ac:0249:0001",
        "touchpad",
        key="110 145 14a 14d-14f",
        abs="0-1 18 1c 30-36",
        props="2",
        x=(0, 1280, 0),
        y=(0, 800, 0),
    ),
    RealDevice(
        "DualShock 4 touchpad",
        "0003:054c:09cc:8111",
        "touchpad",
        key="110 145 14a 14d",
        abs="0-1 2f 35-36 39",
        props="0 2",
        x=(0, 1920, 0),
        y=(0, 942, 0),
    ),
    RealDevice(
        "Wacom Bamboo 2FG 4x5, finger",
        "0003:056a:00d1:0106",
        "touchpad",
        key="110-111 115-116 145 14a 14d",
        abs="0-1 2f 35-36 39",
        props="0",
        x=(0, 15360, 0),
        y=(0, 10240, 0),
    ),
    RealDevice(
        "Atmel maXTouch screen",
        "0018:0000:0000:0000",
        "touchscreen",
        key="14a",
        abs="0-1 2f 35-37 39 3b",
        props="1",
        x=(0, 799, 0),
        y=(0, 479, 0),
    ),
    RealDevice(
        "IRTOUCH screen, direct but without BTN_TOUCH",
        "0003:6615:0070:0111",
        "touchscreen",
        abs="0-1 2f 35-36 39",
        props="1",
        types="1",
    ),
    RealDevice(
        "Wacom Serial Penabled 2FG, pen and finger on a screen",
        "0013:056a:00e3:0100",
        "tablet",
        key="140-141 145 14a-14c",
        abs="0-1 18 2f 35-37 39",
        props="1",
        x=(0, 26312, 100),
        y=(0, 16520, 100),
        size=(263, 165),
    ),
    RealDevice(
        "ELAN screen",
        "0003:04f3:010c:0110",
        "touchscreen",
        key="14a",
        abs="0-1 2f-31 34-36 39 3c-3d",
        props="1",
        x=(0, 3312, 10),
        y=(0, 1872, 10),
        size=(331, 187),
    ),
)

SWITCHES = (
    RealDevice("ACPI lid switch", "0019:0000:0005:0000", "switch", sw="0"),
    RealDevice("Headphone jack of a sound card", "0000:0000:0000:0000", "switch", sw="2"),
    RealDevice("ACPI power button", "0019:0000:0001:0000", "key", key="74"),
    RealDevice("ACPI video bus", "0019:0000:0006:0000", "key", key="e0-e1 e3 f1-f5"),
    RealDevice("Webcam of a Thinkpad, with one key", "0003:04f2:b604:0027", "key", key="d4"),
    RealDevice(
        "HP WMI hotkeys",
        "0019:0000:0000:0000",
        "key switch",
        key="8a 8d 94 99 e0-e2 f0 166",
        msc="4",
        sw="1 5",
    ),
    RealDevice(
        "Thinkpad ACPI buttons",
        "0019:17aa:5054:4101",
        "key switch",
        key="71-73 78 8c 8e 90 94 98 9c 9e ab ad be-bf c2 cd d4 d9 e0-e1 e3-e4 ec-ee f0 174 176"
        " 1d2 1db-1dc 246 250",
        msc="4",
        sw="3",
    ),
    RealDevice(
        "Sony Vaio Keys, with one joystick button among Fn keys (systemd issue 16711)",
        "0019:104d:0000:0000",
        "key",
        key="d4 1d1-1e4 121",
        msc="4",
    ),
    RealDevice(
        "Reset button of a GL.iNet GL-AR150, KEY_RESTART", "0019:0001:0001:0100", "key", key="198"
    ),
    RealDevice("PC speaker", "0010:001f:0001:0100", "", snd="1-2"),
    RealDevice(
        "Rotary encoder on two GPIO pins, configured as a wheel",
        "0019:0000:0000:0000",
        "key",
        rel="8",
    ),
)

DEVICES = (
    *GAMEPADS,
    *STICKS,
    *SENSORS,
    *KEYBOARDS,
    *REMOTES,
    *RECEIVERS,
    *MICE,
    *TABLETS,
    *TOUCH,
    *SWITCHES,
)
