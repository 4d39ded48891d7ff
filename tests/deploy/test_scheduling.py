"""The real scheduler allocates controllers and radios to the pods of the samples and the base."""

from __future__ import annotations

import json
from collections.abc import Iterator

import pytest

from harness.cluster import scheduling as nodes
from harness.cluster.client import ApiClient
from harness.cluster.controlplane import ControlPlane
from harness.cluster.scheduling import (
    DISCONNECTED,
    FORCE,
    NO_AFFINITY_MATCH,
    NO_INPUT_NODE,
    NODE,
    NODE_MOVED,
    PAD,
    REMOTE,
    Object,
    Scheduling,
    device,
    media_bus,
    pad,
    remote,
)
from tools.manifests import INSTALL, INSTALL_LIKEN, SAMPLES

from .conftest import APPLY

pytestmark = pytest.mark.api


@pytest.fixture
def scheduling(deployed: ControlPlane, client: ApiClient) -> Iterator[Scheduling]:
    with nodes.node(client):
        test = Scheduling(deployed, client)
        yield test
        test.kubectl("delete", "-k", str(SAMPLES), "--ignore-not-found", "--wait=false")
        test.clear()
    # The next test would find the pods of the DaemonSets.
    test.kubectl("delete", "pods", "--all", *FORCE, "-n", "bluetooth-system")


def test_a_claim_by_address_gets_that_controller(scheduling: Scheduling) -> None:
    scheduling.publish(remote(), pad(), media_bus())
    scheduling.apply_samples("bluetooth-input", "claim-by-address")
    assert scheduling.is_scheduled("living-room-player")
    assert scheduling.devices("living-room-pad") == [PAD]


@pytest.mark.parametrize(
    ("taints", "expected"),
    [
        pytest.param([DISCONNECTED], True, id="asleep: the pod is scheduled"),
        pytest.param([NO_INPUT_NODE], False, id="never connected: the pod stays pending"),
        pytest.param([DISCONNECTED, NO_INPUT_NODE], False, id="both: the pod stays pending"),
        pytest.param([NODE_MOVED], False, id="device nodes changed: the pod stays pending"),
    ],
)
def test_the_sample_tolerates_only_the_disconnected_taint(
    scheduling: Scheduling, taints: list[Object], expected: bool
) -> None:
    scheduling.publish(pad(*taints))
    scheduling.apply_samples("bluetooth-input", "claim-by-address")
    assert scheduling.is_scheduled("living-room-player") is expected


def test_a_pending_pod_is_scheduled_when_the_controller_connects(scheduling: Scheduling) -> None:
    scheduling.publish(pad(DISCONNECTED, NO_INPUT_NODE))
    scheduling.apply_samples("bluetooth-input", "claim-by-address")
    assert not scheduling.is_scheduled("living-room-player")
    scheduling.publish(pad())
    scheduling.wait_until_scheduled("living-room-player")


def test_a_pod_is_evicted_when_its_device_nodes_change(scheduling: Scheduling) -> None:
    scheduling.publish(pad())
    scheduling.apply_samples("bluetooth-input", "claim-by-address")
    assert scheduling.is_scheduled("living-room-player")
    scheduling.publish(pad(NODE_MOVED))
    scheduling.wait_until_evicted("living-room-player")


def test_the_media_bus_is_not_an_input_device(scheduling: Scheduling) -> None:
    """It lacks the attributes that the classes read. Without has() the allocation would abort."""
    scheduling.publish(media_bus())
    scheduling.apply_samples("bluetooth-input", "gamepad", "claim-by-address", "axes")
    assert not scheduling.is_scheduled("living-room-player")
    assert not scheduling.is_scheduled("steady-player")


def test_the_class_gamepad_does_not_match_a_remote(scheduling: Scheduling) -> None:
    scheduling.publish(remote(), media_bus(), pad())
    scheduling.apply_samples("gamepad", "axes")
    assert scheduling.is_scheduled("steady-player")
    assert scheduling.devices("steady-pad") == [PAD]


def test_an_allocation_has_the_parameters_of_class_and_claim(scheduling: Scheduling) -> None:
    scheduling.publish(pad())
    scheduling.apply_samples("gamepad", "axes")
    assert scheduling.is_scheduled("steady-player")
    configs = scheduling.allocation("steady-pad")["devices"]["config"]
    parameters = {config["source"]: config["opaque"]["parameters"] for config in configs}
    assert parameters["FromClass"]["inputs"] == ["joystick"]
    assert parameters["FromClaim"]["axes"]["ABS_X"] == {"fuzz": 4, "flat": 8}


def test_a_pod_of_a_deployment_gets_its_own_claim(scheduling: Scheduling) -> None:
    scheduling.publish(pad(), remote())
    scheduling.apply_samples("bluetooth-input", "deployment")
    label = ("-l", "app.kubernetes.io/name=media-player", "-o", "name")
    scheduling.kubectl("wait", "--for=create", "pod", *label[:2], "--timeout=60s")
    (pod,) = scheduling.kubectl("get", "pods", *label).split()
    scheduling.wait_until_scheduled(pod.removeprefix("pod/"))
    claims = json.loads(scheduling.kubectl("get", "resourceclaims", "-o", "json"))["items"]
    assert [scheduling.devices(claim["metadata"]["name"]) for claim in claims] == [[REMOTE]]


