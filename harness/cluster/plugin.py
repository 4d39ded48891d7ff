"""pytest plugin with the fixtures for tests that use a Kubernetes cluster.

Tests marked `api` run on the host, beside the control plane. Tests marked `cluster` run in the
lab's guest, which is a node of the same control plane.
"""

from __future__ import annotations

import os
from collections.abc import Iterator, Sequence
from contextlib import contextmanager
from functools import partial
from pathlib import Path
from typing import TYPE_CHECKING

import pytest

from harness.cluster.binaries import build, others, packaged, untested
from harness.cluster.client import ApiClient
from harness.cluster.kubectl import Kubectl
from harness.cluster.node import images, store
from harness.cluster.node import runner as node
from harness.cluster.node.runner import Folders, Node
from harness.containers import program_images
from harness.vm import IN_GUEST
from harness.vm.disk import Disk
from harness.vm.hooks import GuestPreparation
from harness.waiting import wait_until
from tools.images import build as product_images
from tools.images import earlier
from tools.progress import to_stderr

if TYPE_CHECKING:
    from harness.cluster.controlplane import ControlPlane
    from harness.cluster.reuse import ReusedControlPlane

# Marker -> timeout in seconds. The first test of a run also waits for the control plane, or for the
# node in an emulated machine.
_TIMEOUTS = {"api": 300, "cluster": 600}
# This environment variable can name the tag or commit that the fixture `earlier_release` provides.
# The default is the newest release.
EARLIER_RELEASE = "EARLIER_RELEASE"
EARLIER_FOLDER = Path("/run/k8s/earlier")
# This variable tells the guest the version of Kubernetes.
_GUEST_RELEASE = "CLUSTER_RELEASE"
_ACCOUNT_TIMEOUT = 60.0
_RUNNING = pytest.StashKey["ControlPlane"]()


def image_disks(tree: Path, more: Sequence[Path] = ()) -> tuple[Disk, ...]:
    """Return containerd's disks with the product's images, the test pods' images and `more`."""
    return store.disks(tree, product_images.archives(), [images.build(tree) / "images.tar", *more])


def prepare_guest(
    control_plane: ControlPlane,
    tree: Path,
    results: str,
    earlier_release: Path | None = None,
    more_images: Sequence[Path] = (),
) -> GuestPreparation:
    """Prepare the credentials, programs and images for a guest that will be a node.

    `tree` is the root file system of the guest, and `results` the folder in the guest for the logs
    of the node. `earlier_release` is a folder of `tools.images.earlier`.
    """
    credentials = [control_plane.node_folder(name) for name in (node.NAME, node.OTHER_NAME)]
    folders = {
        node.NODES: credentials[0].path.parent,
        node.BINARIES: control_plane.binaries,
        node.AUDIT: control_plane.audit,
    }
    archives = list(more_images)
    if earlier_release:
        folders[str(EARLIER_FOLDER)] = earlier_release
        archives += sorted(earlier_release.glob("*.tar"))
    disks = image_disks(tree, archives)
    environment = {
        "CLUSTER_LOGS": f"{results}/node",
        _GUEST_RELEASE: _version(control_plane.binaries),
    }
    return GuestPreparation(environment, folders, disks)


def pytest_addoption(parser: pytest.Parser) -> None:
    """Add the option that chooses another release of Kubernetes."""
    parser.addoption("--kubernetes", choices=others.RELEASES, help="use this release instead")


def pytest_configure() -> None:
    """Keep a plain `pytest` from compiling Kubernetes."""
    if _is_plain_pytest():
        os.environ[build.NO_COMPILE] = "1"


def _is_plain_pytest() -> bool:
    """Return whether pytest runs outside of nox. For a session of nox, `./dev` chooses."""
    return "NOX_CURRENT_SESSION" not in os.environ


def binaries(config: pytest.Config) -> Path:
    """Return the folder with the Kubernetes of this test run; see `--kubernetes`."""
    release = config.getoption("kubernetes")
    return others.binaries(release) if release else build.binaries()


