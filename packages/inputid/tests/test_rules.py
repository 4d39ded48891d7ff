"""Each rule at the limits of its code ranges, and on a real device for which it exists."""

from __future__ import annotations

import pytest

from inputid import CLASSES, Capabilities, classes, explain
from inputid import _rules as rules

from .devices import DEVICES, RealDevice, bits

EV_KEY, EV_REL, EV_ABS, EV_SW = 1 << 1, 1 << 2, 1 << 3, 1 << 5


def device(
    key: str = "",
    abs: str = "",  # noqa: A002 - the kernel's name of the bitmap
    rel: str = "",
    props: str = "",
    ev: int | None = None,
    bustype: int = 3,
) -> Capabilities:
    """A device with these codes; by default, with the event types of these codes."""
    types = (EV_KEY if key else 0) | (EV_ABS if abs else 0) | (EV_REL if rel else 0)
    return Capabilities(
        ev=types if ev is None else ev,
        key=bits(key),
        abs=bits(abs),
        rel=bits(rel),
        props=bits(props),
        bustype=bustype,
    )


def steps_of(name: str, capabilities: Capabilities, systemd: int = 253) -> tuple[str, ...]:
    """The effect of the rule with this name: +class and -class."""
    step = next(s for s in explain(capabilities, systemd) if s.rule.name == name)
    return (*(f"+{added}" for added in step.added), *(f"-{removed}" for removed in step.removed))


ACCELEROMETER = [
    ("the property, beside a mouse", device(props="6", key="110", rel="0-1"), "accelerometer"),
    ("three axes and no EV_KEY", device(abs="0-2"), "accelerometer"),
    (
        "three axes, key bits without EV_KEY",
        device(abs="0-2", key="130", ev=EV_ABS),
        "accelerometer",
    ),
    ("three axes and EV_KEY", device(abs="0-2", ev=EV_ABS | EV_KEY), ""),
    ("X and Z without Y", device(abs="0 2"), ""),
    ("three axes without EV_ABS", device(abs="0-2", ev=0), "accelerometer"),
    ("the property and a key", device(props="6", key="1"), "accelerometer key"),
    ("the property and EV_SW", device(props="6", ev=EV_SW), "accelerometer switch"),
]

TOOLS = [
    # With ABS_X and ABS_Y, the first match decides: pen, finger, mouse button, touch, joystick.
    ("BTN_STYLUS before the other tools", device("14b 145 110 14a", "0-1"), "tablet"),
    ("BTN_TOOL_PEN before the other tools", device("140 145 110 14a", "0-1"), "tablet"),
    ("a finger before mouse buttons and touch", device("145 110 14a", "0-1"), "touchpad"),
    ("a finger and touch, direct", device("145 14a", "0-1", props="1"), "touchscreen"),
    ("a finger and a mouse button, direct", device("145 110", "0-1", props="1"), "mouse"),
    ("the last mouse button", device("11f", "0-1"), "mouse"),
    ("touch", device("14a", "0-1"), "touchscreen"),
    ("direct alone", device(abs="0-1", props="1", ev=EV_ABS | EV_KEY), "touchscreen"),
    ("two joystick buttons", device("120-121", "0-1"), "joystick"),
    ("another button", device("100", "0-1"), ""),
    ("a finger with X alone", device("145", "0"), ""),
]

JOYSTICK = [
    ("11f and 120", device("11f-121"), "mouse"),
    ("first two", device("120-121"), "joystick"),
    ("last two below the pen tools", device("13e-13f"), "joystick"),
    ("the last button and BTN_TOOL_PEN", device("13f 140"), ""),
    ("TRIGGER_HAPPY1 and 2", device("2c0-2c1"), "joystick"),
    ("TRIGGER_HAPPY39 and 40, the last ones", device("2e6-2e7"), "joystick"),
    ("TRIGGER_HAPPY40 and the next code", device("2e7-2e8"), ""),
    ("TRIGGER_HAPPY1 and the code before it, a key", device("2bf-2c0"), "key"),
    ("DPAD_UP and DOWN", device("220-221"), "joystick"),
    ("DPAD_LEFT and RIGHT, the last ones", device("222-223"), "joystick"),
    ("DPAD_RIGHT and the next code", device("223-224"), ""),
    ("RX and RY", device(abs="3-4"), "joystick"),
    ("RX and Z", device(abs="2-3"), ""),
    ("HAT3X and HAT3Y, the last axes", device(abs="16-17"), "joystick"),
    ("HAT3Y and PRESSURE", device(abs="17-18"), ""),
    ("a button and an axis", device("120", "3"), "joystick"),
    ("axes beside the sixteenth mouse button", device("11f-123", "3-4"), "joystick"),
]

