"""The manifests of deploy/ are consistent with each other and with the code. Needs no cluster."""

from __future__ import annotations

import re
from collections.abc import Iterator
from pathlib import Path

import bluetooth_operator
import draplugin._cli
import pytest
from bluetooth_operator import names
from bluetooth_operator.claims import parameters
from draplugin.parameters import combine
from inputid import AXES, CLASSES

from tools import manifests
from tools.manifests import (
    CRDS,
    DEPLOY,
    INSTALL,
    INSTALL_LIKEN,
    SAMPLES,
    Manifest,
)
from tools.render_manifests import CHART, COPIES

VARIANTS = pytest.mark.parametrize("variant", [INSTALL, INSTALL_LIKEN], ids=lambda path: path.stem)


@pytest.mark.parametrize("path", manifests.files(DEPLOY), ids=lambda p: str(p.relative_to(DEPLOY)))
def test_every_file_has_kubernetes_objects(path: Path) -> None:
    objects = manifests.documents(path)
    assert objects
    assert all("apiVersion" in obj and "kind" in obj for obj in objects)


@pytest.mark.parametrize(
    "folder",
    [path.parent for path in DEPLOY.rglob("kustomization.yaml")],
    ids=lambda path: str(path.relative_to(DEPLOY)),
)
def test_a_kustomization_uses_every_file_of_its_folder(folder: Path) -> None:
    used = manifests.files_used_by(folder / "kustomization.yaml")
    assert set(manifests.files(folder)) <= used
    assert all(path.is_file() for path in used)


def test_the_readme_of_every_sample_has_the_command() -> None:
    folders = [path for path in SAMPLES.iterdir() if path.is_dir()]
    assert folders
    for folder in folders:
        assert f"deploy/samples/{folder.name}\n" in (folder / "README.md").read_text()
        assert list(folder.glob("*.yaml"))


def _properties(schema: Manifest, path: str) -> Iterator[tuple[str, Manifest]]:
    for name, child in schema.get("properties", {}).items():
        yield f"{path}.{name}", child
        yield from _properties(child, f"{path}.{name}")
    if "items" in schema:
        yield from _properties(schema["items"], f"{path}[]")


def _crds() -> list[Manifest]:
    return [obj for obj in manifests.objects(CRDS) if obj["kind"] == "CustomResourceDefinition"]


def _schemas() -> Iterator[tuple[str, Manifest]]:
    for crd in _crds():
        (version,) = crd["spec"]["versions"]
        yield crd["spec"]["names"]["kind"], version["schema"]["openAPIV3Schema"]


@pytest.mark.parametrize(("kind", "schema"), list(_schemas()), ids=[kind for kind, _ in _schemas()])
def test_every_field_has_a_description(kind: str, schema: Manifest) -> None:
    missing = [
        path
        for path, child in _properties(schema, kind)
        if not child.get("description") and not path.endswith(".metadata")
    ]
    assert missing == []
    assert schema["description"]


@pytest.mark.parametrize(("kind", "schema"), list(_schemas()), ids=[kind for kind, _ in _schemas()])
def test_every_string_and_every_list_has_a_limit(kind: str, schema: Manifest) -> None:
    bounds = {"string": {"maxLength", "enum", "format", "pattern"}, "array": {"maxItems"}}
    top = (
        f"{kind}.apiVersion",
        f"{kind}.kind",
        "Peripheral.status.battery",
    )  # the last has no type
    unbounded = [
        path
        for path, child in _properties(schema, kind)
        if path not in top and not bounds.get(child["type"], {"type"}) & set(child)
    ]
    assert unbounded == []


@pytest.mark.parametrize(("kind", "schema"), list(_schemas()), ids=[kind for kind, _ in _schemas()])
def test_every_status_has_conditions_and_the_observed_generation(
    kind: str, schema: Manifest
) -> None:
    status = schema["properties"]["status"]["properties"]
    conditions = status["conditions"]
    assert conditions["x-kubernetes-list-type"] == "map"
    assert conditions["x-kubernetes-list-map-keys"] == ["type"]
    assert "observedGeneration" in status
    assert "observedGeneration" in conditions["items"]["properties"]


def test_the_kinds_have_different_short_names_and_one_category() -> None:
    crds = _crds()
    short_names = [name for crd in crds for name in crd["spec"]["names"]["shortNames"]]
    assert len(short_names) == len(set(short_names)) == 3
    assert all(crd["spec"]["names"]["categories"] == ["bluetooth"] for crd in crds)


