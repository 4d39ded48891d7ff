"""Finds the namespace in which the operator stores its keys."""

from __future__ import annotations

from ...cluster.kubectl import Kubectl, KubectlError
from ...cluster.stored_keys import NAMESPACE, OPERATORS
from ...problem import USAGE, Problem


def operator_namespace(kubectl: Kubectl) -> str:
    """Return the namespace in which the operator stores its Secrets.

    This is the value of --namespace, or else the namespace of the operator's DaemonSet. It is
    bluetooth-system if there is no such DaemonSet or the user may not list it. Raises Problem if
    several operators are installed.
    """
    if kubectl.namespace:
        return kubectl.namespace
    try:
        found = sorted(item["metadata"]["namespace"] for item in kubectl.items(*OPERATORS))
    except KubectlError as error:
        if error.reason != "Forbidden":
            raise
        return NAMESPACE
    if len(found) > 1:
        raise Problem(f"There are operators in {', '.join(found)}. Add --namespace.", USAGE)
    return found[0] if found else NAMESPACE
