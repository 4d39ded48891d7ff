"""The relay sets fuzz and flat of the input node after each connection, and restores them."""

from __future__ import annotations

import threading

import pytest
from uinputrelay import Axis, largest

from .devices import BTN_SOUTH, SYN, Bench, Plug, Read, Source, axis, desired, gamepad, key

pytestmark = pytest.mark.lab
TRIGGER, RX = 2, 3


@pytest.mark.ci
def test_a_change_below_half_the_fuzz_is_dropped_and_one_below_the_fuzz_is_smoothed(
    bench: Bench, plug: Plug, read: Read
) -> None:
    bench.apply(desired(gamepad(), axes={RX: Axis(fuzz=8)}))
    source = plug(gamepad())
    (node,) = bench.wait_connected()
    reader = read(node.path or "")
    for value in (129, 127, 130, 126, 128) * 20:
        source.frame(axis(RX, value))
    bench.step_until_idle()
    assert reader.events() == []
    # Linux, drivers/input/input.c, input_defuzz_abs_event: (3 * 128 + 134) / 4
    source.frame(axis(RX, 134))
    bench.step_until_idle()
    assert reader.events() == [axis(RX, 129), SYN]
    source.frame(axis(RX, 200), key(BTN_SOUTH, 1))
    bench.step_until_idle()
    assert reader.events() == [axis(RX, 200), key(BTN_SOUTH, 1), SYN]


def test_the_mirror_does_not_apply_the_fuzz_again(bench: Bench, plug: Plug, read: Read) -> None:
    bench.apply(desired(gamepad(), axes={RX: Axis(fuzz=16)}))
    source = plug(gamepad())
    (node,) = bench.wait_connected()
    device, mirror = read(source.path), read(node.path or "")
    for value in range(0, 256, 3):
        source.frame(axis(RX, value))
        bench.engine.step(0.01)
    bench.step_until_idle()
    sent = device.events()
    assert len(sent) > 20
    assert mirror.events() == sent


def test_fuzz_and_flat_are_set_again_after_a_reconnect(bench: Bench, plug: Plug) -> None:
    bench.apply(desired(gamepad(), axes={RX: Axis(4, 8), 0: Axis(fuzz=2)}))
    for _ in range(2):
        source = plug(gamepad())
        bench.wait_connected()
        assert (source.absinfo(RX).fuzz, source.absinfo(RX).flat) == (4, 8)
        assert (source.absinfo(0).fuzz, source.absinfo(0).flat) == (2, 15)
        source.unplug()
        bench.wait_disconnected()


def test_an_axis_without_a_setting_returns_to_the_reported_values(bench: Bench, plug: Plug) -> None:
    source = plug(gamepad())
    before = source.absinfo(RX)
    bench.apply(desired(gamepad(), axes={RX: Axis(4, 8)}))
    bench.wait_connected()
    assert source.absinfo(RX) == before._replace(fuzz=4, flat=8)
    bench.apply(desired(gamepad()))
    assert source.absinfo(RX) == before


@pytest.mark.parametrize("last", [(desired(gamepad(), types=frozenset()),), ()])
def test_the_axes_are_restored_when_a_node_is_no_longer_read_or_desired(
    bench: Bench, plug: Plug, last: tuple[object, ...]
) -> None:
    source = plug(gamepad())
    before = source.absinfo(RX)
    bench.apply(desired(gamepad(), axes={RX: Axis(4, 8)}))
    bench.wait_connected()
    bench.apply(*last)  # type: ignore[arg-type]
    assert source.absinfo(RX) == before


def test_the_value_of_an_axis_does_not_change(bench: Bench, plug: Plug, read: Read) -> None:
    source = plug(gamepad())
    bench.apply(desired(gamepad()))
    (node,) = bench.wait_connected()
    reader = read(node.path or "")
    source.frame(axis(RX, 201))
    bench.apply(desired(gamepad(), axes={RX: Axis(4, 8)}))
    bench.step_until_idle()
    assert source.absinfo(RX).value == 201
    assert reader.events() == [axis(RX, 201), SYN]


def test_the_largest_of_two_settings_is_set(bench: Bench, plug: Plug) -> None:
    first, second = {RX: Axis(4, None), 0: Axis(None, 3)}, {RX: Axis(2, 9)}
    assert largest(first, second) == {0: Axis(None, 3), RX: Axis(4, 9)}
    source = plug(gamepad())
    bench.apply(desired(gamepad(), axes=largest(first, second)))
    bench.wait_connected()
    assert (source.absinfo(RX).fuzz, source.absinfo(RX).flat) == (4, 9)


def test_readers_of_the_mirror_see_the_desired_flat_and_no_fuzz(
    bench: Bench, plug: Plug, read: Read
) -> None:
    plug(gamepad())
    bench.apply(desired(gamepad(), axes={RX: Axis(4, 8)}))
    (node,) = bench.wait_connected()
    assert read(node.path or "").absinfo(RX) == gamepad().absinfo[RX]._replace(fuzz=0, flat=8)
    bench.apply(desired(gamepad()))
    assert read(node.path or "").absinfo(RX) == gamepad().absinfo[RX]


@pytest.mark.ci
def test_a_position_within_the_flat_is_reported_as_the_centre_if_the_axis_rests_there(
    bench: Bench, plug: Plug, read: Read
) -> None:
    bench.apply(desired(gamepad(), axes={RX: Axis(flat=8), TRIGGER: Axis(flat=8)}))
    source = plug(gamepad())
    (node,) = bench.wait_connected()
    reader = read(node.path or "")
    for value in (120, 125, 136, 137, 130):
        source.frame(axis(RX, value))
    source.frame(axis(TRIGGER, 125))
    bench.step_until_idle()
    assert reader.events() == [
        axis(RX, 137), SYN, axis(RX, 128), SYN, axis(TRIGGER, 125), SYN,
    ]  # fmt: skip
    bench.apply(desired(gamepad()))
    assert reader.events() == [axis(RX, 130), SYN]


def test_a_flat_for_a_larger_range_reaches_neither_the_events_nor_the_readers(
    bench: Bench, plug: Plug, read: Read
) -> None:
    bench.apply(desired(gamepad(), axes={RX: Axis(3300, 3300), TRIGGER: Axis(flat=3300)}))
    source = plug(gamepad())
    (node,) = bench.wait_connected()
    reader = read(node.path or "")
    source.frame(axis(RX, 255))
    bench.step_until_idle()
    assert reader.events() == [axis(RX, 255), SYN]
    assert (reader.absinfo(RX).flat, reader.absinfo(TRIGGER).flat) == (15, 15)


def test_an_axis_that_moves_while_it_is_set_keeps_its_newest_value(
    bench: Bench, plug: Plug, read: Read
) -> None:
    """EVIOCSABS writes a value that was read earlier; it must not overwrite a newer report."""
    source = plug(gamepad())
    bench.apply(desired(gamepad()))
    (node,) = bench.wait_connected()
    reader = read(node.path or "")
    for n in range(40):
        reports = [(n * 7 + offset) % 256 for offset in range(20)]
        moving = threading.Thread(target=_report, args=(source, reports))
        moving.start()
        bench.apply(desired(gamepad(), axes={RX: Axis(flat=n % 2 + 1)}))
        moving.join()
        bench.step_until_idle()
        reader.events()
        assert source.absinfo(RX).value == reports[-1]
        assert reader.state()[1][RX] == reports[-1]


def _report(source: Source, values: list[int]) -> None:
    for value in values:
        source.frame(axis(RX, value))
