"""docs/reference/devices.md lists every attribute, taint, parameter and condition reason of the operator."""

from __future__ import annotations

import json
import re
from dataclasses import fields
from pathlib import Path

import bluezclient
import inputid
from bluetooth_operator.claims.parameters import DISCOVERY, FEEDBACK, Parameters
from bluetooth_operator.kinds.reasons import Reason
from bluetooth_operator.plan.claims import resource_slice
from bluetooth_operator.world import World
from bluezclient import classify

from harness.pages import section

ROOT = Path(__file__).parents[2]
TEXT = (ROOT / "docs/reference/devices.md").read_text()


def rows(title: str) -> list[tuple[str, ...]]:
    """The cells of all tables below a heading, up to the next heading of any level."""
    start = TEXT.index(f"# {title}\n") + len(title)
    end = re.compile(r"\n#+ ").search(TEXT, start)
    lines = TEXT[start : end.start() if end else None].splitlines()
    return [tuple(line.strip("| ").split(" | ")) for line in lines if line.startswith("| ")]


def words(cell: str) -> set[str]:
    """The words in code style."""
    return set(re.findall(r"`([^`]+)`", cell))


def first_column(title: str) -> set[str]:
    return {word for row in rows(title) for word in words(row[0])}


CLASSES = [classify.class_of_device(value << 2) for value in range(1 << 11)]
MAJORS = {decoded.major for decoded in CLASSES if decoded.major}


def attributes() -> set[str]:
    """Every attribute of a device with all services and profiles."""
    uuids = frozenset(f"0000{n:04x}-0000-1000-8000-00805f9b34fb" for n in range(0x1000, 0x1900))
    description = bluezclient.DeviceDescription(
        name="x", class_of_device=0xFF0508, appearance=1, modalias="x", icon="x",
        address_type="public", uuids=uuids,
    )  # fmt: skip
    found = resource_slice._description_attributes(description, alias="")
    from_snapshots = {*inputid.CLASSES, "inputKind", "commonLayout", "rumble", "lights", "hidraw"}
    return {"address", "connected", "unavailable", "reservedFor", *found, *from_snapshots}


def test_the_page_lists_every_attribute_and_no_other() -> None:
    assert first_column("Attributes of a paired device") == attributes() | MAJORS
    world, radio = World(now=0, node="", namespace=""), bluezclient.Address.ZERO
    assert first_column("Attributes of a media bus") == set(
        resource_slice._media_bus(world, radio).attributes
    )


def test_the_page_lists_every_class_of_device() -> None:
    documented = {
        (*words(major), minor)
        for major, *others in rows("Attributes of a paired device")
        if words(major) <= MAJORS
        for minor in words(others[0])
    }
    assert documented == {(found.major, found.minor) for found in CLASSES if found.minor}


def test_the_page_lists_every_taint_with_its_effect() -> None:
    world, address = World(now=0, node="", namespace=""), bluezclient.Address.ZERO
    listed = [resource_slice._moved_away(address), resource_slice._media_bus(world, address)]
    assert {(*words(taint), effect) for taint, effect, *_ in rows("Taints")[1:]} == {
        (taint.key, taint.effect) for device in listed for taint in device.taints
    }


def test_the_page_lists_every_parameter_with_its_values() -> None:
    values = {
        tuple(sorted(words(name))): words(value) for name, value in rows("Parameters of a claim")
    }
    assert set().union(*values) == {f.metadata.get("json", f.name) for f in fields(Parameters)}
    assert (values["discovery",], values["feedback",]) == (DISCOVERY, FEEDBACK)
    explained = section("packages/inputid/README.md", "The classes")
    assert set(re.findall(r"^\| `(\w+)`", explained, re.MULTILINE)) == set(inputid.CLASSES)
    assert {"fuzz", "flat"} <= values["axes",]
    assert {Parameters().api_version, Parameters().kind} <= values["apiVersion", "kind"]


def test_the_page_lists_every_reason_and_no_other() -> None:
    documented = set(re.findall(r"`([A-Z][A-Za-z]+)`", TEXT[TEXT.index("## Reasons") :]))
    assert documented - {"Connected"} == {*Reason, *bluezclient.Reason} - {"Connected"}


def test_kubectl_bluetooth_is_tested_with_every_reason() -> None:
    recorded = ROOT / "packages/kubectl-bluetooth/tests/kubectl_plugin/recorded/objects.jsonl"
    objects = map(json.loads, recorded.read_text().splitlines())
    tested = {item["reason"] for found in objects for item in found["status"]["conditions"]}
    # Without a radio of its own there is no object with a condition, so the operator reports an event.
    only_in_events = {"NoAdapter", "NotMigrated", "AdapterSetupFailed"}
    assert {*Reason, *bluezclient.Reason} - tested == only_in_events
