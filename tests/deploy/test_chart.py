"""The Helm chart renders the objects that kustomize builds, and no release takes a key with it."""

import json
import os
import re
import shutil
import subprocess
from functools import partial, reduce

import pytest
import yaml

from harness.cluster.kubectl import GO_SETTINGS
from harness.cluster.namespace import create_namespace
from harness.pages import block
from harness.scenario.web import component
from tools import conda, manifests
from tools.images import build
from tools.manifests import CRDS, DEPLOY, INSTALL, SAMPLES
from tools.render_manifests import CHART, with_complete_names

from .conftest import APPLY

pytestmark = pytest.mark.api

NAMESPACE = "bluetooth-system"
PAGE = (DEPLOY.parent / "docs/start/other-tools.md").read_text()


def helm(*arguments, values=None, check=True, program="helm"):
    command = [conda.program(program), *arguments, *(["--values=-"] if values is not None else [])]
    done = subprocess.run(
        command,
        env=os.environ | GO_SETTINGS,
        input=json.dumps(values),
        capture_output=True,
        text=True,
    )
    assert not (check and done.returncode), done.stderr
    return done


def rendered(values, namespace=NAMESPACE):
    options = (f"--namespace={namespace}", "--kube-version=1.36.0")
    return helm("template", "bluetooth", CHART, *options, values=values).stdout


def comparable(text):
    """The objects by kind and name, without hashes in names, and with mounts in a fixed order."""
    objects = {}
    for item in filter(None, yaml.safe_load_all(re.sub(r"(prepare-node)-\w{10}\b", r"\1", text))):
        if item["kind"] == "DaemonSet":
            pod = item["spec"]["template"]["spec"]
            for container in manifests.containers(pod).values():
                container["volumeMounts"].sort(key=lambda mount: mount["mountPath"])
            pod["volumes"].sort(key=lambda volume: volume["name"])
        if item["kind"] == "Deployment":
            item["spec"]["template"]["metadata"].pop("annotations", None)
        objects[item["kind"], item["metadata"]["name"]] = item
    return objects


EVERYTHING = dict.fromkeys(
    (
        "encryptedKeys",
        "monitoring",
        "prepareNode",
        "selinux",
        "likenStatus",
        "trustedSoundServer",
        "hostBus",
    ),
    True,
)


@pytest.mark.parametrize(
    ("values", "variant", "components"),
    [
        ({}, "base", []),
        ({"liken": True}, "overlays/liken", []),
        ({"liken": True, "labeledNodes": True}, "overlays/liken", ["labeled-nodes"]),
        ({"kubeletRoot": "/var/lib/k0s/kubelet"}, "base", ["k0s"]),
        ({"kubeletRoot": "/var/snap/microk8s/common/var/lib/kubelet"}, "base", ["microk8s"]),
        ({"encryptedKeys": True}, "base", ["encrypted-keys"]),
        ({"monitoring": True}, "base", ["../monitoring"]),
        ({"prepareNode": True}, "base", ["prepare-node"]),
        ({"hostBus": True}, "base", ["host-bus"]),
        ({"hostBus": True, "prepareNode": True}, "base", ["host-bus", "prepare-node"]),
        ({"selinux": True}, "base", ["selinux"]),
        ({"web": {"enabled": True}}, "base", ["web"]),
        (
            {**EVERYTHING, "liken": True},
            "overlays/liken",
            [
                "encrypted-keys",
                "../monitoring",
                "liken-status",
                "trusted-sound-server",
                "host-bus",
                "prepare-node",
                "selinux",
            ],
        ),
    ],
    ids=str,
)
def test_the_chart_renders_what_kustomize_builds(
    control_plane, tmp_path, values, variant, components
):
    def relative(path):
        return os.path.relpath(DEPLOY / path, tmp_path.resolve())

    paths = [relative(f"components/{name}") for name in components]
    content = {"resources": [relative(variant)], "components": paths}
    (tmp_path / "kustomization.yaml").write_text(yaml.safe_dump(content))
    built = comparable(with_complete_names(control_plane.kubectl("kustomize", str(tmp_path))))
    if "web" in components:
        # Helm would delete the namespace, and the logins in it, when the page is switched off.
        built["Namespace", "bluetooth-web"]["metadata"]["annotations"] = {
            "helm.sh/resource-policy": "keep"
        }
    chart = comparable(rendered({**values, "crds": False, "deviceClass": False}))
    assert chart == built


