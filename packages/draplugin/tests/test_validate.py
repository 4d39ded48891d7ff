"""Invalid parts of devices are omitted, and all others are kept."""

from __future__ import annotations

from typing import Any

import pytest
from draplugin import Device, Semver, Taint
from draplugin.driver.slices._validate import cut_string, sanitize
from hypothesis import given, settings

from .devices import device_lists, text

DRIVER = "prop.example.com"
ENDS = "and start and end with a letter or digit"
KEY_RULE = f"must consist of letters, digits, '-', '_' and '.', {ENDS}"
DOMAIN_RULE = f"each part between dots must consist of lower-case letters, digits and '-', {ENDS}"


def omission_messages(device: Device) -> list[str]:
    return [str(omission) for omission in sanitize([device], DRIVER)[1]]


@pytest.mark.parametrize(
    ("value", "reason"),
    [
        ("x" * 65, "65 bytes, at most 64"),
        ("ä" * 33, "66 bytes, at most 64"),
        ("\ud800", "not valid Unicode"),
        (2**63, "9223372036854775808 does not fit 64 bits"),
        (1.5, "float is not bool, int, str or Semver"),
        (None, "NoneType is not bool, int, str or Semver"),
        (Semver("1.2"), "'1.2' is not a semantic version (semver.org 2.0.0), such as 1.2.0"),
        (
            Semver("99999999999999999999.0.0"),
            "'99999999999999999999.0.0' has a number that does not fit into 64 bits",
        ),
    ],
)
def test_an_invalid_value_omits_only_its_attribute(value: Any, reason: str) -> None:
    kept, omissions = sanitize([Device("a", {"bad": value, "good": 1})], DRIVER)
    assert kept == (Device("a", {"good": 1}),)
    assert [str(omission) for omission in omissions] == [f"device a: attribute bad: {reason}"]


@pytest.mark.parametrize("value", ["x" * 64, "", True, -(2**63), Semver("1.0.0-rc.1+b")])
def test_values_at_the_limit_are_kept(value: Any) -> None:
    assert omission_messages(Device("a", {"x": value})) == []


@pytest.mark.parametrize(
    ("name", "reason"),
    [
        ("numa-1", "'numa-1' is not a C identifier of at most 32 bytes"),
        ("x" * 33, f"'{'x' * 33}' is not a C identifier of at most 32 bytes"),
        ("Bad/x", "'Bad' is not a lower-case DNS subdomain of at most 63 bytes"),
        ("a/b/x", "'a/b' is not a lower-case DNS subdomain of at most 63 bytes"),
    ],
)
def test_an_invalid_name_omits_only_its_attribute(name: str, reason: str) -> None:
    assert omission_messages(Device("a", {name: 1})) == [f"device a: attribute {name}: {reason}"]


def test_the_drivers_own_domain_stays_in_names() -> None:
    kept, omissions = sanitize([Device("a", {f"{DRIVER}/x": 1})], DRIVER)
    assert kept == (Device("a", {f"{DRIVER}/x": 1}),)
    assert omissions == ()


def test_only_one_form_of_a_name_is_kept() -> None:
    device = Device("a", {"x": 1, f"{DRIVER}/x": 2})
    assert omission_messages(device) == [f"device a: attribute {DRIVER}/x: the same attribute as x"]


def test_the_thirty_third_attribute_or_capacity_is_omitted() -> None:
    device = Device("a", {f"x{n}": n for n in range(32)}, capacity={"memory": "1"})
    assert omission_messages(device) == [
        "device a: capacity memory: more than 32 attributes and capacities"
    ]


@pytest.mark.parametrize(
    ("taint", "reason"),
    [
        (Taint("a b", "NoExecute"), f"key 'a b': {KEY_RULE}"),
        (Taint("A/b", "NoExecute"), f"key 'A/b': {DOMAIN_RULE}"),
        (Taint("a", "Prefer"), "effect 'Prefer' is not one of NoExecute, NoSchedule, None"),
        (Taint("a", "NoExecute", "no way"), f"value 'no way': {KEY_RULE}"),
        (Taint("a", "NoExecute", "", "now"), "time 'now' is not RFC 3339 in whole seconds"),
    ],
)
def test_an_invalid_taint_omits_only_itself(taint: Taint, reason: str) -> None:
    good = Taint("good", "NoSchedule")
    kept, omissions = sanitize([Device("a", taints=(taint, good))], DRIVER)
    assert kept == (Device("a", taints=(good,)),)
    assert [omission.reason for omission in omissions] == [reason]


@pytest.mark.parametrize("name", ["A", "a.b", "", "x" * 64, "-a", "a\n"])
def test_an_invalid_device_name_omits_only_the_device(name: str) -> None:
    kept, omissions = sanitize([Device(name), Device("good")], DRIVER)
    assert kept == (Device("good"),)
    assert [omission.item for omission in omissions] == ["device"]


def test_the_second_device_with_the_same_name_is_omitted() -> None:
    kept, omissions = sanitize([Device("a", {"x": 1}), Device("a")], DRIVER)
    assert kept == (Device("a", {"x": 1}),)
    assert [str(omission) for omission in omissions] == ["device a: device: listed twice"]


@settings(max_examples=60, deadline=None)
@given(device_lists)
def test_sanitizing_is_idempotent(devices: list[Device]) -> None:
    once, _ = sanitize(devices, DRIVER)
    assert sanitize(once, DRIVER) == (once, ())


@settings(max_examples=60, deadline=None)
@given(device_lists)
def test_all_omitted_items_are_reported(devices: list[Device]) -> None:
    kept, omissions = sanitize(devices, DRIVER)
    omitted_devices = sum(omission.item == "device" for omission in omissions)
    assert len(kept) + omitted_devices == len(devices)
    by_name = {device.name: device for device in reversed(devices)}

    def items(device: Device) -> int:
        return len(device.attributes) + len(device.capacity) + len(device.taints)

    omitted_items = sum(items(by_name[device.name]) - items(device) for device in kept)
    assert omitted_items == len(omissions) - omitted_devices


@given(text)
def test_cut_string_returns_a_prefix_of_at_most_64_bytes(value: str) -> None:
    short = cut_string(value)
    assert len(short.encode()) <= 64
    assert value.startswith(short)
    if len(value.encode()) <= 64:
        assert short == value
