"""`./install --with`, `--without` and `--set`."""

import json
import re

import pytest

from harness.cluster.namespace import create_namespace
from harness.pages import steps
from harness.scenario.installer import ROOT

pytestmark = [pytest.mark.api, pytest.mark.timeout(900)]

SYSTEM, WEB = "--namespace=bluetooth-system", "--namespace=bluetooth-web"
KEYS = "etc/bluetooth.liken.sh/keys"


def operator(node, namespace=SYSTEM):
    return json.dumps(node.kubectl.get("daemonset", "bluetooth-operator", namespace))


def page(node):
    return node.kubectl.get("configmap", "bluetooth-web", WEB)["data"]


def page_pod(node):
    return node.kubectl.get("deployment", "bluetooth-web", WEB)["spec"]["template"]


def applied(node):
    """Objects of any kind, so that a kind which the script does not delete is noticed."""
    kinds = set(node.kubectl("api-resources", "--verbs=list,delete", "-o", "name").split())
    kinds -= {"namespaces", "endpoints", "endpointslices.discovery.k8s.io"}
    selection = ("-A", "-l", "bluetooth.liken.sh/applied", "-o", "name")
    # The script deletes no Secret. This one stays with the logins, so that no phone warns again.
    kept = {"secret/bluetooth-web-certificate"}
    return set(node.kubectl("get", ",".join(kinds), *selection).split()) - kept


def prometheus_crd(kind):
    plural = f"{kind.lower()}s"
    schema = {"openAPIV3Schema": {"type": "object", "x-kubernetes-preserve-unknown-fields": True}}
    return {
        "apiVersion": "apiextensions.k8s.io/v1",
        "kind": "CustomResourceDefinition",
        "metadata": {"name": f"{plural}.monitoring.coreos.com"},
        "spec": {
            "group": "monitoring.coreos.com",
            "names": {"kind": kind, "plural": plural},
            "scope": "Namespaced",
            "versions": [{"name": "v1", "served": True, "storage": True, "schema": schema}],
        },
    }


def test_the_settings_of_the_page_last_over_an_update_and_an_undo(node):
    (command,) = re.findall(
        r"^    sudo (\./install .*ingress.*)", (ROOT / "docs/how-to/web.md").read_text(), re.M
    )
    node.succeed(command)
    expected = {
        "RADIOS": "*",
        "ALLOW": "",
        "HOUSEHOLD": "default",
        "URL": "https://pads.home.example",
        "EXPOSE": "",
    }
    assert page(node) == expected

    node.change_source("update")
    node.kubectl("patch", "configmap", "bluetooth-web", WEB, "-p", '{"data": {"RADIOS": ""}}')
    expected["RADIOS"] = ""
    node.succeed("./install undo")
    assert applied(node) == set()
    node.succeed("./install")
    assert page(node) == expected
    assert page_pod(node)["spec"]["containers"][0]["image"] in node.running()
    tls = node.kubectl.get("ingress", "bluetooth-web", WEB)["spec"]["tls"]
    assert tls == [{"hosts": ["pads.home.example"], "secretName": "pads-tls"}]


def test_one_command_gives_a_new_page_a_port_and_an_update_opens_none(node):
    def exposure():
        return page(node)["EXPOSE"], node.kubectl.get("service", "bluetooth-web", WEB)["spec"][
            "type"
        ]

    said = node.succeed(
        re.findall(r"^    sudo (\./install .*)", (ROOT / "docs/how-to/web.md").read_text(), re.M)[0]
    )
    assert ("bluetooth invite NAME" in said, "deprecated" in said) == (True, False)
    assert (exposure(), page(node)["RADIOS"]) == (("https", "NodePort"), "*")
    assert "Keeping" not in node.succeed("./install --set web.port=30443")
    assert (
        node.kubectl.get("service", "bluetooth-web", WEB)["spec"]["ports"][0]["nodePort"] == 30443
    )
    assert page_pod(node)["spec"]["containers"][0]["args"] == ["--tls"]
    assert "Phones cannot reach" in node.succeed("./install --set web.expose=")
    for command in ("./install", "./install --with web"):
        node.succeed(command)
        assert exposure() == ("", "ClusterIP")


def test_radios_can_be_given_by_their_addresses(node):
    node.succeed("./install --with web --set web.radios=04:4A:69:66:92:27,044a69669228")
    assert page(node)["RADIOS"] == "04-4a-69-66-92-27,04-4a-69-66-92-28"


def test_a_list_with_spaces_in_the_pages_configmap_keeps_its_words(node):
    node.succeed("./install --with web")
    edit = '{"data": {"ALLOW": " block unpair, restart "}}'
    node.kubectl("patch", "configmap", "bluetooth-web", WEB, "-p", edit)
    node.succeed("./install")
    assert page(node)["ALLOW"] == "block,unpair,restart"