@pytest.mark.quick
def test_the_preparation_learns_which_losses_are_allowed():
    values = {
        "prepareNode": True,
        "prepareNodeDisconnects": ["keyboards", "programs"],
        "hostBus": True,
    }
    template = comparable(rendered(values))["DaemonSet", "bluetooth-operator"]["spec"]["template"]
    variables = {item["name"]: item for item in template["spec"]["initContainers"][0]["env"]}
    assert variables["DISCONNECT"]["value"] == "keyboards,programs"
    annotation = variables["HOST_BUS"]["valueFrom"]["fieldRef"]["fieldPath"].split("'")[1]
    assert template["metadata"]["annotations"][annotation] == "true"


@pytest.mark.quick
def test_it_adds_the_crds_which_helm_keeps_and_the_class_but_no_namespace():
    whole, bare = (comparable(rendered({"crds": on, "deviceClass": on})) for on in (True, False))
    expected = comparable(
        f"{CRDS.read_text()}---\n{(SAMPLES / 'bluetooth-input/deviceclass.yaml').read_text()}"
    )
    for item in expected.values():
        item["metadata"].setdefault("annotations", {})["helm.sh/resource-policy"] = "keep"
    assert whole == bare | expected


def test_another_namespace_replaces_the_first_one_in_every_object():
    assert f"namespace: {NAMESPACE}" not in rendered({**EVERYTHING, "liken": True}, "007")
    assert (
        comparable(rendered({}, "007"))["Role", "bluetooth-operator"]["metadata"]["namespace"]
        == "007"
    )


# A value that no component has -> the example, and where it arrives in the relay's pod.
OWN_VALUES = {
    "images.registry": ("registry.example:5000/a", '"registry.example:5000/a/uinputrelay:'),
    "images.tag": ("7", 'uinputrelay:7"'),
    "images.pullSecrets": (["a", "b"], '"imagePullSecrets": [{"name": "a"}, {"name": "b"}]'),
    "nodeSelector": ({"room": "true"}, '{"key": "room", "operator": "In", "values": ["true"]}'),
    "tolerations": ([{"key": "a"}], '"tolerations": [{"key": "a"}]'),
    "resources": ({"relay": {"limits": {"cpu": 1}}}, '"limits": {"cpu": 1, "memory": "64Mi"}'),
    "env": ({"relay": [{"name": "A", "value": "1"}]}, '"env": [{"name": "A", "value": "1"}]'),
    "podLabels": ({"team": "true"}, '"bluetooth.liken.sh", "team": "true"}'),
    "podAnnotations": ({"port": "9477"}, '"annotations": {"port": "9477"}'),
    "affinity": ({"podAffinity": {}}, '"podAffinity": {}'),
    "priorityClassName": ("games", '"priorityClassName": "games"'),
}


@pytest.mark.parametrize("name", OWN_VALUES)
def test_a_value_arrives_in_the_pod(name):
    value, expected = OWN_VALUES[name]
    values = reduce(lambda inner, key: {key: inner}, reversed(name.split(".")), value)
    assert expected in json.dumps(comparable(rendered(values))["DaemonSet", "uinputrelay"])


def test_radios_can_be_given_by_their_addresses(deployed):
    radios = ["04:4A:69:66:92:27", "04_4a_69_66_92_28", "04-4a-69-66-92-29"]
    objects = comparable(rendered({"web": {"enabled": True, "radios": radios}}))
    names = ",".join(f"04-4a-69-66-92-{last}" for last in (27, 28, 29))
    assert objects["ConfigMap", "bluetooth-web"]["data"]["RADIOS"] == names