MULTITOUCH = [
    ("positions and a finger", device("145", "35-36"), "touchpad"),
    ("positions and touch", device("14a", "35-36"), "touchscreen"),
    ("positions and a pen", device("140", "35-36"), "tablet"),
    ("positions and ABS_MT_SLOT", device("14a", "2f 35-36"), "touchscreen"),
    ("positions and ABS_RESERVED", device("14a", "2e 35-36"), "touchscreen"),
    ("positions, ABS_MT_SLOT and ABS_RESERVED", device("14a", "2e-2f 35-36"), ""),
    ("position X alone", device("14a", "35"), ""),
    ("beside a class found by ABS_X", device("110 14a", "0-1 35-36"), "mouse touchscreen"),
]

MOUSE = [
    ("button and motion", device("110", rel="0-1"), "mouse"),
    ("another mouse button and motion", device("11e", rel="0-1"), "mouse"),
    ("the code before the first mouse button", device("10f", rel="0-1"), ""),
    ("a button without axes", device("110"), "mouse"),
    ("a button and X without Y", device("110", "0"), "mouse"),
    ("a button and absolute axes", device("110", "0-1"), "mouse"),
    ("a tablet with a mouse button", device("110 140", "0-1", "0-1"), "tablet"),
    ("a touchpad with a mouse button", device("110 145", "0-1", "0-1"), "touchpad"),
    ("a joystick with a mouse button", device("110 120-121", rel="0-1"), "joystick"),
    ("a touchscreen with a mouse", device("110 14a", "35-36", "0-1"), "mouse touchscreen"),
    ("motion without buttons", device(rel="0-1"), ""),
]

I2C = [
    ("a mouse on i2c", device("110", rel="0-1", bustype=0x18), "pointingstick mouse"),
    ("an absolute mouse on i2c", device("110", "0-1", bustype=0x18), "mouse"),
    ("a mouse on SMBus", device("110", rel="0-1", bustype=0x1D), "mouse"),
    ("the pointing stick property alone", device(props="5", rel="0-1"), "pointingstick"),
]

# Tablet pads: description, device, classes with systemd 252, classes with systemd 253.
TABLET_PADS = [
    ("BTN_0 and a stylus", device("100 14b", "0-1"), "tablet tablet_pad", "tablet"),
    ("BTN_0, BTN_1 and a stylus", device("100-101 14b", "0-1"), *["tablet tablet_pad"] * 2),
    ("BTN_0, BTN_1 and a pen", device("100-101 140 14b", "0-1"), "tablet", "tablet"),
    ("BTN_0, BTN_1 and a finger", device("100-101 145", "0-1"), "touchpad", "touchpad"),
    ("two buttons and a wheel", device("100-101", rel="8"), "key", "tablet tablet_pad"),
    ("two buttons and a horizontal wheel", device("100-101", rel="6"), "key", "tablet tablet_pad"),
    ("one button and a wheel", device("100", rel="8"), "key", "key"),
    ("one button, a stylus and a wheel", device("100 14b", rel="8"), "key", "key"),
    (
        "two buttons, a stylus and a wheel",
        device("100-101 14b", rel="8"),
        "key",
        "tablet tablet_pad",
    ),
    ("a stylus and a joystick", device("100 14b 120-121", rel="0-1 8"), "joystick", "joystick"),
    ("two buttons and REL_DIAL", device("100-101", rel="7"), "", ""),
    ("a wheel and a mouse", device("100-101 110", rel="0-1 8"), "mouse", "mouse"),
    (
        "a wheel, a mouse button, REL_X",
        device("100-101 110", rel="0 8"),
        "mouse",
        "tablet tablet_pad",
    ),
    ("a wheel and a mouse button", device("100-110", rel="6 8"), "mouse", "tablet tablet_pad"),
    ("a wheel and a joystick", device("100-101 120-121", rel="8"), "joystick", "tablet tablet_pad"),
    ("a wheel, a joystick, motion", device("100-101 120-121", rel="0-1 8"), "joystick", "key"),
]

