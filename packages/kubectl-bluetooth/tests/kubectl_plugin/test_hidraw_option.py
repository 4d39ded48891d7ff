"""`use --hidraw` and `claim --discovery hidraw`: their parameters, refusals and notes."""

from dataclasses import replace
from unittest.mock import Mock

import pytest
import yaml
from kubectl_bluetooth import __main__
from kubectl_bluetooth.commands.use import command, hidraw_option
from kubectl_bluetooth.model.claims.printed_claim import for_device, with_parameters
from kubectl_bluetooth.model.claims.selection import Selection
from kubectl_bluetooth.model.state.cluster import ClusterState
from kubectl_bluetooth.problem import USAGE, Problem

from .conftest import RecordedKubectl
from .household import template_with
from .test_peripherals import READY
from .test_workloads import GAME, PAD, REMOTE

GAMEPAD = {"input": True, "inputKind": "gamepad", "connected": False, "address": PAD.address}
OTHER_SONY = GAMEPAD | {"address": "A0:00:00:00:00:01", "hidraw": True}


def with_hidraw(named=(), hidraw=True, **requirements):
    return template_with(*named, hidraw=hidraw, **requirements)


def blocks(manifest):
    spec = manifest["spec"].get("spec", manifest["spec"])
    config = spec["devices"]["config"]
    return {block["requests"][0]: block["opaque"]["parameters"] for block in config}


def slices(*devices):
    listed = [
        {"name": PAD.name, "attributes": {name: {"value": value} for name, value in known.items()}}
        for known in devices
    ]
    return [{"kind": "ResourceSlice", "spec": {"devices": listed}}]


@pytest.mark.parametrize(
    ("requirements", "with_word"),
    [
        ({}, ["pad"]),
        ({"preset": "kiosk", "players": 2}, ["pad"]),
        ({"named": [REMOTE, PAD]}, ["pad-1"]),
        ({"named": [PAD], "players": 1}, [f"controller-{PAD.name}", "pad"]),
    ],
)
def test_only_gamepads_get_the_word_and_only_with_the_option(requirements, with_word):
    before = blocks(with_hidraw(hidraw=False, **requirements).raw)
    after = blocks(with_hidraw(**requirements).raw)
    assert "hidraw" not in str(before)
    assert [name for name in after if after[name] != before[name]] == with_word
    for name in with_word:
        assert after[name] == before[name] | {
            "order": before[name]["order"].replace("switchedOn", "paired"),
            "discovery": ["udev", "names", "joydev", "hidraw"],
            "inputs": ["joystick", "key", "keyboard", "accelerometer", "touchpad"],
            "axes": {},
        }
    hidraw_option.refuse_without_effect(with_hidraw(**requirements), "")


@pytest.mark.parametrize(
    ("preset", "requirements", "advice"),
    [
        ("reader", {}, "--preset reader only lets it read"),
        ("reader", {"players": 2}, "--preset reader only lets it read"),
        ("kiosk", {}, "Leave out the preset, or add --players"),
        ("kiosk", {"named": [PAD]}, "Leave out the preset"),
        ("", {"named": [REMOTE]}, "Name a DualSense"),
    ],
)
def test_the_option_is_refused_without_a_gamepad_for_a_game(preset, requirements, advice):
    with pytest.raises(Problem, match=advice) as raised:
        hidraw_option.refuse_without_effect(with_hidraw(preset=preset, **requirements), preset)
    assert raised.value.status == USAGE


@pytest.mark.parametrize("option", ["undo", "page_only"])
def test_the_option_is_refused_where_no_controller_is_given(option):
    with pytest.raises(Problem, match="needs only the workload"):
        command.use(
            RecordedKubectl({"get deployments": {}}),
            Mock(),
            command.Options("deployment/game", Selection(hidraw=True), **{option: True}),
        )


@pytest.mark.parametrize(
    ("devices", "named", "is_missing"),
    [
        ([GAMEPAD], [], True),
        ([GAMEPAD, OTHER_SONY], [], False),
        ([GAMEPAD, OTHER_SONY], [PAD], True),
        ([GAMEPAD | {"hidraw": True}], [PAD], False),
    ],
)
def test_the_notes_warn_and_say_if_no_selected_device_has_the_attribute(devices, named, is_missing):
    cluster = ClusterState.of(slices(*devices))
    text = " ".join(hidraw_option.notes(cluster, with_hidraw(named, by_name=False)))
    assert "SDL orders the players itself" in text
    assert "No real gamepad has confirmed" in text
    assert ("None of the selected controllers" in text) is is_missing
    assert list(hidraw_option.notes(cluster, template_with(*named))) == []


def test_nothing_is_said_about_devices_that_the_user_may_not_read():
    assert "None of" not in " ".join(hidraw_option.notes(ClusterState(), with_hidraw()))


def test_the_option_is_read_back():
    before = Selection.of(with_hidraw(players=2))
    after = replace(before, hidraw=False)
    assert before.command(GAME).endswith("--players 2 --hidraw")
    assert after == Selection.of(template_with(players=2))


@pytest.mark.parametrize("words", [PAD.address, "--players 2"])
def test_claim_chooses_parameters_that_fit_and_warns(words, monkeypatch, capsys):
    kubectl = RecordedKubectl({"get": READY, "get resourceslices": {"items": []}})
    monkeypatch.setattr(__main__, "Kubectl", lambda *_: kubectl)
    assert __main__.main(["claim", *words.split(), "--discovery", "udev,hidraw"]) == 0
    printed = capsys.readouterr()
    (parameters,) = blocks(yaml.safe_load(printed.out)).values()
    assert {"joystick", "accelerometer", "touchpad"} <= {*parameters["inputs"]}
    assert (parameters["feedback"], parameters["axes"]) == (["rumble"], {})
    assert "SDL orders the players" in printed.err


def test_a_claim_for_all_input_is_not_narrowed():
    devices = for_device(replace(PAD, inputs=(), input_kind=""), Selection())
    assert "inputs" not in str(with_parameters(devices, {"discovery": ["hidraw"]}))
