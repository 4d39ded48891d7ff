"""The previous release is updated and rolled back while a pod plays, with encrypted keys.

`./dev nox -s update-test` runs only this. With `-- COMMIT` it runs only the first test, because an
older release can be updated, but not returned to.
"""

from __future__ import annotations

import asyncio
import base64
import os
import shutil
import subprocess
from collections.abc import Iterator
from pathlib import Path
from string import digits

import pytest
from bluetooth_operator.bonds.encryption import Keyring
from bluetooth_operator.names import FORMAT_ANNOTATION, KEY_LABEL
from draplugin.kube import PODS, SECRETS, Object

from harness.bluetooth import inputs
from harness.bluetooth.controllers import DualSense
from harness.cluster.node.runner import Node
from harness.scenario.installation import (
    CRDS,
    OPERATOR,
    PRODUCT,
    RELAY,
    Installation,
    install,
    uninstall,
)
from harness.scenario.scenario import DUALSENSE, KEYS, PHYS_PREFIX, Scenario
from harness.scenario.steps import button_down, same_descriptors, turn_on
from harness.scenario.system import DEPLOY, NAMESPACE
from harness.scenario.waiting import until_objects
from harness.waiting import wait_until

from ..family.test_switched_on import exchanged, paired
from ..play.test_players import deploy
from ..play.test_use_with_helm import pair

pytestmark = [
    pytest.mark.cluster,
    pytest.mark.asyncio(loop_scope="module"),
    pytest.mark.timeout(1200),
]


def encrypting(node: Node, product: Path, folder: Path) -> Path:
    """Return the manifests of a product with the component encrypted-keys."""
    shutil.copy(product, folder / "product.yaml")
    shutil.copytree(DEPLOY / "components/encrypted-keys", folder / "keys")
    (folder / "kustomization.yaml").write_text("resources: [product.yaml]\ncomponents: [keys]\n")
    (folder / "install.yaml").write_text(node.kubectl("kustomize", str(folder)))
    return folder / "install.yaml"


@pytest.fixture(scope="module")
def earlier(
    earlier_release: Path, node_in_guest: Node, tmp_path_factory: pytest.TempPathFactory
) -> tuple[Path, Path]:
    """The arguments of `install` for the earlier release."""
    product = encrypting(
        node_in_guest, earlier_release / "install.yaml", tmp_path_factory.mktemp("earlier")
    )
    return product, earlier_release / "crds.yaml"


@pytest.fixture(scope="module")
def updated(node_in_guest: Node, tmp_path_factory: pytest.TempPathFactory) -> tuple[Path, Path]:
    """The arguments of `install` for this checkout."""
    return encrypting(node_in_guest, PRODUCT, tmp_path_factory.mktemp("updated")), CRDS


async def stored_bond(gamepad: Scenario) -> tuple[bytes, Object]:
    """Return the decrypted file `info` of the gamepad, and the metadata of its Secret."""
    secret = await gamepad.api.get(SECRETS, f"bluetooth-bond-{gamepad.name}", NAMESPACE)
    bond = Keyring.read(KEYS).parse(secret)
    assert (bond.key, bond.problem) == ("lab", "")
    return bond.files["info"], secret["metadata"]


@pytest.fixture(scope="module")
def installed(
    nothing_installed: None, node_in_guest: Node, earlier: tuple[Path, Path]
) -> Iterator[None]:
    """The earlier release is installed, with its own manifests and images, and a key file."""
    KEYS.parent.mkdir(exist_ok=True)
    KEYS.write_text(f"# format 2\nlab {base64.b64encode(os.urandom(32)).decode()}\n")
    # 0.2.0 takes this module's socket for another bluetoothd, so no node on which it runs has it.
    subprocess.run(["modprobe", "--remove", "rfcomm"], check=True)
    install(node_in_guest, *earlier)
    yield
    # The policy of 0.7.0 refuses an uninstallation until the operator has reported this.
    claims = ("get", "peripherals", "--output=jsonpath={.items[*].status.claims[*]}")
    wait_until(lambda: node_in_guest.kubectl(*claims), "no claim in use", accept="".__eq__)
    uninstall(node_in_guest)
    subprocess.run(["modprobe", "rfcomm"], check=True)
    KEYS.unlink()


@pytest.fixture(autouse=True)
def rolled_back(installed: None, node_in_guest: Node, earlier: tuple[Path, Path]) -> None:
    """Each test starts with the earlier release."""
    install(node_in_guest, *earlier)


async def plays_on(gamepad: Scenario, product: Installation, node: Node, *releases) -> None:
    """Install the releases one after the other, and check that the pod and the bond outlast each."""
    await gamepad.start_pod()
    info, metadata = await stored_bond(gamepad)
    for manifests in releases:
        replaced = [(app, pod) for app in (OPERATOR, RELAY) for pod in await product.pods(app)]
        async with same_descriptors(gamepad):
            async with button_down(gamepad, disconnects=True):
                await asyncio.to_thread(install, node, *manifests)
            for app, pod in replaced:
                await product.wait_until_replaced(app, pod)
            await turn_on(gamepad)
        info_now, metadata_now = await stored_bond(gamepad)
        assert (info_now, metadata_now["uid"]) == (info, metadata["uid"])


async def test_a_pod_keeps_its_pad_in_an_update(gamepad, product, node_in_guest, updated):
    await plays_on(gamepad, product, node_in_guest, updated)


async def test_a_pod_keeps_its_pad_in_a_rollback_and_the_next_update(
    gamepad, product, node_in_guest, earlier, updated
):
    await plays_on(gamepad, product, node_in_guest, updated, earlier, updated)


