"""Pack the kubectl plugin for krew: one Python program with its dependencies, and a manifest."""

from __future__ import annotations

import hashlib
import shutil
import subprocess
import zipapp
from pathlib import Path
from tempfile import TemporaryDirectory

import yaml

from tools.publishing.locations import ROOT, Locations

PROGRAM = "kubectl-bluetooth"
# The content of __main__.py. The file that zipapp generates would drop the exit status.
_MAIN = "from kubectl_bluetooth.__main__ import main\nraise SystemExit(main())\n"


def build(wheel: Path, version: str, folder: Path, locations: Locations) -> None:
    """Write the plugin's archive and its krew manifest, bluetooth.yaml, to `folder`."""
    with TemporaryDirectory() as modules, TemporaryDirectory() as content:
        install = ["uv", "pip", "install", "--quiet", "--python-version=3.11"]
        subprocess.run([*install, f"--target={modules}", wheel], check=True)
        shutil.rmtree(Path(modules, "bin"))
        # The archive is for every platform, and PyYAML works without its compiled module.
        for compiled in Path(modules).glob("yaml/*.so"):
            compiled.unlink()
        Path(modules, "__main__.py").write_text(_MAIN)
        zipapp.create_archive(
            modules, Path(content, PROGRAM), "/usr/bin/env python3", compressed=True
        )
        shutil.copy(ROOT / "LICENSE", content)
        archive = Path(shutil.make_archive(str(folder / PROGRAM), "gztar", content))
    platform = {
        "selector": {
            "matchExpressions": [{"key": "os", "operator": "In", "values": ["darwin", "linux"]}]
        },
        "uri": f"{locations.repository}/releases/download/{PROGRAM}-{version}/{archive.name}",
        "sha256": hashlib.sha256(archive.read_bytes()).hexdigest(),
        "bin": PROGRAM,
    }
    manifest = {
        "apiVersion": "krew.googlecontainertools.github.com/v1alpha2",
        "kind": "Plugin",
        "metadata": {"name": "bluetooth"},
        "spec": {
            "version": f"v{version}",
            "homepage": locations.repository,
            "shortDescription": "Pair Bluetooth controllers with a cluster",
            "description": "Pairs, lists and diagnoses the devices of the operator bluetooth.liken.sh.",
            "caveats": "This plugin needs Python 3.11 or newer as python3.",
            "platforms": [platform],
        },
    }
    (folder / "bluetooth.yaml").write_text(yaml.safe_dump(manifest, sort_keys=False))
