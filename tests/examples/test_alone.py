"""The examples of the manual run in an empty folder, with only their library and real counterparts."""

import asyncio
import contextlib
import os
import re
import subprocess
import sys
import tempfile
from pathlib import Path

import pytest

from harness.bluetooth import inputs
from harness.cluster.binaries import packaged
from harness.waiting import until
from tools import cache

ROOT = Path(__file__).parents[2]
pytestmark = pytest.mark.timeout(600)


def blocks(page, language="python"):
    path = ROOT / (page if "/" in page else f"packages/{page}/README.md")
    return re.findall(rf"^```{language}\n(.*?)^```$", path.read_text(), re.M | re.S)


def shell(command, programs, folder, **variables):
    return subprocess.run(
        ["/bin/sh", "-ec", command],
        cwd=folder,
        env={"PATH": programs, **variables},
        text=True,
        stdout=subprocess.PIPE,
        stderr=subprocess.STDOUT,
        check=False,
    )


@contextlib.asynccontextmanager
async def running(*command, **variables):
    with tempfile.TemporaryDirectory() as folder:
        process = await asyncio.create_subprocess_exec(
            *command,
            cwd=folder,
            env={"PATH": os.environ["PATH"], **variables},
            stdout=subprocess.PIPE,
        )
        try:
            yield process.stdout
        finally:
            with contextlib.suppress(ProcessLookupError):
                process.terminate()
            await process.communicate()


def in_guest(library, *arguments):
    """With -S, Python has none of the guest's packages."""
    return running(sys.executable, "-uS", *arguments, PYTHONPATH=f"/run/libraries/{library}")


async def printed(output, pattern):
    while not re.search(pattern, line := (await output.readline()).decode()):
        assert line, f"the program has ended without {pattern}"


@pytest.mark.lab
async def test_a_gamepad_is_paired_classified_and_mirrored(bluetoothctl, dualsense):
    def example(library, node=""):
        code = blocks(library)[0].replace("A0:AB:51:33:B7:12", dualsense.address)
        return in_guest(library, "-c", code.replace("event3", node))

    await dualsense.advertise()
    async with example("bluezclient") as output:
        await printed(output, "is bonded and trusted")
        await printed(output, "^Connected")
    await dualsense.wait_usable()
    nodes = await asyncio.to_thread(inputs.wait_for, dualsense.address, 3)
    async with example("inputid", Path(min(nodes, key=lambda it: it.name).path).name) as output:
        assert await output.read() == b"('joystick',)\n"
    await dualsense.sleep()  # the README says to start the daemon first
    await asyncio.to_thread(inputs.wait_for, dualsense.address, 0)

    def relay(*arguments):
        return in_guest(
            "uinputrelay", "-m", "uinputrelay", *arguments, "--socket", "/run/uinputrelay.sock"
        )

    async def status():
        async with relay("status", "--json") as answer:
            return await answer.read()

    async with relay("serve"), example("uinputrelay") as output:
        await until(status, "the daemon answers", seconds=120)
        await dualsense.wake()
        await dualsense.wait_usable()
        forwarded = asyncio.create_task(printed(output, r"^/dev/input/event\d+ connected [1-9]"))

        async def play():
            await dualsense.tap("BTN_SOUTH")
            return forwarded.done()

        try:
            await until(play, "the example counts events", seconds=200, interval=1)
            await forwarded
        finally:
            forwarded.cancel()
            await asyncio.wait([forwarded])


@pytest.mark.api
def test_the_test_in_bluezclients_readme_passes(environment, tmp_path):
    (tmp_path / "test_it.py").write_text(blocks("bluezclient")[1])
    assert " 1 passed in" in shell("pytest", environment("bluezclient"), tmp_path).stdout


@pytest.fixture
def guide(environment, tmp_path):
    for name, code in zip(
        ("lamps.py", "test_lamps.py"), blocks("packages/draplugin/docs/driver.md"), strict=True
    ):
        (tmp_path / name).write_text(code)
    commands = blocks("packages/draplugin/docs/driver.md", "sh")[0].strip()
    return lambda more="", **variables: shell(
        f"{commands} {more}", environment("draplugin"), tmp_path, **variables
    )


@pytest.mark.api
def test_the_driver_of_the_guide_passes_its_test_and_the_conformance_suite(guide, control_plane):
    output = guide(KUBEBUILDER_ASSETS=control_plane.binaries).stdout
    assert re.findall(r"= (\d+) passed in", output) == ["1", "25"], output


@pytest.mark.api
@pytest.mark.parametrize(
    ("release", "summary"),
    [("1.32", "24 passed, 1 skipped"), (packaged.RELEASE, "25 passed")],
    ids=["the oldest for a driver", "the oldest for the operator"],
)
def test_the_guide_works_with_an_old_kubernetes_and_the_etcd_of_debian(guide, release, summary):
    """Kubernetes 1.32 has no subrequests, so the suite skips that rule."""
    programs = cache.entry(
        f"api-server-{release}", lambda folder: packaged.download_api_server(folder, release)
    )
    output = guide(KUBEBUILDER_ASSETS=programs).stdout
    assert re.findall(r"= (\d+ passed.*) in", output) == ["1 passed", summary], output


@pytest.mark.api
def test_without_an_api_server_the_suite_fails_and_says_how_to_get_one(guide):
    done = guide()
    assert done.returncode
    assert "setup-envtest" in done.stdout


@pytest.mark.api
def test_the_suite_leaves_nothing_in_a_cluster(guide, api, kubectl):
    def objects():
        names = kubectl("get", "nodes,resourceslices,resourceclaims", "-A", "-o=name")
        names += kubectl(
            "get", "events", "-A", "-o=name", "--field-selector=involvedObject.kind=ResourceClaim"
        )
        return set(names.split())

    before = objects()
    assert "25 passed" in guide(f"--driver-kubeconfig {api}").stdout
    assert {name for name in objects() - before if re.search("conformance|unknown", name)} == set()


@pytest.mark.api
async def test_the_driver_of_draplugins_readme_prepares_a_claim(environment, api):
    from draplugin.conformance.harness import start_harness

    def make(node):
        return running(
            python,
            "-c",
            blocks("draplugin")[0],
            NODE_NAME=node.node,
            KUBECONFIG=api,
            KUBELET_ROOT=node.kubelet_root,
            CDI_DIR=node.cdi_dir,
        )

    python = environment("draplugin") / "python"
    with tempfile.TemporaryDirectory() as root:
        async with start_harness(api, Path(root), make) as node, node.running() as driver:
            await node.kubelet.prepare(driver, await node.create_claim(driver))
            assert list(node.cdi_edits().values()) == [{"env": ["FORTUNE=..."]}]
