"""When a controller was last seen, its button to switch it off, and the icons of the page."""

from datetime import datetime

import pytest
from bluetooth_web.cluster import PERIPHERALS
from bluetooth_web.views import Controller
from kubectl_bluetooth.model.kinds.peripherals import DISCONNECT

from .conftest import ATTIC, DEN, PAD
from .memory_api import CREATED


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


def on_cable(is_used, kind="gamepad", **spec):
    item = pad(is_used, **spec)
    reason = "ConnectedByCable" if is_used else "OnUsbCable"
    item["status"]["conditions"][1] |= {"reason": reason, "message": "For the administrator."}
    item["status"]["inputKind"] = kind
    return item


async def test_a_pad_that_is_connected_by_cable_has_to_be_unplugged(closed, api):
    api.put(PERIPHERALS, on_cable(True, useCable=True))
    browser = await closed.open(allowed=frozenset())
    own = (await browser.call("GET", f"/controllers/{PAD}")).page
    question = (await browser.call("GET", f"/controllers/{PAD}/switch-off")).page
    assert 'class="state connected">Connected by cable<' in own
    for html in (own, question):
        assert "To switch it off, unplug it first." in html
        assert f'/controllers/{PAD}/switch-off">' not in html
    await browser.post(f"/controllers/{PAD}/switch-off")
    assert "annotations" not in (await api.get(PERIPHERALS, PAD))["metadata"]


@pytest.mark.parametrize(
    ("item", "end"),
    [
        (on_cable(False), "ask the administrator to allow that."),
        (on_cable(False, useCable=True), "Plug it into a charger instead."),
        (on_cable(False, "keyboard"), "Then press a button."),
        (on_cable(False, "keyboard", useCable=True), "Then press a button."),
    ],
)
def test_the_advice_for_a_cable_without_input_depends_on_the_setting(item, end):
    assert Controller.of(item).problem.endswith(end)


async def test_the_manifest_and_its_icons_need_no_login(browser):
    manifest = await (await browser.start("GET", "/static/manifest.json", session=None)).json()
    for icon in manifest["icons"]:
        data = await (await browser.start("GET", f"/static/{icon['src']}", session=None)).read()
        assert (
            "{}x{}".format(*(int.from_bytes(data[at : at + 4]) for at in (16, 20))) == icon["sizes"]
        )


@pytest.mark.parametrize(
    ("is_connected", "reason", "has_failed", "start"),
    [
        (True, "NoInputNode", False, "It is connected, and its buttons are being set up."),
        (True, "NoInputNode", True, "It is connected, and its buttons are being set up."),
        (True, "InputNodeMissing", False, "It is connected, but its buttons do not work yet."),
        (True, "InputNodeMissing", True, "Its buttons do not work in this mode."),
        (False, "NoInputNode", True, "Its buttons do not work in this mode."),
        (True, "Ready", True, ""),
    ],
)
def test_only_a_failed_driver_is_a_reason_to_pair_again(is_connected, reason, has_failed, start):
    conditions = [
        {"type": "Ready", "status": str(reason == "Ready"), "reason": reason, "message": "Text."},
        {"type": "Connected", "status": str(is_connected), "reason": "Connected"},
    ]
    if has_failed:
        conditions.append({"type": "Stable", "status": "False", "reason": "DriverFailed"})
    problem = Controller.of(
        {"metadata": {"name": PAD}, "status": {"conditions": conditions}}
    ).problem
    assert problem.partition(".")[0] == start.removesuffix(".")
    assert ("pair it again" in problem) is ("mode" in start)


BEGAN = datetime.fromisoformat(CREATED).timestamp()


@pytest.mark.parametrize(("age", "words"), [(14, "a few seconds."), (15, "Pair it again.")])
def test_a_device_is_not_being_set_up_forever_and_can_be_switched_off(age, words):
    item = pad(True)
    item["status"]["conditions"][0] |= {"status": "False", "reason": "NoInputNode", "message": "."}
    controller = Controller.of(item, BEGAN + age)
    assert controller.problem.endswith(words)
    assert controller.can_switch_off


@pytest.mark.parametrize(("age", "is_waiting"), [(14, True), (15, False)])
def test_a_loan_that_is_never_confirmed_is_not_awaited_forever(age, is_waiting):
    item = pad(True)
    pending = {"type": "Guest", "status": "Unknown", "lastTransitionTime": CREATED}
    item["status"]["conditions"].append(pending)
    controller = Controller.of(item, BEGAN + age)
    assert controller.part.needs_no_restart is is_waiting
    assert ("has not been able to join" in controller.about_part) is not is_waiting


def test_a_device_that_waits_for_others_names_those_on_the_page_that_have_to_be_off():
    def other(alias, is_on=True, **status):
        item = pad(is_on, alias=alias)
        item["status"] |= status
        return item

    remote = pad(False)
    remote["status"]["conditions"][0] |= {
        "status": "False",
        "reason": "DevicesInUse",
        "message": ".",
    }
    others = [
        other("Player", claims=["a/b"]),
        other("Guest", guest={"claim": "a/b"}),
        other("Free"),
        other("Asleep", False, claims=["a/b"]),
        other("On another node", claims=["a/b"], node="attic"),
        other("Of a neighbour", claims=["a/b"], adapter=ATTIC),
    ]
    waiting, *_ = Controller.all_of([remote, *others], 0, DEN.__eq__)
    assert (waiting.state, waiting.problem.partition(": ")[2]) == ("waiting", "Guest, Player.")
