"""List the packages in each image as CycloneDX, in NAME.cdx.json beside its archive."""

from __future__ import annotations

import json
import re
import subprocess
import tempfile
import uuid
from collections.abc import Iterator
from importlib.metadata import Distribution, distributions
from pathlib import Path
from typing import Any

from tools.images import build, container
from tools.images.buildah import NATIVE
from tools.images.container import Container

# The licence field of a machine-readable copyright file. Such a file begins with "Format".
_LICENCE = re.compile(r"^License: *(\S.*)", re.MULTILINE)
# Other copyright files refer to Debian's copies of the usual licences.
_COMMON_LICENCE = re.compile(r"/usr/share/common-licenses/([\w.+-]*\w)")


def write(name: str, architecture: str = NATIVE) -> Path:
    """Write the software bill of materials (CycloneDX) of an image, and return its path.

    The same image gives the same bytes.
    """
    result = build.copy_for_users(name, architecture).with_suffix(".cdx.json")
    with container.create(name, architecture) as created:
        document = _debian_packages(created)
        document["components"] += wheels(created.site_packages)
    text = json.dumps(document, indent=1, sort_keys=True)
    _validate(text, document["specVersion"])
    result.write_text(text)
    return result


def _validate(text: str, version: str) -> None:
    """Raise ValueError if this is not a valid document of this CycloneDX version."""
    # Import here, because this package is installed only in the nox session `sbom`.
    from cyclonedx.schema import SchemaVersion
    from cyclonedx.validation.json import JsonStrictValidator

    error = JsonStrictValidator(SchemaVersion.from_version(version)).validate_str(text)
    if error:
        raise ValueError(f"invalid CycloneDX: {error}")


def _debian_packages(created: Container) -> dict[str, Any]:
    """Return the CycloneDX document with the image's Debian packages."""
    identifier = uuid.uuid5(uuid.NAMESPACE_URL, build.reference(created.image))
    with tempfile.TemporaryDirectory() as folder:
        _collect(created.root, Path(folder))
        command = [
            *("debsbom", "generate", "--sbom-type=cdx", "--with-licenses"),
            f"--root={folder}",
            f"--out={folder}/sbom",
            f"--distro-name={created.image}",
            f"--distro-version={build.version()}",
            f"--distro-arch={created.architecture}",
            f"--cdx-serialnumber={identifier}",
            "--timestamp=1970-01-01T00:00:00+00:00",
        ]
        # Hide debsbom's warnings, which are about packages without a maintainer's name.
        subprocess.run(command, stderr=subprocess.DEVNULL, check=True)
        document: dict[str, Any] = json.loads(Path(folder, "sbom.cdx.json").read_text())
    for component in document["components"]:
        if "arch=source" not in component["purl"]:
            file = created.root / "usr/share/doc" / component["name"] / "copyright"
            component["licenses"] = debian_licences(component["name"], file.read_text())
    return document


def debian_licences(package: str, text: str) -> list[dict[str, Any]]:
    """Return the licences that a package's copyright file names, or the path of the file."""
    pattern = _LICENCE if text.startswith("Format") else _COMMON_LICENCE
    names = sorted(set(pattern.findall(text))) or [f"see /usr/share/doc/{package}/copyright"]
    return [{"license": {"name": name}} for name in names]


def _collect(root: Path, folder: Path) -> None:
    """Write the input of debsbom to `folder`: a dpkg status file, and the copyright files.

    The images contain only single files of Debian packages. status.d in the image lists these
    packages.
    """
    entries = sorted(root.glob("var/lib/dpkg/status.d/*"))
    status = folder / "var/lib/dpkg/status"
    status.parent.mkdir(parents=True)
    status.write_text("\n\n".join(entry.read_text().strip() for entry in entries) + "\n")
    (folder / "usr/share").mkdir(parents=True)
    (folder / "usr/share/doc").symlink_to(root / "usr/share/doc")


def wheels(folder: Path) -> list[dict[str, Any]]:
    """Return a CycloneDX component for each Python package in this folder, sorted by name."""
    found = distributions(path=[str(folder)])
    return [_component(wheel) for wheel in sorted(found, key=lambda wheel: wheel.name.lower())]


def _component(wheel: Distribution) -> dict[str, Any]:
    name = re.sub(r"[-_.]+", "-", wheel.name).lower()
    identifier = f"pkg:pypi/{name}@{wheel.version}"
    return {
        "type": "library",
        "bom-ref": identifier,
        "name": wheel.name,
        "version": wheel.version,
        "purl": identifier,
        "licenses": [*_licences(wheel)],
    }


def _licences(wheel: Distribution) -> Iterator[dict[str, Any]]:
    """Yield the licence: an SPDX expression, or the free text of older metadata."""
    metadata = wheel.metadata.json
    if expression := metadata.get("license_expression"):
        yield {"expression": expression}
    elif text := metadata.get("license"):
        yield {"license": {"name": text}}


def main() -> None:
    """Write the software bill of materials of each image, and print the paths."""
    for name in build.names():
        print(write(name))


if __name__ == "__main__":
    main()
