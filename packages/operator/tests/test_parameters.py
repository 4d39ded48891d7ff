"""Valid and invalid parameters of claims."""

from __future__ import annotations

import json
import random
from typing import Any

import pytest
from bluetooth_operator import names
from bluetooth_operator.claims.parameters import AxisFilter, Lights, Parameters
from draplugin.parameters import ParameterError, combine

ACCEPTED: dict[str, tuple[list[Any], Parameters]] = {
    "no parameters mean all events": ([], Parameters()),
    "an empty block means all events": ([{}], Parameters()),
    "one class": ([{"inputs": ["joystick"]}], Parameters(frozenset({"joystick"}))),
    "the right kind and version": (
        [{"apiVersion": names.API_VERSION, "kind": "ControllerParameters"}],
        Parameters(),
    ),
    "the claim's inputs override those of the class": (
        [{"inputs": ["joystick"]}, {"inputs": ["key", "mouse"]}],
        Parameters(frozenset({"key", "mouse"})),
    ),
    "each key comes from the last block that contains it": (
        [
            {"inputs": ["joystick"], "axes": {"ABS_X": {"fuzz": 1}}},
            {"axes": {"ABS_RX": {"flat": 2}}},
        ],
        Parameters(frozenset({"joystick"}), {"ABS_RX": AxisFilter(flat=2)}),
    ),
    "fuzz and flat": (
        [{"axes": {"ABS_RX": {"fuzz": 4, "flat": 8}}}],
        Parameters(None, {"ABS_RX": AxisFilter(4, 8)}),
    ),
    "discovery, rumble and lights": (
        [{"discovery": ["udev"], "feedback": ["rumble"], "lights": {"color": "#FF0040"}}],
        Parameters(
            discovery=frozenset({"udev"}),
            feedback=frozenset({"rumble"}),
            lights=Lights(color="#FF0040"),
        ),
    ),
    "empty values switch the defaults of the class off": (
        [
            {"discovery": ["udev"], "feedback": ["rumble"], "lights": {"player": 1}},
            {"discovery": [], "feedback": [], "lights": {}},
        ],
        Parameters(),
    ),
    "zero is a number": (
        [{"axes": {"ABS_X": {"fuzz": 0}}}],
        Parameters(None, {"ABS_X": AxisFilter(0)}),
    ),
    "4.0 is 4, as in the admission policy": (
        [{"axes": {"ABS_X": {"fuzz": 4.0}}}],
        Parameters(None, {"ABS_X": AxisFilter(4)}),
    ),
}


@pytest.mark.parametrize(("blocks", "expected"), ACCEPTED.values(), ids=ACCEPTED)
def test_accepted(blocks: list[Any], expected: Parameters) -> None:
    assert combine(Parameters, blocks) == expected


