"""A node believes only the receipts that the server's Lease lists.

A receipt without its Secret proves that a user has unpaired the device. A receipt that outlived a
restore of the datastore would therefore make the node delete a valid key.
"""

import asyncio

import pytest
from bluetooth_operator import names
from bluetooth_operator.act.api.node_lease import RENEW_EVERY, NodeLease
from draplugin.kube import LEASES, Api

from .simulation.network import Connection, Network
from .simulation.server import Server
from .wiring import ignore

pytestmark = pytest.mark.looptime


@pytest.mark.parametrize(
    ("event", "kept"),
    [("nothing", {"early", "late"}), ("restore", {"early"}), ("deletion", set())],
)
async def test_receipts_go_back_with_the_lease(event, kept):
    server = Server()
    api = Api(Connection(Network(server)))
    node_lease = NodeLease(api, "system", "one", list, ignore, ignore, ignore)
    running = asyncio.create_task(node_lease.run())

    async def renew_with(*receipts):
        node_lease.set_receipts(frozenset(receipts) or None)
        await asyncio.sleep(RENEW_EVERY + 1)  # on the simulated clock

    try:
        await renew_with()
        await renew_with("early")
        snapshot = server.snapshot()
        await renew_with("early", "late")
        if event == "restore":
            server.go_back(snapshot)
        elif event == "deletion":
            server.delete(LEASES, "one")
        await renew_with()
    finally:
        running.cancel()
    listed = server.get("Lease", "one")["metadata"]["annotations"][names.RECEIPTS_ANNOTATION]
    assert node_lease.receipts == set(listed.split()) == kept
