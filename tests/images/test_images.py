"""What the built images contain, and that their programs start."""

from __future__ import annotations

import importlib.metadata
import os
import re
import shutil
import subprocess
import uuid
from collections.abc import Iterator
from pathlib import Path

import pytest

from tools import lock
from tools.images import build, buildah, container, sizes
from tools.images.container import Container

# The first test builds the images.
pytestmark = [pytest.mark.images, pytest.mark.timeout(3600)]
# On a slow machine, the first build for an emulated processor takes most of an hour.
EMULATED_BUILD = pytest.mark.timeout(4 * 3600)

LARGEST_TOTAL = 55  # MB, compressed
# Image -> command -> what its output contains.
COMMANDS = {
    "bluetooth-operator": {
        "bluetooth-operator --version": r"^bluetooth-operator .*draplugin .*Python 3\.13",
        "bluetooth-operator run --help": "--node",
        "bluezclient --version": "^bluezclient ",
        "bluezclient adapters --help": "usage",
    },
    "uinputrelay": {
        "uinputrelay --version": r"^uinputrelay .*inputid .*Python 3\.13.* with forward\.so",
        "uinputrelay serve --help": "--socket",
    },
    "bluetooth-bluetoothd": {
        "/usr/libexec/bluetooth/bluetoothd --version": r"^5\.",
        "dbus-daemon --version": "^D-Bus Message Bus Daemon",
        "xdg-dbus-proxy --version": "^xdg-dbus-proxy",
        "btmon --version": r"^5\.",
        "cat /etc/bluetooth/image": r"^5\.\S+( \d{4}-\d\d-\d\d){2}( 5\.\d+)+$",
        "bash --version": "^GNU bash",
        "setpriv --version": "util-linux",
        "mount --version": "util-linux",
    },
}
# An image, its architecture, and the package whose unit tests run in it. The relay's ioctls and its
# C code differ on arm64. Of the operator only the wheels do, which test_compiled_wheels.py covers.
UNIT_TESTS = [
    pytest.param("uinputrelay", "arm64", "uinputrelay", marks=pytest.mark.release("arm64")),
    ("bluetooth-operator", "amd64", "operator"),
]
# Empty since glibc 2.34, but wheels for older systems still name them, such as that of hypothesis.
# An image has them only if its own files do. The folders belong to Debian's libc6 and libc6-arm64-cross.
STUBS = ("libdl.so.2", "libpthread.so.0")
STUB_FOLDERS = {"amd64": "/usr/lib/x86_64-linux-gnu", "arm64": "/usr/aarch64-linux-gnu/lib"}
REBUILT = f"--build-arg=REBUILT={uuid.uuid4()}"
BUILD_TOOLS = ("apt-key", "cc", "gcc", "pip", "pip3", "uv")


@pytest.fixture(scope="module", params=build.names())
def image(request: pytest.FixtureRequest) -> Iterator[Container]:
    """A container of each image."""
    with container.create(request.param) as created:
        yield created


def start_programs(image: Container) -> None:
    for command, expected in COMMANDS[image.image].items():
        output = " ".join(image.run(*command.split()).split())
        assert re.search(expected, output), command


def test_every_program_starts(image: Container) -> None:
    start_programs(image)


@pytest.fixture(scope="module", params=build.names())
def arm64_image(request: pytest.FixtureRequest) -> Iterator[Container]:
    """A container of each image for a Raspberry Pi. The emulated build takes several minutes."""
    try:
        buildah.check_host("arm64")
    except buildah.BuildError as error:
        pytest.skip(str(error))
    with container.create(request.param, "arm64") as created:
        yield created


@pytest.mark.release("arm64")
@EMULATED_BUILD
def test_every_program_starts_on_arm64(arm64_image: Container) -> None:
    start_programs(arm64_image)


@pytest.mark.parametrize(("name", "architecture", "package"), UNIT_TESTS)
def test_the_unit_tests_pass_in_the_image(name, architecture, package, tmp_path) -> None:
    with container.create(name, architecture) as created:
        run_unit_tests(created, package, tmp_path)


def run_unit_tests(image: Container, package: str, tmp_path: Path) -> None:
    """Run the tests with the Python packages of the image, and `kubernetes` for a kubeconfig."""
    platform = f"{buildah.MACHINES[image.architecture]}-manylinux_2_28"
    target = ("--python-version=3.13", f"--python-platform={platform}")
    install = ("uv", "pip", "install", "--quiet", f"--target={tmp_path}", "--only-binary=:all:")
    command = [*install, *target, "--group=test", "kubernetes"]
    subprocess.run(command, cwd=build.ROOT, env=os.environ | lock.for_uv(), check=True)
    for stub in STUBS:
        shutil.copy(Path(STUB_FOLDERS[image.architecture], stub), tmp_path)
    of_image = image.site_packages.relative_to(image.root)
    options = [
        "--user=0",
        "--workingdir=/repository",
        f"--volume={build.ROOT}:/repository:ro",
        f"--volume={tmp_path}:/packages:ro",
        # The tools of the tests bring other builds of some of the image's packages.
        f"--env=PYTHONPATH=/{of_image}:/packages",
        "--env=LD_LIBRARY_PATH=/packages",
        "--env=HYPOTHESIS_STORAGE_DIRECTORY=/tmp/hypothesis",
    ]
    tests = f"packages/{package}/tests"
    ignored = [f"--ignore={tests}/{name}" for name in ("api", "lab")]
    # An emulated processor is ten times slower.
    pytest_command = ("pytest", "-q", "-p", "no:cacheprovider", "--timeout=600", tests, *ignored)
    image.run("python3", "-m", *pytest_command, "-m", "not release", options=options)


