"""The page for the household in Chromium, with the whole operator and a real API server.

Each screen is checked with axe, and saved in two widths and two colour schemes if SCREENSHOTS names
a folder.
"""

import asyncio
import os
from contextlib import asynccontextmanager
from pathlib import Path

import pytest
from bluetooth_operator.kinds.resources import PAIRINGREQUESTS, PERIPHERALS
from bluetooth_web.cluster import OWN
from bluetooth_web.server import serve
from bluetooth_web.settings import Settings
from bluezclient import Address
from bluezclient.testing import Peer
from draplugin.kube import Unavailable

from harness.cluster.plugin import new_namespace
from harness.scenario import web
from harness.scenario.phone import CUT_OFF

from ..conftest import KEYBOARD, PAD, RADIO
from ..test_operator import DEVICE

pytestmark = [pytest.mark.api, pytest.mark.timeout(900)]
ATTACK = "<img src=x onerror=alert(1)>"


class Phone:
    def __init__(self, page, expect):
        self.page, self._expect, self.faults = page, expect, []
        page.on("dialog", lambda it: self.faults.append(it.message))
        page.on("pageerror", lambda it: self.faults.append(str(it)))
        page.on("console", lambda it: "Policy" in it.text and self.faults.append(it.text))

    async def sees(self, text, is_there=True):
        found = self.page.get_by_text(text).first
        await self._expect(found).to_be_visible(timeout=30_000, visible=is_there)

    async def press(self, text):
        """With the keyboard alone."""
        await self.sees(text)
        focus = "document.activeElement.matches('a, button, summary') && document.activeElement.innerText"
        for _ in range(40):
            await self.page.keyboard.press("Tab")
            if text in (await self.page.evaluate(focus) or ""):
                return await self.page.keyboard.press("Enter")
        pytest.fail(f"the key Tab does not reach {text}")

    async def screen(self, name, text):
        from axe_playwright_python.async_playwright import Axe

        await self.sees(text)
        for width, scheme in ((1280, "dark"), (1280, "light"), (360, "dark"), (360, "light")):
            await self.page.set_viewport_size({"width": width, "height": 760})
            await self.page.emulate_media(color_scheme=scheme)
            if width == 360 or scheme == "light":
                result = await Axe().run(self.page)
                assert not result.violations_count, f"{name}: {result.generate_report()}"
            assert await self.page.evaluate("document.documentElement.scrollWidth") <= width
            assert await self.page.evaluate(CUT_OFF) == [], name
            if folder := os.environ.get("SCREENSHOTS"):
                await self.page.screenshot(path=Path(folder, f"{name}-{width}-{scheme}.png"))


@pytest.fixture
async def phone():
    from playwright.async_api import async_playwright, expect

    async with async_playwright() as playwright:
        browser = await playwright.chromium.launch(executable_path="/usr/bin/chromium")
        made = Phone(await browser.new_page(), expect)
        yield made
        await browser.close()
    assert made.faults == []


@pytest.fixture
def logins(api):
    with new_namespace(api) as name:
        yield name


@asynccontextmanager
async def page_of(system, logins, port=0):
    allowed = frozenset({"block", "unpair"})
    settings = Settings(household=system.namespace, namespace=logins, allowed=allowed)
    async with serve(system.api, settings, "127.0.0.1", port) as url:
        yield url


async def log_in(phone, api, logins, url):
    link = await asyncio.to_thread(web.plugin, api, "invite", "Anna", "--url", url, "-n", logins)
    await phone.page.goto(link)
    await phone.page.reload()
    await phone.screen("invited", "You are invited")
    await phone.press("Log in")
    await phone.sees("Your controllers")


async def pair_the_gamepad(system, phone):
    await phone.press("Pair a controller")
    await phone.screen("listening", "Your screen may lock")
    await phone.sees("The radio listens for")
    await phone.press("Cancel")
    # The fake radio hears only what is on when it begins to listen.
    system.turn_on()
    system.bluez.peers.append(Peer(Address("11:22:33:44:55:66"), ATTACK, 0x240414, rssi=-80))
    await system.bluez_property(DEVICE.rpartition("/")[0], "Discovering", False)
    await phone.press("Pair a controller")
    await phone.sees("The radio listens for")
    await phone.press("Controllers")
    await phone.press("Continue pairing")
    await phone.sees("Gamepad · strong signal")
    await phone.press("Other devices")
    await phone.screen("heard", ATTACK)
    await phone.press("Gamepad · strong signal")
    await system.bluez_property(DEVICE, "Bonded", True)
    system.write_bond()
    await phone.screen("paired", "Pad is paired")
    await phone.page.get_by_label("Name").fill("Player 1")
    await phone.press("Done")
    await phone.sees("Player 1")
    await phone.press("Controllers")


async def pair_the_keyboard(system, phone):
    call = ("RequestConfirmation", "u", (4711,))
    system.bluez.peers.append(Peer(KEYBOARD, "Keys", 0x002540, agent_calls=[call]))
    await phone.press("Pair a controller")
    await phone.press("Keys")
    await phone.screen("passkey", "004711")
    await phone.press("Yes, or it has no display")
    path = DEVICE.replace(PAD.colons.replace(":", "_"), KEYBOARD.colons.replace(":", "_"))
    await system.bluez_property(path, "Bonded", True)
    system.write_bond(KEYBOARD)
    await phone.sees("Keys is paired")
    await phone.press("Done")
    await phone.sees("Used by")
    await phone.press("Controllers")
    await phone.sees("Your controllers")


