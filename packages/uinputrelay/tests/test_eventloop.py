"""The handlers that the event loop calls, and its timers."""

from __future__ import annotations

import errno
import os
import threading
import time
from collections.abc import Iterator
from dataclasses import dataclass, field
from types import SimpleNamespace

import pytest
from uinputrelay._engine import eventloop
from uinputrelay._engine.eventloop import IMMEDIATELY, NEVER, RESYNC, EventLoop


@dataclass
class Owner:
    """Records the calls that a loop makes."""

    now: float = 0.0
    reconciled: int = 0
    woken: int = 0
    looked: list[float] = field(default_factory=list)

    def __post_init__(self) -> None:
        self.loop = EventLoop(
            reconcile=self.reconcile,
            on_wake=self.on_wake,
            on_look=self.looked.append,
            clock=lambda: self.now,
        )
        self.loop.restart_timer()

    def reconcile(self) -> None:
        self.reconciled += 1
        self.loop.restart_timer()

    def on_wake(self) -> None:
        self.woken += 1


@pytest.fixture
def owner() -> Iterator[Owner]:
    new_owner = Owner()
    yield new_owner
    new_owner.loop.close()


def test_an_error_of_a_handler_is_raised(owner: Owner) -> None:
    def fail() -> None:
        raise OSError(errno.EMFILE, "Too many open files")

    readable = os.eventfd(1)
    owner.loop.watch(readable, fail)
    with pytest.raises(OSError, match="Too many open files"):
        owner.loop.step()
    os.close(readable)


@pytest.mark.parametrize(
    ("delays", "due"),
    [
        ((), RESYNC),
        ((5.0, 0.5), 0.5),
        ((0.5, 5.0), 0.5),
        ((RESYNC + 1,), RESYNC),
        ((IMMEDIATELY,), 0),
    ],
    ids=["nothing scheduled", "sooner", "later", "after the resync", "immediately"],
)
def test_reconcile_is_called_at_the_earliest_scheduled_time(
    owner: Owner, delays: tuple[float, ...], due: float
) -> None:
    for delay in delays:
        owner.loop.schedule(delay)
    if due:
        owner.now = due - 0.1
        owner.loop.step()
        assert owner.reconciled == 0
    owner.now = due
    owner.loop.step()
    assert owner.reconciled == 1


def test_the_devices_are_looked_at_every_two_seconds_while_that_is_set(owner: Owner) -> None:
    for now, is_looking in ((0, True), (2, True), (3.9, True), (4, True), (6, False), (9, False)):
        owner.now = now
        owner.loop.set_looking(is_looking)
        owner.loop.step()
    assert owner.looked == [2.0, 4.0]
    assert owner.reconciled == 0


def test_idle_time_before_a_reconcile_does_not_delay_what_is_scheduled_after_it(
    owner: Owner, monkeypatch: pytest.MonkeyPatch
) -> None:
    delays: list[float] = []

    def poll(timeout: float, _: int) -> list[tuple[int, int]]:
        delays.append(timeout)
        return []

    owner.loop.step()
    owner.now = 30.0
    owner.reconcile()
    owner.loop.schedule(0.5)
    with monkeypatch.context() as patched:
        patched.setattr(owner.loop, "_epoll", SimpleNamespace(poll=poll))
        owner.loop.step(60)
    assert delays == [0.5]


def test_a_step_ends_when_reconcile_is_due_even_if_an_earlier_one_ended_sooner(
    owner: Owner, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(owner.loop, "_clock", time.monotonic)
    began = time.monotonic()
    owner.loop.restart_timer()
    owner.loop.schedule(0.05)
    owner.loop.wake()
    while not owner.reconciled:
        owner.loop.step(NEVER)
    assert owner.woken == 1
    assert time.monotonic() - began >= 0.05


def test_another_thread_can_wake_and_stop_the_loop(owner: Owner) -> None:
    thread = threading.Thread(target=owner.loop.run)
    thread.start()
    owner.loop.stop()
    thread.join()
    assert owner.woken == 1


def test_the_loop_reconciles_after_an_unexpected_error(
    owner: Owner, monkeypatch: pytest.MonkeyPatch, caplog: pytest.LogCaptureFixture
) -> None:
    def fail() -> None:
        owner.loop.stop()
        raise RuntimeError("a defect")

    monkeypatch.setattr(eventloop, "RETRY", 0.0)
    monkeypatch.setattr(owner.loop, "_on_wake", fail)
    owner.loop.wake()
    owner.loop.run()
    assert "the relay continues" in caplog.text
    monkeypatch.setattr(owner.loop, "_on_wake", lambda: None)
    owner.loop.step()
    assert owner.reconciled == 1


def test_repeated_exceptions_get_growing_pauses_and_one_traceback(monkeypatch, caplog) -> None:
    outcomes = [*[KeyError("a")] * 7, None, KeyError("a")]
    pauses = []

    def apply() -> None:
        loop.wake()  # as the engine does for a desired state that it could not apply
        if not outcomes:
            loop.stop()
        elif error := outcomes.pop(0):
            raise error

    monkeypatch.setattr(eventloop.time, "sleep", pauses.append)
    loop = EventLoop(reconcile=lambda: None, on_wake=apply, on_look=print)
    loop.wake()
    loop.run()
    loop.close()
    assert pauses == [0.1, 0.2, 0.4, 0.8, 1.6, 2.0, 2.0, 0.1]
    assert len(caplog.records) == 2
