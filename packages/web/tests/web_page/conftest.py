"""The real server of the page and a browser, for a household with one radio. A neighbour has another."""

import base64
import hashlib
from contextlib import AsyncExitStack
from dataclasses import replace
from datetime import datetime

import aiohttp
import pytest
from bluetooth_web.cluster import ADAPTERS, OWN, PERIPHERALS, REQUESTS
from bluetooth_web.invitation_exchange import label_of
from bluetooth_web.server import serve
from bluetooth_web.settings import ACTIONS, Settings
from draplugin.kube import SECRETS
from kubectl_bluetooth.model.kinds.login_secret import TYPE as LOGIN

from .memory_api import CREATED, MemoryApi
from .slices import follow_peripherals

DEN, ATTIC = "04-4a-69-66-92-27", "04-4a-69-66-92-28"
PAD, OTHER_PAD, HEARD = "a0-ab-51-33-b7-12", "a0-ab-51-33-b7-13", "A0:AB:51:33:B7:14"
SESSION = "the-cookie-of-ann"
SETTINGS = Settings(household="home", radios=frozenset({DEN}), allowed=frozenset(ACTIONS))


def hashed(value):
    return base64.b64encode(hashlib.sha256(value.encode()).hexdigest().encode()).decode()


def login(name, key, value, *, type=LOGIN, **metadata):  # noqa: A002
    metadata = {"name": name, "namespace": SETTINGS.namespace} | metadata
    return {"metadata": metadata, "type": type, "data": {key: hashed(value)}}


def request(name, radio=DEN, *, phase="Open", device="", **metadata):
    labels = {OWN: label_of(login("ann", "session", SESSION))}
    return {
        "metadata": {"name": name, "namespace": "home", "labels": labels} | metadata,
        "spec": {"adapter": radio, "device": device},
        "status": {"phase": phase, "observedGeneration": 1, "seen": [{"address": HEARD}]},
    }


@pytest.fixture
def api():
    api = MemoryApi()
    follow_peripherals(api)
    for radio, pad in ((DEN, PAD), (ATTIC, OTHER_PAD)):
        api.put(ADAPTERS, {"metadata": {"name": radio}})
        status = {"adapter": radio, "observedGeneration": 1}
        api.put(PERIPHERALS, {"metadata": {"name": pad}, "spec": {}, "status": status})
    api.put(SECRETS, login("ann", "session", SESSION))
    api.put(REQUESTS, request("own"))
    return api


class Browser:
    def __init__(self, api, stack):
        self._api, self._stack = api, stack
        #: Seconds since each object was created.
        self.age = 0

    async def open(self, **settings):
        def clock():
            return datetime.fromisoformat(CREATED).timestamp() + self.age

        page = serve(self._api, replace(SETTINGS, **settings), "127.0.0.1", 0, clock)
        self.url = await self._stack.enter_async_context(page)
        client = aiohttp.ClientSession(cookie_jar=aiohttp.DummyCookieJar())
        self._client = await self._stack.enter_async_context(client)
        return self

    async def start(self, method, path, *, session=SESSION, headers=(), **options):
        """Return the answer before its end. A header with the value None is not sent."""
        cookie = None if session is None else f"bluetooth-login={session}"
        headers = {"Origin": self.url, "Cookie": cookie, **dict(headers)}
        options["headers"] = {name: it for name, it in headers.items() if it is not None}
        sent = self._client.request(method, self.url + path, allow_redirects=False, **options)
        return await self._stack.enter_async_context(sent)

    async def call(self, method, path, **options):
        answer = await self.start(method, path, **options)
        if answer.content_type != "text/event-stream":
            answer.page = await answer.text()
        return answer

    async def post(self, path, *, session=SESSION, headers=(), **form):
        return await self.call(
            "POST", path, session=session, headers=headers, data=form or {"": ""}
        )


@pytest.fixture
async def closed(api):
    """A browser whose page has not started: the test adds objects, and calls `open`."""
    async with AsyncExitStack() as stack:
        yield Browser(api, stack)


@pytest.fixture
async def browser(closed):
    return await closed.open()
