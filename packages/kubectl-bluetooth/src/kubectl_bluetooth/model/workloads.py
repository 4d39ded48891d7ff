"""Derives a workload's name from a pod's name, and finds a workload's ResourceClaimTemplate.

This module also defines the label, the annotation and the claim name that `kubectl bluetooth use`
sets, and the service account and the admission policies with which the web page changes workloads.
"""

from __future__ import annotations

import re
from typing import Any

# The label on a ResourceClaimTemplate that stores the kind and the name of its workload.
LABEL = "bluetooth.liken.sh/workload"
# The annotation in which a pod names a ResourceClaimTemplate. The admission policy in
# deploy/components/claim-by-annotation then adds a claim from that template to the pod.
CLAIM_ANNOTATION = "bluetooth.liken.sh/claim"
# The name of the entry that `use` or that policy adds to a pod's resourceClaims.
OWN_CLAIM = "bluetooth"
# The annotation in which a workload stores the strategy that it had before the first `use`, as
# JSON.
BEFORE = "bluetooth.liken.sh/before-use"
# The web page impersonates this service account to restart, stop or start a workload.
RESTARTER = "system:serviceaccount:bluetooth-web:bluetooth-web-restarts"
# The admission policy that allows this account no other change than a restart.
RESTART_POLICY = "web-restarts.bluetooth.liken.sh"
# The admission policy that lets this account scale a workload only between 0 and 1.
PLAY_POLICY = "web-plays.bluetooth.liken.sh"
# The generated end of a pod's name, which contains no vowels (k8s.io/apimachinery, pkg/util/rand).
# A Deployment adds the hash of its pod template, and every kind of workload except a StatefulSet
# adds five random characters.
_GENERATED = re.compile("(?:-[b-df-hj-np-tv-xz24-9]{6,10})?-[b-df-hj-np-tv-xz24-9]{5}$")


def workload_of(pod: str) -> str:
    """Remove the generated suffix from the name of a pod, which leaves the name of its workload.

    For example, games/retroarch-5d9f7c8b64-x7k2p becomes games/retroarch. A name without such a
    suffix is returned unchanged.
    """
    return _GENERATED.sub("", pod)


def template_of(workload: dict[str, Any]) -> str:
    """Return the name of the ResourceClaimTemplate that gives a workload's pods their controllers.

    The name is read from the annotation or the claim that `kubectl bluetooth use` adds to the pods.
    The result is empty if there is neither.
    """
    pod = workload["spec"]["template"]
    claims = {
        entry["name"]: entry.get("resourceClaimTemplateName")
        for entry in pod["spec"].get("resourceClaims", ())
    }
    named = pod.get("metadata", {}).get("annotations", {}).get(CLAIM_ANNOTATION)
    return str(named or claims.get(OWN_CLAIM) or "")
