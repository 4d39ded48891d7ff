"""Find environment variables to which the devices of one pod give different values.

A container that uses two such devices gets only the value of the last one, and neither the kubelet
nor the container runtime reports that. The plugin cannot refuse the claim, because it does not know
whether the devices go to the same container.
"""

from __future__ import annotations

from collections.abc import Iterable, Iterator

from ._model import PreparedClaim


def conflicts(claims: Iterable[PreparedClaim]) -> Iterator[str]:
    """Yield a warning for each variable that has several values in the devices of these claims.

    The warnings do not contain the values, which can be passwords.
    """
    devices_by_value: dict[str, dict[str, str]] = {}
    for claim in claims:
        for device in claim.devices:
            for name, value in device.env.items():
                devices = devices_by_value.setdefault(name, {})
                devices.setdefault(value, f"{device.device} of claim {claim.ref}")
    for name, devices in devices_by_value.items():
        if len(devices) > 1:
            first, second, *_ = devices.values()
            yield (
                f"the devices {first} and {second} set the environment variable {name} to "
                "different values; a container that uses both devices gets only one of the values"
            )
