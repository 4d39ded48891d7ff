"""What a release has offered to programs still works. docs/contributing/compatibility.md has the promise."""

from __future__ import annotations

import re
from collections import Counter
from inspect import signature
from pathlib import Path

import pytest

from harness.pages import section
from tools import manual
from tools.compatibility import installer, listing, new_names, page, python_names
from tools.compatibility.listing import Item
from tools.compatibility.offer import offer
from tools.compatibility.signatures import accepts

ROOT = Path(__file__).parents[2]
LISTINGS = {
    path.parent.name: listing.read(path) for path in Path(__file__).parent.glob("*/api.txt")
}
PYTHON = ("module", "name", "call", "async", "value", "subclass")

pytestmark = pytest.mark.filterwarnings("ignore:.* is deprecated; :DeprecationWarning")


def problem(item: Item, offered: set[Item]) -> str:
    if item.kind in PYTHON:
        return python_names.problem(item)
    return "" if item in offered else "it is gone"


@pytest.mark.timeout(300)
def test_all_that_a_release_offers_is_kept_except_what_its_listing_marks() -> None:
    offered = offer(ROOT)
    assert {"beb849b", "9ec6a35", "0.2.0", "0.3.0", "0.4.0", "0.5.0"} <= LISTINGS.keys()
    broken = [
        f"{release}: {item}: {found}"
        for release, (promised, _) in LISTINGS.items()
        for item in promised
        if (found := problem(item, offered))
    ]
    advice = "Add the old name to the package's `_deprecated`, or restore the value of the label:"
    assert not broken, "\n".join([advice, *broken])
    marked = (item for _, exceptions in LISTINGS.values() for item in exceptions)
    assert [item for item in marked if not problem(item, offered)] == [], (
        "These work; remove the mark."
    )


@pytest.mark.parametrize(
    ("label", "value"),
    [
        ("bluetooth_actions_total{action}", "SaveBond"),
        ("bluetooth_actions_total{result}", "unanswered"),
        ("bluetooth_events_total{reason}", "BatteryLow"),
        ("bluetooth_peripherals{condition}", "BondStored"),
        ("bluetooth_peripheral_connected{peripheral}", "02:00:00:00:00:02"),
        ("draplugin_claim_refusals_total{reason}", "DeviceInUse"),
        ("draplugin_claim_refusals_total{reason}", "NoInputNode"),
        ("draplugin_publish_failures_total{cause}", "Forbidden"),
    ],
)
def test_the_values_of_metric_labels_are_among_the_promises(label, value) -> None:
    assert Item("label", label, value) in listing.promised_until("0.3.0")


def test_each_promise_is_listed_only_by_the_release_that_first_made_it() -> None:
    counts = Counter(item for promised, _ in LISTINGS.values() for item in promised)
    assert [item for item, count in counts.items() if count > 1] == []


@pytest.mark.parametrize(
    ("release", "names"),
    [("beb849b", "a"), ("9ec6a35", "ab"), ("0.2.0", "abc"), ("0.9.0", "abc"), ("0.10.0", "abcd")],
)
def test_a_release_keeps_the_promises_of_all_earlier_releases(tmp_path, release, names) -> None:
    files = {
        "beb849b": "name\ta\n!name\tx",
        "9ec6a35": "name\tb",
        "0.2.0": "name\tc",
        "0.10.0": "name\td",
    }
    for folder, text in files.items():
        (tmp_path / folder).mkdir()
        (tmp_path / folder / "api.txt").write_text(text)
    assert listing.promised_until(release, tmp_path) == {Item("name", name) for name in names}


def test_a_name_that_no_release_has_is_exported_and_documented_or_else_private() -> None:
    today = {item.name for item in python_names.all_names()}
    assert "uinputrelay._forwarding" in today
    released = {item.name for both in LISTINGS.values() for items in both for item in items}
    exports = set(new_names.exported())
    pages = [(ROOT / it).read_text() for it in manual.pages()]
    refused = [
        f"{name}: {found}"
        for name in sorted(today - released)
        if (found := new_names.objection(name, exports, pages))
    ]
    assert not refused, "Give each an underscore, unless users need it:\n" + "\n".join(refused)