FOUR, THREE = "1d 3a 45 6e", "3a 45 6e"
NOT_JOYSTICK = [
    ("three well-known keys", device(f"{THREE} 120-121"), "joystick key"),
    ("four well-known keys", device(f"{FOUR} 120-121"), "key"),
    ("four without EV_KEY", device(f"{FOUR} 120-121", "3", ev=EV_ABS), "joystick"),
    ("four and a mouse", device(f"{FOUR} 110 120-121", rel="0-1"), "key"),
    ("one button", device("120"), ""),
    ("one axis", device(abs="3"), ""),
    ("one button among keys", device("71 121"), "key"),
]

KEYS = [
    ("KEY_RESERVED", device("0"), "key"),
    ("the last code before the buttons", device("ff"), "key"),
    ("BTN_0", device("100"), ""),
    ("15f", device("15f"), ""),
    ("KEY_OK", device("160"), "key"),
    ("the last code before BTN_DPAD_UP", device("21f"), "key"),
    ("BTN_DPAD_UP", device("220"), ""),
    ("22f", device("22f"), ""),
    ("KEY_ALS_TOGGLE", device("230"), "key"),
    ("the last code before BTN_TRIGGER_HAPPY", device("2bf"), "key"),
    ("2ff", device("2ff"), ""),
    ("keys without EV_KEY", device("1-1f", ev=0), ""),
    ("Esc to S", device("1-1f"), "key keyboard"),
    ("all but S", device("1-1e"), "key"),
    ("all but Esc", device("0 2-1f"), "key"),
]

REST = [
    ("a wheel alone", device(rel="8"), "key"),
    ("a horizontal wheel alone", device(rel="6"), "key"),
    ("a wheel without EV_REL", device(rel="8", ev=0), ""),
    ("a wheel and a key", device("1", rel="8"), "key"),
    ("a wheel and a pointing stick", device(rel="8", props="5"), "pointingstick"),
    ("a switch", device(ev=EV_SW), "switch"),
    ("a wheel and a switch", device(rel="8", ev=EV_SW | EV_REL), "key switch"),
    ("nothing", device(), ""),
]

CASES = {
    "accelerometer": ACCELEROMETER,
    "tools": TOOLS,
    "joystick": JOYSTICK,
    "multitouch": MULTITOUCH,
    "mouse": MOUSE,
    "i2c": I2C,
    "not joystick": NOT_JOYSTICK,
    "keys": KEYS,
    "rest": REST,
}


@pytest.mark.parametrize(
    ("capabilities", "expected"),
    [
        pytest.param(capabilities, expected, id=f"{table}: {description}")
        for table, rows in CASES.items()
        for description, capabilities, expected in rows
    ],
)
@pytest.mark.parametrize("systemd", [252, 253])
def test_classes_that_all_releases_agree_on(
    capabilities: Capabilities, expected: str, systemd: int
) -> None:
    assert " ".join(classes(capabilities, systemd)) == expected


@pytest.mark.parametrize(
    ("capabilities", "old", "new"), [pytest.param(*row[1:], id=str(row[0])) for row in TABLET_PADS]
)
def test_systemd_253_changed_the_rules_for_tablet_pads(
    capabilities: Capabilities, old: str, new: str
) -> None:
    assert " ".join(classes(capabilities, 252)) == old
    assert " ".join(classes(capabilities, 253)) == new
    assert classes(capabilities) == classes(capabilities, 262) == classes(capabilities, 253)


