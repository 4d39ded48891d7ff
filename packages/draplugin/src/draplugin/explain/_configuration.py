"""The configuration that a driver receives with an allocation.

The blocks of each class come first, and apply to the requests that use the class. The blocks of the
claim for its chosen requests follow. `requests` is left empty where a block applies to all of them.
Rules: k8s.io/dynamic-resource-allocation/structured/internal/incubating `Allocate` at v0.37.
"""

from __future__ import annotations

from collections.abc import Iterable, Mapping
from dataclasses import replace

from draplugin.api import DeviceClass, ResourceClaim
from draplugin.api.claim import DeviceAllocationConfiguration as Block

from ._matching import AllocatedDevice


def expected_configuration(
    claim: ResourceClaim, classes: Mapping[str, DeviceClass], devices: Iterable[AllocatedDevice]
) -> list[Block]:
    """Return the configuration that an allocation of these devices would have."""
    chosen = _chosen(claim, devices)
    blocks = [*_from_classes(claim, classes, chosen), *_from_claim(claim, chosen)]
    return [_simplified(block, chosen) for block in blocks]


def stored_configuration(claim: ResourceClaim, classes: Mapping[str, DeviceClass]) -> list[Block]:
    """Return the configuration of an allocated claim, with the requests of each block filled in.

    Servers before 1.35 store the block of a class without its requests. Like
    `draplugin.driver._claims`, this function looks for the class that contains the block. If there
    is none, the block is assigned to the classes that match no block, because they must have been
    changed since the allocation.
    """
    assert claim.status.allocation is not None
    devices = claim.status.allocation.devices
    chosen = _chosen(claim, devices.results)
    specs = dict(claim.spec.devices.options)
    class_of = {name: specs[name].device_class_name for name in chosen.values() if name in specs}
    origins = [
        {name for name in class_of.values() if _has(classes.get(name), block)}
        for block in devices.config
    ]
    changed = set(class_of.values()).difference(*origins)
    return [
        _simplified(
            replace(
                block,
                requests=tuple(
                    request for request in class_of if class_of[request] in (names or changed)
                ),
            ),
            chosen,
        )
        if block.source == "FromClass" and not block.requests
        else block
        for block, names in zip(devices.config, origins, strict=True)
    ]


def _has(device_class: DeviceClass | None, block: Block) -> bool:
    own = (config.opaque for config in device_class.spec.config) if device_class else ()
    expected = block.opaque and (block.opaque.driver, block.opaque.parsed())
    return any(opaque and (opaque.driver, opaque.parsed()) == expected for opaque in own)


def _chosen(claim: ResourceClaim, devices: Iterable[AllocatedDevice]) -> dict[str, str]:
    """Map each request name to the name of its chosen option: `request` or `request/subrequest`."""
    # If no device is allocated for a request, use its first option, which the scheduler prefers.
    requests = claim.spec.devices.requests
    chosen = {
        request.name: request.options[0].name if request.options else request.name
        for request in requests
    }
    for device in devices:
        chosen[device.request.partition("/")[0]] = device.request
    return chosen


def _from_classes(
    claim: ResourceClaim, classes: Mapping[str, DeviceClass], chosen: Mapping[str, str]
) -> list[Block]:
    requests_by_class: dict[str, list[str]] = {}
    specs = dict(claim.spec.devices.options)
    for name in chosen.values():
        class_name = specs[name].device_class_name if name in specs else ""
        requests_by_class.setdefault(class_name, []).append(name)
    return [
        Block("FromClass", tuple(requests), config.opaque)
        for name, requests in requests_by_class.items()
        if name in classes
        for config in classes[name].spec.config
    ]


def _from_claim(claim: ResourceClaim, chosen: Mapping[str, str]) -> list[Block]:
    names = set(chosen) | set(chosen.values())
    return [
        Block("FromClaim", config.requests, config.opaque)
        for config in claim.spec.devices.config
        if not config.requests or set(config.requests) & names
    ]


def _simplified(block: Block, chosen: Mapping[str, str]) -> Block:
    covers_all = all(
        request in block.requests or name in block.requests for request, name in chosen.items()
    )
    return replace(block, requests=()) if covers_all else block