@pytest.mark.ci
@pytest.mark.parametrize(
    ("url", "tls"),
    [("", [{"hosts": ["pads.home"]}]), ("http://pads.home", None), ("https://proxy.home", None)],
)
def test_an_ingress_without_a_secret_has_tls_unless_the_user_names_a_url(url, tls):
    web = {"enabled": True, "url": url, "ingress": {"host": "pads.home"}}
    objects = comparable(rendered({"web": web}))
    assert objects["ConfigMap", "bluetooth-web"]["data"]["URL"] == (url or "https://pads.home")
    assert objects["Ingress", "bluetooth-web"]["spec"].get("tls") == tls


def test_the_values_of_the_page_arrive_and_restart_it(deployed):
    ingress = {"host": "pads.home", "className": "c", "tlsSecret": "s", "annotations": {"a": "b"}}
    web = {"enabled": True, "household": "den", "radios": ["*"], "allow": ["block", "unpair"]}
    text = rendered({"web": {**web, "ingress": ingress}, "images": {"pullSecrets": ["p"]}})
    objects = comparable(text)
    assert objects["ConfigMap", "bluetooth-web"]["data"] == {
        "HOUSEHOLD": "den",
        "RADIOS": "*",
        "ALLOW": "block,unpair",
        "URL": "https://pads.home",
        "EXPOSE": "",
    }
    policy = objects["ValidatingAdmissionPolicy", "web.bluetooth.liken.sh"]["spec"]["variables"]
    assert [it["expression"].split("'")[1] for it in policy[:3]] == ["*", "block,unpair", "den"]
    assert objects["RoleBinding", "bluetooth-web-household"]["metadata"]["namespace"] == "den"
    assert '[{"name": "p"}]' in json.dumps(objects["Deployment", "bluetooth-web"])
    made = objects["Ingress", "bluetooth-web"]
    assert (made["metadata"]["annotations"], made["spec"]["ingressClassName"]) == ({"a": "b"}, "c")
    assert made["spec"]["tls"] == [{"hosts": ["pads.home"], "secretName": "s"}]
    made["metadata"]["namespace"] = "default"
    deployed.kubectl(*APPLY, "--dry-run=server", "-f", "-", stdin=json.dumps(made))
    assert re.search("checksum/settings: .*", text)[0] not in rendered({"web": web})


@pytest.mark.parametrize(
    "allow", [[], ["block", "unpair"], ["restart"], ["block", "play"]], ids=str
)
def test_the_page_reads_nodes_and_slices_only_with_restart_or_play(control_plane, allow):
    chart = rendered({"web": {"enabled": True, "allow": allow}})
    built = component(control_plane.kubectl, ALLOW=",".join(allow))
    key = "ClusterRoleBinding", "bluetooth-web-programs"
    assert comparable(chart)[key] == comparable(built)[key]
    assert ("subjects" in comparable(chart)[key]) is bool({"restart", "play"} & set(allow))


@pytest.mark.parametrize(
    ("web", "service", "note"),
    [
        ({"expose": "https", "radios": "all"}, "NodePort", "bluetooth invite NAME"),
        ({"expose": "http"}, "NodePort", "web.radios=all"),
        ({"enabled": True}, "ClusterIP", "web.expose=https"),
        ({"enabled": True, "expose": "none"}, "ClusterIP", "web.expose=https"),
        ({"enabled": False, "expose": "https"}, None, "The page is off"),
        ({"expose": "none"}, None, "kubectl get adapters"),
    ],
    ids=str,
)
def test_only_the_value_expose_gives_the_page_a_port_of_the_nodes(deployed, web, service, note):
    found = comparable(rendered({"web": web})).get(("Service", "bluetooth-web"))
    assert (found and found["spec"].get("type", "ClusterIP")) == service
    options = (f"--kubeconfig={deployed.kubeconfig}", "--dry-run=server", "--take-ownership")
    assert (
        note
        in helm("install", "a", CHART, *options, values={"web": web}).stdout.partition("NOTES:")[2]
    )


