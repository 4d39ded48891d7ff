"""The page's right to restart, and its guards when parts of the installation are moved or deleted."""

import json
import shutil
import subprocess
import sys
from functools import partial

import pytest
from kubectl_bluetooth.model.workloads import RESTART_POLICY, RESTARTER

from harness.cluster import controlplane
from harness.cluster.binaries import build
from harness.cluster.client import DRY_RUN, ApiClient
from harness.cluster.namespace import create_namespace
from harness.cluster.plugin import new_namespace
from harness.scenario import web
from harness.waiting import wait_until
from tools.manifests import CRDS, DEPLOY

from .conftest import APPLY
from .test_web_access import ATTIC, DEN, MERGE, REQUESTS, request, until

pytestmark = [pytest.mark.api, pytest.mark.timeout(600)]
STAMP = "kubectl.kubernetes.io/restartedAt"


def pods(**template):
    return {"spec": {"template": template}}


RESTART = pods(metadata={"annotations": {STAMP: "2026-01-01T00:00:00Z"}})


class Room:
    """A namespace with the Deployments `game` and `other`, on a cluster with the page."""

    def __init__(self, cluster, name):
        self.cluster, self.name = cluster, name
        self.install("restart")
        self.page = ApiClient(cluster.kubeconfig).as_account("bluetooth-web", "bluetooth-web")
        for workload in ("game", "other"):
            self.kubectl("create", "deployment", workload, "--image=game")

    def install(self, allow, radios=DEN):
        text = web.component(self.cluster.kubectl, ALLOW=allow, RADIOS=radios)
        self.cluster.kubectl(*APPLY, "-f-", stdin=text)

    def kubectl(self, *arguments):
        return self.cluster.kubectl("-n", self.name, *arguments)

    def use(self, *options):
        arguments = ("use", "game", "--force", "--timeout=0", "-n", self.name, *options)
        return web.plugin(self.cluster.kubeconfig, *arguments)

    def patch(self, body=RESTART, name="game", user=RESTARTER):
        path = f"/apis/apps/v1/namespaces/{self.name}/deployments/{name}{DRY_RUN}"
        return self.page.call(
            "PATCH", path, body, MERGE | ({"Impersonate-User": user} if user else {})
        )

    def wait_for(self, error):
        until(self.patch, lambda it: error in str(it))

    def doctor(self):
        with pytest.raises(subprocess.CalledProcessError) as failed:  # there is no operator
            web.plugin(self.cluster.kubeconfig, "doctor", "-o=json")
        return {it["text"]: it["command"] for it in json.loads(failed.value.output)["findings"]}

    def grants(self):
        return self.kubectl("get", "roles,rolebindings", "-o=name").split()


@pytest.fixture(scope="module", params=["newest", "oldest"])
def cluster(request):
    with controlplane.start(
        **({"binaries": build.packaged_binaries()} if request.param == "oldest" else {})
    ) as running:
        create_namespace(running.kubectl)
        running.kubectl(*APPLY, "-f", str(CRDS), timeout=120)
        yield running


@pytest.fixture
def room(cluster):
    with new_namespace(cluster.kubeconfig) as name:
        yield Room(cluster, name)


def with_stamp(**template):
    metadata = template.pop("metadata", {})
    annotations = RESTART["spec"]["template"]["metadata"]["annotations"] | metadata.pop(
        "annotations", {}
    )
    return pods(metadata={**metadata, "annotations": annotations}, **template)


REFUSED = {
    "an image": with_stamp(spec={"containers": [{"name": "game", "image": "other"}]}),
    "a new field of the pod": with_stamp(spec={"hostPID": True}),
    "a field of the pod removed": with_stamp(spec={"resourceClaims": None, "containers": [{"name": "game", "image": "game"}]}),
    "another annotation of the pod": with_stamp(metadata={"annotations": {"a": "b"}}),
    "a label of the pod": with_stamp(metadata={"labels": {"a": "b"}}),
    "a finalizer of the pod": with_stamp(metadata={"finalizers": ["a.io/b"]}),
    "a text as the time": with_stamp(metadata={"annotations": {STAMP: "$(reboot)"}}),
    "the replicas": {"spec": RESTART["spec"] | {"replicas": 0}},
    "a pause": {"spec": RESTART["spec"] | {"paused": True}},
    "the strategy": {"spec": RESTART["spec"] | {"strategy": {"type": "RollingUpdate"}}},
    "its mark": RESTART | {"metadata": {"annotations": {"bluetooth.liken.sh/before-use": None}}},
    "its owner": RESTART | {"metadata": {"ownerReferences": [{"apiVersion": "v1", "kind": "Pod", "name": "a", "uid": "1"}]}},
}  # fmt: skip


def test_the_page_restarts_what_use_has_marked_and_changes_nothing_else(room):
    assert "cannot patch" in room.patch().error
    assert "Let the web page restart" in room.use()
    until(lambda: room.patch(REFUSED["an image"]), lambda it: "only change the time" in str(it))
    room.wait_for("None")
    errors = {name: str(room.patch(body).error) for name, body in REFUSED.items()}
    assert {name: it for name, it in errors.items() if "only change the time" not in it} == {}
    assert "cannot patch" in room.patch(name="other").error
    assert "cannot patch" in room.patch(user="").error
    assert (
        "cannot impersonate" in room.patch(user="system:serviceaccount:bluetooth-web:default").error
    )
    assert "Nothing has to be changed" in room.use()

    room.kubectl(
        "patch", "deployment/game", '--patch={"spec": {"strategy": {"type": "RollingUpdate"}}}'
    )
    assert "with the strategy Recreate" in room.patch().error
    room.install("block")
    room.wait_for("not allowed the page to restart")
    room.use("--undo")
    assert room.grants() == []


