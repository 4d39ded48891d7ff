"""The client in a pod: a real API server refuses and accepts the tokens of its service account."""

from __future__ import annotations

import base64
import json
from pathlib import Path
from typing import TYPE_CHECKING
from urllib.parse import urlsplit

import pytest
from draplugin.conformance.harness import eventually
from draplugin.kube import Api, Resource, Unauthorized
from draplugin.kube import _serviceaccount as serviceaccount

if TYPE_CHECKING:
    from harness.cluster.kubectl import Kubectl

pytestmark = pytest.mark.api
REVIEWS = Resource(
    "authentication.k8s.io", "v1", "selfsubjectreviews", "SelfSubjectReview", namespaced=False
)


@pytest.fixture
def mount(api: Path, tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Path:
    """The folder with the files of the pod's service account, without a token."""
    cluster = json.loads(api.read_text())["clusters"][0]["cluster"]
    server = urlsplit(cluster["server"])
    monkeypatch.setenv("KUBERNETES_SERVICE_HOST", str(server.hostname))
    monkeypatch.setenv("KUBERNETES_SERVICE_PORT", str(server.port))
    monkeypatch.setattr(serviceaccount, "MOUNT", tmp_path)
    authority = base64.b64decode(cluster["certificate-authority-data"])
    (tmp_path / "ca.crt").write_bytes(authority)
    return tmp_path


async def user(api: Api) -> str:
    """Return the name of the service account that the API server sees."""
    review = await api.create(REVIEWS, {"metadata": {}})
    return str(review["status"]["userInfo"]["username"]).rpartition(":")[2]


async def test_a_pod_continues_with_its_next_token_when_the_server_refuses_the_first(
    mount: Path, kubectl: Kubectl, namespace: str
) -> None:
    kubectl("create", "serviceaccount", "first", "-n", namespace)
    (mount / "token").write_text(kubectl("create", "token", "first", "-n", namespace))
    async with await Api.connect() as api:
        assert await user(api) == "first"
        kubectl("delete", "serviceaccount", "first", "-n", namespace)

        async def is_refused() -> bool:
            try:
                await user(api)
            except Unauthorized:
                return True
            return False

        # The API server caches the result of checking a token for 10 s.
        await eventually(is_refused, "the token of a deleted service account is still accepted")
        (mount / "token").write_text(kubectl("create", "token", "default", "-n", namespace))
        assert await user(api) == "default"
