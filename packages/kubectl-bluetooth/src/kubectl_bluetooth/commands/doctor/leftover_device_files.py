"""Finds the device files that a pod with a writable mount of /dev/input has left on a node.

Only the pod of the DaemonSet uinputrelay mounts the node's /dev, so the check and the suggested
repair run in that pod.
"""

from __future__ import annotations

from concurrent.futures import ThreadPoolExecutor
from functools import partial

from ...cluster.kubectl import Kubectl, KubectlError, Object
from ...model.finding import Finding

_FOLDER = "/dev/input/by-request"
_RELAYS = ("--selector=app.kubernetes.io/name=uinputrelay", "--field-selector=status.phase=Running")


def findings(kubectl: Kubectl) -> list[Finding]:
    """Return a finding for each node on which a pod has left device files in /dev/input/by-request.

    Only nodes with a running uinputrelay pod are examined. If the check cannot be run, a finding
    says so.
    """
    try:
        pods = kubectl.items("pods", "--all-namespaces", *_RELAYS)
    except KubectlError as error:
        return [Finding("not visible here", f"Device files that pods have left on nodes: {error}")]
    with ThreadPoolExecutor() as pool:
        return [
            finding for found in pool.map(partial(_on_node, kubectl), pods) for finding in found
        ]


def _on_node(kubectl: Kubectl, pod: Object) -> list[Finding]:
    """Return a problem if a pod has left device files in /dev/input/by-request on one node.

    The check runs with `kubectl exec` in `pod`, the node's uinputrelay pod, which mounts the node's
    /dev. If that fails, a finding says so.
    """
    node = pod["spec"]["nodeName"]
    metadata = pod["metadata"]
    place = (metadata["name"], f"--namespace={metadata['namespace']}", "--container=relay")
    try:
        answer = kubectl.run("exec", *place, "--", "sh", "-c", f"[ ! -e {_FOLDER} ] || echo found")
    except KubectlError as error:
        return [Finding("not visible here", f"node {node}: Device files of pods: {error}")]
    if answer.strip() != "found":
        return []
    text = (
        f"node {node}: A pod that mounts /dev/input has left device files in {_FOLDER}. Every user"
        " of the node can open them, and their numbers may belong to a keyboard by now. Remove that"
        " mount, and then the files:"
    )
    return [Finding("problem", text, f"kubectl exec {' '.join(place)} -- rm -r {_FOLDER}")]
