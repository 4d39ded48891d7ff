"""The packages: version ranges between them, and the files that each must have."""

from __future__ import annotations

import re
import tomllib
from pathlib import Path

import pytest
from hatchling.builders.sdist import SdistBuilder
from kubectl_bluetooth.model.installation.operator_release import OLDEST_OPERATOR
from packaging.requirements import Requirement
from packaging.version import Version

from tools.compatibility.examples import previous_release
from tools.oldest_siblings import oldest_versions

PACKAGES = Path(__file__).parents[2] / "packages"
FOLDERS = (
    "inputid",
    "bluezclient",
    "uinputrelay",
    "draplugin",
    "operator",
    "kubectl-bluetooth",
    "web",
)


def project(folder: str) -> dict[str, object]:
    """Return the content of a package's pyproject.toml."""
    content: dict[str, object] = tomllib.loads((PACKAGES / folder / "pyproject.toml").read_text())
    return content


def version(folder: str) -> Version:
    """Return the version of a package, from the file that hatch reads."""
    path = project(folder)["tool"]["hatch"]["version"]["path"]  # type: ignore[index]
    text = (PACKAGES / folder / path).read_text()
    match = re.search(r'^__version__ = "([^"]+)"$', text, re.MULTILINE)
    assert match, f"{folder} has no __version__"
    return Version(match[1])


def name(folder: str) -> str:
    return str(project(folder)["project"]["name"])  # type: ignore[index]


FOLDER_OF = {name(folder): folder for folder in FOLDERS}


def internal_dependencies(folder: str) -> list[tuple[str, Requirement]]:
    """Return the packages of this repository that a package depends on, with the requirements."""
    requirements = map(Requirement, project(folder)["project"]["dependencies"])  # type: ignore[index]
    return [
        (FOLDER_OF[requirement.name], requirement)
        for requirement in requirements
        if requirement.name in FOLDER_OF
    ]


DEPENDENCIES = [
    (folder, dependency, requirement)
    for folder in FOLDERS
    for dependency, requirement in internal_dependencies(folder)
]


@pytest.mark.parametrize(
    ("folder", "dependency", "requirement"),
    DEPENDENCIES,
    ids=[f"{folder} needs {dependency}" for folder, dependency, _ in DEPENDENCIES],
)
def test_a_requirement_allows_the_current_version_and_no_incompatible_one(
    folder: str, dependency: str, requirement: Requirement
) -> None:
    current = version(dependency)
    assert requirement.specifier.contains(current), f"{folder}: {dependency} is {current}"
    assert oldest_versions(folder)[dependency] <= current
    # Before 1.0 a new minor version may break its users (SemVer 2.0.0, 4).
    next_ = f"0.{current.minor + 1}.0" if current.major == 0 else f"{current.major + 1}.0.0"
    assert not requirement.specifier.contains(next_), f"{folder} would allow {dependency} {next_}"


def test_the_page_requires_the_exact_version_of_the_plugin_whose_private_modules_it_imports():
    requirement = dict(internal_dependencies("web"))["kubectl-bluetooth"]
    assert str(requirement.specifier) == f"=={version('kubectl-bluetooth')}"


def test_the_plugin_supports_the_operator_of_the_previous_release():
    assert Version(previous_release()).release[:2] >= OLDEST_OPERATOR


def test_the_operator_depends_on_all_libraries() -> None:
    dependencies = {dependency for dependency, _ in internal_dependencies("operator")}
    assert dependencies == set(FOLDERS) - {"operator", "kubectl-bluetooth", "web"}


def module(folder):
    (typed,) = (PACKAGES / folder).glob("src/*/py.typed")
    return typed.parent.name


@pytest.mark.parametrize("folder", FOLDERS)
def test_a_source_archive_has_tests_that_import_only_what_the_package_depends_on(folder):
    """`./dev nox -s tests` runs them, but only before a release."""
    installed = {folder, *(dependency for dependency, _ in internal_dependencies(folder))}
    missing = ["harness", "tools", *(module(other) for other in set(FOLDERS) - installed)]
    statement = re.compile(rf"^(?:from|import) ({'|'.join(missing)})\b", re.MULTILINE)
    archive = {
        file.distribution_path: Path(file.path)
        for file in SdistBuilder(str(PACKAGES / folder)).recurse_included_files()
    }
    tests = [path for path in archive if re.fullmatch(r"tests/.*\.py", path)]
    assert tests
    assert archive["pytest.toml"].samefile(PACKAGES.parent / "harness/shared/archive/pytest.toml")
    found = [
        f"{path} imports {imported}"
        for path in tests
        for imported in statement.findall(archive[path].read_text())
    ]
    assert not found


@pytest.mark.parametrize("folder", FOLDERS)
def test_a_package_has_readme_licence_changelog_and_type_marker(folder: str) -> None:
    home = PACKAGES / folder
    (typed,) = home.glob("src/*/py.typed")
    assert typed.read_text() == ""
    for file in ("README.md", "LICENSE", "CHANGELOG.md"):
        assert (home / file).is_file(), f"{folder} has no {file}"
    assert (home / "LICENSE").read_text() == (PACKAGES.parent / "LICENSE").read_text()
    fragments = [path.name for path in (home / "changelog.d").iterdir() if path.suffix == ".md"]
    for fragment in fragments:
        pattern = r"([a-d]-[\w.-]+\.upgrade|[\w.-]+\.(added|changed|fixed|removed))\.md"
        assert re.fullmatch(pattern, fragment), f"see docs/contributing/README.md: {fragment}"


@pytest.mark.parametrize("folder", FOLDERS)
def test_the_command_of_the_readme_asks_no_index_for_a_package_of_this_repository(folder):
    """Until these names are registered, anyone can publish under them."""
    readme = (PACKAGES / folder / "README.md").read_text()
    (named,) = re.findall(r"#subdirectory=packages/(.*)", readme)
    needed = {folder, *(dependency for dependency, _ in internal_dependencies(folder))}
    assert set(re.findall(r"[\w-]+", named)) == needed
