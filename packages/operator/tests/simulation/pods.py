"""What the pods of the simulated node need: a relay, and a kubelet that prepares their claims."""

from __future__ import annotations

import asyncio
from collections.abc import Awaitable, Callable
from contextvars import ContextVar
from dataclasses import replace
from typing import Any, ParamSpec, TypeVar

from bluetooth_operator import names
from bluezclient import Address
from draplugin import ClaimRef
from draplugin.driver._claimservice import ClaimService
from uinputrelay import AbsInfo, DesiredState, NodeState, Observed, PeripheralState, Snapshot

P = ParamSpec("P")
T = TypeVar("T")

DISK_LATENCY = 0.01  # seconds
RETRY_AFTER = 1.0  # seconds; the kubelet's first retries are that fast
# The process of the operator that runs the present code.
PROCESS: ContextVar[Any] = ContextVar("PROCESS")


async def call_disk(function: Callable[P, T], /, *args: P.args, **kwargs: P.kwargs) -> T:
    """Replace `asyncio.to_thread`, which the fake clock does not know.

    A killed process neither starts the function nor gets its result.
    """
    process = PROCESS.get(None)
    await asyncio.sleep(DISK_LATENCY)
    if process and process.end.done():
        await asyncio.Event().wait()
    return function(*args, **kwargs)


PAD_NODE = Snapshot(
    *("Pad", 5, 0x054C, 0x0CE6, 1),
    types={0: (), 1: (0x130, 0x131), 3: (0, 1)},
    absinfo={code: AbsInfo(128, 0, 255) for code in (0, 1)},
)


class Relay:
    """The relay and the connection to it. It creates each desired mirror at once.

    A new mirror gets the lowest number that no other has and that no claim has reserved. The
    gamepads of a group change their seats only on request.
    """

    def __init__(self) -> None:
        self._changed: Callable[[], None] = lambda: None
        self.desired = DesiredState()
        self._learned: set[str] = set()
        self._mirrors: dict[tuple[str, str], NodeState] = {}
        self._created = 0
        self._seats: dict[str, str] = {}
        self._granted: dict[str, str] = {}
        #: How often a wanted seat was granted.
        self.grants = 0
        #: Called after each new desired state.
        self.applied: Callable[[], None] = lambda: None

    def connect(self, changed: Callable[[], None]) -> Relay:
        self._changed = changed
        return self

    async def run(self) -> None:
        await asyncio.Event().wait()

    async def wait_for_first_state(self) -> None:
        """Do nothing: the state is known at once."""

    def apply(self, desired: DesiredState) -> None:
        if desired != self.desired:
            self.desired = desired
            self._update()
            self.applied()

    def learn(self, address: Address) -> None:
        """Find the input node of a controller that has connected."""
        self._learned.add(address.colons)
        self._update()

    def restart(self) -> None:
        """Lose all mirrors, as when the relay's pod is replaced."""
        self._mirrors.clear()
        self._update()

    def paths(self, address: Address) -> list[str]:
        return [node.path for key, node in self._mirrors.items() if key[0] == address.colons]

    @property
    def observed(self) -> Observed:
        return Observed(tuple(self._state(each.address) for each in self.desired.peripherals))

    def _state(self, address: str) -> PeripheralState:
        nodes = tuple(node for key, node in self._mirrors.items() if key[0] == address)
        group = next((group for group in self.desired.player_groups if address in group), ())
        seat = self._seats.get(address, "")
        granted = self._granted.get(address, "")
        is_guest = bool(group) and address in self.guests
        return PeripheralState(
            address,
            nodes,
            seat=seat,
            possible_seats=group,
            granted_seat=granted,
            guest=is_guest,
            can_join=is_guest and seat in self.guests and self._has_free_seat(group),
        )

    def _has_free_seat(self, group: tuple[str, ...]) -> bool:
        """Nobody presses a simulated pad, so only a guest that was given a seat occupies one."""
        return any(self._seats[it] not in self.guests for it in group if it not in self.guests)

    @property
    def guests(self) -> set[str]:
        return {each.address for each in self.desired.peripherals if each.guest}

    def _grant_seats(self) -> None:
        members = [address for group in self.desired.player_groups for address in group]
        self._seats = {address: self._seats.get(address, address) for address in members}
        before = self._granted
        wanted = {each.address: each.wanted_seat for each in self.desired.peripherals}
        self._granted = {address: wanted[address] for address in members if wanted.get(address)}
        for address, seat in self._granted.items() - before.items():
            holder = next(it for it in members if self._seats[it] == seat)
            self._seats |= {holder: self._seats[address], address: seat}
            self.grants += 1

    def _update(self) -> None:
        self._grant_seats()
        wanted = {
            (each.address, snapshot.fingerprint): snapshot
            for each in self.desired.peripherals
            for snapshot in [node.snapshot for node in each.nodes]
            or [PAD_NODE] * (each.address in self._learned)
        }
        self._mirrors = {key: node for key, node in self._mirrors.items() if key in wanted}
        for key in sorted(wanted.keys() - self._mirrors.keys()):
            taken = {n.minor for n in (*self._mirrors.values(), *self.desired.reserved)}
            minor = min(set(range(67, 128)) - taken)
            self._created += 1
            node = NodeState(wanted[key], f"/dev/input/event{minor - 64}", 13, minor)
            self._mirrors[key] = replace(node, device=f"input{self._created}", connected=True)
        self._changed()


