"""udev's rules for classifying input devices, one function each, in udev's order.

Source: systemd's src/udev/udev-builtin-input_id.c, releases 252.39 and 257.13; later releases
behave like 257. A rule reads the facts about a device and adds or removes classes. The order
matters: some rules depend on the classes that earlier rules found. ``classes`` and ``explain`` use
the same table of rules.
"""

from __future__ import annotations

from ._capabilities import Capabilities
from .codes import (
    ABS_MT_POSITION_X,
    ABS_MT_POSITION_Y,
    ABS_MT_SLOT,
    ABS_PRESSURE,
    ABS_RESERVED,
    ABS_RX,
    ABS_X,
    ABS_Y,
    ABS_Z,
    BTN_0,
    BTN_1,
    BTN_DIGI,
    BTN_DPAD_RIGHT,
    BTN_DPAD_UP,
    BTN_JOYSTICK,
    BTN_MISC,
    BTN_MOUSE,
    BTN_STYLUS,
    BTN_TOOL_FINGER,
    BTN_TOOL_PEN,
    BTN_TOUCH,
    BTN_TRIGGER_HAPPY1,
    BTN_TRIGGER_HAPPY40,
    BUS_I2C,
    EV_KEY,
    EV_REL,
    EV_SW,
    INPUT_PROP_ACCELEROMETER,
    INPUT_PROP_DIRECT,
    INPUT_PROP_POINTING_STICK,
    KEY_ALS_TOGGLE,
    KEY_BRIGHTNESSDOWN,
    KEY_CALC,
    KEY_CAPSLOCK,
    KEY_ESC,
    KEY_FILE,
    KEY_INSERT,
    KEY_LEFTCTRL,
    KEY_MAIL,
    KEY_MUTE,
    KEY_NUMLOCK,
    KEY_OK,
    KEY_PLAYPAUSE,
    KEY_S,
    REL_HWHEEL,
    REL_WHEEL,
    REL_X,
    REL_Y,
)

TYPE_CHECKING = False
if TYPE_CHECKING:
    from collections.abc import Callable

# In the order in which udev sets the properties.
CLASSES = (
    "accelerometer",
    "pointingstick",
    "mouse",
    "touchpad",
    "touchscreen",
    "joystick",
    "tablet",
    "tablet_pad",
    "key",
    "keyboard",
    "switch",
)

# A mouse with absolute axes. udev sets the same property for it, but its rule for mice on an i2c
# bus does not apply.
_ABS_MOUSE = "mouse (absolute)"

# Releases of systemd: the oldest supported one, and the last one that changed the rules.
OLDEST = 252
NEWEST_CHANGE = 253


def _span(first: int, last: int) -> int:
    """Return the mask of the bits from ``first`` to ``last`` inclusive."""
    return (1 << last + 1) - (1 << first)


def _mask(*codes: int) -> int:
    return sum(1 << code for code in codes)


# Buttons of joysticks: first code, last code, a device that has them.
JOYSTICK_BUTTON_RANGES = (
    (BTN_JOYSTICK, BTN_DIGI - 1, "Logitech Extreme 3D (046d:c215)"),
    (BTN_TRIGGER_HAPPY1, BTN_TRIGGER_HAPPY40, "paddles of xpadneo: Xbox One S (045e:028e)"),
    (BTN_DPAD_UP, BTN_DPAD_RIGHT, "DualShock 3 (054c:0268), its directional pad"),
)
# Axes of joysticks. ABS_X, ABS_Y and ABS_Z do not count, because tablets and screens have them too.
JOYSTICK_AXIS_RANGES = (
    (ABS_RX, ABS_PRESSURE - 1, "Heusinkveld Sim Pedals Ultimate (30b7:1003): no button at all"),
)
# A mouse with more than 16 buttons also uses codes of joystick buttons. udev recognises it by its
# 16th button and then counts no joystick buttons.
LAST_MOUSE_BUTTON = (BTN_JOYSTICK - 1, "Plantronics Savi headset (047f:ac01): codes 0x100 to 0x13a")
MOUSE_BUTTON_RANGE = (BTN_MOUSE, BTN_JOYSTICK - 1, "Logitech M570 (046d:1028): all sixteen buttons")