def test_no_build_tool_is_left(image: Container) -> None:
    folders = [image.root / "usr/bin", image.root / "usr/local/bin", image.root / "opt/venv/bin"]
    assert not [name for name in BUILD_TOOLS for folder in folders if (folder / name).exists()]


def test_the_packages_of_the_build_leave_nothing_in_an_image(image: Container) -> None:
    """All images are built from one stage that has the compiler and Python's headers."""
    packages = [path.name for path in image.root.glob("var/lib/dpkg/status.d/*")]
    assert not [name for name in packages if name.endswith("-dev")]
    assert not [*image.root.glob("usr/lib/python3*/config-*")]
    has_forward_library = any(image.site_packages.rglob("forward.so"))
    assert has_forward_library == (image.image == "uinputrelay")


def test_the_user_is_a_number(image: Container) -> None:
    """Kubernetes cannot see whether a named user is root. Without a user the image runs as root."""
    user = buildah.run("inspect", "--format={{.OCIv1.Config.User}}", image.name)
    assert re.fullmatch(r"(\d+:\d+)?", user)


def test_settings_of_the_building_machine_are_not_in_the_image(image: Container) -> None:
    assert not (image.root / "root/.config").exists()
    assert not (image.root / "etc/pip.conf").exists()
    settings = [path.read_text() for path in image.root.glob("etc/apt/apt.conf.d/*")]
    assert "Dir::Etc::SourceList" not in "".join(settings)


def missing_libraries(image: Container) -> str:
    [loader] = image.root.glob("usr/lib/*/ld-linux*")
    files = [path for top in ("usr", "opt") for path in (image.root / top).rglob("*")]
    regular = (path for path in files if path.is_file() and not path.is_symlink())
    compiled = [path for path in regular if b"libc.so.6" in path.read_bytes()]
    loader, *compiled = (f"/{path.relative_to(image.root)}" for path in (loader, *compiled))
    script = f'for file; do {loader} --list "$file" 2>&1 | grep "cannot open shared"; done; :'
    assert len(compiled) > 30
    return image.run("sh", "-c", script, "sh", *compiled)


def test_every_library_that_a_file_needs_is_in_the_image(image: Container) -> None:
    assert missing_libraries(image) == ""


@pytest.mark.release("arm64")
@EMULATED_BUILD
def test_every_library_that_a_file_needs_is_in_the_image_for_arm64(arm64_image: Container) -> None:
    assert missing_libraries(arm64_image) == ""


def test_every_package_has_its_licence(image: Container) -> None:
    names = [path.name for path in image.root.glob("var/lib/dpkg/status.d/*")]
    assert {"base-files", "dash", "libc6"} <= set(names)
    documents = image.root / "usr/share/doc"
    assert not [name for name in names if not (documents / name / "copyright").exists()]
    [*wheels] = importlib.metadata.distributions(path=[str(image.site_packages)])
    assert not [
        wheel.name
        for wheel in wheels
        if not any("licen" in str(file).lower() for file in wheel.files or ())
    ]


def test_the_image_names_the_bluez_that_runs_and_all_else_is_from_debian_stable() -> None:
    with container.create("bluetooth-bluetoothd") as image:
        running = image.run("/usr/libexec/bluetooth/bluetoothd", "--version")
        package = (image.root / "etc/bluetooth/image").read_text().split()[0]
        assert package.startswith(f"{running}-")
        assert image.run("btmon", "--version") == running
        outcomes = (image.root / "usr/share/doc/bluez/changes/outcomes").read_text().splitlines()
        assert not [line for line in outcomes if line.startswith("missing")]
        assert f"Version: {package}\n" in (image.root / "var/lib/dpkg/status.d/bluez").read_text()
        assert (image.root / "etc/debian_version").read_text().startswith("13.")


def test_bytecode_is_used_whatever_the_times_of_the_files_are(image: Container) -> None:
    """A bytecode file with flags 0 is only valid for a source file with the recorded time."""
    modules = [*image.root.glob("usr/lib/python3*/**/*.pyc"), *image.site_packages.rglob("*.pyc")]
    assert not [path for path in modules if path.read_bytes()[4:8] == bytes(4)]


def test_the_images_are_small_together() -> None:
    archives = build.archives()
    assert sizes.total(archives) / sizes.MEGABYTE <= LARGEST_TOTAL, "\n".join(
        sizes.report(archives)
    )


@pytest.mark.release("rebuild")
@pytest.mark.parametrize("name", build.names())
def test_a_build_without_cached_layers_gives_the_same_image(name: str) -> None:
    build.archive(name)
    # An image has the date of Debian's package lists, so both builds need today's.
    first = build.image(name, buildah.NATIVE, REBUILT)
    assert build.image(name, buildah.NATIVE, REBUILT, "--no-cache") == first