async def test_a_household_from_the_invitation_to_its_end(system, phone, api, logins):
    system.start()
    await system.ready()
    async with page_of(system, logins) as url:
        await phone.page.goto(url)
        await phone.screen("uninvited", "You need an invitation")
        await log_in(phone, api, logins, url)
        await phone.screen("empty", "No controller yet")
        await pair_the_gamepad(system, phone)
        await pair_the_keyboard(system, phone)

        system.bluez.announce(DEVICE, {"org.bluez.Battery1": {"Percentage": 40, "Source": "HID"}})
        await phone.screen("list", "40 %")
        await phone.press("Player 1")
        await phone.page.get_by_label("Name").fill(ATTACK)
        system.bluez.disconnect_device(DEVICE)
        await phone.screen("controller", "Disconnected")
        await phone.press("Rename")
        await phone.press(ATTACK)
        assert (await system.api.get(PERIPHERALS, PAD.dashes))["spec"]["alias"] == ATTACK
        await phone.press("Lost it? Block it")
        await phone.screen("question", "Nobody uses it.")
        await phone.press("Block")
        await system.bluez_property(DEVICE, "Blocked", True)
        await phone.press("Blocked")
        await phone.press("Unblock")
        await system.bluez_property(DEVICE, "Blocked", False)
        await phone.press(ATTACK)
        await phone.press("Unpair")
        await phone.sees("you will have to pair it again")
        await phone.press("Unpair")
        await system.gone(PERIPHERALS, PAD.dashes)
        await phone.sees(ATTACK, is_there=False)

        listed = await asyncio.to_thread(web.plugin, api, "logins", "-n", logins)
        assert "Anna  logged in" in listed
        await asyncio.to_thread(web.plugin, api, "revoke", "anna", "-n", logins)
        await phone.sees("You need an invitation")


async def test_a_wrong_passkey_a_late_cancel_and_a_blocked_device(system, phone, api, logins):
    path = DEVICE.replace(PAD.path_segment, KEYBOARD.path_segment)
    keyboard = Peer(KEYBOARD, "Keys", 0x002540, outcomes=["silent", "silent"])
    system.bluez.peers.append(keyboard)
    system.start()
    await system.ready()
    async with page_of(system, logins) as url:
        await log_in(phone, api, logins, url)
        await phone.press("Pair a controller")
        await phone.press("Keys")
        for number, text in ((125930, "The number lasts for 30 seconds"), (605355, "was wrong")):
            await system.bluez_property(path, "Connected", True)
            await system.bluez.call_agent(path, "DisplayPasskey", "uq", number, 0)
            await phone.sees(str(number))
            await phone.screen(f"passkey-{number}", text)
            await phone.sees("The radio listens for", is_there=False)
        await phone.press("Cancel")
        await phone.sees("The pairing is cancelled.")
        assert await system.api.list(PERIPHERALS) == []

        # The request stays open until the files of the bond are written.
        keyboard.outcomes = []
        await phone.press("Try again")
        await phone.press("Keys")
        await system.bluez_property(path, "Bonded", True)
        await phone.press("Cancel")
        await phone.page.locator("#cancel").wait_for(state="detached")
        system.write_bond(KEYBOARD)
        await phone.screen("too-late", "It was too late to cancel.")
        await phone.press("Done")

        await phone.press("Lost it? Block it")
        await phone.press("Block")
        await system.bluez_property(path, "Blocked", True)
        system.bluez.disconnect_device(path)
        await phone.press("Pair a controller")
        await phone.screen("blocked-row", "It is blocked.")
        await phone.press("Keys")
        await phone.press("Unblock")
        await system.bluez_property(path, "Blocked", False)
        assert [call.member for call in system.bluez.calls].count("Pair") == 2


async def test_it_says_what_does_not_answer_and_recovers(system, phone, api, logins, monkeypatch):
    system.start()
    await system.ready()
    # The heading appears before the page's script has been loaded, so wait for its stream.
    async with (
        page_of(system, logins) as url,
        phone.page.expect_response("**/?live", timeout=120_000),
    ):
        await log_in(phone, api, logins, url)
    await phone.sees("has lost its connection")
    async with page_of(system, logins, int(url.rpartition(":")[2])):
        await phone.sees("has lost its connection", is_there=False)

        async def unavailable():
            raise Unavailable("no route")

        with monkeypatch.context() as patch:
            patch.setattr(system.api, "server_version", unavailable)
            await phone.screen("no-cluster", "The cluster does not answer")
        await phone.sees("The cluster does not answer", is_there=False)

        await system.stop()
        await phone.press("Pair a controller")
        await phone.screen("no-operator", "operator does not answer")
        system.start()
        await phone.sees("Your screen may lock")
        await phone.sees("operator does not answer", is_there=False)
        (request,) = await system.api.list(PAIRINGREQUESTS, system.namespace)
        await phone.press("Cancel")
        await system.gone(PAIRINGREQUESTS, request["metadata"]["name"], system.namespace)

        system.bluez.add_adapter(Address("04:4A:69:66:92:28"), 1)
        await phone.page.locator("a#pair").click()
        await phone.screen("radios", "Where will you use it?")
        system.turn_on().outcomes = ["AuthenticationRejected"] * 9
        await phone.press(RADIO.dashes)
        await phone.press("Gamepad")
        await phone.screen("rejected", "It has refused the pairing")
        await phone.press("Cancel")
        await phone.sees("The pairing is cancelled.")

        # As the page makes it, but with the shortest window.
        labels = {OWN: request["metadata"]["labels"][OWN]}
        metadata = {"name": "short", "namespace": system.namespace, "labels": labels}
        spec = {"adapter": RADIO.dashes, "windowSeconds": 15}
        short = {**request, "metadata": metadata, "spec": spec}
        await system.api.create(PAIRINGREQUESTS, short)
        await phone.page.goto(f"{url}/pair/short")
        await phone.screen("expired", "Nothing was paired")
        await phone.press("Try again")
        await phone.sees("The radio listens for")