@pytest.mark.parametrize(
    ("name", "page", "objection"),
    [
        ("lib.Pad", "A `Pad` is", ""),
        ("lib.Pad", "```python\nlib.Pad()\n```", ""),
        ("lib.Pad", "A Pad is no `Padding`", "no page"),
        ("lib.pads.Pad", "A `Pad` is", ""),
        ("lib.pads.helper", "`helper`", "no `__all__`"),
        ("lib.pads", "`lib.pads`", "no `__all__`"),
        ("lib.tools", "`lib.tools`", ""),
        ("lib.tools", "`tools`", "no page"),
        ("lib.Pad.rumble", "A `Pad` can `rumble()`", ""),
        ("lib.Pad.rumble", "`rumble()`", "no page"),
        ("lib.Pad.__aenter__", "`async with Pad()`", ""),
        ("lib.pads.Inner.rumble", "`Inner.rumble`", "no `__all__`"),
    ],
)
def test_which_new_names_may_be_public(name, page, objection) -> None:
    exports = {"lib:", "lib:Pad", "lib.pads:Pad", "lib.tools:"}
    found = new_names.objection(name, exports, [page])
    assert found.startswith(objection) if objection else found == ""


def test_a_name_counts_as_exported_also_in_the_module_that_defines_it() -> None:
    exports = set(new_names.exported())
    assert {"inputid:", "inputid:Rule", "inputid._rules:Rule", "draplugin:Plugin"} <= exports
    assert exports.isdisjoint({"inputid._rules:", "inputid._rules:OLDEST"})


def test_the_exceptions_are_exactly_the_rows_of_the_manual() -> None:
    table = section("packages/UPGRADING.md", "What a program has to change")
    first_cells = re.findall(r"^\| (`.*?) \|", table, re.MULTILINE)
    rows = {name for cell in first_cells for name in re.findall(r"`(.+?)`", cell)}
    marked = {item.name for _, exceptions in LISTINGS.values() for item in exceptions}
    assert rows == marked


@pytest.mark.parametrize(
    ("old", "new", "is_compatible"),
    [
        ("(a, b=...)", lambda a, b=1: 0, True),
        ("(a)", lambda a, b=1, *, c=1: 0, True),
        ("(a, *, b)", lambda a, b=1: 0, True),
        ("(a, /)", lambda other: 0, True),
        ("(*values)", lambda *others: 0, True),
        ("(a)", lambda other: 0, False),
        ("(a)", lambda a, b: 0, False),
        ("(a)", lambda *, a: 0, False),
        ("(a)", lambda a, /: 0, False),
        ("(a, b=...)", lambda a, b: 0, False),
        ("(a, b)", lambda b, a: 0, False),
        ("(a, b=...)", lambda a, c=1, b=1: 0, False),
        ("(*, a=...)", lambda: 0, False),
        ("(**options)", lambda a=1: 0, False),
    ],
)
def test_which_changes_of_a_signature_are_compatible(old, new, is_compatible) -> None:
    assert accepts(signature(new), old) is is_compatible


@pytest.mark.parametrize(
    "item",
    [
        Item("module", "inputid.missing"),
        Item("name", "inputid.missing"),
        Item("name", "inputid.Rule.missing"),
        Item("call", "inputid.classes", "(missing)"),
        Item("async", "inputid.classes", "(capabilities)"),
        Item("value", "bluezclient.Reason.ASLEEP", "'Sleeping'"),
        Item("subclass", "bluezclient.BusLost", "OSError"),
    ],
    ids=str,
)
def test_a_name_that_is_gone_or_has_changed_is_found(item: Item) -> None:
    assert python_names.problem(item)


@pytest.mark.parametrize(
    ("line", "items"),
    [
        ("  ./install        build the images", [Item("command", "./install")]),
        ("  ./install undo   give the radio back", [Item("command", "./install undo")]),
        ("  --tag TAG        the tag", [Item("flag", "./install --tag", "VALUE")]),
        ("  --replace        Also replace it", [Item("flag", "./install --replace")]),
        ("                   --tag in a description", []),
    ],
)
def test_the_verbs_and_flags_of_the_installer_are_read_from_its_help(line, items) -> None:
    assert list(installer.of_help(line)) == items


def test_a_flag_that_the_installer_names_but_refuses_counts_as_gone(tmp_path) -> None:
    script = tmp_path / "install"
    script.write_text("#!/bin/sh\n[ $1 != --gone ] || exit 2\nprintf '  --gone\\n  --kept\\n'\n")
    script.chmod(0o755)
    assert list(installer.words(tmp_path)) == [Item("flag", "./install --kept")]


def test_a_route_is_listed_once_for_each_of_its_words() -> None:
    assert page.paths("/pads/{name}/{action:block|unpair}") == ["/pads/*/block", "/pads/*/unpair"]
