"""Which objects the commands read. tests/deploy/test_reading.py does this with the real kubectl."""

import json
import re

import pytest
from kubectl_bluetooth.cluster import read_cluster
from kubectl_bluetooth.cluster.kubectl import Kubectl, KubectlError, _read_errors
from kubectl_bluetooth.commands.doctor.survey import read_workloads, survey
from kubectl_bluetooth.commands.use import command
from kubectl_bluetooth.model.workloads import Workload

GROUP = "bluetooth.liken.sh"


class Server(Kubectl):
    """Lists objects as kubectl does. `refused` contains resources, or resource@namespace."""

    def __init__(self, *objects, refused=(), unknown="", reason="Forbidden", options=()):
        super().__init__(*options)
        self.objects, self.refused, self.unknown, self.reason = objects, refused, unknown, reason
        self.calls = []

    def run(self, verb, resources, *options, stdin=""):
        self.calls.append(" ".join((resources, *options)))
        if resources.startswith("--raw="):
            resources = resources.partition("?")[0].rpartition("/")[2]
        plurals = [resource.partition(".")[0] for resource in resources.split(",")]
        if self.unknown in plurals:
            raise KubectlError(f'error: the server doesn\'t have a resource type "{self.unknown}"')
        place = dict(word.partition("=")[::2] for word in options).get("--namespace", "")
        denied = [name for name in plurals if {name, f"{name}@{place}"} & set(self.refused)]
        items = [
            item
            for item in self.objects
            if plural_of(item) in set(plurals) - set(denied)
            if place in ("", item["metadata"].get("namespace"))
        ]
        output = json.dumps({"items": items})
        if denied:
            line = 'Error from server ({}): User "ann" cannot list resource "{}" in API group ""\n'
            raise KubectlError("".join(line.format(self.reason, name) for name in denied), output)
        return output


def plural_of(item):
    return item["kind"].lower() + ("es" if item["kind"].endswith("s") else "s")


def thing(kind, key, metadata=None, **more):
    namespace, _, name = key.rpartition("/")
    metadata = {"name": name, "namespace": namespace, **(metadata or {})}
    return {"kind": kind, "metadata": metadata, "spec": {"containers": []}, **more}


def asking(device_class):
    return {"devices": {"requests": [{"name": "a", "exactly": {"deviceClassName": device_class}}]}}


ALLOCATED = {"allocation": {"devices": {"results": [{"driver": GROUP, "device": "pad"}]}}}
HOME = (
    thing("DeviceClass", "pads", spec={"selectors": [{"cel": {"expression": f"'{GROUP}'"}}]}),
    thing("ResourceClaimTemplate", "games/pad", spec={"spec": asking("pads")}),
    thing("ResourceClaim", "media/pad", spec=asking("deleted"), status=ALLOCATED),
    thing("ResourceClaim", "work/gpu", spec=asking("gpus")),
    *(thing("Pod", f"{name}/it") for name in ("games", "media", "work", "new")),
)


def test_pods_are_read_where_our_claims_are_and_in_the_named_namespace():
    server = Server(*HOME)
    assert set(read_cluster.read(server, "new").pods) == {"games/it", "media/it", "new/it"}
    assert len(server.calls) == 5


def test_kubectl_decodes_claims_of_another_driver_only_in_the_namespaces_that_are_read():
    gpus = (thing("DeviceClass", "gpus"), thing("ResourceClaim", "games/gpu", spec=asking("gpus")))
    server = Server(*HOME, *gpus)
    assert set(read_cluster.read(server).claims) == {"games/gpu", "media/pad"}
    of_cluster = [call for call in server.calls if "--namespace=" not in call]
    assert [call for call in of_cluster if re.search(r"resource(claim|slice)s", call)] == [
        "--raw=/apis/resource.k8s.io/v1/resourceclaims",
        f"--raw=/apis/resource.k8s.io/v1/resourceslices?fieldSelector=spec.driver={GROUP}",
    ]


def test_taint_rules_and_obstacles_are_read_although_no_pod_waits():
    server = Server(
        *HOME,
        thing("DeviceTaintRule", "rule", spec={"taint": {"key": "a", "effect": "NoSchedule"}}),
        thing("PersistentVolume", "disk"),
        *(thing(kind, "games/it") for kind in ("Event", "ResourceQuota", "PersistentVolumeClaim")),
    )
    found = read_cluster.read(server)
    facts = (found.taint_rules, found.volumes, found.events, found.quotas, found.volume_claims)
    assert [len(fact) for fact in facts] == [1] * 5


