"""Random capabilities near the limits of the rules, and their reduction to a minimal example."""

from __future__ import annotations

from collections.abc import Callable, Sequence
from random import Random

from inputid import Capabilities
from inputid import _bitmap as bitmap

# Codes on both sides of the limits of each range that a rule reads.
JOYSTICK_EDGES = (
    0x11F,
    0x120,
    0x121,
    0x13E,
    0x13F,
    0x220,
    0x221,
    0x223,
    0x2C0,
    0x2C1,
    0x2E6,
    0x2E7,
)
JOYSTICK_MISSES = (0x21F, 0x224, 0x2BF, 0x2E8)
MOUSE_EDGES = (0x10F, 0x110, 0x111, 0x11E, 0x11F)
TOOLS = (0x140, 0x144, 0x145, 0x146, 0x14A, 0x14B, 0x14C)
# Tools that touch a surface: none, a finger, a touchscreen, a pen.
TOOL_SETS = ((), (), (), (0x145,), (0x145, 0x14A), (0x14A,), (0x140, 0x14A), (0x14B,))
PAD_BUTTONS = (0x100, 0x101, 0x102)
# Tablet pads by the rule of systemd 252: a button and a stylus.
STYLUS_PADS = ((), (), (), (), (), (), (0x100, 0x14B), (0x100, 0x101, 0x14B))
KEY_EDGES = (0, 1, 31, 32, 63, 64, 0xFF, 0x15F, 0x160, 0x21F, 0x22F, 0x230, 0x2BF, 0x2FF)
WELL_KNOWN = (29, 58, 69, 110, 113, 140, 144, 155, 164, 224)
AXIS_EDGES = (3, 4, 5, 0x10, 0x16, 0x17, 0x18, 0x19, 0x28)
MULTITOUCH = (0x2E, 0x2F, 0x35, 0x36)
WHEELS = (6, 7, 8)
BUSES = (3, 5, 0x11, 0x17, 0x18, 0x19, 0x1D)


def _some(rng: Random, codes: Sequence[int], counts: Sequence[int]) -> list[int]:
    return rng.sample(codes, min(rng.choice(counts), len(codes)))


def _with_chance(rng: Random, codes: Sequence[int], chance: float) -> list[int]:
    return [code for code in codes if rng.random() < chance]


def _keyboard_keys(rng: Random) -> list[int]:
    """Return no keys, a complete or almost complete keyboard, or about four well-known keys."""
    block = list(range(1, 32))
    if rng.random() < 0.5:
        block.remove(rng.choice((1, 16, 31)))
    return rng.choice(
        (
            list,
            lambda: _some(rng, KEY_EDGES, (1, 1, 2)),
            lambda: _some(rng, WELL_KNOWN, (3, 4, 4, 5)),
            lambda: block + _some(rng, WELL_KNOWN, (0, 2, 3)),
        )
    )()


def _keys(rng: Random) -> list[int]:
    return [
        *_some(rng, JOYSTICK_EDGES, (0, 0, 1, 1, 2, 3)),
        *_some(rng, JOYSTICK_MISSES, (0, 0, 0, 1)),
        *_some(rng, MOUSE_EDGES, (0, 0, 1, 2)),
        *rng.choice(TOOL_SETS),
        *_with_chance(rng, TOOLS, rng.choice((0, 0, 0.2))),
        *_with_chance(rng, PAD_BUTTONS, rng.choice((0, 0.4, 0.9))),
        *rng.choice(STYLUS_PADS),
        *(_keyboard_keys(rng) if rng.random() < 0.6 else []),
    ]


def _axes(rng: Random) -> list[int]:
    return [
        *rng.choice(([], [], [0, 1], [0, 1], [0, 1, 2], [0], [1, 2], [0, 2])),
        *_some(rng, AXIS_EDGES, (0, 0, 1, 1, 2)),
        *_with_chance(rng, MULTITOUCH, rng.choice((0, 0, 0.5, 0.9))),
    ]


def _axis(rng: Random) -> tuple[int, int, int]:
    low = rng.choice((0, 0, -32768, -1, 400, rng.randrange(-(10**9), 10**9)))
    high = low + rng.choice((0, 1, 99, 1022, 65535, rng.randrange(10**9)))
    return low, high, rng.choice((0, 0, -1, 1, 12, 8192, rng.randrange(1, 10**6)))


def random_capabilities(rng: Random) -> Capabilities:
    """Return random capabilities, in which the event types usually match the codes."""
    key, axes = _keys(rng), _axes(rng)
    relative = _with_chance(rng, (0, 1), rng.choice((0, 0.9))) + _with_chance(
        rng, WHEELS, rng.choice((0, 0.4))
    )
    filled = {"key": key, "rel": relative, "abs": axes}
    types = [bitmap.TYPES[name] for name, codes in filled.items() if codes]
    return Capabilities(
        ev=bitmap.from_codes(
            [0, *_with_chance(rng, types, 0.95), *_with_chance(rng, (1, 2, 3, 4, 5), 0.1)]
        ),
        **{name: bitmap.from_codes(codes) for name, codes in filled.items()},
        props=bitmap.from_codes(_with_chance(rng, range(8), rng.choice((0, 0, 0.15)))),
        bustype=rng.choice(BUSES),
        vendor=rng.randrange(1 << 16),
        product=rng.randrange(1 << 16),
        x=_axis(rng),
        y=_axis(rng),
    )


def _smaller(value: Capabilities) -> list[Capabilities]:
    """Return all capabilities that have one bit, axis or ID less."""
    steps = [
        value.replace(**{name: getattr(value, name) & ~(1 << code)})
        for name in bitmap.NAMES
        for code in bitmap.codes_of(getattr(value, name))
    ]
    steps += [value.replace(**{name: None}) for name in "xy" if getattr(value, name)]
    ids = ("bustype", "vendor", "product", "version")
    return steps + [value.replace(**{name: 0}) for name in ids if getattr(value, name)]


def shrink(value: Capabilities, differs: Callable[[Capabilities], bool]) -> Capabilities:
    """Return minimal capabilities for which ``differs`` is still true."""
    for step in _smaller(value):
        if differs(step):
            return shrink(step, differs)
    return value