# For each rule, a device of devices.py and the effect of the rule on it.
EFFECTS = {
    "accelerometer": ("DualShock 4 motion sensors", ("+accelerometer",)),
    "pointing-stick": ("TPPS/2 Elan TrackPoint", ("+pointingstick",)),
    "absolute": ("QEMU USB Tablet, an absolute mouse", ("+mouse (absolute)",)),
    "joystick-without-xy": (
        "Heusinkveld Sim Pedals Ultimate, without buttons",
        ("+joystick",),
    ),
    "multitouch": ("bcm5974 touchpad of a MacBook", ()),
    "tablet-pad": ("Wacom Intuos4 6x9, tablet pad", ("+tablet_pad",)),
    "wheel-pad": (
        "XP-PEN Artist 22R Pro, tablet pad, with mouse buttons and wheels (systemd PR 25866)",
        ("+tablet", "+tablet_pad"),
    ),
    "mouse": ("Logitech M570 trackball, with all sixteen buttons", ("+mouse",)),
    "i2c-mouse": (
        "DELL08AF:00 06CB:76AF Mouse, on i2c",
        ("+pointingstick",),
    ),
    "keyboard-not-joystick": (
        "Microsoft Nano Transceiver, a keyboard that also reports joystick buttons",
        ("-joystick",),
    ),
    "single-control-not-joystick": (
        "Sony Vaio Keys, with one joystick button among Fn keys (systemd issue 16711)",
        ("-joystick",),
    ),
    "wheel-pad-not-joystick": ("Logitech Extreme 3D", ()),
    "key": ("ACPI power button", ("+key",)),
    "keyboard": ("AT keyboard of a Thinkpad", ("+keyboard",)),
    "wheel-only": ("Rotary encoder on two GPIO pins, configured as a wheel", ("+key",)),
    "switch": ("ACPI lid switch", ("+switch",)),
}


@pytest.mark.parametrize("rule", rules.RULES, ids=lambda rule: rule.name)
def test_the_effect_of_each_rule_on_a_real_device(rule: rules.Rule) -> None:
    name, changes = EFFECTS[rule.name]
    real_device = next(real_device for real_device in DEVICES if real_device.name == name)
    assert steps_of(rule.name, real_device.capabilities()) == changes


def test_a_wheel_and_tablet_pad_buttons_remove_joystick() -> None:
    tablet_pad = device("100-101 120-121", rel="0-1 8")
    assert steps_of("wheel-pad-not-joystick", tablet_pad) == ("-joystick",)
    assert steps_of("wheel-pad-not-joystick", tablet_pad, 252) == ()


def test_multitouch_positions_without_x_and_y_make_a_touchpad() -> None:
    assert steps_of("multitouch", device("145", "35-36")) == ("+touchpad",)


def test_classes_are_in_the_order_of_udev() -> None:
    everything = Capabilities(
        ev=0xFFFFFFFF, key=bits("1-2ff"), rel=0xFFFF, abs=0x3FFFFF, props=0x20
    )
    found = classes(everything)
    assert found == tuple(name for name in CLASSES if name in found)
    assert found == ("pointingstick", "tablet", "key", "keyboard", "switch")


@pytest.mark.parametrize("systemd", [251, 0, -1])
def test_releases_before_252_are_refused(systemd: int) -> None:
    message = f"systemd {systemd} is not supported; the oldest release is 252"
    with pytest.raises(ValueError, match=message):
        classes(Capabilities(), systemd)


@pytest.mark.parametrize("systemd", [252, 253])
@pytest.mark.parametrize("real_device", DEVICES, ids=lambda real_device: real_device.name)
def test_the_steps_of_an_explanation_add_up_to_the_classes(
    real_device: RealDevice, systemd: int
) -> None:
    found: set[str] = set()
    for step in explain(real_device.capabilities(), systemd):
        found = (found | set(step.added)) - set(step.removed)
    found = {"mouse" if name.startswith("mouse") else name for name in found}
    assert found == set(real_device.expected(systemd))


def test_an_explanation_shows_skipped_rules_and_facts() -> None:
    lines = [str(step) for step in explain(device(abs="0-2"))]
    assert lines[0].startswith("accelerometer: +accelerometer  (")
    assert lines[0].endswith("; accelerometer_property=0 ev_key=0 abs_xyz=1)")
    assert lines[1].startswith("pointing-stick: skipped  (")
    assert lines[-1].startswith("switch: no change  (")


def test_rules_of_253_are_skipped_for_252() -> None:
    applied = {step.rule.name: step.applied for step in explain(Capabilities(), 252)}
    assert not applied["wheel-pad"]
    assert not applied["wheel-pad-not-joystick"]
    assert applied["tablet-pad"]
