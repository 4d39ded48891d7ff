"""Two children, twenty neighbours, and two pads that look the same."""

import asyncio
import re

import pytest
from bluetooth_web.cluster import PERIPHERALS, REQUESTS
from bluetooth_web.views import Controller, DiscoveredDevice
from bluetooth_web.words import for_household
from draplugin.kube import SECRETS
from kubectl_bluetooth.shared.objects import DISCONNECT, SeenDevice

from .conftest import DEN, HEARD, OTHER_PAD, PAD, SESSION, login, request
from .memory_api import CREATED


@pytest.fixture
async def two(closed, api):
    """The addresses of the windows of Ann and Ben, which have heard the same pad."""
    api.remove(REQUESTS, "own", "home")
    api.put(SECRETS, login("ben", "session", "of-ben"))
    await closed.open()
    taps = (closed.post("/pair", session=it, radio=DEN) for it in (SESSION, SESSION, "of-ben"))
    ann, again, ben = (it.headers["Location"] for it in await asyncio.gather(*taps))
    assert ann == again != ben
    status = request("")["status"] | {"conditions": [{"type": "Complete", "reason": "WindowOpen"}]}
    for path in (ann, ben):
        api.put(REQUESTS, await api.get(REQUESTS, path[6:], "home") | {"status": status})
    return ann, ben


async def test_nobody_sees_or_cancels_the_window_of_another_phone(two, closed):
    assert "This pairing is closed" in (await closed.call("GET", two[1])).page
    assert (await closed.post(f"{two[1]}/cancel")).status == 404


async def test_of_two_who_tap_one_pad_the_second_is_told(two, closed, api):
    sessions = dict(zip(two, (SESSION, "of-ben"), strict=True))
    await asyncio.gather(
        *(closed.post(f"{it}/device", session=sessions[it], value=HEARD) for it in two)
    )
    pages = [(await closed.call("GET", it, session=sessions[it])).page for it in two]
    assert sorted("Somebody else has chosen it" in page for page in pages) == [False, True]
    assert [verb for verb, *_ in api.writes].count("patch") == 1


@pytest.mark.parametrize(
    ("phase", "ended", "is_taken"),
    [
        ("Paired", "2026-01-01T00:00:09Z", True),
        ("Paired", "2025-12-31T23:59:00Z", False),
        ("Failed", CREATED, False),
    ],
)
async def test_an_ended_request_takes_only_a_pad_that_it_has_just_paired(
    closed, api, phase, ended, is_taken
):
    other = request("other", phase=phase, device=HEARD)
    api.put(REQUESTS, other | {"status": other["status"] | {"finishedAt": ended}})
    await (await closed.open()).post("/pair/own/device", value=HEARD)
    assert (api.writes == []) is is_taken


@pytest.mark.parametrize(
    ("kind", "comes_first"),
    [*((it, True) for it in ("gamepad", "remote-control", "keyboard-pointing", "hid", "input", "barcode-scanner")),
     *((it, False) for it in ("", "headset", "phone", "video-display"))],
)  # fmt: skip
def test_which_devices_come_first(kind, comes_first):
    assert DiscoveredDevice.of(SeenDevice(HEARD, kind=kind)).is_controller is comes_first


async def test_a_name_that_is_taken_on_any_radio_leads_to_a_warning(closed, api):
    api.put(PERIPHERALS, await api.get(PERIPHERALS, OTHER_PAD) | {"spec": {"alias": "Player 1"}})
    browser, own = await closed.open(), f"/controllers/{PAD}"
    for name, location in (("player 1", own), ("Player 2", "/")):
        assert (await browser.post(f"{own}/name", alias=name)).headers["Location"] == location
        assert ("has this name too" in (await browser.call("GET", own)).page) is (location == own)


def pad(is_on, **spec):
    connected = {
        "type": "Connected",
        "status": str(is_on),
        "reason": "Connected" if is_on else "Asleep",
    }
    conditions = [{"type": "Ready", "status": "True"}, connected | {"lastTransitionTime": CREATED}]
    status = {"adapter": DEN, "conditions": conditions, "lastConnectedAt": "1970-01-01T00:00:00Z"}
    return {"metadata": {"name": PAD}, "spec": spec, "status": status}


@pytest.mark.parametrize(
    ("is_on", "now", "text"), [(False, 59, "just now"), (False, 7200, "2 h ago"), (True, 7200, "")]
)
def test_a_sleeping_controller_says_when_it_was_last_seen(is_on, now, text):
    assert Controller.of(pad(is_on), now).last_seen == text


@pytest.mark.parametrize(
    ("item", "annotations"),
    [
        (pad(True), {DISCONNECT: CREATED}),
        (pad(False), None),
        (pad(True, sharedWithNode=True), None),
    ],
)
async def test_switch_off_names_the_present_connection_and_spares_the_nodes_keyboard(
    closed, api, item, annotations
):
    api.put(PERIPHERALS, item)
    browser = await closed.open(allowed=frozenset())
    assert ("Switch off" in (await browser.call("GET", f"/controllers/{PAD}")).page) is bool(
        annotations
    )
    await browser.post(f"/controllers/{PAD}/switch-off")
    assert (await api.get(PERIPHERALS, PAD))["metadata"].get("annotations") == annotations


@pytest.mark.parametrize(
    "message",
    [
        "Hand it over as docs/how-to/troubleshooting.md says.",
        "Set spec.confirm.",
        'Run "kubectl get adapters".',
        "See the DaemonSet.",
        "Restart the operator's pod, and start a new pairing.",
        'Run "rfkill unblock bluetooth" on node den.',
    ],
)
@pytest.mark.parametrize("reason", ["DeviceNotOwned", "OfALaterRelease"])
def test_the_household_reads_no_field_file_or_command(reason, message):
    assert not re.search(
        r"docs/|spec\.|kubectl|DaemonSet|pod|rfkill", for_household(reason, message)
    )
    assert for_household(reason, "Hold its buttons.") == "Hold its buttons."


def test_the_household_reads_no_list_of_its_neighbours_addresses():
    message = "The window closed. Devices seen: 11:22:33:44:55:00, 11:22:33:44:55:02. Try again."
    assert for_household("NotApproved", message) == "The window closed. Try again."


async def test_the_manifest_and_its_icons_need_no_login(browser):
    manifest = await (await browser.start("GET", "/static/manifest.json", session=None)).json()
    for icon in manifest["icons"]:
        data = await (await browser.start("GET", f"/static/{icon['src']}", session=None)).read()
        assert (
            "{}x{}".format(*(int.from_bytes(data[at : at + 4]) for at in (16, 20))) == icon["sizes"]
        )
