"""Which advertisements the lab's radio reports."""

import pytest

from harness.bluetooth.link_layer import LinkLayer

IDENTITY, STRANGER = bytes.fromhex("01 f5f4f3f2f1f0"), bytes.fromhex("00 010203040506")
# The sample of Core, Vol 3 Part H D.7.
KEY, PRIVATE = (
    bytes.fromhex("ec0234a357c8ad05341010a60a397d9b")[::-1],
    b"\1\xaa\xfb\x0d\x94\x81\x70",
)
RESOLVED = b"\3" + IDENTITY[1:]
FILTER, ACCEPT = (0x2041, b"\0\1"), (0x2011, IDENTITY)
RESOLVE = [(0x2027, IDENTITY + KEY + bytes(16)), (0x202D, b"\1")]
# The commands, who advertises -> whom the host hears.
CASES = {
    "no filter": ([], STRANGER, STRANGER),
    "not accepted": ([FILTER, ACCEPT], STRANGER, None),
    "accepted": ([FILTER, ACCEPT], IDENTITY, IDENTITY),
    "removed": ([FILTER, ACCEPT, (0x2012, IDENTITY)], IDENTITY, None),
    "private, without its key": ([FILTER, ACCEPT], PRIVATE, None),
    "private, with its key": ([FILTER, ACCEPT, *RESOLVE], PRIVATE, RESOLVED),
    "after a reset": ([*RESOLVE, (0x0C03, b""), FILTER, ACCEPT], PRIVATE, None),
    "network privacy": (RESOLVE, IDENTITY, None),
    "device privacy": ([*RESOLVE, (0x204E, IDENTITY + b"\1")], IDENTITY, IDENTITY),
}


@pytest.mark.parametrize(("commands", "peer", "heard"), CASES.values(), ids=CASES)
def test_the_radio_obeys_its_lists(commands, peer, heard):
    events = []
    radio = LinkLayer(lambda c: radio.from_radio(b"\4\x0e\4\1" + c[1:3] + b"\0"), events.append)
    for opcode, data in commands:
        radio.from_host(b"\1" + opcode.to_bytes(2, "little") + bytes([len(data)]) + data)
    radio.from_radio(b"\4\x3e\x1a\x0d\1\x13\0" + peer + bytes(15))
    assert [event[7:14] for event in events[len(commands) :]] == [heard] * bool(heard)


@pytest.mark.parametrize(("drops_duplicates", "reports"), [(1, 1), (0, 3)])
def test_each_scan_reports_a_directed_advertisement_only_once(drops_duplicates, reports):
    events = []
    radio = LinkLayer(lambda c: radio.from_radio(b"\4\x0e\4\1" + c[1:3] + b"\0"), events.append)
    directed = b"\4\x3e\x1a\x0d\1\x15\0" + IDENTITY + bytes(15)
    for scans in (1, 2):
        radio.from_host(bytes.fromhex("01422006 01") + bytes([drops_duplicates]) + bytes(4))
        for _ in range(3):
            radio.from_radio(directed)
        assert events.count(directed) == scans * reports


UPDATED = bytes.fromhex("043e0a 03 00 0300 0c00 0000 9001")


@pytest.mark.parametrize(("answer", "is_updated"), [("0120200e", True), ("01212003", False)])
def test_the_host_is_asked_about_the_interval_that_a_device_wants(answer, is_updated):
    events = []
    radio = LinkLayer(lambda _: None, events.append)
    radio.from_radio(UPDATED)
    assert events == [bytes.fromhex("043e0b 06 0300 0c00 0c00 0000 9001")]
    radio.from_host(bytes.fromhex(f"{answer} 0300"))
    assert (UPDATED in events) is is_updated


def test_the_host_is_not_asked_about_its_own_update():
    events = []
    radio = LinkLayer(lambda _: None, events.append)
    radio.from_host(bytes.fromhex("0113200e 0300"))
    radio.from_radio(UPDATED)
    assert events == [UPDATED]


CONNECTING, REFUSED = bytes.fromhex("040f04 00 01 4320"), bytes.fromhex("040e04 01 0e20 0c")
CONNECTED = bytes.fromhex("043e1f 0a 00") + bytes(29)
CANCELLED = [bytes.fromhex("040e04 01 0e20 00"), bytes.fromhex("043e1f 0a 02") + bytes(29)]


@pytest.mark.parametrize(
    ("before", "answer"),
    [([], [REFUSED]), ([CONNECTING], CANCELLED), ([CONNECTING, CONNECTED], [REFUSED])],
)
def test_only_an_attempt_that_is_under_way_can_be_cancelled(before, answer):
    events = []
    radio = LinkLayer(lambda _: None, events.append)
    for event in (*before, REFUSED):
        radio.from_radio(event)
    assert events == [*before, *answer]