def pytest_collection_finish(session: pytest.Session) -> None:
    """Get Kubernetes before the first test, which would hide the progress and time out."""
    config = session.config
    if IN_GUEST or config.getoption("collectonly"):
        return
    markers = {marker.name for item in session.items for marker in item.iter_markers()}
    if not markers.isdisjoint(_TIMEOUTS):
        folder = binaries(config)
        if config.getoption("kubernetes"):
            # The variable also reaches the tests that start a control plane of their own.
            os.environ[build.FOLDER_VARIABLE] = str(folder)
        elif _is_plain_pytest() and (text := untested.text()):
            config.add_cleanup(partial(to_stderr, text))
    if _is_plain_pytest():
        _compile_oracles(session.items)


def _compile_oracles(items: Sequence[pytest.Item]) -> None:
    """Compile the parts of Kubernetes with which these tests compare draplugin."""
    needs_old_server = any(item.get_closest_marker("oracles") for item in items)
    needs_cel = any("cel_oracle" in getattr(item, "fixturenames", ()) for item in items)
    if not (needs_old_server or needs_cel):
        return
    from harness.cluster import oracles

    if needs_old_server:
        oracles.old_binaries()
    if needs_cel:
        oracles.cel_program()


def pytest_runtest_setup(item: pytest.Item) -> None:
    """Skip a test that needs something that the Kubernetes of this run lacks."""
    marker = item.get_closest_marker("newer_kubernetes")
    if marker and _release(item.config).startswith(f"{packaged.RELEASE}."):
        pytest.skip(f"needs a newer Kubernetes than {packaged.RELEASE}, for {marker.args[0]}")
    parameters = getattr(getattr(item, "callspec", None), "params", {}).values()
    needs_v1beta1 = any(isinstance(value, str) and value == "v1beta1" for value in parameters)
    if needs_v1beta1 and item.get_closest_marker("api") and _minor(_release(item.config)) >= 38:
        pytest.skip("Kubernetes 1.38 has removed resource.k8s.io/v1beta1")


def _minor(version: str) -> int:
    return int(version.split(".")[1])


def _release(config: pytest.Config) -> str:
    """Return the version that the API server of this test run reports, such as 1.37.2."""
    return os.environ[_GUEST_RELEASE] if IN_GUEST else _version(binaries(config))


def _version(folder: Path) -> str:
    from harness.cluster import controlplane

    return ".".join(map(str, controlplane.version(folder)))


@pytest.hookimpl(optionalhook=True)
def pytest_lab_prepare(
    config: pytest.Config, items: Sequence[pytest.Item], tree: Path, results: str
) -> GuestPreparation | None:
    """On the host, start the control plane and prepare the guest, if any test needs a node."""
    if not any(item.get_closest_marker("cluster") for item in items):
        return None
    fixtures = {name for item in items for name in getattr(item, "fixturenames", ())}
    release = None
    if "earlier_release" in fixtures:
        release = earlier.release(os.environ.get(EARLIER_RELEASE) or earlier.newest_release())
    stages = (stage for name, stage in program_images.STAGES.items() if name in fixtures)
    more_images = [program_images.archive(stage) for stage in stages]
    return prepare_guest(shared_control_plane(config), tree, results, release, more_images)


def shared_control_plane(config: pytest.Config) -> ControlPlane:
    """Return the control plane of this test run. The first call starts it."""
    # Not imported at the top, because in a guest the import of cryptography takes seconds.
    from harness.cluster import controlplane

    if _RUNNING not in config.stash:
        config.stash[_RUNNING] = controlplane.start(binaries=binaries(config))
        config.add_cleanup(config.stash[_RUNNING].stop)
    return config.stash[_RUNNING]


def pytest_collection_modifyitems(items: list[pytest.Item]) -> None:
    """Set longer timeouts for tests that use a cluster, unless they set their own."""
    for item in items:
        for name, seconds in _TIMEOUTS.items():
            if item.get_closest_marker(name) and not item.get_closest_marker("timeout"):
                item.add_marker(pytest.mark.timeout(seconds))


