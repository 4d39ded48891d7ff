"""The manifests of an earlier release use the images that are built from its sources."""

from __future__ import annotations

from tools.images import build, earlier


def test_published_and_local_images_get_the_same_names() -> None:
    for image in ("relay:0.1.0", "registry.example:5000/team/relay:1.2", "relay@sha256:12ab"):
        assert earlier.with_tag(f"  image: {image}\n") == "  image: relay:earlier\n"


def test_all_images_of_the_manifests_are_built() -> None:
    manifests = earlier.with_tag((build.ROOT / "deploy/install.yaml").read_text())
    used = {line.split()[-1] for line in manifests.splitlines() if " image: " in line}
    assert used == {f"{name}:{earlier.TAG}" for name in build.names()}
