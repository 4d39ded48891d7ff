"""Find environment variables and paths that the devices of one pod set differently.

A container that uses two such devices gets only the value of the last one, and neither the kubelet
nor the container runtime reports that. A container gets all devices of a request or none. Other
devices can go to different containers, so the plugin can only warn about them.
"""

from __future__ import annotations

from collections.abc import Iterable, Iterator, Sequence

from ._model import Prepared, PreparedClaim, Refused


def refuse_equal_paths(devices: Sequence[Prepared]) -> None:
    """Raise Refused if one path leads to different device files or mounts within one request."""
    first: dict[tuple[str, str], tuple[object, str]] = {}
    for device in devices:
        for path, target in _targets(device):
            for request in device.requests:
                other_target, other = first.setdefault((request, path), (target, device.device))
                if other_target != target:
                    raise Refused(
                        f"the devices {other} and {device.device} would both be {path} in the "
                        "container; give each device its own request and its own path"
                    )


def warnings(claims: Iterable[PreparedClaim]) -> Iterator[str]:
    """Yield a warning for each variable or path that has several values in these claims.

    The warnings do not contain the values, which can be passwords.
    """
    devices_by_value: dict[str, dict[object, str]] = {}
    for claim in claims:
        for device in claim.devices:
            variables = [(f"environment variable {name}", it) for name, it in device.env.items()]
            paths = [(f"path {path}", target) for path, target in _targets(device)]
            for subject, value in (*variables, *paths):
                devices = devices_by_value.setdefault(subject, {})
                devices.setdefault(value, f"{device.device} of claim {claim.ref}")
    for subject, devices in devices_by_value.items():
        if len(devices) > 1:
            first, second, *_ = devices.values()
            yield (
                f"the devices {first} and {second} set the {subject} to "
                "different values; a container that uses both devices gets only one of the values"
            )


def _targets(device: Prepared) -> Iterator[tuple[str, object]]:
    """Yield each path in the container, with the numbers or the host's path that it leads to."""
    mounts = {mount.container_path: mount.host_path for mount in device.mounts}
    yield from mounts.items()
    # A driver may mount a file at the path of a device node, which then only opens the cgroup.
    for node in (node for node in device.device_nodes if node.path not in mounts):
        numbers = (node.type, node.major, node.minor)
        yield node.path, (node.host_path or node.path) if node.major is None else numbers