def test_doctor_names_a_page_without_a_radio_without_tls_or_without_its_policy(room):
    own = partial(room.cluster.kubectl, "-n", "bluetooth-web")
    own("patch", "cm/bluetooth-web", '-p={"data": {"URL": "http://pads.test"}}')
    own("create", "ingress", "bluetooth-web", "--rule=pads.test/*=bluetooth-web:80,tls=pads")
    own("delete", "validatingadmissionpolicybinding/logins.bluetooth.liken.sh")
    texts = " ".join(room.doctor())
    own("delete", "cm,ingress", "bluetooth-web")
    for text in ("has no radio", "has no TLS", "lacks its Secret pads", "admission policy logins."):
        assert text in texts


def test_use_grants_nothing_before_it_is_allowed_and_doctor_says_how_to_add_it(room):
    room.install("block")
    room.use()
    assert room.grants() == []
    room.install("restart")
    assert room.doctor()[
        f"The web page cannot restart deployment {room.name}/game. This command allows it:"
    ].endswith("--page-only")
    generation = room.kubectl("get", "deployment/game", "-o=jsonpath={.metadata.generation}")
    room.use("--page-only")
    assert (
        room.kubectl("get", "deployment/game", "-o=jsonpath={.metadata.generation}") == generation
    )
    room.cluster.kubectl(
        "-n", "bluetooth-web", "patch", "cm/bluetooth-web", '-p={"data": {"RADIOS": "all"}}'
    )
    texts = " ".join(room.doctor())
    assert f"{room.name}/game. This lets" not in texts
    assert all(
        it in texts
        for it in ("page is not ready", "no address for a phone", "RADIOS of the ConfigMap")
    )
    room.cluster.kubectl("-n", "bluetooth-web", "delete", "cm/bluetooth-web")
    room.kubectl(
        "patch",
        binding := f"validatingadmissionpolicybinding/{RESTART_POLICY}",
        '-p={"spec": {"validationActions": ["Warn"]}}',
    )
    assert f"can run any image in {room.name}" in " ".join(room.doctor())
    room.kubectl("delete", binding)


@pytest.mark.parametrize("kind", ["validatingadmissionpolicy", "validatingadmissionpolicybinding"])
def test_the_grant_goes_with_its_guard(room, kind):
    room.use()
    room.wait_for("None")
    room.kubectl("delete", kind, RESTART_POLICY)
    room.wait_for("cannot patch")
    room.use("--page-only", "--undo")
    room.use()
    assert room.grants() == []


def test_the_radios_stay_limited_without_the_configmap_and_after_off_and_on(room):
    def opening(radio):
        return room.page.call("POST", REQUESTS + DRY_RUN, request(adapter=radio))

    room.cluster.kubectl("-n", "bluetooth-web", "delete", "cm/bluetooth-web")
    until(lambda: opening(DEN), lambda it: it is None)
    assert "has not listed this radio" in opening(ATTIC).error
    room.kubectl(
        "delete",
        "validatingadmissionpolicy,validatingadmissionpolicybinding",
        "web.bluetooth.liken.sh",
    )
    until(lambda: opening(ATTIC), lambda it: it is None)
    room.install("", ATTIC)
    until(lambda: opening(DEN), lambda it: "has not listed this radio" in str(it))
    assert opening(ATTIC).error is None


@pytest.mark.parametrize(
    ("content", "is_built"),
    [
        ({"components": ["deploy/components/namespace", "deploy/components/web"]}, True),
        ({"components": ["deploy/components/web", "deploy/components/namespace"]}, False),
        ({"components": ["deploy/components/web"], "namespace": "radio"}, False),
    ],
)
def test_kustomize_never_moves_the_page_to_the_bonds(kubectl, tmp_path, content, is_built):
    shutil.copytree(DEPLOY, tmp_path / "deploy")
    (tmp_path / "kustomization.yaml").write_text(
        json.dumps({"resources": ["deploy/base"], **content})
    )
    done = subprocess.run([kubectl.program, "kustomize", tmp_path], capture_output=True, text=True)
    assert (done.returncode == 0, "list-the-component-web-last" in done.stderr) == (
        is_built,
        not is_built,
    )
    assert "the-page-keeps" not in done.stdout


@pytest.mark.parametrize(
    "place",
    ["", "bluetooth-system", "radio"],
    ids=["as shipped", "a stray RoleBinding", "in the namespace of the keys"],
)
def test_the_page_does_not_start_with_an_account_that_reads_bonds(room, tmp_path, place):
    account = f"{'radio' if place == 'radio' else 'bluetooth-web'}:bluetooth-web"
    user, kubectl = f"system:serviceaccount:{account}", room.cluster.kubectl
    if place == "radio":
        kubectl("create", "namespace", place)
    if place:
        kubectl("-n", place, "create", "rolebinding", "a", "--clusterrole=edit", f"--user={user}")
        ask = ("-n", place, "get", "secrets", f"--as={user}")
        wait_until(
            lambda: (
                not subprocess.call(
                    [kubectl.program, f"--kubeconfig={room.cluster.kubeconfig}", *ask]
                )
            ),
            "the right",
        )
    config = json.loads(room.cluster.kubeconfig.read_text())
    config["users"][0]["user"]["as"] = user
    (tmp_path / "config").write_text(json.dumps(config))
    command = [
        sys.executable,
        "-m",
        "bluetooth_web",
        f"--kubeconfig={tmp_path}/config",
        "--listen=127.0.0.1:0",
        "--tls",
    ]
    with subprocess.Popen(
        command, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True
    ) as page:
        line = page.stdout.readline()
        page.terminate()
    if place:
        kubectl("-n", place, "delete", "rolebinding", "a")
    assert (f"can read the Secrets of {place}," if place else "is at https://") in line
