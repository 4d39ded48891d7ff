"""Samples of what `kubectl bluetooth use` stores: in a workload, its template and the page's Role.

The real command runs against objects in memory. Each sample is the list of objects that the
namespace contains afterwards. Add cases for new options, and never change one: the tests expect
`--undo` to turn the sample of every release back into the workload of its case.
"""

from __future__ import annotations

import json
from collections.abc import Iterable
from pathlib import Path
from typing import Any, NamedTuple
from unittest import mock

from kubectl_bluetooth.cluster import rollout
from kubectl_bluetooth.cluster.kubectl import Kubectl, Object
from kubectl_bluetooth.commands.use.command import Options, use
from kubectl_bluetooth.model.claims.selection import Selection

from ..values import CLAIM, api_objects
from .files import write_json

NAMESPACE = CLAIM.namespace
# The label of a template cannot contain a name of this length, so it ends with a hash.
_LONG_NAME = "arcade-in-the-living-room-with-the-big-screen-and-sofa"


class Case(NamedTuple):
    """A workload before `use`, and the options that the command gets."""

    workload: Object
    options: Options


def _workload(kind: str, name: str, spec: Object, **metadata: object) -> Object:
    containers = [{"name": container, "image": container} for container in ("proxy", "program")]
    labels = {"app": name}
    pod = {"metadata": {"labels": labels}, "spec": {"containers": containers}}
    return {
        "apiVersion": "apps/v1",
        "kind": kind,
        "metadata": {"name": name, "namespace": NAMESPACE, "generation": 1, **metadata},
        "spec": {"replicas": 1, "selector": {"matchLabels": labels}, "template": pod, **spec},
    }


def _with_mounts(workload: Object) -> Object:
    """Return a workload whose program mounts the node's input devices, between two other mounts."""
    paths = {
        "games": "/srv/games",
        "input": "/dev/input",
        "udev": "/run/udev",
        "saves": "/srv/saves",
    }
    spec = workload["spec"]["template"]["spec"]
    spec["volumes"] = [{"name": name, "hostPath": {"path": path}} for name, path in paths.items()]
    mounts = [{"name": name, "mountPath": path} for name, path in paths.items()]
    spec["containers"][1]["volumeMounts"] = mounts
    return workload


def _privileged(workload: Object) -> Object:
    """Return a workload whose program is privileged, and has a variable of its own."""
    container = workload["spec"]["template"]["spec"]["containers"][1]
    container |= {"securityContext": {"privileged": True}, "env": [{"name": "HOME", "value": "/"}]}
    return workload


_ROLLING = {
    "strategy": {"type": "RollingUpdate", "rollingUpdate": {"maxSurge": 2, "maxUnavailable": "10%"}}
}
_OF_HELM = {"meta.helm.sh/release-name": "kodi"}
CASES = {
    "use-deployment": Case(
        _workload("Deployment", "retroarch", _ROLLING),
        Options(
            "deployment/retroarch",
            Selection(("Sofa Pad",), players=2),
            container="program",
            force=True,
        ),
    ),
    # A workload of Helm gets annotations instead of a claim.
    "use-helm": Case(
        _workload("Deployment", "kodi", _ROLLING, annotations=_OF_HELM),
        Options("deployment/kodi", Selection(preset="kiosk"), container="program", force=True),
    ),
    "use-statefulset": Case(
        _workload("StatefulSet", _LONG_NAME, {"updateStrategy": {"type": "RollingUpdate"}}),
        Options(
            f"statefulset/{_LONG_NAME}", Selection(wake_press=False), container="proxy", force=True
        ),
    ),
    "use-mounts": Case(
        _with_mounts(_workload("Deployment", "program", _ROLLING)),
        Options("deployment/program", Selection(players=2), force=True, remove_mounts=True),
    ),
    "use-hidraw": Case(
        _workload("Deployment", "emulator", _ROLLING),
        Options(
            "deployment/emulator",
            Selection(players=2, hidraw=True),
            container="program",
            force=True,
        ),
    ),
    "use-privileged": Case(
        _privileged(_workload("Deployment", "program", _ROLLING)),
        Options("deployment/program", Selection(players=2), force=True),
    ),
    "use-screen": Case(
        _workload("Deployment", "program", _ROLLING),
        Options("deployment/program", Selection(players=2), screen="tv", force=True),
    ),
}


def write(folder: Path) -> None:
    """Write the samples to a folder."""
    for name, case in CASES.items():
        write_json(folder, name, run_use([case.workload], case.options))


