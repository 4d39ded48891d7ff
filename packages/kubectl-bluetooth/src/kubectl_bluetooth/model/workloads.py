"""Identifies a workload, derives its name from a pod's name, and words the commands about it.

This module also defines the label, the annotations and the claim name that `kubectl bluetooth use`
sets, and the service account and the admission policies with which the web page changes workloads.
"""

from __future__ import annotations

import hashlib
import json
import re
import shlex
from typing import Any, NamedTuple

# The label on a ResourceClaimTemplate that stores the kind and the name of its workload.
LABEL = "bluetooth.liken.sh/workload"
# The annotation in which a pod names a ResourceClaimTemplate. The admission policy in
# deploy/components/claim-by-annotation then adds a claim from that template to the pod.
CLAIM_ANNOTATION = "bluetooth.liken.sh/claim"
# Names the container that gets the claim. A pod carries it together with CLAIM_ANNOTATION.
CONTAINER_ANNOTATION = "bluetooth.liken.sh/container"
# The name of the entry that `use` or that policy adds to a pod's resourceClaims.
OWN_CLAIM = "bluetooth"
# The annotation in which a workload stores the strategy that it had before the first `use`, as
# JSON.
BEFORE = "bluetooth.liken.sh/before-use"
# The label that names the screen on which a workload takes turns with others. It is on the workload
# and not on its pods, so that a change restarts nothing.
SCREEN = "bluetooth.liken.sh/screen"
# The seconds for which `switch` and the web page wait for a workload to start, by default.
START_TIMEOUT = 120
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


class Workload(NamedTuple):
    """Identifies the object that creates a pod, such as a Deployment, or a pod without an owner.

    `kind` is in lower case.
    """

    namespace: str
    kind: str
    name: str

    def __str__(self) -> str:
        return f"{self.kind} {self.namespace}/{self.name}"

    @property
    def arguments(self) -> str:
        """The kubectl arguments that name this workload, such as `deployment/kodi -n media`."""
        return f"{self.kind}/{self.name} -n {self.namespace}"

    @property
    def use(self) -> str:
        """The `kubectl bluetooth use` command line that gives this workload a controller.

        It is empty unless the workload is a Deployment or a StatefulSet.
        """
        is_known = self.kind in ("deployment", "statefulset")
        return f"kubectl bluetooth use {self.arguments}" if is_known else ""

    @property
    def restart(self) -> str:
        """The command line that replaces the workload's pods; empty if kubectl cannot do that."""
        can_restart = self.kind in ("deployment", "statefulset", "daemonset")
        return f"kubectl rollout restart {self.arguments}" if can_restart else ""

    @property
    def switch(self) -> str:
        """The command line that starts this workload, and stops those with its controllers."""
        return f"kubectl bluetooth switch {self.arguments}"

    @property
    def label(self) -> str:
        """The label value that marks the claim templates which `use` creates for this workload.

        It is "kind.name". A value of more than 63 characters is shortened and ends with a hash.
        """
        whole = f"{self.kind}.{self.name}"
        return whole if len(whole) <= 63 else f"{whole[:54]}.{digest(whole)}"

    def patch_command(self, pod: dict[str, Any], **more: dict[str, Any]) -> str:
        """Return the kubectl command that applies the patch `pod` to the workload's pod template.

        `more` are further members of the patch, such as `metadata`. The result is empty unless the
        workload is a Deployment, a StatefulSet or a DaemonSet.
        """
        if self.kind not in ("deployment", "statefulset", "daemonset"):
            return ""
        patch = json.dumps({**more, "spec": {"template": pod}}, separators=(",", ":"))
        return f"kubectl patch {self.arguments} --patch={shlex.quote(patch)}"

    def has_pod(self, pod: str) -> bool:
        """Return whether a pod's namespace/name has the form that this workload gives its pods.

        Only the forms of a Deployment and a StatefulSet are known, such as kodi-5d9f7c8b64-x7k2p
        and kodi-0.
        """
        # The API server cuts the generated name of a pod after 58 characters.
        if self.kind == "deployment" and len(self.name) > 46:
            start = f"{self.namespace}/{self.name[:58]}"
            end = "[-a-z0-9]{5,15}"
        else:
            start = f"{self.namespace}/{self.name}"
            end = r"-\d+" if self.kind == "statefulset" else "-[a-z0-9]+-[a-z0-9]{5}"
        return pod.startswith(start) and re.fullmatch(end, pod.removeprefix(start)) is not None


def digest(value: object) -> str:
    """Return a short hash, eight hexadecimal digits, of a value that can be written as JSON."""
    return hashlib.sha256(json.dumps(value, sort_keys=True).encode()).hexdigest()[:8]


def workload_of(pod: str) -> str:
    """Remove the generated suffix from the name of a pod, which leaves the name of its workload.

    For example, games/retroarch-5d9f7c8b64-x7k2p becomes games/retroarch. A name without such a
    suffix is returned unchanged.
    """
    return _GENERATED.sub("", pod)
