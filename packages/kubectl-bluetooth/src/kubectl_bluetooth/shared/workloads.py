"""What plugin and page know of a workload: its name, and the marks of `kubectl bluetooth use`."""

from __future__ import annotations

import re
from typing import Any

# On a template: the kind and the name of its workload.
LABEL = "bluetooth.liken.sh/workload"
# The annotation of a pod for deploy/components/claim-by-annotation, and the name of its claim.
CLAIM_ANNOTATION = "bluetooth.liken.sh/claim"
OWN_CLAIM = "bluetooth"
# The page acts as this account to restart a workload, and the policy limits it to that.
RESTARTER = "system:serviceaccount:bluetooth-web:bluetooth-web-restarts"
RESTART_POLICY = "web-restarts.bluetooth.liken.sh"
# Generated parts of names have no vowels (k8s.io/apimachinery, pkg/util/rand). A Deployment adds
# the hash of its template, and every controller except the StatefulSet's adds five characters.
_GENERATED = re.compile("(?:-[b-df-hj-np-tv-xz24-9]{6,10})?-[b-df-hj-np-tv-xz24-9]{5}$")


def workload_of(pod: str) -> str:
    """Return games/retroarch for games/retroarch-5d9f7c8b64-x7k2p, and other names as they are."""
    return _GENERATED.sub("", pod)


def template_of(workload: dict[str, Any]) -> str:
    """Return the name of the template that `use` has given it, or an empty text."""
    pod = workload["spec"]["template"]
    claims = {
        it["name"]: it.get("resourceClaimTemplateName")
        for it in pod["spec"].get("resourceClaims", ())
    }
    named = pod.get("metadata", {}).get("annotations", {}).get(CLAIM_ANNOTATION)
    return str(named or claims.get(OWN_CLAIM) or "")
