"""The quota of deploy/samples/rooms decides which controllers a namespace can claim."""

from __future__ import annotations

from collections.abc import Iterator

import pytest
import yaml

from harness.cluster.client import DRY_RUN, ApiClient, Object
from harness.cluster.controlplane import ControlPlane
from harness.cluster.kubectl import Kubectl
from tools.manifests import SAMPLES

pytestmark = pytest.mark.api

EXCEEDED = "exceeded quota: controllers"


@pytest.fixture
def room(control_plane: ControlPlane, kubectl: Kubectl, namespace: str) -> Iterator[str]:
    """A namespace with the sample applied. Its quota is in force."""
    sample = ("-n", namespace, "-f", str(SAMPLES / "rooms"))
    kubectl("apply", *sample)
    client = ApiClient(control_plane.kubeconfig)
    path = f"/apis/resource.k8s.io/v1/namespaces/{namespace}/resourceclaims{DRY_RUN}"
    client.post_until(lambda error: EXCEEDED in str(error), path, claim("living-room"))
    yield namespace
    kubectl("delete", *sample)


def claim(device_class: str, name: str = "pad") -> Object:
    requests = [{"name": "pad", "exactly": {"deviceClassName": device_class}}]
    return {
        "apiVersion": "resource.k8s.io/v1",
        "kind": "ResourceClaim",
        "metadata": {"name": name},
        "spec": {"devices": {"requests": requests}},
    }


def test_a_namespace_can_claim_the_controllers_of_its_room_only(
    control_plane: ControlPlane, room: str
) -> None:
    client = ApiClient(control_plane.kubeconfig)
    claims = f"/apis/resource.k8s.io/v1/namespaces/{room}/resourceclaims"
    client.create(claims, claim("kids-room"))
    objects = (
        it for path in SAMPLES.glob("*/*.yaml") for it in yaml.safe_load_all(path.read_text())
    )
    classes = [it["metadata"]["name"] for it in objects if it["kind"] == "DeviceClass"]
    assert len(classes) >= 7
    for device_class in classes:
        error = client.call("POST", claims + DRY_RUN, claim(device_class, "second")).error
        assert EXCEEDED in str(error), device_class