# KEY_* codes above the BTN_* codes: first code, last code, a device with no KEY_* code below them.
HIGH_KEY_RANGES = (
    (KEY_OK, BTN_DPAD_UP - 1, "GL.iNet GL-AR150's reset button, KEY_RESTART"),
    (KEY_ALS_TOGGLE, BTN_TRIGGER_HAPPY1 - 1, "Wacom Cintiq Pro pads: KEY_CONTROLPANEL and more"),
)
LOW_KEYS = _span(0, BTN_MISC - 1)
# A device with all keys from KEY_ESC to KEY_S is a full keyboard. KEY_RESERVED does not count.
KEYBOARD_KEYS = _span(KEY_ESC, KEY_S)

# Keys of keyboards, each with a device that has it. A device with four of them is not a joystick,
# even if its HID descriptor lists an axis. systemd 251 added the rule (PR 23016), because some
# keyboards were classified as joysticks.
WELL_KNOWN_KEYS = (
    (KEY_LEFTCTRL, "AT keyboards (0001:0001)"),
    (KEY_CAPSLOCK, "Razer BlackWidow 2013 (1532:011b)"),
    (KEY_NUMLOCK, "Yubikey II (1050:0010)"),
    (KEY_INSERT, "Steam Deck's keyboard (28de:1205)"),
    (KEY_MUTE, "ITE8708 infrared receiver (1283:0000)"),
    (KEY_CALC, "Microsoft Nano Transceiver v2.0 (045e:0745)"),
    (KEY_FILE, "Logitech K400 Plus (046d:404d)"),
    (KEY_MAIL, "Microsoft Surface Type Cover (045e:07dc)"),
    (KEY_PLAYPAUSE, "Stadia Controller (18d1:9400), a joystick: one such key does not matter"),
    (KEY_BRIGHTNESSDOWN, "ACPI video bus (0000:0006)"),
)
WELL_KNOWN_LIMIT = 4

_JOYSTICK_BUTTONS = sum(_span(first, last) for first, last, _ in JOYSTICK_BUTTON_RANGES)
_JOYSTICK_AXES = sum(_span(first, last) for first, last, _ in JOYSTICK_AXIS_RANGES)
_HIGH_KEYS = sum(_span(first, last) for first, last, _ in HIGH_KEY_RANGES)
_MOUSE_BUTTONS = _span(MOUSE_BUTTON_RANGE[0], MOUSE_BUTTON_RANGE[1])
_WELL_KNOWN = _mask(*(code for code, _ in WELL_KNOWN_KEYS))

_ABS_XY = _mask(ABS_X, ABS_Y)
_ABS_MT = _mask(ABS_MT_POSITION_X, ABS_MT_POSITION_Y)
_ABS_AROUND_SLOT = _mask(ABS_RESERVED, ABS_MT_SLOT)
_REL_XY = _mask(REL_X, REL_Y)
_WHEELS = _mask(REL_WHEEL, REL_HWHEEL)
_STYLUS_OR_PEN = _mask(BTN_STYLUS, BTN_TOOL_PEN)


def has_keys(capabilities: Capabilities) -> bool:
    """Return whether a device has EV_KEY and a KEY_* code; BTN_* codes do not count."""
    has_type = capabilities.ev >> EV_KEY & 1
    return bool(has_type and capabilities.key & (LOW_KEYS | _HIGH_KEYS))


