"""A package index shows a README without the files beside it."""

import re
import tomllib

import pytest

from tools.publishing.locations import ROOT, Locations
from tools.publishing.package import for_index


@pytest.mark.parametrize("name", sorted(it.parent.name for it in ROOT.glob("packages/*/README.md")))
def test_each_link_leads_to_a_file_of_the_tag_or_to_another_site(name, tmp_path):
    folder = for_index(f"{name}-1.0.0", tmp_path, Locations("https://example.com/r", "", ""))
    for link in re.findall(r"\]\(([^)#\s]+)", (folder / "README.md").read_text()):
        path = link.removeprefix(f"https://example.com/r/blob/{name}-1.0.0/")
        assert link.startswith("https://")
        assert path == link or (ROOT / path).exists()


def test_the_package_names_its_source_its_manual_and_its_issues(tmp_path):
    locations = Locations("https://example.com/r", "", "https://example.com/manual")
    folder = for_index("inputid-1.0.0", tmp_path, locations)
    urls = tomllib.loads((folder / "pyproject.toml").read_text())["project"]["urls"]
    assert urls["Source"] == "https://example.com/r/tree/inputid-1.0.0/packages/inputid"
    assert {"Documentation", "Issues"} <= urls.keys()