def test_an_ingress_without_a_secret_has_tls_until_the_user_names_a_url(node):
    def served():
        ingress = node.kubectl.get("ingress", "bluetooth-web", WEB)
        return page(node)["URL"], ingress["spec"].get("tls")

    with_tls = ("https://pads.example", [{"hosts": ["pads.example"]}])
    node.succeed("./install --with web --set web.ingress.host=pads.example")
    assert served() == with_tls
    of_release_0_6 = '{"data": {"URL": "http://pads.example"}}'
    node.kubectl("patch", "configmap", "bluetooth-web", WEB, "-p", of_release_0_6)
    node.succeed("./install")
    assert served() == with_tls
    for command in ("./install --set web.url=http://pads.example", "./install"):
        node.succeed(command)
        assert served() == ("http://pads.example", None)


def test_an_edit_of_the_pages_configmap_is_kept_until_an_option_changes_it(node):
    node.succeed("./install --with web --set web.ingress.host=old.example")
    before = page_pod(node)
    edit = '{"data": {"RADIOS": "*", "ALLOW": "block"}}'
    node.kubectl("patch", "configmap", "bluetooth-web", WEB, "-p", edit)
    assert "Keeping web.radios=* from the ConfigMap" in node.succeed(
        "./install --set web.allow=unpair --set web.ingress.host= --set=web.household=kube-public"
    )
    assert page(node) == {
        "RADIOS": "*",
        "ALLOW": "unpair",
        "HOUSEHOLD": "kube-public",
        "URL": "",
        "EXPOSE": "",
    }
    policy = node.kubectl.get("validatingadmissionpolicy", "web.bluetooth.liken.sh")["spec"]
    assert [it["expression"].split("'")[1] for it in policy["variables"][:3]] == [
        "*",
        "unpair",
        "kube-public",
    ]
    assert page_pod(node) != before
    assert node.kubectl.get("ingresses", WEB)["items"] == []
    named = "--field-selector=metadata.name=bluetooth-web-household"
    (binding,) = node.kubectl.get("rolebindings", "-A", named)["items"]
    assert binding["metadata"]["namespace"] == "kube-public"
    for allow, is_bound in (("play", True), ("unpair", False)):
        node.succeed(f"./install --set web.allow={allow}")
        reads = node.kubectl.get("clusterrolebinding", "bluetooth-web-programs")
        assert bool(reads.get("subjects")) is is_bound


def test_every_component_can_be_added_and_leaves_nothing_when_it_is_removed(node):
    node.succeed("./install")
    plain, pod = applied(node), json.loads(operator(node))["spec"]["template"]
    assert "needs the Prometheus Operator" in node.fail("./install --with monitoring")
    node.kubectl.apply(prometheus_crd("PodMonitor"), prometheus_crd("PrometheusRule"))
    node.write(KEYS)
    folders = {folder.name for folder in (ROOT / "deploy/components").iterdir()}
    implied = {"images", "namespace", "microk8s", "claim-by-annotation", "web-programs"}
    names = folders - implied | {"monitoring"}

    node.succeed(f"./install --with {' --with '.join(names)}")
    assert plain < applied(node)
    assert node.running() == node.pinned()
    words = ("BOND_KEYS", "LIKEN_STATUS", "METRICS_ADDRESS", "TRUSTED", "spc_t", "/k0s/", "chroot")
    daemonset = operator(node)
    assert [word for word in words if word not in daemonset] == []
    assert '"bluetooth.liken.sh/installer"' in daemonset

    # An existing installation can carry the other mark.
    marks = ("bluetooth.liken.sh/installer-", "bluetooth.liken.sh/components=web")
    node.kubectl("annotate", "daemonsets", "--all", "--namespace=bluetooth-system", *marks)
    node.succeed(f"./install --without {' --without '.join(names)}")
    assert (applied(node), json.loads(operator(node))["spec"]["template"]) == (plain, pod)
    node.kubectl("get", "namespace", "bluetooth-web")


def test_the_policy_for_the_annotation_is_installed_unless_the_user_has_removed_it(node):
    for options, is_there in (
        ("", True),
        ("--without claim-by-annotation", False),
        ("", False),
        ("--with claim-by-annotation", True),
    ):
        node.succeed(f"./install {options}")
        count = 4 if is_there else 2  # the policy for reservations and its binding always stay
        assert sum(name.startswith("mutatingadmission") for name in applied(node)) == count


