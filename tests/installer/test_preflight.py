"""`./install` lets the API server judge the settings before it builds or saves anything."""

import pytest

from harness.cluster.namespace import create_namespace
from harness.scenario.installer import NAME, InstallerNode

pytestmark = [pytest.mark.api, pytest.mark.timeout(900)]

SYSTEM, WEB = "--namespace=bluetooth-system", "--namespace=bluetooth-web"


def saved(node: InstallerNode) -> dict[str, str]:
    named = "--field-selector=metadata.name=bluetooth-installer"
    found = node.kubectl.get("configmaps", SYSTEM, named)["items"]
    return found[0]["data"] if found else {}


def services(node: InstallerNode) -> list[str]:
    return node.kubectl("get", "services", "--namespace=default", "-o", "name").split()


REFUSED = {
    "web.port=8080": "range of valid ports is 30000-32767",
    "web.port=30999": "already allocated",
    "web.ingress.host=192.0.2.7": "must be a DNS name, not an IP address",
}


@pytest.mark.parametrize(("setting", "reason"), REFUSED.items(), ids=REFUSED)
def test_a_value_that_the_server_refuses_is_neither_built_nor_saved(node, setting, reason):
    node.kubectl("create", "service", "nodeport", "game", "--tcp=80", "--node-port=30999")
    try:
        error = node.fail(f"./install --with web --set {setting}")
    finally:
        node.kubectl("delete", "service", "game")
    assert reason in error
    assert f"sudo ./install --set {setting.partition('=')[0]}=\n" in error
    assert (node.calls("docker"), node.is_prepared(), saved(node)) == ([], False, {})
    assert services(node) == ["service/kubernetes"]


def test_an_update_keeps_the_port_of_the_page_and_saves_no_refused_value(node):
    node.succeed("./install --with web --set web.port=30443")
    assert services(node) == ["service/kubernetes"]
    node.succeed("./install")  # the page's own port does not count as taken
    assert "DNS name" in node.fail("./install --set web.ingress.host=192.0.2.7")
    assert saved(node).keys() & {"web.port", "web.ingress.host"} == {"web.port"}


def test_a_refused_port_that_is_already_saved_can_be_cleared_as_the_message_says(node):
    create_namespace(node.kubectl)
    choices = [f"--from-literal={line}" for line in ("web=on", "web.expose=https", "web.port=8080")]
    node.kubectl("create", "configmap", "bluetooth-installer", SYSTEM, *choices)
    node.succeed(node.fail("./install").rpartition("sudo ")[2])
    assert saved(node).keys() & {"web", "web.port"} == {"web"}


def test_the_choices_are_saved_before_the_manifests_are_applied(node):
    node.write("etc/bluetooth.liken.sh/keys")
    script = (node.folder / "bin/kubectl").read_text()
    interrupt = 'case "$*" in *dry-run*) ;; apply*/install.yaml) kill $PPID; exit 1 ;; esac'
    node.write("bin/kubectl", script.replace("\n", f"\n{interrupt}\n", 1))
    assert node.run("./install --with encrypted-keys").returncode == 130
    assert (saved(node)["encrypted-keys"], node.running()) == ("on", set())


def test_the_page_tolerates_the_taints_with_which_its_node_evicts_pods(node):
    node.kubectl("taint", "node", NAME, "kiosk=true:NoExecute", "node.kubernetes.io/a:NoExecute")
    said = node.succeed(
        "./install --with web --set web.port=0 --set web.url=https://küche.home/pads --set web.expose=http"
    )
    assert "The path in web.url is ignored" in said
    assert "every pod of this cluster" not in said
    pod = node.kubectl.get("deployment", "bluetooth-web", WEB)["spec"]["template"]["spec"]
    assert pod["tolerations"][-1] == {"key": "kiosk", "operator": "Exists"}
