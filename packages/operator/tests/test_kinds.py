"""Parsing and rendering of Kubernetes objects, valid and malformed."""

from __future__ import annotations

import base64
from dataclasses import replace
from typing import Any

import pytest
from bluetooth_operator.kinds.adapter import Adapter, AdapterStatus
from bluetooth_operator.kinds.bond_secret import (
    parse_secret,
    read_snapshots,
    secret_manifest,
    write_snapshots,
)
from bluetooth_operator.kinds.conditions import condition, rfc3339, seconds, settle
from bluetooth_operator.kinds.json_conversion import MalformedObject, RawObject, render
from bluetooth_operator.kinds.pairing_request import ListedDevice, PairingRequest
from bluetooth_operator.kinds.peripheral import Peripheral, PeripheralStatus
from bluezclient import Address
from hypothesis import given
from hypothesis import strategies as st
from uinputrelay import InvalidValueError

RADIO, PAD = Address("04:4A:69:66:92:27"), Address("A0:AB:51:33:B7:12")
NOW = 1_800_000_000.0


def test_an_adapter_is_named_by_its_address(build: Any) -> None:
    raw = {**build.adapter_object(powered=True), "spec": {"alias": "arcade"}}
    adapter = Adapter.parse(RawObject(raw))
    assert (adapter.address, adapter.spec.alias, adapter.problem) == (RADIO, "arcade", "")
    assert (adapter.status.node, adapter.status.powered) == ("node-1", True)


def test_a_peripheral_names_its_radio_by_a_label(build: Any) -> None:
    peripheral = Peripheral.parse(RawObject(build.peripheral_object(deleting=True, trusted=False)))
    assert (peripheral.address, peripheral.adapter) == (PAD, RADIO)
    assert (peripheral.metadata.deleting, peripheral.spec.trusted) == (True, False)


def test_a_request_names_radio_and_device_in_any_spelling(build: Any) -> None:
    raw = build.request_object("a0-ab-51-33-b7-12", seen=[{"address": PAD.colons}])
    request = PairingRequest.parse(RawObject(raw))
    assert (request.adapter, request.device) == (RADIO, PAD)
    assert request.status.seen == (ListedDevice(PAD.colons),)


def test_a_status_is_rendered_without_unknown_values() -> None:
    status = PeripheralStatus(
        address=PAD.colons,
        device_name="Pad",
        inputs=("joystick",),
        observed_generation=2,
        conditions=settle([condition("Ready", True, "Ready")], (), 2, NOW),
    )
    assert render(status) == {
        "address": "A0:AB:51:33:B7:12",
        "deviceName": "Pad",
        "connected": False,
        "bonded": False,
        "inputs": ["joystick"],
        "observedGeneration": 2,
        "conditions": [
            {
                "type": "Ready",
                "status": "True",
                "reason": "Ready",
                "message": "",
                "observedGeneration": 2,
                "lastTransitionTime": "2027-01-15T08:00:00Z",
            }
        ],
    }


def test_a_rendered_status_is_parsed_to_the_same_value(build: Any) -> None:
    status = AdapterStatus(RADIO.colons, "node-1", True, 3, (condition("Ready", None, "X"),))
    raw = {**build.adapter_object(), "status": render(status)}
    assert Adapter.parse(RawObject(raw)).status == status


MALFORMED_SPECS: dict[str, tuple[Any, Any, str]] = {
    "an alias that is a number": (Adapter, {"alias": 1}, "spec.alias: must be a string, not a number"),
    "a spec that is a list": (Adapter, [], "spec: must be an object, not a list"),
    "trusted is a string": (
        Peripheral, {"trusted": "no"}, "spec.trusted: must be true or false, not a string",
    ),
    "windowSeconds is too large": (
        PairingRequest, {"windowSeconds": 10**400}, "spec: windowSeconds must be from 15 to 900",
    ),
    "ttlSecondsAfterFinished is negative": (
        PairingRequest, {"ttlSecondsAfterFinished": -1},
        "spec: ttlSecondsAfterFinished must be from 0 to 2147483647",
    ),
}  # fmt: skip


@pytest.mark.parametrize(("kind", "spec", "problem"), MALFORMED_SPECS.values(), ids=MALFORMED_SPECS)
def test_a_malformed_spec_is_reported_and_has_its_default_values(
    kind: Any, spec: Any, problem: str
) -> None:
    parsed = kind.parse(RawObject({"metadata": {"name": PAD.dashes}, "spec": spec}))
    assert parsed.problem == problem
    assert parsed.spec == type(parsed.spec)()


UNUSABLE: dict[str, Any] = {
    "a page of HTML": "<html>502 Bad Gateway</html>",
    "nothing": None,
    "no metadata": {},
    "metadata is a string": {"metadata": "pad"},
    "a name that is not an address": {"metadata": {"name": "pad"}},
    "a name that is a number": {"metadata": {"name": 5}},
}


@pytest.mark.parametrize("raw", UNUSABLE.values(), ids=UNUSABLE)
@pytest.mark.parametrize("kind", [Adapter, Peripheral])
def test_an_object_without_a_valid_name_is_refused(kind: Any, raw: Any) -> None:
    with pytest.raises(MalformedObject):
        kind.parse(RawObject(raw))


