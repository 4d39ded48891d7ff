"""When a changed slice is published."""

from __future__ import annotations

import pytest
from bluetooth_operator.act.api.slice_publication import Publication
from draplugin import Device, Taint

AWAY = (Taint("bluetooth.liken.sh/disconnected", "NoExecute"),)


def pad(name: str = "pad", connected: bool = True) -> Device:
    taints = () if connected else AWAY
    return Device(name="a0", attributes={"name": name, "connected": connected}, taints=taints)


ROWS: dict[str, tuple[list[tuple[float, Device]], list[float]]] = {
    "the first devices wait for quiet": ([(0, pad()), (1, pad()), (1.5, pad())], [1.5]),
    "a lost connection is published immediately": (
        [(0, pad()), (1.5, pad()), (5, pad(connected=False))],
        [1.5, 5],
    ),
    "a restored connection is published immediately": (
        [(0, pad(connected=False)), (2, pad(connected=False)), (3, pad())],
        [2, 3],
    ),
    "each change extends the quiet time": (
        [(0, pad("a")), (1, pad("b")), (2, pad("c")), (3.5, pad("c"))],
        [3.5],
    ),
    "but to no more than ten seconds": (
        [(float(n), pad(str(n))) for n in range(12)],
        [10],
    ),
    "a change that was reverted is not published": (
        [(0, pad()), (1.5, pad()), (2, pad("x")), (3, pad()), (9, pad())],
        [1.5],
    ),
}


@pytest.mark.parametrize(("offers", "published"), ROWS.values(), ids=ROWS)
def test_when_devices_are_published(
    offers: list[tuple[float, Device]], published: list[float]
) -> None:
    publication = Publication()
    out = [at for at, device in offers if publication.offer([device], at) is not None]
    assert out == published


@pytest.mark.parametrize(("taints", "due"), [((), 5.0), (AWAY, 6.5)], ids=["usable", "tainted"])
def test_a_new_device_waits_only_if_no_pod_could_use_it_yet(taints, due):
    publication = Publication()
    devices = [pad(), Device(name="b0", taints=taints)]
    offers = [(0.0, devices[:1]), (1.5, devices[:1]), (5.0, devices), (6.5, devices)]
    assert [at for at, offered in offers if publication.offer(offered, at)] == [1.5, due]


def test_a_connection_that_is_lost_all_the_time_is_published_every_three_seconds() -> None:
    publication = Publication()
    flapping = [(2 + number / 5, pad(connected=bool(number % 2))) for number in range(150)]
    changes = [(0.0, pad()), (1.5, pad()), *flapping]
    out = [at for at, device in changes if publication.offer([device], at) is not None]
    assert len([at for at in out if at < 4]) == 10
    assert len([at for at in out if 10 <= at < 25]) == 5


def test_a_delayed_publication_has_a_due_time() -> None:
    publication = Publication()
    publication.offer([pad()], 100.0)
    assert publication.due(100.5) == 101.5
    assert publication.offer([pad()], 101.5) is not None
    assert publication.due(101.5) == 101.5
