"""The API server refuses invalid parameters in all three kinds and all versions of the API.

The operator must accept and refuse the same parameters as the policy.
"""

from __future__ import annotations

from typing import Any

import pytest
from bluetooth_operator.claims.parameters import Parameters
from draplugin.parameters import ParameterError, combine

from harness.cluster.client import DRY_RUN, STRICT, ApiClient, check_error
from tools import manifests
from tools.manifests import INSTALL, SAMPLES

from .conftest import VERSIONS

pytestmark = pytest.mark.api

Object = dict[str, Any]
DRIVER = "bluetooth.liken.sh"
CLASSES = (
    "accelerometer, joystick, key, keyboard, mouse, pointingstick, switch, tablet, tablet_pad, "
    "touchpad, touchscreen"
)
UNKNOWN_FIELD = (
    "unknown field; accepted: apiVersion, axes, discovery, feedback, hostUsers, inputs, kind, lights,"
    " order, wakePress"
)
ORDER = "order must be address, connected, paired or switchedOn"
HOST_USERS = "hostUsers must be true or false, without quotes"
API_VERSION = "apiVersion must be bluetooth.liken.sh/v1alpha1"
KIND = "kind must be ControllerParameters"
EMPTY = (
    "inputs must list at least one class; without inputs, those of the DeviceClass apply, or else"
    " all; "
)
INPUTS = f"{EMPTY}accepted: {CLASSES}"
UNKNOWN_CLASS = f"inputs has an unknown class; accepted: {CLASSES}"
AXES = "axes must be an object of axis names, each with fuzz, flat or both"
MT_SLOT = (
    "axes.ABS_MT_SLOT cannot be set, because the kernel does not change the number of contacts"
)
UNKNOWN_AXIS = "axes has an unknown axis; accepted: ABS_X, ABS_Y, ABS_Z, ABS_RX"
AXIS = "an axis must have fuzz, flat or both, and no other field"
AMOUNT = "fuzz and flat must be whole numbers from 0 to 2147483647"
DISCOVERY = "discovery must be a list; accepted: hidraw, joydev, js0, names, udev"
FEEDBACK = "feedback must be a list; accepted: rumble"
LIGHTS = "lights must be an object with player, color, both or neither"
PLAYER = "lights.player must be a whole number from 1 to 4"
COLOR = 'lights.color must be like "#ff0040", in quotes'

