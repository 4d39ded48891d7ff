"""Names the folder of each controller in /dev/input/by-request, such as pad or pads-2."""

from __future__ import annotations

from draplugin import Allocation, Claim, Refused

from .parameters import NAMES
from .players import devices_of_request, parameters_of, place_of


def folder_of(claim: Claim, allocation: Allocation) -> str:
    """Return the name of a controller's folder in /dev/input/by-request.

    The result is empty unless the parameter `discovery` contains `names`. Raises Refused if two
    requests of the claim would get the same folder.
    """
    if NAMES not in parameters_of(claim, allocation).discovery:
        return ""
    folder = _folder(claim, allocation)
    for other in claim.allocations:
        if other.request != allocation.request and _folder(claim, other) == folder:
            raise Refused(
                f"discovery: requests {allocation.request} and {other.request} would both have the"
                f" name {folder}. Rename one of them.",
                "InvalidParameters",
            )
    return folder


def numbered_folder_of(claim: Claim, allocation: Allocation) -> str:
    """Return a second folder name, such as "pads-1", for the only controller of a request.

    The controller gets it if another alternative of the request allows several controllers, and no
    controller of the claim uses that name already. Otherwise the result is an empty string.
    """
    name = allocation.request.partition("/")[0]
    options = claim.resource_claim.spec.devices.options if claim.resource_claim else ()
    specs = (spec for option, spec in options if option.startswith(f"{name}/"))
    is_due = any(spec.count > 1 or spec.allocation_mode == "All" for spec in specs)
    is_free = all(_folder(claim, other) != f"{name}-1" for other in claim.allocations)
    return f"{name}-1" if is_due and is_free and folder_of(claim, allocation) else ""


def _folder(claim: Claim, allocation: Allocation) -> str:
    """Return a controller's folder name: the name of its request, with a number if needed."""
    name = allocation.request.partition("/")[0]
    is_one = len(devices_of_request(claim, allocation)) == 1 and not _takes_all(claim, allocation)
    return name if is_one else f"{name}-{place_of(claim, allocation) + 1}"


def _takes_all(claim: Claim, allocation: Allocation) -> bool:
    options = claim.resource_claim.spec.devices.options if claim.resource_claim else ()
    return any(
        name == allocation.request and spec.allocation_mode == "All" for name, spec in options
    )
