"""The page computes once for each change, for all phones together, and otherwise rests."""

import asyncio
import json
from collections import Counter

import pytest
from bluetooth_web import open_page_updates, programs, renderings
from bluetooth_web.cluster import PERIPHERALS
from draplugin.kube import SECRETS

from .conftest import PAD, SESSION, login
from .slices import put_node
from .test_play import PLAY, film, put_program  # noqa: F401 - film is a fixture

pytestmark = pytest.mark.usefixtures("film")
SESSIONS = (SESSION, "the-cookie-of-ben", "the-cookie-of-cem")


@pytest.fixture
def calls(monkeypatch):
    """How often the page has called each of its expensive functions."""
    counted = Counter()

    def count(module, name):
        function = getattr(module, name)

        def counting(*arguments):
            counted[name] += 1
            return function(*arguments)

        monkeypatch.setattr(module, name, counting)

    for name in ("_state_of", "diagnose", "forecast"):
        count(programs, name)
    for name in ("household", "live_parts"):
        count(renderings, name)
    return counted


class Phones:
    """Three phones that have the same page open."""

    def __init__(self, browser, streams):
        self.browser, self._streams = browser, streams
        self._pages = [{} for _ in streams]

    async def tick(self, times=5):
        for _ in range(times):
            for page, stream in zip(self._pages, self._streams, strict=True):
                page |= json.loads((await stream.content.readuntil(b"\n\n"))[6:])

    async def idle(self, seconds):
        for _ in range(seconds):
            self.browser.age += 1
            await self.catch_up()

    async def catch_up(self):
        """Read the events that are on their way, and a few new ones."""
        for page, stream in zip(self._pages, self._streams, strict=True):
            for event in stream.content.read_nowait().split(b"\n\n")[:-1]:
                page |= json.loads(event[6:])
        await self.tick(3)

    async def see(self, text):
        async with asyncio.timeout(20):
            while not all(text in "".join(page.values()) for page in self._pages):
                await self.tick(1)


@pytest.fixture
def open_on_phones(closed, api, calls, monkeypatch):
    monkeypatch.setattr(open_page_updates, "_TICK", 0.005)
    api.objects.pop(("PairingRequest", "home", "own"))
    for session in SESSIONS[1:]:
        api.put(SECRETS, login(session, "session", session))

    async def open_page(path):
        browser = await closed.open()
        streams = [await browser.start("GET", f"{path}?live", session=it) for it in SESSIONS]
        phones = Phones(browser, streams)
        await phones.catch_up()
        browser.age = 120
        await phones.catch_up()
        calls.clear()
        api.reads.clear()
        return phones

    return open_page


@pytest.mark.parametrize("path", ["/", PLAY, f"{PLAY}/result", f"/controllers/{PAD}"])
async def test_an_open_page_reads_and_computes_nothing_while_nothing_changes(
    open_on_phones, api, calls, path
):
    api.unserved = {"DeviceTaintRule"}
    phones = await open_on_phones(path)
    await phones.idle(10)
    put_node(api, heartbeat=1)
    await phones.idle(10)
    assert (calls, api.reads) == ({}, [])


async def test_a_change_is_computed_once_for_all_phones(open_on_phones, api, calls):
    phones = await open_on_phones(PLAY)
    put_node(api, unschedulable=True)
    await phones.see("cannot start now")
    await phones.catch_up()
    assert calls == {"_state_of": 1, "forecast": 1, "household": 1, "live_parts": 1}


async def test_a_new_charge_is_shown_without_a_new_diagnosis(open_on_phones, api, calls):
    phones = await open_on_phones("/")
    pad = api.objects["Peripheral", None, PAD]
    api.put(PERIPHERALS, pad | {"status": pad["status"] | {"battery": 40}})
    await phones.see("40 %")
    assert calls == {"household": 1, "live_parts": 1}


@pytest.mark.parametrize("may_watch", [True, False], ids=["watched", "with an older Role"])
async def test_an_open_page_follows_a_workload(open_on_phones, api, calls, may_watch):
    api.may_watch = may_watch
    phones = await open_on_phones("/")
    await phones.idle(4)
    assert (calls, "Deployment" in api.reads) == ({}, not may_watch)
    put_program(api, "game", 1, status={})
    put_program(api, "doom", 0, status={})
    await phones.idle(4)
    await phones.see("Starting")
    await phones.see("Play doom")
