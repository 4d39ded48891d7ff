"""The page about Kubernetes versions agrees with the code, and all files name one release."""

from __future__ import annotations

import re

import pytest
from draplugin.cel import NEWEST, OLDEST
from draplugin.driver.wire import DRA_SERVICES
from draplugin.validation import SERVED

from harness.cluster.binaries.follow import PINS, ROOT, moved

PAGE = ROOT / "packages/draplugin/docs/kubernetes-versions.md"
ROWS = [
    [cell.strip() for cell in line.strip("|").split("|")]
    for line in PAGE.read_text().splitlines()
    if re.match(r"\| 1\.\d+ \|", line)
]


def test_every_supported_release_has_a_row() -> None:
    releases = [f"1.{minor}" for minor in range(OLDEST[1], NEWEST[1] + 1)]
    assert [row[0] for row in ROWS] == releases


@pytest.mark.parametrize("row", ROWS, ids=[row[0] for row in ROWS])
def test_a_row_has_the_versions_that_the_code_uses(row: list[str]) -> None:
    release = (1, int(row[0].removeprefix("1.")))
    served = [name for name, (first, last) in SERVED.items() if first <= release <= last]
    assert row[1].split(", ") == sorted(served, key=["v1", "v1beta2", "v1beta1", "v1alpha3"].index)
    assert row[2] in DRA_SERVICES or release == OLDEST


@pytest.mark.parametrize(("path", "pattern", "template"), PINS)
def test_the_session_follow_kubernetes_finds_every_version(
    path: str, pattern: str, template: str
) -> None:
    text = (ROOT / path).read_text()
    following = moved(text, pattern, template, f"1.{NEWEST[1] + 1}.5")
    assert following != text
    assert moved(following, pattern, template, f"1.{NEWEST[1]}.2") != following