@pytest.mark.parametrize("program", ["helm", "helm 3"])
def test_the_page_moves_into_a_namespace_that_the_user_has_made(empty_cluster, program):
    kubectl, own = empty_cluster.kubectl, "--namespace=bluetooth-web"
    kubectl("create", "namespace", "bluetooth-web")
    place = (
        f"--kubeconfig={empty_cluster.kubeconfig}",
        f"--namespace={NAMESPACE}",
        "--create-namespace",
    )
    upgrade = partial(helm, "upgrade", "--install", "b", CHART, *place, program=program)
    upgrade("--set=web.expose=https,web.radios=all")
    kubectl("patch", "secret/bluetooth-web-certificate", own, '-p={"stringData": {"tls.crt": "a"}}')
    port = partial(kubectl, "get", "service/bluetooth-web", own, "-o=jsonpath={..nodePort}")
    first = port()
    upgrade("--set=web.expose=https,web.allow={restart}")
    assert port() == first != ""
    assert "tls.crt" in kubectl("get", "secret/bluetooth-web-certificate", own, "-o=json")
    assert "--tls" in kubectl("get", "deployment/bluetooth-web", own, "-o=json")
    upgrade("--set=web.expose=http,web.port=30443")
    assert port() == "30443"
    upgrade("--set=web.enabled=true")
    assert port() == ""


@pytest.mark.parametrize("is_served", [True, False])
@pytest.mark.parametrize("values", [{}, {"claimByAnnotation": False}], ids=str)
def test_the_policy_for_the_annotation_is_added_where_the_server_has_its_kind(values, is_served):
    kind = "admissionregistration.k8s.io/v1/MutatingAdmissionPolicy"
    options = ("--kube-version=1.36.0", *[f"--api-versions={kind}"] * is_served)
    objects = comparable(helm("template", CHART, *options, values=values).stdout)
    policy = comparable((DEPLOY / "components/claim-by-annotation/policy.yaml").read_text())
    found = {key: objects[key] for key in policy.keys() & objects.keys()}
    assert found == (policy if is_served and not values else {})
    always = comparable((DEPLOY / "reservations/policy.yaml").read_text())
    found = {key: objects[key] for key in always.keys() & objects.keys()}
    assert found == (always if is_served else {})


def test_every_value_is_tested_and_documented():
    text = (CHART / "values.yaml").read_text()
    defaults = yaml.safe_load(text)
    names = {*defaults, *(f"images.{name}" for name in defaults["images"])} - {"images"}
    compared = {*EVERYTHING, "liken", "labeledNodes", "kubeletRoot", "crds", "deviceClass", "web"}
    assert names == compared | {
        *OWN_VALUES,
        "claimByAnnotation",
        "debugLogs",
        "guests",
        "prepareNodeDisconnects",
    }
    # The manual sends its readers to values.yaml, so each value needs a comment directly above it.
    commented = re.findall(r"^ *#.*\n( *\w+):", text, re.MULTILINE)
    members = [f"  {name}" for group in ("images", "web") for name in defaults[group]]
    assert sorted(commented) == sorted([*defaults, *members])
    assert "bluetooth-operator/values.yaml)" in PAGE


def test_the_command_for_an_update_is_that_of_the_installation_with_a_tag():
    """Other tests run the command of the installation with a tag."""
    install = block("docs/start/other-tools.md", "With Helm").splitlines()[-1]
    assert block("docs/how-to/upgrading.md", "With Helm") == f"{install} --set images.tag=TAG\n"


@pytest.mark.parametrize(
    "values", [{"monitor": True}, {"liken": "yes"}, {"images": {"tag": 7}}, {"kubeletRoot": "k0s"}]
)
def test_unknown_and_invalid_values_are_refused(values):
    done = helm("template", CHART, "--kube-version=1.36.0", values=values, check=False)
    assert "don't meet the specifications of the schema" in done.stderr


def test_the_chart_has_the_version_of_the_images_and_passes_helms_lint():
    chart = yaml.safe_load((CHART / "Chart.yaml").read_text())
    assert chart["version"] == chart["appVersion"] == build.version()
    helm("lint", "--strict", "--kube-version=1.36.0", CHART)


OWN_SELECTORS = [{"cel": {"expression": "false"}}]


