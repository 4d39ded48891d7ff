"""Reads again only the objects that a command waits for, and keeps the rest of the state."""

from __future__ import annotations

import json
from collections.abc import Collection, Mapping
from dataclasses import replace
from typing import TypeVar

from ..model.kinds.peripherals import PERIPHERALS
from ..model.state.cluster import ClusterState
from ..model.workloads import Workload
from .kubectl import Kubectl, Object
from .read_cluster import CLAIMS, OUR_SLICES

_Value = TypeVar("_Value")


def of_workloads(
    kubectl: Kubectl,
    now: ClusterState,
    workloads: Collection[Workload],
    claims: Collection[str] = (),
) -> ClusterState:
    """Read some workloads again, with their pods and claims. Raises KubectlError.

    `claims` names further claims of `now` to read, as namespace/name.
    """
    kubectl = kubectl.without_namespace()
    found = [item for workload in workloads for item in _with_pods(kubectl, now, workload)]
    namespaces = {workload.namespace for workload in workloads}
    namespaces |= {now.claims[key].namespace for key in claims if key in now.claims}
    # The claims are read after the pods, so that a pod is never newer than its claim.
    for namespace in namespaces:
        has_quota = any(quota.namespace == namespace for quota in now.quotas.values())
        kinds = f"{CLAIMS},resourcequotas" if has_quota else CLAIMS
        found += kubectl.with_namespace(namespace).items(kinds)
    fresh = ClusterState.of(found)
    pods = {key: pod for key, pod in now.pods.items() if pod.workload not in workloads}
    pods |= {key: pod for key, pod in fresh.pods.items() if pod.workload in workloads}
    # A new claim of another workload is left out. Without its pod, it would seem to be released.
    known = {*now.claims, *(key for pod in pods.values() for _, key in pod.claims())}
    others = {key: item for key, item in now.workloads.items() if key not in workloads}
    new_claims = {key: claim for key, claim in fresh.claims.items() if key in known}
    return replace(
        now,
        pods=pods,
        workloads={**others, **fresh.workloads},
        claims=_outside(now.claims, namespaces) | new_claims,
        quotas={**_outside(now.quotas, namespaces), **fresh.quotas},
        now=fresh.now,
    )


def for_start(kubectl: Kubectl, now: ClusterState, workload: Workload) -> ClusterState:
    """Read a starting workload again, with the controllers and the events of its pending pods."""
    now = of_workloads(kubectl, now, [workload])
    place = kubectl.without_namespace().with_namespace(workload.namespace)
    found = [*place.items(PERIPHERALS), *place.items(*OUR_SLICES)]
    for pod in now.pods.values():
        if pod.workload == workload and pod.phase == "Pending" and "Event" not in now.unreadable:
            selector = f"--field-selector=involvedObject.uid={pod.metadata.uid}"
            found += place.items("events", selector)
    fresh = ClusterState.of(found)
    return replace(now, peripherals=fresh.peripherals, slices=fresh.slices, events=fresh.events)


def _with_pods(kubectl: Kubectl, now: ClusterState, workload: Workload) -> list[Object]:
    """Return the object of a workload, unless it is gone, and the pods that its labels select."""
    place = kubectl.with_namespace(workload.namespace)
    item = now.workloads.get(workload)
    if item is None:
        return place.items("pods")
    options = ("--ignore-not-found", "--show-managed-fields", "--output=json")
    text = place.run("get", f"{workload.kind}s.apps", workload.name, *options)
    selector = ",".join(f"{key}={value}" for key, value in item.selector.items())
    pods = place.items("pods", f"--selector={selector}")
    return [json.loads(text), *pods] if text.strip() else pods


def _outside(items: Mapping[str, _Value], namespaces: Collection[str]) -> dict[str, _Value]:
    """Return the entries whose key, which is namespace/name, is in none of these namespaces."""
    return {key: item for key, item in items.items() if key.partition("/")[0] not in namespaces}
