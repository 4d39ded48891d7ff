"""The samples show neither typing nor sound to other people."""

import re

import pytest

from tools.manifests import SAMPLES, find


@pytest.mark.parametrize(
    ("sample", "kind", "name"),
    [
        ("deployment", "Deployment", "media-player"),
        ("claim-by-address", "Pod", "living-room-player"),
    ],
)
def test_a_sample_that_can_get_a_keyboard_only_lists_its_device_files(sample, kind, name):
    workload = find(SAMPLES / sample, kind, name)
    (container,) = workload["spec"].get("template", workload)["spec"]["containers"]
    assert re.findall(".*/dev/.*", container["command"][-1]) == ["ls /dev/input/event*"]


def test_only_pods_of_its_own_namespace_reach_the_sound_server():
    pod = find(SAMPLES / "speaker", "Pod", "speaker")["metadata"]
    policy = find(SAMPLES / "speaker", "NetworkPolicy", "speaker")
    (port,) = find(SAMPLES / "speaker", "Service", "speaker")["spec"]["ports"]
    assert policy["metadata"]["namespace"] == pod["namespace"]
    assert policy["spec"] == {
        "podSelector": {"matchLabels": pod["labels"]},
        "policyTypes": ["Ingress"],
        "ingress": [{"from": [{"podSelector": {}}], "ports": [{"port": port["port"]}]}],
    }