def test_one_pod_gets_two_gamepads(scheduling: Scheduling) -> None:
    address = "A0:AB:51:33:B7:13"
    second = device("a0-ab-51-33-b7-13", address=address, input=True, inputKind="gamepad")
    scheduling.publish(remote(), pad())
    scheduling.apply_samples("game/deviceclass.yaml", "two-players")
    assert not scheduling.is_scheduled("two-players")
    scheduling.publish(remote(), pad(), second)
    scheduling.wait_until_scheduled("two-players")
    (claim,) = json.loads(scheduling.kubectl("get", "resourceclaims", "-o", "json"))["items"]
    assert set(scheduling.devices(claim["metadata"]["name"])) == {PAD, second["name"]}


def _daemon_pod(scheduling: Scheduling, name: str) -> str:
    """Return the name of the DaemonSet's pod for the node."""
    selector = ("-n", "bluetooth-system", "-l", f"app.kubernetes.io/name={name}")
    scheduling.kubectl("wait", "--for=create", "pod", *selector, "--timeout=60s")
    pods = json.loads(scheduling.kubectl("get", "pods", *selector, "-o", "json"))["items"]
    (pod_name,) = [pod["metadata"]["name"] for pod in pods if NODE in json.dumps(pod["spec"])]
    return str(pod_name)


def test_with_liken_operator_and_relay_are_scheduled_only_on_nodes_with_a_radio(
    scheduling: Scheduling,
) -> None:
    operator, relay = (
        _daemon_pod(scheduling, "bluetooth-operator"),
        _daemon_pod(scheduling, "uinputrelay"),
    )
    assert not scheduling.is_scheduled(operator, "bluetooth-system")
    assert not scheduling.is_scheduled(relay, "bluetooth-system", NO_AFFINITY_MATCH)
    keyboard, no_driver = device("usb-1-2", driver="usbhid"), device("usb-1-3")
    radio = device("usb-1-4", driver="btusb")
    scheduling.publish(no_driver, keyboard, radio, driver="liken.sh")
    scheduling.wait_until_scheduled(operator, "bluetooth-system")
    scheduling.wait_until_scheduled(relay, "bluetooth-system")


def test_the_operator_claims_all_radios_of_its_node(scheduling: Scheduling) -> None:
    """bluetoothd uses every radio that the kernel has."""
    radios = [device("usb-1-4", driver="btusb"), device("uart-0", driver="hci_uart_bcm")]
    scheduling.publish(*radios, device("usb-1-2", driver="usbhid"), driver="liken.sh")
    operator = _daemon_pod(scheduling, "bluetooth-operator")
    scheduling.wait_until_scheduled(operator, "bluetooth-system")
    text = scheduling.kubectl("get", "resourceclaims", "-n", "bluetooth-system", "-o", "json")
    (claim,) = [
        claim
        for claim in json.loads(text)["items"]
        if claim["metadata"]["ownerReferences"][0]["name"] == operator
    ]
    results = claim["status"]["allocation"]["devices"]["results"]
    assert {result["device"] for result in results} == {"uart-0", "usb-1-4"}


def test_the_operator_waits_while_another_pod_has_a_radio(
    scheduling: Scheduling, client: ApiClient
) -> None:
    folder = "/apis/resource.k8s.io/v1/namespaces/bluetooth-system/resourceclaims"
    result = {"request": "radio", "driver": "liken.sh", "pool": NODE, "device": "usb-1-4"}
    requests = [{"name": "radio", "exactly": {"deviceClassName": "bluetooth-adapter"}}]
    claim: Object = {
        "apiVersion": "resource.k8s.io/v1",
        "kind": "ResourceClaim",
        "metadata": {"name": "other"},
        "spec": {"devices": {"requests": requests}},
    }
    client.create(folder, claim)
    allocation = {"status": {"allocation": {"devices": {"results": [result]}}}}
    assert client.patch(f"{folder}/other/status", allocation).error is None

    radios = [device("usb-1-4", driver="btusb"), device("usb-1-5", driver="btusb")]
    scheduling.publish(*radios, driver="liken.sh")
    operator = _daemon_pod(scheduling, "bluetooth-operator")
    assert not scheduling.is_scheduled(operator, "bluetooth-system")
    client.delete(f"{folder}/other")
    scheduling.wait_until_scheduled(operator, "bluetooth-system")


@pytest.fixture
def switch_back(deployed: ControlPlane) -> Iterator[None]:
    """Install the variant for liken again after the test."""
    yield
    deployed.kubectl(*APPLY, "-f", str(INSTALL_LIKEN))


@pytest.mark.usefixtures("switch_back")
def test_on_any_cluster_operator_and_relay_run_only_on_nodes_with_the_label(
    scheduling: Scheduling,
) -> None:
    """Other nodes get no pods, so `kubectl rollout status` ends."""
    daemonsets = ("bluetooth-operator", "uinputrelay")
    for name in daemonsets:
        scheduling.wait_until_desired(name, 1)
    scheduling.kubectl(*APPLY, "-f", str(INSTALL))
    for name in daemonsets:
        scheduling.wait_until_desired(name, 0)
    scheduling.kubectl("label", "node", NODE, "bluetooth.liken.sh/radio=true")
    for name in daemonsets:
        pod = _daemon_pod(scheduling, name)
        scheduling.wait_until_scheduled(pod, "bluetooth-system")