def test_conditions_have_the_same_schema_in_all_kinds() -> None:
    first, *others = [s["properties"]["status"]["properties"]["conditions"] for _, s in _schemas()]
    assert all(conditions["items"] == first["items"] for conditions in others)


def _policy() -> Manifest:
    return manifests.find(INSTALL, "ValidatingAdmissionPolicy", "parameters.bluetooth.liken.sh")


def test_the_policy_accepts_the_input_classes_of_inputid() -> None:
    assert manifests.string_list(_policy(), "classes") == sorted(CLASSES)


def test_the_policy_accepts_the_axes_of_inputid() -> None:
    # The policy refuses ABS_MT_SLOT with its own message.
    expected = [axis for axis in AXES if axis != "ABS_MT_SLOT"]
    assert manifests.string_list(_policy(), "axisNames") == expected


def test_the_crd_lists_the_input_classes_of_inputid() -> None:
    classes = ", ".join(sorted(CLASSES))
    schema = dict(_schemas())["Peripheral"]
    inputs = schema["properties"]["status"]["properties"]["inputs"]
    assert classes in inputs["description"]


def test_the_policy_has_the_driver_name_version_and_kind_of_the_operator() -> None:
    text = (DEPLOY / "base" / "policy.yaml").read_text()
    assert f"c.opaque.driver == '{names.DRIVER}'" in text
    assert f"s.spec.driver == '{names.DRIVER}'" in text
    assert f"'{names.API_VERSION}'" in text
    assert f"p.kind == '{parameters.KIND}'" in text


def test_the_operator_accepts_the_parameters_of_all_samples() -> None:
    configs = [config for sample in manifests.objects(SAMPLES) for config in _configs(sample)]
    assert configs
    for config in configs:
        combine(parameters.Parameters, [config["opaque"]["parameters"]])


def test_lint_has_neither_errors_nor_warnings_for_the_manifests(
    capsys: pytest.CaptureFixture[str],
) -> None:
    status = draplugin._cli.main(["lint", "--strict", str(DEPLOY)])
    output = capsys.readouterr().out
    assert status == 0, output
    assert "DeviceClass gamepad: accepted" in output


def _configs(obj: Manifest) -> list[Manifest]:
    spec = obj.get("spec", {})
    if obj["kind"] == "ResourceClaimTemplate":
        spec = spec["spec"]
    configs: list[Manifest] = spec.get("devices", spec).get("config", [])
    return configs


def _containers(variant: Path, daemonset: str = "bluetooth-operator") -> dict[str, Manifest]:
    return manifests.containers(manifests.pod(variant, daemonset))


@VARIANTS
def test_the_operator_starts_before_the_media_bus_and_ends_before_bluetoothd(variant: Path) -> None:
    """The order of the containers, which a patch can change by accident."""
    assert list(_containers(variant)) == ["bluetoothd", "operator", "media-bus"]
    (sidecar,) = manifests.pod(variant, "bluetooth-operator")["initContainers"]
    assert (sidecar["name"], sidecar["restartPolicy"]) == ("bluetoothd", "Always")


@VARIANTS
def test_only_containers_that_call_the_api_server_have_a_token(variant: Path) -> None:
    with_token = [
        container
        for daemonset in ("bluetooth-operator", "uinputrelay")
        for container, content in _containers(variant, daemonset).items()
        if any(mount["name"] == "token" for mount in content["volumeMounts"])
    ]
    assert with_token == ["operator"]
    for daemonset in ("bluetooth-operator", "uinputrelay"):
        assert manifests.pod(variant, daemonset)["automountServiceAccountToken"] is False


BLUETOOTHD = ["NET_ADMIN", "NET_BIND_SERVICE", "SETUID", "SETGID"]


@pytest.mark.parametrize(
    ("variant", "daemonset", "container", "capabilities"),
    [
        (INSTALL, "bluetooth-operator", "bluetoothd", "privileged"),
        (INSTALL, "bluetooth-operator", "media-bus", []),
        (INSTALL, "bluetooth-operator", "operator", []),
        (INSTALL, "uinputrelay", "relay", "privileged"),
        (INSTALL_LIKEN, "bluetooth-operator", "bluetoothd", BLUETOOTHD),
        (INSTALL_LIKEN, "bluetooth-operator", "media-bus", []),
        (INSTALL_LIKEN, "bluetooth-operator", "operator", []),
        (INSTALL_LIKEN, "uinputrelay", "relay", "privileged"),
    ],
)
def test_a_container_has_only_the_privileges_that_it_needs(
    variant: Path, daemonset: str, container: str, capabilities: list[str] | str
) -> None:
    context = _containers(variant, daemonset)[container]["securityContext"]
    expected: Manifest = {"runAsUser": 0, "runAsGroup": 0, "readOnlyRootFilesystem": True}
    if capabilities == "privileged":
        expected |= {"privileged": True}
    else:
        added = {"add": capabilities} if capabilities else {}
        expected |= {
            "privileged": False,
            "allowPrivilegeEscalation": False,
            "capabilities": {"drop": ["ALL"]} | added,
            "seccompProfile": {"type": "RuntimeDefault"},
        }
    assert context == expected