async def test_a_claimed_remote_keeps_its_mirror_in_an_update(
    remote, product, node_in_guest, updated
):
    await remote.start_pod()
    replaced = [(app, pod) for app in (OPERATOR, RELAY) for pod in await product.pods(app)]
    async with same_descriptors(remote):
        await asyncio.to_thread(install, node_in_guest, *updated)
        for app, pod in replaced:
            await product.wait_until_replaced(app, pod)
        await remote.wake()


async def test_each_release_continues_with_the_claim_and_the_secret_that_the_other_has_written(
    gamepad: Scenario, node_in_guest: Node, earlier: tuple[Path, Path], updated: tuple[Path, Path]
) -> None:
    await gamepad.start_pod()
    await asyncio.to_thread(install, node_in_guest, *updated)
    await turn_on(gamepad)
    await gamepad.end_pod()
    await gamepad.start_pod()
    await gamepad.press()

    await gamepad.api.delete(SECRETS, f"bluetooth-bond-{gamepad.name}", NAMESPACE)
    await until_objects(
        "the updated operator has saved the bond",
        gamepad.api,
        SECRETS,
        lambda secrets: any(
            FORMAT_ANNOTATION in secret["metadata"].get("annotations", {}) for secret in secrets
        ),
        namespace=NAMESPACE,
        selector=("labelSelector", KEY_LABEL),
        logs=gamepad.logs,
    )
    async with same_descriptors(gamepad):
        await asyncio.to_thread(install, node_in_guest, *earlier)
        await turn_on(gamepad)
        await gamepad.press()


async def with_force_feedback() -> list[str]:
    mirrors = (node for node in inputs.nodes() if node.phys.startswith(PHYS_PREFIX))
    files = (Path("/sys/class/input", m.path.name, "device/capabilities/ff") for m in mirrors)
    return [str(file) for file in files if file.read_text().strip() != "0"]


async def test_a_mirror_that_rumbles_stays_when_the_product_is_updated_and_rolled_back(
    gamepad: Scenario,
    product: Installation,
    node_in_guest: Node,
    earlier: tuple[Path, Path],
    updated: tuple[Path, Path],
) -> None:
    await gamepad.start_pod({"feedback": ["rumble"]})
    (mirror,) = await with_force_feedback()
    for manifests in (updated, earlier):
        (relay,) = await product.pods(RELAY)
        async with same_descriptors(gamepad):
            await asyncio.to_thread(install, node_in_guest, *manifests)
            await product.wait_until_replaced(RELAY, relay)
            await turn_on(gamepad)
            await gamepad.press()
        assert await with_force_feedback() == [mirror]


async def test_exchanged_players_outlast_a_rollback_and_an_update(
    game, stage, programs_image, product, node_in_guest, earlier, updated
):
    await asyncio.to_thread(install, node_in_guest, *updated)
    pads = [await stage.controller(name, DualSense, DUALSENSE) for name in ("red", "blue")]
    red, blue = await paired(stage, *pads)
    await exchanged(game, programs_image, red, blue)
    for manifests in (earlier, updated):
        replaced = [(app, pod) for app in (OPERATOR, RELAY) for pod in await product.pods(app)]
        await asyncio.to_thread(install, node_in_guest, *manifests)
        for app, pod in replaced:
            await product.wait_until_replaced(app, pod)
        for pad, number in ((red, 2), (blue, 1)):
            await turn_on(pad)
            await game.presses(pad, number)


def device_numbers(product: Installation, pod: Object) -> dict[str, int]:
    """Return the device number of each file in a running pod's /dev/input."""
    (container,) = pod["status"]["containerStatuses"]
    pid, *_ = (product.cgroup(container) / "cgroup.procs").read_text().split()
    files = Path("/proc", pid, "root/dev/input").iterdir()
    return {file.name: file.stat().st_rdev for file in files if file.is_char_device()}


def owners(numbers: dict[str, int]) -> dict[str, str]:
    """Return the phys of the input device that has each number now. A free number raises."""
    folders = {
        name: Path(f"/sys/dev/char/{os.major(number)}:{os.minor(number)}")
        for name, number in numbers.items()
    }
    return {name: (folder / "device/phys").read_text() for name, folder in folders.items()}


async def test_a_pod_keeps_its_vacant_player_in_a_rollback(
    game, stage, programs_image, product, node_in_guest, earlier, updated
):
    """A gamepad that is paired afterwards must not get the device numbers of the vacant player."""
    await asyncio.to_thread(install, node_in_guest, *updated)
    red, new = [await stage.controller(name, DualSense, DUALSENSE) for name in ("red", "blue")]
    await paired(stage, red)
    await deploy(game, "game", programs_image, "python3 /start/sdl.py 3")
    await game.has_one_pod("Running")
    await game.plugin("use", "deployment/game", "--players=2", "--keep-room")
    await game.has_one_pod("Running")
    await game.prints("found 2 gamepads")
    numbers = device_numbers(product, game.pod)
    # A DualSense has three event nodes, and a vacant player has one.
    assert sorted(name.rstrip(digits) for name in numbers) == ["event"] * 4 + ["js"] * 2
    before = owners(numbers)

    replaced = [(app, pod) for app in (OPERATOR, RELAY) for pod in await product.pods(app)]
    await asyncio.to_thread(install, node_in_guest, *earlier)
    for app, pod in replaced:
        await product.wait_until_replaced(app, pod)
    await turn_on(red)
    await pair(new)
    assert owners(numbers) == before
    pod = await game.client.get(PODS, game.pod["metadata"]["name"], game.room)
    assert device_numbers(product, pod) == numbers
    await game.presses(red, 1)