@pytest.fixture(scope="session")
def control_plane(pytestconfig: pytest.Config) -> ControlPlane:
    """The control plane of this test run, on the host."""
    if IN_GUEST:
        pytest.fail("the control plane is on the host; in the guest use the fixtures node and api")
    return shared_control_plane(pytestconfig)


@pytest.fixture(scope="session")
def reused_control_plane(pytestconfig: pytest.Config) -> Iterator[ReusedControlPlane]:
    """A second control plane on the host, whose method `lend` gives an empty cluster."""
    from harness.cluster import controlplane
    from harness.cluster.reuse import ReusedControlPlane

    reused = ReusedControlPlane(lambda: controlplane.start(binaries=binaries(pytestconfig)))
    yield reused
    reused.stop()


@pytest.fixture
def empty_cluster(reused_control_plane: ReusedControlPlane) -> Iterator[ControlPlane]:
    """A control plane that only this test uses, and on which nothing is installed."""
    with reused_control_plane.lend() as cluster:
        yield cluster


@pytest.fixture(scope="session")
def node_in_guest() -> Iterator[Node]:
    """The node of this test run, started on first use."""
    if not IN_GUEST:
        pytest.fail("the node is in the guest; mark the test `cluster`")
    with node.start() as started:
        yield started


@pytest.fixture(scope="session")
def earlier_release() -> Path:
    """The guest's folder with the manifests of an earlier release. The node gets its images."""
    return EARLIER_FOLDER


@pytest.fixture(scope="session")
def programs_image() -> str:
    """The name of the image with libinput, cage, Xorg, RetroArch and SDL. The node gets it."""
    return program_images.reference(program_images.STAGES["programs_image"])


@pytest.fixture(scope="session")
def large_programs_image() -> str:
    """The name of the image that contains Kodi and Chromium besides the smaller programs."""
    return program_images.reference(program_images.STAGES["large_programs_image"])


@pytest.fixture(scope="session")
def other_programs_image() -> str:
    """The name of the image with Home Assistant and Dolphin."""
    return program_images.reference(program_images.STAGES["other_programs_image"])


@pytest.fixture(name="node")
def checked_node(node_in_guest: Node) -> Iterator[Node]:
    """The guest's Kubernetes node, checked for dead processes before and after the test."""
    node_in_guest.check()
    yield node_in_guest
    node_in_guest.check()


@pytest.fixture
def api(request: pytest.FixtureRequest) -> Iterator[Path]:
    """The kubeconfig with admin rights, on the host or in the guest."""
    if IN_GUEST:
        yield Folders.from_environment().credentials / "admin.kubeconfig"
        return
    cluster: ControlPlane = request.getfixturevalue("control_plane")
    cluster.check()
    yield cluster.kubeconfig
    cluster.check()


@pytest.fixture
def kubectl(api: Path, pytestconfig: pytest.Config) -> Kubectl:
    """kubectl with admin rights, on the host or in the guest."""
    if IN_GUEST:
        return Kubectl(Folders.from_environment().binaries / "kubectl", api)
    return Kubectl(binaries(pytestconfig) / "kubectl", api)


@pytest.fixture
def namespace(api: Path) -> Iterator[str]:
    """A new namespace that accepts pods. It is deleted after the test."""
    with new_namespace(api) as name:
        yield name


@contextmanager
def new_namespace(kubeconfig: Path) -> Iterator[str]:
    """Create a namespace that accepts pods, and delete it at the end."""
    server = ApiClient(kubeconfig)
    metadata = {"generateName": "test-"}
    created = server.create("/api/v1/namespaces", {"metadata": metadata})
    name: str = created["metadata"]["name"]
    _wait_for_account(server, name)
    yield name
    server.delete(f"/api/v1/namespaces/{name}")


def _wait_for_account(server: ApiClient, namespace: str) -> None:
    """Wait for the default service account, without which the API server refuses pods."""
    path = f"/api/v1/namespaces/{namespace}/serviceaccounts/default"
    wait_until(
        lambda: server.get(path), f"a service account in {namespace}", seconds=_ACCOUNT_TIMEOUT
    )
