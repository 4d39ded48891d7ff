"""A package index shows a README without the files beside it."""

import re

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
