"""requirements-dev.txt pins all that the checks install. `./dev nox -s lock` brings it up to date."""

import tomllib
from importlib import metadata
from pathlib import Path

import pytest
from packaging.requirements import Requirement
from packaging.utils import canonicalize_name

from tools import lock

ROOT = Path(__file__).parents[2]
PROJECTS = [
    tomllib.loads(path.read_text())
    for path in (ROOT / "pyproject.toml", *ROOT.glob("packages/*/pyproject.toml"))
]
OWN = {project["project"]["name"] for project in PROJECTS}
LINES = [line for line in lock.FILE.read_text().splitlines() if not line.startswith("#")]
PINS = {
    pin.name: str(pin.specifier).removeprefix("==")
    for pin in map(Requirement, LINES)
    if not pin.marker or pin.marker.evaluate()
}


def test_each_line_is_an_exact_version_and_none_names_a_host():
    assert [line for line in LINES if "==" not in line.partition(";")[0]] == []
    assert "://" not in lock.FILE.read_text()


def test_each_requirement_of_the_repository_is_pinned_within_its_range():
    lists = [
        each
        for project in PROJECTS
        for each in (
            project["build-system"]["requires"],
            project["project"].get("dependencies", ()),
            *project["project"].get("optional-dependencies", {}).values(),
            *project.get("dependency-groups", {}).values(),
        )
    ]
    wanted = [Requirement(text) for each in lists for text in each if isinstance(text, str)]
    pinned = {
        each: PINS.get(canonicalize_name(each.name)) for each in wanted if each.name not in OWN
    }
    assert len(pinned) > 30
    assert [each for each, pin in pinned.items() if not pin or pin not in each.specifier] == []


@pytest.mark.skipif(lock.is_ignored(), reason="UNLOCKED is set")
def test_this_environment_has_nothing_but_pinned_versions():
    installed = {canonicalize_name(each.name): each.version for each in metadata.distributions()}
    others = {name: version for name, version in installed.items() if PINS.get(name) != version}
    assert others.keys() <= OWN
