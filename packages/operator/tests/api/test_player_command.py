"""`kubectl bluetooth player` and the annotation, with whole operators and a real API server."""

import pytest
from bluetooth_operator.kinds.resources import PERIPHERALS
from bluetooth_operator.names import PLAYER_ANNOTATION
from draplugin import ClaimRef
from draplugin.kube import EVENTS, RESOURCECLAIMS

from harness.waiting import until as eventually

from ..simulation.fleet import until
from .test_fleet import PATIENCE, s  # noqa: F401
from .test_kubectl_bluetooth import INSTALLED, Plugin

pytestmark = [pytest.mark.api, pytest.mark.timeout(240)]


async def test_the_command_exchanges_two_players_once(s, api, kubectl, tmp_path):  # noqa: F811
    async def create_claim(claim):
        body = {"metadata": {"name": "game", "namespace": s.fleet.namespace}}
        made = await s.api.apply(RESOURCECLAIMS, body | {"spec": claim["spec"]})
        # Kubernetes would remove the reservation for a pod that does not exist.
        claim["status"]["reservedFor"][0] |= {"apiGroup": "example.com", "resource": "games"}
        await s.api.apply_status(RESOURCECLAIMS, body | {"status": claim["status"]})
        return ClaimRef(s.fleet.namespace, "game", made["metadata"]["uid"])

    async def has_request():
        return (
            PLAYER_ANNOTATION in (await s.api.get(PERIPHERALS, s.name))["metadata"]["annotations"]
        )

    async def refusals():
        events = await s.api.list(EVENTS)
        return [it["note"] for it in events if it["reason"] == "PlayerNotChanged"]

    await s.start_game(create_claim)
    plugin = Plugin(INSTALLED, api, tmp_path)
    for grants in (1, 2):
        await plugin("player", s.name, "2")
        listed = await plugin("list")
        assert "(player 2)" in next(it for it in listed.splitlines() if s.pad.address.colons in it)
        assert "(player 1)" in listed
        assert (s.home.relay.grants, await has_request()) == (grants, False)
    await plugin("player", s.name, "3", status=3)

    s.fleet.sleep(s.pad)
    assert await until(lambda: s.players("connected") == [False, True], PATIENCE)
    await plugin("player", s.name, "1", status=3)
    await s.api.patch(PERIPHERALS, s.name, {"metadata": {"annotations": {PLAYER_ANNOTATION: "1"}}})
    assert await eventually(refusals) == ["The gamepad is off. Switch it on, and ask again."]
    assert (s.home.relay.grants, await has_request()) == (2, False)
