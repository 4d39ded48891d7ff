"""The page about Kubernetes versions agrees with the code, and all files name one release."""

from __future__ import annotations

import re

import pytest
from draplugin.cel import NEWEST, OLDEST, parse_version
from draplugin.driver._wire import DRA_SERVICES
from draplugin.validation import SERVED

from harness.cluster.binaries.follow import PINS, PYTHON_PINS, ROOT, moved, with_head

PAGE = ROOT / "packages/draplugin/docs/kubernetes-versions.md"
ROWS = [
    [cell.strip() for cell in line.strip("|").split("|")]
    for line in PAGE.read_text().splitlines()
    if re.match(r"\| 1\.\d+ \|", line)
]


def test_every_supported_release_has_a_row() -> None:
    releases = [f"1.{minor}" for minor in range(OLDEST[1], parse_version("1.999")[1] + 1)]
    assert [row[0] for row in ROWS] == releases


@pytest.mark.parametrize("row", ROWS, ids=[row[0] for row in ROWS])
def test_a_row_has_the_versions_that_the_code_uses(row: list[str]) -> None:
    release = (1, int(row[0].removeprefix("1.")))
    served = [name for name, (first, last) in SERVED.items() if first <= release <= last]
    assert row[1].split(", ") == sorted(served, key=["v1", "v1beta2", "v1beta1", "v1alpha3"].index)
    assert row[2] in DRA_SERVICES or release == OLDEST


@pytest.mark.parametrize(("path", "pattern", "template"), [*PINS, *PYTHON_PINS])
def test_the_session_follow_kubernetes_finds_every_version(
    path: str, pattern: str, template: str
) -> None:
    text = (ROOT / path).read_text()
    following = moved(text, pattern, template, "1.99.5")
    assert following != text
    assert moved(following, pattern, template, f"1.{NEWEST[1]}.2") != following


THEIRS = """module k8s.io/kubernetes

go 1.27.0

replace (
	k8s.io/api => ./staging/src/k8s.io/api
	k8s.io/ktesting => ./staging/src/k8s.io/ktesting
)
"""


@pytest.mark.parametrize(("folder", "replaces"), [("controlplane", True), ("oracle", False)])
def test_a_go_mod_gets_the_go_and_the_modules_of_the_release(folder, replaces):
    ours = (ROOT / "harness/cluster" / folder / "go.mod").read_text()
    new = with_head(ours, "1.38.0-rc.0", THEIRS)
    assert "\ngo 1.27.0\n" in new
    assert ("replace k8s.io/ktesting => k8s.io/ktesting v0.38.0-rc.0\n" in new) is replaces
    assert new.partition("\nrequire")[2] == ours.partition("\nrequire")[2]
