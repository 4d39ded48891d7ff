"""The second example with the real kubelet. The sticks are USB gadgets that cdc_acm drives."""

import asyncio
import json
import runpy
import subprocess
from functools import partial
from pathlib import Path

import pytest
import yaml
from draplugin import NodeEnvironment
from draplugin.kube import PODS, RESOURCECLAIMS

from harness import waiting
from harness.cluster.node import images

pytestmark = [pytest.mark.cluster, pytest.mark.qemu("USB gadgets"), pytest.mark.timeout(900)]
until = partial(waiting.until, seconds=300, interval=1)
EXAMPLE = Path(__file__).parents[2] / "examples/serial-driver"
GADGETS = Path("/sys/kernel/config/usb_gadget")


@pytest.fixture
def plug():
    """Put a stick into socket 0 or 1, or unplug it with None."""
    modules = "modprobe dummy_hcd num=2; modprobe -a libcomposite usb_f_acm cdc_acm"
    subprocess.run(
        ["sh", "-ec", f"{modules}; [ -d {GADGETS} ] || mount -t configfs none {GADGETS.parent}"],
        check=True,
    )
    for name in ("zigbee", "printer"):
        for folder in ("", "strings/0x409", "configs/c.1", f"functions/acm.{name}"):
            (GADGETS / name / folder).mkdir()
        for file, text in {
            "idVendor": "0x1cf1",
            "idProduct": "0x0030",
            "strings/0x409/serialnumber": name,
        }.items():
            (GADGETS / name / file).write_text(text)
        (GADGETS / name / "configs/c.1/acm").symlink_to(GADGETS / name / f"functions/acm.{name}")
    yield lambda name, socket: (GADGETS / name / "UDC").write_text(
        "\n" if socket is None else f"dummy_udc.{socket}"
    )
    for file in GADGETS.glob("*/UDC"):
        if file.read_text().strip():
            file.write_text("\n")


def log_of(pod):
    return "".join(
        it.read_text() for it in Path("/var/log/pods").glob(f"*{pod['metadata']['uid']}/*/*")
    )


def manifests():
    *_, device_class, template, deployment = yaml.safe_load_all(
        (EXAMPLE / "deploy.yaml").read_text()
    )
    selector = 'device.attributes["serial.example.com"].?serial.orValue("") == "zigbee"'
    template["spec"]["spec"]["devices"]["requests"][0]["exactly"]["selectors"] = [
        {"cel": {"expression": selector}}
    ]
    deployment["spec"]["template"]["spec"]["containers"][0]["image"] = images.BUSYBOX
    del template["metadata"]["namespace"], deployment["metadata"]["namespace"]
    return "\n".join(map(json.dumps, (device_class, template, deployment)))


async def test_a_pod_whose_number_has_gone_to_a_printer_is_replaced_by_one_with_its_stick(
    node, namespace, kubectl, plug
):
    driver = runpy.run_path(str(EXAMPLE / "serial_driver.py"))
    run = partial(asyncio.to_thread, kubectl, "-n", namespace)

    async def move(name, socket):
        plug(name, socket)
        await until(
            lambda: (name in str(driver["scan"]())) == (socket is not None), f"{name} in {socket}"
        )

    async def printed():
        pods = await environment.api.list(PODS, namespace)
        if [(p["status"]["phase"], p["metadata"].get("deletionTimestamp")) for p in pods] != [
            ("Running", None)
        ]:
            return None
        return log_of(pods[0]).split()[-1:]

    variables = {"NODE_NAME": node.name, "KUBECONFIG": str(node.kubeconfig)}
    async with (
        NodeEnvironment.from_environment(variables) as environment,
        driver["make"](environment),
    ):
        await run("create", "--validate=false", "-f-", stdin=manifests())
        await move("zigbee", 0)
        await until(printed, "a pod has ttyACM0", accept=lambda it: it == ["a6:0"])
        await move("zigbee", None)
        await move("printer", 1)
        await move("zigbee", 0)
        await until(printed, "the only pod has ttyACM1", accept=lambda it: it == ["a6:1"])
        assert "/dev/ttyACM1" in str(await environment.api.list(RESOURCECLAIMS, namespace))
        await run("delete", "-f-", stdin=manifests())
        await until(lambda: not list(environment.cdi_dir.glob("serial*")), "no prepared claim")
