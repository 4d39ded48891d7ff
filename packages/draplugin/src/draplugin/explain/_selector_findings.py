"""Ask lint what is wrong with a selector that keeps a claim from its devices."""

from __future__ import annotations

from draplugin.api._versions import GROUP

from ._cluster import ClusterState
from ._lint import Context, lint

# Warnings that describe what a selector does on the devices, which an explanation shows itself.
# Every other finding names a mistake, such as a misspelt attribute.
_SYMPTOMS = frozenset({"UnguardedRead", "EvaluationFailed", "NoMatch", "NoDriverCheck"})


def mistake_in(cluster: ClusterState, expression: str) -> str:
    """Return the first mistake that lint finds in a selector, as one line, or an empty string."""
    if expression not in cluster.mistakes:
        device_class = {
            "apiVersion": f"{GROUP}/v1",
            "kind": "DeviceClass",
            "metadata": {"name": "selector"},
            "spec": {"selectors": [{"cel": {"expression": expression}}]},
        }
        report = lint(device_class, Context(cluster=cluster))
        causes = (*report.errors, *report.warnings)
        message = next((cause.message for cause in causes if cause.reason not in _SYMPTOMS), "")
        cluster.mistakes[expression] = " ".join(map(str.strip, message.splitlines()))
    return cluster.mistakes[expression]
