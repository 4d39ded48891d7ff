"""What users are promised about selectors, tolerations and taints, tried with the real scheduler.

The tests publish the devices themselves, with the attributes and the taints of the operator.
"""

from __future__ import annotations

from collections.abc import Iterator
from typing import Any

import pytest

from harness.cluster import scheduling as nodes
from harness.cluster.client import ApiClient
from harness.cluster.controlplane import ControlPlane
from harness.cluster.scheduling import (
    BUS,
    DISCONNECTED,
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
from tools.manifests import INSTALL, INSTALL_LIKEN, SAMPLES, objects

pytestmark = [pytest.mark.api, pytest.mark.quick]

CLASSES = "/apis/resource.k8s.io/v1/deviceclasses"
CLAIMS = "/apis/resource.k8s.io/v1/namespaces/default/resourceclaims"
PODS = "/api/v1/namespaces/default/pods"
RADIO_UNPLUGGED = DISCONNECTED | {"effect": "NoSchedule"}
ATTRIBUTES = 'device.attributes["bluetooth.liken.sh"]'
# The classes of the tests by name, beside bluetooth-input.
SELECTORS = {
    "whole-driver": 'device.driver == "bluetooth.liken.sh"',
    "sound-server": 'has(device.attributes["sound.liken.sh"].supportsSound)',
}


@pytest.fixture(scope="module")
def client(control_plane: ControlPlane) -> Iterator[ApiClient]:
    """A client with admin rights; the classes exist."""
    control_plane.kubectl("apply", "-f", str(SAMPLES / "bluetooth-input"))
    client = ApiClient(control_plane.kubeconfig)
    for name, expression in SELECTORS.items():
        spec = {"selectors": [{"cel": {"expression": expression}}]}
        client.create(CLASSES, body("DeviceClass", name, spec))
    yield client
    for name in SELECTORS:
        client.delete(f"{CLASSES}/{name}")


@pytest.fixture
def scheduling(control_plane: ControlPlane, client: ApiClient) -> Iterator[Scheduling]:
    with nodes.node(client):
        test = Scheduling(control_plane, client)
        yield test
        test.clear()


def body(kind: str, name: str, spec: Object) -> Object:
    version = "v1" if kind == "Pod" else "resource.k8s.io/v1"
    return {"apiVersion": version, "kind": kind, "metadata": {"name": name}, "spec": spec}


def tolerate(taint: Object, seconds: int | None = None) -> Object:
    limit = {} if seconds is None else {"tolerationSeconds": seconds}
    return {"key": taint["key"], "operator": "Exists", "effect": taint["effect"], **limit}


def start_pod(
    scheduling: Scheduling,
    name: str = "pad",
    device_class: str = "bluetooth-input",
    selector: str = "true",
    **request: Any,
) -> None:
    """Create a claim, and a pod that uses it."""
    exactly = {"deviceClassName": device_class, "selectors": [{"cel": {"expression": selector}}]}
    requests = [{"name": "device", "exactly": exactly | request}]
    claim = body("ResourceClaim", name, {"devices": {"requests": requests}})
    scheduling.client.create(CLAIMS, claim)
    create_pod(scheduling, name, name)


def create_pod(scheduling: Scheduling, name: str, claim: str) -> None:
    container = {
        "name": "player",
        "image": "player",
        "resources": {"claims": [{"name": "device"}]},
    }
    claims = [{"name": "device", "resourceClaimName": claim}]
    pod = body("Pod", name, {"containers": [container], "resourceClaims": claims})
    scheduling.client.create(PODS, pod)


# -- selectors


def named_pad() -> Object:
    named = pad()
    named["attributes"]["name"] = {"string": "DualSense Wireless Controller"}
    return named


@pytest.mark.parametrize(
    ("device_class", "selector"),
    [
        ("bluetooth-input", f'{ATTRIBUTES}.name.startsWith("DualSense")'),
        ("whole-driver", f"{ATTRIBUTES}.connected"),
    ],
)
def test_a_read_of_an_absent_attribute_fails_and_aborts_the_allocation(
    scheduling: Scheduling, device_class: str, selector: str
) -> None:
    """The remote has no name, and the media bus is not `connected`; the pad has both."""
    scheduling.publish(media_bus(), remote(), named_pad())
    start_pod(scheduling, device_class=device_class, selector=selector)
    assert not scheduling.is_scheduled("pad", reason="no such key")


@pytest.mark.parametrize(
    "selector",
    [
        f'has({ATTRIBUTES}.name) && {ATTRIBUTES}.name.startsWith("DualSense")',
        f"{ATTRIBUTES}.connected",
    ],
)
def test_a_selector_must_guard_the_read_unless_it_is_of_address_or_connected(
    scheduling: Scheduling, selector: str
) -> None:
    scheduling.publish(media_bus(), remote(), named_pad())
    start_pod(scheduling, selector=selector)
    assert scheduling.is_scheduled("pad")
    assert scheduling.devices("pad") == [PAD]


def test_a_claim_against_bluetooth_input_alone_allocates_any_paired_input_device(
    scheduling: Scheduling,
) -> None:
    speaker = device("00-00-00-00-00-01", address="00:00:00:00:00:01", connected=True)
    scheduling.publish(speaker, media_bus(), remote())
    start_pod(scheduling)
    assert scheduling.is_scheduled("pad")
    assert scheduling.devices("pad") == [REMOTE]
    start_pod(scheduling, "second")
    assert not scheduling.is_scheduled("second"), "no workload should hold a speaker or the bus"


def test_bluetooth_adapter_ships_with_the_deploy_base_and_other_classes_are_yours_to_create() -> (
    None
):
    classes = {
        path.name: [item["metadata"]["name"] for item in objects(path) if is_class(item)]
        for path in (INSTALL, INSTALL_LIKEN)
    }
    assert classes == {"install.yaml": [], "install-liken.yaml": ["bluetooth-adapter"]}


def is_class(item: Object) -> bool:
    return bool(item["kind"] == "DeviceClass")


# -- taints


@pytest.mark.newer_kubernetes("device taints")
def test_tolerating_disconnected_sets_how_long_a_radio_may_be_silent_before_the_pod_ends(
    scheduling: Scheduling,
) -> None:
    scheduling.publish(pad(), remote())
    of_pad, of_remote = (f"has({ATTRIBUTES}.{name})" for name in ("joystick", "mouse"))
    for name, selector, seconds in (("short", of_pad, 1), ("endless", of_remote, None)):
        tolerations = [tolerate(DISCONNECTED, seconds)]
        start_pod(scheduling, name, selector=selector, tolerations=tolerations)
        assert scheduling.is_scheduled(name)
    scheduling.publish(pad(DISCONNECTED), remote() | {"taints": [DISCONNECTED]})
    scheduling.wait_until_evicted("short")
    assert not scheduling.is_evicted("endless")


@pytest.mark.newer_kubernetes("device taints")
def test_a_standing_claim_keeps_its_allocation_across_an_eviction(scheduling: Scheduling) -> None:
    """A Deployment creates the next pod while the evicted one ends, so it needs a claim template."""
    scheduling.publish(pad())
    start_pod(scheduling)
    assert scheduling.is_scheduled("pad")
    scheduling.publish(pad(NODE_MOVED), remote())
    scheduling.wait_until_evicted("pad")
    create_pod(scheduling, "next", "pad")
    assert scheduling.is_scheduled("next")
    assert scheduling.devices("pad") == [PAD]
    scheduling.wait_until_evicted("next")


# -- the media bus


@pytest.mark.newer_kubernetes("device taints")
def test_the_noschedule_taint_parks_the_next_claim_and_leaves_the_running_holder_alone(
    scheduling: Scheduling,
) -> None:
    scheduling.publish(media_bus(RADIO_UNPLUGGED))
    start_pod(scheduling, "sound", "sound-server")
    assert not scheduling.is_scheduled("sound")
    scheduling.publish(media_bus(), pad())
    scheduling.wait_until_scheduled("sound")
    start_pod(scheduling)
    assert scheduling.is_scheduled("pad")
    scheduling.publish(media_bus(RADIO_UNPLUGGED), pad(DISCONNECTED))
    scheduling.wait_until_evicted("pad")
    assert not scheduling.is_evicted("sound")


def test_one_claim_collects_every_device_on_a_node_that_can_serve_a_sound_server(
    scheduling: Scheduling,
) -> None:
    card = device("card0", **{"sound.liken.sh/supportsSound": True})
    scheduling.publish(card, device("usb-1-4", driver="btusb"), driver="liken.sh")
    scheduling.publish(pad(), media_bus())
    start_pod(scheduling, "sound", "sound-server", allocationMode="All")
    assert scheduling.is_scheduled("sound")
    assert set(scheduling.devices("sound")) == {"card0", BUS}


def test_the_media_bus_is_exclusive(scheduling: Scheduling) -> None:
    scheduling.publish(media_bus())
    start_pod(scheduling, "sound", "sound-server")
    assert scheduling.is_scheduled("sound")
    start_pod(scheduling, "second", "sound-server")
    assert not scheduling.is_scheduled("second")
