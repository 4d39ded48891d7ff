"""The Containerfiles fit together, and the build tool reads them correctly."""

from __future__ import annotations

import re

import pytest

from tools.images import base, build, host

PYTHON_IMAGES = ("bluetooth-operator", "uinputrelay")


def recipe(name: str) -> str:
    return (build.RECIPES / name / "Containerfile").read_text()


def stages(name: str) -> list[str]:
    """The instructions of each stage, without comments."""
    text = re.sub("^#.*\n", "", recipe(name), flags=re.MULTILINE)
    return [stage.strip() for stage in re.split("^FROM ", text, flags=re.MULTILINE)[1:]]


def test_the_images_with_python_share_the_stage_that_installs_it() -> None:
    assert len({stages(name)[1] for name in PYTHON_IMAGES}) == 1


def test_the_images_the_samples_and_the_example_drivers_start_from_debian_stable() -> None:
    patterns = ("deploy/*/*/Containerfile", "packages/*/examples/*/Containerfile")
    recipes = [path for pattern in patterns for path in build.ROOT.glob(pattern)]
    assert {base.suite_of(path) for path in recipes} == {base.STABLE}


def test_every_stage_starts_from_the_same_upgraded_base() -> None:
    (first,) = {stages(name)[0] for name in build.names()}
    assert first.index("ARG REBUILT") < first.index("apt-get dist-upgrade")
    assert not [
        stage for name in build.names() for stage in stages(name)[1:] if "/" in stage.split()[0]
    ]


@pytest.mark.parametrize("name", build.names())
def test_only_the_shared_stage_runs_apt(name: str) -> None:
    assert not [stage for stage in stages(name)[1:] if "apt-get" in stage]


@pytest.mark.parametrize("name", build.names())
def test_the_last_step_of_a_build_starts_the_program(name: str) -> None:
    *_, last, _entry_point = stages(name)[-1].replace("\\\n", "").splitlines()
    assert re.match("RUN .*--version", last)


@pytest.mark.parametrize("name", build.names())
def test_what_a_recipe_copies_exists_and_is_not_ignored(name: str) -> None:
    for source in build.copied(recipe(name)):
        assert (build.ROOT / source).exists(), source
        assert not build.ignored_folders().intersection(source.split("/")), source


def test_only_copies_from_the_repository_are_sources() -> None:
    text = """
FROM debian AS build
COPY --chmod=755 one two/ /target/
COPY --from=build /opt /opt
COPY three /target
"""
    assert build.copied(text) == ["one", "two/", "three"]


@pytest.mark.parametrize("name", [*PYTHON_IMAGES, "bluetooth-operator/plugin"])
def test_wheels_are_pinned_by_version_and_hash(name: str) -> None:
    lines = (build.RECIPES / name / "requirements.txt").read_text().replace("\\\n", "").splitlines()
    requirements = [line for line in lines if line and not line.lstrip().startswith("#")]
    assert requirements
    for line in requirements:
        assert re.match(r"[a-z0-9-]+==\S+ +--hash=sha256:", line), line


def test_the_settings_of_pip_come_from_its_environment_variables() -> None:
    text = host.pip_configuration({"PIP_INDEX_URL": "https://example.com/simple", "HOME": "/root"})
    assert text.startswith("[global]\nindex-url = https://example.com/simple\n")
    assert "home" not in text
