"""udev lists the gamepads of a claim in the order of the players."""

from dataclasses import replace

import pytest
from bluetooth_operator.plan.claims.relay_state import desired_state
from draplugin import Allocation, Claim, OpaqueConfig, Refused
from uinputrelay import Observed, PeripheralState

from .conftest import mirror
from .test_players import DRIVER, HIGH, LOW, home
from .wiring import controller_handler


class Node:
    """HIGH is on, so it is player 1. The relay replaces a mirror when its reservation ends."""

    def __init__(self, build, high, low, *, follows=True, **more):
        self.world, self.follows = home(build, on=HIGH, **more), follows
        self.last = max(high, low)
        self.mirrors = {HIGH: self.mirror(high), LOW: self.mirror(low)}
        self.handler = controller_handler(self.observe, self.changed)

    @staticmethod
    def mirror(number):
        return mirror(number=number, device=f"boot/input{number}")

    def observe(self):
        states = (PeripheralState(pad.colons, (node,)) for pad, node in self.mirrors.items())
        self.world = replace(
            self.world,
            now=self.world.now + 1,
            relay=Observed(tuple(states)),
            preparing=self.handler.preparing(),
        )
        return self.world

    def changed(self):
        if not self.follows:
            return
        reserved = {number.minor for number in desired_state(self.observe()).reserved}
        # A relay knows nothing of players, so it works in the wrong order here.
        for pad in (LOW, HIGH):
            node = self.mirrors[pad]
            if node.reserved and node.minor not in reserved:
                self.last += 1
                self.mirrors[pad] = self.mirror(self.last)
            else:
                self.mirrors[pad] = replace(node, reserved=node.minor in reserved)

    async def prepare(self, parameters):
        """Return the numbers of the device files that HIGH and LOW get."""
        allocations = tuple(Allocation("pad", DRIVER, "node-1", pad.dashes) for pad in (LOW, HIGH))
        config = (OpaqueConfig("FromClaim", DRIVER, parameters),)
        devices = await self.handler.prepare(Claim("games", "pad", "c1", allocations, config))
        numbers = {device.device: device.device_nodes[0].minor - 64 for device in devices}
        return numbers[HIGH.dashes], numbers[LOW.dashes]


ORDERED = {"order": "connected"}
# The kernel's numbers for the mirrors of player 1 and player 2, before and after the preparation.
ORDERS = {
    "the order is right": ((20, 21), (20, 21)),
    "the sleeping pad comes first": ((21, 20), (22, 23)),
    "input10 comes before input9": ((9, 10), (11, 12)),
    "the numbers gain a digit meanwhile": ((98, 97), (101, 102)),
}


@pytest.mark.parametrize(("before", "after"), ORDERS.values(), ids=ORDERS)
async def test_the_mirrors_are_created_again_only_if_udev_would_list_them_wrongly(
    build, before, after
):
    node = Node(build, *before)
    assert await node.prepare(ORDERED) == after
    assert not any(begun.numbers for begun in node.handler.preparing())


async def test_a_claim_without_the_parameter_order_gets_the_mirrors_as_they_are(build):
    assert await Node(build, 21, 20).prepare({}) == (21, 20)


async def test_a_mirror_that_another_pod_has_open_is_never_replaced(build):
    watching = build.claim("admin", nodes=[Node.mirror(20)])
    assert await Node(build, 21, 20, prepared=(watching,)).prepare(ORDERED) == (21, 20)


async def test_a_claim_is_refused_if_the_relay_does_not_answer_and_nothing_stays_reserved(build):
    node = Node(build, 21, 20, follows=False)
    with pytest.raises(Refused, match="order of the players"):
        await node.prepare(ORDERED)
    assert not any(begun.numbers for begun in node.handler.preparing())