@pytest.mark.parametrize("program", ["helm", "helm 3"])
@pytest.mark.parametrize(
    "origin", ["the administrator", "this chart", "a chart that did not keep it"]
)
def test_no_upgrade_changes_or_deletes_the_administrators_class(
    empty_cluster, tmp_path, program, origin
):
    kubectl = empty_cluster.kubectl
    where = (f"--kubeconfig={empty_cluster.kubeconfig}", f"--namespace={NAMESPACE}")
    run = partial(helm, program=program)
    upgrade = partial(run, "upgrade", "--install", "--create-namespace", "bluetooth")
    if origin == "the administrator":
        kubectl("create", "-f", str(SAMPLES / "bluetooth-input"))
    elif origin == "this chart":
        upgrade(CHART, *where)
    else:
        old = shutil.copytree(CHART, tmp_path / "chart")
        shutil.copy(old / "files/deviceclass.yaml", old / "templates")
        upgrade(old, *where)
    patch = json.dumps({"spec": {"selectors": OWN_SELECTORS}})
    kubectl("patch", "deviceclass/bluetooth-input", "--type=merge", f"--patch={patch}")
    uid = kubectl.get("deviceclass", "bluetooth-input")["metadata"]["uid"]
    for step in (
        partial(upgrade, CHART, "--set=deviceClass=false"),
        partial(upgrade, CHART, "--set=deviceClass=true", "--take-ownership"),
        partial(upgrade, CHART, "--set=deviceClass=false"),
        partial(run, "uninstall", "bluetooth"),
        partial(upgrade, CHART),
    ):
        step(*where)
        found = kubectl.get("deviceclass", "bluetooth-input")
        assert (found["metadata"]["uid"], found["spec"]["selectors"]) == (uid, OWN_SELECTORS), step


def chart_of_the_class(folder, template=None):
    """Copy the chart without its other objects. `template` replaces the template of the class."""
    chart = shutil.copytree(CHART, folder)
    for path in (chart / "templates").iterdir():
        if path.name != "deviceclass.yaml":
            path.unlink()
    if template is not None:
        (chart / "templates/deviceclass.yaml").write_text(template)
    return chart


@pytest.mark.parametrize("program", ["helm", "helm 3"])
def test_a_rollback_works_and_keeps_the_class(empty_cluster, tmp_path, program):
    kubectl = empty_cluster.kubectl
    chart = chart_of_the_class(tmp_path / "chart")
    # The chart of 0.6.0 has the class among the objects of the release.
    stored = yaml.safe_load((CHART / "files/deviceclass.yaml").read_text())
    stored["metadata"]["annotations"] = {"helm.sh/resource-policy": "keep"}
    earlier = chart_of_the_class(tmp_path / "earlier", yaml.safe_dump(stored))

    def run(*arguments):
        helm(*arguments, f"--kubeconfig={empty_cluster.kubeconfig}", program=program)
        found = kubectl.get("deviceclass", "bluetooth-input")
        return found["metadata"]["uid"], found["spec"]

    def edit():
        patch = json.dumps({"spec": {"selectors": OWN_SELECTORS}})
        kubectl("patch", "deviceclass/bluetooth-input", "--type=merge", f"--patch={patch}")

    uid, spec = run("install", "new", chart)
    assert spec == stored["spec"]
    edit()
    edited = {**spec, "selectors": OWN_SELECTORS}
    assert run("upgrade", "new", chart) == (uid, edited)
    assert run("rollback", "new") == (uid, edited)

    kubectl("delete", "deviceclass", "bluetooth-input")
    uid, spec = run("install", "old", earlier)
    assert run("upgrade", "old", chart) == (uid, spec)
    assert run("rollback", "old") == (uid, spec)
    assert run("upgrade", "old", chart) == (uid, spec)
    edit()
    assert run("upgrade", "old", chart) == (uid, edited)
    # Helm 3 has to keep the class in such a release, and so restores the earlier selectors.
    assert run("rollback", "old") == (uid, edited if program == "helm" else spec)


