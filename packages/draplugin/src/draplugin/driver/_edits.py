"""Convert between a prepared device and its `containerEdits` in a CDI file, and check the edits.

The rules are from container-edits.go and specs-go/version.go of container-device-interface.
"""

from __future__ import annotations

from collections.abc import Iterable, Mapping, Sequence
from typing import Any, get_args

from draplugin.api._codec import encode

from ._fields import completed
from ._model import DeviceNode, Hook, HookName, Mount, NetDevice, Prepared

CDI_VERSION = "0.6.0"
# The ID of a device with only this edit is not returned to the kubelet.
PLACEHOLDER_ENV = "DRAPLUGIN_NO_EDITS=1"


def required_version(devices: Sequence[Prepared]) -> str:
    """Return the oldest version of CDI that can express the edits of these devices.

    A container runtime ignores a file whose version it does not know.
    """
    if any(device.net_devices for device in devices):
        return "1.1.0"
    if any(device.additional_gids for device in devices):
        return "0.7.0"
    return CDI_VERSION


def to_json(device: Prepared) -> dict[str, Any]:
    """Return the `containerEdits` of a device."""
    edits = {
        "deviceNodes": encode(device.device_nodes),
        "mounts": encode(device.mounts),
        "env": _assignments(device.env),
        "hooks": [_hook_to_json(hook) for hook in device.hooks],
        "additionalGids": list(device.additional_gids),
        "netDevices": encode(device.net_devices),
    }
    return {name: items for name, items in edits.items() if items} or {"env": [PLACEHOLDER_ENV]}


def from_json(edits: Mapping[str, Any]) -> dict[str, Any]:
    """Return the fields of a `Prepared`, in their JSON form, that these `containerEdits` set."""
    hooks = edits.get("hooks", ())
    return {
        "deviceNodes": [completed(DeviceNode, node) for node in edits.get("deviceNodes", ())],
        "mounts": [completed(Mount, mount) for mount in edits.get("mounts", ())],
        "env": _variables(text for text in edits.get("env", ()) if text != PLACEHOLDER_ENV),
        "hooks": [{**hook, "env": _variables(hook.get("env", ()))} for hook in hooks],
        "additionalGids": edits.get("additionalGids"),
        "netDevices": edits.get("netDevices"),
    }


def _hook_to_json(hook: Hook) -> dict[str, Any]:
    encoded: dict[str, Any] = encode(hook)
    return {**encoded, "env": _assignments(hook.env)} if hook.env else encoded


def _assignments(variables: Mapping[str, str]) -> list[str]:
    return [f"{name}={value}" for name, value in sorted(variables.items())]


def _variables(assignments: Iterable[str]) -> dict[str, str]:
    parts = (text.partition("=") for text in assignments)
    return {name: value for name, _, value in parts}


def check(device: Prepared) -> None:
    """Raise ValueError if a container runtime would reject or ignore an edit of the device."""
    _check_variables(device.env)
    if not all(mount.host_path and mount.container_path for mount in device.mounts):
        raise ValueError("a mount has no path")
    for node in device.device_nodes:
        _check_device_node(node)
    for hook in device.hooks:
        _check_hook(hook)
    for group in device.additional_gids:
        # The container runtime silently skips the group 0.
        if not 0 < group < 2**32:
            raise ValueError(f"the additional group {group} is not between 1 and {2**32 - 1}")
    _check_net_devices(device.net_devices)


def _check_variables(variables: Mapping[str, str]) -> None:
    for name, value in variables.items():
        if not name or "=" in name or value is None:
            raise ValueError(f"the environment variable {name!r} needs a plain name and a value")


def _check_device_node(node: DeviceNode) -> None:
    if not node.path:
        raise ValueError("a device node has no path")
    if min(node.file_mode or 0, node.uid or 0, node.gid or 0) < 0:
        raise ValueError(f"the mode, the user or the group of {node.path} is negative")
    if node.type not in (None, "", "b", "c", "u", "p"):
        raise ValueError(f"the type of {node.path} is {node.type!r}, not b, c, u or p")
    if (node.permissions or "").strip("rwm") and node.permissions != "none":
        raise ValueError(f"the permissions of {node.path} can only have the letters r, w and m")


def _check_hook(hook: Hook) -> None:
    if hook.hook_name not in get_args(HookName):
        accepted = ", ".join(get_args(HookName))
        raise ValueError(f"{hook.hook_name!r} is not the name of a hook; accepted: {accepted}")
    # The rules for the path and the timeout are from "POSIX-platform Hooks" of the OCI runtime
    # specification.
    if not (hook.path or "").startswith("/"):
        raise ValueError(f"the path of the hook {hook.hook_name} must be absolute")
    if hook.timeout is not None and hook.timeout <= 0:
        raise ValueError(f"the timeout of the hook {hook.hook_name} must be greater than 0")
    _check_variables(hook.env)


def _check_net_devices(devices: Sequence[NetDevice]) -> None:
    on_the_node = [device.host_interface_name for device in devices]
    in_the_pod = [device.name for device in devices]
    for names in (on_the_node, in_the_pod):
        if not all(names):
            raise ValueError("a network device has no name")
        if len(set(names)) < len(names):
            raise ValueError(f"two network devices have the same name: {', '.join(names)}")
