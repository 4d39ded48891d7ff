"""Keeps the page from running with an account that can read the Bluetooth keys."""

from __future__ import annotations

from draplugin.kube import SECRETS, Api, ApiError, Object, Resource
from kubectl_bluetooth.model.installation import authorization
from kubectl_bluetooth.model.names import GROUP

_SELF_REVIEW = Resource(
    "authentication.k8s.io", "v1", "selfsubjectreviews", "SelfSubjectReview", namespaced=False
)
_SELF_ACCESS_REVIEW = Resource(
    "authorization.k8s.io",
    "v1",
    "selfsubjectaccessreviews",
    "SelfSubjectAccessReview",
    namespaced=False,
)
_ACCESS_REVIEW = Resource(
    "authorization.k8s.io", "v1", "subjectaccessreviews", "SubjectAccessReview", namespaced=False
)
# The operator's default namespace.
_DEFAULT_NAMESPACE = "bluetooth-system"


async def check_account(api: Api, logins: str) -> None:
    """Raise ValueError if the page runs as a service account that can read the Bluetooth keys.

    `logins` is the namespace of the login Secrets. Other kinds of user are not checked: an
    administrator who tries the page on a laptop has more rights, and knows that. Raises ApiError if
    a request fails.
    """
    user = (await _review(api, _SELF_REVIEW, {}))["userInfo"]["username"]
    if not user.startswith("system:serviceaccount:"):
        return
    # kustomize can have moved the account into the operator's namespace.
    places = {_DEFAULT_NAMESPACE, user.split(":")[2]} - {logins}
    readable = [place for place in sorted(places) if await _may_read(api, place)]
    if not readable and await api.list(SECRETS, logins, field_selector=f"type={GROUP}/bond"):
        readable = [logins]
    if readable and await _may_every_pod_read(api):
        raise ValueError(f"{authorization.EXPLANATION} {authorization.REMEDY}")
    if readable:
        raise ValueError(
            f"the account {user} can read the Secrets of {readable[0]}, where the Bluetooth keys"
            f" are. Run the page in the namespace {logins}, with only the rights of the component"
            " web, and the operator in another one."
        )


async def _may_every_pod_read(api: Api) -> bool:
    """Return whether any service account may read Secrets, as in a cluster without RBAC.

    With RBAC, the page is not even allowed to ask this, so an error counts as False.
    """
    try:
        return bool((await _review(api, _ACCESS_REVIEW, authorization.REVIEW))["allowed"])
    except ApiError:
        return False


async def _may_read(api: Api, namespace: str) -> bool:
    """Return whether the page's account may get, list or watch the Secrets of a namespace."""
    for verb in ("get", "list", "watch"):
        if await is_allowed(api, namespace=namespace, verb=verb, resource="secrets"):
            return True
    return False


async def is_allowed(api: Api, **attributes: str) -> bool:
    """Ask the API server whether the account of `api` may make a request. Raises ApiError."""
    body = {"spec": {"resourceAttributes": attributes}}
    return bool((await _review(api, _SELF_ACCESS_REVIEW, body))["allowed"])


async def _review(api: Api, review: Resource, body: Object) -> Object:
    """Create an authentication or authorization review, and return its status."""
    head = {"apiVersion": f"{review.group}/v1", "kind": review.kind, "metadata": {}}
    status: Object = (await api.create(review, head | body))["status"]
    return status
