"""tools/release.py finds what has to be changed, and releases only what is new. Uses a real git."""

from __future__ import annotations

import importlib.util
import subprocess
from pathlib import Path
from types import ModuleType

import pytest

from tools.images import earlier
from tools.publishing import locations

PROGRAM = Path(__file__).parents[2] / "tools" / "release.py"
IMAGES = "images: [{name: op, newName: registry.example/op, newTag: 1.0.0}]\n"
LOCATIONS = """[tool.publishing]
repository = "https://git.example/op"
registry = "registry.example"
manual = "https://op.example"
"""
PUSHES = [f"git push origin {name}" for name in ("HEAD", "operator-1.0.0", "other-1.0.0")]


class Repository:
    """A repository with the packages `operator` and `other`, and the program that releases it."""

    def __init__(self, root: Path, release: ModuleType) -> None:
        self.root, self.release = root, release

    def write(self, path: str, text: str) -> None:
        file = self.root / path
        file.parent.mkdir(parents=True, exist_ok=True)
        file.write_text(text)

    def set_version(self, package: str, version: str) -> None:
        self.write(f"packages/{package}/src/{package}/__init__.py", f'__version__ = "{version}"\n')
        if package == "operator":
            self.write("images.yaml", IMAGES.replace("1.0.0", version))
            self.write("charts/op/Chart.yaml", f"version: {version}\nappVersion: {version}\n")
            self.write("deploy/install.yaml", f"  image: library/bluetooth-operator:{version}\n")
            self.write(f"tests/releases/{version}/examples/other-1.txt", "")

    def add_package(self, package: str) -> None:
        self.set_version(package, "1.0.0")
        self.write(f"packages/{package}/pyproject.toml", "[project]\n")

    def commit(self) -> None:
        identity = ("-c", "user.name=test", "-c", "user.email=test@example.com")
        self.git("add", "--all")
        self.git(*identity, "commit", "--quiet", "--message", "change")

    def git(self, *arguments: str) -> None:
        subprocess.run(["git", *arguments], cwd=self.root, check=True)

    def problem(self) -> str:
        (found,) = self.release.problems()
        return str(found)

    def commands(self, program: str) -> list[str]:
        commands = self.release.commands()
        return [" ".join(command) for command in commands if command[0] == program]


@pytest.fixture
def repository(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Repository:
    specification = importlib.util.spec_from_file_location("release", PROGRAM)
    assert specification
    assert specification.loader
    release = importlib.util.module_from_spec(specification)
    specification.loader.exec_module(release)
    monkeypatch.setattr(release, "ROOT", tmp_path)
    monkeypatch.setattr(release, "IMAGES", tmp_path / "images.yaml")
    monkeypatch.setattr(locations, "ROOT", tmp_path)
    made = Repository(tmp_path, release)
    made.write("pyproject.toml", LOCATIONS)
    made.git("init", "--quiet")
    for package in ("operator", "other"):
        made.add_package(package)
    made.commit()
    released = release.git("rev-parse", "HEAD")
    monkeypatch.setattr(earlier, "newest_release", lambda: released)
    assert list(release.problems()) == []
    return made


def test_a_release_has_to_be_recorded(repository: Repository) -> None:
    repository.git("rm", "--quiet", "-r", "tests")
    repository.commit()
    assert "record-release" in repository.problem()


def test_the_first_release_tags_every_package_and_writes_only_the_changelogs_of_changed_ones(
    repository: Repository,
) -> None:
    repository.write("deploy/images/Containerfile", "FROM scratch\n")
    repository.set_version("operator", "1.1.0")
    repository.commit()
    assert list(repository.release.problems()) == []
    assert repository.commands("towncrier") == [
        "towncrier build --yes --version 1.1.0 --dir packages/operator"
    ]
    assert repository.commands("git") == [
        "git commit --all --message Release operator 1.1.0",
        "git tag operator-1.1.0",
        "git tag other-1.0.0",
        *(f"git push origin {name}" for name in ("HEAD", "operator-1.1.0", "other-1.0.0")),
    ]


def test_a_repeated_release_only_pushes(repository: Repository) -> None:
    for package in ("operator", "other"):
        repository.git("tag", f"{package}-1.0.0")
    assert repository.commands("towncrier") == []
    assert repository.commands("git") == PUSHES


@pytest.mark.parametrize(
    ("path", "text", "changed"),
    [
        ("packages/other/src/other/new.py", "", ["operator", "other"]),
        ("packages/other/hatch_build.py", "", ["operator", "other"]),
        ("packages/other/pyproject.toml", "[project]\ndependencies = ['a']", ["operator", "other"]),
        ("packages/other/pyproject.toml", "[project]\n[tool.ruff]", []),
        ("packages/other/tests/test_new.py", "", []),
        ("packages/operator/src/operator/new.py", "", ["operator"]),
        ("deploy/install.yaml", "kind: Role\n", ["operator"]),
        ("charts/op/values.yaml", "", ["operator"]),
        ("install", "", ["operator"]),
        ("deploy/README.md", "", []),
        ("deploy/installer/releases.txt", "1.0.0 1a2b3c4d\n", []),
    ],
)
def test_a_changed_package_needs_a_new_version(
    repository: Repository, path: str, text: str, changed: list[str]
) -> None:
    repository.write(path, text)
    repository.commit()
    assert list(repository.release.problems()) == [
        f"packages/{package} has changed since 1.0.0. Increase its __version__."
        for package in changed
    ]


@pytest.mark.parametrize("package", ["operator", "other"])
def test_an_unchanged_package_keeps_its_version(repository: Repository, package: str) -> None:
    repository.set_version(package, "1.1.0")
    repository.commit()
    assert repository.problem() == (
        f"packages/{package} has not changed. Set its __version__ back to 1.0.0."
    )


def test_a_package_is_compared_with_its_newest_tag(repository: Repository) -> None:
    for version in ("1.9.0", "1.10.0"):
        repository.write("install", version)
        repository.set_version("operator", version)
        repository.commit()
        repository.git("tag", f"operator-{version}")
    assert list(repository.release.problems()) == []
    repository.write("install", "changed")
    repository.commit()
    assert repository.problem().startswith("packages/operator has changed since 1.10.0.")


def test_a_new_package_is_released(repository: Repository) -> None:
    repository.add_package("third")
    repository.set_version("operator", "1.1.0")
    repository.commit()
    assert list(repository.release.problems()) == []
    assert repository.commands("towncrier")[-1].endswith("1.0.0 --dir packages/third")


def test_uncommitted_changes_are_reported(repository: Repository) -> None:
    repository.write("new", "")
    assert repository.problem().startswith("The working tree has changes.")


def test_the_images_need_the_version_of_the_operator(repository: Repository) -> None:
    repository.write("images.yaml", IMAGES.replace("1.0.0", "0.9.0"))
    repository.commit()
    assert repository.problem().startswith("The image registry.example/op:0.9.0 must have the")


def test_a_release_needs_the_public_locations(repository: Repository) -> None:
    repository.write("pyproject.toml", LOCATIONS.replace("registry.example", ""))
    repository.commit()
    assert repository.problem() == "Set registry in [tool.publishing] of pyproject.toml."
