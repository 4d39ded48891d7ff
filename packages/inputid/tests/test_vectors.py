"""The random devices of the end-to-end tests cover every rule, and ``shrink`` finds minimal ones."""

from __future__ import annotations

from collections import Counter
from random import Random

import pytest

from inputid import CLASSES, Capabilities, classes, explain
from inputid import _rules as rules

from .lab.uinput import representable
from .lab.vectors import random_capabilities, shrink

SEED, COUNT = 20_260, 600
VECTORS = [representable(random_capabilities(rng)) for rng in [Random(SEED)] for _ in range(COUNT)]


@pytest.mark.parametrize("systemd", [252, 253])
def test_random_devices_cover_every_class(systemd: int) -> None:
    print(f"seed {SEED}")
    seen = Counter(name for vector in VECTORS for name in classes(vector, systemd))
    assert set(seen) == set(CLASSES)
    assert min(seen.values()) >= COUNT // 50


@pytest.mark.parametrize("rule", rules.RULES, ids=lambda rule: rule.name)
def test_random_devices_cover_every_rule(rule: rules.Rule) -> None:
    steps = [step for vector in VECTORS for step in explain(vector) if step.rule is rule]
    assert sum(1 for step in steps if step.added or step.removed) >= 3


def test_random_devices_cover_the_differences_between_252_and_253() -> None:
    assert (
        sum(1 for vector in VECTORS if classes(vector, 252) != classes(vector, 253)) >= COUNT // 50
    )


def test_a_seed_always_gives_the_same_devices() -> None:
    first, second = (random_capabilities(Random(7)) for _ in range(2))
    assert first == second


def test_representable_does_not_change_a_representable_device() -> None:
    assert all(representable(vector) == vector for vector in VECTORS)


REPRESENTABLE = [
    ("EV_SYN is added", Capabilities(), Capabilities(ev=1)),
    ("KEY_RESERVED is removed", Capabilities(ev=3, key=3), Capabilities(ev=3, key=2)),
    ("codes without their type", Capabilities(ev=1, key=2, abs=3), Capabilities(ev=1)),
    ("force feedback is removed", Capabilities(ev=1 << 0x15 | 1), Capabilities(ev=1)),
    (
        "a missing axis reads as zeros",
        Capabilities(ev=9, abs=1, x=(0, 9, 1), y=(0, 9, 1)),
        Capabilities(ev=9, abs=1, x=(0, 9, 1), y=(0, 0, 0)),
    ),
]


@pytest.mark.parametrize(
    ("wanted", "made"), [row[1:] for row in REPRESENTABLE], ids=[row[0] for row in REPRESENTABLE]
)
def test_the_nearest_representable_device(wanted: Capabilities, made: Capabilities) -> None:
    assert representable(wanted) == made


def test_shrinking_keeps_only_the_bits_that_cause_a_difference() -> None:
    cause = Capabilities(key=1 << 0x120 | 1 << 0x121, abs=1)
    device = Capabilities(ev=0b101011, key=0xFFFFF << 0x110, abs=0x3003F, vendor=7, x=(0, 1, 2))
    tried = []

    def differs(value: Capabilities) -> bool:
        tried.append(value)
        return value.key & cause.key == cause.key and bool(value.abs & 1)

    assert shrink(device, differs) == cause
    assert len(tried) == len(set(tried))
