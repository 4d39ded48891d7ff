"""Read the manifests of deploy/."""

from __future__ import annotations

import ast
from collections.abc import Iterator
from pathlib import Path
from typing import Any

import yaml

DEPLOY = Path(__file__).parents[1] / "deploy"
SAMPLES = DEPLOY / "samples"
# The files that users install, which render_manifests.py generates: the CRDs, and the two
# variants of the product.
CRDS = DEPLOY / "crds.yaml"
INSTALL = DEPLOY / "install.yaml"
INSTALL_LIKEN = DEPLOY / "install-liken.yaml"
UNINSTALL_PAGE = DEPLOY.parent / "docs/how-to/uninstall.md"
KUBECTL_PAGE = DEPLOY.parent / "docs/start/other-tools.md"

Manifest = dict[str, Any]


def files(path: Path) -> list[Path]:
    """Return all YAML files below the folder `path`, sorted, or only `path` if it is a file."""
    return sorted(path.rglob("*.yaml")) if path.is_dir() else [path]


def documents(path: Path) -> list[Manifest]:
    """Return the YAML documents of one file."""
    # PyYAML's loader in C is ten times as fast, and hundreds of tests read the manifests.
    parsed = yaml.load_all(path.read_text(), yaml.CSafeLoader)
    return [document for document in parsed if document is not None]


def objects(path: Path) -> Iterator[Manifest]:
    """Yield all objects in a file or below a folder, without kustomizations."""
    for file in files(path):
        if file.name != "kustomization.yaml":
            yield from documents(file)


def find(path: Path, kind: str, name: str) -> Manifest:
    """Return the only object with this kind and name in a file or below a folder."""
    matches = [
        obj for obj in objects(path) if (obj["kind"], obj["metadata"]["name"]) == (kind, name)
    ]
    if len(matches) != 1:
        raise LookupError(f"{len(matches)} objects {kind} {name} in {path}")
    return matches[0]


def pod(path: Path, daemonset: str) -> Manifest:
    """Return the pod spec of a DaemonSet."""
    spec: Manifest = find(path, "DaemonSet", daemonset)["spec"]["template"]["spec"]
    return spec


def containers(spec: Manifest) -> dict[str, Manifest]:
    """Return all containers of a pod spec by name, in the order in which they start."""
    items = spec.get("initContainers", []) + spec["containers"]
    return {container["name"]: container for container in items}


def files_used_by(kustomization: Path) -> set[Path]:
    """Return all files that a kustomization uses, directly or through other kustomizations."""
    (content,) = documents(kustomization)
    used = {kustomization}
    names = [*content.get("resources", []), *content.get("components", [])]
    names += content.get("configurations", [])
    names += [patch["path"] for patch in content.get("patches", []) if "path" in patch]
    for name in names:
        path = (kustomization.parent / name).resolve()
        used |= files_used_by(path / "kustomization.yaml") if path.is_dir() else {path}
    return used


def string_list(policy: Manifest, variable: str) -> list[str]:
    """Return the value of a variable of an admission policy that is a list of strings."""
    expressions = {item["name"]: item["expression"] for item in policy["spec"]["variables"]}
    # A CEL list of strings in single quotes is also a Python list.
    strings = ast.literal_eval(expressions[variable])
    if not isinstance(strings, list) or not all(isinstance(string, str) for string in strings):
        raise TypeError(f"{variable} is not a list of strings")
    return strings