CASES: dict[str, tuple[Object, str | None]] = {
    "no parameters": ({}, None),
    "one class": ({"inputs": ["joystick"]}, None),
    "every class": ({"inputs": CLASSES.split(", ")}, None),
    "a class twice": ({"inputs": ["key", "key"]}, None),
    "fuzz": ({"axes": {"ABS_RX": {"fuzz": 4}}}, None),
    "flat": ({"axes": {"ABS_RX": {"flat": 0}}}, None),
    "both, and both axes": (
        {"axes": {"ABS_RX": {"fuzz": 4, "flat": 8}, "ABS_MT_POSITION_X": {"fuzz": 1}}},
        None,
    ),
    "no axis": ({"axes": {}}, None),
    "the largest amount": ({"axes": {"ABS_X": {"fuzz": 2147483647}}}, None),
    "a whole number written with a point": ({"axes": {"ABS_X": {"fuzz": 4.0}}}, None),
    "version and kind": (
        {"apiVersion": "bluetooth.liken.sh/v1alpha1", "kind": "ControllerParameters"},
        None,
    ),
    "an unknown field": ({"input": ["joystick"]}, UNKNOWN_FIELD),
    "a field in another case": ({"Inputs": ["joystick"]}, UNKNOWN_FIELD),
    "another version": ({"apiVersion": "bluetooth.liken.sh/v1"}, API_VERSION),
    "a version that is a number": ({"apiVersion": 1}, API_VERSION),
    "another kind": ({"kind": "Parameters"}, KIND),
    "a kind that is null": ({"kind": None}, KIND),
    "no class": ({"inputs": []}, INPUTS),
    "a class without its list": (
        {"inputs": "joystick"},
        "inputs must be a list; write inputs: [joystick]",
    ),
    "classes as an object": ({"inputs": {"joystick": True}}, INPUTS),
    "classes that are null": ({"inputs": None}, INPUTS),
    "an unknown class": ({"inputs": ["joystick", "gamepad"]}, UNKNOWN_CLASS),
    "udev's own spelling": ({"inputs": ["ID_INPUT_JOYSTICK"]}, UNKNOWN_CLASS),
    "a class that is a number": ({"inputs": [1]}, UNKNOWN_CLASS),
    "a class that is a list": ({"inputs": [["joystick"]]}, UNKNOWN_CLASS),
    "axes as a list": ({"axes": ["ABS_X"]}, AXES),
    "axes that are null": ({"axes": None}, AXES),
    "the slot axis": ({"axes": {"ABS_MT_SLOT": {"fuzz": 1}}}, MT_SLOT),
    "an unknown axis": ({"axes": {"ABS_RIGHT": {"fuzz": 1}}}, UNKNOWN_AXIS),
    "the count of axes": ({"axes": {"ABS_MAX": {"fuzz": 1}}}, UNKNOWN_AXIS),
    "an axis by number": ({"axes": {"3": {"fuzz": 1}}}, UNKNOWN_AXIS),
    "a relative axis": ({"axes": {"REL_X": {"fuzz": 1}}}, UNKNOWN_AXIS),
    "an axis with another field": ({"axes": {"ABS_X": {"fuzz": 1, "minimum": 0}}}, AXIS),
    "an axis with nothing": ({"axes": {"ABS_X": {}}}, AXIS),
    "an axis that is a number": ({"axes": {"ABS_X": 4}}, AXIS),
    "an axis that is null": ({"axes": {"ABS_X": None}}, AXIS),
    "a negative amount": ({"axes": {"ABS_X": {"fuzz": -1}}}, AMOUNT),
    "half an amount": ({"axes": {"ABS_X": {"flat": 1.5}}}, AMOUNT),
    "an amount that is a string": ({"axes": {"ABS_X": {"fuzz": "4"}}}, AMOUNT),
    "an amount that is true": ({"axes": {"ABS_X": {"fuzz": True}}}, AMOUNT),
    "an amount that is null": ({"axes": {"ABS_X": {"fuzz": None}}}, AMOUNT),
    "an amount beyond 32 bits": ({"axes": {"ABS_X": {"fuzz": 2147483648}}}, AMOUNT),
    "everything for a game": (
        {
            "discovery": ["udev", "names", "joydev"],
            "feedback": ["rumble"],
            "lights": {"player": 4, "color": "#Ff0040"},
        },
        None,
    ),
    "no default of the class": ({"discovery": [], "feedback": [], "lights": {}}, None),
    "a player written with a point": ({"lights": {"player": 2.0}}, None),
    "the hidraw device": ({"discovery": ["udev", "hidraw"], "feedback": ["rumble"]}, None),
    "an unknown way to discover": ({"discovery": ["udev", "hidapi"]}, DISCOVERY),
    "a way to discover without its list": ({"discovery": "udev"}, DISCOVERY),
    "ways to discover that are null": ({"discovery": None}, DISCOVERY),
    "unknown feedback": ({"feedback": ["Rumble"]}, FEEDBACK),
    "feedback as an object": ({"feedback": {"rumble": True}}, FEEDBACK),
    "lights as a list": ({"lights": ["player"]}, LIGHTS),
    "lights with another field": ({"lights": {"colour": "#ff0040"}}, LIGHTS),
    "player zero": ({"lights": {"player": 0}}, PLAYER),
    "a fifth player": ({"lights": {"player": 5}}, PLAYER),
    "a player that is true": ({"lights": {"player": True}}, PLAYER),
    "a player that is a string": ({"lights": {"player": "2"}}, PLAYER),
    "a colour that YAML took for a comment": ({"lights": {"color": None}}, COLOR),
    "a colour with three digits": ({"lights": {"color": "#f04"}}, COLOR),
    "a colour with a line break": ({"lights": {"color": "#ff0040\n"}}, COLOR),
    "an order and a user namespace": ({"order": "connected", "hostUsers": False}, None),
    "players that change": ({"order": "switchedOn"}, None),
    "an unknown order": ({"order": "Connected"}, ORDER),
    "an order that is null": ({"order": None}, ORDER),
    "a user namespace in quotes": ({"hostUsers": "false"}, HOST_USERS),
    "no wake press": ({"wakePress": False}, None),
    "a wake press in quotes": (
        {"wakePress": "false"},
        HOST_USERS.replace("hostUsers", "wakePress"),
    ),
}


def config(value: Object, driver: str = DRIVER) -> Object:
    return {"opaque": {"driver": driver, "parameters": value}}


def claim_spec(version: str, *configs: Object) -> Object:
    request: Object = {"deviceClassName": "bluetooth-input"}
    exact = request if version == "v1beta1" else {"exactly": request}
    return {"devices": {"requests": [{"name": "pad", **exact}], "config": list(configs)}}


def collection_and_object(version: str, kind: str, *configs: Object) -> tuple[str, Object]:
    """Return the path of the collection, and an object with these parameters."""
    namespace = "" if kind == "DeviceClass" else "/namespaces/default"
    plural = {"DeviceClass": "deviceclasses"}.get(kind, f"{kind.lower()}s")
    specs = {
        "DeviceClass": {"config": list(configs)},
        "ResourceClaim": claim_spec(version, *configs),
        "ResourceClaimTemplate": {"spec": claim_spec(version, *configs)},
    }
    body = {
        "apiVersion": f"resource.k8s.io/{version}",
        "kind": kind,
        "metadata": {"name": "pad"},
        "spec": specs[kind],
    }
    return f"/apis/resource.k8s.io/{version}{namespace}/{plural}", body