class Facts:
    """The facts about a device that the rules use, derived from its bitmaps.

    Only ``ev_key``, ``key_codes``, ``full_keyboard``, ``rel_xy``, ``wheel`` and ``switches``
    depend on the event types of the device. The others only depend on the codes, as in udev.
    """

    __slots__ = (
        "abs_xy",
        "abs_xyz",
        "accelerometer_property",
        "direct",
        "ev_key",
        "finger",
        "full_keyboard",
        "i2c",
        "joystick_axes",
        "joystick_buttons",
        "key_codes",
        "mouse_button",
        "multitouch",
        "pen",
        "pointing_stick_property",
        "rel_xy",
        "switches",
        "systemd",
        "tablet_pad_buttons",
        "touch",
        "well_known_keys",
        "wheel",
    )

    def __init__(self, capabilities: Capabilities, systemd: int) -> None:
        """Derive the facts; the buttons of a tablet pad depend on the release of ``systemd``."""
        self.systemd = systemd
        self._read_buttons(capabilities.key, capabilities.ev)
        self.key_codes = has_keys(capabilities)
        self._read_axes(capabilities.abs, capabilities.rel, capabilities.ev)
        props = capabilities.props
        self.direct = bool(props >> INPUT_PROP_DIRECT & 1)
        self.pointing_stick_property = bool(props >> INPUT_PROP_POINTING_STICK & 1)
        self.accelerometer_property = bool(props >> INPUT_PROP_ACCELEROMETER & 1)
        self.switches = bool(capabilities.ev >> EV_SW & 1)
        self.i2c = capabilities.bustype == BUS_I2C

    def _read_buttons(self, key: int, ev: int) -> None:
        pen_tool = bool(key >> BTN_TOOL_PEN & 1)
        self.ev_key = bool(ev >> EV_KEY & 1)
        self.pen = bool(key & _STYLUS_OR_PEN)
        self.finger = bool(key >> BTN_TOOL_FINGER & 1) and not pen_tool
        self.touch = bool(key >> BTN_TOUCH & 1)
        self.mouse_button = bool(key & _MOUSE_BUTTONS)
        # systemd 253 (PR 25866) requires BTN_0 and BTN_1, earlier releases BTN_0 and a stylus.
        second = BTN_STYLUS if self.systemd < NEWEST_CHANGE else BTN_1
        self.tablet_pad_buttons = bool(key >> BTN_0 & key >> second & 1) and not pen_tool
        many_mouse_buttons = key >> LAST_MOUSE_BUTTON[0] & 1
        self.joystick_buttons = 0 if many_mouse_buttons else (key & _JOYSTICK_BUTTONS).bit_count()
        self.well_known_keys = (key & _WELL_KNOWN).bit_count()
        self.full_keyboard = self.ev_key and key & KEYBOARD_KEYS == KEYBOARD_KEYS

    def _read_axes(self, axes: int, rel: int, ev: int) -> None:
        relative = bool(ev >> EV_REL & 1)
        self.rel_xy = relative and rel & _REL_XY == _REL_XY
        self.wheel = relative and bool(rel & _WHEELS)
        self.abs_xy = axes & _ABS_XY == _ABS_XY
        self.abs_xyz = self.abs_xy and bool(axes >> ABS_Z & 1)
        # With old kernels, PlayStation 3 gamepads (054c:0268) have nearly all axes. A device with
        # both ABS_MT_SLOT and the unused code before it, ABS_RESERVED, is therefore not multitouch.
        self.multitouch = axes & _ABS_MT == _ABS_MT and axes & _ABS_AROUND_SLOT != _ABS_AROUND_SLOT
        self.joystick_axes = (axes & _JOYSTICK_AXES).bit_count()


def _accelerometer(facts: Facts, found: set[str]) -> None:
    if facts.accelerometer_property or (not facts.ev_key and facts.abs_xyz):
        found.add("accelerometer")


def _pointing_stick(facts: Facts, found: set[str]) -> None:
    if facts.pointing_stick_property:
        found.add("pointingstick")


def _absolute(facts: Facts, found: set[str]) -> None:
    if not facts.abs_xy:
        return
    if facts.pen:
        found.add("tablet")
    elif facts.finger and not facts.direct:
        found.add("touchpad")
    elif facts.mouse_button:
        found.add(_ABS_MOUSE)
    elif facts.touch or facts.direct:
        found.add("touchscreen")
    elif facts.joystick_buttons + facts.joystick_axes:
        found.add("joystick")


def _joystick_without_xy(facts: Facts, found: set[str]) -> None:
    if not facts.abs_xy and facts.joystick_buttons + facts.joystick_axes:
        found.add("joystick")


def _multitouch(facts: Facts, found: set[str]) -> None:
    if not facts.multitouch:
        return
    if facts.pen:
        found.add("tablet")
    elif facts.finger and not facts.direct:
        found.add("touchpad")
    elif facts.touch or facts.direct:
        found.add("touchscreen")


def _tablet_pad(facts: Facts, found: set[str]) -> None:
    if facts.tablet_pad_buttons and "tablet" in found:
        found.add("tablet_pad")


def _wheel_pad(facts: Facts, found: set[str]) -> None:
    if (
        facts.systemd >= NEWEST_CHANGE
        and facts.tablet_pad_buttons
        and facts.wheel
        and not facts.rel_xy
    ):
        found.update(("tablet", "tablet_pad"))


def _mouse(facts: Facts, found: set[str]) -> None:
    # The rules that remove "joystick" come later: a device that loses it does not become a mouse.
    other_pointer = not found.isdisjoint(("tablet", "touchpad", "joystick"))
    if not other_pointer and facts.mouse_button and (facts.rel_xy or not facts.abs_xy):
        found.add("mouse")


def _i2c_mouse(facts: Facts, found: set[str]) -> None:
    if facts.i2c and "mouse" in found:
        found.add("pointingstick")