def test_the_slices_of_other_drivers_are_left_out():
    slices = (
        thing("ResourceSlice", driver, spec={"driver": driver, "devices": [{"name": driver}]})
        for driver in (GROUP, "gpu")
    )
    assert [found.name for found in read_cluster.read(Server(*slices)).controllers] == [GROUP]


def test_a_forbidden_kind_is_recorded_and_a_missing_kind_is_empty():
    server = Server(*HOME, refused=("nodes", "resourcequotas"), unknown="devicetaintrules")
    found = read_cluster.read(server)
    assert (found.unreadable, len(found.pods)) == ({"Node", "ResourceQuota"}, 2)


def test_a_failure_of_the_api_server_does_not_count_as_an_empty_kind():
    with pytest.raises(KubectlError, match="InternalError"):
        read_cluster.read(Server(*HOME, refused=("devicetaintrules",), reason="InternalError"))


@pytest.mark.parametrize("classes", [(), (thing("DeviceClass", "gpus"),)])
@pytest.mark.parametrize("refused", ["resourceclaims@", "pods@media"])
def test_a_user_needs_rights_only_in_the_named_namespace(refused, classes):
    server = Server(*HOME, *classes, refused=(refused,))
    found = read_cluster.read(server, "games")
    # A claim without its pods would count as one that is being released.
    assert (set(found.pods), found.claims) == ({"games/it"}, {})
    for namespace in ("", "media") if refused == "pods@media" else ("",):
        with pytest.raises(KubectlError, match="Forbidden"):
            read_cluster.read(server, namespace)


def mounting(path, image="x"):
    container = {"name": "it", "image": image, "volumeMounts": [{"name": "v", "mountPath": path}]}
    return {
        "spec": {"containers": [container], "volumes": [{"name": "v", "hostPath": {"path": path}}]}
    }


CLAIM = f"{GROUP}/claim"
ENTRY = {"name": "bluetooth", "resourceClaimTemplateName": "deleted"}
PODS = {
    "annotation": ({"metadata": {"annotations": {CLAIM: "pad"}}}, True),
    "misspelt": ({"metadata": {"annotations": {f"{GROUP}/claims": "pad"}}}, True),
    "label": ({"metadata": {"labels": {CLAIM: "pad"}}}, True),
    "no template": ({"spec": {"containers": [], "resourceClaims": [ENTRY]}}, True),
    "input": (mounting("/dev/input"), True),
    "bus": (mounting("/run/dbus", "home-assistant"), True),
    "unrelated": (mounting("/run/dbus"), False),
}


@pytest.mark.parametrize("kind", ["Pod", "Deployment", "StatefulSet", "DaemonSet"])
@pytest.mark.parametrize(("pod", "is_read"), PODS.values(), ids=PODS)
def test_doctor_also_reads_a_namespace_that_tries_to_get_controllers(kind, pod, is_read):
    item = thing(kind, "a/it", **(pod if kind == "Pod" else {"spec": {"template": pod}}))
    server = Server(item, thing("Pod", "a/other"))
    assert ("a/other" in read_workloads(server, survey(server)).pods) is is_read


def test_doctor_reads_a_workload_whose_annotation_is_misplaced():
    server = Server(thing("Deployment", "a/it", {"annotations": {CLAIM: "pad"}}))
    assert read_workloads(server, survey(server)).workloads


@pytest.mark.parametrize("refused", [(), ("deployments",)])
def test_doctor_lists_the_pods_of_workloads_only_if_it_cannot_read_their_templates(refused):
    server = Server(refused=refused)
    survey(server)
    assert ("pod-template-hash" in server.calls[-1]) is not bool(refused)


def test_doctor_without_a_namespace_says_that_it_cannot_see_all_pods():
    server = Server(*HOME, refused=("pods@",))
    with pytest.raises(KubectlError, match="Forbidden"):
        read_workloads(server, survey(server))
    server = Server(*HOME, refused=("pods@",), options=["--namespace=games"])
    assert "games/it" in read_workloads(server, survey(server)).pods


def test_a_warning_about_the_version_of_taint_rules_is_not_printed(capsys):
    old = "Warning: resource.k8s.io/v1alpha3 DeviceTaintRule is deprecated in v1.36+\n"
    _read_errors([old, "Warning: other\n"], [])
    assert capsys.readouterr().err == "Warning: other\n"


def test_use_sees_the_operator_although_its_namespace_has_no_claim():
    server = Server(thing("Pod", "bluetooth-system/operator"))
    found = command._read(server, Workload("games", "deployment", "game"), may_fail=False)
    assert list(found.pods) == ["bluetooth-system/operator"]