@pytest.mark.ci
def test_no_step_in_the_life_of_a_release_deletes_a_key(empty_cluster):
    kubectl = empty_cluster.kubectl
    where = (f"--kubeconfig={empty_cluster.kubeconfig}", f"--namespace={NAMESPACE}")
    install = ("upgrade", "--install", "--force-conflicts", "bluetooth", CHART, *where)

    def kept():
        found = kubectl(
            "get", "peripheral/a0-ab-51-33-b7-12", "secret/bond", "-n", NAMESPACE, "-ojson"
        )
        return [
            (item["metadata"]["uid"], item["metadata"].get("deletionTimestamp"))
            for item in json.loads(found)["items"]
        ]

    create_namespace(kubectl)
    kubectl(*APPLY, "-f", str(CRDS), "-f", str(INSTALL))
    kubectl("wait", "--for=condition=Established", "crd/peripherals.bluetooth.liken.sh")
    kubectl("create", "secret", "generic", "bond", "-n", NAMESPACE)
    pad = {"apiVersion": "bluetooth.liken.sh/v1alpha1", "kind": "Peripheral", "spec": {}}
    kubectl(
        "create", "-f", "-", stdin=json.dumps({**pad, "metadata": {"name": "a0-ab-51-33-b7-12"}})
    )
    before = kept()
    # The API server refuses a resource that it does not know.
    invalid = {"resources": {"relay": {"requests": {"unknown": "1"}}}}
    steps = [
        ((*install, "--take-ownership"), {}, True),
        (install, {"prepareNode": True, "images": {"tag": "next"}}, True),
        (("rollback", "bluetooth", *where), None, True),
        ((*install, "--rollback-on-failure", "--cleanup-on-fail"), invalid, False),
        (("uninstall", "bluetooth", *where), None, True),
        ((*install, "--rollback-on-failure"), invalid, False),
        (install, {}, True),
        (install, {"crds": False}, True),
        (("uninstall", "bluetooth", *where), None, True),
    ]
    for arguments, values, succeeds in steps:
        done = helm(*arguments, values=values, check=succeeds)
        assert succeeds or "must be a standard resource" in done.stderr
        assert kept() == before, arguments
    assert kubectl("get", "daemonsets", "-n", NAMESPACE, "-oname") == ""


@pytest.mark.ci
@pytest.mark.parametrize("program", ["helm", "helm 3"])
def test_an_update_keeps_the_values_the_key_file_and_the_logins(empty_cluster, program):
    kubectl = empty_cluster.kubectl
    _, *typed = block("docs/start/other-tools.md", "With Helm").splitlines()[-1].split()
    typed = [CHART if word.startswith("charts/") else word for word in typed]

    def upgrade(*options, check=True):
        place = f"--kubeconfig={empty_cluster.kubeconfig}"
        return helm(*typed, place, *options, check=check, program=program)

    def has_logins():
        phase = kubectl("get", "namespace/bluetooth-web", "-ojsonpath={.status.phase}")
        return phase == "Active" and kubectl("get", "secret/login", "-n", "bluetooth-web")

    kubectl("create", "namespace", NAMESPACE)
    upgrade("--set=encryptedKeys=true,web.enabled=true")
    kubectl("create", "secret", "generic", "login", "-n", "bluetooth-web")
    kubectl("create", "secret", "generic", "bond", "-n", NAMESPACE)
    kubectl("label", "secret/bond", "-n", NAMESPACE, "bluetooth.liken.sh/key=k")
    upgrade("--set=images.tag=next")
    pod = kubectl("get", "daemonset/bluetooth-operator", "-n", NAMESPACE, "-oyaml")
    assert ("BOND_KEYS" in pod, "bluetooth-operator:next" in pod) == (True, True)

    refusal = upgrade("--set=encryptedKeys=false", check=False).stderr
    assert "Secret bond is encrypted" in refusal
    assert "--set encryptedKeys=true" in refusal
    kubectl("label", "secret/bond", "-n", NAMESPACE, "bluetooth.liken.sh/key-")
    upgrade("--set=encryptedKeys=false")

    kubectl("annotate", "namespace/bluetooth-web", "helm.sh/resource-policy-")
    for is_on in ("false", "false", "true", "false", "true"):
        upgrade(f"--set=web.enabled={is_on}")
        assert has_logins()
        assert bool(kubectl("get", "deployments", "-n", "bluetooth-web", "-oname")) is (
            is_on == "true"
        )
