"""Pods that are deleted although their claim has devices: taints with the effect NoExecute."""

from __future__ import annotations

from collections.abc import Iterable, Iterator
from dataclasses import dataclass

from draplugin.api.claim import DeviceToleration
from draplugin.api.slice import Device, DeviceTaint
from draplugin.cel import Version

from ._cluster import ClusterState
from ._matching import AllocatedDevice, DeviceId, taint_text


@dataclass(frozen=True, slots=True)
class Eviction:
    """A taint for which the pods of a claim are deleted, `seconds` after it was added."""

    request: str
    device: str
    taint: str
    seconds: int = 0

    def __str__(self) -> str:
        when = f"{self.seconds} s after it was added" if self.seconds else "immediately"
        return (
            f"device {self.device} has the taint {self.taint}; pods that use this claim are deleted"
            f" {when}"
        )


def evictions(cluster: ClusterState, devices: Iterable[AllocatedDevice]) -> Iterator[Eviction]:
    """Yield an Eviction for each NoExecute taint on these devices that is not tolerated forever."""
    for result in devices:
        device_id = DeviceId.of(result)
        device = find_device(cluster, device_id)
        if device:
            for taint in device.taints:
                seconds = _tolerated_seconds(taint, result.tolerations, cluster.server)
                if taint.effect == "NoExecute" and seconds is not None:
                    yield Eviction(result.request, str(device_id), taint_text(taint), seconds)


def _tolerated_seconds(
    taint: DeviceTaint, tolerations: Iterable[DeviceToleration], server: Version
) -> int | None:
    """Return after how many seconds the pods are deleted; None means never."""
    matching = [
        toleration for toleration in tolerations if toleration.prevents_eviction(taint, server)
    ]
    if any(toleration.toleration_seconds is None for toleration in matching):
        return None
    return min((max(toleration.toleration_seconds or 0, 0) for toleration in matching), default=0)


def find_device(cluster: ClusterState, device_id: DeviceId) -> Device | None:
    specs = [
        resource_slice.spec
        for resource_slice in cluster.slices
        if (resource_slice.spec.driver, resource_slice.spec.pool.name)
        == (device_id.driver, device_id.pool)
    ]
    newest = max((spec.pool.generation for spec in specs), default=0)
    current = (spec for spec in specs if spec.pool.generation == newest)
    devices = (device for spec in current for device in spec.devices or ())
    return next((device for device in devices if device.name == device_id.device), None)
