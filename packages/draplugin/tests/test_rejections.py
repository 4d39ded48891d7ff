"""Parts of devices that the API server rejects are omitted until the device changes."""

from __future__ import annotations

import pytest
from draplugin import Device, Taint
from draplugin.driver.slices._rejections import Rejections
from draplugin.kube import Invalid

TAINTS = tuple(Taint(f"t{n}", "NoSchedule") for n in range(6))
DEVICE = Device("b", {"x": 1, "y": 2}, TAINTS, {"memory": "1Gi"})


def error(*fields: str) -> Invalid:
    causes = [{"field": field} for field in fields]
    return Invalid("invalid", status=422, body={"details": {"causes": causes}})


@pytest.mark.parametrize(
    ("field", "expected", "item"),
    [
        (
            "spec.devices[1].attributes[x].string",
            Device("b", {"y": 2}, TAINTS, {"memory": "1Gi"}),
            "attribute x",
        ),
        (
            "spec.devices[1].basic.attributes[x]",
            Device("b", {"y": 2}, TAINTS, {"memory": "1Gi"}),
            "attribute x",
        ),
        (
            "spec.devices[1].capacity[memory].value",
            Device("b", {"x": 1, "y": 2}, TAINTS),
            "capacity memory",
        ),
        (
            "spec.devices[1].taints",
            Device("b", {"x": 1, "y": 2}, TAINTS[:4], {"memory": "1Gi"}),
            "taints",
        ),
        (
            "spec.devices[1].taints[5].effect",
            Device("b", {"x": 1, "y": 2}, TAINTS[:4], {"memory": "1Gi"}),
            "taints",
        ),
        ("spec.devices[1].attributes", None, "device"),
        ("spec.devices[1].name", None, "device"),
    ],
)
def test_only_the_rejected_part_is_removed(field: str, expected: Device | None, item: str) -> None:
    rejections = Rejections()
    devices = (Device("a"), DEVICE)
    assert rejections.remove(devices) == (devices, ())
    assert rejections.record(error(field), ["a", "b"])
    kept, omissions = rejections.remove(devices)
    assert kept == ((Device("a"), expected) if expected else (Device("a"),))
    assert [str(omission) for omission in omissions] == [
        f"device b: {item}: rejected by the API server"
    ]


def test_a_changed_device_is_sent_completely() -> None:
    rejections = Rejections()
    rejections.remove([DEVICE])
    rejections.record(error("spec.devices[0].attributes[x]"), ["b"])
    changed = Device("b", {"x": 2})
    assert rejections.remove([changed]) == ((changed,), ())


@pytest.mark.parametrize(
    "field", ["spec.devices[0].attributes[x]", "spec.devices[7]", "spec.pool", ""]
)
def test_an_error_without_new_information_is_recognized(field: str) -> None:
    rejections = Rejections()
    rejections.remove([DEVICE])
    rejections.record(error("spec.devices[0].attributes[x]"), ["b"])
    assert not rejections.record(error(field), ["b"])
