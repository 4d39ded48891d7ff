"""Works out whether the ResourceQuotas of a namespace admit the next pods of a workload.

For example, a quota allows four devices, and Kodi's claim for up to four gamepads uses them all. A
game's claim is then refused, unless Kodi stops. The amounts are those of Kubernetes, in
pkg/quota/v1/evaluator/core. Quotas with scopes and the defaults of a LimitRange are left out, so
the result can be too hopeful, but it refuses no pod that Kubernetes would admit.
"""

from __future__ import annotations

import re
from collections import defaultdict
from collections.abc import Collection, Iterable, Iterator, Mapping
from fractions import Fraction

from ..finding import Finding
from ..kinds.claims import Devices
from ..kinds.pods import Container, Pod, PodSpec
from ..programs.program import Program
from ..state.cluster import ClusterState
from ..workloads import OWN_CLAIM, Workload

# Amounts by the name of a resource in a quota, such as "requests.cpu".
Usage = Mapping[str, Fraction]

_DEVICES = ".deviceclass.resource.k8s.io/devices"
# A request with `allocationMode: All` is charged with the most devices that a claim can have.
_ALL_DEVICES = 32
_QUANTITY = re.compile(r"([-+]?(?:\d+\.?\d*|\.\d+)(?:[eE][-+]?\d{1,2})?)([numkMGTPE]|[KMGTPE]i)?")
_FACTORS = {
    **{unit: Fraction(1, 1000**power) for power, unit in enumerate("mun", 1)},
    **{unit: Fraction(1000**power) for power, unit in enumerate("kMGTPE", 1)},
    **{f"{unit}i": Fraction(1024**power) for power, unit in enumerate("KMGTPE", 1)},
}


class Budget:
    """The room that the quotas leave for a workload, once its own pods have ended.

    `instead` replaces the `devices` of the claim that `use` has added.
    """

    def __init__(self, cluster: ClusterState, program: Program, instead: Devices | None) -> None:
        self._cluster = cluster
        self._workload = program.workload
        self._quotas = [
            quota
            for quota in cluster.quotas.values()
            if quota.namespace == program.workload.namespace and not quota.has_scopes
        ]
        self._need = _of_next_pod(cluster, program.model_pod, instead) if self._quotas else {}

    def __bool__(self) -> bool:
        return bool(self._quotas)

    def excess(
        self, replicas: int, stopped: Collection[Workload], queued: Iterable[Program] = ()
    ) -> Finding | None:
        """Return a problem if a quota has no room for so many pods, after these have stopped.

        The pods and claims that the `queued` programs lack are created first.
        """
        if not self._quotas:
            return None
        freed = _total(self._freed({self._workload, *stopped}))
        taken = _total(_lacking(self._cluster, program) for program in queued)
        for quota in self._quotas:
            for resource, hard in quota.hard.items():
                need = replicas * self._need.get(resource, Fraction())
                used = amount(quota.used.get(resource, "0")) - freed[resource] + taken[resource]
                if need and max(used, Fraction()) + need > amount(hard):
                    return self._problem(quota.name, resource, hard)
        return None

    def _problem(self, name: str, resource: str, hard: str) -> Finding:
        text = f"The quota {name} has no room for its next pod: {resource} is limited to {hard}."
        if resource.endswith(_DEVICES):
            text += " A claim for up to four controllers counts as four."
        command = f"kubectl describe quota {name} -n {self._workload.namespace}"
        return Finding("problem", f"{text} Ask for less, or raise the quota.", command)

    def _freed(self, stopped: Collection[Workload]) -> Iterator[Usage]:
        """Yield the usage of the pods that end without a successor, and of their claims."""
        cluster = self._cluster
        namespace = self._workload.namespace
        staying = set()
        for pod in cluster.pods.values():
            if pod.namespace != namespace:
                continue
            item = cluster.workloads.get(pod.workload)
            is_leaving = not pod.is_live and not (item is not None and item.replicas)
            if pod.workload not in stopped and not is_leaving:
                staying.add(pod.name)
            elif not pod.has_ended:
                yield _of_pod(pod.spec)
        for claim in cluster.claims.values():
            owner = claim.metadata.controller
            is_of_pod = claim.namespace == namespace and owner is not None and owner.kind == "Pod"
            if is_of_pod and owner is not None and owner.name not in staying:
                yield _of_claim(claim.devices)


def is_queued(cluster: ClusterState, program: Program) -> bool:
    """Return whether a workload lacks a pod or a claim, as it does while a quota refuses them."""
    return bool(_lacking(cluster, program))


def amount(quantity: str) -> Fraction:
    """Parse a quantity of Kubernetes, such as 500m or 2Gi. Any other text counts as zero."""
    found = _QUANTITY.fullmatch(str(quantity))
    return Fraction(found[1]) * _FACTORS.get(found[2], 1) if found else Fraction()


def _lacking(cluster: ClusterState, program: Program) -> Usage:
    """Return the usage of the pods and claims that Kubernetes has yet to create for a workload."""
    missing = range(len(program.pods), program.replicas)
    pods = [_of_next_pod(cluster, program.model_pod, None) for _ in missing]
    templates = (
        cluster.templates.get(f"{pod.namespace}/{entry.template}")
        for pod in program.pods
        for entry, key in pod.claims()
        if not key
    )
    return _total([*pods, *(_of_claim(found.devices) for found in templates if found is not None)])


def _of_next_pod(cluster: ClusterState, pod: Pod, instead: Devices | None) -> Usage:
    """Return the usage of a pod, and of the claims that are generated for it."""
    claims = {
        entry.name: cluster.templates[key].devices
        for entry in pod.spec.claims
        if (key := f"{pod.namespace}/{entry.template}") in cluster.templates
    }
    if instead is not None:
        claims[OWN_CLAIM] = instead
    return _total([_of_pod(pod.spec), *map(_of_claim, claims.values())])


def _of_claim(devices: Devices) -> Usage:
    """Return the usage of a claim. Each request counts with its largest alternative."""
    usages: list[Usage] = [{"count/resourceclaims.resource.k8s.io": Fraction(1)}]
    for request in devices.requests:
        options = (
            {option.device_class + _DEVICES: Fraction(option.count or _ALL_DEVICES)}
            for option in request.options
        )
        usages.append(_highest(options))
    return _total(usages)


def _of_pod(spec: PodSpec) -> Usage:
    """Return the usage of a pod. The init containers run one by one, before the others."""
    running = _total(map(_of_container, spec.running_containers))
    compute = _highest([running, *map(_of_container, spec.init_containers)])
    return {**compute, "pods": Fraction(1), "count/pods": Fraction(1)}


def _of_container(container: Container) -> Usage:
    usage = {f"limits.{name}": amount(limit) for name, limit in container.limits.items()}
    # A limit is also the default of the request.
    for name, request in {**container.limits, **container.requests}.items():
        usage[name] = usage[f"requests.{name}"] = amount(request)
    return usage


def _total(usages: Iterable[Usage]) -> Usage:
    total: dict[str, Fraction] = defaultdict(Fraction)
    for usage in usages:
        for resource, value in usage.items():
            total[resource] += value
    return total


def _highest(usages: Iterable[Usage]) -> Usage:
    highest: dict[str, Fraction] = defaultdict(Fraction)
    for usage in usages:
        for resource, value in usage.items():
            highest[resource] = max(highest[resource], value)
    return highest
