"""tools/release.py finds what has to be changed, and releases only what is new. Uses a real git."""

from __future__ import annotations

import importlib.util
import subprocess
from pathlib import Path
from types import ModuleType

import pytest

from tools.images.buildah import MACHINES, NATIVE

PROGRAM = Path(__file__).parents[2] / "tools" / "release.py"
IMAGES = "images: [{name: op, newName: registry.example/op, newTag: 1.0.0}]\n"


class Repository:
    """A repository with the packages `operator` and `other`, and the program that releases it."""

    def __init__(self, root: Path, release: ModuleType) -> None:
        self.root, self.release = root, release

    def write(self, path: str, text: str) -> None:
        file = self.root / path
        file.parent.mkdir(parents=True, exist_ok=True)
        file.write_text(text)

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
        commands = self.release.commands(Path("archives"), Path("dist"))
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
    made = Repository(tmp_path, release)
    made.git("init", "--quiet")
    made.write("images.yaml", IMAGES)
    for package in ("operator", "other"):
        made.write(f"packages/{package}/src/{package}/__init__.py", '__version__ = "1.0.0"\n')
    made.write("tests/releases/1.0.0/api.txt", "")
    made.commit()
    assert list(release.problems()) == []
    return made


def test_a_release_has_to_be_recorded(repository: Repository) -> None:
    repository.git("rm", "--quiet", "-r", "tests")
    repository.commit()
    assert "record-release" in repository.problem()


def test_the_first_release_tags_every_package(repository: Repository) -> None:
    assert repository.commands("git") == [
        "git commit --all --message Release operator 1.0.0, other 1.0.0",
        "git tag operator-1.0.0",
        "git tag other-1.0.0",
        "git push origin HEAD operator-1.0.0 other-1.0.0",
    ]


def test_a_repeated_release_only_uploads(repository: Repository) -> None:
    for package in ("operator", "other"):
        repository.git("tag", f"{package}-1.0.0")
    assert repository.commands("towncrier") == []
    assert repository.commands("git") == ["git push origin HEAD operator-1.0.0 other-1.0.0"]
    assert repository.commands("twine") == ["twine upload --skip-existing dist/*"]
    create, push = repository.commands("buildah")
    options, *archives = create.split(" oci-archive:")
    assert options == "buildah manifest create --amend registry.example/op:1.0.0"
    other = next(name for name in MACHINES if name != NATIVE)
    assert sorted(archives) == [f"archives/{other}/op.tar", "archives/op.tar"]
    assert push.endswith(" registry.example/op:1.0.0 docker://registry.example/op:1.0.0")


def test_a_changed_package_needs_a_new_version(repository: Repository) -> None:
    repository.git("tag", "other-1.0.0")
    repository.write("packages/other/src/other/new.py", "")
    repository.commit()
    assert repository.problem() == (
        "packages/other has changed since other-1.0.0. Increase its __version__."
    )


def test_uncommitted_changes_are_reported(repository: Repository) -> None:
    repository.write("new", "")
    assert repository.problem().startswith("The working tree has changes.")


@pytest.mark.parametrize(
    ("old", "new", "problem"),
    [
        ("registry.example/op", "op", "The image op has no registry."),
        ("1.0.0", "0.9.0", "The image registry.example/op:0.9.0 must have the version"),
    ],
)
def test_the_images_need_a_registry_and_the_version_of_the_operator(
    repository: Repository, old: str, new: str, problem: str
) -> None:
    repository.write("images.yaml", IMAGES.replace(old, new))
    repository.commit()
    assert repository.problem().startswith(problem)
