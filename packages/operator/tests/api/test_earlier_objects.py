"""Objects that an earlier CRD has stored, on a real API server."""

from __future__ import annotations

import pytest
from bluetooth_operator.kinds.resources import PAIRINGREQUESTS
from draplugin.kube import CRDS, ApiError

from harness.waiting import until

from .conftest import System

pytestmark = [pytest.mark.api, pytest.mark.quick]

CRD = "pairingrequests.bluetooth.liken.sh"
PASSKEY = "/spec/versions/0/schema/openAPIV3Schema/properties/status/properties/passkey"


async def test_a_request_whose_passkey_is_a_string_is_repaired_and_goes_on(system: System) -> None:
    api, namespace = system.api, system.namespace
    schema = (await api.get(CRDS, CRD))["spec"]["versions"][0]["schema"]["openAPIV3Schema"]
    today = schema["properties"]["status"]["properties"]["passkey"]
    await system.create_request()
    old = {
        "metadata": {"name": "pad", "namespace": namespace},
        "status": {"phase": "Pending", "passkey": "012345"},
    }

    async def is_accepted() -> bool:
        try:
            await api.apply_status(PAIRINGREQUESTS, old, manager="bluetooth-operator")
        except ApiError:
            return False
        return True

    try:
        await api.patch(
            CRDS, CRD, [{"op": "replace", "path": PASSKEY, "value": {"type": "string"}}]
        )
        await until(is_accepted, "the earlier schema is served")
    finally:
        await api.patch(CRDS, CRD, [{"op": "replace", "path": PASSKEY, "value": today}])
    await until(is_accepted, "today's schema is served", accept=lambda accepted: not accepted)

    system.start()
    request = await system.wait_for(
        PAIRINGREQUESTS, "pad", lambda found: found["status"]["phase"] == "Open", namespace
    )
    assert "passkey" not in request["status"]