class Kubelet:
    """Calls the operator's claim service, and repeats each call until it succeeds.

    `process` returns the running operator.
    """

    def __init__(self, process: Callable[[], Any]) -> None:
        self._process = process

    async def prepare(self, claim: ClaimRef, retry_after: float = RETRY_AFTER) -> None:
        """Prepare a claim, as before its pod's first container starts."""

        async def call(service: ClaimService) -> str:
            return (await service.prepare_claims([claim]))[claim.uid].error

        await self._repeat(call, retry_after)

    async def unprepare(self, claim: ClaimRef, retry_after: float = RETRY_AFTER) -> None:
        """Unprepare a claim, as after its pod has ended."""

        async def call(service: ClaimService) -> str:
            return (await service.unprepare_claims([claim]))[claim.uid].error

        await self._repeat(call, retry_after)

    async def _repeat(self, call: Callable[[ClaimService], Awaitable[str]], after: float) -> None:
        while await self._try(call) != "":  # noqa: ASYNC110 - each try is a call
            await asyncio.sleep(after)

    async def _try(self, call: Callable[[ClaimService], Awaitable[str]]) -> str:
        """Return the error; a killed operator does not answer."""
        process = self._process()
        if process is None or process.claims is None:
            return "connection refused"
        answer = asyncio.create_task(call(process.claims), context=process.context.copy())
        ends: set[asyncio.Future[Any]] = {answer, process.end}
        await asyncio.wait(ends, return_when=asyncio.FIRST_COMPLETED)
        return answer.result() if answer.done() else "connection reset"


def allocated_claim(ref: ClaimRef, device: Address, node: str = "node-1") -> dict[str, Any]:
    """The ResourceClaim of a running pod, with one controller."""
    result = {"request": "controller", "driver": names.DRIVER, "pool": node}
    return {
        "metadata": {"name": ref.name, "namespace": ref.namespace, "uid": ref.uid},
        "spec": {},
        "status": {
            "allocation": {"devices": {"results": [{**result, "device": device.dashes}]}},
            "reservedFor": [{"resource": "pods", "name": "player", "uid": "uid-player"}],
        },
    }


def allocated_game(ref: ClaimRef, pads: list[Address], node: str) -> dict[str, Any]:
    """The ResourceClaim of a running pod, with gamepads whose players can change."""
    claim = allocated_claim(ref, pads[0], node)
    request = {"deviceClassName": "bluetooth-input", "count": len(pads)}
    claim["spec"] = {"devices": {"requests": [{"name": "controller", "exactly": request}]}}
    devices = claim["status"]["allocation"]["devices"]
    devices["results"] = [devices["results"][0] | {"device": pad.dashes} for pad in pads]
    opaque = {"driver": names.DRIVER, "parameters": {"order": "switchedOn"}}
    devices["config"] = [{"source": "FromClaim", "opaque": opaque}]
    return claim
