"""interface.txt lists what the code offers to programs, so that a removal shows in a review."""

from __future__ import annotations

from pathlib import Path

import pytest

from tools.compatibility import installer, listing, page
from tools.compatibility.listing import Item
from tools.compatibility.offer import offer

ROOT = Path(__file__).parents[2]


@pytest.mark.timeout(300)
def test_the_list_is_what_the_code_offers() -> None:
    offered = set(listing.text(offer(ROOT)).splitlines())
    listed = set(listing.FILE.read_text().splitlines())
    changes = [
        *(f"gone: {line}" for line in sorted(listed - offered)),
        *(f"new: {line}" for line in sorted(offered - listed)),
    ]
    advice = 'Run "./dev nox -s interface". Whatever is gone needs an upgrade step.'
    assert not changes, "\n".join([advice, *changes])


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
    assert str(Item("label", label, value)) in listing.FILE.read_text().splitlines()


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
