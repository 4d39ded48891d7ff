"""The advice in the message of a PairingRequest can be followed, at every stage of the request."""

import asyncio
import re
import shlex

import pytest
from bluetooth_operator.kinds.conditions import rfc3339
from bluetooth_operator.kinds.reasons import Reason
from bluetooth_operator.kinds.resources import PAIRINGREQUESTS
from bluetooth_operator.plan.pairing.phases import RETRIED, step
from bluetooth_operator.world import PairingFailure
from bluezclient import Address, Prompt, PromptKind, SeenDevice

from .conftest import PAD

pytestmark = pytest.mark.api

OTHER = Address("A0:AB:51:33:B7:13")
VALUES = {"device": OTHER.colons, "confirm": "123456"}
FAILURES = (*RETRIED, Reason.STALE_KERNEL_KEY)


def seen(address):
    return (SeenDevice(address=address, name="Pad", kind="gamepad", first_seen=0.0, rssi=-50),)


# The approved device, and the state of the window.
STAGES = {
    "nothing is seen": ("", {}),
    "a device is seen": ("", {"seen": seen(PAD)}),
    "the approved device is not seen": (PAD.colons, {}),
    "it has another address": (PAD.colons, {"seen": seen(OTHER)}),
    **{
        f"it asks: {kind.name}": (
            PAD.colons,
            {"approved": PAD, "prompt": Prompt(kind, PAD, "1234")},
        )
        for kind in PromptKind
    },
    **{
        f"it has failed: {reason}": (PAD.colons, {"failure": PairingFailure(reason, "no", True)})
        for reason in FAILURES
    },
}


async def test_each_message_asks_only_for_what_the_request_still_allows(system, build, kubectl):
    followed = set()
    for number, (stage, (device, window)) in enumerate(STAGES.items()):
        for left in (100, -100):
            closes = {"phase": "Open", "windowClosesAt": rfc3339(build.now + left)}
            raw = build.request_object(device, **closes, conditions=build.recorded_approval())
            world = build.world(
                cluster=build.cluster(requests=[raw]), windows=build.window(**window)
            )
            (write,) = step(world, world.objects.requests[0])
            message, is_open = write.status.message, write.status.phase == "Open"
            print(f"{stage}, {left} s: {message}")

            name = f"request-{number}{left}"
            body = {"metadata": {"name": name, "namespace": system.namespace}, "spec": raw["spec"]}
            kind = {"apiVersion": PAIRINGREQUESTS.api_version, "kind": PAIRINGREQUESTS.kind}
            await system.api.create(PAIRINGREQUESTS, kind | body)
            for field in re.findall(r"[Ss]et spec\.(\w+)", message):
                assert is_open, "nobody reads the spec any more"
                patch = {"spec": {field: VALUES[field]}}
                await system.api.patch(PAIRINGREQUESTS, name, patch, system.namespace)
                followed.add(field)
            for command in re.findall(r'"kubectl ([^"]+)"', message):
                await asyncio.to_thread(kubectl, *shlex.split(command))
            if not is_open:
                assert re.search("tart a new pairing|Create another PairingRequest", message)
    assert followed == VALUES.keys()
