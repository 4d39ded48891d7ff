"""Chromium at the size of a phone, in a pod of the lab's node, which a test taps like a finger.

The guest has no Playwright, so this speaks the Chrome DevTools Protocol itself.
"""

from __future__ import annotations

import asyncio
import base64
import itertools
import json
import re
import time
from collections.abc import AsyncIterator
from contextlib import asynccontextmanager, suppress
from pathlib import Path
from typing import Any

import aiohttp
from draplugin.kube import PODS, Api

from harness.scenario.waiting import until

_PORT = 9222
_WIDTH = 360
_SECONDS = 240.0
_ANSWER_SECONDS = 30.0
# A finger needs so many seconds to reach a button. The page ignores a tap on one that just moved.
_AIMING = 1.5
# Returns the middle of the first link or button whose label or text begins with some words.
_FIND = """(() => {
  const all = [...document.querySelectorAll("a, button")];
  const found = all.find((it) => (it.ariaLabel ?? it.innerText).trim().startsWith(%s));
  if (!found || document.readyState !== "complete") return null;
  found.scrollIntoView({ block: "center" });
  const box = found.getBoundingClientRect();
  return { x: box.x + box.width / 2, y: box.y + box.height / 2 };
})()"""

# Returns the texts that do not fit into their boxes. Only the name of a device may be shortened.
CUT_OFF = """[...document.querySelectorAll("main *:not(.name, .name *, input, svg, svg *)")]
  .filter((it) => it.checkVisibility() && it.clientWidth && (it.scrollWidth > it.clientWidth + 1
    || it.matches(".card") && it.scrollHeight > it.clientHeight + 1))
  .map((it) => it.innerText)"""


class Phone:
    """One tab of the browser. Screenshots go to the folder `logs`."""

    def __init__(self, socket: aiohttp.ClientWebSocketResponse, logs: Path) -> None:
        self._socket = socket
        self._logs = logs
        self._numbers = itertools.count(1)

    async def open(self, url: str) -> None:
        """Go to an address."""
        await self.call("Page.navigate", url=url)

    async def sees(self, pattern: str) -> str:
        """Wait until the page's text matches, check that it fits the screen, and return it."""

        async def look() -> str:
            return str(await self._evaluate("document.body?.innerText"))

        def matches(text: str) -> bool:
            return re.search(pattern, text, re.DOTALL) is not None

        text = await until(pattern, look, matches, logs=self._logs, seconds=_SECONDS)
        width = await self._evaluate("document.documentElement.scrollWidth")
        assert width <= _WIDTH, f"the page is {width} pixels wide"
        cut_off = await self._evaluate(CUT_OFF)
        assert not cut_off, f"these texts are cut off: {cut_off}"
        picture = await self.call("Page.captureScreenshot")
        name = f"phone-{next(self._numbers):04}.png"
        if picture:
            (self._logs / name).write_bytes(base64.b64decode(picture["data"]))
        return text

    async def tap(self, words: str) -> None:
        """Wait for a link or button that begins with these words, and touch it."""
        place, since = None, 0.0

        async def find() -> Any:
            nonlocal place, since
            found = await self._evaluate(_FIND % json.dumps(words))
            if found != place:
                place, since = found, time.monotonic()
            return place if time.monotonic() - since > _AIMING else None

        point = await until(words, find, bool, logs=self._logs, seconds=_SECONDS)
        await self.call("Input.dispatchTouchEvent", type="touchStart", touchPoints=[point])
        await self.call("Input.dispatchTouchEvent", type="touchEnd", touchPoints=[])

    async def call(self, method: str, **parameters: object) -> Any:
        """Send a command of the protocol, and return its result.

        The result is empty after an error, or if the browser does not answer in time.
        """
        number = next(self._numbers)
        await self._socket.send_json({"id": number, "method": method, "params": parameters})
        try:
            async with asyncio.timeout(_ANSWER_SECONDS):
                while (message := await self._socket.receive_json()).get("id") != number:
                    pass
        except TimeoutError:
            print(f"The browser has not answered {method}.")
            return {}
        return message.get("result", {})

    async def _evaluate(self, expression: str) -> Any:
        answer = await self.call("Runtime.evaluate", expression=expression, returnByValue=True)
        return answer.get("result", {}).get("value")


@asynccontextmanager
async def phone(client: Api, namespace: str, image: str, logs: Path) -> AsyncIterator[Phone]:
    """Run the browser from an image with Chromium. It accepts the page's own certificate."""
    options = (
        *("--headless", "--no-sandbox", "--disable-gpu", "--disable-dev-shm-usage"),
        *("--no-first-run", "--ignore-certificate-errors", "--user-data-dir=/tmp/profile"),
        f"--remote-debugging-port={_PORT}",
    )
    container = {
        "name": "phone",
        "image": image,
        "imagePullPolicy": "Never",
        "command": ["chromium", *options, "about:blank"],
        "env": [{"name": "HOME", "value": "/tmp"}],
        "securityContext": {"runAsUser": 65534},
    }
    spec = {"containers": [container], "hostNetwork": True, "terminationGracePeriodSeconds": 1}
    await client.apply(PODS, {"metadata": {"name": "phone", "namespace": namespace}, "spec": spec})
    try:
        async with aiohttp.ClientSession() as session:

            async def tabs() -> list[str]:
                with suppress(aiohttp.ClientError):
                    async with session.get(f"http://127.0.0.1:{_PORT}/json") as answer:
                        pages = (tab for tab in await answer.json() if tab["type"] == "page")
                        return [tab["webSocketDebuggerUrl"] for tab in pages]
                return []

            address, *_ = await until("the browser", tabs, bool, logs=logs, seconds=_SECONDS)
            async with session.ws_connect(address, max_msg_size=0) as socket:
                made = Phone(socket, logs)
                screen = {"width": _WIDTH, "height": 760, "deviceScaleFactor": 1, "mobile": True}
                await made.call("Emulation.setDeviceMetricsOverride", **screen)
                await made.call("Emulation.setTouchEmulationEnabled", enabled=True)
                yield made
    finally:
        await client.delete(PODS, "phone", namespace)
