"""Generate the manifests that users install with `kubectl apply -f`, from the kustomize folders.

`python -m tools.render_manifests` writes deploy/install.yaml, the other generated manifests, and
the files of the chart.
"""

from __future__ import annotations

import re
import subprocess
from pathlib import Path

DEPLOY = Path(__file__).parents[1] / "deploy"
# Generated file -> its kustomize folder.
SOURCES = {
    "crds.yaml": "crds",
    "install.yaml": "base",
    "install-liken.yaml": "overlays/liken",
}
CHART = DEPLOY.parent / "charts/bluetooth-operator"
# File of the chart -> the file in deploy/ that it is a copy of. These are copies because Flux and
# Windows would lose symbolic links.
COPIES = {
    **{name: name for name in SOURCES},
    "deviceclass.yaml": "samples/bluetooth-input/deviceclass.yaml",
    "reservations.yaml": "reservations/policy.yaml",
    "claim-by-annotation.yaml": "components/claim-by-annotation/policy.yaml",
    "encrypted-keys.yaml": "components/encrypted-keys/operator.yaml",
    "liken-status.yaml": "components/liken-status/operator.yaml",
    "trusted-sound-server.yaml": "components/trusted-sound-server/operator.yaml",
    "prepare-node.yaml": "components/prepare-node/operator.yaml",
    "prepare-node-relay.yaml": "components/prepare-node/relay.yaml",
    "prepare-node.sh": "components/prepare-node/prepare-node.sh",
    **{f"web-{name}": f"components/web/{name}" for name in ("page.yaml", "access.yaml")},
    "metrics.yaml": "monitoring/operator.yaml",
    **{name: f"monitoring/{name}" for name in ("alerts.yaml", "podmonitor.yaml", "dashboard.json")},
}
HEADER = """\
# Generated from deploy/{folder} by ./dev nox -s manifests, so change the files there. Their comments say
# why each permission is necessary.
"""


def render(kubectl: Path | str, folder: str) -> str:
    """Return the objects of a folder below deploy/ as YAML, with a comment naming the folder."""
    command = [str(kubectl), "kustomize", str(DEPLOY / folder)]
    done = subprocess.run(command, check=True, stdout=subprocess.PIPE, text=True)
    return HEADER.format(folder=folder) + with_complete_names(done.stdout)


def with_complete_names(manifests: str) -> str:
    """Return the manifests with docker.io/library/ added before each short image name.

    CRI-O refuses short names. The sources keep them, because overlays select images by these names.
    """
    return re.sub(r"( image: )([^/\s]+)$", r"\1docker.io/library/\2", manifests, flags=re.MULTILINE)


def main() -> None:
    """Write all generated files."""
    for name, folder in SOURCES.items():
        (DEPLOY / name).write_text(render("kubectl", folder))
    for name, source in COPIES.items():
        (CHART / "files" / name).write_text((DEPLOY / source).read_text())


if __name__ == "__main__":
    main()
