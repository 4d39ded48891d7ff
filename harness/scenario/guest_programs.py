"""pytest plugin that gives the guest the programs that only some fixtures need."""

from __future__ import annotations

from collections.abc import Sequence
from contextlib import ExitStack
from pathlib import Path
from tempfile import TemporaryDirectory

import pytest

from harness.vm.hooks import GuestPreparation

READER = Path("/run/k8s/reader")


@pytest.hookimpl(optionalhook=True)
def pytest_lab_prepare(
    config: pytest.Config, items: Sequence[pytest.Item]
) -> GuestPreparation | None:
    """On the host, share Helm, the images and the Go reader with a guest whose tests need them.

    For the fixture `published`, also start a registry and push the images and the chart to it.
    """
    fixtures = {name for item in items for name in getattr(item, "fixturenames", ())}
    if fixtures.isdisjoint(("clone", "go_reader", "helm_in_guest")):
        return None
    # Import here and not at the top, because every guest imports this module.
    from harness.cluster import registry
    from harness.scenario import go_operator
    from harness.scenario.clone import SHARED
    from tools import conda
    from tools.images import build, buildah
    from tools.publishing import package, uploads
    from tools.publishing.locations import Locations

    folders = {str(SHARED / name): build.archive(name).parent for name in build.names()}
    folders[str(SHARED / "helm")] = conda.program("helm").parent
    if "go_reader" in fixtures:
        folders[str(READER)] = go_operator.reader().parent
    if "published" not in fixtures:
        return GuestPreparation(folders=folders)
    stack = ExitStack()
    config.add_cleanup(stack.close)
    address = stack.enter_context(registry.running())
    locations = Locations("https://git.example", address, "https://manual.example")
    with TemporaryDirectory() as dist:
        package.product(Path(dist), locations, [buildah.NATIVE])
        uploads.images(f"operator-{build.version()}", Path(dist), locations)
    return GuestPreparation({registry.VARIABLE: address}, folders)
