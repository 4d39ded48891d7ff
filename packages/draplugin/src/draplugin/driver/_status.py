"""Write the status of prepared devices to `status.devices` of their claim.

This is optional and used for devices with `Prepared.status`. Server-side apply with the driver's
name as field manager keeps the entries of other drivers. Kubernetes 1.36 needs more permissions
(kubernetes #138149); without them, claims are still prepared.
"""

from __future__ import annotations

import asyncio
import logging
from collections.abc import Sequence

from draplugin.kube import RESOURCECLAIMS, Api, ApiError, Forbidden, NotFound, Object

from ._model import Claim, Prepared

_log = logging.getLogger("draplugin")


class StatusWriter:
    """Writes the status of a claim's devices; errors are logged and not raised."""

    def __init__(self, api: Api, driver: str) -> None:
        self._api = api
        self._driver = driver
        self._forbidden = False
        self._in_order = asyncio.Lock()

    async def write(self, claim: Claim, devices: Sequence[Prepared]) -> None:
        """Write each device's `Prepared.status`, if it is set, to the claim's `status.devices`."""
        async with self._in_order:
            if self._forbidden:
                return
            try:
                body = status_of(claim, devices, self._driver)
                body["status"]["devices"] += await self._unchanged(claim, devices)
                await self._api.apply_status(RESOURCECLAIMS, body, manager=self._driver)
            except NotFound:
                return
            except ApiError as error:
                self._report(claim, error)

    async def _unchanged(self, claim: Claim, devices: Sequence[Prepared]) -> list[Object]:
        """Return the stored status entries of the devices for which there is no new status.

        They must be sent again, because server-side apply would otherwise remove them.
        """
        kept = {
            (self._driver, device.pool, device.device, device.share_id)
            for device in devices
            if device.status is None
        }
        stored = await self._api.get(RESOURCECLAIMS, claim.name, claim.namespace) if kept else {}
        entries = stored.get("status", {}).get("devices", ())
        key = ("driver", "pool", "device", "shareID")
        return [entry for entry in entries if tuple(map(entry.get, key)) in kept]

    def _report(self, claim: Claim, error: ApiError) -> None:
        # The server checks the permission for resourceclaims/driver during validation, and so
        # answers Invalid instead of Forbidden.
        self._forbidden = isinstance(error, Forbidden) or "resourceclaims/driver" in str(error)
        if not self._forbidden:
            _log.warning("cannot write the device status of claim %s: %s", claim.ref, error)
            return
        _log.error(
            "device status is disabled: %s; the driver needs resourceclaims/status"
            " update and patch, and since Kubernetes 1.36 resourceclaims/driver with the verbs"
            " associated-node:update and associated-node:patch and resourceNames [%s];"
            " for a claim that is not bound to this node, the verbs begin with arbitrary-node",
            error,
            self._driver,
        )


def status_of(claim: Claim, devices: Sequence[Prepared], driver: str) -> Object:
    """Return the body of a server-side apply that sets the status of each device that has one."""
    entries = [
        {
            "driver": driver,
            "pool": device.pool,
            "device": device.device,
            **({"shareID": device.share_id} if device.share_id is not None else {}),
            **device.status,
        }
        for device in devices
        if device.status is not None
    ]
    # With the UID, the server rejects the request if the claim was replaced in the meantime.
    metadata = {"name": claim.name, "namespace": claim.namespace, "uid": claim.uid}
    return {"metadata": metadata, "status": {"devices": entries}}