def _volume(name: str) -> Manifest:
    volumes = manifests.pod(INSTALL, "bluetooth-operator")["volumes"]
    (volume,) = [volume for volume in volumes if volume["name"] == name]
    assert isinstance(volume, dict)
    return volume


def test_bluetooth_keys_are_not_written_to_a_disk_of_the_node() -> None:
    assert _volume("bonds")["emptyDir"]["medium"] == "Memory"


def test_the_containers_have_the_commands_of_the_packages() -> None:
    operator, relay = _containers(INSTALL), _containers(INSTALL, "uinputrelay")
    start = ["wait-for", "/var/lib/bluetooth/restored", "start-bluetoothd"]
    assert operator["bluetoothd"]["command"] == ["drop-privileges", *start]
    assert _containers(INSTALL_LIKEN)["bluetoothd"]["command"] == start
    assert operator["operator"]["command"] == ["bluetooth-operator", "run", "--restore"]
    socket = "/run/bluetooth.liken.sh/relay.sock"
    prefix = ["--phys-prefix", "bluetooth.liken.sh"]
    handoff = ["--handoff", "/run/uinputrelay/handoff.sock"]
    rule = ["--udev-rule", "/run/udev/rules.d/72-bluetooth.liken.sh.rules"]
    command = ["uinputrelay", "serve", "--socket", socket, *handoff, *prefix, *rule]
    command += ["--openable-nodes", names.OPENABLE_NODES, "--linger", "25"]
    command += ["--in-use-file", "/run/bluetooth.liken.sh/in-use", "--in-use-advice"]
    *options, advice = relay["relay"]["command"]
    assert options == command
    assert "kubectl bluetooth doctor" in advice


@pytest.mark.parametrize("variant", [INSTALL, INSTALL_LIKEN])
def test_the_kubelet_lets_the_relay_wait_for_a_game_unless_it_hangs(variant) -> None:
    pod = manifests.pod(variant, "uinputrelay")
    (relay,) = pod["containers"]
    assert pod["terminationGracePeriodSeconds"] == 365 * 24 * 3600
    assert relay["livenessProbe"]["terminationGracePeriodSeconds"] == 30
    # A kubelet that starts kills a pod whose nodeSelector no longer matches.
    assert pod["nodeSelector"] == {"kubernetes.io/os": "linux"}


def test_the_in_use_file_has_the_same_path_on_the_node() -> None:
    pod = manifests.pod(INSTALL, "uinputrelay")
    (relay,) = pod["containers"]
    folder = relay["command"][relay["command"].index("--in-use-file") + 1].rpartition("/")[0]
    (name,) = (mount["name"] for mount in relay["volumeMounts"] if mount["mountPath"] == folder)
    assert [it["hostPath"]["path"] for it in pod["volumes"] if it["name"] == name] == [folder]


def _mounts(container: str) -> dict[str, str]:
    content = _containers(INSTALL)[container]
    return {mount["name"]: mount["mountPath"] for mount in content["volumeMounts"]}


def test_only_the_media_bus_reaches_the_path_that_claims_on_it_mount() -> None:
    """bluetoothd's own bus, which allows everything, does not leave the pod."""
    assert _volume("media-bus")["hostPath"]["path"] == names.BUS_DIRECTORY
    assert "emptyDir" in _volume("bus")
    assert _mounts("media-bus") == {"bus": "/run/dbus", "media-bus": names.BUS_DIRECTORY}
    for container in ("bluetoothd", "operator"):
        assert _mounts(container)["bus"] == "/run/dbus"
        assert "media-bus" not in _mounts(container)


def test_a_new_relay_starts_before_the_old_one_ends() -> None:
    strategy = manifests.find(INSTALL, "DaemonSet", "uinputrelay")["spec"]["updateStrategy"]
    assert strategy["rollingUpdate"] == {"maxSurge": 1, "maxUnavailable": 0}