@pytest.mark.ci
def test_encrypted_keys_are_not_installed_without_their_component(node):
    node.kubectl.apply(
        {"apiVersion": "v1", "kind": "Namespace", "metadata": {"name": "bluetooth-system"}}
    )
    node.kubectl("create", "secret", "generic", "bond", "--type=bluetooth.liken.sh/bond", SYSTEM)
    node.kubectl("label", "secret", "bond", "bluetooth.liken.sh/key=first", SYSTEM)
    assert "keys are encrypted" in node.fail("./install")
    assert node.running() == set()


def test_the_key_that_decrypts_the_bonds_is_not_taken_away(node):
    node.write(KEYS)
    node.succeed("./install --with encrypted-keys")
    node.kubectl("create", "secret", "generic", "bond", "--type=bluetooth.liken.sh/bond", SYSTEM)
    node.kubectl("label", "secret", "bond", "bluetooth.liken.sh/key=first", SYSTEM)
    assert "keys are encrypted" in node.fail("./install --without encrypted-keys")
    assert "BOND_KEYS" in operator(node)
    assert "cannot be moved" in node.fail("./install undo; ./install --with namespace")
    node.kubectl("delete", "configmap", "bluetooth-installer", SYSTEM)
    assert "keys are encrypted" in node.fail("./install")


def test_a_first_install_can_choose_its_namespace(node):
    node.succeed("./install --with namespace --set namespace.name=pads --with web; ./install")
    assert operator(node, "--namespace=pads")
    assert node.kubectl.get("daemonsets", SYSTEM)["items"] == []
    assert page(node)["HOUSEHOLD"] == "default"
    assert "in the namespace pads" in node.succeed("./install undo")
    assert node.running() == set()


def test_an_installation_with_kustomize_in_another_namespace_is_not_damaged(node):
    overlay = "resources: [deploy/crds, deploy/base]\nnamespace: other"
    node.write("clone/kustomization.yaml", overlay)
    node.succeed("kubectl create namespace other; kubectl apply --server-side -k .")
    assert "--set namespace.name=other" in node.fail("./install --replace")
    node.succeed("./install undo")
    node.kubectl("get", "clusterrolebinding", "bluetooth.liken.sh")


def test_microk8s_gets_its_component_unasked(node):
    (node.folder / "bin/k3s").unlink()
    node.program("microk8s", f'shift; exec {" ".join(node.ctr)} -n k8s.io "$@"')
    node.succeed("./install")
    assert "/var/snap/microk8s" in operator(node)


def test_the_choices_move_to_a_new_server_as_the_manual_says(node):
    blocks = steps("docs/how-to/backup.md", "Move to a new server")
    save, install = (text.replace("sudo ", "") for text in blocks if "settings.yaml" in text)
    node.succeed("./install --with host-bus --with web --set web.radios=all")
    node.succeed(save)
    before = page(node)
    node.succeed("./install undo")
    node.kubectl("delete", "configmap", "bluetooth-installer", SYSTEM)
    node.kubectl("annotate", "crds", "--all", "bluetooth.liken.sh/installer-namespace-")

    # The namespace still exists, and the plugin's restore would need a running operator.
    _create_namespace, *commands, _restore = install.splitlines()
    node.succeed("\n".join(commands))
    assert "host-bus" in operator(node)
    assert page(node) == before


def test_the_choices_of_a_later_release_are_left_alone(node):
    create_namespace(node.kubectl)
    node.kubectl("create", "configmap", "bluetooth-installer", "--from-literal=format=3", SYSTEM)
    assert "a later release" in node.fail("./install")


MISTAKES = {
    "--with wbe": "no component 'wbe'. These exist: k0s",
    "--with 'web selinux'": "must not contain spaces",
    "--with=": "no component ''",
    "node --with web": "belong to the whole cluster",
    "--set web.allow=block": "Add --with web",
    "--with web --set radios=a": "one of these keys",
    "--with web --set web.radios": "needs KEY=VALUE",
    "--with web --set web.radios=04:4A:69:66:92": "An example: --set web.radios=04-4a",
    """--with web --set 'web.url=http://a",B:"'""": "is not valid for web.url",
    "--with web --set web.household=nowhere": "first create the namespace nowhere",
    "--with web --set web.household=bluetooth-web": "only for the page",
    "--with encrypted-keys": "first create /etc/bluetooth.liken.sh/keys",
    "--rebuild --tag mine": "Leave --tag out",
}


@pytest.mark.parametrize(("options", "message"), MISTAKES.items(), ids=MISTAKES)
def test_a_mistake_is_named_before_anything_is_built(node, options, message):
    assert message in node.fail(f"./install {options}")
    assert (node.calls("docker"), node.is_prepared()) == ([], False)