def test_a_malformed_member_of_a_status_has_its_default_and_is_named(build: Any) -> None:
    raw = {**build.adapter_object(), "status": {"powered": "yes", "node": "one"}}
    adapter = Adapter.parse(RawObject(raw))
    assert (adapter.status, adapter.malformed) == (AdapterStatus(node="one"), ("powered",))


# -- conditions and times


def test_a_condition_keeps_its_time_while_its_status_is_the_same() -> None:
    before = settle([condition("Ready", True, "A"), condition("Bonded", True, "B")], (), 1, NOW)
    after = settle(
        [condition("Ready", True, "C"), condition("Bonded", False, "B")], before, 2, NOW + 60
    )
    assert [(now.reason, now.last_transition_time) for now in after] == [
        ("C", "2027-01-15T08:00:00Z"),
        ("B", "2027-01-15T08:01:00Z"),
    ]


def test_times_after_the_year_9999_are_cut() -> None:
    assert rfc3339(1e300) == "9999-12-31T23:59:59Z"


@pytest.mark.parametrize("text", ["", "yesterday", "2027-13-01T00:00:00Z"])
def test_a_string_that_is_not_a_time_gives_none(text: str) -> None:
    assert seconds(text) is None


# -- the Secret of a bond


def test_a_bond_is_read_back_from_its_secret(build: Any) -> None:
    bond = build.stored(build.pad_node, build.remote_node, files={"info": b"\x00keys"})
    manifest = secret_manifest(bond, "bluetooth-system")
    assert manifest["metadata"] == {
        "name": "bluetooth-bond-a0-ab-51-33-b7-12",
        "namespace": "bluetooth-system",
        "labels": {
            "bluetooth.liken.sh/adapter": "04-4a-69-66-92-27",
            "bluetooth.liken.sh/namespace": "games",
        },
        "annotations": {
            "bluetooth.liken.sh/format": "2",
            "bluetooth.liken.sh/request": "uid-pad",
            "bluetooth.liken.sh/blocked": "false",
        },
    }
    assert manifest["type"] == "bluetooth.liken.sh/bond"
    assert parse_secret(RawObject(manifest)) == bond


def test_the_same_snapshots_give_the_same_bytes(build: Any) -> None:
    snapshots = (build.pad_node, build.remote_node)
    assert write_snapshots(read_snapshots(write_snapshots(snapshots))) == write_snapshots(snapshots)


# What is in `data`, and what is then reported; the rest of the Secret is used anyway.
PROBLEMS: dict[str, tuple[dict[str, Any], str]] = {
    "snapshots are not a list": ({"nodes.json": b"{}"}, "nodes.json: not a list of snapshots"),
    "snapshots are not JSON": ({"nodes.json": b"["}, "nodes.json: not JSON"),
    "more snapshots than the relay mirrors": (
        {"nodes.json": b"[" + b",".join([b"{}"] * 33) + b"]"},
        "nodes.json: 33 snapshots, but the relay supports at most 32",
    ),
    "data that is not base64": ({"cache": "%"}, "cache: not base64"),
    "data that is a number": ({"cache": 7}, "cache: not base64"),
}


@pytest.mark.parametrize(("data", "problem"), PROBLEMS.values(), ids=PROBLEMS)
def test_a_damaged_secret_is_reported(build: Any, data: dict[str, Any], problem: str) -> None:
    secret = build.secret()
    secret["data"] |= {
        key: base64.b64encode(value).decode() if isinstance(value, bytes) else value
        for key, value in data.items()
    }
    bond = parse_secret(RawObject(secret))
    assert bond is not None
    assert bond.problem.startswith(problem)
    assert bond.files == {"info": build.info}


def test_a_secret_of_another_type_is_reported(build: Any) -> None:
    """The type cannot be changed, so the operator could not save the bond."""
    with pytest.raises(MalformedObject, match=r"its type is 'Opaque'.* the only copy"):
        parse_secret(RawObject({**build.secret(), "type": "Opaque"}))
    with pytest.raises(MalformedObject):
        parse_secret(RawObject("<html>"))


def test_a_bond_that_cannot_be_restored_has_the_reason(build: Any) -> None:
    """Also if the same files are on the disk, it does not differ from them."""
    bond = parse_secret(RawObject(build.secret()))
    assert bond.refusal == "info has no key; pair the device again"
    assert bond == replace(bond, refusal="")


@pytest.mark.parametrize(
    "metadata",
    [{"name": "bluetooth-bond-pad", "labels": {}}, {"name": "bluetooth-bond-a0-ab-51-33-b7-12"}],
)
def test_a_bond_secret_without_a_device_or_an_adapter_is_refused(
    build: Any, metadata: dict[str, Any]
) -> None:
    with pytest.raises(MalformedObject, match="has no address"):
        parse_secret(RawObject({**build.secret(), "metadata": metadata}))


@given(st.binary(max_size=200))
def test_any_bytes_in_nodes_json_are_read_or_raise_invalid_value_error(text: bytes) -> None:
    try:
        snapshots = read_snapshots(text)
    except InvalidValueError:
        return
    assert read_snapshots(write_snapshots(snapshots)) == snapshots