def test_only_relays_reach_the_socket_that_gives_access_to_all_input() -> None:
    folders = {
        daemon_set: [
            volume["hostPath"]["path"]
            for volume in manifests.pod(INSTALL, daemon_set)["volumes"]
            if "hostPath" in volume
        ]
        for daemon_set in ("uinputrelay", "bluetooth-operator")
    }
    assert "/run/uinputrelay" in folders["uinputrelay"]
    assert not any("/run/uinputrelay".startswith(f) for f in folders["bluetooth-operator"])


def test_with_liken_the_relay_runs_where_the_operator_runs() -> None:
    affinity = manifests.pod(INSTALL_LIKEN, "uinputrelay")["affinity"]["podAffinity"]
    # The rule does not end a relay whose operator's pod is being replaced.
    (term,) = affinity["requiredDuringSchedulingIgnoredDuringExecution"]
    operator = manifests.find(INSTALL_LIKEN, "DaemonSet", "bluetooth-operator")
    assert term["topologyKey"] == "kubernetes.io/hostname"
    labels = operator["spec"]["template"]["metadata"]["labels"]
    assert term["labelSelector"]["matchLabels"].items() <= labels.items()


def test_the_old_operator_pod_ends_before_the_new_one_claims_the_radio() -> None:
    strategy = manifests.find(INSTALL, "DaemonSet", "bluetooth-operator")["spec"]["updateStrategy"]
    assert strategy["rollingUpdate"]["maxSurge"] == 0


def test_all_images_have_the_version_of_the_operator() -> None:
    (content,) = manifests.documents(DEPLOY / "components" / "images" / "kustomization.yaml")
    assert {image["newTag"] for image in content["images"]} == {bluetooth_operator.__version__}


@pytest.mark.parametrize("name", ["own-slices", "bond-secrets"])
def test_the_policy_applies_to_the_account_of_the_operator_in_any_namespace(name: str) -> None:
    operator = manifests.find(INSTALL, "DaemonSet", "bluetooth-operator")
    account = operator["spec"]["template"]["spec"]["serviceAccountName"]
    policy = manifests.find(INSTALL, "ValidatingAdmissionPolicy", f"{name}.bluetooth.liken.sh")
    (condition,) = policy["spec"]["matchConditions"]
    pattern = f"^system:serviceaccount:[^:]+:{account}$"
    # test_access.py and test_migrate.py try the second half, which exempts the Go operator.
    name_test, _ = condition["expression"].split(" && ")
    assert name_test == f"request.userInfo.username.matches('{pattern}')"


def test_selectors_of_samples_have_addresses_in_upper_case_with_colons() -> None:
    text = "\n".join(path.read_text() for path in manifests.files(SAMPLES))
    assert re.findall(r'address == "((?:[0-9A-F]{2}:){5}[0-9A-F]{2})"', text)
    assert not re.findall(r'address == "[^"]*[a-f-][^"]*"', text)


def test_the_install_page_names_every_component() -> None:
    install_page = (DEPLOY.parent / "docs/start/install.md").read_text()
    folders = [path for path in (DEPLOY / "components").iterdir() if path.is_dir()]
    assert folders
    for folder in folders:
        assert f"](../../deploy/components/{folder.name}" in install_page


@VARIANTS
def test_deleting_the_installation_keeps_the_peripherals(variant: Path) -> None:
    kind = "CustomResourceDefinition"
    policies = {"ValidatingAdmissionPolicy", "ValidatingAdmissionPolicyBinding"}
    assert {obj["kind"] for obj in manifests.objects(CRDS)} == {kind, *policies}
    assert kind not in {obj["kind"] for obj in manifests.objects(variant)}


def test_no_shipped_file_contains_the_namespace_of_the_keys() -> None:
    shipped = (*manifests.objects(DEPLOY), *manifests.objects(CHART / "files"))
    names = {obj["metadata"]["name"] for obj in shipped if obj.get("kind") == "Namespace"}
    assert names == {"bluetooth-web"}


def test_gitops_tools_do_not_delete_the_kinds() -> None:
    for obj in manifests.objects(CRDS):
        assert obj["metadata"]["annotations"] == {
            "argocd.argoproj.io/sync-options": "Prune=false,Delete=false",
            "kustomize.toolkit.fluxcd.io/prune": "disabled",
        }


def test_the_files_of_the_chart_are_copies_of_the_manifests() -> None:
    copies = {path.name: path.read_text() for path in (CHART / "files").iterdir()}
    sources = {name: (DEPLOY / source).read_text() for name, source in COPIES.items()}
    assert copies == sources, "run ./dev nox -s manifests"
