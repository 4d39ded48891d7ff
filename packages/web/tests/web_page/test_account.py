"""The page refuses to start with a service account that can read the Bluetooth keys."""

import pytest
from bluetooth_web.service_account_check import check_account
from draplugin.kube import Forbidden

LOGINS = "bluetooth-web"
ACCOUNT = f"system:serviceaccount:{LOGINS}:bluetooth-web"
MOVED = "system:serviceaccount:radios:bluetooth-web"


class Authorizer:
    """Answers the reviews of one user. `rights` are pairs of a verb and a namespace, for Secrets."""

    def __init__(self, user=ACCOUNT, rights=(), bonds_in=""):
        self._user = user
        self._rights = {*rights, *((verb, LOGINS) for verb in ("get", "list", "watch"))}
        self._bonds_in = bonds_in

    async def create(self, _, review):
        if review["kind"] == "SelfSubjectReview":
            return {"status": {"userInfo": {"username": self._user}}}
        if review["kind"] != "SelfSubjectAccessReview":
            raise Forbidden("the account may ask only about itself")
        asked = review["spec"]["resourceAttributes"]
        has_right = (asked["verb"], asked["namespace"]) in self._rights
        return {"status": {"allowed": asked["resource"] == "secrets" and has_right}}

    async def list(self, _, namespace, field_selector):
        is_found = (namespace, field_selector) == (self._bonds_in, "type=bluetooth.liken.sh/bond")
        return [{"metadata": {"name": "bluetooth-bond-a0-ab-51-33-b7-12"}}] * is_found


# The account -> the namespace that the refusal names.
REFUSED = {
    "it may get Secrets": (Authorizer(rights=[("get", "bluetooth-system")]), "bluetooth-system"),
    "it may list Secrets": (Authorizer(rights=[("list", "bluetooth-system")]), "bluetooth-system"),
    "it may watch Secrets": (Authorizer(rights=[("watch", "bluetooth-system")]), "bluetooth-system"),
    "it was moved to the operator": (Authorizer(MOVED, [("get", "radios")]), "radios"),
    "the keys are beside the logins": (Authorizer(bonds_in=LOGINS), LOGINS),
}  # fmt: skip
ACCEPTED = {
    "it may read only the logins": Authorizer(bonds_in="bluetooth-system"),
    "an administrator tries the page": Authorizer("admin", [("get", "bluetooth-system")]),
}


@pytest.mark.parametrize(("api", "namespace"), REFUSED.values(), ids=REFUSED)
async def test_an_account_that_can_read_the_keys_is_refused(api, namespace):
    with pytest.raises(ValueError, match=f"can read the Secrets of {namespace},"):
        await check_account(api, LOGINS)


@pytest.mark.parametrize("api", ACCEPTED.values(), ids=ACCEPTED)
async def test_another_account_is_accepted(api):
    await check_account(api, LOGINS)