def _keyboard_not_joystick(facts: Facts, found: set[str]) -> None:
    if facts.ev_key and facts.well_known_keys >= WELL_KNOWN_LIMIT:
        found.discard("joystick")


def _single_control_not_joystick(facts: Facts, found: set[str]) -> None:
    if facts.joystick_buttons + facts.joystick_axes < 2:
        found.discard("joystick")


def _wheel_pad_not_joystick(facts: Facts, found: set[str]) -> None:
    if facts.systemd >= NEWEST_CHANGE and facts.wheel and facts.tablet_pad_buttons:
        found.discard("joystick")


def _key(facts: Facts, found: set[str]) -> None:
    if facts.key_codes:
        found.add("key")


def _keyboard(facts: Facts, found: set[str]) -> None:
    if facts.full_keyboard:
        found.add("keyboard")


def _wheel_only(facts: Facts, found: set[str]) -> None:
    if facts.wheel and not found:
        found.add("key")


def _switch(facts: Facts, found: set[str]) -> None:
    if facts.switches:
        found.add("switch")


class Rule:
    """One of udev's rules for classifying input devices, with its documentation.

    ``apply`` adds or removes classes. ``summary`` completes the sentence "The rule applies if the
    device ...". ``facts`` names the attributes of ``Facts`` that the rule uses, and ``example`` is
    a real device for which it exists. Rules with ``pointer`` are skipped for accelerometers.
    ``since`` is the first release of systemd that has the rule.
    """

    __slots__ = ("apply", "example", "facts", "name", "pointer", "since", "summary")

    def __init__(
        self,
        apply: Callable[[Facts, set[str]], None],
        summary: str,
        facts: tuple[str, ...],
        example: str,
        *,
        pointer: bool = True,
        since: int = OLDEST,
    ) -> None:
        """Derive the name of the rule from the name of its function."""
        self.apply = apply
        self.name = apply.__name__.strip("_").replace("_", "-")
        self.summary = summary
        self.facts = facts
        self.example = example
        self.pointer = pointer
        self.since = since


RULES = (
    Rule(
        _accelerometer,
        "has the accelerometer property, or X, Y and Z but no keys; it gets no other pointer class",
        ("accelerometer_property", "ev_key", "abs_xyz"),
        "DualShock 4 motion sensors (054c:09cc)",
        pointer=False,
    ),
    Rule(
        _pointing_stick,
        "has the pointing stick property",
        ("pointing_stick_property",),
        "TPPS/2 Elan TrackPoint (0002:000a)",
    ),
    Rule(
        _absolute,
        "has X and Y; the class depends on pen, finger, mouse buttons and touch, else joystick",
        (
            "abs_xy",
            "pen",
            "finger",
            "direct",
            "mouse_button",
            "touch",
            "joystick_buttons",
            "joystick_axes",
        ),
        "QEMU USB Tablet (0627:0001), a mouse; Xbox 360 gamepad (045e:028e), a joystick",
    ),
    Rule(
        _joystick_without_xy,
        "has a joystick button or axis, and lacks X or Y",
        ("abs_xy", "joystick_buttons", "joystick_axes"),
        "Heusinkveld Sim Pedals Ultimate (30b7:1003)",
    ),
    Rule(
        _multitouch,
        "has multitouch positions; the class depends on pen, finger and touch",
        ("multitouch", "pen", "finger", "direct", "touch"),
        "PlayStation 3 gamepad with old kernels (054c:0268): has every axis and must not match",
    ),
    Rule(
        _tablet_pad,
        "is a tablet and has the buttons of a tablet pad",
        ("tablet_pad_buttons",),
        "Wacom Intuos4 6x9 Pad (056a:00b9)",
    ),
    Rule(
        _wheel_pad,
        "has the buttons of a tablet pad and a wheel, but no relative X and Y",
        ("tablet_pad_buttons", "wheel", "rel_xy"),
        "XP-PEN Artist 22R Pro pad (28bd:091b), which systemd 252 calls a mouse",
        since=253,
    ),
    Rule(
        _mouse,
        "has mouse buttons, has relative or lacks absolute X and Y, and has no pointer class yet",
        ("mouse_button", "rel_xy", "abs_xy"),
        "Logitech M570 trackball (046d:1028)",
    ),
    Rule(
        _i2c_mouse,
        "is a mouse on an i2c bus, which is a pointing stick",
        ("i2c",),
        "DELL08AF:00 06CB:76AF Mouse (06cb:76af)",
    ),
    Rule(
        _keyboard_not_joystick,
        "has four or more well-known keys of keyboards",
        ("ev_key", "well_known_keys"),
        "Microsoft Nano Transceiver v2.0 (045e:0745)",
    ),
    Rule(
        _single_control_not_joystick,
        "has fewer than two joystick buttons and axes",
        ("joystick_buttons", "joystick_axes"),
        "Sony Vaio Keys (systemd issue 16711): BTN_THUMB among keys",
    ),
    Rule(
        _wheel_pad_not_joystick,
        "has a wheel and the buttons of a tablet pad",
        ("wheel", "tablet_pad_buttons"),
        "tablet pads with numbered buttons and a dial (systemd PR 25866)",
        since=253,
    ),
    Rule(
        _key,
        "has a KEY_* code",
        ("ev_key", "key_codes"),
        "ACPI power button (0000:0001)",
        pointer=False,
    ),
    Rule(
        _keyboard,
        "has all keys from Esc to S",
        ("full_keyboard",),
        "AT Translated Set 2 keyboard (0001:0001)",
        pointer=False,
    ),
    Rule(
        _wheel_only,
        "has a wheel and no class yet",
        ("wheel",),
        "rotary encoder on two GPIO pins, configured as a wheel",
        pointer=False,
    ),
    Rule(
        _switch,
        "has switches",
        ("switches",),
        "ACPI lid switch (0000:0005)",
        pointer=False,
    ),
)


