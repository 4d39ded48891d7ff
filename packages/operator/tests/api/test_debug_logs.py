"""The debug log of the whole operator, while it pairs a keyboard and stores and restores its key."""

import logging
import shutil

import pytest
from bluetooth_operator import logs
from bluetooth_operator.bonds.restore_at_start import restore_all
from bluetooth_operator.kinds.resources import PAIRINGREQUESTS
from draplugin.kube import SECRETS

from .conftest import PAD, RADIO
from .test_operator import DEVICE

pytestmark = pytest.mark.api

PASSKEY = "739154"
AGENT_CALLS = [
    pytest.param(("RequestConfirmation", "u", (int(PASSKEY),)), marks=pytest.mark.quick),
    ("DisplayPasskey", "uq", (int(PASSKEY), 0)),
    ("DisplayPinCode", "s", (PASSKEY,)),
]


@pytest.mark.parametrize("call", AGENT_CALLS, ids=lambda call: call[0])
async def test_the_debug_log_contains_no_key_and_no_passkey(system, caplog, call):
    async def status(is_expected):
        await system.wait_for(
            PAIRINGREQUESTS,
            "pad",
            lambda request: is_expected(request.get("status", {})),
            system.namespace,
        )

    caplog.set_level(logging.DEBUG)
    system.start()
    await system.create_request()
    keyboard = system.turn_on()
    keyboard.class_of_device = 0x002540
    keyboard.seen_after = keyboard.services_after = 0
    keyboard.agent_calls.append(call)
    await status(lambda found: found.get("seen"))
    await system.api.patch(
        PAIRINGREQUESTS, "pad", {"spec": {"device": PAD.colons}}, system.namespace
    )
    if call[0] == "RequestConfirmation":
        await status(lambda found: found.get("passkey"))
        await system.api.patch(
            PAIRINGREQUESTS, "pad", {"spec": {"confirm": PASSKEY}}, system.namespace
        )
    await system.bluez_property(DEVICE, "Bonded", True)
    system.write_bond(key="E")
    await status(lambda found: found["phase"] == "Paired")
    await system.stop()
    shutil.rmtree(system.config.bluetooth / RADIO.colons)
    await restore_all(system.config)

    for record in caplog.records:
        record.created = 0  # the microseconds could equal the passkey
    log = "\n".join(map(logs.formatter("json").format, caplog.records))
    assert "status of PairingRequest" in log
    assert "is restored" in log
    secret = await system.api.get(SECRETS, f"bluetooth-bond-{PAD.dashes}", system.config.namespace)
    secrets = (PASSKEY, "E" * 16, "e" * 16, r"\\xee" * 4, secret["data"]["info"])
    assert [line for line in log.splitlines() if any(text in line for text in secrets)] == []
