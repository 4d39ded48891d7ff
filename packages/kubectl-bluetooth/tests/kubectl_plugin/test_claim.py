"""The claims that `claim` and `pair` print have the parameters that `use` gives."""

import copy
from pathlib import Path

import pytest
import yaml
from kubectl_bluetooth import __main__
from kubectl_bluetooth.model.claims.selection import Selection
from kubectl_bluetooth.model.claims.template import template
from kubectl_bluetooth.model.kinds.peripherals import Peripheral

from .conftest import RecordedKubectl
from .household import GAME, template_with
from .test_peripherals import PAD, READY

KINDS = {
    "gamepad": ["joystick", "accelerometer", "touchpad"],
    "remote": ["key"],
    "keyboard": ["key", "keyboard", "joystick"],
    "": [],
}


def device(kind):
    item = copy.deepcopy(READY)
    item["spec"] = {"alias": "Red"}
    item["status"] |= {"inputKind": kind, "inputs": KINDS[kind]}
    return item


def devices_in(manifest):
    return manifest["spec"].get("spec", manifest["spec"])["devices"]


def parameters_in(manifest):
    return [block["opaque"]["parameters"] for block in devices_in(manifest)["config"]]


@pytest.fixture
def claim(monkeypatch, capsys):
    def printed(words, kind="gamepad"):
        answers = {
            "get": device(kind),
            "get resourceslices": {"items": []},
            "get peripherals.bluetooth.liken.sh --": {"items": [device(kind)]},
        }
        monkeypatch.setattr(__main__, "Kubectl", lambda *given: RecordedKubectl(answers, (), given))
        assert __main__.main(["claim", *words.split()]) == 0
        return yaml.safe_load(capsys.readouterr().out)

    return printed


@pytest.mark.parametrize("kind", KINDS)
def test_the_claim_for_a_device_has_the_parameters_of_use_and_selects_by_address(claim, kind):
    printed = claim("Red", kind)
    of_use = template_with(Peripheral.parse(device(kind)), by_name=False).raw
    assert parameters_in(printed) == parameters_in(of_use)
    (request,) = devices_in(printed)["requests"]
    assert request == devices_in(of_use)["requests"][0] | {"name": "controller"}
    assert f'.address == "{PAD}"' in str(request)
    assert devices_in(printed)["config"][0]["requests"] == ["controller"]


@pytest.mark.parametrize(
    ("words", "selected"),
    [
        ("--players 2", {"players": 2}),
        ("--preset game", {}),
        ("--preset kiosk --players 4", {"preset": "kiosk", "players": 4}),
        ("--preset reader --class den", {"preset": "reader", "device_class": "den"}),
        ("--preset kiosk --no-wake-press", {"preset": "kiosk", "wake_press": False}),
        ("--players 2 --discovery udev,names,joydev,hidraw", {"players": 2, "hidraw": True}),
    ],
)
def test_a_preset_gives_the_very_claim_of_use(claim, words, selected):
    printed = claim(f"{words} -n games")
    of_use = template(GAME, Selection(**selected), is_portable=True)
    assert devices_in(printed) == devices_in(of_use)
    assert "games" not in str(devices_in(printed))


def test_the_preset_reader_gives_all_input_of_a_gamepad(claim):
    assert parameters_in(claim("Red --preset reader")) == [{"discovery": ["names"]}]


def test_the_options_of_claim_become_its_parameters(claim):
    words = "--discovery names,udev --discovery udev --rumble --player 2 --color FF0040"
    assert parameters_in(claim(f"Red {words} --no-wake-press", "remote")) == [
        {
            "discovery": ["udev", "names"],
            "feedback": ["rumble"],
            "lights": {"player": 2, "color": "#FF0040"},
            "wakePress": False,
        }
    ]


def test_a_colour_leaves_the_player_of_the_preset(claim):
    (parameters,) = parameters_in(claim("Red --color 00ff00"))
    assert parameters["lights"] == {"player": 1, "color": "#00ff00"}


@pytest.mark.repository
def test_the_sample_game_has_the_parameters_of_use():
    sample = Path(__file__).parents[4] / "deploy/samples/game"
    device_class = yaml.safe_load((sample / "deviceclass.yaml").read_text())
    (of_class,) = device_class["spec"]["config"]
    (of_claim,) = parameters_in(yaml.safe_load((sample / "claim.yaml").read_text()))
    assert [of_class["opaque"]["parameters"] | of_claim] == parameters_in(
        template_with(players=4).raw
    )