def run_use(objects: Iterable[Object], options: Options, terminal: Any = None) -> list[Object]:
    """Run `kubectl bluetooth use` in a namespace with these objects, and return them afterwards."""
    kubectl = _MemoryKubectl(objects)
    with mock.patch.object(rollout, "follow", return_value=True):
        use(kubectl, terminal or mock.Mock(), options)
    return kubectl.objects


def _cluster_objects() -> list[Object]:
    """Return the fixed objects that `use` reads: a gamepad, a DeviceClass and admission policies.

    The policies belong to the web page and to the component claim-by-annotation.
    """

    def admission(kind: str, name: str, **spec: object) -> Object:
        metadata = {"name": f"{name}.bluetooth.liken.sh", "uid": f"uid-of-{kind}"}
        version = "admissionregistration.k8s.io/v1"
        return {"apiVersion": version, "kind": kind, "metadata": metadata, "spec": spec}

    allowed = [{"name": "allowed", "expression": "['restart', 'play']"}]
    return [
        {**api_objects()["Peripheral"], "status": {"inputs": ["joystick"]}},
        {"kind": "DeviceClass", "metadata": {"name": "bluetooth-input"}, "spec": {}},
        admission("ValidatingAdmissionPolicy", "web-restarts", variables=allowed),
        admission("ValidatingAdmissionPolicyBinding", "web-restarts", validationActions=["Deny"]),
        admission("ValidatingAdmissionPolicy", "web-plays", variables=allowed),
        admission("ValidatingAdmissionPolicyBinding", "web-plays", validationActions=["Deny"]),
        admission("MutatingAdmissionPolicyBinding", "claim"),
    ]


class _MemoryKubectl(Kubectl):
    """A kubectl that reads and changes `objects`, the content of one namespace."""

    def __init__(self, objects: Iterable[Object]) -> None:
        super().__init__()
        self.objects = list(objects)

    def without_namespace(self) -> Kubectl:
        return self

    def with_namespace(self, name: str) -> Kubectl:
        return self

    def run(self, *arguments: str, stdin: str = "") -> str:
        named = (word for word in arguments if not word.startswith("--"))
        verb, *words = (part for word in named for part in word.split("/"))
        flags = dict(word.split("=", 1) for word in arguments if "=" in word)
        match verb, words:
            case "get", [] if "--raw" in flags:
                plural = flags["--raw"].partition("?")[0].rpartition("/")[2]
                return json.dumps({"items": self._find(plural, "")})
            case "get", [resources]:
                name = flags.get("--field-selector", "").partition("metadata.name=")[2]
                return json.dumps({"items": self._find(resources, name)})
            case "get", [resources, name]:
                found = self._find(resources, name)
                return json.dumps({"items": found} if "," in resources else found[0])
            case "create", []:
                self.objects.append(json.loads(stdin))
            case "apply", []:
                self.objects += json.loads(stdin)["items"]
            case "patch", [resources, name]:
                index = self.objects.index(self._find(resources, name)[0])
                self.objects[index] = _patched(self.objects[index], json.loads(flags["--patch"]))
            case "delete", [resources, name]:
                for item in self._find(resources, name):
                    self.objects.remove(item)
            case "auth", ["can-i", *_]:
                pass
            case _:
                raise NotImplementedError(f"The samples do not support kubectl {arguments}.")
        return stdin

    def _find(self, resources: str, name: str) -> list[Object]:
        plurals = [resource.partition(".")[0] for resource in resources.split(",")]
        return [
            item
            for item in (*self.objects, *_cluster_objects())
            if _plural(item["kind"]) in plurals and name in ("", item["metadata"]["name"])
        ]


def _plural(kind: str) -> str:
    word = kind.lower()
    if word.endswith("y"):
        return f"{word[:-1]}ies"
    return f"{word}es" if word.endswith("s") else f"{word}s"


# A list that a patch merges -> the member that identifies its entries.
_MERGE_KEYS = dict.fromkeys(("containers", "env", "resourceClaims", "volumes"), "name")
_MERGE_KEYS["volumeMounts"] = "mountPath"


def _patched(item: Object, patch: Object) -> Object:
    """Apply a strategic merge patch, and drop the members that become empty."""
    result = dict(item)
    for key, change in patch.items():
        value: Any = change
        if isinstance(change, dict):
            value = _patched(item.get(key, {}), change)
        elif key in _MERGE_KEYS and {"$patch": "replace"} in change:
            value = [entry for entry in change if "$patch" not in entry]
        elif name := _MERGE_KEYS.get(key):
            entries = {entry[name]: entry for entry in item.get(key, ())}
            for entry in change:
                entries[entry[name]] = _patched(entries.get(entry[name], {}), entry)
            value = [entry for entry in entries.values() if entry.get("$patch") != "delete"]
        result[key] = value
        if value in (None, {}, []):
            del result[key]
    return result
