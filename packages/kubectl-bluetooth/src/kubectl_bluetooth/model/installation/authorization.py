"""Defines the SubjectAccessReview that tests whether every pod of a cluster may read Secrets.

The Bluetooth keys are stored in Secrets, so any pod could then read them. MicroK8s without RBAC is
such a cluster. This module also contains the warning for the user, and the command that enables
RBAC.
"""

from __future__ import annotations

from ..kinds.metadata import Object

# Asks whether a service account may read Secrets. The account does not exist, so it has only the
# rights that every pod has.
REVIEW: Object = {
    "apiVersion": "authorization.k8s.io/v1",
    "kind": "SubjectAccessReview",
    "metadata": {},
    "spec": {
        "user": "system:serviceaccount:bluetooth-check:nobody",
        "groups": ["system:serviceaccounts", "system:authenticated"],
        "resourceAttributes": {"verb": "get", "resource": "secrets"},
    },
}
EXPLANATION = (
    "Every pod of this cluster can read the Bluetooth keys, because an account without rights may"
    " read Secrets. Start the API server with --authorization-mode=Node,RBAC, and bind no role with"
    " that right to all accounts. On MicroK8s, run:"
)
REMEDY = "sudo microk8s enable rbac"
