"""What the page says in each state, and the settings that it refuses."""

import re

import pytest
from bluetooth_web import __main__
from bluetooth_web.pages import live_parts
from bluetooth_web.settings import Settings
from bluetooth_web.views import Controller, Pairing, Radio

PAD, ATTACK = "A0:AB:51:33:B7:12", "<img src=x onerror=alert(1)>\u202e"


def shown(template, **values):
    empty = {"radios": {}, "controllers": {}, "pairings": {}, "allowed": {"unpair"}, "name": "it"}
    answers = {"cluster_answers": True, "operator_answers": True, "forbidden": ()}
    html = "".join(live_parts(template, empty | answers | {"programs": {}} | values).values())
    assert "<img" not in html
    assert "\u202e" not in html
    return html


@pytest.mark.parametrize(
    ("phase", "reason", "device", "words"),
    [
        ("Pending", "AdapterBlocked", "", "Bluetooth is switched off"),
        ("Open", "WindowOpen", "", "Hold its pairing buttons"),
        ("Open", "WindowOpen", "", "1:05"),
        ("Open", "Pairing", PAD, "This takes a few seconds."),
        ("Open", "PasskeyShown", PAD, "2 of 6 digits are typed."),
        ("Open", "ConfirmationRequired", PAD, 'name="value" value="004711"'),
        ("Open", "PasskeyRequired", PAD, "The number that it shows"),
        ("Open", "PinRequired", PAD, "The PIN in its manual"),
        ("Open", "AReasonOfALaterRelease", PAD, "(AReasonOfALaterRelease). Ask the administrator."),
        ("Paired", "Paired", PAD, "is no longer paired"),
        ("Expired", "WindowClosed", PAD, "The time was over before it was paired.</p>"),
        ("Failed", "PinRequired", PAD, "Pair it again, and type the PIN.</p>"),
    ],
)
def test_each_step_of_a_pairing_is_shown_with_names_as_text(phase, reason, device, words):
    status = {
        "observedGeneration": 1,
        "phase": phase,
        "conditions": [{"type": "Complete", "reason": reason}],
        "message": f"{ATTACK} It says why.",
        "seen": [{"address": PAD, "name": ATTACK, "kind": "gamepad"}],
        "passkey": {"digits": "004711", "entered": 2},
        "windowClosesAt": "1970-01-01T00:01:05Z",
    }
    spec = {"adapter": "radio", "device": device}
    item = {"metadata": {"name": "it", "generation": 1}, "spec": spec, "status": status}
    html = shown("pairing", pairings={"it": Pairing.of(item, 0)})
    assert words in html
    assert "It says why." not in html  # the operator's messages are for administrators


@pytest.mark.parametrize("battery", [9, {"percentage": 9}])
def test_a_controller_has_its_battery_its_users_and_the_words_of_its_condition(battery):
    ready = {"type": "Ready", "status": "False", "reason": "NoEvents", "message": "Why."}
    status = {"deviceName": ATTACK, "battery": battery, "claims": ["a/b"], "conditions": [ready]}
    values = {"controllers": {"it": Controller.of({"metadata": {"name": "it"}, "status": status})}}
    for template in ("controllers", "controller"):
        assert all(
            it in shown(template, **values) for it in ("9 %", "a/b", "It reports no buttons.")
        )
    assert "Used by a/b" in shown("question", action="unpair", **values)


@pytest.mark.parametrize(
    ("metadata", "spec", "reason", "state", "problem"),
    [
        ({}, {}, "Connected", "Connected", ""),
        ({}, {"trusted": True}, "Asleep", "Asleep", ""),
        ({}, {}, "DisconnectedByDevice", "Disconnected", ""),
        ({}, {}, "LinkLost", "Link lost", "It is out of range, or its battery is empty"),
        ({}, {}, "AuthenticationFailed", "Key refused", "It has refused its key"),
        ({}, {}, "NeverConnected", "Never connected", "It has not connected yet"),
        (
            {},
            {},
            "AReasonOfLater",
            "Areason of later",
            "Something is wrong on the computer with the radio (AReasonOfLater)",
        ),
        ({}, {}, "", "Unknown", "Something is wrong on the computer with the radio"),
        ({}, {"trusted": False}, "Connected", "Blocked", "It cannot connect until it is unblocked"),
        ({"deletionTimestamp": "now"}, {"trusted": False}, "Connected", "Unpairing", ""),
    ],
)
def test_the_state_of_a_controller(metadata, spec, reason, state, problem):
    connected = {"type": "Connected", "status": "False", "reason": reason, "message": "Why."}
    status = {"conditions": [{"type": "Ready", "status": "True"}, connected]}
    item = {"metadata": {"name": "it"} | metadata, "spec": spec, "status": status}
    html = shown("controllers", controllers={"it": Controller.of(item)})
    assert f">{state}<" in html
    assert "Why." not in html
    assert re.findall('class="problem">([^<.]*)', html) == ([problem] if problem else [])


