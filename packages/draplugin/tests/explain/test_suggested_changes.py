"""After each change that explain suggests, the real scheduler places the pod."""

import json

import pytest
from draplugin._cli import main
from draplugin.api._files import read_documents
from draplugin.explain._cluster import read_cluster
from draplugin.explain._extended import counts
from draplugin.explain._report import explain

from ..shared.waiting import wait_until

WORKING = """
apiVersion: v1
kind: Node
metadata: {name: den, labels: {kubernetes.io/hostname: host-den}}
spec: {unschedulable: false, taints: []}
status: {capacity: {pods: 9}}
---
apiVersion: resource.k8s.io/v1
kind: DeviceClass
metadata: {name: den}
spec: {selectors: [cel: {expression: device.driver == "den.example"}]}
---
apiVersion: resource.k8s.io/v1
kind: ResourceSlice
metadata: {name: den}
spec:
  driver: den.example
  nodeName: den
  pool: {name: den, resourceSliceCount: 1}
  devices:
  - {name: a}
  - {name: b, attributes: {model: {string: Pro}, hub: {int: 1}}, capacity: &c {den.example/cpu: {value: 4}}, taints: &t [{key: a/x, effect: NoExecute}, {key: a/z, effect: NoSchedule}]}
  - {name: c, attributes: {model: {string: Pro}, hub: {int: 2}}, capacity: *c, taints: *t}
---
apiVersion: resource.k8s.io/v1
kind: ResourceClaim
metadata: {name: den}
spec:
  devices:
    constraints: [matchAttribute: den.example/model]
    requests:
    - name: r
      exactly:
        deviceClassName: den
        count: 2
        capacity: {requests: {den.example/cpu: 3}}
        selectors: [cel: {expression: 'has(device.attributes["den.example"].model) && device.attributes["den.example"].model == "Pro"'}]
        tolerations: [{key: a/x, operator: Exists, effect: NoExecute}, {key: a/z, operator: Exists, effect: NoSchedule}]
---
apiVersion: v1
kind: Pod
metadata: {name: den}
spec:
  nodeSelector: {kubernetes.io/hostname: host-den}
  schedulingGates: []
  tolerations: [{key: node.kubernetes.io/not-ready, operator: Exists}]
  resourceClaims: [{name: c, resourceClaimName: den}]
  containers: [{name: a, image: a, resources: {claims: [name: c]}}]
"""
NODE, CLASS, SLICE, CLAIM, POD = WORKING.split("---\n")
HALL = f"---{NODE.replace('den', 'hall')}"
OTHER_CLAIM = CLAIM.replace("{name: den}", "{name: other}")
AFFINITY = "{nodeAffinity: {requiredDuringSchedulingIgnoredDuringExecution: {nodeSelectorTerms: [matchExpressions: [{key: room, operator: Exists}]]}}}"
EXTENDED = POD.replace("  resourceClaims: [{name: c, resourceClaimName: den}]\n", "").replace(
    "claims: [name: c]", "limits: {deviceclass.resource.kubernetes.io/den: 2}"
)


def allocated(node="den", pods=0, devices="bc"):
    results = [
        {"request": "r", "driver": "den.example", "pool": "den", "device": d} for d in devices
    ]
    term = {"matchFields": [{"key": "metadata.name", "operator": "In", "values": [node]}]}
    allocation = {"devices": {"results": results}, "nodeSelector": {"nodeSelectorTerms": [term]}}
    users = [{"resource": "pods", "name": f"p{n}", "uid": f"u{n}"} for n in range(pods)]
    return f"status: {json.dumps({'allocation': allocation, 'reservedFor': users})}\n"


