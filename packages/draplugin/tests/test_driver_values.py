"""The values that a driver gives: each is used, or refused with a reason."""

import dataclasses
import enum
import ipaddress
import typing
from pathlib import Path

import pytest
from draplugin import Capacity, Device, DeviceNode, Mount, Prepared, SlicePublisher, cdi
from draplugin.api import slice as typed
from draplugin.driver.slices._validate import sanitize
from draplugin.parameters import ParameterError, decode

from .builders import DRIVER, ref


@pytest.mark.parametrize(
    ("make", "message"),
    [
        (lambda: Prepared("a", "p", annotations={"baud": 115200}), "baud'] must be str, not int"),
        (lambda: Prepared("a", "p", requests="pad"), "requests must be a tuple or list"),
        (lambda: Prepared("a", "p", device_nodes=["/dev/null"]), "must be DeviceNode, not str"),
        (lambda: Prepared("a", "p", device_nodes=[{"path": "/a"}]), "must be DeviceNode, not dict"),
        (lambda: Prepared("a", "p", status="x"), "status must be Mapping"),
        (lambda: DeviceNode("/dev/a", major="13"), "major must be int"),
        (lambda: Mount("/a", "/b", "ro"), "options must be a tuple"),
        (lambda: Device("a", binding_conditions="Ready"), "must be a tuple"),
    ],
)
def test_a_wrong_type_is_refused_by_the_constructor(make, message):
    with pytest.raises(TypeError, match=message):
        make()


@pytest.mark.parametrize(
    "fields",
    [
        {"device_nodes": [DeviceNode("")]},
        {"device_nodes": [DeviceNode("/a", type="char")]},
        {"device_nodes": [DeviceNode("/a", permissions="ro")]},
        {"mounts": [Mount("/a", None)]},
        {"device_nodes": [DeviceNode("/a", uid=-1)]},
        {"env": {"": "a"}},
        {"env": {"A=B": "a"}},
        {"env": {"A": None}},
    ],
    ids=str,
)
def test_no_file_is_written_that_the_driver_or_the_runtime_cannot_read(store, fields):
    with pytest.raises(cdi.CdiError):
        store.write(ref(), [Prepared("a", "p", **fields)])
    assert not store.directory.exists()


def test_lists_and_paths_are_stored_and_can_be_read_until_unprepare_has_ended(store):
    device = Prepared(
        "a", "p", device_nodes=[DeviceNode(Path("/dev/a"))], annotations={"was": "auto"}
    )
    store.write(ref(), [device])
    store.begin_unprepare(ref().uid)
    assert store.devices(ref().uid) == (device,)
    store.finish_unprepare(ref().uid)
    assert store.devices(ref().uid) == ()


@pytest.mark.parametrize(
    ("device", "omission"),
    [
        (
            Device("a", consumes_counters={"gpu": {"cores": "1"}}),
            "device: the pool has no counter cores",
        ),
        (Device("a", capacity={"vfs": Capacity("9", default="one")}), "device: capacity vfs"),
        (Device("a", {"x": []}), "attribute x: a list must have"),
        (Device("a", {"x": [1, True]}), "attribute x: a list must have"),
        (Device("a", {"x": [1] * 48, "y": 1}), "attribute y: more than 48"),
    ],
)
def test_what_cannot_be_published_is_named(device, omission):
    (found,) = sanitize([device], DRIVER, {"gpu": {"memory": "1"}})[1]
    assert str(found).startswith(f"device a: {omission}")


def test_wrong_counters_and_unsupported_fields_are_refused_at_once():
    publisher = SlicePublisher(None, DRIVER, "node")
    with pytest.raises(ValueError, match="counter memory of gpu"):
        publisher.set_devices([], counters={"gpu": {"memory": "80 GB"}})
    with pytest.raises(ValueError, match="selection of nodes"):
        publisher.set_devices([typed.Device("a", all_nodes=True)])


Parity, Baud = enum.Enum("Parity", {"EVEN": "even"}), enum.IntEnum("Baud", {"ONE": 1})
Mode = enum.StrEnum("Mode", {"FAST": "fast"})


@pytest.mark.parametrize(
    ("kind", "right", "decoded", "wrong", "message"),
    [
        (Parity, "even", Parity.EVEN, [], "accepted: even"),
        (Mode, "fast", Mode.FAST, "slow", "accepted: fast"),
        (Baud, 1, Baud.ONE, True, "accepted: 1"),
        (Path, "/dev/x", Path("/dev/x"), 1, "must be a string"),
        (
            ipaddress.IPv4Address | ipaddress.IPv6Address,
            "::1",
            ipaddress.ip_address("::1"),
            "1.2",
            "4 octets",
        ),
        (typing.NewType("Id", str), "a", "a", 1, "must be a string"),
        (tuple[str, int], ["a", 1], ("a", 1), ["a"], "2 items"),
        (dict[int, str], {"1": "a"}, {1: "a"}, {"b": "a"}, "must be an integer"),
        (dict[float, str], {"0.5": "a"}, {0.5: "a"}, {"[]": "a"}, "must be a number"),
        (dict[bool, str], {"true": "a"}, {True: "a"}, {"1": "a"}, "must be"),
    ],
)
def test_the_types_of_parameters(kind, right, decoded, wrong, message):
    parameters = dataclasses.make_dataclass("Parameters", [("x", kind)])
    assert repr(decode(parameters, {"x": right}).x) == repr(decoded)
    with pytest.raises(ParameterError, match=f"^x.*{message}"):
        decode(parameters, {"x": wrong})
