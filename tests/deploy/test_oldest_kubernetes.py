"""The oldest supported API server accepts the manifests. Its CEL has fewer functions than the newest."""

import pytest

from harness.cluster import controlplane
from harness.cluster.binaries import build
from harness.cluster.namespace import create_namespace
from tools import manifests
from tools.manifests import CRDS, DEPLOY, INSTALL, INSTALL_LIKEN

from .conftest import APPLY

pytestmark = [pytest.mark.api, pytest.mark.timeout(600)]
WEB_ACCESS = DEPLOY / "components/web/access.yaml"


@pytest.fixture(scope="module")
def oldest():
    with controlplane.start(binaries=build.packaged_binaries()) as running:
        create_namespace(running.kubectl)
        running.kubectl("create", "namespace", "bluetooth-web")
        yield running


@pytest.mark.parametrize("path", [CRDS, INSTALL, INSTALL_LIKEN, WEB_ACCESS], ids=lambda p: p.name)
def test_a_file_with_cel_is_accepted(oldest, path):
    lines = oldest.kubectl(*APPLY, "-f", str(path), timeout=120).splitlines()
    assert len(lines) == len(manifests.documents(path))