def check_version(systemd: int) -> None:
    """Raise ValueError for a release of systemd that this package does not support."""
    if systemd < OLDEST:
        raise ValueError(f"systemd {systemd} is not supported; the oldest release is {OLDEST}")


def _ordered(found: set[str]) -> tuple[str, ...]:
    """Return the classes in udev's order."""
    if _ABS_MOUSE in found:
        found = {*found, "mouse"}
    return tuple(name for name in CLASSES if name in found)


def classes(capabilities: object, systemd: int = NEWEST_CHANGE) -> tuple[str, ...]:
    """Return the classes that udev's builtin input_id gives a device, in udev's order.

    ``capabilities`` are ``Capabilities``, or what ``Capabilities.from_device`` reads.
    The names are members of ``CLASSES``. ``systemd`` is the release whose rules apply; all releases
    from 253 on have the same rules. Raises ValueError for releases before 252.
    """
    check_version(systemd)
    facts = Facts(Capabilities.from_device(capabilities), systemd)
    found: set[str] = set()
    for rule in RULES:
        if not (rule.pointer and "accelerometer" in found):
            rule.apply(facts, found)
    return _ordered(found)


class Step:
    """The effect of one rule on one device.

    ``applied`` is False if the rule was skipped. ``added`` and ``removed`` are classes, ``facts``
    the facts that the rule reads, as pairs of name and value.
    """

    __slots__ = ("added", "applied", "facts", "removed", "rule")

    def __init__(
        self,
        rule: Rule,
        applied: bool,
        added: tuple[str, ...],
        removed: tuple[str, ...],
        facts: Facts,
    ) -> None:
        """Read the values of the rule's facts."""
        self.rule = rule
        self.applied = applied
        self.added = added
        self.removed = removed
        self.facts = tuple((name, int(getattr(facts, name))) for name in rule.facts)

    def __str__(self) -> str:
        changes = [f"+{name}" for name in self.added] + [f"-{name}" for name in self.removed]
        outcome = " ".join(changes) or ("no change" if self.applied else "skipped")
        facts = " ".join(f"{name}={value}" for name, value in self.facts)
        condition = f"applies if the device {self.rule.summary}"
        return f"{self.rule.name}: {outcome}  ({condition}; {facts})"


def explain(capabilities: object, systemd: int = NEWEST_CHANGE) -> tuple[Step, ...]:
    """Return the facts that each rule used and the classes that it changed, in order.

    ``str(step)`` is a readable line. The parameters and errors are the same as for ``classes``.
    """

    check_version(systemd)
    facts = Facts(Capabilities.from_device(capabilities), systemd)
    found: set[str] = set()
    steps = []
    for rule in RULES:
        before = frozenset(found)
        applied = systemd >= rule.since and not (rule.pointer and "accelerometer" in found)
        if applied:
            rule.apply(facts, found)
        added = tuple(sorted(found - before))
        removed = tuple(sorted(before - found))
        steps.append(Step(rule, applied, added, removed, facts))
    return tuple(steps)
