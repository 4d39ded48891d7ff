"""The licences in an image's list of packages."""

from __future__ import annotations

from pathlib import Path

import pytest

from tools.images import sbom

# Lines of a package's METADATA -> the licence in CycloneDX.
LICENCES = {
    "License-Expression: LGPL-2.1-or-later": [{"expression": "LGPL-2.1-or-later"}],
    "License: Apache 2.0": [{"license": {"name": "Apache 2.0"}}],
    "Summary: Has no licence": [],
}


@pytest.mark.parametrize(("line", "licences"), LICENCES.items())
def test_a_component_has_version_and_licence(
    tmp_path: Path, line: str, licences: list[object]
) -> None:
    metadata = tmp_path / "dbus_fast-5.2.0.dist-info/METADATA"
    metadata.parent.mkdir()
    metadata.write_text(f"Metadata-Version: 2.4\nName: dbus_fast\nVersion: 5.2.0\n{line}\n")
    [component] = sbom.wheels(tmp_path)
    assert component["purl"] == component["bom-ref"] == "pkg:pypi/dbus-fast@5.2.0"
    assert component["licenses"] == licences


# Beginning of a copyright file -> the names of the licences.
COPYRIGHT_FILES = {
    "Format: https://www.debian.org/\n\nFiles: *\nLicense: GPL-2+\n\nLicense: Expat\n text": [
        "Expat",
        "GPL-2+",
    ],
    "The text is in /usr/share/common-licenses/LGPL-2.1.": ["LGPL-2.1"],
    "License: Permission is granted to everybody": ["see /usr/share/doc/bluez/copyright"],
}


@pytest.mark.parametrize(("text", "names"), COPYRIGHT_FILES.items())
def test_a_debian_package_has_the_licences_of_its_copyright_file(
    text: str, names: list[str]
) -> None:
    found = sbom.debian_licences("bluez", text)
    assert found == [{"license": {"name": name}} for name in names]
