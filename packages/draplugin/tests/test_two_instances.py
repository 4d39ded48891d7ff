"""Two instances of a driver on one node, as in a rolling update."""

import asyncio
import fcntl
from unittest.mock import Mock

from .builders import DRIVER, claim_object, claim_path, ref
from .driver import Fortune, make
from .shared.waiting import until


async def test_the_new_one_refuses_a_device_that_the_old_one_is_still_preparing(
    driver, store, server, kubelet, monkeypatch
):
    first, second = ref(1), ref(2)
    for claim in (first, second):
        server.set_object(claim_path(claim), claim_object(claim))
    driver.gate = asyncio.Event()
    async with make(driver, store, server.api(), kubelet, pod_uid="old"):
        old = await kubelet.registered(DRIVER)
        slow = asyncio.create_task(old.client.prepare(old.service, [first], 30))
        await until(lambda: driver.calls)
        async with make(Fortune(), store, server.api(), kubelet, pod_uid="new"):
            new = await kubelet.registered(DRIVER, after=old)
            monkeypatch.setattr(fcntl, "flock", attempts := Mock(wraps=fcntl.flock))
            quick = asyncio.create_task(new.client.prepare(new.service, [second], 30))
            await until(lambda: quick.done() or attempts.call_count > 2)
            driver.gate.set()
            assert not (await slow)[first.uid].error
            assert "still prepared for claim" in (await quick)[second.uid].error