def test_a_controller_whose_input_is_withheld_needs_attention():
    conditions = [
        {"type": "Ready", "status": "True", "reason": "InputWithheld", "message": "Why."},
        {"type": "Connected", "status": "True", "reason": "Connected"},
    ]
    item = {"metadata": {"name": "it"}, "status": {"conditions": conditions}}
    html = shown("controllers", controllers={"it": Controller.of(item)})
    assert ">Input withheld<" in html
    assert 'class="problem">Its buttons reach no program' in html


def test_a_controller_is_used_by_a_workload_and_not_by_its_generated_claim():
    pod = "games/retroarch-5d9f7c8b64-x7k2p"
    status = {"claims": [f"{pod}-bluetooth-4fz9q"], "pods": [pod]}
    it = Controller.of({"metadata": {"name": "it"}, "status": status})
    assert "Used by retroarch<" in shown("controllers", controllers={"it": it})


@pytest.mark.parametrize("text", [ATTACK, "a\x1b[2J\u2067"])
def test_the_names_and_problems_of_radios_and_controllers_stay_text(text):
    ready = {"type": "Ready", "status": "False", "message": text}
    status = {"node": text, "deviceName": text, "conditions": [ready]}
    item = {"metadata": {"name": "it"}, "status": status}
    values = {"radios": {"it": Radio.of(item)}, "controllers": {"it": Controller.of(item)}}
    for template in ("radios", "controllers", "controller"):
        assert {"\x1b", "\u2067"}.isdisjoint(shown(template, **values))


def test_a_user_who_has_answered_is_not_asked_again():
    asking = {"type": "Complete", "reason": "ConfirmationRequired"}
    status = {"phase": "Open", "observedGeneration": 1, "conditions": [asking]}
    item = {"metadata": {"name": "it", "generation": 2}, "spec": {"adapter": "a"}, "status": status}
    assert Pairing.of(item, 0).step == "pairing"


def test_by_default_the_page_is_local_and_neither_blocks_nor_unpairs(monkeypatch):
    monkeypatch.delenv("ALLOW", raising=False)
    options = __main__.parser().parse_args([])
    assert (options.listen, options.allow) == (("127.0.0.1", 8080), frozenset())


@pytest.mark.parametrize("template", ["controller", "question", "pairing"])
def test_a_page_says_that_its_object_is_gone(template):
    assert "All controllers" in shown(template, action="unpair")


def test_the_logins_are_never_in_the_namespace_of_the_household():
    with pytest.raises(ValueError, match="different namespaces"):
        Settings(household="bluetooth-web")


@pytest.mark.parametrize("option", ["--radios=04:4A:69:66:92:27", "--allow=all", "--listen=80"])
def test_a_wrong_option_is_refused(option):
    with pytest.raises(SystemExit, match="2"):
        __main__.main([option])


def test_an_empty_list_of_radios_is_none_of_them(monkeypatch):
    monkeypatch.setenv("RADIOS", "")
    assert __main__.parser().parse_args([]).radios == frozenset()


@pytest.mark.parametrize("node", ["", "attic"])
def test_a_device_that_a_pod_uses_elsewhere_is_marked_before_it_is_chosen(node):
    status = {"observedGeneration": 1, "phase": "Open", "seen": [{"address": PAD, "usedOn": node}]}
    status["conditions"] = [{"type": "Complete", "reason": "WindowOpen"}]
    item = {"metadata": {"name": "it", "generation": 1}, "spec": {"adapter": "a"}, "status": status}
    assert ("In use elsewhere" in shown("pairing", pairings={"it": Pairing.of(item, 0)})) is bool(
        node
    )
