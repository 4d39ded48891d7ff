"""Finds the controllers that the requests of a claim can get, whoever has them now."""

from __future__ import annotations

from ..claims.selector_mismatch import expressions, fits
from ..objects import Object
from ..programs import Program, our_claims
from ..snapshot import Controller, Snapshot, options, requests


def matching(cluster: Snapshot, option: Object) -> list[Controller]:
    """Return the controllers, free or not, that match the DeviceClass and selectors of a request.

    `option` is one alternative of the request.
    """
    selectors = expressions(cluster, option)
    return [
        controller for controller in cluster.controllers if fits(selectors, controller.attributes)
    ]


def can_get(cluster: Snapshot, devices: Object, controller: Controller) -> bool:
    """Return whether a controller, once it is connected, would match any request of a claim.

    `devices` is the `devices` field of the claim.
    """
    return any(
        fits(expressions(cluster, option), controller.attributes, connected=True)
        for request in requests(devices)
        for option in options(request)
    )


def wants(cluster: Snapshot, program: Program, controller: Controller) -> bool:
    """Return whether a workload's next pod asks for a controller, once that is connected."""
    if controller.is_kept_from(program.workload.namespace):
        return False
    claims = our_claims(cluster, program.model_pod)
    return any(can_get(cluster, claim.devices, controller) for claim in claims)


def may_be_ours(cluster: Snapshot, request: Object) -> bool:
    """Return whether a request is for this driver's devices, or names an unknown DeviceClass.

    A claim can also request the devices of other drivers.
    """
    is_known = all(option["deviceClassName"] in cluster.classes for option in options(request))
    return not is_known or cluster.is_ours({"requests": [request]})


def untolerated(controller: Controller, option: Object) -> list[Object]:
    """Return the taints of a controller that one alternative of a request does not tolerate."""

    def tolerates(toleration: Object, taint: Object) -> bool:
        is_same_value = toleration.get("value", "") == taint.get("value", "")
        applies = all(
            toleration.get(field) in (None, "", taint[field]) for field in ("key", "effect")
        )
        return applies and (is_same_value or toleration.get("operator") == "Exists")

    tolerations = option.get("tolerations", ())
    return [
        taint
        for taint in controller.taints
        if taint["effect"] != "None"
        and not any(tolerates(toleration, taint) for toleration in tolerations)
    ]
