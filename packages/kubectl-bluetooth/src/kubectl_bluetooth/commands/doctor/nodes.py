"""Runs `bluetooth-operator doctor` on each node, and collects its findings."""

from __future__ import annotations

import json
from collections.abc import Iterator

from ...cluster.kubectl import Kubectl, KubectlError
from ...model.finding import Finding, Unchecked
from ...model.kinds.pods import Pod

# The exit status 3 means that a check has found a problem. The shell turns it into 0, because
# kubectl would report it as an error.
_ON_NODE = "bluetooth-operator doctor --json || [ $? = 3 ]"


def on_node(kubectl: Kubectl, pod: Pod) -> list[Finding]:
    """Run `bluetooth-operator doctor` in one operator pod, and return the findings for its node."""
    node = pod.spec.node_name
    arguments = (pod.name, f"--namespace={pod.namespace}", "--container=operator")
    try:
        answer = kubectl.run("exec", *arguments, "--", "sh", "-c", _ON_NODE)
    except KubectlError as error:
        if error.reason == "Forbidden" or "is forbidden" in str(error):
            return [Unchecked.of(f"node {node}", error)]
        return [Finding("problem", f"node {node}: Its checks could not run. {error}")]
    return list(node_findings(node, answer))


def node_findings(node: str, answer: str) -> Iterator[Finding]:
    """Yield the findings in the JSON output of `bluetooth-operator doctor`, prefixed with the node.

    Findings that only advise running `kubectl bluetooth doctor` are left out, because that command
    is already running and checks their subject itself.
    """
    for found in json.loads(answer)["findings"]:
        if found["command"] != "kubectl bluetooth doctor":
            yield Finding(found["status"], f"node {node}: {found['text']}", found["command"])