# A part of the working objects, the mistake in its place, and the suggestion that undoes it.
MISTAKES = [
    ("deviceClassName: den", "deviceClassName: other", "use another class in request r: den"),
    ('== "Pro"', '= "Pro"', "correct selector 0 of request r"),
    ('== "Pro"', "> 1", "correct the selector that fails"),
    ('== "Pro"', '== "pro"', '.model == "Pro"'),
    ('has(device.attributes["den.example"].model) && ', "", "check has(...) before a selector reads model"),
    ("count: 2", "count: 3", "request at most 2 devices"),
    ("/model]", "/model, matchAttribute: den.example/hub]", "the constraint matchAttribute den.example/hub:"),
    ("tolerations: [{key: a/x", "#", "a toleration for a/x:NoExecute and for a/z:NoSchedule"),
    ("Exists, effect: NoExecute", "Exists", "add a toleration with effect: NoExecute for the taint a/x"),
    ("den.example/cpu: 3", "cpu: 3", "replace it with den.example/cpu"),
    ("cpu: 3", "cpu: 5", "request less capacity"),
    ("resourceSliceCount: 1", "resourceSliceCount: 2", "wait until the driver updates pool"),
    ("nodeName: den", "nodeName: gone", "check the node selection of the ResourceSlices"),
    ("nodeSelector: {kubernetes.io/hostname: host-den}", "nodeName: den", "nodeSelector: {kubernetes.io/hostname: host-den}"),
    ("nodeSelector: {", "nodeSelector: {room: hall, ", "change the pod's nodeSelector"),
    ("schedulingGates: []", "schedulingGates: [name: a]", "remove spec.schedulingGates"),
    ("unschedulable: false", "unschedulable: true", "kubectl uncordon den"),
    ("taints: []", "taints: [{key: a, effect: NoSchedule}]", "remove the taint a from node den"),
    ("schedulingGates: []", f"affinity: {AFFINITY}", "change the pod's nodeAffinity"),
    (CLASS, "", "create DeviceClass den"),
    ("taints: *t", "taints: [{key: a/y, effect: NoSchedule}]", "add a toleration for a/y:NoSchedule"),
    (CLAIM, f"{CLAIM}---\n{OTHER_CLAIM}{allocated(devices='b')}", "wait until claim default/other"),
    (SLICE, SLICE.replace("nodeName: den", "perDeviceNodeSelection: true").replace("- {name: a", "- {nodeName: den, name: a").replace("- {name", "- {nodeName: hall, name"), "no node can reach den.example/den/b, which needs the node hall"),
    (SLICE, SLICE.replace("nodeName: den", "nodeName: hall") + HALL, "label a node, or change the pod's nodeSelector"),
    ("    requests:\n", "    requests:\n    - {name: s, exactly: {deviceClassName: den, count: 2, tolerations: [operator: Exists]}}\n", "request fewer devices"),
    (CLAIM, CLAIM.replace("{name: den}", "{name: den, deletionTimestamp: '2026-01-01T00:00:00Z'}"), "end the pods that use it, and create it again"),
    (CLAIM, CLAIM + allocated(node="hall"), "delete the pod and the claim"),
    (CLAIM, CLAIM + allocated(pods=256), "use another claim"),
    (CLAIM, f"{CLAIM}---\n{OTHER_CLAIM}{allocated(pods=1)}", "wait until claim default/other is no longer used"),
    (POD, POD.replace("Claims: [", "Claims: [{name: d, resourceClaimName: other}, ") + f"---\n{OTHER_CLAIM}", "request devices that are available on the same node"),
    (f"{CLAIM}---\n{POD}", EXTENDED, "use a claim instead, and add a toleration for a/x:NoExecute and for a/z:NoSchedule"),
]  # fmt: skip


@pytest.fixture
def explained(tmp_path, capsys):
    def run(text):
        (tmp_path / "all.yaml").write_text(text)
        main(["explain", "--json", "-f", str(tmp_path / "all.yaml")])
        return json.loads(capsys.readouterr().out.splitlines()[0])

    return run


@pytest.mark.parametrize(("right", "wrong", "suggestion"), MISTAKES, ids=[it[2] for it in MISTAKES])
def test_the_suggestion_leads_back_to_the_working_objects(explained, right, wrong, suggestion):
    assert WORKING.count(right) == 1
    assert suggestion in explained(WORKING.replace(right, wrong))["change"]


def test_without_the_slice_the_suggestion_is_to_start_its_driver():
    # The command would ask the cluster for slices.
    cluster = read_cluster([it.object for it in read_documents(WORKING.replace(SLICE, ""))])
    assert "start a DRA driver" in explain(cluster, cluster.claims[0]).change


@pytest.mark.api
def test_the_scheduler_places_the_pod_of_the_working_objects(explained, kubectl, namespace):
    text = WORKING.replace("den", namespace)
    assert explained(text)["change"] == "none"
    kubectl("create", "-n", namespace, "-f-", stdin=text)
    wait_until(
        lambda: kubectl("get", "pod", namespace, "-n", namespace, "-o=jsonpath={.spec.nodeName}")
    )
    kubectl("delete", "--force", "--wait=false", "-n", namespace, "-f-", stdin=text)


@pytest.mark.parametrize(
    ("init", "policy", "needed"), [(1, None, 2), (3, None, 3), (1, "Always", 3)]
)
def test_an_init_container_passes_its_extended_resources_on_unless_it_is_a_sidecar(
    init, policy, needed
):
    first = {"restartPolicy": policy, "resources": {"limits": {"a.example/gpu": init}}}
    other = {"resources": {"limits": {"a.example/gpu": "1", "cpu": 1}}}
    assert counts({"initContainers": [first], "containers": [other, other]}) == {
        "a.example/gpu": needed
    }
