"""Select and decode the opaque parameters of a claim."""

from __future__ import annotations

from dataclasses import dataclass, field
from typing import Any, Literal

import pytest
from draplugin import Claim, OpaqueConfig
from draplugin.parameters import ParameterError, combine, configs_for, decode

DRIVER = "fortune.example.com"


def block(value: Any, *requests: str, source: str = "FromClaim", driver: str = DRIVER) -> Any:
    return OpaqueConfig(source, driver, value, requests)  # type: ignore[arg-type]


@pytest.mark.parametrize(
    ("configs", "request_name", "expected"),
    [
        pytest.param([], "a", [], id="none"),
        pytest.param([block(1)], "a", [1], id="no requests means all"),
        pytest.param([block(1, "b")], "a", [], id="another request"),
        pytest.param([block(1, "a")], "a/large", [1], id="base request covers its subrequests"),
        pytest.param([block(1, "a/large")], "a/large", [1], id="a subrequest by its own name"),
        pytest.param([block(1, "a/large")], "a/small", [], id="not the other subrequest"),
        pytest.param([block(1, driver="other")], "a", [], id="another driver"),
        pytest.param(
            [block(1), block(2, source="FromClass"), block(3), block(4, source="FromClass")],
            "a",
            [2, 4, 1, 3],
            id="class before claim, otherwise in the order of the allocation",
        ),
    ],
)
def test_parameter_blocks_are_selected_and_ordered(
    configs: list[OpaqueConfig], request_name: str, expected: list[int]
) -> None:
    claim = Claim("ns", "c", "u", configs=tuple(configs))
    found = configs_for(claim, request_name, DRIVER)
    assert [config.parameters for config in found] == expected


@dataclass(frozen=True)
class Axis:
    fuzz: int | None = None
    flat: int | None = None

    def __post_init__(self) -> None:
        if self.fuzz is None and self.flat is None:
            raise ValueError("needs fuzz or flat")


@dataclass(frozen=True)
class Parameters:
    kind: Literal["pad", "remote"] = "pad"
    inputs: tuple[str, ...] = ()
    axes: dict[str, Axis] = field(default_factory=dict)
    scale: float = 1.0
    display_name: str = ""
    strict: bool = False


@dataclass(frozen=True)
class Required:
    size: int


def test_a_parameter_block_is_converted_to_a_dataclass() -> None:
    value = {
        "kind": "remote",
        "inputs": ["key"],
        "axes": {"ABS_X": {"fuzz": 4}},
        "scale": 2,
        "displayName": "n",
        "strict": True,
    }
    assert decode(Parameters, value) == Parameters(
        "remote", ("key",), {"ABS_X": Axis(4)}, 2.0, "n", True
    )


@pytest.mark.parametrize(
    ("kind", "value", "message"),
    [
        (Parameters, [], "parameters: must be an object, not a list"),
        (Parameters, None, "parameters: must be an object, not null"),
        (
            Parameters,
            {"input": []},
            "input: unknown field; accepted: axes, displayName, inputs, kind, scale, strict",
        ),
        (Parameters, {"inputs": "key"}, "inputs: must be a list, not a string"),
        (Parameters, {"inputs": ["key", 1]}, "inputs[1]: must be a string, not a number"),
        (
            Parameters,
            {"axes": {"ABS_X": {"fuzz": 1.5}}},
            "axes.ABS_X.fuzz: must be an integer, not a fraction",
        ),
        (
            Parameters,
            {"axes": {"ABS_X": {"fuzz": True}}},
            "axes.ABS_X.fuzz: must be an integer, not a boolean",
        ),
        (Parameters, {"axes": {"ABS_X": {}}}, "axes.ABS_X: needs fuzz or flat"),
        (
            Parameters,
            {"axes": {"ABS_X": {"noise": 1}}},
            "axes.ABS_X.noise: unknown field; accepted: flat, fuzz",
        ),
        (Parameters, {"kind": "mouse"}, "kind: 'mouse' is not accepted; accepted: pad, remote"),
        (Parameters, {"strict": 1}, "strict: must be true or false, not a number"),
        (Required, {}, "size: is required"),
    ],
)
def test_errors_name_the_field_and_the_accepted_values(
    kind: type, value: Any, message: str
) -> None:
    with pytest.raises(ParameterError) as raised:
        decode(kind, value)
    assert str(raised.value) == message


def test_lenient_decoding_ignores_unknown_fields() -> None:
    assert decode(Parameters, {"kind": "pad", "future": 1}, lenient=True) == Parameters()


def test_lenient_decoding_rejects_wrong_types() -> None:
    with pytest.raises(ParameterError, match="inputs: must be a list"):
        decode(Parameters, {"inputs": 1}, lenient=True)


@dataclass
class Tuner:
    channel: int
    gain: int = 0
    most_gain: int = 3
    bands: dict[Literal["a", 1], int] = field(default_factory=dict)

    def __post_init__(self):
        if self.gain > self.most_gain:
            raise ValueError("gain is too high")


# The blocks of a class and of a claim -> the result, or the refusal.
COMBINED = [
    ([{"gain": 2}, {"channel": 7}], Tuner(7, 2)),
    ([{"gain": 5}, {"channel": 7, "mostGain": 9}], Tuner(7, 5, 9)),
    ([{"channel": 7, "gain": 2}, {"channel": 7, "gain": 1, "mostGain": 1}], Tuner(7, 1, 1)),
    ([{"channel": 7, "gain": 5}, {"gain": 1}], "gain is too high"),
    ([{"apiVersion": "example.com/v1", "kind": "Tuner", "channel": 7}], Tuner(7)),
    ([{"channel": 7, "bands": {"a": 1, "1": 2}}], Tuner(7, bands={"a": 1, 1: 2})),
    ([{"channel": 7, "bands": {"b": 1}}], "bands.b: 'b' is not accepted"),
    ([{"gain": 2}, {}], "channel: is required"),
    ([{"gain": 5}, {"channel": 7}], "gain is too high"),
    ([{"channel": "a"}, {"channel": 7}], "channel: must be an integer"),
    ([[], {"channel": 7}], "must be an object, not a list"),
]


@pytest.mark.parametrize(("blocks", "expected"), COMBINED)
def test_a_class_and_a_claim_can_each_set_a_part_of_the_parameters(blocks, expected):
    if isinstance(expected, Tuner):
        assert combine(Tuner, blocks) == expected
    else:
        with pytest.raises(ParameterError, match=expected):
            combine(Tuner, blocks)
