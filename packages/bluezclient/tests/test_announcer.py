"""When the kernel is made to announce a classic link that bluetoothd does not show."""

import asyncio

import pytest
from bluezclient import Address, Device, State
from bluezclient.kernel import LinkAnnouncer, Links, _announcer

RADIO = Address("04:4A:69:66:92:27")
PAD = Address("A0:AB:51:33:B7:12")
REMOTE = Address("C0:AB:51:33:B7:13")
LINKED = Links(established=frozenset({PAD}), classic=frozenset({PAD}))
WITH_ATTEMPT = Links(connecting=frozenset({REMOTE}), classic=frozenset({PAD}))
# The radios that are watched, and for each second: the kernel's links and whether bluetoothd shows
# the pad as connected -> the seconds at which the pad is asked for its name.
STORIES = {
    "an ordinary connection": ({RADIO}, {1: (LINKED, False), 1.3: (LINKED, True)}, []),
    "a link that is not announced": ({RADIO}, {1: (LINKED, False), 2: (LINKED, True)}, [1.5]),
    "a link from before the start": ({RADIO}, {0: (LINKED, False), 2: (LINKED, True)}, [0.5]),
    "a question that is lost": ({RADIO}, {1: (LINKED, False), 8: (LINKED, True)}, [1.5, 6.5]),
    "a link that ends at once": ({RADIO}, {1: (LINKED, False), 1.3: (Links(), False)}, []),
    "an LE link": ({RADIO}, {1: (Links(established=frozenset({PAD})), False)}, []),
    "a radio that is not watched": (set(), {1: (LINKED, False)}, []),
    "an LE attempt": ({RADIO}, {1: (WITH_ATTEMPT, False), 3.1: (LINKED, False), 4: (LINKED, True)}, [3.25]),
    "endless LE attempts": ({RADIO}, {1: (WITH_ATTEMPT, False), 27: (WITH_ATTEMPT, True)}, [26.5]),
}  # fmt: skip


class Kernel:
    def __init__(self):
        self.links = Links()
        self.asked = []
        self.read_at = 0.0

    def open(self, changed):
        self.changed = changed
        return self

    def read(self, radios):
        self.read_at = asyncio.get_running_loop().time()
        return dict.fromkeys(radios, self.links)

    def ask_for_name(self, radio, device):
        assert (radio, device) == (RADIO, PAD)
        self.asked.append(asyncio.get_running_loop().time())


def bluez(*, connected):
    pad = Device(
        path="/pad", adapter="/hci0", adapter_address=RADIO, address=PAD, connected=connected
    )
    return State(devices={pad.path: pad})


@pytest.mark.looptime
@pytest.mark.parametrize(("radios", "story", "asked"), STORIES.values(), ids=STORIES)
async def test_only_a_link_that_stays_unannounced_is_asked_for(monkeypatch, radios, story, asked):
    kernel = Kernel()
    monkeypatch.setattr(_announcer, "ClassicLinks", kernel.open)
    state = bluez(connected=False)
    announcer = LinkAnnouncer(lambda: state)
    announcer.watch_only(frozenset(radios))
    loop = asyncio.get_running_loop()
    start = loop.time()
    task = asyncio.create_task(announcer.run())
    for second, (links, is_shown) in story.items():
        await asyncio.sleep(start + second - loop.time())
        is_new = links.classic > kernel.links.classic
        kernel.links = links
        state = bluez(connected=is_shown)
        if is_new:
            kernel.changed()
    await asyncio.sleep(start + 60 - loop.time())
    assert [time - start for time in kernel.asked] == pytest.approx(asked)
    assert kernel.read_at - start < 30, "it has gone on polling"
    task.cancel()
    await asyncio.gather(task, return_exceptions=True)