KINDS = ("ResourceClaim", "ResourceClaimTemplate", "DeviceClass")


def create_error(client: ApiClient, version: str, kind: str, *configs: Object) -> str | None:
    path, body = collection_and_object(version, kind, *configs)
    return client.call("POST", path + DRY_RUN, body).error


@pytest.mark.parametrize("kind", KINDS)
@pytest.mark.parametrize("case", list(CASES))
def test_only_valid_parameters_are_accepted(client: ApiClient, case: str, kind: str) -> None:
    value, expected = CASES[case]
    error = create_error(client, "v1", kind, config(value))
    check_error(error, expected and f"parameters of bluetooth.liken.sh: {expected}")


@pytest.mark.parametrize("case", list(CASES))
def test_the_operator_accepts_and_refuses_the_same_parameters(case: str) -> None:
    value, expected = CASES[case]
    if expected is None:
        combine(Parameters, [value])
        return
    with pytest.raises(ParameterError):
        combine(Parameters, [value])


@pytest.mark.parametrize("kind", KINDS)
@pytest.mark.parametrize("version", VERSIONS[1:])
def test_the_policy_applies_to_older_versions_of_the_api(
    client: ApiClient, version: str, kind: str
) -> None:
    assert create_error(client, version, kind, config({"inputs": ["key"]})) is None
    assert UNKNOWN_CLASS in str(create_error(client, version, kind, config({"inputs": ["pad"]})))


def test_invalid_parameters_are_refused_although_valid_ones_follow(client: ApiClient) -> None:
    configs = [config({"inputs": ["pad"]}), config({"inputs": ["key"]})]
    assert UNKNOWN_CLASS in str(create_error(client, "v1", "ResourceClaim", *configs))


@pytest.mark.parametrize("kind", KINDS)
def test_parameters_of_other_drivers_are_not_validated(client: ApiClient, kind: str) -> None:
    other_driver = config({"inputs": 7, "anything": {"at": "all"}}, driver="gpu.example.com")
    assert create_error(client, "v1", kind, other_driver) is None
    assert UNKNOWN_CLASS in str(
        create_error(client, "v1", kind, other_driver, config({"inputs": ["pad"]}))
    )


@pytest.mark.parametrize("kind", KINDS)
def test_objects_without_parameters_are_accepted(client: ApiClient, kind: str) -> None:
    assert create_error(client, "v1", kind) is None


def test_the_largest_claim_stays_within_the_cost_limit_of_policies(client: ApiClient) -> None:
    axes = {name: {"fuzz": 1, "flat": 1} for name in manifests.string_list(_policy(), "axisNames")}
    full = config({"inputs": ["touchscreen"] * 500, "axes": axes})
    assert create_error(client, "v1", "ResourceClaim", *[full] * 32) is None


def _policy() -> Object:
    return manifests.find(INSTALL, "ValidatingAdmissionPolicy", "parameters.bluetooth.liken.sh")


def test_all_axes_of_the_policy_are_accepted(client: ApiClient) -> None:
    axes = {name: {"fuzz": 1} for name in manifests.string_list(_policy(), "axisNames")}
    assert create_error(client, "v1", "ResourceClaim", config({"axes": axes})) is None


def test_an_invalid_object_that_is_older_than_the_policy_can_be_changed_and_deleted(
    client: ApiClient,
) -> None:
    path, body = collection_and_object("v1", "DeviceClass", config({"inputs": ["pad"]}))
    bindings = "/apis/admissionregistration.k8s.io/v1/validatingadmissionpolicybindings"
    binding = client.call("GET", f"{bindings}/parameters.bluetooth.liken.sh").body
    client.delete(f"{bindings}/parameters.bluetooth.liken.sh")
    body["metadata"]["finalizers"] = ["example.com/wait"]
    client.post_until(lambda error: error is None, path + STRICT, body)
    for field in ("resourceVersion", "uid", "creationTimestamp", "generation", "managedFields"):
        binding["metadata"].pop(field, None)
    client.create(bindings, binding)
    other = body | {"metadata": {"name": "other"}}
    client.post_until(lambda error: error is not None, path + DRY_RUN, other)
    pad_path = f"{path}/pad"
    assert client.patch(pad_path, {"metadata": {"labels": {"a": "b"}}}).error is None
    invalid = {"spec": {"config": [config({"inputs": ["mat"]})]}}
    assert UNKNOWN_CLASS in str(client.patch(pad_path, invalid).error)
    assert client.patch(pad_path, {"metadata": {"finalizers": []}}).error is None
    client.delete(pad_path)


def test_samples_with_parameters_are_accepted(client: ApiClient) -> None:
    samples = [sample for sample in manifests.objects(SAMPLES) if sample["kind"] in KINDS]
    assert samples
    for sample in samples:
        path, _ = collection_and_object("v1", sample["kind"])
        assert client.call("POST", path + DRY_RUN, sample).error is None
