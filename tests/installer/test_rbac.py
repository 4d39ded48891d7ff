"""`./install` puts no keys into a cluster in which every pod can read them."""

from contextlib import contextmanager

import pytest

pytestmark = [pytest.mark.api, pytest.mark.timeout(900)]

REMEDY = "sudo microk8s enable rbac"


@contextmanager
def without_rbac(node):
    binding = ("clusterrolebinding", "everybody")
    node.kubectl(
        "create", *binding, "--clusterrole=cluster-admin", "--group=system:serviceaccounts"
    )
    try:
        yield
    finally:
        node.kubectl("delete", *binding)


@pytest.mark.ci
def test_a_first_installation_is_refused(node):
    with without_rbac(node):
        assert REMEDY in node.fail("./install --yes")
    assert (node.is_prepared(), node.calls("docker build")) == (False, [])


def test_an_update_goes_on_and_ends_with_a_warning(node):
    node.succeed("./install")
    node.change_source("update")
    before = node.running()
    with without_rbac(node):
        assert REMEDY in node.succeed("./install").splitlines()[-1]
    assert not before & node.running()
