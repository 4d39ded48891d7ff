"""A bluetoothd that gets no processor time while connections come and go."""

from __future__ import annotations

import asyncio
import os
import signal

import pytest
from bluezclient import Address, Reason
from bluezclient.kernel import KernelLinks

from .test_pairing import TIMEOUT, until_reason

pytestmark = pytest.mark.lab


async def test_a_device_is_connected_although_bluetoothd_does_not_announce_it(
    client, adapter, bluetoothd, dualsense, remote
):
    """bluetoothd reads one event of the kernel at a time, and serves its other sockets in between.

    The gamepad's disconnection therefore lets the remote's socket overtake the remote's event.
    """
    from harness.waiting import until

    address = Address(remote.address)
    radio = adapter.address
    kernel = KernelLinks(lambda: None)
    for controller in (dualsense, remote):
        await controller.advertise()
        async with client.pairing_window(adapter) as window:
            await window.pair(Address(controller.address), deadline=TIMEOUT)
        await controller.wait_usable()
    await remote.sleep()
    await until_reason(client, adapter, address, Reason.DISCONNECTED_BY_DEVICE)

    connecting = asyncio.create_task(client.connect(address))
    await asyncio.sleep(0)
    await client.set_device_alias(address, "remote")  # answered after Connect has begun
    os.kill(bluetoothd.daemon.pid, signal.SIGSTOP)
    try:
        await dualsense.vanish()
        await remote.wake()
        await until(lambda: address in kernel.read({radio})[radio].encrypted, "an encrypted link")
    finally:
        kernel.read(set())
        os.kill(bluetoothd.daemon.pid, signal.SIGCONT)
    await connecting

    state = await client.until(lambda now: now.require_device(address).services_resolved, TIMEOUT)
    assert state.require_device(address).connected
    await remote.sleep()
    await until_reason(client, adapter, address, Reason.DISCONNECTED_BY_DEVICE)
    if "is already connected" not in bluetoothd.daemon.output():
        pytest.skip(
            "bluetoothd announced the connection, so this run did not test a missing signal"
        )
