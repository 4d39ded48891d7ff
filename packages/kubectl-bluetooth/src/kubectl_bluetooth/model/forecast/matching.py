"""Finds the controllers that the requests of a claim can get, whoever has them now."""

from __future__ import annotations

from ..claims.selector_mismatch import expressions, fits
from ..kinds.claims import DeviceRequest, Devices, RequestOption
from ..kinds.taints import Taint
from ..programs.program import Program, our_claims
from ..state.cluster import ClusterState, Controller, once_per_state


@once_per_state
def matching(cluster: ClusterState, option: RequestOption) -> list[Controller]:
    """Return the controllers, free or not, that match the DeviceClass and selectors of a request.

    `option` is one alternative of the request.
    """
    selectors = expressions(cluster, option)
    return [
        controller for controller in cluster.controllers if fits(selectors, controller.attributes)
    ]


def can_get(cluster: ClusterState, devices: Devices, controller: Controller) -> bool:
    """Return whether a controller, once it is connected, would match any request of a claim.

    `devices` is the `devices` field of the claim.
    """
    return any(
        fits(expressions(cluster, option), controller.attributes, connected=True)
        for option in devices.options
    )


def wants(cluster: ClusterState, program: Program, controller: Controller) -> bool:
    """Return whether a workload's next pod asks for a controller, once that is connected."""
    if controller.is_kept_from(program.workload.namespace):
        return False
    claims = our_claims(cluster, program.model_pod)
    return any(can_get(cluster, claim.devices, controller) for claim in claims)


def may_be_ours(cluster: ClusterState, request: DeviceRequest) -> bool:
    """Return whether a request is for this driver's devices, or names an unknown DeviceClass.

    A claim can also request the devices of other drivers.
    """
    is_known = all(option.device_class in cluster.classes for option in request.options)
    return not is_known or cluster.is_ours(Devices(requests=(request,)))


def untolerated(controller: Controller, option: RequestOption) -> list[Taint]:
    """Return the taints of a controller that one alternative of a request does not tolerate."""

    return [
        taint
        for taint in controller.taints
        if taint.effect in ("NoSchedule", "NoExecute")
        and not any(toleration.tolerates(taint) for toleration in option.tolerations)
    ]
