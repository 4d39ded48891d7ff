"""The declaration of a mirror: a snapshot without the codes and values that uinput must not get."""

from __future__ import annotations

from dataclasses import replace
from pathlib import Path

import pytest
from uinputrelay import AbsInfo, Snapshot
from uinputrelay._mirrors.spec import mirror_spec
from uinputrelay._mirrors.uinput import Mirror

PAD = Snapshot(
    "Pad", 5, 0x054C, 0x0CE6, 0x8100, props=(6,),
    types={0: (), 1: (304,), 3: (0,), 4: (4,), 0x11: (0,), 0x14: (), 0x15: (80,)},
    absinfo={0: AbsInfo(200, 0, 255, 4, 15, 9)},
)  # fmt: skip


def test_identity_and_codes_are_copied_without_force_feedback_and_repeat() -> None:
    spec = mirror_spec(PAD)
    assert (spec.name, spec.ids, spec.props) == (b"Pad", (5, 0x054C, 0x0CE6, 0x8100), (6,))
    assert spec.types == {1: (304,), 3: (0,), 4: (4,), 0x11: (0,)}
    assert spec.differences == ()


def test_the_mirror_has_no_fuzz_and_starts_at_rest() -> None:
    assert mirror_spec(replace(PAD, props=())).absinfo == {0: AbsInfo(128, 0, 255, 0, 15, 9)}


def test_key_unknown_is_declared_with_keyboard_keys_only() -> None:
    keyed = replace(PAD, props=(), types={1: (30, 304)})
    assert mirror_spec(keyed).types[1] == (30, 240, 304)
    assert 240 not in mirror_spec(PAD).types[1]
    assert 240 not in keyed.codes(1)
    sensor = replace(PAD, types={3: (0,)})
    assert 1 not in mirror_spec(sensor).types


def test_codes_that_turn_radios_off_are_omitted_and_reported() -> None:
    """The kernel has already received them from the input node (net/rfkill/input.c)."""
    lid = mirror_spec(replace(PAD, types={1: (304,), 5: (0, 3)}))
    assert lid.types == {1: (304,), 5: (0,)}
    remote = mirror_spec(replace(PAD, props=(), types={1: (30, 237, 238, 239, 246, 247)}))
    assert remote.types == {1: (30, 240)}
    assert (*remote.differences, *lid.differences) == (
        "KEY_BLUETOOTH: omitted, because the kernel turns radios off with it",
        "KEY_WLAN: omitted, because the kernel turns radios off with it",
        "KEY_UWB: omitted, because the kernel turns radios off with it",
        "KEY_WWAN: omitted, because the kernel turns radios off with it",
        "KEY_RFKILL: omitted, because the kernel turns radios off with it",
        "SW_RFKILL_ALL: omitted, because the kernel turns radios off with it",
    )


def test_values_that_uinput_does_not_accept_are_changed_and_reported() -> None:
    odd = Snapshot(
        "x" * 90, 5, 1, 1, 1,
        types={3: (0, 1, 0x2F)},
        absinfo={0: AbsInfo(0, 9, 1), 1: AbsInfo(0, 0, 10, 0, 20), 0x2F: AbsInfo(3, 0, 255)},
    )  # fmt: skip
    spec = mirror_spec(odd)
    assert spec.name == b"x" * 80
    assert spec.absinfo[0][1:3] == (1, 9)
    assert spec.absinfo[1].flat == 10
    assert spec.absinfo[0x2F] == AbsInfo(0, 0, 99)
    assert spec.differences == (
        "ABS_X: minimum 9 and maximum 1 exchanged",
        "ABS_Y: flat 10 instead of 20",
        "ABS_MT_SLOT: maximum 99 instead of 255",
        "name: shortened from 90 to 80 bytes",
    )


def test_a_negative_number_of_slots_becomes_one() -> None:
    odd = Snapshot("x", 5, 1, 1, 1, types={3: (0x2F,)}, absinfo={0x2F: AbsInfo(0, -9, -5)})
    spec = mirror_spec(odd)
    assert spec.absinfo[0x2F] == AbsInfo(0, -9, 0)
    assert spec.differences == ("ABS_MT_SLOT: maximum 0 instead of -5",)


def test_a_device_without_a_name_gets_a_question_mark() -> None:
    spec = mirror_spec(replace(PAD, name=""))
    assert spec.name == b"?"
    assert len(spec.differences) == 1


def test_a_range_wider_than_an_int_allows_any_flat() -> None:
    """The kernel checks flat only if maximum minus minimum does not overflow."""
    wide = AbsInfo(0, -(1 << 31), (1 << 31) - 1, 0, 100)
    assert mirror_spec(replace(PAD, absinfo={0: wide})).absinfo[0].flat == 100


def test_without_uinput_the_error_says_how_to_load_it(tmp_path: Path) -> None:
    with pytest.raises(FileNotFoundError, match="modprobe uinput"):
        Mirror(mirror_spec(PAD), "test/0", str(tmp_path / "uinput"))


@pytest.mark.parametrize(
    ("name", "expected"),
    [
        ("リ" * 27, "リ" * 26),
        ("a" * 79 + "ü", "a" * 79),
        ("a" * 78 + "🎮", "a" * 78),
        ("ü" * 40, "ü" * 40),
    ],
)
def test_a_long_name_is_cut_between_characters(name: str, expected: str) -> None:
    assert mirror_spec(Snapshot(name, 5, 1, 2, 3)).name.decode() == expected
