"""The plugin's small evaluator of selectors agrees with draplugin's complete one."""

import itertools

import pytest
from draplugin.explain._matching import evaluate
from kubectl_bluetooth.model.selectors import may_match

OURS = 'device.attributes["bluetooth.liken.sh"]'
UNDERSTOOD = [
    f"{OURS}.connected",
    f"!{OURS}.connected",
    f"has({OURS}.joystick)",
    f"!has({OURS}.joystick)",
    f"{OURS}.?joystick.orValue(false)",
    f'{OURS}.name == "Pad"',
    f'{OURS}["name"] != "Pad"',
    f'{OURS}.name in ["Pad", "Remote"]',
    f'!({OURS}.name in ["Pad"])',
    f"{OURS}.classOfDevice == 9480",
    'device.driver == "bluetooth.liken.sh"',
    "device.allowMultipleAllocations",
    "!device.allowMultipleAllocations",
    "device.allowMultipleAllocations == false",
]
NOT_UNDERSTOOD = [
    f'{OURS}.name.startsWith("P")',
    f"{OURS}.classOfDevice > 1",
    f'"joystick" in {OURS}',
    f"{OURS}.connected ? true : false",
    'has(device.attributes["sound.liken.sh"].supportsSound)',
]
DEVICES = [
    {"connected": True, "name": "Pad", "classOfDevice": 9480, "joystick": True},
    {"connected": False, "name": "Pad", "classOfDevice": 9480},
    {"connected": True, "name": "Remote", "classOfDevice": 1292},
]
TYPES = {bool: "bool", str: "string", int: "int"}


def matches(expression, attributes):
    device = {
        "driver": "bluetooth.liken.sh",
        "attributes": {name: {TYPES[type(value)]: value} for name, value in attributes.items()},
        "capacity": {},
        "allowMultipleAllocations": False,
    }
    return evaluate(expression, device) is True


@pytest.mark.parametrize("expression", UNDERSTOOD)
def test_a_common_selector_has_the_same_result(expression):
    for device in DEVICES:
        assert may_match(expression, device) == matches(expression, device), device


@pytest.mark.parametrize("operator", ["&&", "||"])
def test_the_plugin_never_rules_out_a_device_that_matches(operator):
    for terms in itertools.combinations(UNDERSTOOD + NOT_UNDERSTOOD, 2):
        expression = f" {operator} ".join(terms)
        for device in DEVICES:
            assert may_match(expression, device) or not matches(expression, device), expression
