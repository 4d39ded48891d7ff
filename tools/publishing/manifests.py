"""Make the manifests and the chart of a release, which name the public locations.

The manifests and the chart in the repository name the images that `./install` builds instead.
"""

from __future__ import annotations

import re
import shutil
import subprocess
from pathlib import Path
from tempfile import TemporaryDirectory

from tools import conda
from tools.publishing.locations import Locations
from tools.render_manifests import CHART, DEPLOY, SOURCES


def with_locations(text: str, locations: Locations) -> str:
    """Return a manifest or the chart's values, changed to use the public registry and manual."""
    text = re.sub(
        r"( (?:image|registry): )docker\.io/library\b", rf"\g<1>{locations.registry}", text
    )
    return re.sub(r" runbook: (\S+)\.md#", rf" runbook_url: {locations.manual}/\1/#", text)


def build(folder: Path, locations: Locations) -> None:
    """Write the manifests and the packed chart to `folder`."""
    for name in SOURCES:
        (folder / name).write_text(with_locations((DEPLOY / name).read_text(), locations))
    with TemporaryDirectory() as work:
        chart = Path(shutil.copytree(CHART, Path(work, CHART.name)))
        for file in (chart / "values.yaml", *chart.glob("files/*.yaml")):
            file.write_text(with_locations(file.read_text(), locations))
        with (chart / "Chart.yaml").open("a") as description:
            description.write(f"home: {locations.manual}\nsources: [{locations.repository}]\n")
        subprocess.run([conda.program("helm"), "package", chart, "-d", folder], check=True)