REFUSED: dict[str, tuple[Any, str]] = {
    "no object": ([1], "must be an object"),
    "a string": ("joystick", "must be an object"),
    "an unknown key": (
        {"input": ["key"]},
        "input: unknown field; accepted: apiVersion, axes, discovery, feedback, hostUsers, inputs, kind, lights, order, wakePress",
    ),
    "another version": (
        {"apiVersion": "bluetooth.liken.sh/v2"},
        "accepted: bluetooth.liken.sh/v1alpha1",
    ),
    "another kind": ({"kind": "Gamepad"}, "accepted: ControllerParameters"),
    "an unknown way to discover": (
        {"discovery": ["usb"]},
        "discovery has the unknown word 'usb'; accepted: hidraw, joydev, js0, names, udev",
    ),
    "unknown feedback": ({"feedback": ["leds"]}, "unknown word 'leds'; accepted: rumble"),
    "a fifth player": ({"lights": {"player": 5}}, "lights: player must be a whole number from 1"),
    "the name of a colour": ({"lights": {"color": "red"}}, 'lights: color must be like "#ff0040"'),
    "no class at all": ({"inputs": []}, "must name at least one class"),
    "null for classes": ({"inputs": None}, "inputs: must be a list, not null"),
    "a string for classes": ({"inputs": "key"}, "inputs: must be a list, not a string"),
    "an unknown class": (
        {"inputs": ["gamepad"]},
        "unknown class 'gamepad'; accepted: accelerometer",
    ),
    "a class that is not a string": ({"inputs": [1]}, "inputs[0]: must be a string, not a number"),
    "a class that cannot be hashed": (
        {"inputs": [["key"]]},
        "inputs[0]: must be a string, not a list",
    ),
    "a list for axes": ({"axes": []}, "axes: must be an object"),
    "an unknown axis": (
        {"axes": {"ABS_Q": {"fuzz": 1}}},
        "unknown axis 'ABS_Q'; accepted: the ABS_*",
    ),
    "a constant that is not an axis": (
        {"axes": {"ABS_CNT": {"fuzz": 1}}},
        "unknown axis 'ABS_CNT'",
    ),
    "the slot axis": (
        {"axes": {"ABS_MT_SLOT": {"fuzz": 1}}},
        "does not change the number of contacts",
    ),
    "neither fuzz nor flat": ({"axes": {"ABS_X": {}}}, "axes.ABS_X: must be an object with fuzz"),
    "another field": ({"axes": {"ABS_X": {"fuzz": 1, "min": 0}}}, "axes.ABS_X.min: unknown field"),
    "a negative number": (
        {"axes": {"ABS_X": {"fuzz": -1}}},
        "axes.ABS_X: fuzz must be a whole number",
    ),
    "a fraction": (
        {"axes": {"ABS_X": {"flat": 1.5}}},
        "axes.ABS_X.flat: must be an integer, not a fraction",
    ),
    "true": (
        {"axes": {"ABS_X": {"flat": True}}},
        "axes.ABS_X.flat: must be an integer, not a boolean",
    ),
    "a string for a number": (
        {"axes": {"ABS_X": {"fuzz": "4"}}},
        "axes.ABS_X.fuzz: must be an integer, not a string",
    ),
    "more than 31 bits": ({"axes": {"ABS_X": {"fuzz": 2**31}}}, "from 0 to 2147483647"),
}


@pytest.mark.parametrize(("block", "message"), REFUSED.values(), ids=REFUSED)
def test_invalid_parameters_are_refused_with_the_accepted_values(block: Any, message: str) -> None:
    with pytest.raises(ParameterError) as refusal:
        combine(Parameters, [block])
    assert message in str(refusal.value)


def test_an_invalid_block_is_refused_even_if_a_later_one_overrides_it() -> None:
    with pytest.raises(ParameterError, match="at least one class"):
        combine(Parameters, [{"inputs": []}, {"inputs": ["joystick"]}])


KEYS = [
    *("inputs", "axes", "discovery", "feedback", "lights", "order", "hostUsers", "wakePress"),
    *("kind", "ABS_X", "fuzz", "flat", "player", "color", "[0]", ""),
]
SCALARS = [None, True, -1, 2, 2**70, 1.5, 1e308, "", "joystick", "udev", "paired", "#ff0040", "\0"]


def any_json(chance, depth):
    kind = chance.choice("sslmm" if depth else "s")
    if kind == "l":
        return [any_json(chance, depth - 1) for _ in range(chance.randrange(3))]
    if kind == "m":
        return {chance.choice(KEYS): any_json(chance, depth - 1)}
    return chance.choice(SCALARS)


def test_any_json_is_refused_or_can_be_recorded_and_read_again() -> None:
    chance = random.Random(seed := random.getrandbits(32))
    print("seed", seed)
    accepted = 0
    for _ in range(3000):
        value = any_json(chance, 2)
        block = chance.choice([value, {chance.choice(KEYS): value}, {"axes": {"ABS_X": value}}])
        try:
            parameters = combine(Parameters, [block])
        except ParameterError:
            continue
        accepted += 1
        assert len(parameters.axes_by_code) == len(parameters.axes)
        recorded = json.loads(json.dumps(parameters.to_json()))
        assert combine(Parameters, [recorded]) == parameters
    assert accepted > 20
